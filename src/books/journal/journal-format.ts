/**
 * The elements of a journal, independent of the program that reads it. Amounts are debits minus credits, in minor
 * units.
 */
import { type AccountType } from '../../ledger/accounting/chart';
import { type Labels } from '../../ledger/labels/labels';

export const JOURNAL_FORMATS = ['hledger', 'beancount'] as const;
export type JournalFormatName = (typeof JOURNAL_FORMATS)[number];

export interface JournalLedger {
  readonly code: string;
  readonly scale: number;
  readonly typeOf: (account: string) => AccountType | undefined;
}

export interface JournalEntry {
  /** The day in the journal's time zone, such as 2026-11-30. */
  readonly date: string;
  /** The id of the transaction or transfer, or what else the entry stands for. */
  readonly title: string;
  /** Empty if there is none. */
  readonly description: string;
  /** The labels that all postings share. Each posting has only its other labels. */
  readonly labels: Labels;
  readonly postings: readonly (readonly [account: string, amount: bigint, labels: Labels])[];
}

/** Formats the elements of a journal. Each method returns complete lines. */
export interface JournalFormat {
  header(): string;
  /** Declares an account. It is called before the first entry that uses the account. */
  declare(account: string, date: string): string;
  entry(entry: JournalEntry): string;
  /** Asserts the balances at the end of this day. */
  assertions(date: string, balances: ReadonlyMap<string, bigint>): Iterable<string>;
}
