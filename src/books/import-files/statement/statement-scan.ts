/**
 * The passes over a statement after the first pass. They determine the order of its rows, and check its
 * sums.
 */
import { join } from 'node:path';
import { FileCheck } from '../file-check';
import { type FilePasses } from '../file-passes';
import { missingOption, type MissingOptions } from '../needs';
import { describeUnused, type HeaderMapping } from '../profiles/column-mapping';
import { type ImportProfile } from '../profiles/import-profile';
import { RowReader } from '../row-reader';
import { type ScannedFile } from '../scanned-file';
import { ValidationErrors } from '../validation-errors';
import { type HeldBalances, settleOrder } from './order-tie';
import { RowOrder } from './row-order';
import { StatementAudit } from './statement-audit';
import { open } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { type ImportFile } from '../import-input';
import { encodeNumberedRecord, type InputRecord } from '../input-records';

interface StatementContext {
  readonly profile: ImportProfile;
  /** Directory for temporary files. */
  readonly folder: string;
  readonly header: HeaderMapping | undefined;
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
  const { profile, header } = context;
  const { table } = first.reader;
  if (!table?.statement) throw new Error('The file is not a statement.');
  table.statement.amounts.decide(header);
  if (profile.direction && !header?.has('direction'))
    throw missingOption('it is not clear which column has the words of --direction', { '--map direction=COLUMN': '' });
  const rowOrder = new RowOrder(table.dates, table.statement.statuses);
  const { isReversed, passes, errors, check, audit } = await readInOrder(first, rowOrder, context);
  if (check.columnUses.some(({ usedAs }) => usedAs.length === 0)) errors.hint = describeUnused(check.columnUses);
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
  if (reader.has('transaction')) return read(passes, false, context);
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
