/**
 * The file format of an index over one or more runs. An index is derived from its runs and uses the node's own hash
 * seed. See docs/internals/on-disk-layout.md.
 */
import { crc32 } from 'node:zlib';
import { f64, FixedLayout, u32 } from '../platform/fixed-layout';
import { type FilterParts, IdFilter, allocateFilter, buildBloomBits } from './id-filter';
import { runFile, parseRunFileName, type RunName } from './run-format';

export const INDEX_HEADER_BYTES = 64;
export const INDEX_BLOCK_BYTES = 4_096;
const ENTRY_BYTES = 8;
/** Number of entries in a block. The last eight bytes of a block hold its checksum and zeros. */
export const BLOCK_ENTRIES = INDEX_BLOCK_BYTES / ENTRY_BYTES - 1;
const MAGIC = 0x58494e4c;
const VERSION = 2;
const CRC_AT = 8;
const MAX_BITS = 30;

const HEADER = new FixedLayout(INDEX_HEADER_BYTES, {
  rows: u32(12),
  seed: u32(16),
  bits: u32(20),
  minPrefix: f64(24),
  maxPrefix: f64(32),
  filterChecksum: u32(40),
});
type IndexHeader = ReturnType<typeof HEADER.decode>;

const RUN_SUFFIX = '.rows';
export const INDEX_SUFFIX = '.index';

/**
 * Returns the file name of an index. An index that covers several runs is named as if all of its rows were in a single
 * run.
 */
export function indexFile(name: RunName): string {
  return runFile({ ...name, extras: 0 }).slice(0, -RUN_SUFFIX.length) + INDEX_SUFFIX;
}

/** Parses the file name of an index. Returns undefined for any other name. */
export function parseIndexFileName(file: string): RunName | undefined {
  const name = file.endsWith(INDEX_SUFFIX)
    ? parseRunFileName(file.slice(0, -INDEX_SUFFIX.length) + RUN_SUFFIX)
    : undefined;
  return name?.extras === 0 ? name : undefined;
}

export function encodeIndexHeader(filter: IdFilter, seed: number): Buffer {
  const { bits, minPrefix, maxPrefix } = filter;
  const rows = filter.remainders.length;
  const filterChecksum = filterBytes(filter).reduce((sum, part) => crc32(part, sum), 0);
  const header = HEADER.encode({ rows, seed: seed >>> 0, bits, minPrefix, maxPrefix, filterChecksum });
  header.writeUInt32LE(MAGIC, 0);
  header.writeUInt16LE(VERSION, 4);
  header.writeUInt32LE(crc32(header.subarray(CRC_AT + 4)), CRC_AT);
  return header;
}

/** Decodes the header of an index. Returns undefined if it is damaged or has another version. */
export function decodeIndexHeader(header: Buffer): IndexHeader | undefined {
  if (header.length < INDEX_HEADER_BYTES || header.readUInt32LE(0) !== MAGIC) return undefined;
  if (crc32(header.subarray(CRC_AT + 4, INDEX_HEADER_BYTES)) !== header.readUInt32LE(CRC_AT)) return undefined;
  const decoded = HEADER.decode(header);
  return header.readUInt16LE(4) === VERSION && decoded.bits <= MAX_BITS ? decoded : undefined;
}

/** Returns the filter's arrays as byte views, without copying. */
export function filterBytes({ starts, remainders, highRemainders }: FilterParts): Buffer[] {
  return [starts, remainders, highRemainders].map((part) => Buffer.from(part.buffer, part.byteOffset, part.byteLength));
}

function filterLength({ rows, bits }: Pick<IndexHeader, 'rows' | 'bits'>): number {
  return 4 * (2 ** bits + 1) + 3 * rows;
}

/**
 * Reads the filter of an index. Returns undefined if the bytes don't match the header.
 * @param read fills the buffer, which becomes the filter's memory
 */
export async function decodeFilter(
  header: IndexHeader,
  read: (into: Buffer) => Promise<number>,
): Promise<IdFilter | undefined> {
  const { bits, rows, minPrefix, maxPrefix } = header;
  const parts = { bits, minPrefix, maxPrefix, ...allocateFilter(rows, bits) };
  const { starts } = parts;
  const bytes = Buffer.from(starts.buffer, starts.byteOffset, filterLength(header));
  if ((await read(bytes)) !== bytes.length || crc32(bytes) !== header.filterChecksum) return undefined;
  if (starts[0] !== 0 || starts[2 ** bits] !== rows) return undefined;
  buildBloomBits(parts);
  return new IdFilter(parts);
}

/** Position of the first block of entries. */
export function entriesPosition(header: Pick<IndexHeader, 'rows' | 'bits'>): number {
  return Math.ceil((INDEX_HEADER_BYTES + filterLength(header)) / INDEX_BLOCK_BYTES) * INDEX_BLOCK_BYTES;
}

export function indexBytes(header: Pick<IndexHeader, 'rows' | 'bits'>): number {
  return entriesPosition(header) + Math.ceil(header.rows / BLOCK_ENTRIES) * INDEX_BLOCK_BYTES;
}

export function relativeRowAt(block: Buffer, inBlock: number): number {
  return block.readUInt32LE(ENTRY_BYTES * inBlock + 4);
}

/**
 * Writes the checksum of a block.
 * @param number zero-based number of the block
 */
export function writeEntriesChecksum(block: Buffer, number: number): void {
  block.writeUInt32LE(entriesChecksum(block, number), ENTRY_BYTES * BLOCK_ENTRIES);
  block.writeUInt32LE(0, ENTRY_BYTES * BLOCK_ENTRIES + 4);
}

/** Whether the block has a valid checksum for this block number. */
export function isValidEntryBlock(block: Buffer, number: number): boolean {
  if (block.length !== INDEX_BLOCK_BYTES || block.readUInt32LE(ENTRY_BYTES * BLOCK_ENTRIES + 4) !== 0) return false;
  return block.readUInt32LE(ENTRY_BYTES * BLOCK_ENTRIES) === entriesChecksum(block, number);
}

/**
 * Whether every entry of the block has a hash of the bucket in which the filter has that entry. The checksum does not say
 * which index a block belongs to, but the entries of another index cross the boundaries of the buckets at other places.
 */
export function entriesMatchFilter(block: Buffer, number: number, { bits, starts, remainders }: FilterParts): boolean {
  const first = number * BLOCK_ENTRIES;
  const end = Math.min(remainders.length, first + BLOCK_ENTRIES);
  for (let entry = first, at = 0; entry < end; entry++, at += ENTRY_BYTES) {
    const bucket = (block.readUInt32LE(at) >>> 1) >>> (31 - bits);
    if (entry < (starts[bucket] as number) || entry >= (starts[bucket + 1] as number)) return false;
  }
  return true;
}

const blockNumberBytes = Buffer.alloc(4);

/**
 * Computes a block's checksum. The checksum also covers the block number, so that a block at the wrong position is
 * detected.
 */
function entriesChecksum(block: Buffer, number: number): number {
  blockNumberBytes.writeUInt32LE(number, 0);
  return crc32(block.subarray(0, ENTRY_BYTES * BLOCK_ENTRIES), crc32(blockNumberBytes));
}
