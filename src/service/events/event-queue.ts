import { ChangeSignal } from '../../platform/change-signal';
import { BufferShare, type Lease } from '../limits/lease';
import { type EventFilter } from './event-filter';
import { MAX_PAGE_BYTES, type MergedEvent } from './merged-logs';

const MAX_QUEUED_BYTES = 4 * MAX_PAGE_BYTES;

/** The live events that one stream has not sent yet. They count against its caller's buffer. */
export class EventQueue {
  /** Set once the queue has dropped its events. The stream must then continue from the log. */
  isClosed = false;
  private events: MergedEvent[] = [];
  private bytes = 0;
  private failure: Error | undefined;
  private readonly changed = new ChangeSignal();

  constructor(
    readonly filter: EventFilter,
    private readonly lease: Lease | undefined,
  ) {}

  get isEmpty(): boolean {
    return this.events.length === 0;
  }

  /** Closes the queue and returns false if the reader is too slow. */
  push(event: MergedEvent): boolean {
    if (this.bytes >= MAX_QUEUED_BYTES || this.lease?.fullBuffer(BufferShare.FULL_PAGE)) this.close();
    if (this.isClosed) return false;
    this.events.push(event);
    this.bytes += event.bytes;
    this.lease?.claim(event.bytes);
    this.changed.notify();
    return true;
  }

  /** Resolves when there is something to do, or after the timeout. Throws the failure after the last event. */
  async wait(timeoutMs: number): Promise<void> {
    if (this.isEmpty && !this.isClosed && !this.failure) await this.changed.next(timeoutMs);
    if (this.isEmpty && this.failure) throw this.failure;
  }

  takePage(pageSize: number): MergedEvent[] {
    let [count, bytes] = [0, 0];
    while (count < Math.min(pageSize, this.events.length) && bytes < MAX_PAGE_BYTES)
      bytes += this.events[count++]!.bytes;
    this.release(bytes);
    return this.events.splice(0, count);
  }

  fail(error: Error): void {
    this.failure = error;
    this.changed.notify();
  }

  close(): void {
    this.isClosed = true;
    this.events = [];
    this.release(this.bytes);
    this.changed.notify();
  }

  private release(bytes: number): void {
    this.bytes -= bytes;
    if (bytes > 0) this.lease?.release(bytes);
  }
}
