import { type FileCheck } from './file-check';
import { type FilePasses } from './file-passes';
import { type AccountFigures, type IdleAccount } from './statement/statement-audit';
import { type ValidationErrors } from './validation-errors';

/** A file whose formats have been detected, with the results of the checks that need no cluster. */
export interface ScannedFile {
  /** Reads the rows of the file. */
  readonly passes: FilePasses;
  /** Number of rows that produce no transfer. */
  readonly skipped: number;
  readonly check: FileCheck;
  readonly errors: ValidationErrors;
  readonly notes: readonly string[];
  /** The totals and balances of each account, if the file is a statement. */
  readonly figures?: readonly AccountFigures[];
  readonly idleAccounts?: readonly IdleAccount[];
}
