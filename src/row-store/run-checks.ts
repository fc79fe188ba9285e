/** Verifies the blocks of a run, and whole runs. Every function throws or rejects with IdFileDamageError. */
import { CHAIN_ROWS, extendChain } from '../ledger/tables/row-chain';
import { TRANSFER_WORDS } from '../ledger/tables/transfer-row';
import { type ReadableFile, readBytes } from '../platform/files';
import { BlockChecksums } from './block-checksums';
import { beginsCompressed, BLOCKS_PER_PAGE, COMPRESSED_HEADER_BYTES } from './compressed-format';
import { compressedHeader, CompressedRun } from './compressed-run';
import { perform, performSync, ReadAhead, type Reads, type ReadSync } from './file-reads';
import {
  BLOCK_BYTES,
  BLOCK_ROWS,
  blockPosition,
  checkBlock,
  decodeRunHeader,
  extrasAt,
  extrasBytesBeforeRow,
  extrasChecksum,
  extrasPosition,
  EXTRAS_CRC_BYTES,
  IdFileDamageError,
  ROW_BYTES,
  RUN_HEADER_BYTES,
  runBytes,
  type RunHeader,
  type RunName,
} from './run-format';
import type { RunRows } from './run-writer';

const NO_BYTES = new Uint8Array(0);
/** Number of blocks that are read at once. */
const BLOCKS_PER_READ = BLOCKS_PER_PAGE;
export const ROWS_PER_READ = BLOCKS_PER_READ * BLOCK_ROWS;

export type RunBytes = Pick<ReadableFile, 'path' | 'read'>;
export type OnUnit = (unit: Uint32Array) => void;

/** Location of the extras (text ids, metadata and references) of a block's rows. */
export interface ExtrasLocation {
  /** Number of the block's first row. */
  readonly first: number;
  /** Position in the file. */
  readonly position: number;
  readonly bytes: number;
}

/**
 * Verifies the block that begins with row `first`.
 * @param known if it is missing, the block may belong to another run
 * @returns the checksum of its rows
 */
export function checkRows(path: string, name: RunName, first: number, block: Buffer, known?: BlockChecksums): number {
  const position = blockPosition(first - name.first);
  const checksum = checkBlock(path, position, block, first);
  if (!known || known.ofRows(first) === checksum) return checksum;
  throw new IdFileDamageError(path, position, `the rows from ${first} on belong to another file`);
}

/** Verifies the extras of a block, and returns them without their checksum. */
export function checkExtras(path: string, location: ExtrasLocation, stored: Buffer, known?: BlockChecksums): Buffer {
  const { first, position, bytes } = location;
  const extras = stored.subarray(0, bytes);
  if (stored.length !== bytes + EXTRAS_CRC_BYTES || stored.readUInt32LE(bytes) !== extrasChecksum(extras, first))
    throw new IdFileDamageError(
      path,
      position,
      `the checksum of the extras of the rows from ${first} on does not match`,
    );
  if (!known || known.ofExtras(first) === stored.readUInt32LE(bytes)) return extras;
  throw new IdFileDamageError(path, position, `the extras of the rows from ${first} on belong to another file`);
}

export async function readExtras(file: RunBytes, location: ExtrasLocation, known?: BlockChecksums): Promise<Buffer> {
  const stored = await readBytes(file, location.position, location.bytes + EXTRAS_CRC_BYTES);
  return checkExtras(file.path, location, stored, known);
}

/** Reads and verifies the block that begins with row `first`, and its extras. */
export async function readRunRows(
  file: RunBytes,
  name: RunName,
  first: number,
  lengthsFrom: number,
  known?: BlockChecksums,
): Promise<RunRows> {
  const block = await readBytes(file, blockPosition(first - name.first), BLOCK_BYTES);
  checkRows(file.path, name, first, block, known);
  const bytes = extrasBytesBeforeRow(block, BLOCK_ROWS, first, lengthsFrom);
  const location = { first, position: extrasPosition(name) + extrasAt(block), bytes };
  return { words: wordsOfBlock(block), extras: bytes === 0 ? NO_BYTES : await readExtras(file, location, known) };
}

export function wordsOfBlock({ buffer, byteOffset }: Buffer): Uint32Array {
  return new Uint32Array(buffer, byteOffset, BLOCK_ROWS * TRANSFER_WORDS);
}

/** Checks the header and the length of a run in either form. */
export async function checkedHeader(
  file: ReadableFile,
  name: RunName,
): Promise<{ readonly header: RunHeader; readonly isCompressed: boolean }> {
  const start = await readBytes(file, 0, COMPRESSED_HEADER_BYTES);
  const isCompressed = beginsCompressed(start);
  const { plainHeader, fileBytes: expected } = isCompressed
    ? compressedHeader(file.path, name, start)
    : { plainHeader: start.subarray(0, RUN_HEADER_BYTES), fileBytes: runBytes(name) };
  const header = decodeRunHeader(file.path, plainHeader, name);
  const size = await file.size();
  if (size === expected) return { header, isCompressed };
  throw new IdFileDamageError(file.path, Math.min(size, expected), `it has ${size} bytes, not ${expected}`);
}

/**
 * Verifies a whole run in either form, and returns the checksums of its blocks.
 * @param known the blocks are compared with these checksums. Without them, the rows must have the hash in the run's name.
 * @param onUnit called with the words of CHAIN_ROWS rows at a time; the words are valid only until the next call
 */
export async function verifyRun(
  file: ReadableFile,
  name: RunName,
  { known, onUnit }: { readonly known?: BlockChecksums | undefined; readonly onUnit?: OnUnit } = {},
): Promise<BlockChecksums> {
  const { header, isCompressed } = await checkedHeader(file, name);
  const reads = checkAllBlocks(file.path, name, header, known, onUnit);
  if (!isCompressed) return perform(reads, file);
  const run = CompressedRun.forRanges(file.path, name);
  await perform(run.checkTable(), file);
  if (!known || onUnit) return perform(reads, { read: (into, at) => perform(run.readPlain(into, at), file) });
  // The frames had the run's hash when they were written, so they only need to be unchanged.
  await perform(run.checkFrames(), file);
  return known;
}

/** Like `verifyRun` for the plain form without known checksums. */
export function verifyRunSync(path: string, name: RunName, header: RunHeader, read: ReadSync): BlockChecksums {
  return performSync(checkAllBlocks(path, name, header), read);
}

function* checkAllBlocks(
  path: string,
  name: RunName,
  header: RunHeader,
  known?: BlockChecksums,
  onUnit?: OnUnit,
): Reads<BlockChecksums> {
  const found = new BlockChecksums(name);
  const readBuffer = readBufferFor(name);
  const allExtras = new ReadAhead(runBytes(name));
  let filled = readBuffer;
  let chain: Buffer = header.chainBefore;
  let extrasOffset = 0;
  for (let rowInRun = 0; rowInRun < name.count; rowInRun += CHAIN_ROWS) {
    const first = name.first + rowInRun;
    if (rowInRun % ROWS_PER_READ === 0) filled = readBuffer.subarray(0, yield [readBuffer, blockPosition(rowInRun)]);
    const block = blockInRead(filled, rowInRun);
    found.setRows(first, checkRows(path, name, first, block, known));
    const bytes = extrasBytesBeforeRow(block, BLOCK_ROWS, first, header.lengthsFrom);
    let extras: Uint8Array = NO_BYTES;
    if (bytes > 0) {
      if (extrasAt(block) !== extrasOffset)
        throw new IdFileDamageError(
          path,
          blockPosition(rowInRun),
          'its extras do not follow those of the previous rows',
        );
      const location = { first, position: extrasPosition(name) + extrasOffset, bytes };
      const stored = yield* allExtras.bytesAt(location.position, bytes + EXTRAS_CRC_BYTES);
      extras = checkExtras(path, location, stored, known);
      found.setExtras(first, stored.readUInt32LE(bytes));
      extrasOffset += stored.length;
    }
    if (!known) chain = extendChain(chain, block.subarray(0, BLOCK_ROWS * ROW_BYTES), extras);
    onUnit?.(wordsOfBlock(block));
  }
  if ((known || chain.toString('hex') === name.chain) && extrasOffset === name.extras) return found;
  throw new IdFileDamageError(path, RUN_HEADER_BYTES, 'the hash of its rows does not match its name');
}

/** The buffer is no larger than the run, because large buffers for many small runs cause full garbage collections. */
export function readBufferFor({ count }: RunName): Buffer {
  return Buffer.allocUnsafeSlow(Math.min(BLOCKS_PER_READ, Math.ceil(count / BLOCK_ROWS)) * BLOCK_BYTES);
}

/** Returns the block of a row from the read of ROWS_PER_READ rows that includes it. */
export function blockInRead(filled: Buffer, rowInRun: number): Buffer {
  const at = ((rowInRun % ROWS_PER_READ) / BLOCK_ROWS) * BLOCK_BYTES;
  return filled.subarray(at, at + BLOCK_BYTES);
}
