/**
 * The compressed form of a run, which exists only on a node's own disk and has the name of the plain form.
 *
 * | part   | content |
 * | ------ | ------- |
 * | header | u32 magic `LNIC`, u32 CRC-32, u64 length of the file, the header of the plain form |
 * | table  | pages of up to 64 entries, one for each block, and a CRC-32. The table is stored twice. |
 * | frames | for each block, a zstd frame (RFC 8878) with its rows, and one with its extras if it has any |
 *
 * The checksums of the header and the pages also cover the run's name, and an entry has the checksums of its frames.
 * Bytes of another run therefore count as damage. The frames include the checksums of the plain form.
 */
import { constants, crc32, zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import { readU64, writeU64 } from '../platform/u64';
import { BLOCK_BYTES, BLOCK_ROWS, ROW_BYTES, RUN_HEADER_BYTES, runFile, type RunName } from './run-format';

const MAGIC = 0x43494e4c;
const PLAIN_HEADER_AT = 16;
export const COMPRESSED_HEADER_BYTES = PLAIN_HEADER_AT + RUN_HEADER_BYTES;
export const BLOCKS_PER_PAGE = 64;
export const TABLE_COPIES = [0, 1] as const;
const ENTRY_BYTES = 28;
const CRC_BYTES = 4;
const PAGE_BYTES = BLOCKS_PER_PAGE * ENTRY_BYTES + CRC_BYTES;
/** Level 6 takes twice as long, and makes orders 1 % smaller. */
const ZSTD_LEVEL = 3;

export interface Frame {
  readonly position: number;
  /** 0 for the extras of a block that has none. */
  readonly length: number;
  readonly checksum: number;
}

/** Where a block is stored. The frame of the extras follows that of the rows. */
export interface BlockEntry {
  readonly rows: Frame;
  readonly extras: Frame;
  /** The length of all earlier blocks' extras in the plain form. */
  readonly extrasAt: number;
  /** The length of the block's extras in the plain form, including their checksum. */
  readonly extrasBytes: number;
}

export function beginsCompressed(start: Buffer): boolean {
  return start.length >= 4 && start.readUInt32LE(0) === MAGIC;
}

/** The positions and checksums of the header and the table, which follow from the run's name. */
export class CompressedLayout {
  readonly blocks: number;
  readonly pages: number;
  readonly framesAt: number;
  private readonly tableBytes: number;
  private readonly nameChecksum: number;

  constructor(name: RunName) {
    this.blocks = name.count / BLOCK_ROWS;
    this.pages = Math.ceil(this.blocks / BLOCKS_PER_PAGE);
    this.tableBytes = this.blocks * ENTRY_BYTES + this.pages * CRC_BYTES;
    this.framesAt = COMPRESSED_HEADER_BYTES + TABLE_COPIES.length * this.tableBytes;
    this.nameChecksum = crc32(runFile(name));
  }

  encodeHeader(plainHeader: Buffer, fileBytes: number): Buffer {
    const bytes = Buffer.concat([Buffer.alloc(PLAIN_HEADER_AT), plainHeader]);
    bytes.writeUInt32LE(MAGIC, 0);
    writeU64(bytes, fileBytes, 8);
    bytes.writeUInt32LE(crc32(bytes.subarray(8), this.nameChecksum), 4);
    return bytes;
  }

  /** Returns undefined if the header is damaged. */
  decodeHeader(bytes: Buffer): { readonly plainHeader: Buffer; readonly fileBytes: number } | undefined {
    if (bytes.length !== COMPRESSED_HEADER_BYTES || !beginsCompressed(bytes)) return undefined;
    if (bytes.readUInt32LE(4) !== crc32(bytes.subarray(8), this.nameChecksum)) return undefined;
    return { plainHeader: bytes.subarray(PLAIN_HEADER_AT), fileBytes: readU64(bytes, 8) };
  }

  pagePosition(page: number, copy: number): number {
    return COMPRESSED_HEADER_BYTES + copy * this.tableBytes + page * PAGE_BYTES;
  }

  pageBytes(page: number): number {
    return Math.min(PAGE_BYTES, this.tableBytes - page * PAGE_BYTES);
  }

  encodePage(page: number, entries: readonly BlockEntry[]): Buffer {
    const bytes = Buffer.alloc(this.pageBytes(page));
    let at = 0;
    for (const { rows, extras, extrasAt, extrasBytes } of entries) {
      const words = [rows.position, rows.length, rows.checksum, extras.length, extras.checksum, extrasAt, extrasBytes];
      for (const word of words) at = bytes.writeUInt32LE(word, at);
    }
    bytes.writeUInt32LE(this.pageChecksum(page, bytes), at);
    return bytes;
  }

  isPageIntact(page: number, bytes: Buffer): boolean {
    if (bytes.length !== this.pageBytes(page)) return false;
    return bytes.readUInt32LE(bytes.length - CRC_BYTES) === this.pageChecksum(page, bytes);
  }

  private pageChecksum(page: number, bytes: Buffer): number {
    return crc32(bytes.subarray(0, -CRC_BYTES), (this.nameChecksum ^ (page + 1)) >>> 0);
  }
}

/** @param block the block's number within the run */
export function entryInPage(page: Buffer, block: number): BlockEntry {
  const word = (i: number): number => page.readUInt32LE((block % BLOCKS_PER_PAGE) * ENTRY_BYTES + 4 * i);
  return {
    rows: { position: word(0), length: word(1), checksum: word(2) },
    extras: { position: word(0) + word(1), length: word(3), checksum: word(4) },
    extrasAt: word(5),
    extrasBytes: word(6),
  };
}

export function compress(bytes: Buffer): Buffer {
  const params = { [constants.ZSTD_c_compressionLevel]: ZSTD_LEVEL };
  return zstdCompressSync(bytes, { params, pledgedSrcSize: bytes.length });
}

export function decompress(frame: Buffer, plainBytes: number): Buffer {
  // With room to spare in its first buffer, zlib neither allocates a second one nor copies the result.
  return zstdDecompressSync(frame, { chunkSize: plainBytes + constants.Z_MIN_CHUNK, maxOutputLength: plainBytes });
}

/** Stores the first byte of all rows, then their second byte, and so on, because a field changes little between rows. */
export function compressBlock(block: Buffer): Buffer {
  return compress(transposed(block, BLOCK_ROWS, ROW_BYTES));
}

export function decompressBlock(frame: Buffer): Buffer {
  return transposed(decompress(frame, BLOCK_BYTES), ROW_BYTES, BLOCK_ROWS);
}

function transposed(block: Buffer, lines: number, columns: number): Buffer {
  const result = Buffer.allocUnsafeSlow(BLOCK_BYTES);
  let from = 0;
  for (let line = 0; line < lines; line++) {
    for (let to = line, end = from + columns; from < end; to += lines) result[to] = block[from++] as number;
  }
  block.copy(result, from, from);
  return result;
}
