import { type LedgerClient } from '../../../client';
import { type FilePasses } from './file-passes';
import { type RowTaker } from './row-sender';
import { type ImportReport } from './statement/statement-report';

/** A file that has been looked through, and whose rows can be read. */
export interface CheckedFile {
  /** `prepare` may change how the rows are read. */
  readonly passes: FilePasses;
  /** Rows that give no transfer. */
  readonly skipped: number;
  /** Makes the checks that need the cluster. Throws Refused if the file has mistakes. */
  prepare(client: LedgerClient, isResumed: boolean): Promise<void>;
  /** Wraps what sends or tries the rows, so that rows which were imported under another id are recognized. */
  taker(client: LedgerClient, last: RowTaker): RowTaker;
  /** @param isDone whether all rows have been sent */
  report(client: LedgerClient, isDone: boolean): Promise<ImportReport>;
}
