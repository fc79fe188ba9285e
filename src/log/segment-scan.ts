/** Reads a whole segment and verifies everything, up to the first error. */

import type { RandomAccessFile } from '../platform/files';
import {
  BATCH_HEADER_BYTES,
  BatchFormatError,
  type BatchHeader,
  checkBatch,
  hasValidCrc,
  MAX_BATCH_BYTES,
  readHeader,
  statedLength,
  verifyBatch,
} from './batch';
import { continuityViolation, boundaryAfter } from './continuity';
import { FLUSH_MARK_BYTES, type FlushMark, nextMarkPosition, readFlushMark } from './flush-mark';
import { LogVersionError } from './log-errors';
import type { LogBoundary } from './log-store';
import { SEGMENT_HEADER_BYTES, type SegmentHeader } from './segment-header';
import { SegmentWindow } from './segment-window';

export interface ScanOptions {
  readonly file: Pick<RandomAccessFile, 'path' | 'read'>;
  readonly size: number;
  readonly header: SegmentHeader;
  /**
   * Whether to verify every SHA-256. If false, only the CRCs are verified. A batch's CRC also covers the hashes stored
   * in its header.
   */
  readonly hashes: boolean;
  readonly onBatch: (header: BatchHeader, position: number) => void;
}

export interface Scan {
  /** End of the log after the last good batch. */
  readonly end: LogBoundary;
  /** Where the last good batch or mark ends in the file, in bytes. */
  readonly endPosition: number;
  /** The last valid flush mark, even if its batches are damaged. */
  readonly lastMark: FlushMark | undefined;
  /**
   * The reason why the scan stopped before it had read all batches of `lastMark`. Undefined if the scan ended after a
   * complete flush.
   */
  readonly problem: string | undefined;
}

export async function scanSegment(options: ScanOptions): Promise<Scan> {
  return new Scanner(options).run();
}

class Scanner {
  private readonly window: SegmentWindow;
  private end: LogBoundary;
  private position = SEGMENT_HEADER_BYTES;

  constructor(private readonly options: ScanOptions) {
    this.window = new SegmentWindow(options.file, options.size, false);
    this.end = options.header.before;
  }

  async run(): Promise<Scan> {
    let lastMark: FlushMark | undefined;
    let problem: string | undefined;
    for (;;) {
      const mark = await this.markAt(nextMarkPosition(this.position));
      if (!mark) break;
      lastMark = mark;
      problem = await this.scanFlush(mark);
      if (problem !== undefined) break;
    }
    return { end: this.end, endPosition: this.position, lastMark, problem };
  }

  private async markAt(position: number): Promise<FlushMark | undefined> {
    const bytes = await this.window.view(position, FLUSH_MARK_BYTES);
    return bytes && readFlushMark(bytes, 0, this.options.header.id, position);
  }

  /**
   * Verifies the batches of one flush.
   * @returns a description of the first error; undefined if there is none
   */
  private async scanFlush(mark: FlushMark): Promise<string | undefined> {
    this.position = mark.position + FLUSH_MARK_BYTES;
    if (mark.firstIndex !== this.end.index + 1) {
      return `A flush begins with entry ${mark.firstIndex} instead of ${this.end.index + 1}.`;
    }
    const end = this.position + mark.bytes;
    while (this.position < end) {
      const problem = await this.scanBatch(end);
      if (problem !== undefined) return problem;
    }
    return undefined;
  }

  private async scanBatch(flushEnd: number): Promise<string | undefined> {
    const head = await this.window.view(this.position, BATCH_HEADER_BYTES);
    if (!head) return 'The file ends within the header of a batch.';
    try {
      const { length } = readHeader(head);
      if (this.position + length > flushEnd) return 'A batch is longer than its flush.';
      const bytes = await this.window.view(this.position, length);
      if (!bytes) return 'The file ends within a batch.';
      const header = this.options.hashes ? verifyBatch(bytes) : checkBatch(bytes);
      const problem = continuityViolation(this.end, header, this.options.header.group);
      if (problem) return `Batch ${header.index} does not continue the log: ${problem}.`;
      this.options.onBatch(header, this.position);
      this.end = boundaryAfter(header);
      this.position += length;
      return undefined;
    } catch (error) {
      if (!(error instanceof BatchFormatError)) throw error;
      if (error.reason === 'unsupported') await this.throwIfNewerFormat(error);
      return error.message;
    }
  }

  /**
   * Throws LogVersionError for an intact batch with an unknown format. A newer version of the program wrote such a
   * batch, so it must not be removed or skipped.
   */
  private async throwIfNewerFormat(cause: BatchFormatError): Promise<void> {
    const head = await this.window.view(this.position, BATCH_HEADER_BYTES);
    const length = head ? statedLength(head, 0) : 0;
    if (length < BATCH_HEADER_BYTES || length > MAX_BATCH_BYTES) return;
    const bytes = await this.window.view(this.position, length);
    if (!bytes || !hasValidCrc(bytes, 0, length)) return;
    throw new LogVersionError(
      `${this.options.file.path} contains a batch at byte ${this.position} that this program cannot read: ${cause.message}` +
        ' Start the newer version of the program again.',
      { cause },
    );
  }
}
