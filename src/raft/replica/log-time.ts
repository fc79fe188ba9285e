import type { Clock } from '../../platform/environment';

/** Speed of log time relative to real time while the wall clock is behind the log. */
const CATCH_UP_RATE = 3 / 4;

/**
 * Log time is the timestamp that a batch sealed now would get. It equals the wall clock unless the wall clock is behind
 * the log.
 *
 * Log time never goes backwards. If an earlier leader's clock was ahead, log time continues from the last entry at
 * three quarters of real speed until the wall clock has caught up. Holds still expire in the meantime, and a lead of
 * one hour is gone after four hours. Each node measures the elapsed time from when it saw the last entry, so nodes may
 * disagree. That is harmless: only the leader's log time counts, and the other nodes read it from the batch.
 */
export class LogTime {
  /** Timestamp of the last entry. */
  private newest = 0;
  /** The reference point for extrapolation: log time was `from` when the monotonic clock showed `since`. */
  private from = 0;
  private since = 0;

  constructor(private readonly clock: Clock) {}

  /** Reports the timestamp of the log's last entry. */
  setLastEntryTime(time: number): void {
    if (time === this.newest) return;
    // No-ops and configuration entries don't advance log time, so their timestamps may be behind it and must not reset
    // it. After a truncation, log time restarts from the new last entry.
    if (time < this.newest || time > this.extrapolated()) {
      this.from = time;
      this.since = this.clock.monotonicMs();
    }
    this.newest = time;
  }

  /**
   * Returns the current log time.
   * @param wallMicros undefined if this node's wall clock is not trusted
   */
  at(wallMicros: number | undefined): number {
    return Math.max(wallMicros ?? 0, this.extrapolated());
  }

  private extrapolated(): number {
    const elapsedMicros = (this.clock.monotonicMs() - this.since) * 1_000;
    return this.from + Math.floor(elapsedMicros * CATCH_UP_RATE);
  }
}
