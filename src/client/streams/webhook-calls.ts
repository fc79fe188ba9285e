/** The webhook calls of log.v1.Log. */
import { definedFields } from '../../platform/values';
import { type DeliveryFormat, EVENT_RECORD_TYPE, type EventTypePattern } from '../../proto/event-types';
import { type Webhook, type RecordFilterOut } from '../../proto/generated/log-v1';
import { returnedLists } from '../shape';
import { type RecordFilter } from '../types';
import { filterToWire } from './record-stream';

/** Events are selected only by `eventTypes`, `accounts` and `ledgers`. */
export interface WebhookFilter extends RecordFilter {
  readonly eventTypes?: readonly EventTypePattern[];
}

export interface WebhookDeliveryOptions {
  /** From 1, the default, to 1,000. Above 1, each body is an array of up to this many records or events, in order. */
  readonly batchSize?: number;
  /** The most requests at once for each partition, from 1, the default, to 64. Each payer's events stay in order. */
  readonly concurrency?: number;
}

export interface WebhookView extends WebhookDeliveryOptions {
  readonly name: string;
  /** Parts of the URL that may be credentials are replaced by `***`, unless `fullUrls` was set. */
  readonly url: string;
  /** Selects the records to deliver. Undefined if the webhook receives all records. */
  readonly filter: WebhookFilter | undefined;
  /** Absent if the webhook receives records. */
  readonly format?: DeliveryFormat;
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

export interface WebhookOptions extends WebhookDeliveryOptions {
  /** Delivers only the records that match this filter. */
  readonly filter?: WebhookFilter;
  /** With `events`, each body is a `LedgerEvent`. Default: `records`. */
  readonly format?: DeliveryFormat;
  /** Offset of the first record to deliver, in each partition of the ledger. Default: the next record to be written. */
  readonly from?: number;
}

/** A setting that is omitted stays as it is. */
export interface WebhookUpdate extends WebhookDeliveryOptions {
  readonly url?: string;
  /** Each list replaces that list of the filter, also for the records that are still waiting. The others stay. */
  readonly filter?: WebhookFilter;
  /** The lists to remove from the filter. The webhook then delivers more. */
  readonly clearFilter?: readonly (keyof WebhookFilter)[];
}

/** What a deleted webhook had not delivered. */
export interface DroppedDeliveries {
  /** The records or events that matched the filter and were not known to be delivered. */
  readonly count: number;
  /** False if the server could not count all of them, so there may be more. */
  readonly isComplete: boolean;
}

export interface DeleteWebhookOptions {
  /** Called once the webhook is deleted. */
  readonly onDropped?: (dropped: DroppedDeliveries) => void;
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

/** The format is sent as a record type. */
export function webhookFilterToWire(
  filter: WebhookFilter | undefined,
  format: DeliveryFormat | undefined,
): RecordFilterOut | undefined {
  if (!filter && format !== 'events') return undefined;
  const types = [...(filter?.types ?? []), ...(format === 'events' ? [EVENT_RECORD_TYPE] : [])];
  return { ...filterToWire({ ...filter, types }), event_types: [...(filter?.eventTypes ?? [])] };
}

function filterView(message: Webhook['filter']): Pick<WebhookView, 'filter' | 'format'> {
  if (message === null) return { filter: undefined };
  const { event_types: eventTypes, ...lists } = message;
  if (!lists.types.includes(EVENT_RECORD_TYPE))
    return { filter: returnedLists({ ...lists, handles: lists.handles.map(Number) }) };
  return {
    format: 'events',
    filter: returnedLists({
      eventTypes: eventTypes as EventTypePattern[],
      accounts: lists.accounts,
      ledgers: lists.ledgers,
    }),
  };
}

export function webhookView(message: Webhook): WebhookView {
  const {
    filter,
    created_at,
    created_by,
    next_offset,
    next_offsets,
    since,
    lag,
    batch_size: batchSize,
    concurrency,
  } = message;
  const { name, url, state, reason } = message;
  return {
    name,
    url,
    state,
    reason,
    ...definedFields({ batchSize, concurrency }),
    ...filterView(filter),
    createdAt: Number(created_at),
    createdBy: created_by,
    since: Number(since),
    nextOffset: Number(next_offset),
    nextOffsets: next_offsets.map(Number),
    lag: Number(lag),
  };
}
