/** Resolves after `ms` milliseconds, or as soon as `signal` is aborted. */
export function sleep(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) return resolve();
    const done = () => {
      clearTimeout(timer);
      signal.removeEventListener('abort', done);
      resolve();
    };
    const timer = setTimeout(done, ms);
    signal.addEventListener('abort', done);
  });
}

/** Yields to the event loop once, so that pending I/O is handled. */
export function yieldToEventLoop(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/** Exponential backoff in milliseconds: the delay doubles up to a limit, with jitter so that retries spread out. */
export class Backoff {
  private attempts = 0;

  constructor(
    private readonly initialMs: number,
    private readonly maxMs: number,
    private readonly random: () => number = Math.random,
  ) {}

  next(): number {
    const full = Math.min(this.maxMs, this.initialMs * 2 ** Math.min(this.attempts++, 30));
    return Math.ceil(full * (0.75 + 0.25 * this.random()));
  }

  reset(): void {
    this.attempts = 0;
  }
}
