import { once } from 'node:events';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';

export interface InterruptTimerData {
  /** The expression that the main thread evaluates on each interrupt. */
  readonly expression: string;
  readonly intervalMs: number;
}

export const INTERRUPT_INTERVAL_MS = 50;
const HANDLER_KEY = 'ledger-node.interrupt';

/**
 * A timer that, like a signal, fires even while the main thread is busy in synchronous code. WebAssembly has no
 * signals, and its memory is not shared with other threads. However, V8 handles inspector messages even in the middle
 * of a loop, so a worker thread sends such messages. The inspector session is internal to the process and opens no
 * port.
 */
export class InterruptTimer {
  private handler: (() => void) | undefined;

  private constructor(private readonly thread: Worker) {
    Object.assign(globalThis, { [Symbol.for(HANDLER_KEY)]: () => this.handler?.() });
  }

  /** Starts the timer thread. A process may have at most one timer. */
  static async start(): Promise<InterruptTimer> {
    const workerData: InterruptTimerData = {
      expression: `globalThis[Symbol.for('${HANDLER_KEY}')]()`,
      intervalMs: INTERRUPT_INTERVAL_MS,
    };
    const thread = new Worker(join(__dirname, 'interrupt-timer-main.js'), {
      workerData,
      resourceLimits: { maxOldGenerationSizeMb: 16, maxYoungGenerationSizeMb: 1 },
      name: 'interrupt timer',
    });
    await once(thread, 'message');
    thread.unref();
    return new InterruptTimer(thread);
  }

  /** Calls `handler` at intervals from within `work`, until `work` returns. */
  during<T>(work: () => T, handler: () => void): T {
    this.handler = handler;
    this.thread.postMessage(true);
    try {
      return work();
    } finally {
      this.handler = undefined;
      this.thread.postMessage(false);
    }
  }
}
