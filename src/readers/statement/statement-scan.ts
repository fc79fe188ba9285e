/**
 * The passes over a statement after the first pass. They determine the statement's columns and row order, and check its
 * sums.
 */
import { join } from 'node:path';
import { UsageError } from '../../errors/command-errors';
import { FileCheck } from '../file-check';
import { type FilePasses } from '../file-passes';
import { type ColumnUse, describeUnused } from '../profiles/column-mapping';
import { type ImportProfile } from '../profiles/import-profile';
import { RowReader } from '../row-reader';
import { type ScannedFile } from '../scanned-file';
import { withReversedRows } from '../sources/reversed-rows';
import { ValidationErrors } from '../validation-errors';
import { type HeldBalances, settleOrder } from './order-tie';
import { RowOrder } from './row-order';
import { StatementAudit } from './statement-audit';

interface StatementContext {
  readonly profile: ImportProfile;
  /** Directory for temporary files. */
  readonly folder: string;
  readonly isRefusedRowsFile: boolean;
  readonly heldBalances?: HeldBalances;
}

/** The statement, read and checked in one of the two orders. */
interface Reading {
  readonly isReversed: boolean;
  readonly passes: FilePasses;
  readonly errors: ValidationErrors;
  readonly check: FileCheck;
  readonly audit: StatementAudit;
}

/** Scans a statement. Throws a UsageError if the meaning of a column is ambiguous. */
export async function scanStatement(first: FilePasses, context: StatementContext): Promise<ScannedFile> {
  const { profile } = context;
  const { table } = first.reader;
  if (!table?.statement) throw new Error('The file is not a statement.');
  table.statement.amounts.decide();
  const { inferredColumns, ambiguities, surveyedColumns } = table.statement.survey.finish();
  if (profile.direction && !inferredColumns.has('direction') && !table.mapping.map.has('direction')) {
    throw new UsageError(
      'import: it is not clear which column has the words of --direction; add --map direction=COLUMN',
    );
  }
  const columns = [...inferredColumns].map(([field, number]) => [field, [`#${number}`]] as const);
  const resolvedTable = { ...table, mapping: { ...table.mapping, map: new Map([...table.mapping.map, ...columns]) } };
  const rowOrder = new RowOrder(table.dates, table.statement.statuses);
  const resolved = first.with({ ...first.file, table: resolvedTable });
  const { isReversed, passes, errors, check, audit } = await readInOrder(resolved, rowOrder, context);
  if (check.columnUses.some(({ usedAs }) => usedAs.length === 0)) errors.hint = describeUnused(check.columnUses);
  audit.requireResolved(ambiguities);
  const notes = [
    ...unusedColumnNotes(
      surveyedColumns.flatMap((number) => check.columnUses[number - 1] ?? []),
      profile,
    ),
    ...(isReversed ? ['the newest row comes first, so the rows are imported from the last to the first'] : []),
    ...audit.notes,
  ];
  const { figures, idleAccounts } = audit;
  return { passes, skipped: check.skipped, check, errors, notes, figures, idleAccounts };
}

/** Returns a warning that names the unused columns. Throws a UsageError instead with `--strict`. */
function unusedColumnNotes(uses: readonly ColumnUse[], { strict }: ImportProfile): string[] {
  const unused = uses.find(({ usedAs }) => usedAs.length === 0);
  if (!unused) return [];
  const advice = `map each to a field, or confirm that it does not matter, as with --unused '${unused.column}'`;
  if (strict) throw new UsageError(`import: --strict: ${describeUnused(uses)}; ${advice}`);
  return [`warning: ${describeUnused(uses)}; ${advice}`];
}

async function readInOrder(passes: FilePasses, rowOrder: RowOrder, context: StatementContext): Promise<Reading> {
  const { profile, isRefusedRowsFile, heldBalances } = context;
  if (isRefusedRowsFile) return read(passes, false, context);
  if (profile.order !== undefined) return read(passes, profile.order === 'newest-first', context);
  const reader = new RowReader(passes.reader, { statement: rowOrder });
  for await (const records of passes.records()) for (const record of records) reader.read(record);
  // Never reverse a file with transactions: a retried transaction must have its rows in the same order.
  if (reader.has('transaction')) return read(passes, false, context);
  const usual = await read(passes, rowOrder.isNewestFirst, context);
  if (!rowOrder.isTied || profile['ignore-balances'] === true) return usual;
  return settleOrder(usual, await read(passes, !usual.isReversed, context), heldBalances);
}

async function read(inFileOrder: FilePasses, isReversed: boolean, context: StatementContext): Promise<Reading> {
  const { profile, folder, isRefusedRowsFile } = context;
  const passes = isReversed
    ? inFileOrder.with(await withReversedRows(inFileOrder.file, inFileOrder.records(), join(folder, 'reversed')))
    : inFileOrder;
  const errors = new ValidationErrors();
  const check = new FileCheck(passes.reader, errors);
  const audit = new StatementAudit(errors, profile['ignore-balances'] !== true && !isRefusedRowsFile);
  await check.read(passes.records(), false, audit);
  audit.finish();
  return { isReversed, passes, errors, check, audit };
}
