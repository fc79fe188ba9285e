/** Clock and timers of the cross-partition transfer driver. The simulator provides its own. */
export interface CrossingTime {
  /** Monotonic time in milliseconds. */
  now(): number;
  /** Runs `task` once after `millis`. Returns a function that cancels the timer. */
  after(millis: number, task: () => void): () => void;
}

export const systemCrossingTime: CrossingTime = {
  now: () => performance.now(),
  after: (millis, task) => {
    if (millis === 0) {
      // `setTimeout` takes at least a millisecond, which would delay every step of a transfer.
      const immediate = setImmediate(task).unref();
      return () => clearImmediate(immediate);
    }
    // `unref`, so that pending timers don't keep the process of a stopped node alive.
    const timer = setTimeout(task, millis).unref();
    return () => clearTimeout(timer);
  },
};

export function pause(time: CrossingTime, millis: number): Promise<void> {
  return new Promise((resolve) => {
    time.after(millis, resolve);
  });
}

/** Settles like `work`, or resolves to undefined after `millis`. The work is not cancelled. */
export async function within<T>(time: CrossingTime, millis: number, work: Promise<T>): Promise<T | undefined> {
  let cancel = (): void => undefined;
  const late = new Promise<undefined>((resolve) => {
    cancel = time.after(millis, () => resolve(undefined));
  });
  try {
    return await Promise.race([work, late]);
  } finally {
    cancel();
  }
}
