/**
 * A segment is a file `<first index, 20 digits>.log`. Its header takes the first 512 bytes, which is one sector, and
 * flushes follow. The header is written and synced before the file gets its name, and is changed later only when the
 * file is about to be truncated. Little-endian:
 * ```
 *   0 u32 magic "1LSG"   4 u32 format version   8 u32 CRC-32 over [0, 8) and [12, 512)   12 u32 group
 *  16 16 bytes: random id of the segment
 *  32 u64 first index
 *  40 boundary before the first batch: u64 term, 48 u64 next offset, 56 u64 time, 64 32 bytes: hash
 *  96 u64 size of the file; a shorter file is damaged
 * 104 zero
 * ```
 * The boundary is needed when all older segments have been dropped because a snapshot covers them.
 */

import { crc32 } from 'node:zlib';
import { fixedBytes, FixedLayout, u32, u64 } from '../platform/fixed-layout';
import { HASH_BYTES } from './batch';
import { SEGMENT_ID_BYTES } from './flush-mark';
import type { LogBoundary } from './log-store';

export const SEGMENT_HEADER_BYTES = 512;

export const SEGMENT_SUFFIX = '.log';

/** The stored form of a boundary, in the headers of segments and of snapshots. */
export const BOUNDARY_LAYOUT = new FixedLayout<LogBoundary>(64, {
  index: u64(0),
  term: u64(8),
  nextOffset: u64(16),
  time: u64(24),
  hash: fixedBytes(32, HASH_BYTES),
});

const MAGIC = 0x47534c31;
const VERSION = 1;
const CRC_AT = 8;
const BOUNDARY_AT = 32;
const HEADER = new FixedLayout(SEGMENT_HEADER_BYTES, {
  group: u32(12),
  id: fixedBytes(16, SEGMENT_ID_BYTES),
  fileBytes: u64(96),
});
const NAME_DIGITS = 20;
const FILE_NAME_PATTERN = new RegExp(`^(\\d{${NAME_DIGITS}})\\${SEGMENT_SUFFIX}$`);

export interface SegmentHeader {
  readonly group: number;
  readonly id: Buffer;
  /**
   * The boundary at which the log ends just before this segment. The boundary's index is the segment's first index
   * minus 1.
   */
  readonly before: LogBoundary;
  /** Size of the file, including the header. */
  readonly fileBytes: number;
}

export type SegmentHeaderProblem = 'damaged' | 'unsupported';

export function segmentName(firstIndex: number): string {
  return String(firstIndex).padStart(NAME_DIGITS, '0') + SEGMENT_SUFFIX;
}

/** Returns the first index from a segment's file name, or undefined for any other name. */
export function firstIndexOf(name: string): number | undefined {
  const digits = FILE_NAME_PATTERN.exec(name)?.[1];
  const index = Number(digits);
  return Number.isSafeInteger(index) && index >= 1 ? index : undefined;
}

export function encodeSegmentHeader({ group, id, before, fileBytes }: SegmentHeader): Buffer {
  const header = HEADER.encode({ group, id, fileBytes });
  header.writeUInt32LE(MAGIC, 0);
  header.writeUInt32LE(VERSION, 4);
  BOUNDARY_LAYOUT.write(header, { ...before, index: before.index + 1 }, BOUNDARY_AT);
  header.writeUInt32LE(checksum(header), CRC_AT);
  return header;
}

/**
 * Decodes a segment's header, or reports what is wrong with it.
 * @param buf the first bytes of a file, which may be too short
 */
export function decodeSegmentHeader(buf: Buffer): SegmentHeader | SegmentHeaderProblem {
  if (buf.length < SEGMENT_HEADER_BYTES || buf.readUInt32LE(0) !== MAGIC) return 'damaged';
  // The CRC is computed the same way in all versions. Check it first, so that a corrupt version number is not mistaken
  // for a newer version.
  if (checksum(buf) !== buf.readUInt32LE(CRC_AT)) return 'damaged';
  if (buf.readUInt32LE(4) !== VERSION) return 'unsupported';
  const before = BOUNDARY_LAYOUT.decode(buf, BOUNDARY_AT);
  return { ...HEADER.decode(buf), before: { ...before, index: before.index - 1 } };
}

function checksum(header: Buffer): number {
  return crc32(header.subarray(CRC_AT + 4, SEGMENT_HEADER_BYTES), crc32(header.subarray(0, CRC_AT)));
}
