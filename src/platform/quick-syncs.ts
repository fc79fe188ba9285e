/** A small sync of a good disk takes less than this, even with the wait for a processor on a busy machine. */
const QUICK_MILLIS = 5;
const QUICK_IN_A_ROW = 16;
const MOST_BYTES = 32 * 1024;

/** The share of its time that this thread may spend in syncs, and how far it may get ahead of that. */
const MOST_SHARE = 0.25;
const MOST_AHEAD_MILLIS = 10;

const SLOW_MILLIS = 20;
/** After a slow sync, other threads do them for so many times as long as it took. */
const PAUSE_FACTOR = 200;
const LONGEST_PAUSE_MILLIS = 60_000;

/**
 * Decides which syncs the main thread does itself. A small one on a good disk takes about as long as handing it to another
 * thread and hearing from that, so a caller who is alone is answered sooner. But meanwhile this process does nothing else, not
 * even send heartbeats. So the syncs before must have been quick, no other may be under way, and all groups of a node share
 * one limit of time. A slow sync sends the next ones to the other threads: a few, or those of up to a minute if it took long.
 *
 * If the disk hangs in such a sync, the node is as good as gone until it comes back: the others elect another leader, and
 * callers go there. With the sync on another thread, it could send heartbeats, but it could not acknowledge a write either, and
 * a leader would keep its place meanwhile. So a disk that often hangs for an election timeout stops a node once a minute at most, and each
 * time for no longer than the disk does.
 */
export class QuickSyncs {
  private quickInARow = 0;
  private onOtherThreads = 0;
  private pausedUntil = 0;
  private aheadMillis = 0;
  private countedAt = 0;

  constructor(private readonly nowMillis: () => number = () => performance.now()) {}

  /** @param bytes how many were written to the file since its last sync */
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
   * Runs any other sync, and learns from it how quick the disk is. A slow one causes no pause: it has not stopped this thread,
   * and may only seem slow because this thread was busy.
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
