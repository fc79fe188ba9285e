import { MessageChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads';

/**
 * A message from the thread that watches the control pipe: the number of a read to cancel, or `closed` if the node has
 * exited.
 */
export type ControlPipeMessage = number | 'closed';

/**
 * Tracks the reads that the node has cancelled. The node writes their numbers to a separate control pipe, because the
 * IPC channel is not read while the embedded Postgres runs a statement.
 */
export class Cancellations {
  /** The port to hand to the thread that reads the control pipe. */
  readonly sender: MessagePort;
  private readonly receiver: MessagePort;
  private readonly runningReads = new Map<number, AbortController>();
  /** Reads whose cancellation arrived before the read itself. */
  private readonly readsCancelledEarly = new Set<number>();
  private newestReadNumber = 0;

  constructor() {
    const { port1, port2 } = new MessageChannel();
    this.sender = port1;
    this.receiver = port2.on('message', (message: ControlPipeMessage) => this.receive(message));
    this.receiver.unref();
  }

  /** The oldest unfinished read. In the embedded Postgres, this is the read that is currently executing. */
  get oldest(): number | undefined {
    const [number] = this.runningReads.keys();
    return number;
  }

  /**
   * Runs a read with a signal that is aborted if the read is cancelled. Reads must start in the order of their numbers.
   */
  async run<T>(number: number, read: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const controller = new AbortController();
    this.newestReadNumber = number;
    this.runningReads.set(number, controller);
    if (this.readsCancelledEarly.delete(number)) controller.abort();
    try {
      return await read(controller.signal);
    } finally {
      this.runningReads.delete(number);
    }
  }

  /** Handles queued messages synchronously. Use this while the event loop is blocked. */
  poll(): void {
    for (let next = receiveMessageOnPort(this.receiver); next; next = receiveMessageOnPort(this.receiver)) {
      this.receive(next.message as ControlPipeMessage);
    }
  }

  private receive(message: ControlPipeMessage): void {
    if (message === 'closed') for (const controller of this.runningReads.values()) controller.abort();
    else if (message > this.newestReadNumber) this.readsCancelledEarly.add(message);
    else this.runningReads.get(message)?.abort();
  }
}
