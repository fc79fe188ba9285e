import { setMaxListeners } from 'node:events';

/** Counts calls in progress, so that shutdown can wait for them, and tells streams to end. */
export class InFlightCalls {
  private count = 0;
  private onIdle: (() => void) | undefined;
  private readonly stopController = new AbortController();

  constructor() {
    // Remove the listener limit, because every open stream adds a listener.
    setMaxListeners(0, this.stopController.signal);
  }

  get stopping(): boolean {
    return this.stopController.signal.aborted;
  }

  /** Aborted when the server closes: open streams must end. */
  get stopSignal(): AbortSignal {
    return this.stopController.signal;
  }

  /** Registers a call. Returns an idempotent function that must be called when the call has been answered. */
  enter(): () => void {
    this.count++;
    let hasEnded = false;
    return () => {
      if (hasEnded) return;
      hasEnded = true;
      this.count--;
      if (this.count === 0) this.onIdle?.();
    };
  }

  /** Tells all streams to end, and resolves once no call is in flight. */
  drain(): Promise<void> {
    this.stopController.abort();
    if (this.count === 0) return Promise.resolve();
    return new Promise((resolve) => {
      this.onIdle = resolve;
    });
  }
}
