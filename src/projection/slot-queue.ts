interface SlotQueueOptions {
  readonly maxRunning: number;
  readonly maxWaiting: number;
  readonly queueFull: () => Error;
  readonly abandoned: () => Error;
}

/** Limits how many queries run at once. The other queries wait in the order of their arrival. */
export class SlotQueue {
  private readonly waiters = new Set<() => void>();
  private runningCount = 0;

  constructor(private readonly options: SlotQueueOptions) {}

  /**
   * @param createAbortSignal is only called if the query has to wait, and returns a signal that removes the query from
   *   the queue when it is aborted
   */
  async run<T>(createAbortSignal: () => AbortSignal, query: () => Promise<T>): Promise<T> {
    if (this.runningCount < this.options.maxRunning) this.runningCount++;
    else await this.wait(createAbortSignal());
    try {
      return await query();
    } finally {
      const [next] = this.waiters;
      // The next query inherits this query's slot, so the count does not change.
      if (next) next();
      else this.runningCount--;
    }
  }

  private wait(signal: AbortSignal): Promise<void> {
    const { maxWaiting, queueFull, abandoned } = this.options;
    if (this.waiters.size >= maxWaiting) throw queueFull();
    return new Promise((resolve, reject) => {
      const leaveQueue = (): void => {
        this.waiters.delete(leaveQueue);
        signal.removeEventListener('abort', leaveQueue);
        if (signal.aborted) reject(abandoned());
        else resolve();
      };
      this.waiters.add(leaveQueue);
      signal.addEventListener('abort', leaveQueue);
    });
  }
}
