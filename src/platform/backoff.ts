import type { Random } from './environment';
import { exponentialDelay } from './exponential-delay';

/**
 * Exponential backoff with jitter. The upper bound of the delay doubles with each failure. Each delay is chosen at
 * random between a fraction of that bound and the full bound, so that nodes that lost the same peer do not all
 * reconnect at the same moment.
 */
export class Backoff {
  private failures = 0;

  constructor(
    private readonly random: Random,
    private readonly minMs: number,
    private readonly maxMs: number,
    /** How much shorter than the upper bound a delay may be, as a fraction of that bound. */
    private readonly jitter = 0.5,
  ) {}

  /** Returns the number of milliseconds to wait before the next attempt. Call this after each failure. */
  next(): number {
    const bound = exponentialDelay(this.minMs, this.maxMs, this.failures);
    this.failures += 1;
    return bound * (1 - this.jitter + this.random.next() * this.jitter);
  }

  reset(): void {
    this.failures = 0;
  }
}
