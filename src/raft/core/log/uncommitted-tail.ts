/**
 * Counts a leader's uncommitted payload bytes. A leader that cannot reach a majority uses this count to refuse
 * proposals before it runs out of memory.
 */
export class UncommittedTail {
  /** Sizes of the entries after `base`, in order of their indexes. */
  private entrySizes: number[] = [];
  private releasedCount = 0;
  private baseIndex = 0;
  private totalBytes = 0;

  constructor(private readonly maxBytes: number) {}

  get bytes(): number {
    return this.totalBytes;
  }

  /**
   * Whether a proposal of this size may be appended. A single proposal above the limit is accepted if nothing else is
   * uncommitted, because otherwise it could never succeed.
   */
  hasCapacityFor(bytes: number): boolean {
    return this.totalBytes === 0 || this.totalBytes + bytes <= this.maxBytes;
  }

  /** Starts counting for a new leader, whose entries begin after `index`. */
  reset(index: number): void {
    this.entrySizes = [];
    this.releasedCount = 0;
    this.baseIndex = index;
    this.totalBytes = 0;
  }

  /**
   * Counts a new entry. Call this for every entry, and pass 0 bytes for an entry that does not count towards the limit.
   */
  add(bytes: number): void {
    this.entrySizes.push(bytes);
    this.totalBytes += bytes;
  }

  committedTo(index: number): void {
    const releaseCount = Math.min(index - this.baseIndex, this.entrySizes.length);
    while (this.releasedCount < releaseCount) {
      this.totalBytes -= this.entrySizes[this.releasedCount] ?? 0;
      this.releasedCount += 1;
    }
    if (this.releasedCount > 0 && (this.releasedCount === this.entrySizes.length || this.releasedCount >= 1024)) {
      this.entrySizes.splice(0, this.releasedCount);
      this.baseIndex += this.releasedCount;
      this.releasedCount = 0;
    }
  }
}
