import { type EventTypePattern, type LedgerEvent } from '../../proto/event-types';
import { type CallOptions, type ConsumedRecord, type JoinOptions, type Time } from '../types';

/** An event must match one item of each list that is given. */
export interface EventFilter {
  readonly types?: readonly EventTypePattern[];
  /** Names, or patterns such as `wallets:*`. */
  readonly accounts?: readonly string[];
  readonly ledgers?: readonly string[];
}

export interface EventListOptions extends EventFilter, CallOptions {
  /** A cursor, or `latest` for new events only. Default: the oldest retained event comes first. */
  readonly after?: string | undefined;
  /** Instead of `after`: begin at this time. */
  readonly fromTime?: Time;
  /** Only for `list`. `after` then continues with older events, and `fromTime` ends the list. */
  readonly newestFirst?: boolean | undefined;
  /** At most 1,000. Default: 100. */
  readonly pageSize?: number;
}

export type EventJoinOptions = EventFilter & JoinOptions;

export interface EventPage {
  readonly events: readonly LedgerEvent[];
  /** Pass this as `after` to continue. */
  readonly nextCursor: string;
  /** False if the page has reached everything that was acknowledged before the call. */
  readonly hasMore: boolean;
}

export interface ConsumedEvent extends Pick<ConsumedRecord, 'partition' | 'offset' | 'timestamp'> {
  readonly event: LedgerEvent;
}
