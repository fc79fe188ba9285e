/** Types shared by the CAMT.053, MT940 and OFX readers. */
import { UsageError } from '../../../../errors/command-errors';

export type BankFormat = 'CAMT.053' | 'MT940' | 'OFX';

/** A payment or a balance. */
export interface BankRow {
  /** Line on which the row starts in the file. */
  readonly line: number;
  readonly type: 'payment' | 'opening' | 'closing';
  /** Bank account number of the account that the statement belongs to. */
  readonly account: string;
  readonly currency: string;
  /** Decimal string with a decimal point. Negative for money that was paid out or is owed. */
  readonly amount: string;
  /** Date in ISO 8601 format. */
  readonly date?: string;
  /** The bank's id for the payment. */
  readonly reference?: string | undefined;
  /**
   * References that the payer gave. The references are not imported, but `ledger reconcile` uses them to match
   * payments.
   */
  readonly payerReferences?: string | undefined;
  /** Name of the counterparty. `counterAccount` is its account number. */
  readonly name?: string | undefined;
  readonly counterAccount?: string | undefined;
  readonly text?: string | undefined;
  /** The bank's code for the kind of payment. */
  readonly code?: string | undefined;
  /** Whether the entry is listed for information only and has not been booked. */
  readonly isMemo?: boolean;
}

export interface BankOptions {
  /** Whether to verify balances and totals. False with `--ignore-balances`. */
  readonly checksSums: boolean;
  /** Whether the user has specified how to determine the direction of payments. */
  readonly isDirectionDecided: boolean;
  /** Receives the period of each statement. */
  readonly periods: StatedPeriods;
}

/** Thrown when a bank file does not conform to its format. */
export class BankFileError extends Error {
  override readonly name = 'BankFileError';

  constructor(line: number, message: string) {
    super(`line ${line}: ${message}`);
  }
}

/**
 * Every field is cut to this length. No parsed field needs more, and a payment's description is later truncated anyway
 * to fit a transfer's metadata.
 */
export const MAX_TEXT_LENGTH = 4096;

const DAY_MS = 86_400_000;
const MAX_ACCOUNTS = 200_000;

/** Returns the days since the Unix epoch of a text that begins like 2026-05-31 or 20260531, or else undefined. */
export function dayOf(text = ''): number | undefined {
  const [, year, month, day] = /^(\d{4})-?(\d\d)-?(\d\d)/.exec(text) ?? [];
  const time = year === undefined ? NaN : Date.parse(`${year}-${month}-${day}T00:00:00Z`);
  return Number.isNaN(time) ? undefined : time / DAY_MS;
}

/** Banks disagree on whether the end of a period is inclusive. Only the very start of a month is taken as exclusive. */
export function lastDayOf(end = ''): number | undefined {
  const day = dayOf(end);
  return day !== undefined && /^\d{4}-?\d\d-?01T?[0:.]*(?:$|[ Z[+-])/.test(end) ? day - 1 : day;
}

/** An opening balance may have the date of the previous statement's last day, so only the next day is certain. */
export function dayAfter(openingDate: string | undefined): number | undefined {
  const day = dayOf(openingDate);
  return day === undefined ? undefined : day + 1;
}

/** The days that the statements of a bank file say they cover, which may begin before and end after their entries. */
export class StatedPeriods {
  /** The first and last day for each bank account number. A day that is not stated is infinite. */
  readonly byAccount = new Map<string, { readonly first: number; readonly last: number }>();

  add(account: string, first = Infinity, last = -Infinity): void {
    const known = this.byAccount.get(account) ?? { first, last };
    this.byAccount.set(account, { first: Math.min(first, known.first), last: Math.max(last, known.last) });
    if (this.byAccount.size > MAX_ACCOUNTS)
      throw new UsageError(`import: the statement covers more than ${MAX_ACCOUNTS} accounts; split the file`);
  }
}
