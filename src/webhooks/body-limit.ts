/** A batch of several events stays within the 1 MiB that many web servers accept. */
const MAX_BATCH_BYTES = 1_000_000;
/** A refusal is forgotten after this time, because the receiver's limit may have been raised. */
const REFUSAL_REMEMBERED_MS = 3_600_000;

/** Learns from status 413 how large a batch a receiver accepts. All partitions of a webhook share one instance. */
export class BodyLimit {
  private largestAccepted = 0;
  private refusal: { readonly bytes: number; readonly at: number } | undefined;

  /** @param now a monotonic clock, in milliseconds */
  constructor(private readonly now: () => number = () => performance.now()) {}

  /** The most bytes in a batch of several events. */
  get bytes(): number {
    const refused = this.smallestRefused();
    if (refused === Infinity) return MAX_BATCH_BYTES;
    return Math.min(MAX_BATCH_BYTES, Math.max(this.largestAccepted, Math.floor(refused / 2)));
  }

  accepted(bytes: number): void {
    if (bytes < this.smallestRefused()) this.largestAccepted = Math.max(this.largestAccepted, bytes);
  }

  refused(bytes: number): void {
    // The receiver has lowered its limit, or counts something other than bytes.
    if (bytes <= this.largestAccepted) this.largestAccepted = 0;
    this.refusal = { bytes: Math.min(bytes, this.smallestRefused()), at: this.now() };
  }

  private smallestRefused(): number {
    const { refusal } = this;
    return refusal && this.now() - refusal.at < REFUSAL_REMEMBERED_MS ? refusal.bytes : Infinity;
  }
}
