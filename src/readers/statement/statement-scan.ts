/**
 * The passes over a statement after the first pass. They determine the statement's columns and row order, and check its
 * sums.
 */
import { join } from 'node:path';
import { UsageError } from '../../errors/command-errors';
import { FileCheck } from '../file-check';
import { type FilePasses } from '../file-passes';
import { describeUnused } from '../profiles/column-mapping';
import { type ImportProfile } from '../profiles/import-profile';
import { RowReader } from '../row-reader';
import { type ScannedFile } from '../scanned-file';
import { withReversedRows } from '../sources/reversed-rows';
import { ValidationErrors } from '../validation-errors';
import { RowOrder } from './row-order';
import { StatementAudit } from './statement-audit';

interface StatementContext {
  readonly profile: ImportProfile;
  /** Directory for temporary files. */
  readonly folder: string;
  readonly isRefusedRowsFile: boolean;
}

/** Scans a statement. Throws a UsageError if the meaning of a column is ambiguous. */
export async function scanStatement(first: FilePasses, context: StatementContext): Promise<ScannedFile> {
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
  const resolvedTable = { ...table, mapping: { ...table.mapping, map: new Map([...table.mapping.map, ...columns]) } };
  let passes = first.with({ ...first.file, table: resolvedTable });
  const rowOrder = new RowOrder(table.dates, table.statement.statuses);
  const isReversed = !isRefusedRowsFile && (await isNewestFirst(passes, rowOrder, profile));
  if (isReversed) passes = passes.with(await withReversedRows(passes.file, passes.records(), join(folder, 'reversed')));
  const errors = new ValidationErrors();
  const check = new FileCheck(passes.reader, errors);
  const audit = new StatementAudit(errors, profile['ignore-balances'] !== true && !isRefusedRowsFile);
  await check.read(passes.records(), false, audit);
  if (check.columnUses.some(({ usedAs }) => usedAs.length === 0)) errors.hint = describeUnused(check.columnUses);
  audit.finish(ambiguities);
  const notes = isReversed ? ['the newest row comes first, so the rows are imported from the last to the first'] : [];
  const { figures, idleAccounts } = audit;
  return { passes, skipped: check.skipped, check, errors, notes: [...notes, ...audit.notes], figures, idleAccounts };
}

async function isNewestFirst(passes: FilePasses, observer: RowOrder, { order }: ImportProfile): Promise<boolean> {
  if (order !== undefined) return order === 'newest-first';
  const reader = new RowReader(passes.reader, { statement: observer });
  for await (const records of passes.records()) for (const record of records) reader.read(record);
  // Never reverse a file with transactions: a retried transaction must have its rows in the same order.
  return observer.isNewestFirst && !reader.has('transaction');
}
