const MOST_BYTES = 32 * 1024;
const SLOW_MILLIS = 2;
/** Time budget for slow inline writes, and the rate at which it is replenished per millisecond. */
const MOST_LOST_MILLIS = 50;
const LOSS_PER_MILLI = 0.01;
const PAUSE_MILLIS = 10_000;

/**
 * Decides which writes run inline on the main thread. A small write only copies data into the page cache, which is
 * faster than handing it to the thread pool. But when the disk falls behind, the kernel blocks writers, and the main
 * thread must not block. A single slow write does not prove that the disk is behind, because the process may just have
 * been preempted, so inline writes are paused only when slow writes exceed a time budget.
 */
export class QuickWrites {
  private pausedUntil = 0;
  private lostMillis = 0;
  private countedAt = 0;

  constructor(private readonly nowMillis: () => number = () => performance.now()) {}

  allows(parts: readonly Buffer[]): boolean {
    let bytes = 0;
    for (const part of parts) bytes += part.length;
    return bytes <= MOST_BYTES && this.nowMillis() >= this.pausedUntil;
  }

  /** Runs a write that `allows` permitted. */
  run(write: () => number): number {
    const startedAt = this.nowMillis();
    try {
      return write();
    } finally {
      const now = this.nowMillis();
      if (now - startedAt > SLOW_MILLIS) this.lost(now - startedAt, now);
    }
  }

  private lost(millis: number, now: number): void {
    this.lostMillis = Math.max(0, this.lostMillis - (now - this.countedAt) * LOSS_PER_MILLI) + millis;
    this.countedAt = now;
    if (this.lostMillis <= MOST_LOST_MILLIS) return;
    this.lostMillis = 0;
    this.pausedUntil = now + PAUSE_MILLIS;
  }
}
