import type { Random } from './environment';

/**
 * Exponential backoff with jitter. The upper bound doubles with each failure, and each delay is a random value between
 * the bound and a fraction of it, so that nodes that lost the same peer do not all reconnect at the same moment.
 */
export class Backoff {
  private failures = 0;

  constructor(
    private readonly random: Random,
    private readonly minMs: number,
    private readonly maxMs: number,
    /** The fraction of the bound by which a delay may be shorter. */
    private readonly jitter = 0.5,
  ) {}

  /** Call it after each failure. Returns the milliseconds until the next attempt. */
  next(): number {
    const bound = Math.min(this.maxMs, this.minMs * 2 ** Math.min(this.failures, 30));
    this.failures += 1;
    return bound * (1 - this.jitter + this.random.next() * this.jitter);
  }

  reset(): void {
    this.failures = 0;
  }
}
