import { write, writeSync } from 'node:fs';
import { errorCode } from '../platform/error-text';

/** While this many bytes wait for a slow reader, further lines are dropped. */
const MAX_WAITING_BYTES = 16 << 20;
const RETRY_MS = 20;
/** How long a process that is about to end waits for a slow reader. */
const FLUSH_TIMEOUT_MS = 1_000;
const NEWLINE = 0x0a;

/**
 * Writes log lines to a file descriptor without ever blocking or failing the node. Lines that cannot be written are
 * dropped and counted. pino's own destination throws on a full disk, and then retries for ever when the process exits.
 */
export class LogOutput {
  droppedLines = 0;
  private waiting: Buffer[] = [];
  private waitingBytes = 0;
  private isWriting = false;
  private reportedLines = 0;
  /** Whether the output ends within a line whose rest was dropped. */
  private endsWithinLine = false;
  private needsNewline = false;

  /** @param onResumed is called when writing works again, with the number of lines that were dropped meanwhile */
  constructor(
    private readonly fd: number,
    private readonly onResumed: (droppedLines: number) => void,
  ) {}

  write(line: string): void {
    if (this.waitingBytes >= MAX_WAITING_BYTES) {
      this.droppedLines += 1;
      return;
    }
    const bytes = Buffer.from(line);
    this.waiting.push(bytes);
    this.waitingBytes += bytes.length;
    if (this.isWriting) return;
    this.isWriting = true;
    // The write is deferred, so that `flushSync` still finds a line that was logged just before it.
    queueMicrotask(() => this.writeWaiting());
  }

  /** Writes the waiting lines before the process ends. pino calls this after each fatal line. */
  flushSync(): void {
    const deadline = performance.now() + FLUSH_TIMEOUT_MS;
    while (this.waiting.length > 0 && performance.now() < deadline) {
      const bytes = this.take();
      try {
        this.written(bytes, writeSync(this.fd, bytes));
      } catch (error) {
        if (this.failed(bytes, error) === 'retry')
          Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS);
      }
    }
  }

  private writeWaiting(): void {
    this.isWriting = this.waiting.length > 0;
    if (!this.isWriting) return;
    const bytes = this.take();
    write(this.fd, bytes, (error, count) => {
      if (!error) {
        this.written(bytes, count);
        if (count === bytes.length) this.reportDropped();
      } else if (this.failed(bytes, error) === 'retry') {
        setTimeout(() => this.writeWaiting(), RETRY_MS).unref();
        return;
      }
      this.writeWaiting();
    });
  }

  private take(): Buffer {
    if (this.needsNewline) this.waiting.unshift(Buffer.of(NEWLINE));
    this.needsNewline = false;
    // After a partial write, the rest is tried by itself, so that a long queue is not copied for each attempt.
    const [first] = this.waiting;
    const isLarge = first !== undefined && first.length >= 64 << 10;
    const bytes = isLarge ? (this.waiting.shift() as Buffer) : Buffer.concat(this.waiting.splice(0));
    this.waitingBytes = isLarge ? this.waitingBytes - bytes.length : 0;
    return bytes;
  }

  private written(bytes: Buffer, count: number): void {
    if (count > 0) this.endsWithinLine = bytes[count - 1] !== NEWLINE;
    if (count < bytes.length) this.putBack(bytes.subarray(count));
  }

  private failed(bytes: Buffer, error: unknown): 'retry' | 'dropped' {
    if (errorCode(error) === 'EAGAIN') {
      this.putBack(bytes);
      return 'retry';
    }
    for (let at = bytes.indexOf(NEWLINE, 1); at >= 0; at = bytes.indexOf(NEWLINE, at + 1)) this.droppedLines += 1;
    this.needsNewline = this.endsWithinLine;
    return 'dropped';
  }

  private putBack(bytes: Buffer): void {
    this.waiting.unshift(bytes);
    this.waitingBytes += bytes.length;
  }

  private reportDropped(): void {
    const count = this.droppedLines - this.reportedLines;
    if (count === 0 || this.waitingBytes >= MAX_WAITING_BYTES) return;
    this.reportedLines = this.droppedLines;
    this.onResumed(count);
  }
}
