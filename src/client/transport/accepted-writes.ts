import { setMaxListeners } from 'node:events';

/** Counts the writes that a client has accepted, so that closing it can refuse new calls and finish these. */
export class AcceptedWrites {
  private count = 0;
  private isResuming = false;
  private onFinished: (() => void) | undefined;
  private readonly closeController = new AbortController();
  /** Aborted by `finish`, for writes that have no end of their own. */
  readonly closing: AbortSignal = this.closeController.signal;

  constructor() {
    setMaxListeners(0, this.closing);
  }

  get refusesCalls(): boolean {
    return this.onFinished !== undefined && !this.isResuming;
  }

  /** Settles like `write`, for which `finish` waits. */
  track<T>(write: Promise<T>): Promise<T> {
    this.count += 1;
    return write.then(this.succeed, this.fail);
  }

  /** Runs a later step of a tracked write. The calls that it makes before it returns are accepted even after `finish`. */
  resume<T>(step: () => T): T {
    const wasResuming = this.isResuming;
    this.isResuming = true;
    try {
      return step();
    } finally {
      this.isResuming = wasResuming;
    }
  }

  /** Refuses new calls, and resolves when all tracked writes have ended. Call it only once. */
  finish(): Promise<void> {
    return new Promise((resolve) => {
      this.onFinished = resolve;
      this.closeController.abort();
      if (this.count === 0) resolve();
    });
  }

  private readonly succeed = <T>(value: T): T => {
    this.end();
    return value;
  };

  private readonly fail = (error: unknown): never => {
    this.end();
    throw error;
  };

  private end(): void {
    if (--this.count === 0) this.onFinished?.();
  }
}
