/**
 * Verifies the files of the LevelDB database in `stable/` without opening the database. If a checksum in the log or
 * manifest does not match, LevelDB silently skips the rest of the block or of the file. LevelDB also does not verify
 * the blocks of its tables. So a flipped bit can make LevelDB lose records, or fail without saying where the damage is.
 *
 * The formats are described in LevelDB's doc/log_format.md and doc/table_format.md. Log and manifest consist of 32 KiB
 * blocks with records: a 7-byte header (u32 masked CRC-32C over type and data, u16 length, u8 type) and data. Fewer
 * than 7 bytes at the end of a block are zeros. Tables consist of blocks, each with a 5-byte trailer (u8 compression,
 * u32 masked CRC-32C over block and compression), an index of the blocks, and a 48-byte footer.
 */

import { join } from 'node:path';
import { type FileSystem, listIfExists } from '../../platform/files';
import { readSalvaged } from '../../platform/salvaged-file';
import { crc32c, maskCrc } from './crc32c';

export interface LevelProblem {
  /**
   * The kind of problem. The kind is `tail` if no intact record follows the bad bytes. A `tail` problem can be either
   * corruption, or a last write that a crash left incomplete.
   */
  readonly kind: 'damage' | 'tail';
  readonly file: string;
  /** Byte position in the file. */
  readonly position: number;
  /** A one-sentence description of the problem. */
  readonly description: string;
}

const BLOCK_BYTES = 32 * 1024;
const HEADER_BYTES = 7;
/** LevelDB's record types. A record holds either a whole write, or the first, middle or last part of a write. */
const FULL_RECORD = 1;
const FIRST_FRAGMENT = 2;
const LAST_FRAGMENT = 4;
const LOG_NAME_PATTERN = /^(\d+\.log|MANIFEST-\d+)$/;
const TABLE_NAME_PATTERN = /^\d+\.(ldb|sst)$/;
const CURRENT_FILE = 'CURRENT';
const FOOTER_BYTES = 48;
const TABLE_MAGIC = 0xdb4775248b80fb57n;
const TRAILER_BYTES = 5;
const UNCOMPRESSED = 0;
/**
 * Maximum number of bytes read per file. Real files are far smaller, because LevelDB writes a new table every 4 MiB.
 */
const MAX_FILE_BYTES = 64 * 1024 * 1024;

export async function auditLevel(files: FileSystem, directory: string): Promise<LevelProblem[]> {
  const names = await listIfExists(files, directory);
  const problems: LevelProblem[] = [];
  for (const name of names) {
    const verify = LOG_NAME_PATTERN.test(name)
      ? checkLogFile
      : TABLE_NAME_PATTERN.test(name)
        ? checkTableFile
        : undefined;
    if (!verify && name !== CURRENT_FILE) continue;
    const file = join(directory, name);
    const bytes = await readSalvaged(files, file, 0, MAX_FILE_BYTES);
    const problem = verify ? verify(bytes) : checkCurrentFile(bytes, names);
    if (problem) problems.push({ file, ...problem });
  }
  return problems;
}

type FileProblem = Omit<LevelProblem, 'file'>;

function checkCurrentFile(bytes: Buffer, names: readonly string[]): FileProblem | undefined {
  const manifest = /^(MANIFEST-\d+)\n$/.exec(bytes.toString('latin1'))?.[1];
  if (manifest !== undefined && names.includes(manifest)) return undefined;
  return damageProblem(0, 'It does not name an existing manifest.');
}

function damageProblem(position: number, description: string): FileProblem {
  return { kind: 'damage', position, description };
}

function checkLogFile(bytes: Buffer): FileProblem | undefined {
  for (let at = 0; at < bytes.length;) {
    const end = recordEnd(bytes, at);
    if (end !== undefined) {
      at = end;
      continue;
    }
    if (!hasWriteAfter(bytes, at)) {
      return {
        kind: 'tail',
        position: at,
        description: 'The last record is incomplete, or its checksum does not match.',
      };
    }
    return damageProblem(at, 'The checksum of a record does not match, so LevelDB skips it.');
  }
  return undefined;
}

/**
 * Checks the record at `at`.
 * @returns the position where the valid record or the padding at `at` ends, or undefined if neither starts at `at`
 */
function recordEnd(bytes: Buffer, at: number): number | undefined {
  const blockEnd = (Math.floor(at / BLOCK_BYTES) + 1) * BLOCK_BYTES;
  if (blockEnd - at < HEADER_BYTES) {
    const end = Math.min(blockEnd, bytes.length);
    return bytes.subarray(at, end).every((byte) => byte === 0) ? end : undefined;
  }
  if (at + HEADER_BYTES > bytes.length) return undefined;
  const end = at + HEADER_BYTES + bytes.readUInt16LE(at + 4);
  const type = bytes[at + 6]!;
  if (type === 0 || type > LAST_FRAGMENT || end > Math.min(blockEnd, bytes.length)) return undefined;
  return bytes.readUInt32LE(at) === maskCrc(crc32c(bytes, at + 6, end)) ? end : undefined;
}

/** Whether another write begins after `at`. The remaining parts of a write that was cut off don't count. */
function hasWriteAfter(bytes: Buffer, at: number): boolean {
  // If the record's length field is damaged, the next record can begin anywhere in this block.
  const blockEnd = Math.min((Math.floor(at / BLOCK_BYTES) + 1) * BLOCK_BYTES, bytes.length);
  for (let next = at + HEADER_BYTES; next < blockEnd; next++) if (beginsWrite(bytes, next)) return true;
  for (let next = blockEnd; next < bytes.length;) {
    if (beginsWrite(bytes, next)) return true;
    next = recordEnd(bytes, next) ?? (Math.floor(next / BLOCK_BYTES) + 1) * BLOCK_BYTES;
  }
  return false;
}

function beginsWrite(bytes: Buffer, at: number): boolean {
  const type = bytes[at + HEADER_BYTES - 1];
  return (type === FULL_RECORD || type === FIRST_FRAGMENT) && recordEnd(bytes, at) !== undefined;
}

/**
 * Verifies the footer and the checksum of every block. Tables are synced before they are used, so a crash cannot
 * explain a mismatch.
 */
function checkTableFile(table: Buffer): FileProblem | undefined {
  const footerOffset = table.length - FOOTER_BYTES;
  if (footerOffset < 0 || table.readBigUInt64LE(table.length - 8) !== TABLE_MAGIC) {
    return damageProblem(Math.max(0, footerOffset), 'The table does not end with a valid footer.');
  }
  try {
    const metaIndexHandle = readHandle(table, footerOffset);
    const index = readHandle(table, metaIndexHandle.next);
    const problem = checkBlock(table, metaIndexHandle, footerOffset) ?? checkBlock(table, index, footerOffset);
    if (problem) return problem;
    for (const block of dataBlocks(table, index)) {
      const blockProblem = checkBlock(table, block, footerOffset);
      if (blockProblem) return blockProblem;
    }
    return undefined;
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    return damageProblem(footerOffset, 'The index of the table is unreadable.');
  }
}

interface BlockHandle {
  readonly offset: number;
  readonly size: number;
}

function checkBlock(table: Buffer, { offset, size }: BlockHandle, end: number): FileProblem | undefined {
  const trailerOffset = offset + size;
  if (trailerOffset + TRAILER_BYTES > end) return damageProblem(end, 'A block lies beyond the end of the table.');
  if (table.readUInt32LE(trailerOffset + 1) === maskCrc(crc32c(table, offset, trailerOffset + 1))) return undefined;
  return damageProblem(offset, 'The checksum of a block in the table does not match.');
}

/**
 * Yields the positions of a table's data blocks, which are the values in its index block. A compressed index is
 * skipped.
 */
function* dataBlocks(table: Buffer, { offset, size }: BlockHandle): Generator<BlockHandle> {
  if (table[offset + size] !== UNCOMPRESSED) return;
  const restartCount = table.readUInt32LE(offset + size - 4);
  const end = offset + size - 4 * (restartCount + 1);
  for (let at = offset; at < end;) {
    const sharedKeyLength = readVarint(table, at);
    const unsharedKeyLength = readVarint(table, sharedKeyLength.next);
    const length = readVarint(table, unsharedKeyLength.next);
    const value = length.next + unsharedKeyLength.value;
    yield readHandle(table, value);
    at = value + length.value;
  }
}

function readHandle(table: Buffer, at: number): BlockHandle & { readonly next: number } {
  const offset = readVarint(table, at);
  const size = readVarint(table, offset.next);
  return { offset: offset.value, size: size.value, next: size.next };
}

/**
 * Reads a variable-length integer.
 * @throws RangeError if the table ends first, or if the number is too large to be a position in the table
 */
function readVarint(table: Buffer, at: number): { readonly value: number; readonly next: number } {
  let value = 0;
  for (let next = at, factor = 1; factor < 2 ** 35; next++, factor *= 128) {
    const byte = table.readUInt8(next);
    value += (byte & 0x7f) * factor;
    if (byte < 0x80) return { value, next: next + 1 };
  }
  throw new RangeError(`There is no valid number at byte ${at} of the table.`);
}
