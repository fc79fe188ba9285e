/** Checks of named consumers and webhooks. Each problem is reported only by the leader of the group concerned. */
import type { GroupRuntime } from '../../group/group-runtime';
import { type ConsumerPositions, firstUnprocessed } from '../../ledger/metadata/position-table';
import { consumerOfWebhook, PAUSED_IN_COPY } from '../../ledger/metadata/webhook-rules';
import { type Webhook, WebhookState } from '../../ledger/metadata/webhook-table';
import { firstSafeOffset, UNREAD_RETENTION_FACTOR } from '../../raft/replica/unread-log';
import { skipLostRecordsAdvice } from '../../service/streams/lost-records';
import { PAUSED_BY_OPERATOR } from '../../service/streams/webhooks';
import { partitionName } from '../../ledger/metadata/partition-names';
import type { LagTrend } from '../../webhooks/lag-trend';
import type { WaitingRecord } from '../consumer-watch';
import type { Finding } from './finding';

const DEFAULT_MAX_AGE_MS = 300_000;

/** @param first group 0 */
export function* checkWebhooks(first: GroupRuntime, lagTrends?: ReadonlyMap<string, LagTrend>): Iterable<Finding> {
  const { catalog } = first.machine.reader;
  for (const { name, state, reason } of first.replica.isLeader ? catalog.webhooks() : []) {
    const growth = state === WebhookState.ACTIVE ? lagTrends?.get(name)?.growth : undefined;
    if (growth) {
      yield {
        cause: 'webhook_behind',
        node: '',
        message: `The lag of the webhook "${name}" keeps growing, from ${growth.from} to ${growth.to} records within a minute.`,
        advice: `Make the receiver faster, or run "ledger webhook update ${name}" with --batch-size or --concurrency.`,
      };
    }
    if (state === WebhookState.ACTIVE || reason === PAUSED_BY_OPERATOR || reason === PAUSED_IN_COPY) continue;
    const word = state === WebhookState.PAUSED ? 'paused' : 'failing';
    yield {
      cause: `webhook_${word}`,
      node: '',
      message: `The webhook "${name}" is ${word}: ${reason}`,
      advice:
        word === 'paused'
          ? `Remove that cause, and run "ledger webhook resume ${name}".`
          : 'Repair the receiver, or give the webhook another URL with "ledger webhook update". The delivery is being retried.',
    };
  }
}

/**
 * Reports the unprocessed records that retention has deleted, or is about to delete.
 * @param groups the groups on this node, beginning with group 0
 * @param isArchived whether readers get deleted records from the archive
 */
export function* checkUnreadRecords(groups: readonly GroupRuntime[], isArchived: boolean): Iterable<Finding> {
  const { catalog } = groups[0]!.machine.reader;
  for (const group of groups.filter(({ replica }) => replica.isLeader)) {
    const { stream, partition } = catalog.group(group.id) ?? { stream: '', partition: group.id };
    const consumers = catalog.consumers(stream);
    if (consumers.length === 0) continue;
    const place = partitionName({ stream, partition });
    const { firstOffset } = group.records;
    const safeOffset = isArchived
      ? 0
      : firstSafeOffset(group.log.segmentViews(), group.retention, group.replica.logMicros());
    for (const positions of consumers) {
      const { consumer } = positions;
      const offset = firstUnprocessed(positions, partition, firstOffset);
      if (offset < firstOffset) {
        yield {
          cause: 'records_lost',
          node: '',
          message: `Retention deleted ${firstOffset - offset} records of ${place} that "${consumer}" has not processed.`,
          advice: skipLostRecordsAdvice(consumer, stream, partition),
        };
      } else if (offset < safeOffset) {
        yield {
          cause: 'records_expiring',
          node: '',
          message:
            `Retention will delete ${safeOffset - offset} records of ${place} that "${consumer}" has not processed. ` +
            `It keeps unprocessed records only up to ${UNREAD_RETENTION_FACTOR} times its limit.`,
          advice: 'Let it process them now, or raise the retention limit. If it is no longer used, delete it.',
        };
      }
    }
  }
}

/** Reports each consumer whose oldest unprocessed record has waited too long. */
export function* checkWaitingRecords(
  waiting: readonly WaitingRecord[],
  webhooks: readonly Webhook[],
): Iterable<Finding> {
  const webhookOf = new Map(webhooks.map((webhook) => [consumerOfWebhook(webhook.name), webhook]));
  for (const { positions, partition, ageMs } of waiting) {
    const { consumer, stream, maxAgeMs = DEFAULT_MAX_AGE_MS } = positions;
    if (maxAgeMs === 0 || ageMs <= maxAgeMs) continue;
    const webhook = stream === '' ? webhookOf.get(consumer) : undefined;
    // A webhook that is not active was paused on purpose, or has a finding that says why it has stopped.
    if (webhook && webhook.state !== WebhookState.ACTIVE) continue;
    const remedy = webhook
      ? `Make the receiver faster, or run "ledger webhook update ${webhook.name}" with --batch-size or --concurrency.`
      : 'Start the consumer or make it faster. If it is no longer used, delete it.';
    yield {
      cause: webhook ? 'webhook_behind' : 'consumer_behind',
      node: '',
      message:
        `A record of ${partitionName({ stream, partition })} has waited ${durationText(ageMs)} for ` +
        `${webhook ? `the webhook "${webhook.name}"` : `the consumer "${consumer}"`}, whose threshold is ${durationText(maxAgeMs)}.`,
      advice: `${remedy} ${thresholdAdvice(positions)}`,
    };
  }
}

/** @param failure why the waiting records could not be read, if so */
export function* checkMeasuring(failure: string | undefined): Iterable<Finding> {
  if (failure === undefined) return;
  yield {
    cause: 'consumers_unchecked',
    message: `The node cannot read the records that wait for a consumer: ${failure}`,
    advice: 'Check its disk and its log. Until then, a consumer that has stopped may go unnoticed.',
  };
}

function thresholdAdvice({ consumer, stream }: ConsumerPositions): string {
  const command = `ledger stream update-consumer ${consumer}${stream === '' ? '' : ` --stream ${stream}`}`;
  return `If records may wait longer, as for a nightly job, run "${command} --max-age 26h", or give it --max-age off.`;
}

const UNITS = [
  ['days', 86_400_000],
  ['hours', 3_600_000],
  ['minutes', 60_000],
] as const;

function durationText(ms: number): string {
  const [unit, unitMs] = UNITS.find(([, length]) => ms >= 2 * length) ?? ['s', 1_000];
  return `${Math.floor(ms / unitMs)} ${unit}`;
}
