import type { Clock } from '../../platform/environment';

/** How fast log time advances, as a fraction of real time, while log time is ahead of the wall clock. */
const CATCH_UP_RATE = 3 / 4;

/**
 * Log time is the timestamp that a batch sealed now would get. Log time equals the wall clock, unless the wall clock is
 * behind the timestamps in the log.
 *
 * Log time never goes backwards. If an earlier leader's clock was ahead, log time continues from the last entry at
 * three quarters of real speed until the wall clock has caught up. Holds still expire in the meantime, and if log time
 * is one hour ahead, the wall clock catches up after four hours. Each node measures the elapsed time from when it saw
 * the last entry, so nodes may disagree. That is harmless: only the leader's log time counts, and the other nodes read
 * that time from the batch.
 */
export class LogTime {
  /** Timestamp of the last entry. */
  private lastEntryMicros = 0;
  /** The reference point for extrapolation: log time was `from` when the monotonic clock showed `since`. */
  private anchorLogMicros = 0;
  private anchorMonotonicMs = 0;

  constructor(private readonly clock: Clock) {}

  /** Reports the timestamp of the log's last entry. */
  setLastEntryTime(time: number): void {
    if (time === this.lastEntryMicros) return;
    // No-ops and configuration entries don't advance log time. Their timestamps may therefore be behind log time, and
    // must not set it back. After a truncation, however, log time restarts from the new last entry.
    if (time < this.lastEntryMicros || time > this.extrapolatedMicros()) {
      this.anchorLogMicros = time;
      this.anchorMonotonicMs = this.clock.monotonicMs();
    }
    this.lastEntryMicros = time;
  }

  /**
   * Returns the current log time.
   * @param wallMicros undefined if this node's wall clock is not trusted
   */
  at(wallMicros: number | undefined): number {
    return Math.max(wallMicros ?? 0, this.extrapolatedMicros());
  }

  private extrapolatedMicros(): number {
    const elapsedMicros = (this.clock.monotonicMs() - this.anchorMonotonicMs) * 1_000;
    return this.anchorLogMicros + Math.floor(elapsedMicros * CATCH_UP_RATE);
  }
}
