/** The first pass over a file: detects its formats and runs the checks that don't need the cluster. */
import { UsageError } from '../../errors/command-errors';
import { FileCheck } from './file-check';
import { type FilePasses } from './file-passes';
import { type AmountOwner } from './formats/amount-format';
import { type TableOptions } from './formats/table-options';
import { TableTotals } from './formats/table-totals';
import { missingOption, type MissingOptions, throwIfNeeded, ValidationErrors } from './needs';
import { type ImportProfile } from './profiles/import-profile';
import { RowReader } from './row-reader';
import { type HeldBalances, settleOrder } from './statement/order-tie';
import { MinorUnits, requireUnitOfTitles } from './statement/row-amounts';
import { join } from 'node:path';
import { type HeaderMapping } from './profiles/column-mapping';
import { RowOrder } from './statement/row-order';
import { type AccountFigures, type IdleAccount, StatementAudit } from './statement/statement-audit';
import { open } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { type ImportFile } from './import-input';
import { encodeNumberedRecord, type InputRecord } from './input-records';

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

export interface ScanContext {
  readonly profile: ImportProfile;
  /** Directory for temporary files. */
  readonly folder: string;
  /** Whether an earlier run has already checked the file. */
  readonly isResumed?: boolean;
  /** Whether history must not count on another day than the file gives. */
  readonly requiresDates?: boolean;
  /** The flags that apply only to bank statements and are not part of the profile, by name. */
  readonly statementFlags?: Readonly<Record<string, unknown>>;
  /** Whether these rows all belong to ledgers in which `1.500` means one and a half. */
  readonly haveThreeDecimals: (owners: readonly AmountOwner[]) => Promise<boolean>;
  readonly heldBalances?: HeldBalances;
}

/** Scans the file. Throws a UsageError if its format is ambiguous. */
export async function scanFile(given: FilePasses, context: ScanContext): Promise<ScannedFile> {
  const { profile, isResumed = false } = context;
  const first = withUnit(given, profile);
  const { table } = first.reader;
  const journalFlag = (['minor-units', 'copies', 'clearing-account'] as const).find(
    (flag) => profile[flag] !== undefined && !(flag === 'minor-units' && table),
  );
  if (journalFlag !== undefined)
    throw new UsageError(`import: --${journalFlag} is for journal entries, which have one account in each row`);
  if (!table?.statement) rejectStatementOptions(context);
  const errors = new ValidationErrors();
  const check = new FileCheck(
    table ? { ...first.reader, table: { ...table, isLearning: true } } : first.reader,
    errors,
  );
  await check.read(first.records(), profile.quotes === undefined && !isResumed);
  const dateNeeds = context.requiresDates ? (first.file.dateNeeds ?? check.dateNeeds) : [];
  throwIfNeeded([...(check.undeclared?.needs() ?? []), ...dateNeeds]);
  if (!table?.statement) {
    if (profile['minor-units'] === undefined) requireUnitOfTitles(check.columnUses);
    if (check.hasAccountRows && profile['minor-units'] !== undefined)
      throw new UsageError('import: --minor-units is for amounts, and does not convert the limits of accounts');
  }
  if (table) await decideFormats(context, table);
  if (table?.statement) return scanStatement(first, { ...context, header: check.header });
  const shouldCheckTotals =
    profile['ignore-balances'] !== true && profile.only === undefined && profile.skip === undefined;
  const totals =
    table && check.hasTotals ? await computeTotals(first, table, shouldCheckTotals ? errors : undefined) : undefined;
  return {
    passes: table && totals ? first.with({ ...first.file, table: { ...table, dataLines: totals.dataLines } }) : first,
    skipped: check.skipped - (totals?.dataLines.size ?? 0),
    check,
    errors,
    notes: totals?.notes ?? [],
  };
}

function withUnit(passes: FilePasses, profile: ImportProfile): FilePasses {
  const { table } = passes.file;
  if (!table || table.statement) return passes;
  return passes.with({ ...passes.file, table: { ...table, unit: new MinorUnits(profile['minor-units']) } });
}

function rejectStatementOptions({ profile, statementFlags }: ScanContext): void {
  const { credits, direction, status, order } = profile;
  const statementOptions = { credits, direction, status, order, ...statementFlags };
  const [flag] = Object.entries(statementOptions).find(([, value]) => value !== undefined) ?? [];
  if (flag === undefined) return;
  throw new UsageError(
    `import: --${flag} is for statements; add --own-account NAME, the account that the statement belongs to`,
  );
}

async function decideFormats(context: ScanContext, { amounts, dates, layout }: TableOptions): Promise<void> {
  // Only infer the decimal mark for comma-separated files. A file with semicolons or tabs may come from a country where
  // the point separates thousands.
  const owners = layout.separator === ',' ? amounts.ambiguousOwners : [];
  const usesDecimalPoint = owners.length > 0 && (await context.haveThreeDecimals(owners));
  amounts.decide(usesDecimalPoint ? 'point' : undefined);
  dates.decide();
}

async function computeTotals(
  passes: FilePasses,
  table: TableOptions,
  errors: ValidationErrors | undefined,
): Promise<TableTotals> {
  const totals = new TableTotals(table, errors);
  const reader = new RowReader(passes.reader, { total: (row) => totals.total(row) });
  for await (const records of passes.records()) {
    for (const record of records) {
      const row = reader.read(record);
      if (row) totals.row(row);
    }
  }
  return totals;
}

// The passes over a statement after the first pass. They determine the order of its rows, and check its
// sums.

type StatementContext = ScanContext & { readonly header: HeaderMapping | undefined };

/** The statement, read and checked in one of the two orders. */
interface Reading {
  readonly isReversed: boolean;
  readonly passes: FilePasses;
  readonly errors: ValidationErrors;
  readonly check: FileCheck;
  readonly audit: StatementAudit;
}

/** Scans a statement. Throws a UsageError if the meaning of a column is ambiguous. */
async function scanStatement(first: FilePasses, context: StatementContext): Promise<ScannedFile> {
  const { profile, header } = context;
  const { table } = first.reader;
  if (!table?.statement) throw new Error('The file is not a statement.');
  table.statement.amounts.decide(header);
  if (profile.direction && !header?.has('direction'))
    throw missingOption('it is not clear which column has the words of --direction', { '--map direction=COLUMN': '' });
  const rowOrder = new RowOrder(table.dates, table.statement.statuses);
  const { isReversed, passes, errors, check, audit } = await readInOrder(first, rowOrder, context);
  const notes = [
    ...(isReversed ? ['the newest row comes first, so the rows are imported from the last to the first'] : []),
    ...audit.notes,
  ];
  const { figures, idleAccounts } = audit;
  return { passes, skipped: check.skipped, check, errors, notes, figures, idleAccounts };
}

async function readInOrder(passes: FilePasses, rowOrder: RowOrder, context: StatementContext): Promise<Reading> {
  const { profile, header, heldBalances } = context;
  if (header?.isRefusedRowsFile) return read(passes, false, context);
  if (profile.order !== undefined) return read(passes, profile.order === 'newest-first', context);
  const reader = new RowReader(passes.reader, { statement: rowOrder });
  for await (const records of passes.records()) for (const record of records) reader.read(record);
  // Never reverse a file with transactions: a retried transaction must have its rows in the same order.
  if (header?.has('transaction')) return read(passes, false, context);
  const usual = await read(passes, rowOrder.isNewestFirst, context);
  if (profile['ignore-balances'] === true) return usual;
  if (rowOrder.isContradicted) {
    // In the order of the dates, the mismatches show that the sign is wrong.
    if (!usual.audit.addsUp) return read(passes, !usual.isReversed, context);
    if (!usual.audit.hasStatedBalances) throw contradictedOrderError(usual);
  }
  if (!rowOrder.isTied) return usual;
  return settleOrder(usual, await read(passes, !usual.isReversed, context), heldBalances);
}

function contradictedOrderError({ isReversed, check }: Reading): MissingOptions {
  const order = isReversed ? 'newest' : 'oldest';
  const balance = check.header?.columnOfField('balance')?.title;
  return missingOption(`the balances add up only if the ${order} row comes first, but the dates say the opposite`, {
    ...(balance === undefined
      ? { '--map balance=COLUMN': 'if the column has what you own' }
      : { '--map owed=COLUMN': `if column ${balance} has what you owe` }),
    '--map debit=COLUMN --charges plus': 'if amounts without a minus went out',
    [`--order ${order}-first`]: 'if the dates are out of order',
  });
}

async function read(inFileOrder: FilePasses, isReversed: boolean, context: StatementContext): Promise<Reading> {
  const { profile, folder, header } = context;
  const passes = isReversed
    ? inFileOrder.with(await withReversedRows(inFileOrder.file, inFileOrder.records(), join(folder, 'reversed')))
    : inFileOrder;
  const errors = new ValidationErrors();
  const check = new FileCheck(passes.reader, errors);
  const audit = new StatementAudit(errors, profile['ignore-balances'] !== true && !header?.isRefusedRowsFile, header);
  await check.read(passes.records(), false, audit);
  audit.finish();
  return { isReversed, passes, errors, check, audit };
}

// Reverses the rows of a table. It uses a temporary file, so that only one block of rows is in memory at a time.

interface Block {
  readonly position: number;
  readonly length: number;
}

/**
 * Returns the file with its rows reversed. Title lines and the header stay at the top, and every record keeps its line
 * number.
 * @param path where the temporary file is written
 */
async function withReversedRows(
  file: ImportFile,
  batches: AsyncIterable<readonly InputRecord[]>,
  path: string,
): Promise<ImportFile> {
  const { headerLine = 1, names } = file.table?.layout ?? {};
  const head: Buffer[] = [];
  const blocks: Block[] = [];
  let hasHeader = names !== undefined;
  let bytes = 0;
  await using handle = await open(path, 'w');
  for await (const records of batches) {
    const rows: Buffer[] = [];
    for (const { line, bytes: text } of records) {
      (line < headerLine || !hasHeader ? head : rows).push(encodeNumberedRecord(line, text));
      hasHeader ||= line >= headerLine;
    }
    const block = Buffer.concat(rows.reverse());
    await handle.appendFile(block);
    blocks.unshift({ position: bytes, length: block.length });
    bytes += block.length;
  }
  const headerBytes = Buffer.concat(head);
  const stream = (): Readable => Readable.from(blocksOf(path, headerBytes, blocks), { objectMode: false });
  return { ...file, records: 'numbered', open: () => ({ stream: stream(), bytes: bytes + headerBytes.length }) };
}

async function* blocksOf(path: string, headerBytes: Buffer, blocks: readonly Block[]): AsyncGenerator<Buffer> {
  yield headerBytes;
  await using handle = await open(path, 'r');
  for (const { position, length } of blocks) {
    const { buffer, bytesRead } = await handle.read(Buffer.allocUnsafe(length), 0, length, position);
    if (bytesRead !== length) throw new Error(`The temporary file ${path} has become shorter.`);
    yield buffer;
  }
}
