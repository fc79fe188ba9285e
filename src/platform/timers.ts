/** A node's source of time, which the simulator replaces. Each module asks only for the part that it uses. */
export interface Timers {
  /** Returns milliseconds on a clock that never goes back. */
  now(): number;
  /** Runs `task` once after `ms` milliseconds. Returns a function that cancels the timer. */
  after(ms: number, task: () => void): () => void;
  /** Runs `task` every `ms` milliseconds until the returned function is called. The first run may come earlier. */
  every(ms: number, task: () => void): () => void;
  /** Runs `task` once, after pending I/O events. */
  defer(task: () => void): void;
}

export type Timeouts = Pick<Timers, 'now' | 'after'>;

export const systemTimeouts: Timeouts = {
  now: () => performance.now(),
  after: (ms, task) => {
    if (ms === 0) {
      // Use `setImmediate`, because `setTimeout` takes at least a millisecond and would delay every step of a transfer.
      // Do not `unref` the immediate, because the event loop would then sleep until the next timer or message.
      const immediate = setImmediate(task);
      return () => clearImmediate(immediate);
    }
    // The timer is `unref`ed, so that it doesn't keep the process of a stopped node alive.
    const timer = setTimeout(task, Math.max(0, ms)).unref();
    return () => clearTimeout(timer);
  },
};

export function pause(time: Timeouts, ms: number): Promise<void> {
  return new Promise((resolve) => {
    time.after(ms, resolve);
  });
}

/** Settles like `work`, or resolves to undefined after `ms` milliseconds. The work is not cancelled. */
export async function waitAtMostOn<T>(time: Timeouts, ms: number, work: Promise<T>): Promise<T | undefined> {
  const { promise: timeout, resolve } = Promise.withResolvers<undefined>();
  const cancel = time.after(ms, () => resolve(undefined));
  try {
    return await Promise.race([work, timeout]);
  } finally {
    cancel();
  }
}
