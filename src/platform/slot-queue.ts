interface SlotQueueOptions {
  readonly maxRunning: number;
  /** If this is less than `maxRunning`, the slow tasks of one caller always leave a slot for other callers. */
  readonly maxRunningPerCaller: number;
  readonly maxWaiting: number;
  readonly queueFull: () => Error;
  readonly abandoned: () => Error;
}

/** Ends a task's wait. Without an error, the task gets a slot. */
type Waiter = (error?: Error) => void;

/** Arranges for `abandon` to be called when a task should stop waiting. Returns the function that cancels this. */
type WatchWait = (abandon: () => void) => () => void;

interface CallerTasks {
  readonly caller: string;
  readonly waiters: Waiter[];
  runningCount: number;
}

/**
 * Limits how many tasks run at once, and shares the slots among callers. A free slot goes to the caller with the fewest
 * running tasks, and callers with equally many take turns. The tasks of one caller start in the order of their arrival.
 * If too many tasks wait, the caller with the most waiting tasks loses its newest one.
 */
export class SlotQueue {
  /** The callers that have tasks. The caller whose task ended most recently comes last. */
  private readonly callers = new Map<string, CallerTasks>();
  private runningCount = 0;
  private waitingCount = 0;

  constructor(private readonly options: SlotQueueOptions) {}

  /**
   * @param createAbortSignal is only called if the task has to wait, and returns a signal that removes the task from
   *   the queue when it is aborted
   */
  run<T>(createAbortSignal: () => AbortSignal, task: () => Promise<T>, caller = ''): Promise<T> {
    const watchSignal: WatchWait = (abandon) => {
      const signal = createAbortSignal();
      signal.addEventListener('abort', abandon);
      return () => signal.removeEventListener('abort', abandon);
    };
    return this.runWatched(watchSignal, task, caller);
  }

  /** Like `run`, for a task whose timeout includes the wait. The task is given the milliseconds that remain. */
  runWithin<T>(timeoutMs: number, task: (remainingMs: number) => Promise<T>, caller = ''): Promise<T> {
    const deadline = performance.now() + timeoutMs;
    // A timer costs a small fraction of `AbortSignal.timeout`, and under load nearly every task waits.
    const watchTimer: WatchWait = (abandon) => {
      const timer = setTimeout(abandon, Math.min(Math.max(0, Math.ceil(timeoutMs)), 2 ** 31 - 1)).unref();
      return () => clearTimeout(timer);
    };
    return this.runWatched(watchTimer, () => task(Math.max(1, deadline - performance.now())), caller);
  }

  private async runWatched<T>(watch: WatchWait, task: () => Promise<T>, caller: string): Promise<T> {
    const tasks = this.callers.getOrInsert(caller, { caller, waiters: [], runningCount: 0 });
    if (this.hasSlotFor(tasks)) this.countRunning(tasks, 1);
    else await this.wait(tasks, watch);
    try {
      return await task();
    } finally {
      this.countRunning(tasks, -1);
      this.callers.delete(caller);
      if (!isIdle(tasks)) this.callers.set(caller, tasks);
      this.startNext();
    }
  }

  private hasSlotFor({ runningCount }: CallerTasks): boolean {
    return this.runningCount < this.options.maxRunning && runningCount < this.options.maxRunningPerCaller;
  }

  private countRunning(tasks: CallerTasks, change: 1 | -1): void {
    tasks.runningCount += change;
    this.runningCount += change;
  }

  private startNext(): void {
    let next: CallerTasks | undefined;
    for (const tasks of this.callers.values()) {
      if (tasks.waiters.length > 0 && tasks.runningCount < (next?.runningCount ?? Infinity)) next = tasks;
    }
    if (next && this.hasSlotFor(next)) next.waiters[0]?.();
  }

  private wait(tasks: CallerTasks, watch: WatchWait): Promise<void> {
    const { maxWaiting, queueFull, abandoned } = this.options;
    return new Promise((resolve, reject) => {
      const stopWatching = watch(() => leaveQueue(abandoned()));
      const leaveQueue: Waiter = (error) => {
        stopWatching();
        tasks.waiters.splice(tasks.waiters.indexOf(leaveQueue), 1);
        this.waitingCount--;
        if (error) {
          if (isIdle(tasks)) this.callers.delete(tasks.caller);
          reject(error);
        } else {
          this.countRunning(tasks, 1);
          resolve();
        }
      };
      tasks.waiters.push(leaveQueue);
      if (++this.waitingCount <= maxWaiting) return;
      const longest = [...this.callers.values()].reduce((a, b) => (b.waiters.length > a.waiters.length ? b : a), tasks);
      longest.waiters.at(-1)?.(queueFull());
    });
  }
}

function isIdle({ runningCount, waiters }: CallerTasks): boolean {
  return runningCount === 0 && waiters.length === 0;
}
