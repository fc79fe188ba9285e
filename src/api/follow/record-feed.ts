/**
 * Follows the log from a given offset, for both APIs. The feed reads at most one page ahead of the reader, optionally
 * filters the records, and sends progress messages between them.
 */
import { type Budget, within } from '../deadline';
import { type Lease } from '../limits/lease';
import { PageBuffer } from '../limits/page-buffer';
import { outsideLog } from '../log-range';
import { type GroupPort, type LogRecordView, type RecordPage } from '../../group/node-port';
import { arrivalWithin, type FeedTime, systemTime } from './arrival';
import { type RecordFilter } from './record-filter';

/** Bytes of records to read at a time. */
const PAGE_BYTES = 1024 * 1024;
/** Minimum time between two progress messages of a filtered stream, in milliseconds. */
const PROGRESS_MS = 1000;

/** A record, or a progress message: everything before `nextOffset` has been scanned. */
export interface FeedItem {
  readonly record: LogRecordView | undefined;
  readonly nextOffset: number;
}

export interface FeedOptions {
  readonly port: GroupPort;
  readonly filter: RecordFilter | undefined;
  /** Returns the time budget for reading one page. */
  readonly budget: () => Budget;
  /** Aborted when the reader disconnects or the server closes, which makes the feed throw. */
  readonly signal: AbortSignal;
  readonly time?: FeedTime;
  /** The lease of the call, against which the memory of the pages is counted. */
  readonly lease?: Lease | undefined;
}

/**
 * Yields records indefinitely. It ends by throwing OUT_OF_RANGE if the offset is no longer retained, or any error of
 * the node.
 */
export async function* recordFeed(from: number, options: FeedOptions): AsyncGenerator<FeedItem, never, undefined> {
  const { port, filter, signal, time = systemTime } = options;
  const progress = new Progress(from, time);
  const buffer = options.lease && new PageBuffer(options.lease, signal);
  let next = from;
  for (;;) {
    signal.throwIfAborted();
    const page = await (buffer?.next(PAGE_BYTES, (bytes) => readPage(options, next, bytes)) ?? readPage(options, next));
    if (page.records.length === 0) {
      if (next < page.firstOffset) throw outsideLog(next, page);
      if (progress.isDue(next)) yield progress.reach(next);
      const dueIn = progress.dueIn(next);
      if (dueIn === undefined) await port.waitForOffset(next, signal);
      else await arrivalWithin(port, next, dueIn, signal, time);
      continue;
    }
    if (filter) await untilApplied(port, page.records, signal);
    for (const record of page.records) {
      signal.throwIfAborted();
      next = record.offset + 1;
      if (filter && !filter.matches(record, port.ledger)) continue;
      yield { record, nextOffset: progress.reach(next).nextOffset };
    }
    if (progress.isDue(next)) yield progress.reach(next);
  }
}

/** Tracks the last offset that was reported to the reader. */
class Progress {
  private told: number;
  private toldAt = -Infinity;

  constructor(
    from: number,
    private readonly time: FeedTime,
  ) {
    this.told = from;
  }

  /** Whether a progress message is due, even though there is no record to send. */
  isDue(next: number): boolean {
    return next > this.told && this.time.now() >= this.toldAt + PROGRESS_MS;
  }

  /** Returns the milliseconds until the next progress message, or undefined if the reader is up to date. */
  dueIn(next: number): number | undefined {
    return next > this.told ? Math.max(1, this.toldAt + PROGRESS_MS - this.time.now()) : undefined;
  }

  reach(next: number): FeedItem {
    this.told = next;
    this.toldAt = this.time.now();
    return { record: undefined, nextOffset: next };
  }
}

/**
 * A page fetched from a peer may be ahead of this node's state, which then lacks the accounts that the filter needs.
 */
async function untilApplied(port: GroupPort, records: readonly LogRecordView[], signal: AbortSignal): Promise<void> {
  const last = records.at(-1)!.offset;
  if (port.position().offset < last) await port.waitForOffset(last, signal);
}

function readPage({ port, budget }: FeedOptions, from: number, maxBytes = PAGE_BYTES): Promise<RecordPage> {
  const { workMs, patienceMs } = budget();
  return within(port.readRecords(from, maxBytes, workMs), patienceMs, 'read');
}
