/**
 * Reads a whole segment and reports every defect. After damage, reading continues at the next intact batch. This module
 * never modifies the file. In contrast, src/log/recovery.ts acts on the first defect when a log is opened.
 */

import {
  BATCH_HEADER_BYTES,
  BATCH_MAGIC,
  BatchFormatError,
  type BatchHeader,
  hasValidCrc,
  MAX_BATCH_BYTES,
  readHeader,
  statedLength,
  verifyBatch,
} from '../log/batch';
import { continuityViolation, boundaryAfter } from '../log/continuity';
import type { RandomAccessFile } from '../platform/files';
import { FLUSH_MARK_BYTES, type FlushMark, nextMarkPosition, readFlushMark } from '../log/flush-mark';
import { LogVersionError } from '../log/log-errors';
import type { LogBoundary } from '../log/log-store';
import { SEGMENT_HEADER_BYTES } from '../log/segment-header';
import { SegmentWindow } from '../log/segment-window';
import { analyzeTail } from '../log/tail-analysis';
import type { Finding } from './finding';
import { SegmentSearch } from './segment-search';

export interface AuditedBatch {
  readonly kind: 'batch';
  readonly header: BatchHeader;
  /** The whole verified batch, valid until the next item is requested. */
  readonly bytes: Buffer;
  readonly position: number;
}

type SegmentItem = AuditedBatch | Finding;

/** Describes why the bytes at the current position are invalid. */
interface Defect {
  readonly kind: 'defect';
  readonly description: string;
}

interface AuditedSegment {
  readonly file: RandomAccessFile;
  readonly size: number;
  readonly group: number;
  /** The random segment id in the flush marks; undefined if both the header and the first mark are damaged. */
  readonly id: Buffer | undefined;
  /** Index of the first entry, according to the file name. */
  readonly firstIndex: number;
  /** The entry before the first batch; undefined if neither the header nor the previous segment can provide it. */
  readonly before: LogBoundary | undefined;
  /** First index of the next segment; undefined for the last segment, which may end with a torn write. */
  readonly nextFirstIndex: number | undefined;
}

const ALIGNMENT = 8;
const NO_ID = Buffer.alloc(16);

export class SegmentAudit {
  /** The last batch that was returned, or the entry before the segment. */
  end: LogBoundary | undefined;
  private readonly window: SegmentWindow;
  private readonly search: SegmentSearch;
  private position = SEGMENT_HEADER_BYTES;
  /** The flush that contains `position`; undefined between flushes and after damage. */
  private mark: FlushMark | undefined;
  private batchesLeft = 0;
  private readonly id: Buffer;

  constructor(private readonly segment: AuditedSegment) {
    this.window = new SegmentWindow(segment.file, segment.size, false);
    this.search = new SegmentSearch(segment.file, segment.size, segment.group);
    this.end = segment.before;
    this.id = segment.id ?? NO_ID;
  }

  /** @throws LogVersionError if a newer program wrote a batch */
  async *items(): AsyncGenerator<SegmentItem, void, undefined> {
    for (;;) {
      const defect = yield* this.intactBatches();
      const { finding, continues } = await this.classifyEnd(defect);
      if (finding) yield finding;
      if (!continues) return;
    }
  }

  private get expectedIndex(): number {
    return this.end ? this.end.index + 1 : this.segment.firstIndex;
  }

  /**
   * Yields batches up to the first defect.
   * @returns a description of the defect; undefined if the batches ended between two flushes
   */
  private async *intactBatches(): AsyncGenerator<SegmentItem, string | undefined, undefined> {
    for (;;) {
      const next = await this.nextBatch();
      if (next === 'mark') {
        const mark = await this.readNextMark();
        if (mark === 'none') return undefined;
        if (mark?.kind === 'defect') return mark.description;
        if (mark) yield mark;
      } else if (next.kind === 'defect') return next.description;
      else yield next;
    }
  }

  /** Returns the batch at `position`, or the string `mark` if a flush mark is expected there. */
  private async nextBatch(): Promise<AuditedBatch | Defect | 'mark'> {
    const { mark } = this;
    if (mark && this.position === mark.position + FLUSH_MARK_BYTES + mark.bytes) {
      return this.batchesLeft === 0 ? 'mark' : defect(`${this.batchesLeft} batches of a flush are missing.`);
    }
    const head = await this.window.view(this.position, BATCH_HEADER_BYTES);
    if (!mark && head?.readUInt32LE(0) !== BATCH_MAGIC) return 'mark';
    if (!head) return defect('The file ends within the header of a batch.');
    return this.readBatch(head, mark);
  }

  private async readBatch(head: Buffer, mark: FlushMark | undefined): Promise<AuditedBatch | Defect> {
    const { position } = this;
    try {
      const { length } = readHeader(head);
      const flushEnd = mark ? mark.position + FLUSH_MARK_BYTES + mark.bytes : this.segment.size;
      if (position + length > flushEnd) return defect('A batch is longer than the flush that contains it.');
      const bytes = await this.window.view(position, length);
      if (!bytes) return defect('The file ends within a batch.');
      const header = verifyBatch(bytes);
      const discontinuity = continuityViolation(this.end ?? boundaryBefore(header), header, this.segment.group);
      if (discontinuity) return defect(`Batch ${header.index} does not continue the log: ${discontinuity}.`);
      this.end = boundaryAfter(header);
      this.position += length;
      this.batchesLeft -= 1;
      return { kind: 'batch', header, bytes, position };
    } catch (error) {
      if (!(error instanceof BatchFormatError)) throw error;
      if (error.reason === 'unsupported') await this.throwIfNewerFormat(error);
      return defect(error.message);
    }
  }

  /**
   * Reads the next flush mark and moves past it.
   * @returns `none` if there is no mark, a defect if the mark is wrong, or a finding if the padding before it is not
   * zero
   */
  private async readNextMark(): Promise<Finding | Defect | 'none' | undefined> {
    const at = nextMarkPosition(this.position);
    const bytes = await this.window.view(at, FLUSH_MARK_BYTES);
    const mark = bytes && readFlushMark(bytes, 0, this.id, at);
    if (!mark) return 'none';
    if (this.end && mark.firstIndex !== this.expectedIndex) {
      return defect(`A flush mark begins with entry ${mark.firstIndex} instead of ${this.expectedIndex}.`);
    }
    const nonZeroPosition = await this.search.firstNonZero(this.position, at);
    this.mark = mark;
    this.batchesLeft = mark.batches;
    this.position = at + FLUSH_MARK_BYTES;
    if (nonZeroPosition === undefined) return undefined;
    return this.damage(nonZeroPosition, 'Bytes between two flushes are not zero; no entry is affected.');
  }

  /** Determines why the intact batches end at the current position, and whether more batches follow. */
  private async classifyEnd(defect: string | undefined): Promise<{ finding?: Finding; continues: boolean }> {
    const { segment, position, expectedIndex } = this;
    const nonZeroPosition = await this.search.firstNonZero(position, segment.size);
    const isEnd = nonZeroPosition === undefined && (defect === undefined || position === segment.size);
    if (segment.nextFirstIndex !== undefined) {
      if (isEnd && expectedIndex === segment.nextFirstIndex) return { continues: false };
    } else if (isEnd) return { continues: false };
    else {
      const tail = await this.tailFinding(defect);
      if (tail) return { finding: tail, continues: false };
    }
    return this.skipDamage(defect, nonZeroPosition ?? position);
  }

  /** Describes the tail of the last segment that the next start would truncate; undefined if intact batches follow. */
  private async tailFinding(defect: string | undefined): Promise<Finding | undefined> {
    const { segment, position, mark, end } = this;
    if (!end) return undefined;
    const scan = { end, endPosition: position, lastMark: mark, problem: defect };
    const tailResult = await analyzeTail(segment.file, segment.size, this.id, scan);
    if (tailResult.verdict !== 'cut') return undefined;
    const bytes = tailResult.to - tailResult.from;
    if (tailResult.lostAcknowledged !== undefined) {
      const description = `${defect ?? 'The data after the last intact entry cannot be read.'} It was complete before and may have been acknowledged; the next start cuts it off.`;
      return this.damage(position, description, end.index + 1, tailResult.lostAcknowledged);
    }
    const explanation = `${bytes} bytes of a write that a crash or power failure interrupted. They were never acknowledged; the next start cuts them off.`;
    return { kind: 'torn', file: segment.file.path, position, what: explanation };
  }

  /** Reports damage and moves to the next intact batch. */
  private async skipDamage(
    defect: string | undefined,
    nonZeroPosition: number,
  ): Promise<{ finding: Finding; continues: boolean }> {
    const { segment, expectedIndex } = this;
    const from = defect === undefined ? this.position : this.position + ALIGNMENT;
    const nextIntactBatch = await this.search.intactBatchFrom(Math.min(from, segment.size), expectedIndex);
    if (!nextIntactBatch) {
      const last =
        segment.nextFirstIndex === undefined ? expectedIndex : Math.max(expectedIndex, segment.nextFirstIndex - 1);
      const hasGap = segment.nextFirstIndex !== undefined && expectedIndex < segment.nextFirstIndex;
      const description =
        defect ??
        (hasGap
          ? `The segment ends with entry ${expectedIndex - 1}, but the next one begins with ${segment.nextFirstIndex}.`
          : 'Bytes after the last entry are not zero.');
      const isPastLastEntry = segment.nextFirstIndex !== undefined && expectedIndex >= segment.nextFirstIndex;
      return {
        finding: isPastLastEntry
          ? this.damage(nonZeroPosition, description)
          : this.damage(this.position, description, expectedIndex, last),
        continues: false,
      };
    }
    const { header, position } = nextIntactBatch;
    const description = defect ?? 'A flush mark cannot be read.';
    const finding =
      header.index > expectedIndex
        ? this.damage(this.position, description, expectedIndex, header.index - 1)
        : this.damage(Math.min(nonZeroPosition, position), description);
    this.mark = undefined;
    this.position = position;
    if (this.end?.index !== header.index - 1 || !this.end.hash.equals(header.previousHash)) {
      this.end = boundaryBefore(header);
    }
    return { finding, continues: true };
  }

  private damage(position: number, description: string, fromIndex?: number, toIndex?: number): Finding {
    const entries = fromIndex === undefined || toIndex === undefined ? {} : { fromIndex, toIndex };
    return { kind: 'damage', file: this.segment.file.path, position, what: description, ...entries };
  }

  /** Throws if the batch has a valid checksum but an unknown format, which means that a newer version wrote it. */
  private async throwIfNewerFormat(cause: BatchFormatError): Promise<void> {
    const head = await this.window.view(this.position, BATCH_HEADER_BYTES);
    const length = head ? statedLength(head, 0) : 0;
    if (length < BATCH_HEADER_BYTES || length > MAX_BATCH_BYTES) return;
    const bytes = await this.window.view(this.position, length);
    if (!bytes || !hasValidCrc(bytes, 0, length)) return;
    const { path } = this.segment.file;
    const description = `${path} has a batch at byte ${this.position} that this program cannot read: ${cause.message}`;
    throw new LogVersionError(`${description} Use the program that wrote it.`, { cause });
  }
}

function defect(description: string): Defect {
  return { kind: 'defect', description };
}

/** Reconstructs the log boundary before a batch, as far as the batch's own header allows. */
function boundaryBefore(header: BatchHeader): LogBoundary {
  const { index, term, baseOffset, previousHash, time } = header;
  return { index: index - 1, term, nextOffset: baseOffset, hash: Buffer.from(previousHash), time: time - 1 };
}
