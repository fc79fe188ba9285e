/**
 * A sync counts as fast if it takes less than this. A small sync on a healthy disk stays below this time, even with CPU
 * scheduling delays on a busy machine.
 */
const FAST_SYNC_MS = 5;
const MIN_CONSECUTIVE_FAST_SYNCS = 16;
const MAX_BYTES = 32 * 1024;

/**
 * The largest fraction of its time that the main thread may spend in syncs. MAX_BURST_MS is the short burst that is
 * allowed beyond that fraction.
 */
const MAX_TIME_FRACTION = 0.25;
const MAX_BURST_MS = 10;

const SLOW_SYNC_MS = 20;
/**
 * After a slow inline sync, later syncs go to the thread pool for a while. That period is this factor times the
 * duration of the slow sync.
 */
const PAUSE_TO_SYNC_TIME_RATIO = 200;
const MAX_PAUSE_MS = 60_000;

/**
 * Decides which syncs run inline on the main thread instead of in the thread pool. On a healthy disk, a small sync
 * takes about as long as the round trip to another thread, so running it inline lowers the latency for a single caller.
 * But an inline sync blocks the whole process, including heartbeats. A sync therefore runs inline only if recent syncs
 * were fast, no other sync is in flight, and the time budget that all groups of a node share is not used up. After a
 * slow sync, the next few syncs go to the thread pool. After a very slow sync, all syncs go there for up to a minute.
 *
 * Measured with 256-byte writes on a virtual machine with two cores: a write and its sync took 27 to 57 µs of CPU time
 * with the sync inline, and 57 to 85 µs with the sync in the thread pool.
 *
 * If the disk hangs during an inline sync, the node is unresponsive until the disk recovers: the other nodes elect a
 * new leader, and callers move to that leader. The health checks report it as `node_frozen`. A disk that often hangs
 * for an election timeout blocks a node at most once a minute, and each time only for as long as the disk hangs.
 */
export class InlineSyncPolicy {
  private consecutiveFastSyncs = 0;
  private syncsInThreadPool = 0;
  private pausedUntil = 0;
  private burstMs = 0;
  private updatedAt = 0;

  constructor(private readonly nowMs: () => number = () => performance.now()) {}

  /**
   * Whether the next sync may run inline.
   * @param bytes number of bytes written to the file since its last sync
   */
  allows(bytes: number): boolean {
    if (bytes > MAX_BYTES || this.syncsInThreadPool > 0 || this.consecutiveFastSyncs < MIN_CONSECUTIVE_FAST_SYNCS)
      return false;
    const now = this.nowMs();
    return now >= this.pausedUntil && this.burstMsAt(now) < MAX_BURST_MS;
  }

  /** Runs a sync that `allows` permitted. */
  run(sync: () => void): void {
    const startedAt = this.nowMs();
    try {
      sync();
    } finally {
      const now = this.nowMs();
      this.burstMs = this.burstMsAt(now) + now - startedAt;
      this.updatedAt = now;
      this.recordDuration(now - startedAt);
      if (now - startedAt > SLOW_SYNC_MS) {
        this.pausedUntil = now + Math.min(PAUSE_TO_SYNC_TIME_RATIO * (now - startedAt), MAX_PAUSE_MS);
      }
    }
  }

  /**
   * Runs a sync in the thread pool and uses its duration to estimate the speed of the disk. A slow sync in the thread
   * pool does not pause inline syncs. Such a sync did not block the main thread, and may only have seemed slow because
   * the main thread was busy.
   */
  async runInThreadPool(bytes: number, sync: () => Promise<void>): Promise<void> {
    const startedAt = this.nowMs();
    this.syncsInThreadPool += 1;
    try {
      await sync();
    } finally {
      this.syncsInThreadPool -= 1;
      if (bytes <= MAX_BYTES) this.recordDuration(this.nowMs() - startedAt);
    }
  }

  private recordDuration(durationMs: number): void {
    this.consecutiveFastSyncs = durationMs <= FAST_SYNC_MS ? this.consecutiveFastSyncs + 1 : 0;
  }

  private burstMsAt(now: number): number {
    return Math.max(0, this.burstMs - (now - this.updatedAt) * MAX_TIME_FRACTION);
  }
}
