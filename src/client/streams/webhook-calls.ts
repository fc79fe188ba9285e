/** The webhook calls of log.v1.Log. */
import { type Webhook } from '../../proto/log-v1';
import { type RecordFilter } from '../types';

export interface WebhookView {
  readonly name: string;
  /** Parts of the URL that may be credentials are replaced by `***`, unless `fullUrls` was set. */
  readonly url: string;
  /** Selects the records to deliver. Undefined if the webhook receives all records. */
  readonly filter: RecordFilter | undefined;
  /** `active`, `failing` or `paused`. */
  readonly state: string;
  /** Why the webhook is not active. */
  readonly reason: string;
  /** When the webhook entered its current state, in microseconds since the Unix epoch. */
  readonly since: number;
  /** All records before this offset in ledger partition 0 have been processed. */
  readonly nextOffset: number;
  /** The equivalent of `nextOffset` for each partition of the ledger. */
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

export interface RotateSecretOptions {
  /**
   * How long requests are signed with the earlier secrets as well as the new secret: 0 to 30 days. Default: one day.
   */
  readonly overlapMs?: number;
}

export function webhookView(message: Webhook): WebhookView {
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
