/** An endless stream of pages. It reads the log until it has caught up, and then takes the node's live events. */
import { type Ledger } from '../../partitions/ledger';
import { remainingTimeoutMs, withoutDeadline, withTimeout } from '../deadline';
import { invalid } from '../errors';
import type { Lease } from '../limits/lease';
import { PageBuffer } from '../limits/page-buffer';
import { type EventMessage } from './event-content';
import { EventCursors } from './event-cursor';
import { EventQueue } from './event-queue';
import { type EventPage, type EventQuery, type ListContext, checkedRange, openLogs, readPage } from './list-events';
import { LiveEvents } from './live-events';
import { endsOf } from './merged-logs';

const PROGRESS_INTERVAL_MS = 1_000;
/** With many streams, each reports less often, so that the node sends at most 100 reports per second. */
const PROGRESS_MS_PER_STREAM = 10;

type Pages<End> = AsyncGenerator<EventPage, End, undefined>;

/**
 * Validates the start, and resolves to a function that follows the events from there. The first page has only the cursor
 * of the start, so that a reader can resume from `latest` without a gap. The pages end only by throwing.
 */
export async function watchEvents(
  ledger: Ledger,
  query: EventQuery,
  context: ListContext,
  lease: Lease | undefined,
): Promise<(signal: AbortSignal) => Pages<never>> {
  const { access, quotaOwner } = context;
  if (query.newestFirst)
    throw invalid('newest_first', 'START_INVALID', 'A stream is oldest first. Use a list instead.');
  const range = await withTimeout(checkedRange(ledger, query, context), remainingTimeoutMs(context.budget), 'read');
  return (signal) => {
    const budget = withoutDeadline(context.budget);
    const streamContext = { access, budget, quotaOwner, signal, lease, buffer: lease && new PageBuffer(lease, signal) };
    return new EventWatch(ledger, query, streamContext, range.starts).pages(range.ends);
  };
}

class EventWatch {
  private readonly cursors: EventCursors;
  private reported = { cursor: '', at: -Infinity };

  /** @param positions all wanted events before these have been sent */
  constructor(
    private readonly ledger: Ledger,
    private readonly query: EventQuery,
    private readonly context: ListContext & { readonly signal: AbortSignal; readonly lease: Lease | undefined },
    private positions: readonly number[],
  ) {
    this.cursors = new EventCursors(ledger);
  }

  async *pages(firstEnds: readonly number[]): Pages<never> {
    const next_cursor = this.cursors.ofAll(this.positions);
    yield* this.due({ events: [], next_cursor, has_more: this.isBefore(firstEnds) });
    for (let ends = firstEnds; ; ends = await endsOf(this.ledger, this.context.budget)) {
      const startedAt = performance.now();
      yield* this.fromLog(ends);
      // The first live reader decides where the shared read begins, so it must not be far behind.
      if (performance.now() - startedAt < PROGRESS_INTERVAL_MS) yield* this.live();
    }
  }

  private async *fromLog(ends: readonly number[]): Pages<void> {
    const { ledger, query, context } = this;
    if (!this.isBefore(ends)) return;
    const logs = await openLogs(ledger, { starts: this.positions, ends }, query, context);
    while (logs.hasMore) yield* this.due(await readPage(logs, this.cursors, query, context));
    this.positions = logs.positions;
    context.buffer?.release();
  }

  /** Ends when the reader has fallen behind. */
  private async *live(): Pages<void> {
    const { lease, signal } = this.context;
    signal.throwIfAborted();
    const queue = new EventQueue(this.query.filter, lease);
    const live = LiveEvents.join(this.ledger, queue, this.positions);
    const leave = (): void => {
      signal.removeEventListener('abort', leave);
      live.leave(queue);
      queue.close();
    };
    signal.addEventListener('abort', leave);
    try {
      yield* this.fromLog(live.positions);
      while (!queue.isClosed) {
        await queue.wait(Math.max(PROGRESS_INTERVAL_MS, live.readerCount * PROGRESS_MS_PER_STREAM));
        if (!queue.isClosed) yield* this.due(this.takePage(queue, live));
      }
      signal.throwIfAborted();
    } finally {
      leave();
    }
  }

  private takePage(queue: EventQueue, live: LiveEvents): EventPage {
    const { filter, pageSize } = this.query;
    const events: EventMessage[] = [];
    for (const { event, partition, positions } of queue.takePage(pageSize)) {
      // This reader may have been ahead of the shared read.
      if (positions[partition]! <= this.positions[partition]!) continue;
      this.advanceTo(positions);
      const selected = filter.select(event, this.context.access);
      if (selected) events.push({ ...selected, cursor: this.cursors.ofAll(this.positions) });
    }
    if (queue.isEmpty) this.advanceTo(live.positions);
    return { events, next_cursor: this.cursors.ofAll(this.positions), has_more: !queue.isEmpty };
  }

  /** Returns the page if it has events, or if it is time to report progress. */
  private due(page: EventPage): EventPage[] {
    this.context.signal.throwIfAborted();
    this.context.access.revalidate();
    const { cursor, at } = this.reported;
    const now = performance.now();
    if (page.events.length === 0 && (page.next_cursor === cursor || now - at < PROGRESS_INTERVAL_MS)) return [];
    this.reported = { cursor: page.next_cursor, at: now };
    return [page];
  }

  private advanceTo(positions: readonly number[]): void {
    this.positions = this.positions.map((position, partition) => Math.max(position, positions[partition]!));
  }

  private isBefore(ends: readonly number[]): boolean {
    return this.positions.some((position, partition) => position < ends[partition]!);
  }
}
