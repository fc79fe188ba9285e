/**
 * Decides what to do with the bytes after the last intact batch of a log. If power was lost while these bytes were
 * being written, they were never acknowledged and are removed. If the bytes were once intact and were corrupted later,
 * they must not be removed when intact batches follow them. flush-mark.ts explains how to tell the difference.
 */

import type { ReadableFile } from '../platform/files';
import type { SalvagedFile } from '../platform/salvaged-file';
import { BATCH_HEADER_BYTES, BATCH_MAGIC, type BatchHeader } from './batch';
import {
  FLUSH_MARK_BYTES,
  FLUSH_MARK_MAGIC,
  type FlushMark,
  isAllZero,
  nextMarkPosition,
  readFlushMark,
  SECTOR_BYTES,
  wasFlushMark,
} from './flush-mark';
import type { SegmentHeader } from './segment-header';
import type { Scan } from './segment-scan';
import { intactBatchAt, SegmentWindow } from './segment-window';

export type TailAnalysis =
  /** Nothing follows the last batch. */
  | { readonly verdict: 'clean' }
  /**
   * The bytes from `from` to `to` are removed. If they may have been acknowledged before they were damaged,
   * `lostAcknowledged` is the highest index that may be lost.
   */
  | { readonly verdict: 'cut'; readonly from: number; readonly to: number; readonly lostAcknowledged?: number }
  /** Good batches follow the damage, or a mark proves that the damaged batches were durable. `toIndex` is inclusive. */
  | { readonly verdict: 'damaged'; readonly from: number; readonly toIndex: number };

const STEP_BYTES = 64 * 1024;
const BATCH_ALIGNMENT = 8;

export async function analyzeTail(
  file: ReadableFile,
  size: number,
  segmentId: Buffer,
  scan: Scan,
): Promise<TailAnalysis> {
  return new TailAnalyzer(file, size, segmentId, scan).analyze();
}

/**
 * Adjusts the analysis if the file is shorter than its header says. A crash cannot cause that, so the missing part may
 * have contained acknowledged batches.
 * @param size actual size of the file
 */
export function adjustForShortFile(
  analysis: TailAnalysis,
  scan: Scan,
  size: number,
  header: SegmentHeader,
): TailAnalysis {
  if (size >= header.fileBytes || analysis.verdict === 'damaged') return analysis;
  const from = scan.endPosition;
  const highestPossibleIndex = scan.end.index + Math.ceil((header.fileBytes - from) / BATCH_HEADER_BYTES);
  const lostIndex = analysis.verdict === 'cut' ? (analysis.lostAcknowledged ?? 0) : 0;
  return {
    verdict: 'cut',
    from,
    to: Math.max(from, size),
    lostAcknowledged: Math.max(highestPossibleIndex, lostIndex),
  };
}

/** Adjusts the analysis if the last flush or the place of the next mark is unreadable, which may hide whole flushes. */
export function adjustForUnreadableSectors(analysis: TailAnalysis, scan: Scan, file: SalvagedFile): TailAnalysis {
  const { lastMark, endPosition, end } = scan;
  const nextMark = nextMarkPosition(lastMark ? lastMark.position + FLUSH_MARK_BYTES + lastMark.bytes : endPosition);
  if (analysis.verdict !== 'cut' || !file.hasUnreadable(endPosition, nextMark + FLUSH_MARK_BYTES)) return analysis;
  return { ...analysis, lostAcknowledged: end.index + Math.ceil((analysis.to - analysis.from) / BATCH_HEADER_BYTES) };
}

class TailAnalyzer {
  private readonly window: SegmentWindow;
  private readonly candidateWindow: SegmentWindow;
  /** Index of the first entry that is missing or damaged. */
  private readonly expectedIndex: number;

  constructor(
    file: ReadableFile,
    private readonly size: number,
    private readonly segmentId: Buffer,
    private readonly scan: Scan,
  ) {
    this.window = new SegmentWindow(file, size, false);
    this.candidateWindow = new SegmentWindow(file, size, false, STEP_BYTES);
    this.expectedIndex = scan.end.index + 1;
  }

  async analyze(): Promise<TailAnalysis> {
    const { endPosition, lastMark, problem } = this.scan;
    const dirtyEnd = await this.findEndOfNonZeroBytes(endPosition);
    if (dirtyEnd === endPosition && (problem === undefined || endPosition === this.size)) return { verdict: 'clean' };
    const laterMark = await this.findMark(nextMarkPosition(endPosition), dirtyEnd, readFlushMark);
    if (laterMark) {
      const validBatch = await this.findBatch(endPosition, laterMark.position);
      return this.damagedVerdict(validBatch?.index ?? laterMark.firstIndex);
    }
    // A crash cannot corrupt a mark, so even a corrupt mark proves that the flushes before it were durable.
    if (await this.findMark(nextMarkPosition(endPosition) + FLUSH_MARK_BYTES, dirtyEnd, wasFlushMark))
      return this.damagedVerdict((await this.findBatch(endPosition, dirtyEnd))?.index ?? this.expectedIndex);
    if (problem !== undefined && lastMark) return this.analyzeFlush(lastMark, dirtyEnd);
    return this.analyzeWithoutMark(nextMarkPosition(endPosition), dirtyEnd);
  }

  /** Analyzes a final flush whose mark is valid but whose batches are not all intact. */
  private async analyzeFlush(mark: FlushMark, dirtyEnd: number): Promise<TailAnalysis> {
    const start = mark.position + FLUSH_MARK_BYTES;
    const end = start + mark.bytes;
    const { endPosition } = this.scan;
    const neverWritten = end > this.size || (await this.isZero(endPosition, endPosition + BATCH_HEADER_BYTES));
    if (neverWritten || (await this.zeroSectors(start, end)) > mark.zeroSectors) return this.cutVerdict(dirtyEnd);
    const validBatch = await this.findBatch(endPosition + BATCH_ALIGNMENT, end);
    if (validBatch) return this.damagedVerdict(validBatch.index);
    return this.cutVerdict(dirtyEnd, Math.max(this.expectedIndex, mark.firstIndex + mark.batches - 1));
  }

  /** Analyzes non-zero bytes at or after the position where the next flush mark should be. */
  private async analyzeWithoutMark(markAt: number, dirtyEnd: number): Promise<TailAnalysis> {
    // A mark lies within one sector, so it is written atomically. If the mark is missing, the flush never completed.
    if (await this.isZero(markAt, markAt + FLUSH_MARK_BYTES)) return this.cutVerdict(dirtyEnd);
    const validBatch = await this.findBatch(markAt + FLUSH_MARK_BYTES, dirtyEnd);
    if (validBatch) return this.damagedVerdict(validBatch.index);
    const mark = await this.window.view(markAt, FLUSH_MARK_BYTES);
    const batch = await this.window.view(markAt + FLUSH_MARK_BYTES, BATCH_HEADER_BYTES);
    const wasFlush = mark?.readUInt32LE(0) === FLUSH_MARK_MAGIC || batch?.readUInt32LE(0) === BATCH_MAGIC;
    if (!wasFlush) return this.cutVerdict(dirtyEnd);
    // Only the mark knew the number of batches, so assume as many as fit.
    const batches = Math.ceil((dirtyEnd - markAt - FLUSH_MARK_BYTES) / BATCH_HEADER_BYTES);
    return this.cutVerdict(dirtyEnd, this.expectedIndex + Math.max(0, batches - 1));
  }

  private cutVerdict(to: number, lostAcknowledged?: number): TailAnalysis {
    const cutVerdict = {
      verdict: 'cut',
      from: this.scan.endPosition,
      to: Math.max(to, this.scan.endPosition),
    } as const;
    return lostAcknowledged === undefined ? cutVerdict : { ...cutVerdict, lostAcknowledged };
  }

  /**
   * Returns the verdict for damage that is followed by intact entries.
   * @param validIndex index of the first good entry after the damage
   */
  private damagedVerdict(validIndex: number): TailAnalysis {
    return { verdict: 'damaged', from: this.scan.endPosition, toIndex: Math.max(this.expectedIndex, validIndex - 1) };
  }

  /** Returns the position after the last byte that is not zero, or `from` if all bytes from there on are zero. */
  private async findEndOfNonZeroBytes(from: number): Promise<number> {
    let last = from;
    for (let at = from; at < this.size; at += STEP_BYTES) {
      const bytes = await this.window.view(at, Math.min(STEP_BYTES, this.size - at));
      if (!bytes || isAllZero(bytes, 0, bytes.length)) continue;
      let end = bytes.length;
      while (bytes[end - 1] === 0) end -= 1;
      last = at + end;
    }
    return last;
  }

  private async isZero(from: number, to: number): Promise<boolean> {
    const bytes = await this.window.view(from, Math.max(0, Math.min(to, this.size) - from));
    return bytes === undefined || isAllZero(bytes, 0, bytes.length);
  }

  /** Calls `read` for each position at which a mark can begin, and returns its first truthy result. */
  private async findMark<T>(
    from: number,
    to: number,
    read: (bytes: Buffer, at: number, segmentId: Buffer, position: number) => T,
  ): Promise<T | undefined> {
    for (let start = from; start < to; start += STEP_BYTES) {
      const bytes = await this.window.view(start, Math.min(STEP_BYTES, this.size - start));
      if (!bytes) return undefined;
      for (let at = 0; at < bytes.length; at += FLUSH_MARK_BYTES) {
        const mark = read(bytes, at, this.segmentId, start + at);
        if (mark) return mark;
      }
    }
    return undefined;
  }

  /**
   * Returns the first intact batch between the positions `from` and `to` whose index is high enough that the batch
   * could come after the corrupt entries.
   */
  private async findBatch(from: number, to: number): Promise<BatchHeader | undefined> {
    for (let start = from; start < to; start += STEP_BYTES) {
      const bytes = await this.window.view(start, Math.min(STEP_BYTES, this.size - start));
      if (!bytes) return undefined;
      for (let at = 0; at + 4 <= bytes.length; at += BATCH_ALIGNMENT) {
        if (bytes.readUInt32LE(at) !== BATCH_MAGIC) continue;
        const header = await intactBatchAt(this.candidateWindow, start + at);
        if (header && header.index >= this.expectedIndex) return header;
      }
    }
    return undefined;
  }

  /** Like `countZeroSectors`, but counts the sectors of the flush as it is now on disk. */
  private async zeroSectors(from: number, to: number): Promise<number> {
    let count = 0;
    for (let at = (Math.floor(from / SECTOR_BYTES) + 1) * SECTOR_BYTES; at < to; at += SECTOR_BYTES) {
      if (await this.isZero(at, Math.min(at + SECTOR_BYTES, to))) count += 1;
    }
    return count;
  }
}
