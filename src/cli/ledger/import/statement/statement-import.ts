/** The steps of a statement import between the first pass over the file and sending its rows. */
import { join } from 'node:path';
import { type LedgerClient, LedgerError } from '../../../../client';
import { type Session } from '../../session';
import { UsageError } from '../../terminal';
import { FileCheck } from '../file-check';
import { type FilePasses, interruptedError } from '../file-passes';
import { type ImportOptions } from '../import-options';
import { type ImportProfile } from '../profiles/import-profile';
import { chunksOf } from '../input-chunks';
import { ValidationErrors } from '../validation-errors';
import { RowReader } from '../row-reader';
import { type RowSink } from '../row-sender';
import { RowDryRunner } from '../row-dry-runner';
import { withReversedRows } from '../sources/reversed-rows';
import { type TableOptions } from '../formats/table-options';
import { type Ambiguity } from './column-survey';
import { EarlierImport } from './earlier-import';
import { ImportedRows } from './imported-rows';
import { openingRows, WithOpeningRows } from './opening-balance';
import { RowOrder } from './row-order';
import { type AccountFigures, StatementAudit } from './statement-audit';
import { type ImportReport, requireClosingBalances, statementReport } from './statement-report';
import { type CheckedFile } from '../checked-file';
import { type ImportRow } from '../import-row';

export interface StatementContext {
  readonly session: Session;
  readonly options: ImportOptions;
  readonly profile: ImportProfile;
  /** Directory for temporary files. */
  readonly folder: string;
  readonly isRefusedRowsFile: boolean;
}

/** Throws a UsageError if the meaning of a column is ambiguous. */
export async function checkStatement(first: FilePasses, context: StatementContext): Promise<CheckedFile> {
  const { profile, folder, isRefusedRowsFile } = context;
  const { table } = first.reader;
  if (!table?.statement) throw new Error('The file is not a statement.');
  table.statement.amounts.decide();
  const { inferredColumns, ambiguities } = table.statement.survey.finish();
  if (profile.direction && !inferredColumns.has('direction') && !table.mapping.map.has('direction')) {
    throw new UsageError(
      'import: it is not clear which column has the words of --direction; add --map direction=COLUMN',
    );
  }
  const columns = [...inferredColumns].map(([field, number]) => [field, [`#${number}`]] as const);
  const decided = { ...table, mapping: { ...table.mapping, map: new Map([...table.mapping.map, ...columns]) } };
  let passes = first.with({ ...first.file, table: decided });
  const isReversed = !isRefusedRowsFile && (await isNewestFirst(passes, decided, profile));
  if (isReversed) passes = passes.with(await withReversedRows(passes.file, passes.records(), join(folder, 'reversed')));
  const statement = new CheckedStatement(passes, context);
  await statement.audit(ambiguities, isReversed);
  return statement;
}

async function isNewestFirst(passes: FilePasses, table: TableOptions, { order }: ImportProfile): Promise<boolean> {
  if (order !== undefined) return order === 'newest-first';
  const observer = new RowOrder(table.dates);
  const reader = new RowReader(passes.reader, { statement: observer });
  for await (const records of passes.records()) for (const record of records) reader.read(record);
  // Never reverse a file with transactions: a retried transaction must have its rows in the same order.
  return observer.isNewestFirst && !reader.has('transaction');
}

class CheckedStatement implements CheckedFile {
  private readonly errors = new ValidationErrors();
  private readonly check: FileCheck;
  private readonly notes: string[] = [];
  private figures: readonly AccountFigures[] = [];
  private openings: readonly ImportRow[] = [];

  constructor(
    public passes: FilePasses,
    private readonly context: StatementContext,
  ) {
    this.check = new FileCheck(passes.reader, this.errors);
  }

  get skipped(): number {
    return this.check.skipped;
  }

  async audit(ambiguities: readonly Ambiguity[], isReversed: boolean): Promise<void> {
    const { profile, isRefusedRowsFile } = this.context;
    const audit = new StatementAudit(this.errors, profile['ignore-balances'] !== true && !isRefusedRowsFile);
    await this.check.read(this.passes.records(), false, audit);
    audit.finish(ambiguities);
    this.figures = audit.figures;
    if (isReversed) this.notes.push('the newest row comes first, so the rows are imported from the last to the first');
    this.notes.push(...audit.notes);
  }

  throwIfInvalid(): void {
    this.errors.throwIfAny();
  }

  async prepare(client: LedgerClient, isResumed: boolean): Promise<void> {
    const { options } = this.context;
    const validatesWholeFile = !isResumed && !options.rowByRow;
    if (validatesWholeFile) await this.check.finish(client);
    const mismatch = this.errors.firstMismatch;
    if (mismatch !== undefined) this.notes.push(`the file does not add up: ${mismatch}`);
    await this.findEarlierImport(client);
    const firstRow = (account: string): ImportRow['transfer'] => this.check.firstTransferOf(account);
    this.openings = await openingRows(client, this.figures, firstRow, options.openingBalance);
    if (options.checkBalance || (validatesWholeFile && !options.dryRun)) await this.dryRunAllRows(client);
  }

  wrapSink(client: LedgerClient, sink: RowSink): RowSink {
    return new WithOpeningRows(this.openings, new ImportedRows(client, sink));
  }

  report(client: LedgerClient, isDone: boolean): Promise<ImportReport> {
    return statementReport(isDone ? client : undefined, this.figures, this.notes);
  }

  private async findEarlierImport(client: LedgerClient): Promise<void> {
    const { namespace, table } = this.passes.reader;
    const { contentIdSample, lastLine } = this.check;
    if (namespace === undefined || !contentIdSample || table?.statement?.isBankFile === true) return;
    const earlier = await EarlierImport.find(client, namespace, lastLine, contentIdSample);
    if (!earlier) return;
    this.passes = this.passes.with(this.passes.file, earlier);
    // The first pass matches the rows, and the second finds the unmatched ones.
    for (const isMatched of [false, true]) {
      for await (const rows of this.passes.rows()) if (isMatched) await earlier.markConflicts(rows);
    }
    const advice = 'keep this namespace for every export that overlaps with it';
    this.notes.push(`an earlier release imported a file with --derive-ids ${namespace}; ${advice}`);
  }

  /**
   * Dry-runs all rows before any is applied, because one refused row would leave the account with the wrong balance.
   */
  private async dryRunAllRows(client: LedgerClient): Promise<void> {
    const { options, session } = this.context;
    const dryRunner = new RowDryRunner(client);
    const taker = this.wrapSink(client, dryRunner);
    const refusals = new ValidationErrors();
    try {
      for await (const { units, isWholeInput } of chunksOf(this.passes.file.open().stream, this.passes.reader)) {
        if (session.terminal.signal.aborted) throw interruptedError();
        for (const { row, result, message } of await taker.submit(units, isWholeInput)) {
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
    const lacksOpening = this.openings.length === 0 && this.figures.some(({ opening }) => opening?.gt(0));
    return result === 'insufficient_funds' && lacksOpening
      ? ' --opening-balance ACCOUNT books the opening balance.'
      : '';
  }
}

/**
 * A dry run that spans several requests needs broad permissions and a node that can copy its state, so it may be
 * unavailable.
 */
function isDryRunUnavailable(error: unknown): error is LedgerError {
  if (!(error instanceof LedgerError)) return false;
  return error.code === 'PERMISSION_DENIED' || /^(?:DRY_RUN_|LEDGER_PARTITIONED)/.test(error.reason);
}
