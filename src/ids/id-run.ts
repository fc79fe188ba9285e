import { join } from 'node:path';
import { type FileSystem, type ReadableFile, readBytes } from '../platform/files';
import { CHAIN_ROWS, extendChain } from '../ledger/tables/row-chain';
import { extrasBytes, TRANSFER_WORDS } from '../ledger/tables/transfer-row';
import { bufferOf } from '../platform/values';
import { cachedFile, readIdFileSync } from './cached-file';
import { IdHashes } from './id-hashes';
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
  runFile,
  type RunHeader,
  type RunName,
} from './run-format';
import type { RunFolder, RunRows } from './run-writer';

const NO_BYTES = new Uint8Array(0);

export type RunBytes = Pick<ReadableFile, 'path' | 'read'>;

/** Location of the extras (text ids, metadata and references) of a block's rows. */
interface ExtrasLocation {
  /** Number of the block's first row. */
  readonly first: number;
  /** Position in the file. */
  readonly position: number;
  readonly bytes: number;
}

/**
 * Reads one run, which is an immutable file of transfer rows and their extras (variable-length fields). Rows are
 * addressed by their number in the table.
 */
export class IdRun {
  private constructor(
    private readonly files: FileSystem,
    readonly name: RunName,
    readonly header: RunHeader,
    private readonly file: ReadableFile,
  ) {}

  /** Opens a run and checks only its header and length. Rejects with IdFileDamageError or FileSystemError. */
  static async open({ files, directory }: RunFolder, name: RunName): Promise<IdRun> {
    const file = cachedFile(files, join(directory, runFile(name)));
    try {
      return new IdRun(files, name, await checkedHeader(file, name), file);
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  /** Reads and verifies the block that holds a row. */
  async readBlock(row: number): Promise<Buffer> {
    const rowInRun = row - this.name.first;
    return this.checkedBlock(await readBytes(this.file, blockPosition(rowInRun), BLOCK_BYTES), rowInRun);
  }

  readBlockSync(row: number): Buffer {
    const rowInRun = row - this.name.first;
    const block = Buffer.alloc(BLOCK_BYTES);
    return this.checkedBlock(block.subarray(0, this.readIntoSync(block, blockPosition(rowInRun))), rowInRun);
  }

  /**
   * Returns where the extras (variable-length fields) of a block's rows are stored. Returns undefined if this run has
   * no extras for these rows.
   */
  extrasIn(row: number, block: Buffer): ExtrasLocation | undefined {
    const first = row - (row % BLOCK_ROWS);
    const bytes = extrasBytesBeforeRow(block, BLOCK_ROWS, first, this.header.lengthsFrom);
    if (bytes === 0) return undefined;
    return { first, position: extrasPosition(this.name) + extrasAt(block), bytes };
  }

  /** Reads and verifies the concatenated extras of a block's rows. */
  async readExtras(location: ExtrasLocation): Promise<Buffer> {
    return extrasIn(this.file, location);
  }

  readExtrasSync(location: ExtrasLocation): Buffer {
    const readBuffer = Buffer.alloc(location.bytes + EXTRAS_CRC_BYTES);
    return checkedExtras(
      this.file.path,
      location,
      readBuffer.subarray(0, this.readIntoSync(readBuffer, location.position)),
    );
  }

  /**
   * Returns the extras of one row. `block` is the block that holds the row, and `extras` is the result of `readExtras`
   * for that block.
   */
  extrasOfRow(row: number, block: Buffer, extras: Buffer): Uint8Array {
    const rowInBlock = row % BLOCK_ROWS;
    const { lengthsFrom } = this.header;
    const from = extrasBytesBeforeRow(block, rowInBlock, row - rowInBlock, lengthsFrom);
    return extras.subarray(from, extrasBytesBeforeRow(block, rowInBlock + 1, row - rowInBlock, lengthsFrom));
  }

  /** Reads all rows and returns the hashes of their ids, for building an index. */
  async hashes(seed: number): Promise<IdHashes> {
    const hashes = new IdHashes(this.name.count, seed);
    for await (const { words } of readUnits(this.file, this.name)) addUnitHashes(hashes, words);
    return hashes;
  }

  /** Verifies the whole run, and passes its rows to `onUnit` as `verifyRun` does. */
  async verify(onUnit: (unit: Uint32Array) => void): Promise<void> {
    await verifyRun(this.file, this.name, onUnit);
  }

  /**
   * Yields the words of all rows, one block at a time. The yielded words are valid only until the next block is read.
   */
  *scanSync(): Generator<Uint32Array, void, undefined> {
    const readBuffer = readBufferFor(this.name);
    for (let rowInRun = 0; rowInRun < this.name.count; rowInRun += ROWS_PER_READ) {
      const filledBuffer = readBuffer.subarray(0, this.readIntoSync(readBuffer, blockPosition(rowInRun)));
      for (const { buffer, byteOffset } of checkedBlocks(this.file.path, this.name, rowInRun, filledBuffer)) {
        yield new Uint32Array(buffer, byteOffset, BLOCK_ROWS * TRANSFER_WORDS);
      }
    }
  }

  async close(): Promise<void> {
    await this.file.close();
  }

  private readIntoSync(block: Buffer, position: number): number {
    return readIdFileSync(this.files, this.file.path, block, position);
  }

  private checkedBlock(block: Buffer, rowInRun: number): Buffer {
    const first = this.name.first + rowInRun - (rowInRun % BLOCK_ROWS);
    checkBlock(this.file.path, blockPosition(rowInRun), block, first);
    return block;
  }
}

/**
 * Verifies all checksums of a run, and checks that the hash of the run's rows matches the hash in the run's name.
 * Rejects with IdFileDamageError if the run is damaged.
 * @param onUnit called with the words of CHAIN_ROWS rows at a time; the words are valid only until the next call
 */
export async function verifyRun(
  file: ReadableFile,
  name: RunName,
  onUnit: (unit: Uint32Array) => void = () => undefined,
): Promise<RunHeader> {
  const header = await checkedHeader(file, name);
  let chain: Buffer = header.chainBefore;
  let row = name.first;
  let expectedExtrasOffset = 0;
  for await (const { words, at } of readUnits(file, name)) {
    const bytes = extrasBytes(words, 0, row, CHAIN_ROWS, header.lengthsFrom);
    const location = { first: row, position: extrasPosition(name) + expectedExtrasOffset, bytes };
    if (bytes > 0 && at !== expectedExtrasOffset) {
      const position = blockPosition(row - name.first);
      throw new IdFileDamageError(file.path, position, 'its extras do not follow those of the previous rows');
    }
    if (bytes > 0) expectedExtrasOffset += bytes + EXTRAS_CRC_BYTES;
    chain = extendChain(chain, bufferOf(words), bytes === 0 ? NO_BYTES : await extrasIn(file, location));
    onUnit(words);
    row += CHAIN_ROWS;
  }
  if (chain.toString('hex') === name.chain && expectedExtrasOffset === name.extras) return header;
  throw new IdFileDamageError(file.path, RUN_HEADER_BYTES, 'the hash of its rows does not match its name');
}

/** Verifies all checksums of a run, but not the hash of its rows. Rejects with IdFileDamageError. */
export async function verifyChecksums(file: ReadableFile, name: RunName): Promise<void> {
  const { lengthsFrom } = await checkedHeader(file, name);
  const readBuffer = readBufferFor(name);
  for (let rowInRun = 0; rowInRun < name.count; rowInRun += ROWS_PER_READ) {
    const filledBuffer = readBuffer.subarray(0, await file.read(readBuffer, blockPosition(rowInRun)));
    for (const [i, block] of checkedBlocks(file.path, name, rowInRun, filledBuffer).entries()) {
      const first = name.first + rowInRun + i * BLOCK_ROWS;
      const bytes = name.extras === 0 ? 0 : extrasBytesBeforeRow(block, BLOCK_ROWS, first, lengthsFrom);
      if (bytes > 0) await extrasIn(file, { first, position: extrasPosition(name) + extrasAt(block), bytes });
    }
  }
}

/** Reads and verifies the block that begins with row `first`, and its extras. Rejects with IdFileDamageError. */
export async function readRunRows(file: RunBytes, name: RunName, first: number, lengthsFrom: number): Promise<RunRows> {
  const position = blockPosition(first - name.first);
  const block = await readBytes(file, position, BLOCK_BYTES);
  checkBlock(file.path, position, block, first);
  const bytes = extrasBytesBeforeRow(block, BLOCK_ROWS, first, lengthsFrom);
  const location = { first, position: extrasPosition(name) + extrasAt(block), bytes };
  const words = new Uint32Array(block.buffer, block.byteOffset, BLOCK_ROWS * TRANSFER_WORDS);
  return { words, extras: bytes === 0 ? NO_BYTES : await extrasIn(file, location) };
}

async function extrasIn(file: RunBytes, location: ExtrasLocation): Promise<Buffer> {
  return checkedExtras(
    file.path,
    location,
    await readBytes(file, location.position, location.bytes + EXTRAS_CRC_BYTES),
  );
}

/**
 * Verifies the checksum of a block's extras, and returns the extras without the checksum. Throws IdFileDamageError if
 * the checksum does not match.
 */
function checkedExtras(file: string, { first, position, bytes }: ExtrasLocation, readBuffer: Buffer): Buffer {
  const extras = readBuffer.subarray(0, bytes);
  const isComplete = readBuffer.length === bytes + EXTRAS_CRC_BYTES;
  if (isComplete && readBuffer.readUInt32LE(bytes) === extrasChecksum(extras, first)) return extras;
  throw new IdFileDamageError(file, position, `the checksum of the extras of the rows from ${first} on does not match`);
}

async function checkedHeader(file: ReadableFile, name: RunName): Promise<RunHeader> {
  const header = decodeRunHeader(file.path, await readBytes(file, 0, RUN_HEADER_BYTES), name);
  const [size, expected] = [await file.size(), runBytes(name)];
  if (size === expected) return header;
  throw new IdFileDamageError(file.path, Math.min(size, expected), `it has ${size} bytes, not ${expected}`);
}

export function addUnitHashes(hashes: IdHashes, unit: Uint32Array): void {
  for (let i = 0; i < CHAIN_ROWS; i++) hashes.add(unit, i * TRANSFER_WORDS);
}

/** Number of blocks that are read at once. */
const BLOCKS_PER_READ = 64;
const ROWS_PER_READ = BLOCKS_PER_READ * BLOCK_ROWS;

/** The buffer is no larger than the run, because large buffers for many small runs cause full garbage collections. */
function readBufferFor({ count }: RunName): Buffer {
  return Buffer.allocUnsafeSlow(Math.min(BLOCKS_PER_READ, Math.ceil(count / BLOCK_ROWS)) * BLOCK_BYTES);
}

/**
 * Splits the bytes of one read into blocks, and verifies them. Throws IdFileDamageError.
 * @param rowInRun the number of the first row within the run
 */
function checkedBlocks(path: string, name: RunName, rowInRun: number, readBuffer: Buffer): Buffer[] {
  const blocks: Buffer[] = [];
  for (
    let row = rowInRun, at = 0;
    row < Math.min(name.count, rowInRun + ROWS_PER_READ);
    row += BLOCK_ROWS, at += BLOCK_BYTES
  ) {
    const block = readBuffer.subarray(at, at + BLOCK_BYTES);
    checkBlock(path, blockPosition(row), block, name.first + row);
    blocks.push(block);
  }
  return blocks;
}

interface LoadedUnit {
  /** The words of CHAIN_ROWS rows. Valid only until the next unit is read. */
  readonly words: Uint32Array;
  /** Position of these rows' extras within the run's extras; see `sealBlock`. */
  readonly at: number;
}

/** Reads the rows of a run, CHAIN_ROWS at a time. Throws IdFileDamageError. */
async function* readUnits(file: ReadableFile, name: RunName): AsyncGenerator<LoadedUnit, void, undefined> {
  const readBuffer = readBufferFor(name);
  const words = new Uint32Array(CHAIN_ROWS * TRANSFER_WORDS);
  const bytes = new Uint8Array(words.buffer);
  for (let rowInRun = 0; rowInRun < name.count; rowInRun += ROWS_PER_READ) {
    const filledBuffer = readBuffer.subarray(0, await file.read(readBuffer, blockPosition(rowInRun)));
    for (const block of checkedBlocks(file.path, name, rowInRun, filledBuffer)) {
      bytes.set(block.subarray(0, BLOCK_ROWS * ROW_BYTES));
      yield { words, at: extrasAt(block) };
    }
  }
}
