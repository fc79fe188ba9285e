import { type FromChild } from './protocol';
import { readCancelledError, readTimeoutError, type ReadResult, ReadRefusedError } from './read-rows';

interface PendingRead {
  readonly resolve: (answer: ReadResult) => void;
  readonly reject: (error: Error) => void;
  /** Clears the timeout and removes the listener from the caller's signal. */
  readonly release: () => void;
}

/** Tracks the reads that the node has sent to the projection process. */
export class PendingReads {
  private readonly reads = new Map<number, PendingRead>();
  private lastNumber = 0;

  /** @param cancel tells the process that the read with this number is no longer wanted */
  constructor(private readonly cancel: (number: number) => void) {}

  /**
   * Registers a read and waits for its result. Rejects with {@link ReadRefusedError}.
   * @param send sends the read, using the number that was assigned to the read
   */
  add(timeoutMs: number, signal: AbortSignal | undefined, send: (number: number) => void): Promise<ReadResult> {
    if (signal?.aborted) return Promise.reject(readCancelledError());
    const number = ++this.lastNumber;
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => this.fail(number, readTimeoutError(timeoutMs)), timeoutMs);
      const onAbort = (): void => this.fail(number, readCancelledError());
      signal?.addEventListener('abort', onAbort);
      const release = (): void => {
        clearTimeout(timer);
        signal?.removeEventListener('abort', onAbort);
      };
      this.reads.set(number, { resolve, reject, release });
      send(number);
    });
  }

  /** Delivers a response. The response is dropped if its read was cancelled. */
  settle(message: Extract<FromChild, { number: number }>): void {
    const read = this.take(message.number);
    if (message.type === 'readFailed') read?.reject(new ReadRefusedError(message.reason, message.message));
    else read?.resolve(message);
  }

  /** Cancels all reads because the process is stopping or has exited. */
  failAll(reason: string): void {
    for (const number of [...this.reads.keys()]) this.fail(number, new ReadRefusedError('unavailable', reason));
  }

  private fail(number: number, error: ReadRefusedError): void {
    this.cancel(number);
    this.take(number)?.reject(error);
  }

  private take(number: number): PendingRead | undefined {
    const read = this.reads.get(number);
    this.reads.delete(number);
    read?.release();
    return read;
  }
}
