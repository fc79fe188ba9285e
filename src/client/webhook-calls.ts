/** Webhooks: log.v1.Log. */
import { redactUrl } from '../platform/redact';
import { type Webhook } from '../proto/log-v1';
import { clientDefinition } from '../proto/load';
import { type Caller, type CallLimits } from './caller';
import { filterOut } from './record-stream';
import { type RecordFilter } from './types';

const LOG = clientDefinition('log.v1.Log');

export interface WebhookView {
  readonly name: string;
  /** The parts that may be credentials are `***`, unless `fullUrls` was asked for. */
  readonly url: string;
  /** Undefined for all records. */
  readonly filter: RecordFilter | undefined;
  /** `active`, `failing` or `paused`. */
  readonly state: string;
  /** Why it is not active. */
  readonly reason: string;
  /** When it got its state, in microseconds since the Unix epoch. */
  readonly since: number;
  /** Everything before this offset is done, in partition 0 of the ledger. */
  readonly nextOffset: number;
  /** The same for each partition of the ledger. */
  readonly nextOffsets: readonly number[];
  /** Records that are not done, whether they fit the filter or not. */
  readonly lag: number;
  /** Microseconds since the Unix epoch. */
  readonly createdAt: number;
  /** Empty if the caller was not authenticated. */
  readonly createdBy: string;
}

export interface WebhookOptions {
  /** Only these records. */
  readonly filter?: RecordFilter;
  /** Offset of the first record, in each partition of the ledger. Default: the next one that is written. */
  readonly from?: number;
}

export interface ListWebhooksOptions {
  /** Also returns the parts of URLs that may be credentials. */
  readonly fullUrls?: boolean;
}

/** Not retried: the retry would be refused, and the first secret lost. @returns the secret */
export async function createWebhook(
  caller: Caller,
  { filter, ...asked }: { readonly name: string; readonly url: string } & WebhookOptions,
  limits: CallLimits,
): Promise<string> {
  const request = { ...asked, ...(filter && { filter: filterOut(filter) }) };
  const { secret } = await caller.call({ ...limits, target: 'leader', kind: 'once' }, (server, time) =>
    server.unary(LOG.CreateWebhook, request, time),
  );
  return secret;
}

export interface RotateSecretOptions {
  /** For how long requests are signed with the earlier secrets, too: 0 to 30 days. Default: one day. */
  readonly overlapMs?: number;
}

/** Not retried, since each call makes another secret. @returns the new secret */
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

/** @param pauses false: it goes on */
export async function pauseWebhook(caller: Caller, name: string, pauses: boolean, limits: CallLimits): Promise<void> {
  await caller.call({ ...limits, target: 'leader', kind: 'idempotent' }, (server, time) =>
    server.unary(pauses ? LOG.PauseWebhook : LOG.ResumeWebhook, { name }, time),
  );
}

function webhookView(sent: Webhook): WebhookView {
  const { filter, created_at, created_by, next_offset, next_offsets, since, lag, ...webhook } = sent;
  return {
    ...webhook,
    filter: filter === null ? undefined : { ...filter, handles: filter.handles.map(Number) },
    ...{ createdAt: Number(created_at), createdBy: created_by, since: Number(since) },
    ...{ nextOffset: Number(next_offset), nextOffsets: next_offsets.map(Number), lag: Number(lag) },
  };
}
