/** The events of all partitions, merged by the times of their records: as one page, or as an endless stream of pages. */
import { type LogRecordView, type RecordPage } from '../../group/node-port';
import { type Ledger } from '../../partitions/ledger';
import { asError } from '../../platform/error-text';
import { raceAbort } from '../../platform/waiting';
import { type EventsResponse, type Int64 } from '../../proto/ledger-v1';
import { type CallContext } from '../call-context';
import { type Budget, withTimeout } from '../deadline';
import { confirmEvents } from '../ledger/require-rules';
import type { Lease } from '../limits/lease';
import { PageBuffer } from '../limits/page-buffer';
import { EventCursors, offsetOf, positionOf } from './event-cursor';
import { type EventFilter, readablePart } from './event-filter';
import { type EventStart, eventsNotRetained, startPositions } from './event-start';
import { readCommitted } from './nearby-records';
import { type EventMessage, PageEvents } from './page-events';

/** Bytes of records that are read ahead, in all partitions together. */
const READ_AHEAD_BYTES = 256 * 1024;
/** A page ends once its events have about this size. */
const MAX_PAGE_BYTES = 1024 * 1024;
/** An estimate for a transfer or an account, without its labels and metadata. */
const ITEM_BYTES = 600;
/** A page ends after this time even if the filter has matched nothing. Clients give up on a node after 2.5 seconds. */
const MAX_SCAN_MS = 1_500;
/** Even a busy node scans this many records, so that it does not spend its time on reading the same pages again. */
const MIN_SCANNED_RECORDS = 32;
const PROGRESS_INTERVAL_MS = 1_000;

export interface EventQuery extends EventStart {
  readonly filter: EventFilter;
  readonly pageSize: number;
}

export type EventPage = EventsResponse<Int64>;

interface ListContext extends Pick<CallContext, 'access' | 'budget'> {
  readonly buffer?: PageBuffer | undefined;
}

/** Rejects with OFFSET_NOT_RETAINED if retention has dropped records that follow the cursor. */
export async function listEvents(ledger: Ledger, query: EventQuery, context: ListContext): Promise<EventPage> {
  const { access, budget } = context;
  access.markAuthorized();
  const read = async (): Promise<EventPage> => {
    const startedAt = performance.now();
    await budget.memory?.reserveLogRead();
    return (await MergedLogs.open(ledger, query, context)).nextPage(query, startedAt);
  };
  return withTimeout(read(), budget.timeoutMs, 'read');
}

/**
 * Validates the start, and resolves to a function that follows the events from there. The first page has only the cursor
 * of the start, so that a reader can resume from `latest` without a gap. The pages end only by throwing.
 */
export async function watchEvents(
  ledger: Ledger,
  query: EventQuery,
  { access, budget }: ListContext,
  lease: Lease | undefined,
): Promise<(signal: AbortSignal) => AsyncGenerator<EventPage, never, undefined>> {
  const start = await listEvents(ledger, { ...query, pageSize: 0 }, { access, budget });
  return async function* (signal) {
    const context = { access, budget, buffer: lease && new PageBuffer(lease, signal) };
    yield start;
    const logs = await MergedLogs.open(ledger, { after: start.next_cursor }, context);
    for (let reportedAt = performance.now(); ;) {
      const page = await logs.nextPage(query);
      signal.throwIfAborted();
      access.revalidate();
      if (page.events.length > 0 || performance.now() - reportedAt >= PROGRESS_INTERVAL_MS) {
        yield page;
        reportedAt = performance.now();
      }
      if (!page.has_more) await logs.waitForMore(signal);
    }
  };
}

class MergedLogs {
  private pages: PageEvents[] = [];
  private readonly cursors: EventCursors;

  private constructor(
    private readonly ledger: Ledger,
    private readonly context: ListContext,
    private readonly positions: number[],
    private ends: readonly number[],
  ) {
    this.cursors = new EventCursors(ledger);
  }

  static async open(ledger: Ledger, start: EventStart, context: ListContext): Promise<MergedLogs> {
    const { budget } = context;
    const ends = await endsOf(ledger, budget);
    await confirmEvents(ledger, budget);
    return new MergedLogs(ledger, context, await startPositions(ledger, start, ends, budget), ends);
  }

  async nextPage({ filter, pageSize }: EventQuery, startedAt = performance.now()): Promise<EventPage> {
    const { access, budget } = this.context;
    const events: EventMessage[] = [];
    let partition = await this.oldest();
    const deadline = startedAt + Math.min(MAX_SCAN_MS, budget.workMs / 2);
    for (
      let bytes = 0, scanned = 0;
      partition !== undefined && events.length < pageSize && bytes < MAX_PAGE_BYTES;
      partition = await this.oldest()
    ) {
      if (scanned++ >= MIN_SCANNED_RECORDS && performance.now() > deadline) break;
      const event = await this.takeEvent(partition);
      // The filter runs again on the readable part, so that it cannot reveal who else took part in a transaction.
      const readable = event && filter.matches(event) && readablePart(event, access.grants);
      if (!readable || !filter.matches(readable)) continue;
      events.push({ ...readable, cursor: this.cursors.ofAll(this.positions) });
      bytes += sizeOf(readable);
    }
    return { events, next_cursor: this.cursors.ofAll(this.positions), has_more: partition !== undefined };
  }

  async waitForMore(signal: AbortSignal): Promise<void> {
    const { ledger, context } = this;
    this.pages = [];
    context.buffer?.release();
    // Each wait has its own signal, because Node.js warns about a signal with many listeners.
    const waits = this.positions.map(() => new AbortController());
    try {
      const arrivals = this.positions.map((position, partition) =>
        ledger.partition(partition).waitForOffset(offsetOf(position), waits[partition]!.signal),
      );
      await raceAbort(Promise.race(arrivals), signal, () => asError(signal.reason));
    } finally {
      for (const wait of waits) wait.abort();
    }
    // Otherwise the order would depend on which of this node's replicas is ahead.
    this.ends = await endsOf(ledger, context.budget);
  }

  /** Advances past the next event of the partition's current record, or past the record if it has no more. */
  private async takeEvent(partition: number): Promise<EventMessage | undefined> {
    const position = this.positions[partition]!;
    const offset = offsetOf(position);
    const placed = (await this.pages[partition]!.eventsAt(offset)).find(({ next }) => next > position);
    this.positions[partition] = placed?.next ?? positionOf(offset + 1);
    return placed?.event;
  }

  /** Resolves to the partition with the oldest unread record, or to undefined if all have been read to their ends. */
  private async oldest(): Promise<number | undefined> {
    if (this.positions.every((position, partition) => position >= this.ends[partition]!)) return undefined;
    let [oldest, oldestTime] = [0, Infinity];
    for (const [partition, position] of this.positions.entries()) {
      if (position >= this.ends[partition]!) continue;
      const offset = offsetOf(position);
      const { timestamp } = this.pages[partition]?.recordAt(offset) ?? (await this.readPage(partition, offset));
      if (timestamp < oldestTime) [oldest, oldestTime] = [partition, timestamp];
    }
    return oldest;
  }

  /** Resolves to the first record of the new page. */
  private async readPage(partition: number, offset: number): Promise<LogRecordView> {
    const { ledger } = this;
    const { buffer, budget } = this.context;
    const maxBytes = Math.ceil(READ_AHEAD_BYTES / ledger.partitionCount);
    const read = (bytes: number): Promise<RecordPage> =>
      readCommitted(ledger.partition(partition), offset, Math.min(bytes, maxBytes), budget.workMs);
    const { records } = await (buffer?.next(maxBytes, read) ?? read(maxBytes));
    if (!records[0]) throw eventsNotRetained(partition);
    this.pages[partition] = new PageEvents(ledger, partition, records, budget.workMs);
    return records[0];
  }
}

function endsOf(ledger: Ledger, { workMs }: Budget): Promise<number[]> {
  return Promise.all(
    Array.from({ length: ledger.partitionCount }, async (_, partition) =>
      positionOf(await ledger.partition(partition).leaderOffset(workMs)),
    ),
  );
}

function sizeOf({ transfer, transaction, account }: EventMessage): number {
  let bytes = 0;
  for (const item of transaction?.transfers ?? [transfer ?? account]) {
    bytes += ITEM_BYTES + (item?.metadata?.length ?? 0);
    for (const { key, value } of item?.labels ?? []) bytes += key.length + value.length;
  }
  return bytes;
}
