import { ChangeSignal } from '../platform/change-signal';
import { type BodyLimit } from './body-limit';
import { type WebhookEvent } from './webhook-event';

/** The window holds enough events to fill every request this many times, within the next two limits. */
const READ_AHEAD_FACTOR = 4;
const MAX_WINDOW_EVENTS = 10_000;
const MAX_WINDOW_BYTES = 8 * 1024 * 1024;
const WAIT_SLICE_MS = 60_000;

interface Entry {
  readonly event: WebhookEvent;
  readonly bytes: number;
  /** The offset to resume from once this entry and all earlier ones are done. */
  next: number;
  state: 'waiting' | 'sending' | 'done';
}

/** Only a request of several events ends as `too large`. A request that was `stopped` has aborted the window's signal. */
export type SendResult = 'accepted' | 'too large' | 'stopped';

interface WindowOptions {
  readonly batchSize: number;
  readonly concurrency: number;
  readonly bodyLimit: BodyLimit;
  /** Never rejects. */
  readonly send: (events: readonly WebhookEvent[]) => Promise<SendResult>;
  readonly onProgress: (nextOffset: number) => void;
  readonly signal: AbortSignal;
}

/**
 * Groups the events of one partition into requests. An event is sent only if all earlier events of its payers have been
 * accepted or precede it in the same request. The position passes only accepted events, so a new leader loses none.
 */
export class RequestWindow {
  private readonly entries: Entry[] = [];
  private bytes = 0;
  private readonly requests = new Set<Promise<void>>();
  private isScheduled = false;
  private readonly progressed = new ChangeSignal();

  constructor(private readonly options: WindowOptions) {}

  /** Adds an event, or only progress. Resolves when the window has room for more. */
  async add(event: WebhookEvent | undefined, next: number): Promise<void> {
    const { batchSize, concurrency, onProgress } = this.options;
    const last = this.entries.at(-1);
    if (!event) {
      if (last) last.next = next;
      else onProgress(next);
      return;
    }
    const bytes = Buffer.byteLength(event.body);
    this.entries.push({ event, bytes, next, state: 'waiting' });
    this.bytes += bytes;
    this.schedule();
    const capacity = Math.min(MAX_WINDOW_EVENTS, READ_AHEAD_FACTOR * batchSize * concurrency);
    await this.waitWhile(() => this.entries.length >= capacity || this.bytes >= MAX_WINDOW_BYTES);
  }

  /** Resolves when all events have been accepted, or when the requests have ended after an abort. */
  async drain(): Promise<void> {
    await this.waitWhile(() => this.entries.length > 0);
    await Promise.all(this.requests);
  }

  /** Whether the receiver has accepted all events before this one. */
  isOldest(event: WebhookEvent): boolean {
    return this.entries[0]?.event === event;
  }

  private async waitWhile(condition: () => boolean): Promise<void> {
    const { signal } = this.options;
    while (condition() && !signal.aborted) await this.progressed.next(WAIT_SLICE_MS, signal);
  }

  /** Events that are read in the same turn of the event loop can share a request. */
  private schedule(): void {
    if (this.isScheduled) return;
    this.isScheduled = true;
    setImmediate(() => {
      this.isScheduled = false;
      this.startRequests();
    });
  }

  private startRequests(): void {
    const { concurrency, send, signal } = this.options;
    while (this.requests.size < concurrency && !signal.aborted) {
      const batch = this.nextBatch();
      if (batch.length === 0) return;
      for (const entry of batch) entry.state = 'sending';
      const request = send(batch.map(({ event }) => event)).then((result) => {
        this.requests.delete(request);
        if (result === 'accepted') this.finish(batch);
        else if (result === 'too large') this.split(batch);
      });
      this.requests.add(request);
    }
  }

  private nextBatch(): Entry[] {
    const batch: Entry[] = [];
    const blocked = new Set<string>();
    const maxBytes = this.options.bodyLimit.bytes;
    let bytes = 0;
    for (const entry of this.entries) {
      if (entry.state === 'done') continue;
      const { payers } = entry.event;
      const isFree = payers.length === 0 ? blocked.size === 0 : !payers.some((payer) => blocked.has(payer));
      if (entry.state === 'waiting' && isFree) {
        bytes += entry.bytes;
        if (batch.length > 0 && bytes > maxBytes) break;
        if (batch.push(entry) === this.options.batchSize) break;
      } else if (payers.length === 0) break;
      else for (const payer of payers) blocked.add(payer);
    }
    return batch;
  }

  /** The lower limit groups the events into smaller batches. */
  private split(batch: readonly Entry[]): void {
    this.options.bodyLimit.refused(bytesOf(batch));
    for (const entry of batch) entry.state = 'waiting';
    this.startRequests();
  }

  private finish(batch: readonly Entry[]): void {
    this.options.bodyLimit.accepted(bytesOf(batch));
    for (const entry of batch) entry.state = 'done';
    const firstOpen = this.entries.findIndex(({ state }) => state !== 'done');
    const passed = this.entries.splice(0, firstOpen < 0 ? this.entries.length : firstOpen);
    this.bytes -= bytesOf(passed);
    if (passed.length > 0) this.options.onProgress(passed.at(-1)!.next);
    this.progressed.notify();
    this.startRequests();
  }
}

function bytesOf(entries: readonly Entry[]): number {
  return entries.reduce((sum, { bytes }) => sum + bytes, 0);
}
