import type { BatchHeader } from './batch';
import { lastIndexWhere } from './binary-search';
import { FLUSH_MARK_BYTES, nextMarkPosition } from './flush-mark';
import type { LogBoundary } from './log-store';
import { SEGMENT_HEADER_BYTES, type SegmentHeader } from './segment-header';

export interface SegmentFile {
  readonly path: string;
  readonly header: SegmentHeader;
  /** Size of the file. All of it is allocated in advance. */
  readonly capacity: number;
}

type IndexRow = readonly [index: number, baseOffset: number, position: number, hashPrefix: number];

/** A batch in the sparse index. */
export interface IndexedBatch {
  readonly position: number;
  /** The first four bytes of its hash, which tell it from a batch of another log at the same position. */
  readonly hashPrefix: number;
}

export function hashPrefixOf({ hash }: Pick<BatchHeader, 'hash'>): number {
  return hash.readInt32LE(0);
}

/** What a segment knows about its batches. */
export interface SegmentContents {
  readonly end: LogBoundary;
  readonly position: number;
  readonly firstTime: number | undefined;
  readonly index: readonly IndexRow[];
}

/**
 * The in-memory state of a segment. When a batch is appended, a segment is chosen for the batch and space is reserved
 * in that segment. The batch is written later. The reserved space is enough to flush the batch on its own. Flushing
 * several batches together needs slightly less.
 */
export class Segment {
  readonly path: string;
  header: SegmentHeader;
  index = new SparseIndex();
  /**
   * `lastIndex` is the index of the last appended batch, `nextOffset` is the offset after that batch, and `lastTime` is
   * that batch's time.
   */
  lastIndex: number;
  nextOffset: number;
  lastTime: number;
  /** Where the next flush mark is written. */
  position = SEGMENT_HEADER_BYTES;
  /** Space reserved after `position` for batches that are not written yet. */
  private unwrittenBatchBytes = 0;
  private firstTime: number | undefined;
  private closed = false;
  /**
   * The number of bytes that this process has written to the segment. `largeFlushBytes` counts how many of these bytes
   * were written in large flushes.
   */
  private writtenBytes = 0;
  private largeFlushBytes = 0;
  /**
   * Whether the last thing written to the file is a flush mark or the segment header. If so, recovery can tell that
   * everything earlier in the file is durable.
   */
  endsWithMark = true;
  /** Whether the segment's file exists yet. A segment is planned in memory before its file is created. */
  isOnDisk = false;

  constructor(public file: SegmentFile) {
    this.path = file.path;
    this.header = file.header;
    this.lastIndex = this.before.index;
    this.nextOffset = this.before.nextOffset;
    this.lastTime = this.before.time;
  }

  get before(): LogBoundary {
    return this.header.before;
  }

  get firstIndex(): number {
    return this.before.index + 1;
  }

  /** Space in the file that is written or reserved. */
  get usedBytes(): number {
    return this.position + this.unwrittenBatchBytes;
  }

  /** Whether the segment contains an entry from before `time`, in microseconds. */
  hasEntryBefore(time: number): boolean {
    return this.firstTime !== undefined && this.firstTime < time;
  }

  /** Whether the segment accepts no more batches. */
  get isClosed(): boolean {
    return this.closed;
  }

  get isEmpty(): boolean {
    return this.lastIndex < this.firstIndex;
  }

  /** Whether most of the segment was written in large flushes; undefined until the first batch is written. */
  get hasLargeBatches(): boolean | undefined {
    return this.writtenBytes === 0 ? undefined : 2 * this.largeFlushBytes > this.writtenBytes;
  }

  /** Returns the space that a batch needs if it is flushed on its own. */
  static spaceFor(batchBytes: number): number {
    return FLUSH_MARK_BYTES + nextMarkPosition(batchBytes);
  }

  /**
   * Returns the smallest file size that can hold a batch of `batchBytes` bytes, plus the flush mark that is written
   * when the log is closed.
   */
  static minCapacityFor(batchBytes: number): number {
    return SEGMENT_HEADER_BYTES + Segment.spaceFor(batchBytes) + FLUSH_MARK_BYTES;
  }

  /**
   * Whether the batch can be added to this segment.
   * @param maxAge maximum time between the first batch of a segment and any later batch in that segment, in
   * microseconds
   */
  accepts(batch: BatchHeader, maxAge: number): boolean {
    if (this.closed) return false;
    if (this.firstTime !== undefined && batch.time - this.firstTime >= maxAge) return false;
    return this.usedBytes + Segment.spaceFor(batch.length) + FLUSH_MARK_BYTES <= this.file.capacity;
  }

  get needsClosingMark(): boolean {
    return !this.endsWithMark && !this.closed && this.position + FLUSH_MARK_BYTES <= this.file.capacity;
  }

  /** Reserves space for an appended batch. */
  reserve(batch: BatchHeader): void {
    this.unwrittenBatchBytes += Segment.spaceFor(batch.length);
    this.recordBatch(batch);
  }

  /** Updates the fields for a batch that was added. */
  recordBatch(batch: BatchHeader): void {
    this.lastIndex = batch.index;
    this.nextOffset = batch.baseOffset + batch.count;
    this.lastTime = batch.time;
    this.firstTime ??= batch.time;
  }

  /**
   * Records a completed flush.
   * @param end position after its last byte
   * @param reservedBytes space that was reserved for its batches
   * @param isLarge see `SegmentedLogOptions.largeFlushBytes`
   */
  recordFlush(end: number, reservedBytes: number, batches: number, isLarge = false): void {
    const bytes = batches === 0 ? 0 : end - this.position;
    this.writtenBytes += bytes;
    if (isLarge) this.largeFlushBytes += bytes;
    this.position = nextMarkPosition(end);
    this.unwrittenBatchBytes -= reservedBytes;
    this.endsWithMark = false;
  }

  contents(): Omit<SegmentContents, 'end'> {
    return { position: this.position, firstTime: this.firstTime, index: this.index.rows() };
  }

  /** Takes the place of reading a complete segment. */
  restore({ end, position, firstTime, index: rows }: SegmentContents): void {
    for (const row of rows) this.index.addRow(row);
    this.position = position;
    this.firstTime = firstTime;
    this.truncateSuffix(end);
  }

  /** Takes over the layout of a repaired file, which has the same entries at other positions. */
  adoptLayout({ file, index, position }: Segment): void {
    this.file = { ...file, path: this.path };
    this.header = file.header;
    this.index = index;
    this.position = position;
  }

  /** Stops the segment from accepting more batches. */
  close(): void {
    this.closed = true;
  }

  /** Drops the entries after `end` and stops accepting batches. The file is truncated later. */
  truncateSuffix(end: LogBoundary): void {
    this.lastIndex = end.index;
    this.nextOffset = end.nextOffset;
    this.lastTime = end.time;
    this.close();
  }

  /** Records that the file was truncated to `end` bytes, just after entry `lastIndex`. */
  recordFileTruncation(lastIndex: number, end: number): void {
    this.index.truncateSuffix(lastIndex + 1);
    this.position = nextMarkPosition(end);
  }
}

/** Minimum distance between two batches in the index. */
const SPACING_BYTES = 64 * 1024;

/**
 * The positions of some of a segment's batches. When the log is opened, they come from the segment or its summary.
 * The index needs four numbers for every 64 KiB of log, or about 50 MB for 100 GB of log.
 */
export class SparseIndex {
  private readonly indexes: number[] = [];
  private readonly offsets: number[] = [];
  private readonly positions: number[] = [];
  private readonly hashPrefixes: number[] = [];

  /**
   * Adds a batch to the index if the batch is far enough from the last indexed batch. Batches must be passed in log
   * order.
   */
  add(header: Pick<BatchHeader, 'index' | 'baseOffset' | 'hash'>, position: number): void {
    const last = this.positions.at(-1);
    if (last !== undefined && position - last < SPACING_BYTES) return;
    this.addRow([header.index, header.baseOffset, position, hashPrefixOf(header)]);
  }

  addRow([index, baseOffset, position, hashPrefix]: IndexRow): void {
    this.indexes.push(index);
    this.offsets.push(baseOffset);
    this.positions.push(position);
    this.hashPrefixes.push(hashPrefix);
  }

  rows(): IndexRow[] {
    return this.indexes.map((index, i) => [index, this.offsets[i]!, this.positions[i]!, this.hashPrefixes[i]!]);
  }

  /** Removes the batches from `from` on. */
  truncateSuffix(from: number): void {
    const keepCount = lastIndexWhere(this.indexes, (index) => index < from) + 1;
    for (const column of [this.indexes, this.offsets, this.positions, this.hashPrefixes]) column.length = keepCount;
  }

  /**
   * Returns the file position at which to start searching for the entry at `index`. Returns undefined if no indexed
   * batch is at or before that entry.
   */
  positionOfIndex(index: number): number | undefined {
    return this.positions[lastIndexWhere(this.indexes, (value) => value <= index)];
  }

  /** Like `positionOfIndex`, with what is known about the batch there. */
  beforeIndex(index: number): IndexedBatch | undefined {
    return this.batchAt(lastIndexWhere(this.indexes, (value) => value <= index));
  }

  /** Returns the batch from which to search for the entry that contains a record. */
  beforeOffset(offset: number): IndexedBatch | undefined {
    return this.batchAt(lastIndexWhere(this.offsets, (value) => value <= offset));
  }

  private batchAt(row: number): IndexedBatch | undefined {
    return row < 0 ? undefined : { position: this.positions[row]!, hashPrefix: this.hashPrefixes[row]! };
  }
}
