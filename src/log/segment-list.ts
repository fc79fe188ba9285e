import type { FreeSpaceMonitor } from '../platform/disk-space';
import type { BatchHeader } from './batch';
import { lastIndexWhere } from './binary-search';
import type { LogBoundary } from './log-store';
import { Segment } from './segment';
import type { SegmentFiles } from './segment-files';

/**
 * The segments of a log, oldest first. There is always at least one. A segment's file may not have been created yet.
 */
export class SegmentList {
  private readonly segments: Segment[];

  constructor(segments: readonly Segment[]) {
    if (segments.length === 0) throw new Error('A log must have at least one segment.');
    this.segments = [...segments];
  }

  get first(): Segment {
    return this.segments[0]!;
  }

  get last(): Segment {
    return this.segments.at(-1)!;
  }

  get count(): number {
    return this.segments.length;
  }

  all(): readonly Segment[] {
    return this.segments;
  }

  has(segment: Segment): boolean {
    return this.segments[lastIndexWhere(this.segments, (s) => s.firstIndex <= segment.firstIndex)] === segment;
  }

  /** Appends a segment. If the last segment is empty, the new segment replaces that empty segment. */
  push(segment: Segment): void {
    if (this.last.isEmpty) this.segments.pop();
    this.segments.push(segment);
  }

  /** The segment that contains the entry. */
  ofIndex(index: number): Segment | undefined {
    const segment = this.segments[lastIndexWhere(this.segments, (s) => s.firstIndex <= index)];
    return segment && index <= segment.lastIndex ? segment : undefined;
  }

  /**
   * Returns the last segment that begins at or before `offset`. `offset` may also be the offset that the next appended
   * record will get.
   */
  ofOffset(offset: number): Segment | undefined {
    return this.segments[lastIndexWhere(this.segments, (s) => s.before.nextOffset <= offset)];
  }

  /**
   * Removes the segments that begin at or after `from`, except the first segment.
   * @returns the removed segments, newest first
   */
  takeSuffix(from: number): Segment[] {
    const keepCount = Math.max(1, lastIndexWhere(this.segments, (s) => s.firstIndex < from) + 1);
    return this.segments.splice(keepCount).reverse();
  }

  /**
   * Removes the segments that contain only entries up to `upTo`, except the last segment.
   * @returns the removed segments, oldest first
   */
  takePrefix(upTo: number): Segment[] {
    let dropCount = 0;
    while (dropCount < this.segments.length - 1 && this.segments[dropCount]!.lastIndex <= upTo) dropCount += 1;
    return this.segments.splice(0, dropCount);
  }

  /** Replaces all segments with `segment`, and returns the old segments. */
  replaceAll(segment: Segment): Segment[] {
    return this.segments.splice(0, this.segments.length, segment);
  }
}

export interface SegmentSizes {
  readonly firstSegmentBytes: number;
  readonly segmentBytes: number;
  readonly usedBeforeNext: number;
  readonly space?: FreeSpaceMonitor | undefined;
}

/** Decides how large a new segment is. */
export class SegmentPlanner {
  /** Whether recently written batches were large. */
  private largeBatches = false;

  constructor(
    private readonly files: SegmentFiles,
    private readonly sizes: SegmentSizes,
  ) {}

  /** Default size of the segment that follows the given one. Sizes double up to a maximum. */
  capacityAfter({ file }: Segment): number {
    const { firstSegmentBytes, segmentBytes } = this.sizes;
    return Math.min(segmentBytes, Math.max(firstSegmentBytes, 2 * file.capacity));
  }

  /** Preallocates the file for the next segment, once `segment` is full enough. */
  prepareAfter(segment: Segment): void {
    this.largeBatches = segment.hasLargeBatches ?? this.largeBatches;
    const { position, file } = segment;
    if (position < file.capacity * this.sizes.usedBeforeNext) return;
    this.files.prepareSpare(this.capacityAfter(segment), this.largeBatches);
  }

  /** Plans a new segment for a batch that cannot be added to the last segment. */
  forBatch(end: LogBoundary, last: Segment, batch: BatchHeader): Segment {
    const preferredCapacity = last.isClosed ? this.capacityAfter(last) : this.adaptedCapacity(last);
    // A nearly full disk may still have space for a small segment.
    const capacity =
      this.sizes.space?.hasSpaceFor(preferredCapacity) === false ? this.sizes.firstSegmentBytes : preferredCapacity;
    return new Segment(this.files.plan(end, Math.max(capacity, Segment.minCapacityFor(batch.length))));
  }

  /** Plans a new segment when the last segment has reached its maximum age. */
  forAge(end: LogBoundary, last: Segment): Segment {
    return new Segment(this.files.plan(end, this.adaptedCapacity(last)));
  }

  /** Plans the first segment after a reset. */
  first(before: LogBoundary): Segment {
    return new Segment(this.files.plan(before, this.sizes.firstSegmentBytes));
  }

  /**
   * Returns the size of the next segment. If the last segment was less than half full, the new size is twice the space
   * that the last segment used.
   */
  private adaptedCapacity(last: Segment): number {
    const { firstSegmentBytes } = this.sizes;
    const used = last.usedBytes;
    if (2 * used >= last.file.capacity) return this.capacityAfter(last);
    return Math.max(firstSegmentBytes, Math.min(this.capacityAfter(last), 2 * used));
  }
}
