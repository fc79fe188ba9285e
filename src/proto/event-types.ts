/** An event as JSON. The HTTP API, webhooks, relays and the TypeScript client all use this form; see events.proto. */

const MONEY_ACTIONS = [
  'posted',
  'held',
  'captured',
  'adjusted',
  'voided',
  'expired',
  'reversed',
  'refused',
  'labelled',
] as const;
export type MoneyAction = (typeof MONEY_ACTIONS)[number];

export const EVENT_TYPES: readonly EventType[] = [
  ...MONEY_ACTIONS.map((action) => `transfer.${action}` as const),
  ...MONEY_ACTIONS.map((action) => `transaction.${action}` as const),
  'account.opened',
  'account.updated',
  'period.closed',
];

/** The `log.v1.Record.type` with which a named consumer gets events. No log stores such a record. */
export const EVENT_RECORD_TYPE = 2;

/** What a webhook or a relay delivers. */
export const DELIVERY_FORMATS = ['records', 'events'] as const;
export type DeliveryFormat = (typeof DELIVERY_FORMATS)[number];

export type LedgerEvent =
  | EventOf<`transfer.${MoneyAction}`, TransferEventData>
  | EventOf<`transaction.${MoneyAction}`, TransactionEventData>
  | EventOf<'account.opened' | 'account.updated', AccountEventData>
  | EventOf<'period.closed', PeriodEventData>;

export type EventType = LedgerEvent['type'];
export type EventTypePattern = EventType | `${'transfer' | 'transaction' | 'account' | 'period'}.*`;

interface EventOf<Type, Data> {
  /** The same on every node and in every delivery. */
  readonly id: string;
  readonly type: Type;
  /** RFC 3339 in UTC, with microseconds. The times in `data` are microseconds since the Unix epoch. */
  readonly time: string;
  /** Pass it as `after` to continue after this event. */
  readonly cursor: string;
  readonly data: Data;
}

export interface EventLabels {
  readonly labels: Readonly<Record<string, string>>;
  /** Present if the request has changed labels. */
  readonly label_change?: { readonly set: Readonly<Record<string, string>>; readonly deleted: readonly string[] };
}

interface EventBalances {
  /** Present in an event's `data` if the request set `return_balances`, with the accounts that the reader may read. */
  readonly balances?: readonly {
    readonly account: string;
    readonly ledger: string;
    readonly posted: string;
    readonly available: string | null;
    /** For the owner in a send from grants, if the reader may read all its unexpired grants. */
    readonly spendable?: string;
  }[];
}

export interface TransferEventData extends EventLabels, EventBalances {
  readonly id: string;
  /** The same as `id`, under the name that the HTTP lookup uses. */
  readonly request_id: string;
  readonly from: string;
  readonly to: string;
  readonly ledger: string | null;
  readonly amount: string;
  /** These three are what this event moved, put on hold and released. */
  readonly amount_moved: string;
  readonly amount_held: string;
  readonly amount_released: string;
  readonly kind: string;
  readonly result: string;
  readonly balancing: boolean;
  readonly force: boolean;
  readonly code: number;
  readonly user_data: string;
  /** In base64. */
  readonly metadata: string;
  readonly offset: number;
  readonly timestamp: number;
  readonly effective_time: number | null;
  readonly imported_time: number | null;
  readonly timeout_ms: number | null;
  readonly pending_id: string | null;
  readonly reverses: string | null;
  readonly transaction: string | null;
  readonly subject: string | null;
}

export interface TransactionEventData extends EventLabels, EventBalances {
  readonly id: string;
  readonly result: string;
  /** The transaction whose holds it changes. */
  readonly pending_id: string | null;
  /** The transaction that it refunds. */
  readonly reverses: string | null;
  readonly transfers: readonly TransferEventData[];
  /** What a refused transaction asked for, as far as the reader may see it. */
  readonly requested?: {
    readonly amount: string | null;
    readonly ledger: string | null;
    readonly from: readonly string[];
    readonly to: readonly string[];
  };
  /** Present if the transfers lack their labels and metadata, because those are too large together. */
  readonly abridged?: boolean;
}

/** An optional field is present only if the request has set it. */
export interface AccountEventData extends EventLabels {
  readonly name: string;
  readonly ledger: string;
  readonly min_balance?: string | null;
  readonly max_balance?: string | null;
  readonly closed?: boolean;
  readonly frozen?: string;
  /** Whether only an administrator may change the freeze, or the limits. */
  readonly freeze_locked?: boolean;
  readonly limits_locked?: boolean;
  /** Null if the account has the limits of its chart entry again. */
  readonly spending_limits?: readonly SpendingLimitData[] | null;
  readonly user_data?: string;
  readonly metadata?: string;
  readonly imported_time?: number;
  /** The terms, if the request has opened a grant. `expires_at` is null if it never expires. */
  readonly grant?: { readonly of: string; readonly expires_at: number | null; readonly priority: number };
  readonly subject: string | null;
}

interface SpendingLimitData {
  readonly amount: string | null;
  readonly count: number | null;
  readonly per: string;
  readonly time_zone: string;
}

export interface PeriodEventData {
  readonly ledger: string;
  readonly before: number;
  readonly subject: string | null;
}
