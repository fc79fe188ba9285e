/** Counts the records or events that a webhook has yet to deliver. */
import { NodeError } from '../../errors/node-error';
import { consumerOfWebhook } from '../../ledger/metadata/webhook-rules';
import { type Webhook } from '../../ledger/metadata/webhook-table';
import { meaningOf } from '../../ledger/records/record-roles';
import { type LogRecord } from '../../ledger/records/record-value';
import { waitAtMost, yieldToEventLoop } from '../../platform/waiting';
import { type Backend } from '../backend';
import { type Budget, remainingWorkMs, withoutDeadline } from '../deadline';
import { ApiError } from '../errors';
import { eventFeed } from '../events/event-feed';
import { EventFilter } from '../events/event-filter';
import { contentOf } from '../follow/record-content';
import { recordPages } from '../follow/record-feed';
import { type RecordFilter } from '../follow/record-filter';
import { storedFilterOf } from './webhook-settings';

const MAX_COUNTING_MS = 3_000;

export interface WebhookBacklog {
  /** The stored position is up to a second old, so this can include items that have just been accepted. */
  readonly count: number;
  /** False if the time ran out or some records could not be read. There may then be more than `count`. */
  readonly isComplete: boolean;
}

/**
 * A webhook does not send a replayed request, because it changed nothing and a receiver could mistake it for a second
 * payment. Nor does it send a record that a split reserved and did not use, or one that concerns only the cluster.
 */
export function isDelivered(content: LogRecord | undefined, timestamp: number): boolean {
  if (!content?.outcome) return true;
  const { result, tag } = meaningOf(content.command?.kind ?? '', content.outcome, timestamp);
  return result !== undefined && tag !== 'retry' && tag !== 'unused';
}

/** Uses at most a third of the remaining time. */
export async function countBacklog(node: Backend, webhook: Webhook, budget: Budget): Promise<WebhookBacklog> {
  const stop = new AbortController();
  let [count, completed] = [0, 0];
  const offsets = node.ledger.reader.catalog.consumer(consumerOfWebhook(webhook.name), '')?.offsets;
  const scans = Array.from({ length: node.ledger.partitionCount }, async (_, partition) => {
    try {
      const from = offsets?.[partition] ?? 0;
      const to = await node.streams.group(partition).leaderOffset(remainingWorkMs(budget));
      for await (const step of backlogSteps(
        node,
        storedFilterOf(webhook),
        { partition, from, to },
        budget,
        stop.signal,
      ))
        count += step.count;
      completed++;
    } catch (error) {
      // A webhook must be deletable while its records are lost or unreachable. The result says that some are uncounted.
      if (!stop.signal.aborted && !(error instanceof NodeError || error instanceof ApiError)) throw error;
    }
  });
  try {
    await waitAtMost(Promise.all(scans), Math.min(MAX_COUNTING_MS, remainingWorkMs(budget) / 3));
  } finally {
    stop.abort();
  }
  return { count, isComplete: completed === scans.length };
}

export interface BacklogStep {
  /** Number of records or events that would be delivered. */
  readonly count: number;
  /** Time of the first of them, in microseconds since the Unix epoch. */
  readonly firstTime: number | undefined;
  readonly nextOffset: number;
}

/** Steps through a partition of the ledger, at least up to the offset `to`. */
export async function* backlogSteps(
  { ledger, streams }: Backend,
  filter: RecordFilter | EventFilter | undefined,
  { partition, from, to }: { readonly partition: number; readonly from: number; readonly to: number },
  budget: Budget,
  signal: AbortSignal,
): AsyncGenerator<BacklogStep, void, undefined> {
  if (from >= to) return;
  // The signal ends the feed, well before the deadline.
  const options = { port: streams.group(partition), budget: () => withoutDeadline(budget), signal };
  if (filter instanceof EventFilter) {
    for await (const { events, record } of eventFeed(ledger, { partition, nextOffset: from }, filter, options)) {
      const nextOffset = record.offset + 1;
      yield { count: events.length, firstTime: events.length > 0 ? record.timestamp : undefined, nextOffset };
      if (nextOffset >= to) return;
    }
  } else {
    const feedOptions = { ...options, filter, source: { ledger, partition }, progressIntervalMs: 0 };
    for await (const { records, nextOffset } of recordPages(from, feedOptions)) {
      const delivered = records.filter((record) => isDelivered(contentOf(record), record.timestamp));
      yield { count: delivered.length, firstTime: delivered[0]?.timestamp, nextOffset };
      if (nextOffset >= to) return;
      await yieldToEventLoop();
    }
  }
}
