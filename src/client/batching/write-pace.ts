/** An attempt gets this many response times, so that a write is not repeated while a busy node works on it. */
const ATTEMPT_FACTOR = 4;
/** A write that has waited needs this many response times. The server uses only four fifths of a timeout. */
const START_FACTOR = 3;
/** A response time counts for this long, or for twice its own length. */
const MEMORY_MS = 2_000;

/**
 * Remembers the longest time that a write has recently taken to be decided. Failures don't count, so a node that is down
 * is given up as quickly as ever. The Go and Python clients follow the same rules; see docs/internals/overload.md.
 */
export class WritePace {
  private longestMs = 0;
  private forgetAt = 0;

  record(tookMs: number, now: number): void {
    if (tookMs < this.responseMs(now)) return;
    this.longestMs = tookMs;
    this.forgetAt = now + Math.max(MEMORY_MS, 2 * tookMs);
  }

  /** Returns the least time for an attempt. Half of the call's timeout is left for a retry if the node goes silent. */
  attemptMs(timeoutMs: number, now: number): number {
    return Math.min(ATTEMPT_FACTOR * this.responseMs(now), timeoutMs / 2);
  }

  /** Whether a write has waited so long that sending it would probably leave its outcome unknown. */
  isTooLate(remainingMs: number, timeoutMs: number, now: number): boolean {
    return remainingMs < Math.min(Math.max(START_FACTOR * this.responseMs(now), timeoutMs / 10), timeoutMs / 2);
  }

  private responseMs(now: number): number {
    return now < this.forgetAt ? this.longestMs : 0;
  }
}
