const MAX_BYTES = 128 * 1024;
const SLOW_WRITE_MS = 2;
/**
 * The time budget for slow inline writes. BUDGET_REFILL_PER_MS is the amount by which the budget refills each
 * millisecond.
 */
const MAX_BLOCKED_MS = 50;
const BUDGET_REFILL_PER_MS = 0.01;
const PAUSE_MS = 10_000;

/**
 * Decides which writes run inline on the main thread. A small write only copies data into the page cache, which is
 * faster than handing it to the thread pool. But when the disk falls behind, the kernel blocks writers, and the main
 * thread must not block. A single slow write does not prove that the disk is behind, because the process may just have
 * been preempted, so inline writes are paused only when slow writes exceed a time budget.
 *
 * Measured with 256-byte writes on a virtual machine with two cores: the median was 1 µs inline, and 6 to 9 µs in the
 * thread pool.
 */
export class InlineWritePolicy {
  private pausedUntil = 0;
  private blockedMs = 0;
  private updatedAt = 0;

  constructor(private readonly nowMs: () => number = () => performance.now()) {}

  allows(parts: readonly Buffer[]): boolean {
    let bytes = 0;
    for (const part of parts) bytes += part.length;
    return bytes <= MAX_BYTES && this.nowMs() >= this.pausedUntil;
  }

  /** Runs a write that `allows` permitted. */
  run(write: () => number): number {
    const startedAt = this.nowMs();
    try {
      return write();
    } finally {
      const now = this.nowMs();
      if (now - startedAt > SLOW_WRITE_MS) this.recordSlowWrite(now - startedAt, now);
    }
  }

  private recordSlowWrite(durationMs: number, now: number): void {
    this.blockedMs = Math.max(0, this.blockedMs - (now - this.updatedAt) * BUDGET_REFILL_PER_MS) + durationMs;
    this.updatedAt = now;
    if (this.blockedMs <= MAX_BLOCKED_MS) return;
    this.blockedMs = 0;
    this.pausedUntil = now + PAUSE_MS;
  }
}
