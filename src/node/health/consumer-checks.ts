/** Checks of named consumers and webhooks. Each problem is reported only by the leader of the group concerned. */
import type { GroupRuntime } from '../../group/group-runtime';
import { firstUnprocessed } from '../../ledger/metadata/position-table';
import { PAUSED_IN_COPY } from '../../ledger/metadata/webhook-rules';
import { WebhookState } from '../../ledger/metadata/webhook-table';
import { skipLostRecordsAdvice } from '../../service/streams/lost-records';
import { PAUSED_BY_OPERATOR } from '../../service/streams/webhooks';
import type { LagTrend } from '../../webhooks/lag-trend';
import type { Finding } from './finding';

const MAX_LAG_RECORDS = 1_000_000;

/** @param groups the groups on this node, beginning with group 0 */
export function* checkConsumers(
  groups: readonly GroupRuntime[],
  lagTrends?: ReadonlyMap<string, LagTrend>,
): Iterable<Finding> {
  const first = groups[0]!;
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
  for (const group of groups.filter(({ replica }) => replica.isLeader)) {
    const { stream, partition } = catalog.group(group.id) ?? { stream: '', partition: group.id };
    const place = `partition ${partition} of ${stream === '' ? 'the ledger' : `the stream "${stream}"`}`;
    for (const positions of catalog.consumers(stream)) {
      const { consumer } = positions;
      const offset = firstUnprocessed(positions, partition, group.records.firstOffset);
      const lost = group.records.firstOffset - offset;
      const lag = group.machine.nextOffset - offset;
      if (lost > 0) {
        yield {
          cause: 'records_lost',
          node: '',
          message: `Retention deleted ${lost} records of ${place} that "${consumer}" has not processed.`,
          advice: skipLostRecordsAdvice(consumer, stream, partition),
        };
      } else if (lag > MAX_LAG_RECORDS) {
        yield {
          cause: 'consumer_behind',
          node: '',
          message: `"${consumer}" is ${lag} records behind in ${place}.`,
          advice: 'Start the consumer or make it faster. If it is no longer used, delete it.',
        };
      }
    }
  }
}
