/** Finds out how long the oldest record that a named consumer or a webhook has not processed has been waiting. */
import { DEFAULT_LIMITS } from '../../group/limits';
import { type ConsumerPositions, firstUnprocessed } from '../../ledger/metadata/position-table';
import { consumerOfWebhook, isConsumerOfWebhook } from '../../ledger/metadata/webhook-rules';
import { systemClock } from '../../platform/environment';
import { waitAtMost } from '../../platform/waiting';
import { type Backend } from '../backend';
import { type Budget, remainingWorkMs, withinBudget } from '../deadline';
import { ApiError } from '../errors';
import { EventFilter } from '../events/event-filter';
import { type RecordFilter } from '../follow/record-filter';
import { backlogSteps } from './webhook-backlog';
import { storedFilterOf } from './webhook-settings';

const MAX_SEARCH_MS = 2_000;
const FILTER_NAMES = { types: 'filter.event_types', accounts: 'filter.accounts', ledgers: 'filter.ledgers' };

/** One partition of a stream, with the range of its log. */
export interface PartitionRange {
  readonly partition: number;
  readonly group: number;
  readonly firstOffset: number;
  readonly nextOffset: number;
}

/** The records that a consumer would be sent. `source` is the stored value, which a change replaces. */
interface Selection {
  readonly source: object;
  readonly newFilter: () => RecordFilter | EventFilter | undefined;
}

/** No record from `from` up to `to` is selected. If `time` is set, the next selected record has that time. */
interface Search {
  readonly source: object;
  readonly from: number;
  to: number;
  time: number | undefined;
}

/** The last search in each partition, so that the records behind a stopped consumer are searched only once. */
const searches = new WeakMap<ConsumerPositions, Map<number, Search>>();

/**
 * Resolves to the age in milliseconds, or to 0 if nothing waits. Records that the consumer's filter leaves out do not
 * count. If there are too many of them for one call, the result is 0, and the next call continues the search. If
 * retention has deleted the oldest record, the oldest retained one counts. The partition may be on other nodes.
 * @param stream empty for the default stream
 */
export async function unprocessedAgeMs(
  node: Backend,
  { consumer, stream }: { readonly consumer: string; readonly stream: string },
  range: PartitionRange,
  budget: Budget,
): Promise<number> {
  const { partition, group, firstOffset, nextOffset } = range;
  const positions = node.ledger.reader.catalog.consumer(consumer, stream);
  if (!positions) return 0;
  const from = Math.max(firstOffset, firstUnprocessed(positions, partition, firstOffset));
  if (from >= nextOffset) return 0;
  const selection = selectionOf(node, positions);
  if (selection) {
    const search = searchFrom(positions, partition, from, selection);
    if (search.time === undefined) await continueSearch(node, search, selection, range, budget);
    return ageMsOf(search.time);
  }
  const page = node.streams.group(group).readRecords(from, 1, remainingWorkMs(budget));
  return ageMsOf((await withinBudget(page, budget, 'read')).records[0]?.timestamp);
}

function ageMsOf(time: number | undefined): number {
  return time === undefined ? 0 : Math.max(0, Math.floor((systemClock.wallMicros() - time) / 1_000));
}

/** Returns undefined if the consumer is sent every record. */
function selectionOf({ ledger }: Backend, { consumer, filter }: ConsumerPositions): Selection | undefined {
  if (isConsumerOfWebhook(consumer)) {
    const webhook = ledger.reader.catalog.webhooks().find(({ name }) => consumerOfWebhook(name) === consumer);
    return webhook && { source: webhook.filter, newFilter: () => storedFilterOf(webhook) };
  }
  if (!filter?.events) return undefined;
  const criteria = { ...filter, types: filter.eventTypes };
  return { source: filter, newFilter: () => new EventFilter(criteria, FILTER_NAMES, DEFAULT_LIMITS) };
}

function searchFrom(positions: ConsumerPositions, partition: number, from: number, { source }: Selection): Search {
  const ofConsumer = searches.get(positions) ?? new Map<number, Search>();
  const last = ofConsumer.get(partition);
  if (last?.source === source && last.from <= from && from <= last.to) return last;
  const search = { source, from, to: from, time: undefined };
  searches.set(positions, ofConsumer.set(partition, search));
  return search;
}

/** Uses at most a third of the remaining time. */
async function continueSearch(
  node: Backend,
  search: Search,
  { newFilter }: Selection,
  { partition, nextOffset }: PartitionRange,
  budget: Budget,
): Promise<void> {
  const stop = new AbortController();
  const run = async (): Promise<void> => {
    const span = { partition, from: search.to, to: nextOffset };
    try {
      for await (const step of backlogSteps(node, newFilter(), span, budget, stop.signal)) {
        search.time ??= step.firstTime;
        if (search.time !== undefined) return;
        search.to = Math.max(search.to, step.nextOffset);
      }
    } catch (error) {
      // If retention has overtaken the search, the next one begins at the first retained record.
      if (!stop.signal.aborted && !(error instanceof ApiError && error.reason === 'OFFSET_NOT_RETAINED')) throw error;
    }
  };
  await waitAtMost(run(), Math.min(MAX_SEARCH_MS, remainingWorkMs(budget) / 3)).finally(() => stop.abort());
}
