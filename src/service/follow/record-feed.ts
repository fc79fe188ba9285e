/**
 * Follows the log from a given offset, for both APIs. The feed reads at most one page ahead of the reader, optionally
 * filters the records, and sends progress messages between records.
 */
import { remainingTimeoutMs, type StepBudget, withTimeout } from '../deadline';
import { NearbyRecords } from '../events/nearby-records';
import { type Lease } from '../limits/lease';
import { PageBuffer } from '../limits/page-buffer';
import { offsetOutOfRange, requireStartInLog } from '../streams/log-range';
import { type GroupPort, type LogRecordView, type RecordPage } from '../../group/node-port';
import { type AnswerOf, queryOf } from '../../group/queries/state-queries';
import { type Ledger } from '../../partitions/ledger';
import { asWholeRequests } from './crossing-requests';
import { waitForRecord } from './wait-for-record';
import { type Timeouts, systemTimeouts } from '../../platform/timers';
import { type RecordFilter } from './record-filter';

/** Bytes of records to read at a time. */
const PAGE_BYTES = 1024 * 1024;
/** Minimum time between two progress messages of a filtered stream, in milliseconds. */
const PROGRESS_INTERVAL_MS = 1000;

/** A record, or a progress message: everything before `nextOffset` has been scanned. */
export interface FeedItem {
  readonly record: LogRecordView | undefined;
  readonly nextOffset: number;
}

/** A page of consecutive records. A page without records serves as a progress message. */
export interface FeedPage {
  readonly records: readonly LogRecordView[];
  readonly nextOffset: number;
}

export interface FeedOptions {
  readonly port: GroupPort;
  readonly filter: RecordFilter | undefined;
  /** For a filter on the default stream: the ledger, and the number of the port's partition. */
  readonly source?: { readonly ledger: Ledger; readonly partition: number } | undefined;
  /** Returns the time budget for reading one page. */
  readonly budget: () => StepBudget;
  /** Aborted when the reader disconnects or the server closes. The feed then throws. */
  readonly signal: AbortSignal;
  readonly time?: Timeouts;
  /** Minimum time between two progress messages. The default is one second. */
  readonly progressIntervalMs?: number;
  /** The call's lease, which charges the memory of the pages to the caller's quota. */
  readonly lease?: Lease | undefined;
}

/**
 * Yields records indefinitely, and ends only by throwing. Throws OUT_OF_RANGE if the offset is outside of the log, and
 * passes on any error from the node.
 */
export async function* recordFeed(from: number, options: FeedOptions): AsyncGenerator<FeedItem, void, undefined> {
  for await (const { records, nextOffset } of recordPages(from, options)) {
    if (records.length === 0) yield { record: undefined, nextOffset };
    for (const record of records) {
      options.signal.throwIfAborted();
      yield { record, nextOffset: record.offset + 1 };
    }
  }
}

/** Like `recordFeed`, but yields the records of each page together. */
export async function* recordPages(from: number, options: FeedOptions): AsyncGenerator<FeedPage, never, undefined> {
  const { port, filter, signal, time = systemTimeouts } = options;
  const progress = new ProgressReporter(from, time, options.progressIntervalMs ?? PROGRESS_INTERVAL_MS);
  const buffer = options.lease && new PageBuffer(options.lease, signal);
  let next = from;
  for (;;) {
    signal.throwIfAborted();
    const page = await (buffer?.next(PAGE_BYTES, (bytes) => readPage(options, next, bytes)) ?? readPage(options, next));
    if (page.records.length === 0) {
      if (next < page.firstOffset) throw offsetOutOfRange(next, page);
      if (next > page.nextOffset) await requireStartInLog(port, next, options.budget());
      if (progress.isDue(next)) yield progress.report(next);
      const dueInMs = progress.dueInMs(next);
      if (dueInMs === undefined) await port.waitForOffset(next, signal);
      else await waitForRecord(port, next, dueInMs, signal, time);
      continue;
    }
    if (filter) await waitUntilApplied(port, page.records, signal);
    const records = filter ? await deliveredRecords(page.records, filter, options) : page.records;
    signal.throwIfAborted();
    const last = records.at(-1);
    if (last) yield progress.report(last.offset + 1, records);
    next = page.records.at(-1)!.offset + 1;
    if (progress.isDue(next)) yield progress.report(next);
  }
}

/** Tracks the last offset that was reported to the reader. */
class ProgressReporter {
  private reportedOffset: number;
  private reportedAt = -Infinity;

  constructor(
    from: number,
    private readonly time: Timeouts,
    private readonly intervalMs: number,
  ) {
    this.reportedOffset = from;
  }

  /** Whether a progress message is due, even though there is no record to send. */
  isDue(next: number): boolean {
    return next > this.reportedOffset && this.time.now() >= this.reportedAt + this.intervalMs;
  }

  /** Returns the milliseconds until the next progress message, or undefined if the reader is up to date. */
  dueInMs(next: number): number | undefined {
    return next > this.reportedOffset ? Math.max(1, this.reportedAt + this.intervalMs - this.time.now()) : undefined;
  }

  report(next: number, records: readonly LogRecordView[] = []): FeedPage {
    this.reportedOffset = next;
    this.reportedAt = this.time.now();
    return { records, nextOffset: next };
  }
}

/**
 * Waits until this node has applied the page's records. A page fetched from a peer may be ahead of this node's state.
 * Without the wait, the state could lack accounts that the filter needs.
 */
async function waitUntilApplied(
  port: GroupPort,
  records: readonly LogRecordView[],
  signal: AbortSignal,
): Promise<void> {
  const last = records.at(-1)!.offset;
  if (port.position().offset < last) await port.waitForOffset(last, signal);
}

async function deliveredRecords(
  records: readonly LogRecordView[],
  filter: RecordFilter,
  options: FeedOptions,
): Promise<readonly LogRecordView[]> {
  const matching = await matchingRecords(records, filter, options);
  const { source, budget } = options;
  if (!source || source.ledger.partitionCount === 1 || !filter.selectsRequests) return matching;
  return asWholeRequests(matching, new NearbyRecords(source.ledger, source.partition, records, budget()), filter);
}

/**
 * Returns the records that match the filter. If the partition is on other nodes, the filter's accounts are looked up in
 * a replica of that partition.
 */
async function matchingRecords(
  records: readonly LogRecordView[],
  filter: RecordFilter,
  { port, budget }: FeedOptions,
): Promise<readonly LogRecordView[]> {
  const queries = filter.unresolvedNames.map((name) => queryOf('account', name));
  if (queries.length === 0 || !port.withReplica) return records.filter((record) => filter.matches(record, port.reader));
  const script = { queries, steps: [], withBalances: false };
  const { answers } = await port.withReplica(budget().stepMs, (call, timeoutMs) => call('ask', [script], timeoutMs));
  const account = (name: string): AnswerOf<'account'> => answers.get(queryOf('account', name)) as AnswerOf<'account'>;
  return records.filter((record) => filter.matches(record, { account }));
}

function readPage({ port, budget }: FeedOptions, from: number, maxBytes = PAGE_BYTES): Promise<RecordPage> {
  const step = budget();
  return withTimeout(port.readRecords(from, maxBytes, step.stepMs), remainingTimeoutMs(step), 'read');
}
