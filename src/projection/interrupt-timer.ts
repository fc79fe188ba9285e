import { once } from 'node:events';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';

export interface InterruptTimerData {
  /** What the main thread evaluates at each interrupt. */
  readonly expression: string;
  readonly intervalMs: number;
}

export const INTERRUPT_INTERVAL_MS = 50;
const HANDLER = 'ledger-node.interrupt';

/**
 * A timer that fires while the main thread is busy in synchronous code, as a signal would. WebAssembly has no signals,
 * and its memory is not shared with other threads. But V8 handles the messages of an inspector session in the middle
 * of any loop, so a thread sends such messages. The session is internal to the process and opens no port.
 */
export class InterruptTimer {
  private handler: (() => void) | undefined;

  private constructor(private readonly thread: Worker) {
    Object.assign(globalThis, { [Symbol.for(HANDLER)]: () => this.handler?.() });
  }

  /** A process has at most one. */
  static async start(): Promise<InterruptTimer> {
    const workerData: InterruptTimerData = {
      expression: `globalThis[Symbol.for('${HANDLER}')]()`,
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
