/** A caller that has just been answered usually returns, and need not be reported again within this time. */
export const DEMAND_LINGER_MS = 100;

/** Tracks whether callers or consumers on this replica wait for commits, which the leader then announces at once. */
export class CommitDemand {
  private waits = 0;
  private lastWaitEndedAt = -Infinity;

  /** @param onActive called when `isActive` becomes true */
  constructor(
    private readonly now: () => number,
    private readonly onActive: () => void,
  ) {}

  get isActive(): boolean {
    return this.waits > 0 || this.now() - this.lastWaitEndedAt < DEMAND_LINGER_MS;
  }

  /** Counts as a waiting caller until `wait` has ended. */
  async during<T>(wait: () => Promise<T>): Promise<T> {
    const wasActive = this.isActive;
    this.waits += 1;
    try {
      if (!wasActive) this.onActive();
      return await wait();
    } finally {
      this.waits -= 1;
      this.lastWaitEndedAt = this.now();
    }
  }
}
