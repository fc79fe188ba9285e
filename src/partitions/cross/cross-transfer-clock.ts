import { Backoff } from '../../platform/backoff';

/** Clock and timers of the cross-partition transfer driver. The simulator provides its own implementation. */
export interface CrossTransferClock {
  /** Monotonic time in milliseconds. */
  now(): number;
  /** Runs `task` once after `ms` milliseconds. Returns a function that cancels the timer. */
  after(ms: number, task: () => void): () => void;
}

export const systemCrossTransferClock: CrossTransferClock = {
  now: () => performance.now(),
  after: (ms, task) => {
    if (ms === 0) {
      // Use `setImmediate`, because `setTimeout` takes at least a millisecond and would delay every step of a transfer.
      // Do not `unref` the immediate, because the event loop would then sleep until the next timer or message.
      const immediate = setImmediate(task);
      return () => clearImmediate(immediate);
    }
    // The timer is `unref`ed, so that it doesn't keep the process of a stopped node alive.
    const timer = setTimeout(task, ms).unref();
    return () => clearTimeout(timer);
  },
};

export function pause(time: CrossTransferClock, ms: number): Promise<void> {
  return new Promise((resolve) => {
    time.after(ms, resolve);
  });
}

/** Settles like `work`, or resolves to undefined after `ms` milliseconds. The work is not cancelled. */
export async function withTimeout<T>(time: CrossTransferClock, ms: number, work: Promise<T>): Promise<T | undefined> {
  let cancel = (): void => undefined;
  const timeout = new Promise<undefined>((resolve) => {
    cancel = time.after(ms, () => resolve(undefined));
  });
  try {
    return await Promise.race([work, timeout]);
  } finally {
    cancel();
  }
}

/** The pauses between the attempts at a step. They need no jitter, because each step has one sender. */
export function stepBackoff(minMs = 20, maxMs = 1_000): Backoff {
  return new Backoff({ next: () => 0 }, minMs, maxMs, 0);
}
