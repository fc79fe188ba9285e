/**
 * Counts a leader's uncommitted payload bytes. A leader that cannot reach a majority uses this count to refuse
 * proposals before it runs out of memory.
 */
export class UncommittedTail {
  /** Sizes of the entries after `base`, in order of their indexes. */
  private sizes: number[] = [];
  private released = 0;
  private base = 0;
  private total = 0;

  constructor(private readonly maxBytes: number) {}

  get bytes(): number {
    return this.total;
  }

  /**
   * Whether a proposal of this size may be appended. A single proposal above the limit is accepted if nothing else is
   * uncommitted, because otherwise it could never succeed.
   */
  hasCapacityFor(bytes: number): boolean {
    return this.total === 0 || this.total + bytes <= this.maxBytes;
  }

  /** Starts counting for a new leader, whose entries begin after `index`. */
  reset(index: number): void {
    this.sizes = [];
    this.released = 0;
    this.base = index;
    this.total = 0;
  }

  /**
   * Counts a new entry. Call this for every entry, and pass 0 bytes for an entry that does not count towards the limit.
   */
  add(bytes: number): void {
    this.sizes.push(bytes);
    this.total += bytes;
  }

  committedTo(index: number): void {
    const upTo = Math.min(index - this.base, this.sizes.length);
    while (this.released < upTo) {
      this.total -= this.sizes[this.released] ?? 0;
      this.released += 1;
    }
    if (this.released > 0 && (this.released === this.sizes.length || this.released >= 1024)) {
      this.sizes.splice(0, this.released);
      this.base += this.released;
      this.released = 0;
    }
  }
}
