import { BATCH_MAGIC, type BatchHeader } from '../log/batch';
import type { RandomAccessFile } from '../platform/files';
import { isAllZero } from '../log/flush-mark';
import { intactBatchAt, SegmentWindow } from '../log/segment-window';

const STEP_BYTES = 64 * 1024;
const ALIGNMENT = 8;

interface IntactBatch {
  /** The batch's header. Its hashes are copies, so they stay valid after further reads. */
  readonly header: BatchHeader;
  readonly position: number;
}

/** Searches a damaged segment, either for the next intact batch or for bytes that are not zero. */
export class SegmentSearch {
  private readonly scanWindow: SegmentWindow;
  private readonly candidateWindow: SegmentWindow;

  constructor(
    file: RandomAccessFile,
    private readonly size: number,
    private readonly group: number,
  ) {
    this.scanWindow = new SegmentWindow(file, size, false, STEP_BYTES);
    this.candidateWindow = new SegmentWindow(file, size, false, STEP_BYTES);
  }

  /**
   * Returns the first intact batch of this group that starts at or after position `from` and has an index of at least
   * `minIndex`.
   */
  async intactBatchFrom(from: number, minIndex: number): Promise<IntactBatch | undefined> {
    const first = Math.ceil(from / ALIGNMENT) * ALIGNMENT;
    for (let start = first; start < this.size; start += STEP_BYTES) {
      const bytes = await this.scanWindow.upTo(start, STEP_BYTES);
      for (let at = 0; at + 4 <= bytes.length; at += ALIGNMENT) {
        if (bytes.readUInt32LE(at) !== BATCH_MAGIC) continue;
        const header = await intactBatchAt(this.candidateWindow, start + at);
        if (!header || header.index < minIndex || header.group !== this.group) continue;
        const hashes = { hash: Buffer.from(header.hash), previousHash: Buffer.from(header.previousHash) };
        return { header: { ...header, ...hashes }, position: start + at };
      }
    }
    return undefined;
  }

  /** @returns the position of the first byte in [from, to) that is not zero; undefined if there is none */
  async firstNonZero(from: number, to: number): Promise<number | undefined> {
    const end = Math.min(to, this.size);
    for (let start = from; start < end; start += STEP_BYTES) {
      const bytes = await this.scanWindow.upTo(start, Math.min(STEP_BYTES, end - start));
      if (isAllZero(bytes, 0, bytes.length)) continue;
      return start + bytes.findIndex((byte) => byte !== 0);
    }
    return undefined;
  }
}
