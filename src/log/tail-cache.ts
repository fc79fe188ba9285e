import { lastIndexWhere } from './binary-search';

/**
 * Keeps the newest batches in memory, up to a total size. Batches that are not written yet are always kept, because
 * they exist nowhere else. Raft limits how many unwritten batches there can be.
 */
export class TailCache {
  /**
   * A queue in which `batches[head]` is the oldest batch. The unused elements before `head` are removed from time to
   * time.
   */
  private batches: (Buffer | undefined)[] = [];
  private head = 0;
  private bytes = 0;

  /**
   * Creates an empty cache.
   * @param firstIndex index of the first batch that will be appended
   */
  constructor(
    private maxBytes: number,
    private firstIndex: number,
  ) {}

  /** Index of the oldest batch in memory, or of the next batch if there is none. */
  get oldestIndex(): number {
    return this.firstIndex;
  }

  /**
   * Adds the next batch, and evicts old ones if the cache is over its limit.
   * @param writtenTo batches up to this index are on the disk and can be removed from memory
   */
  append(batch: Buffer, writtenTo: number): void {
    this.batches.push(batch);
    this.bytes += batch.length;
    this.shrink(writtenTo);
  }

  /** Changes the size limit of the cache. */
  limitTo(maxBytes: number, writtenTo: number): void {
    this.maxBytes = maxBytes;
    this.shrink(writtenTo);
  }

  /** Evicts the oldest batches that are already on disk, until the cache is within its size limit. */
  shrink(writtenTo: number): void {
    while (this.bytes > this.maxBytes && this.firstIndex <= writtenTo && this.head < this.batches.length)
      this.dropOldest();
  }

  truncateSuffix(from: number): void {
    if (from <= this.firstIndex) {
      this.restart(from);
      return;
    }
    const keepCount = this.head + (from - this.firstIndex);
    for (let i = keepCount; i < this.batches.length; i++) this.bytes -= this.batches[i]!.length;
    this.batches.length = Math.min(this.batches.length, keepCount);
  }

  truncatePrefix(firstIndex: number): void {
    while (this.firstIndex < firstIndex && this.head < this.batches.length) this.dropOldest();
    if (this.firstIndex < firstIndex) this.restart(firstIndex);
  }

  restart(firstIndex: number): void {
    this.batches = [];
    this.head = 0;
    this.bytes = 0;
    this.firstIndex = firstIndex;
  }

  /** Returns the batch at `index`, or undefined if it is not in memory. */
  get(index: number): Buffer | undefined {
    return index < this.firstIndex ? undefined : this.batches[this.head + (index - this.firstIndex)];
  }

  /**
   * Returns the batch at `from`, and further batches while the total size is within `maxBytes`. Returns undefined if
   * the first batch is not in memory.
   */
  range(from: number, maxBytes: number): Buffer[] | undefined {
    const first = this.get(from);
    if (!first) return undefined;
    const foundBatches = [first];
    let bytes = first.length;
    for (let index = from + 1; ; index++) {
      const next = this.get(index);
      if (!next || bytes + next.length > maxBytes) return foundBatches;
      bytes += next.length;
      foundBatches.push(next);
    }
  }

  /**
   * Finds a cached batch by binary search.
   * @param test false for the oldest batches, true for all others
   * @returns index of the first batch for which `test` is true, or of the next batch if there is none
   */
  firstWhere(test: (batch: Buffer) => boolean): number {
    const lastNonMatchingSlot = lastIndexWhere(this.batches, (batch) => batch === undefined || !test(batch));
    return this.firstIndex + (lastNonMatchingSlot + 1 - this.head);
  }

  private dropOldest(): void {
    this.bytes -= this.batches[this.head]!.length;
    this.batches[this.head] = undefined;
    this.head += 1;
    this.firstIndex += 1;
    // Removing at least half of the array at a time keeps the cost per batch constant.
    if (this.head > 1024 && this.head * 2 > this.batches.length) {
      this.batches = this.batches.slice(this.head);
      this.head = 0;
    }
  }
}
