/**
 * A flush is one write and one fdatasync. Each flush begins with a flush mark, followed by its batches. If the batches
 * cannot be read, the mark lets recovery distinguish a torn write from later corruption. A mark is 64 bytes long and
 * aligned to 64 bytes, so it never spans two 512-byte sectors. Little-endian:
 * ```
 *  0 u32 magic "1LFM"   4 u32 CRC-32 over [8, 64)
 *  8 16 bytes: the segment's random id   24 u64 position of the mark in the file
 * 32 u64 index of the first batch   40 u32 bytes of all batches   44 u32 number of batches
 * 48 u32 sectors that are all zero   52 12 zero bytes
 * ```
 * A flush begins only after the fdatasync of the previous flush has returned. A valid mark therefore proves that
 * everything before the mark was durable. Corruption before a valid mark is bit rot and must not be truncated. Only the
 * batches after the last mark can be torn.
 *
 * Segments are filled with zeros and synced before use, and each part is written once, so a sector that was never
 * written reads as zeros. If a flush has more zero sectors than its mark records, power was lost before its fdatasync
 * returned, and nothing in the flush was acknowledged. Otherwise every byte reached the disk, so the batches were once
 * intact and may have been acknowledged.
 */

import { crc32 } from 'node:zlib';
import { readU64, writeU64 } from '../platform/u64';

export const FLUSH_MARK_BYTES = 64;
export const FLUSH_MARK_MAGIC = 0x4d464c31;

/** A disk writes a sector either completely or not at all. */
export const SECTOR_BYTES = 512;

export const SEGMENT_ID_BYTES = 16;

export interface FlushMark {
  /** Position of the mark in the file. Its batches follow after {@link FLUSH_MARK_BYTES}. */
  readonly position: number;
  readonly firstIndex: number;
  /**
   * `bytes` is the total size of the batches, and `batches` is their number. Both fields are 0 in the mark that is
   * written when the log is closed.
   */
  readonly bytes: number;
  readonly batches: number;
  readonly zeroSectors: number;
}

const ZEROS = Buffer.alloc(SECTOR_BYTES);

/**
 * Encodes a flush mark.
 * @param into a buffer of {@link FLUSH_MARK_BYTES}, which can be reused
 */
export function writeFlushMark(into: Buffer, segmentId: Buffer, mark: FlushMark): void {
  into.fill(0);
  into.writeUInt32LE(FLUSH_MARK_MAGIC, 0);
  segmentId.copy(into, 8);
  writeU64(into, mark.position, 24);
  writeU64(into, mark.firstIndex, 32);
  into.writeUInt32LE(mark.bytes, 40);
  into.writeUInt32LE(mark.batches, 44);
  into.writeUInt32LE(mark.zeroSectors, 48);
  into.writeUInt32LE(crc32(into.subarray(8)), 4);
}

/**
 * Decodes a flush mark.
 * @returns the mark at `at`, or undefined if the bytes there are not a valid mark for this segment and position
 */
export function readFlushMark(buf: Buffer, at: number, segmentId: Buffer, position: number): FlushMark | undefined {
  if (buf.length - at < FLUSH_MARK_BYTES || buf.readUInt32LE(at) !== FLUSH_MARK_MAGIC) return undefined;
  if (crc32(buf.subarray(at + 8, at + FLUSH_MARK_BYTES)) !== buf.readUInt32LE(at + 4)) return undefined;
  if (segmentId.compare(buf, at + 8, at + 8 + SEGMENT_ID_BYTES) !== 0 || readU64(buf, at + 24) !== position)
    return undefined;
  return {
    position,
    firstIndex: readU64(buf, at + 32),
    bytes: buf.readUInt32LE(at + 40),
    batches: buf.readUInt32LE(at + 44),
    zeroSectors: buf.readUInt32LE(at + 48),
  };
}

/**
 * Whether the bytes at `at` were written as the mark for this position, even if they have been corrupted since. Either
 * the segment's id and the position are intact, or the CRC is valid once they are restored. A batch cannot imitate
 * either, because users do not know the segment's id.
 */
export function wasFlushMark(buf: Buffer, at: number, segmentId: Buffer, position: number): boolean {
  if (buf.length - at < FLUSH_MARK_BYTES) return false;
  const hasSegmentId = segmentId.compare(buf, at + 8, at + 8 + SEGMENT_ID_BYTES) === 0;
  if (hasSegmentId && buf.readBigUInt64LE(at + 24) === BigInt(position)) return true;
  if (buf.readUInt32LE(at) !== FLUSH_MARK_MAGIC) return false;
  const restored = Buffer.from(buf.subarray(at, at + FLUSH_MARK_BYTES));
  segmentId.copy(restored, 8);
  writeU64(restored, position, 24);
  return readFlushMark(restored, 0, segmentId, position) !== undefined;
}

/** Where the next mark is written if the last flush ends at `position`. */
export function nextMarkPosition(position: number): number {
  return Math.ceil(position / FLUSH_MARK_BYTES) * FLUSH_MARK_BYTES;
}

export function isAllZero(buf: Buffer, from: number, to: number): boolean {
  for (let at = from; at < to; at += SECTOR_BYTES) {
    const end = Math.min(at + SECTOR_BYTES, to);
    if (buf[at] !== 0 || buf.compare(ZEROS, 0, end - at, at, end) !== 0) return false;
  }
  return true;
}

/**
 * Counts the sectors of a flush that contain only zeros. The sector that holds the flush mark is never all zeros.
 * @param parts the batches of the flush, in order
 * @param position of the first batch in the file
 */
export function countZeroSectors(parts: readonly Buffer[], position: number): number {
  let zeroSectors = 0;
  let at = position;
  for (let i = 0; i < parts.length; i++) {
    const part = parts[i]!;
    const end = at + part.length;
    // Only sectors that begin within this part can be all zeros. The sector where the part begins contains the part's
    // magic number or the flush mark. The sector where the part ends contains the magic number of the next part, if
    // there is one.
    for (let from = (Math.floor(at / SECTOR_BYTES) + 1) * SECTOR_BYTES - at; from < part.length; from += SECTOR_BYTES) {
      // This is a hot path, and checking the first byte rules out nearly all sectors.
      if (part[from] !== 0) continue;
      const to = Math.min(from + SECTOR_BYTES, part.length);
      if (to < from + SECTOR_BYTES && i < parts.length - 1) break;
      if (isAllZero(part, from, to)) zeroSectors += 1;
    }
    at = end;
  }
  return zeroSectors;
}
