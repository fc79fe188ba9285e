import { type FilePasses } from '../../../books/import-files/import-input';
import { type ColumnUse } from '../../../books/import-files/profiles/column-mapping';
import { type ImportProfile } from '../../../books/import-files/profiles/import-profile';
import { type RowCounts } from '../../../books/import-files/row-fates';
import { type LedgerClient } from '../../../client';
import { type Session } from '../session';
import { type ImportOptions } from './import-options';
import { type Decisions } from './import-state';
import { type PlanEntry } from './journal/plan';
import { type RowSink } from './row-sender';

export interface CheckContext {
  readonly session: Session;
  readonly options: ImportOptions;
  readonly profile: ImportProfile;
  /** The input as the command names it. */
  readonly file: string;
  /** Directory for temporary files. */
  readonly folder: string;
  /** Whether the file has the transfers that were paired from journal entries. */
  readonly isJournal?: boolean;
}

/** What no other import may change from the comparison to the last row. */
export interface TurnScope {
  /** Undefined if there are too many to list, so that the turn has to cover all accounts. */
  readonly accounts: readonly string[] | undefined;
  readonly isJournal: boolean;
}

interface AccountReport {
  readonly account: string;
  readonly moneyIn: string;
  readonly moneyOut: string;
  /** The opening and closing balances according to the file. */
  readonly opening: string | null;
  readonly closing: string | null;
  /** The balance in the ledger after the import, with the sign of the statement. */
  readonly balance: string | null;
  readonly checks: readonly string[];
}

export interface ImportReport {
  readonly statements?: readonly AccountReport[];
  readonly columns?: readonly ColumnUse[];
  readonly fileRows?: RowCounts;
  readonly plan?: readonly PlanEntry[];
  readonly notes: readonly string[];
}

/** A file that has passed the first scan and whose rows are ready to be read. */
export interface CheckedFile {
  /** Reads the rows of the file. `prepare` may change how the rows are read. */
  readonly passes: FilePasses;
  /** Number of rows that produce no transfer. */
  readonly skipped: number;
  /** The accounts of its transfers, if they are known. */
  readonly accounts?: readonly string[] | undefined;
  /** Set if `prepare` compares the rows with the history, because their ids alone do not identify them. */
  readonly turn?: TurnScope;
  /** What `prepare` has decided, and needs again if the import is resumed. */
  readonly decisions?: Decisions;
  /** Runs the checks that need the cluster. Throws Refused if the file contains errors. */
  prepare(client: LedgerClient<'return'>, earlier?: Decisions): Promise<void>;
  /**
   * Wraps the sink that sends or dry-runs the rows, in order to detect rows that were already imported under another
   * id.
   */
  wrapSink(client: LedgerClient<'return'>, sink: RowSink): RowSink;
  /**
   * Returns the report of the import.
   * @param isDone whether all rows have been sent
   */
  report(client: LedgerClient<'return'>, isDone: boolean): Promise<ImportReport>;
}
