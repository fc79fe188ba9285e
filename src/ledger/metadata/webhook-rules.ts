import { WireReader, WireWriter } from '../codecs/wire';
import {
  type CreateWebhookCommand,
  type DeleteWebhookCommand,
  type ReportWebhookCommand,
  type RotateWebhookSecretCommand,
  type UpdateWebhookCommand,
} from '../commands/commands';
import { isStreamName } from '../commands/identifiers';
import { type Tables } from '../tables/tables';
import { CONSUMER_PREFIX, type Webhook, WebhookState } from './webhook-table';
import { MAX_LEDGER_PARTITIONS, MAX_POSITIONS } from './position-rules';
import { type MetadataDecision, MetadataResult } from './metadata-result';

export const MAX_WEBHOOKS = 100;
export const WEBHOOK_NAME_MAX_LENGTH = 100;
export const WEBHOOK_URL_MAX_BYTES = 2_000;
export const WEBHOOK_FILTER_MAX_BYTES = 64 << 10;
export const WEBHOOK_REASON_MAX_BYTES = 500;
export const MAX_WEBHOOK_BATCH_SIZE = 1_000;
export const MAX_WEBHOOK_CONCURRENCY = 64;
/** The fields of `Webhook.filter` that hold delivery settings. log.v1.RecordFilter has reserved them. */
export const DeliveryField = { BATCH_SIZE: 20, CONCURRENCY: 21 } as const;
export const WEBHOOK_SECRET_BYTES = 32;
export const MAX_SECRET_OVERLAP_MS = 30 * 86_400_000;
/**
 * Maximum number of old secrets, each of which adds a signature to every request. A rotation beyond this limit drops
 * the oldest secret.
 */
export const MAX_OLD_SECRETS = 10;
export const PAUSED_IN_COPY = 'This cluster was restored with --copy. Change the URL before you resume the webhook.';
const MICROS_PER_MS = 1_000;
const MICROS_PER_SECOND = 1_000_000;
const STATES: ReadonlySet<number> = new Set(Object.values(WebhookState));

/** Returns the name of the consumer that stores a webhook's delivery position. */
export function consumerOfWebhook(name: string): string {
  return CONSUMER_PREFIX + name;
}

export function isConsumerOfWebhook(consumer: string): boolean {
  return consumer.startsWith(CONSUMER_PREFIX);
}

export function createWebhook(command: CreateWebhookCommand, tables: Tables, time: number): MetadataDecision {
  const { webhooks, positions, nextOffset } = tables;
  const { name, url, secret, filter, from, others = [], createdBy } = command;
  if (!isValid(command)) return MetadataResult.MALFORMED;
  const existing = webhooks.find(name);
  if (existing) return existing.secret.equals(secret) ? 'replayed' : MetadataResult.NAME_TAKEN;
  if (webhooks.count >= MAX_WEBHOOKS || positions.partitions + others.length >= MAX_POSITIONS)
    return MetadataResult.TOO_MANY;
  webhooks.set({
    name,
    url,
    secret,
    oldSecrets: [],
    filter,
    createdBy,
    createdAt: time,
    state: WebhookState.ACTIVE,
    reason: '',
    since: time,
  });
  const position = positions.extend(consumerOfWebhook(name), '', 1 + others.length);
  position.offsets.set([Math.min(from ?? nextOffset, nextOffset), ...others]);
  // The epoch must be higher than the epoch of any earlier webhook with this name, because that webhook may still be
  // delivering.
  const epoch = Math.floor(time / MICROS_PER_SECOND) % 2 ** 32;
  position.epochs.forEach((previousEpoch, partition) => (position.epochs[partition] = Math.max(previousEpoch, epoch)));
  return MetadataResult.OK;
}

/** A paused webhook stays paused. A failing one starts afresh, so that the old failures do not soon pause it. */
export function updateWebhook(command: UpdateWebhookCommand, { webhooks }: Tables, time: number): MetadataDecision {
  const { name, url, filter, batchSize = 1, concurrency = 1 } = command;
  const isWithinLimits =
    Buffer.byteLength(url ?? '') <= WEBHOOK_URL_MAX_BYTES &&
    filter.length <= WEBHOOK_FILTER_MAX_BYTES &&
    batchSize <= MAX_WEBHOOK_BATCH_SIZE &&
    concurrency <= MAX_WEBHOOK_CONCURRENCY;
  if (!isWithinLimits) return MetadataResult.MALFORMED;
  const webhook = webhooks.find(name);
  if (!webhook) return MetadataResult.UNKNOWN_NAME;
  const updated = { ...webhook, url: url ?? webhook.url, filter: updatedSettings(webhook.filter, command) };
  if (updated.url === webhook.url && updated.filter.equals(webhook.filter)) return MetadataResult.OK;
  const isFailing = webhook.state === WebhookState.FAILING;
  webhooks.set(isFailing ? { ...updated, state: WebhookState.ACTIVE, reason: '', since: time } : updated);
  return MetadataResult.OK;
}

/** The settings are merged here, so that concurrent updates of different ones do not undo each other. */
function updatedSettings(stored: Buffer, command: UpdateWebhookCommand): Buffer {
  let { batchSize, concurrency } = command;
  const { replacesFilter, keptLists = 0 } = command;
  const out = new WireWriter();
  if (replacesFilter) out.raw(command.filter);
  const reader = new WireReader();
  reader.reset(stored, 0, stored.length);
  for (let start = 0; reader.next(); start = reader.at) {
    if (reader.field === DeliveryField.BATCH_SIZE) batchSize ??= reader.low;
    else if (reader.field === DeliveryField.CONCURRENCY) concurrency ??= reader.low;
    else if (!replacesFilter || (keptLists >>> reader.field) & 1) out.raw(stored.subarray(start, reader.at));
  }
  out.uint(DeliveryField.BATCH_SIZE, batchSize ?? 0);
  out.uint(DeliveryField.CONCURRENCY, concurrency ?? 0);
  return out.finish();
}

export function deleteWebhook({ name }: DeleteWebhookCommand, { webhooks, positions }: Tables): MetadataDecision {
  if (!webhooks.find(name)) return MetadataResult.UNKNOWN_NAME;
  webhooks.remove(name);
  positions.delete(consumerOfWebhook(name), '');
  return MetadataResult.OK;
}

/**
 * Replaces a webhook's secret. All unexpired old secrets are kept, because the receiver may never have been given the
 * most recent old secret.
 */
export function rotateWebhookSecret(
  { name, secret, overlapMs }: RotateWebhookSecretCommand,
  { webhooks }: Tables,
  time: number,
): MetadataDecision {
  if (secret.length !== WEBHOOK_SECRET_BYTES || overlapMs > MAX_SECRET_OVERLAP_MS) return MetadataResult.MALFORMED;
  const webhook = webhooks.find(name);
  if (!webhook) return MetadataResult.UNKNOWN_NAME;
  if (webhook.secret.equals(secret)) return 'replayed';
  const overlapEnd = time + overlapMs * MICROS_PER_MS;
  const oldSecrets = [{ secret: webhook.secret, expiresAt: overlapEnd }, ...webhook.oldSecrets]
    .map((old) => ({ ...old, expiresAt: Math.min(old.expiresAt, overlapEnd) }))
    .filter(({ expiresAt }) => expiresAt > time)
    .slice(0, MAX_OLD_SECRETS);
  webhooks.set({ ...webhook, secret, oldSecrets });
  return MetadataResult.OK;
}

export function reportWebhook(
  { name, state, reason }: ReportWebhookCommand,
  { webhooks }: Tables,
  time: number,
): MetadataDecision {
  const webhook = webhooks.find(name);
  if (!STATES.has(state) || Buffer.byteLength(reason) > WEBHOOK_REASON_MAX_BYTES) return MetadataResult.MALFORMED;
  if (!webhook) return MetadataResult.UNKNOWN_NAME;
  const since = webhook.state === state ? webhook.since : time;
  webhooks.set({ ...webhook, state: state as Webhook['state'], reason, since });
  return MetadataResult.OK;
}

function isValid({ name, url, secret, filter, others = [] }: CreateWebhookCommand): boolean {
  return (
    isStreamName(name) &&
    name.length <= WEBHOOK_NAME_MAX_LENGTH &&
    url !== '' &&
    Buffer.byteLength(url) <= WEBHOOK_URL_MAX_BYTES &&
    secret.length === WEBHOOK_SECRET_BYTES &&
    filter.length <= WEBHOOK_FILTER_MAX_BYTES &&
    others.length < MAX_LEDGER_PARTITIONS
  );
}
