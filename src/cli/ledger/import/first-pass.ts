/** The first pass over a file: detects its formats and runs the checks that don't need the cluster. */
import { type LedgerClient } from '../../../client';
import { type Session } from '../session';
import { UsageError } from '../terminal';
import { FileCheck } from './file-check';
import { type FilePasses } from './file-passes';
import { type ImportOptions } from './import-options';
import { type ImportProfile } from './profiles/import-profile';
import { haveThreeDecimals } from './ledger-scales';
import { ValidationErrors } from './validation-errors';
import { RowReader } from './row-reader';
import { type RowSink } from './row-sender';
import { checkStatement } from './statement/statement-import';
import { type CheckedFile } from './checked-file';
import { type TableOptions } from './formats/table-options';
import { TableTotals } from './formats/table-totals';
import { VerbatimRows } from './ids/verbatim-rows';

export interface CheckContext {
  readonly session: Session;
  readonly options: ImportOptions;
  readonly profile: ImportProfile;
  /** Directory for temporary files. */
  readonly folder: string;
}

/** Throws a UsageError if the format of the file is ambiguous. */
export async function checkFile(first: FilePasses, context: CheckContext): Promise<CheckedFile> {
  const { session, options, profile } = context;
  const { table } = first.reader;
  if (!table?.statement) rejectStatementOptions(context);
  const errors = new ValidationErrors();
  const check = new FileCheck(
    table ? { ...first.reader, table: { ...table, isLearning: true } } : first.reader,
    errors,
  );
  await check.read(first.records(), profile.quotes === undefined && !options.resume);
  if (table) await decideFormats(session, table);
  if (table?.statement) return checkStatement(first, { ...context, isRefusedRowsFile: check.isRefusedRowsFile });
  const checksTotals = profile['ignore-balances'] !== true && profile.only === undefined && profile.skip === undefined;
  const totals =
    table && check.hasTotals ? await computeTotals(first, table, checksTotals ? errors : undefined) : undefined;
  return {
    passes: table && totals ? first.with({ ...first.file, table: { ...table, dataLines: totals.dataLines } }) : first,
    skipped: check.skipped - (totals?.dataLines.size ?? 0),
    throwIfInvalid: () => errors.throwIfAny(),
    prepare: async (client: LedgerClient, isResumed: boolean) => {
      if (!isResumed && !options.rowByRow) await check.finish(client);
    },
    wrapSink: (client: LedgerClient, sink: RowSink) => new VerbatimRows(client, sink),
    report: () => Promise.resolve({ notes: totals?.notes ?? [] }),
  };
}

function rejectStatementOptions({ options, profile }: CheckContext): void {
  const { credits, direction, status, order } = profile;
  const given = {
    credits,
    direction,
    status,
    order,
    'opening-balance': options.openingBalance,
    'check-balance': options.checkBalance || undefined,
  };
  const [flag] = Object.entries(given).find(([, value]) => value !== undefined) ?? [];
  if (flag === undefined) return;
  throw new UsageError(
    `import: --${flag} is for statements; add --own-account NAME, the account that the statement belongs to`,
  );
}

async function decideFormats(session: Session, { amounts, dates, layout }: TableOptions): Promise<void> {
  // Only infer the decimal mark for comma-separated files. A file with semicolons or tabs may come from a country where
  // the point separates thousands.
  const owners = layout.separator === ',' ? amounts.ambiguousOwners : [];
  const isPoint = owners.length > 0 && (await session.connected((client) => haveThreeDecimals(client, owners)));
  amounts.decide(isPoint ? 'point' : undefined);
  dates.decide();
}

async function computeTotals(
  passes: FilePasses,
  table: TableOptions,
  errors: ValidationErrors | undefined,
): Promise<TableTotals> {
  const totals = new TableTotals(table.amounts, errors);
  const reader = new RowReader(passes.reader, { total: (row) => totals.total(row) });
  for await (const records of passes.records()) {
    for (const record of records) {
      const row = reader.read(record);
      if (row) totals.row(row);
    }
  }
  return totals;
}
