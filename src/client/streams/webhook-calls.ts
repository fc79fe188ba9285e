/** The webhook calls of log.v1.Log. */
import { redactUrl } from '../../platform/redact';
import { type Webhook } from '../../proto/log-v1';
import { clientDefinition } from '../../proto/load';
import { type Caller, type CallLimits } from '../caller';
import { filterOut } from './record-stream';
import { type RecordFilter } from '../types';

const LOG = clientDefinition('log.v1.Log');

export interface WebhookView {
  readonly name: string;
  /** Parts of the URL that may be credentials are replaced by `***`, unless `fullUrls` was set. */
  readonly url: string;
  /** Undefined if the webhook receives all records. */
  readonly filter: RecordFilter | undefined;
  /** `active`, `failing` or `paused`. */
  readonly state: string;
  /** Why the webhook is not active. */
  readonly reason: string;
  /** When the webhook entered its current state, in microseconds since the Unix epoch. */
  readonly since: number;
  /** All records before this offset in ledger partition 0 have been processed. */
  readonly nextOffset: number;
  /** The same offset for each partition of the ledger. */
  readonly nextOffsets: readonly number[];
  /** Number of records not yet processed, including those that don't match the filter. */
  readonly lag: number;
  /** Microseconds since the Unix epoch. */
  readonly createdAt: number;
  /** The subject that created the webhook. Empty if the caller was not authenticated. */
  readonly createdBy: string;
}

export interface WebhookOptions {
  /** Delivers only the records that match this filter. */
  readonly filter?: RecordFilter;
  /** Offset of the first record to deliver, in each partition of the ledger. Default: the next record to be written. */
  readonly from?: number;
}

export interface ListWebhooksOptions {
  /** Also returns the parts of URLs that may be credentials. */
  readonly fullUrls?: boolean;
}

/**
 * Returns the signing secret. The call is not retried, because the server would refuse the duplicate name and the first
 * secret would be lost.
 */
export async function createWebhook(
  caller: Caller,
  { filter, ...definition }: { readonly name: string; readonly url: string } & WebhookOptions,
  limits: CallLimits,
): Promise<string> {
  const request = { ...definition, ...(filter && { filter: filterOut(filter) }) };
  const { secret } = await caller.call({ ...limits, target: 'leader', kind: 'once' }, (server, time) =>
    server.unary(LOG.CreateWebhook, request, time),
  );
  return secret;
}

export interface RotateSecretOptions {
  /** How long requests are also signed with the earlier secrets: 0 to 30 days. Default: one day. */
  readonly overlapMs?: number;
}

/** Returns the new secret. The call is not retried, because each call generates a different secret. */
export async function rotateWebhookSecret(
  caller: Caller,
  name: string,
  { overlapMs, ...limits }: RotateSecretOptions & CallLimits,
): Promise<string> {
  const request = { name, ...(overlapMs !== undefined && { overlap_ms: overlapMs }) };
  const { secret } = await caller.call({ ...limits, target: 'leader', kind: 'once' }, (server, time) =>
    server.unary(LOG.RotateWebhookSecret, request, time),
  );
  return secret;
}

export async function listWebhooks(
  caller: Caller,
  { fullUrls, ...limits }: ListWebhooksOptions & CallLimits,
): Promise<WebhookView[]> {
  const { webhooks } = await caller.call({ ...limits, target: 'leader', kind: 'read' }, (server, time) =>
    server.unary(LOG.ListWebhooks, fullUrls ? { full_urls: true } : {}, time),
  );
  // Older servers always send full URLs.
  return webhooks.map((webhook) => webhookView(fullUrls ? webhook : { ...webhook, url: redactUrl(webhook.url) }));
}

export async function deleteWebhook(caller: Caller, name: string, limits: CallLimits): Promise<void> {
  await caller.call({ ...limits, target: 'leader', kind: 'once' }, (server, time) =>
    server.unary(LOG.DeleteWebhook, { name }, time),
  );
}

/** @param isPaused true to pause the webhook, false to resume it */
export async function pauseWebhook(caller: Caller, name: string, isPaused: boolean, limits: CallLimits): Promise<void> {
  await caller.call({ ...limits, target: 'leader', kind: 'idempotent' }, (server, time) =>
    server.unary(isPaused ? LOG.PauseWebhook : LOG.ResumeWebhook, { name }, time),
  );
}

function webhookView(message: Webhook): WebhookView {
  const { filter, created_at, created_by, next_offset, next_offsets, since, lag, ...webhook } = message;
  return {
    ...webhook,
    filter: filter === null ? undefined : { ...filter, handles: filter.handles.map(Number) },
    createdAt: Number(created_at),
    createdBy: created_by,
    since: Number(since),
    nextOffset: Number(next_offset),
    nextOffsets: next_offsets.map(Number),
    lag: Number(lag),
  };
}
