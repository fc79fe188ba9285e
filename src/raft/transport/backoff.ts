import type { Random } from '../../platform/environment';

/**
 * Exponential backoff with jitter. The upper bound doubles with each failure, and each delay is a random value between
 * half the bound and the bound, so that nodes that lost the same peer don't all reconnect at the same moment.
 */
export class Backoff {
  private failures = 0;

  constructor(
    private readonly random: Random,
    private readonly minMs: number,
    private readonly maxMs: number,
  ) {}

  /** Call it after each failure. Returns the milliseconds until the next attempt. */
  next(): number {
    const bound = Math.min(this.maxMs, this.minMs * 2 ** Math.min(this.failures, 30));
    this.failures += 1;
    return bound * (0.5 + this.random.next() / 2);
  }

  reset(): void {
    this.failures = 0;
  }
}
