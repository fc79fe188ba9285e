/** Resets and deletes named consumers, for all APIs. */
import { setTimeout as pause } from 'node:timers/promises';
import { NodeError } from '../../errors/node-error';
import { type ConsumerChange } from '../../group/node-port';
import { isStreamName } from '../../ledger/commands/identifiers';
import { consumerOfWebhook, isConsumerOfWebhook } from '../../ledger/metadata/webhook-rules';
import { CONSUMER_ADMIN_VERSION } from '../../ledger/tables/tables';
import { WebhookState } from '../../ledger/metadata/webhook-table';
import { streamObject } from '../../security/permissions/objects';
import { type CallContext } from '../call-context';
import { withTimeout } from '../deadline';
import { invalid, notFound } from '../errors';
import { offsetOutOfRange } from './log-range';
import { type Partitions } from './partitions';
import { type ConsumerPosition, describeStream, type PartitionView } from './streams';
import { requireRulesVersion } from '../cluster/system-changes';
import { type Backend } from '../backend';

const WEBHOOK_STOP_POLL_MS = 100;

export interface ConsumerName {
  readonly consumer: string;
  /** The stream's name. Empty for the default stream. */
  readonly stream: string;
}

export interface ConsumerReset extends ConsumerName {
  /** The partition to reset. Undefined for all partitions. */
  readonly partition: number | undefined;
  /** The new position: `earliest` or `latest`; empty if `offset` is given. */
  readonly to: string;
  readonly offset: number | undefined;
}

/** Moves a named consumer, and resolves to its new positions. */
export async function resetConsumer(
  node: Backend,
  partitions: Partitions,
  reset: ConsumerReset,
  context: CallContext,
): Promise<readonly ConsumerPosition[]> {
  const { consumer, stream, to, offset } = reset;
  await checkRequest(reset, context);
  if (offset === undefined ? to !== 'earliest' && to !== 'latest' : to !== '') {
    throw invalid('to', 'RESET_INVALID', 'Give either "to", which is earliest or latest, or an offset.');
  }
  const { partitions: all } = await describeStream(node, partitions, stream, context);
  const positions = partitionsToReset(all, reset).map((view) => {
    const nextOffset = offset ?? (to === 'earliest' ? view.firstOffset : view.nextOffset);
    if (nextOffset < view.firstOffset || nextOffset > view.nextOffset) throw offsetOutOfRange(nextOffset, view);
    return { consumer, partition: view.partition, nextOffset, lag: view.nextOffset - nextOffset };
  });
  const offsets = positions.map(({ partition, nextOffset }) => ({ partition, nextOffset }));
  await submitChange(node, { consumer, stream, to: offsets }, context);
  return positions;
}

export async function deleteConsumer(node: Backend, name: ConsumerName, context: CallContext): Promise<void> {
  const { consumer, stream } = name;
  await checkRequest(name, context);
  if (isConsumerOfWebhook(consumer)) {
    throw invalid(
      'consumer',
      'CONSUMER_NAME_INVALID',
      'This consumer belongs to a webhook. Delete the webhook instead.',
    );
  }
  await submitChange(node, { consumer, stream, to: 'delete' }, context);
}

async function checkRequest({ consumer, stream }: ConsumerName, { access, budget }: CallContext): Promise<void> {
  await access.confirm(budget.workMs);
  access.authorize('admin', streamObject(stream));
  const rule = 'a name of 1 to 128 letters, digits, ".", "_" and "-".';
  if (stream !== '' && !isStreamName(stream)) throw invalid('stream', 'STREAM_NAME_INVALID', `A stream has ${rule}`);
  if (!isStreamName(consumer)) throw invalid('consumer', 'CONSUMER_NAME_INVALID', `A consumer has ${rule}`);
}

function partitionsToReset(
  all: readonly PartitionView[],
  { partition, offset }: ConsumerReset,
): readonly PartitionView[] {
  if (partition === undefined) {
    if (offset === undefined || all.length === 1) return all;
    const message = `Specify a partition with the offset: each of the ${all.length} partitions has its own offsets.`;
    throw invalid('partition', 'RESET_INVALID', message);
  }
  const view = all[partition];
  if (view) return [view];
  throw notFound('PARTITION_NOT_FOUND', `The stream has no partition ${partition}; its last one is ${all.length - 1}.`);
}

/**
 * Submits a change to a consumer. A webhook that was paused a moment ago is still a member of its consumer, so this
 * waits until the webhook has left.
 */
async function submitChange(node: Backend, request: ConsumerChange, { budget }: CallContext): Promise<void> {
  const deadline = performance.now() + budget.workMs;
  const remainingMs = (): number => Math.max(1, deadline - performance.now());
  // Without the barrier, this node may not yet know that new rules are active or that the webhook is paused.
  await withTimeout(node.ledger.barrier({ level: 'LINEARIZABLE' }, remainingMs()), budget.timeoutMs, 'read');
  requireRulesVersion(node, CONSUMER_ADMIN_VERSION, 'how to reset and delete consumers');
  for (;;) {
    try {
      return await withTimeout(node.streams.changeConsumer(request, remainingMs()), budget.timeoutMs, 'write');
    } catch (error) {
      const isActive = error instanceof NodeError && error.reason === 'CONSUMER_ACTIVE';
      if (!isActive || !isPausedWebhook(node, request) || remainingMs() < 5 * WEBHOOK_STOP_POLL_MS) throw error;
      await pause(WEBHOOK_STOP_POLL_MS);
    }
  }
}

function isPausedWebhook(node: Backend, { consumer }: ConsumerName): boolean {
  const webhooks = node.ledger.reader.catalog.webhooks();
  return webhooks.some(({ name, state }) => state === WebhookState.PAUSED && consumerOfWebhook(name) === consumer);
}
