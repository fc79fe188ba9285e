/** A small sync on a healthy disk takes less than this, even including CPU scheduling delays on a busy machine. */
const QUICK_MILLIS = 5;
const QUICK_IN_A_ROW = 16;
const MOST_BYTES = 32 * 1024;

/**
 * Maximum fraction of its time that the main thread may spend in syncs, and the burst that is allowed above that rate.
 */
const MOST_SHARE = 0.25;
const MOST_AHEAD_MILLIS = 10;

const SLOW_MILLIS = 20;
/** After a slow inline sync, syncs go to the thread pool for this multiple of its duration. */
const PAUSE_FACTOR = 200;
const LONGEST_PAUSE_MILLIS = 60_000;

/**
 * Decides which syncs run inline on the main thread instead of in the thread pool. On a healthy disk, a small sync
 * takes about as long as the round trip to another thread, so running it inline lowers the latency for a single caller.
 * But it blocks the whole process, including heartbeats. A sync therefore runs inline only if recent syncs were fast,
 * no other sync is in flight, and the time budget that all groups of a node share is not used up. After a slow sync,
 * the next few go to the thread pool, or all syncs for up to a minute if it was very slow.
 *
 * If the disk hangs during an inline sync, the node is unresponsive until the disk recovers: the other nodes elect a
 * new leader, and callers move there. With the sync in the thread pool, the node could send heartbeats and would remain
 * leader, but it could not acknowledge writes either. A disk that often hangs for an election timeout thus blocks a
 * node at most once a minute, and each time only for as long as the disk hangs.
 */
export class QuickSyncs {
  private quickInARow = 0;
  private onOtherThreads = 0;
  private pausedUntil = 0;
  private aheadMillis = 0;
  private countedAt = 0;

  constructor(private readonly nowMillis: () => number = () => performance.now()) {}

  /**
   * Whether the next sync may run inline.
   * @param bytes number of bytes written to the file since its last sync
   */
  allows(bytes: number): boolean {
    if (bytes > MOST_BYTES || this.onOtherThreads > 0 || this.quickInARow < QUICK_IN_A_ROW) return false;
    const now = this.nowMillis();
    return now >= this.pausedUntil && this.aheadAt(now) < MOST_AHEAD_MILLIS;
  }

  /** Runs a sync that `allows` permitted. */
  run(sync: () => void): void {
    const startedAt = this.nowMillis();
    try {
      sync();
    } finally {
      const now = this.nowMillis();
      this.aheadMillis = this.aheadAt(now) + now - startedAt;
      this.countedAt = now;
      this.judge(now - startedAt);
      if (now - startedAt > SLOW_MILLIS) {
        this.pausedUntil = now + Math.min(PAUSE_FACTOR * (now - startedAt), LONGEST_PAUSE_MILLIS);
      }
    }
  }

  /**
   * Runs a sync in the thread pool and uses its duration to estimate the speed of the disk. A slow one does not pause
   * inline syncs, because it did not block the main thread and may only have seemed slow because that thread was busy.
   */
  async runOnOtherThread(bytes: number, sync: () => Promise<void>): Promise<void> {
    const startedAt = this.nowMillis();
    this.onOtherThreads += 1;
    try {
      await sync();
    } finally {
      this.onOtherThreads -= 1;
      if (bytes <= MOST_BYTES) this.judge(this.nowMillis() - startedAt);
    }
  }

  private judge(millis: number): void {
    this.quickInARow = millis <= QUICK_MILLIS ? this.quickInARow + 1 : 0;
  }

  private aheadAt(now: number): number {
    return Math.max(0, this.aheadMillis - (now - this.countedAt) * MOST_SHARE);
  }
}
