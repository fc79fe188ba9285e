/** The steps of a statement import that come after the first pass over the file and before the rows are sent. */
import { type LedgerClient, LedgerError } from '../../../../client';
import { type Session } from '../../session';
import { type FilePasses, interruptedError } from '../../../../readers/file-passes';
import { type ImportOptions } from '../import-options';
import { chunksOf } from '../input-chunks';
import { ValidationErrors } from '../../../../readers/validation-errors';
import { type RowSink } from '../row-sender';
import { RowDryRunner } from '../row-dry-runner';
import { EarlierImport } from './earlier-import';
import { ImportedRows } from './imported-rows';
import { openingRows, OpeningRowsSink } from './opening-balance';
import { type AccountFigures } from '../../../../readers/statement/statement-audit';
import { type ImportReport, requireClosingBalances, statementReport } from './statement-report';
import { type CheckedFile } from '../checked-file';
import { type ImportRow } from '../../../../readers/import-row';
import { type ScannedFile } from '../../../../readers/scanned-file';
import { checkAccounts } from '../account-check';

export class CheckedStatement implements CheckedFile {
  passes: FilePasses;
  readonly skipped: number;
  private readonly notes: string[];
  private openingBalanceRows: readonly ImportRow[] = [];

  constructor(
    private readonly scanned: ScannedFile,
    private readonly figures: readonly AccountFigures[],
    private readonly context: { readonly session: Session; readonly options: ImportOptions },
  ) {
    this.passes = scanned.passes;
    this.skipped = scanned.skipped;
    this.notes = [...scanned.notes];
  }

  throwIfInvalid(): void {
    this.scanned.errors.throwIfAny();
  }

  async prepare(client: LedgerClient, isResumed: boolean): Promise<void> {
    const { options } = this.context;
    const { check, errors } = this.scanned;
    const validatesWholeFile = !isResumed && !options.rowByRow;
    if (validatesWholeFile) await checkAccounts(client, check, errors);
    const mismatch = errors.firstMismatch;
    if (mismatch !== undefined) this.notes.push(`the file does not add up: ${mismatch}`);
    await this.findEarlierImport(client);
    const firstTransferOf = (account: string): ImportRow['transfer'] => check.firstTransferOf(account);
    this.openingBalanceRows = await openingRows(client, this.figures, firstTransferOf, options.openingBalance);
    if (options.checkBalance || (validatesWholeFile && !options.dryRun)) await this.dryRunAllRows(client);
  }

  wrapSink(client: LedgerClient, sink: RowSink): RowSink {
    return new OpeningRowsSink(this.openingBalanceRows, new ImportedRows(client, sink));
  }

  report(client: LedgerClient, isDone: boolean): Promise<ImportReport> {
    return statementReport(isDone ? client : undefined, this.figures, this.notes);
  }

  private async findEarlierImport(client: LedgerClient): Promise<void> {
    const { namespace, table } = this.passes.reader;
    const { contentIdSample, lastLine } = this.scanned.check;
    if (namespace === undefined || !contentIdSample || table?.statement?.isBankFile === true) return;
    const earlierImport = await EarlierImport.find(client, namespace, lastLine, contentIdSample);
    if (!earlierImport) return;
    this.passes = this.passes.with(this.passes.file, earlierImport);
    // The rows are read twice: first to match them to the earlier import, and then to find the rows that were not
    // matched.
    for (const isConflictPass of [false, true]) {
      for await (const rows of this.passes.rows()) if (isConflictPass) await earlierImport.markConflicts(rows);
    }
    const advice = 'keep this namespace for every export that overlaps with it';
    this.notes.push(`an earlier release imported a file with --derive-ids ${namespace}; ${advice}`);
  }

  /**
   * Checks all rows in a dry run before any row is applied, because one refused row would leave the account with the
   * wrong balance.
   */
  private async dryRunAllRows(client: LedgerClient): Promise<void> {
    const { options, session } = this.context;
    const dryRunner = new RowDryRunner(client);
    const wrappedSink = this.wrapSink(client, dryRunner);
    const refusals = new ValidationErrors();
    try {
      for await (const { units, isWholeInput } of chunksOf(this.passes.file.open().stream, this.passes.reader)) {
        if (session.terminal.signal.aborted) throw interruptedError();
        for (const { row, result, message } of await wrappedSink.submit(units, isWholeInput)) {
          if (result !== 'ok' && !options.rowByRow)
            refusals.add(row.record.line, `${result}: ${message}${this.adviceFor(result)}`);
        }
      }
      refusals.throwIfAny();
      if (options.checkBalance) await requireClosingBalances(client, this.figures, dryRunner.balances());
    } catch (error) {
      if (options.checkBalance || !isDryRunUnavailable(error)) throw error;
      refusals.throwIfAny();
      this.notes.push(`the rows could not be checked with a dry run first: ${error.message}`);
    } finally {
      dryRunner.close();
    }
  }

  private adviceFor(result: string): string {
    if (result.startsWith('exists'))
      return " If the row is another payment, give it another id, as with --set 'id=2026-{COLUMN}'.";
    const lacksOpening = this.openingBalanceRows.length === 0 && this.figures.some(({ opening }) => opening?.gt(0));
    return result === 'insufficient_funds' && lacksOpening
      ? ' --opening-balance ACCOUNT books the opening balance.'
      : '';
  }
}

/**
 * Whether the error means that the dry run is not available. A dry run that spans several requests needs broad
 * permissions and a node that can copy its state.
 */
function isDryRunUnavailable(error: unknown): error is LedgerError {
  if (!(error instanceof LedgerError)) return false;
  return error.code === 'PERMISSION_DENIED' || /^(?:DRY_RUN_|LEDGER_PARTITIONED)/.test(error.reason);
}
