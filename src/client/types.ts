/**
 * The client's arguments and results. Amounts are decimal strings; offsets and times (microseconds since the Unix
 * epoch) are safe integers. The types for operators are in cluster-calls.ts.
 */
import { type EventTypePattern } from '../proto/event-types';
import { type ResultName } from './names';

/**
 * The client's credentials and the certificate authority that it trusts. Files are reread for each new connection, so
 * replacing them needs no restart.
 */
export interface CredentialOptions {
  /**
   * A PEM file with the certificate authority that signed the servers' certificates. The value `system` selects the
   * authorities that Node.js trusts. Setting this option enables TLS.
   */
  readonly caFile?: string;
  /** The client's certificate and its private key, in PEM. */
  readonly certFile?: string;
  readonly keyFile?: string;
  /** An access key or a JWT, sent with each call. */
  readonly accessToken?: string;
  /** A file that contains the access token. */
  readonly accessTokenFile?: string;
}

/** Whether a write that the ledger refuses rejects, or resolves to an outcome whose `result` the program must check. */
export type Refusals = 'reject' | 'return';

/** What a write resolves to. If refusals reject, its result is always `ok`. */
export type Resolved<Outcome, R extends Refusals> = { reject: Outcome & { readonly result: 'ok' }; return: Outcome }[R];

/** What packed rows resolve to. If refusals reject, no row is refused. */
export type ResolvedRows<R extends Refusals> = {
  reject: Omit<RowsOutcome, 'refused'> & { readonly refused: readonly [] };
  return: RowsOutcome;
}[R];

export interface ClientOptions<R extends Refusals = 'reject'> extends CredentialOptions {
  /** Addresses of one or more servers, as `host:port`. The client discovers the other servers from them. */
  readonly addresses: readonly string[];
  /** Id of the cluster that the addresses belong to. Default: whichever cluster answers when the client connects. */
  readonly clusterId?: string;
  /**
   * With `return`, a refused write resolves, and the program must check every `result`. That saves an error for each
   * refusal in a program that expects many, such as an import. Default: `reject`.
   */
  readonly refusals?: R;
  /** Milliseconds until a call gives up, retries included. Default 10,000. */
  readonly timeoutMs?: number;
  /**
   * Milliseconds after which an unanswered read goes to another server. Default 2,500. A server that was too slow
   * gets twice as long when it is asked again.
   */
  readonly attemptTimeoutMs?: number;
  /** Milliseconds between updates of the list of servers. Default 5,000. */
  readonly refreshIntervalMs?: number;
  /**
   * Maximum number of batches in flight for transfers that are submitted individually. Default 4. If each partition is
   * on three nodes, the limit applies separately to each partition's local and cross-partition transfers, and the
   * default is 1. With 1, the client sends large batches to all partitions at the same time, which saves commits.
   */
  readonly transferBatchesInFlight?: number;
  /** Maximum number of batches of packed rows in flight, to all partitions together. Default 8. */
  readonly rowBatchesInFlight?: number;
  /** Maximum number of single transfers queued for sending. Beyond it, callers wait. Default 65,536. */
  readonly maxQueuedTransfers?: number;
}

/** An unsigned 64-bit integer. */
export type UInt64 = number | bigint;

/** A Date, ISO 8601 text (in the ledger's time zone unless it has an offset), or microseconds since the Unix epoch. */
export type Time = number | Date | string;

export type Labels = Readonly<Record<string, string>>;

/** Labels to set. `null` deletes a label, and other labels stay as they are. */
export type LabelChange = Readonly<Record<string, string | null>>;

/**
 * A condition on one account. The caller must be allowed to read that account. If the condition is not met, the result
 * is `condition_failed`.
 */
export interface Condition {
  readonly account: string;
  /** The version that the account's balance must have before the request. */
  readonly version?: number;
  /**
   * This and the next fields are decimal bounds on the balance that the account would have after the request. This one
   * counts from zero on an account without a minimum balance.
   */
  readonly availableGte?: string;
  readonly postedLessHoldsGte?: string;
  readonly postedGte?: string;
  readonly postedLte?: string;
}

/** The options of every request that moves money (docs/controls.md). */
export interface Controls {
  /**
   * Ignores balance limits, spending limits and freezes. A post may exceed its hold or follow its expiry. It needs the
   * permission `force`.
   */
  readonly force?: boolean;
  /** Adds `balances` to a successful outcome. */
  readonly returnBalances?: boolean;
}

/** A balance as of a write. A retry of the write returns the same values. */
export type ResultingBalance = Pick<BalanceView, 'account' | 'posted' | 'available'>;

export interface TransferInput extends Controls {
  /**
   * A UUID in any notation, or any other string of 1 to 64 bytes. Default: a new UUIDv7, generated before the first
   * attempt.
   */
  readonly id?: string;
  /**
   * The payer, given either by name or by handle. It can be omitted when posting, voiding or reversing another
   * transfer.
   */
  readonly debitAccount?: string;
  readonly debitHandle?: UInt64;
  /** The payee, given in the same way as the payer. */
  readonly creditAccount?: string;
  readonly creditHandle?: UInt64;
  /**
   * A plain decimal, such as `"0.50"`. When posting or reversing, it defaults to the whole amount. A void has an
   * amount only with `keepRest`.
   */
  readonly amount?: string;
  /** The ledger's code. Required if the transfer may open an account automatically. */
  readonly ledger?: string;
  readonly code?: number;
  readonly userData?: UInt64;
  /** At most 1,024 bytes. */
  readonly metadata?: Uint8Array;
  /** Default: `plain`. `post`, `void` and `adjust` refer to a pending transfer. */
  readonly kind?: TransferKindName;
  readonly pendingId?: string;
  /** For a pending transfer: the time until it expires, in milliseconds from its timestamp. */
  readonly timeoutMs?: number;
  /** If true, moves or holds as much as the payer has available, up to `amount`. */
  readonly balancing?: boolean;
  /** Id of the transfer that this one reverses. */
  readonly reverses?: string;
  /** When the transfer takes effect. */
  readonly effectiveTime?: Time;
  /** For imported history: when the transfer happened in the previous system. */
  readonly importedTime?: Time;
  /** The zone of a date, or of a time without an offset, such as `America/New_York`. Default: the ledger's. */
  readonly timeZone?: string;
  /** Up to 32 key-value pairs of strings. A key has at most 64 bytes, and all pairs together have at most 2 KiB. */
  readonly labels?: Labels;
  /** Up to 32 conditions that must all be met. */
  readonly if?: readonly Condition[];
  /** If true, a post or void of a partial amount leaves the rest on hold. */
  readonly keepRest?: boolean;
  /**
   * For a copy of another ledger. A post or void was a part of a request for the whole transaction. A reversal releases no
   * holds, and an expired grant pays any other transfer.
   */
  readonly wholeTransaction?: boolean;
}

export type TransferKindName = 'plain' | 'pending' | 'post' | 'void' | 'adjust';

/**
 * A transfer that posts, voids or reverses an earlier one. Accounts, ledger and amount default to those of the earlier
 * transfer.
 */
export type FollowingInput = Omit<TransferInput, 'kind' | 'pendingId' | 'reverses' | 'timeoutMs' | 'balancing'>;

/** The new amount on hold, a new timeout that counts from now, or both. */
export type AdjustInput = Omit<FollowingInput, 'keepRest'> & Pick<TransferInput, 'timeoutMs'>;

/** The outcome of one item of a write. */
export interface ItemOutcome {
  /** `ok`, or the name of the refusal in lower snake case: `insufficient_funds`, … */
  readonly result: ResultName;
  /** A human-readable explanation. Empty if the result is `ok`. */
  readonly message: string;
  /**
   * Offset of the record in the log. For a duplicate, this is the offset of the original record. It is -1 if the
   * request was invalid and therefore not logged.
   */
  readonly offset: number;
  /** Microseconds since the Unix epoch, on the leader's clock. For a duplicate, the time of the original. */
  readonly timestamp: number;
  /**
   * True if the request duplicates an earlier request that was applied or refused. The outcome is then that of the
   * earlier request.
   */
  readonly replayed: boolean;
}

export interface TransferOutcome extends ItemOutcome {
  readonly id: string;
  /** The amount moved, at the ledger's scale. Empty if the ledger is unknown. */
  readonly amountMoved: string;
  /** The amount held, at the ledger's scale. Empty if nothing was held. */
  readonly amountHeld: string;
  /** With `returnBalances`, those of the accounts that the caller may read. Omitted if there are none. */
  readonly balances?: readonly ResultingBalance[];
  /** Consistency token. A later read that passes it reflects this transfer. */
  readonly token: string;
}

/** The outcome of a transaction, whose transfers are either all applied or all refused. */
export interface TransactionOutcome extends ItemOutcome {
  readonly id: string;
  /** Index of the transfer that caused the transaction to fail. Undefined if the transaction succeeded. */
  readonly failed: number | undefined;
  /** The outcome of each transfer, in request order. */
  readonly transfers: readonly TransferOutcome[];
  /** As in `TransferOutcome`, after the whole transaction. */
  readonly balances?: readonly ResultingBalance[];
  readonly token: string;
}

/** A packed row that was refused or is a duplicate. */
export interface RowNote {
  /** Index of the row in the batch. */
  readonly row: number;
  /** Numeric result code. `resultName` returns its name. */
  readonly result: number;
  /** True if the row is a duplicate and this is the original outcome. */
  readonly replayed: boolean;
  /** For a duplicate, the offset of the original row. */
  readonly offset: number;
}

/** The amount of a balancing row. */
export interface RowAmount {
  readonly row: number;
  readonly amountMinor: bigint;
}

export interface RowsOutcome {
  readonly count: number;
  /** Row n has the offset `baseOffset + n`. */
  readonly baseOffset: number;
  /** Microseconds since the Unix epoch. */
  readonly timestamp: number;
  /** Rows that were refused, either now or when they were first submitted. */
  readonly refused: readonly RowNote[];
  /** Duplicates of rows that had already been applied. */
  readonly repeats: readonly RowNote[];
  /** How much the successful balancing rows moved or held, in minor units. */
  readonly amounts: readonly RowAmount[];
  readonly token: string;
}

export interface TransferView {
  readonly id: string;
  readonly debitAccount: string;
  readonly creditAccount: string;
  readonly ledger: string;
  readonly amount: string;
  readonly amountMoved: string;
  readonly code: number;
  readonly userData: bigint;
  readonly metadata: Buffer;
  readonly offset: number;
  readonly timestamp: number;
  readonly result: ResultName;
  /** `expiry` appears only in lists. It marks the expiry of a hold, and has no id. */
  readonly kind: TransferKindName | 'expiry';
  readonly balancing: boolean;
  /** Present if the transfer was forced. */
  readonly force?: true;
  /**
   * Id of the hold that this transfer posts, voids or expires. Both this field and `reverses` are empty if they do not
   * apply.
   */
  readonly pendingId: string;
  readonly reverses: string;
  /** Ids of the transfers that reverse this one, in log order. */
  readonly reversedBy: readonly string[];
  /** Present if `reversedBy` or `hold.changedBy` omits older ids. Pass it to `getTransfer` as `pageToken`. */
  readonly nextPageToken?: string;
  /** The hold's timeout in milliseconds, or 0 if there is none. */
  readonly timeoutMs: number;
  /** The effective time in microseconds since the Unix epoch, or 0 if none was given. */
  readonly effectiveTime: number;
  readonly importedTime: number;
  /** Id of the transaction that contains this transfer. Empty if there is none. */
  readonly transaction: string;
  /** The state of the hold. Present only for successful pending transfers. */
  readonly hold: HoldView | undefined;
  /** The current labels. Omitted if there are none. */
  readonly labels?: Labels;

  /** The authenticated caller that requested the transfer. Omitted if the caller was not authenticated. */
  readonly subject?: string;
}

/** The hold of a pending transfer. */
export interface HoldView {
  readonly amount: string;
  readonly status: 'pending' | 'posted' | 'voided' | 'expired';
  /**
   * Expiry time in microseconds since the Unix epoch, or 0 for never. From then on the hold cannot be posted, even if
   * its status is still `pending`.
   */
  readonly expiresAt: number;
  /** Id of the transfer that posted or voided the hold. Empty if there is none. */
  readonly resolvedBy: string;
  /** Ids of the transfers that changed the hold and left it open. Omitted if there are none. */
  readonly changedBy?: readonly string[];
}

/** Transfers that are applied atomically and in order. */
export interface TransactionInput extends Controls {
  /** The id of the transaction, in the same format as a transfer id. Default: a new UUIDv7. */
  readonly id?: string;
  /** 1 to 8,190 transfers of any kind. */
  readonly transfers: readonly TransferInput[];
  /** Labels that are added to every transfer. If a transfer sets the same key, the transfer's value wins. */
  readonly labels?: Labels;
  /** Conditions for the transaction as a whole. */
  readonly if?: readonly Condition[];
}

/** The 1 to 8,190 items of a dry run. The accounts are opened before the transfers are evaluated. */
export interface DryRunInput {
  readonly accounts?: readonly AccountInput[];
  /** Consecutive transfers with the same `transaction` succeed or fail together. */
  readonly transfers?: readonly DryRunTransfer[];
}

export interface DryRunTransfer extends TransferInput {
  readonly transaction?: string;
  /** Conditions for the whole transaction. They can be set on any transfer of the transaction. */
  readonly transactionIf?: readonly Condition[];
}

/** Consecutive transfers with the same `transaction` succeed or fail together. */
export interface BatchTransfer extends DryRunTransfer {
  readonly id: string;
}

/**
 * The outcomes that real calls would have. The one difference is that an item that would add a log record has offset -1
 * and timestamp 0.
 */
export interface DryRunOutcome {
  readonly accounts: readonly ItemOutcome[];
  readonly transfers: readonly Omit<TransferOutcome, 'token'>[];
  /** The resulting balances of all accounts that the items refer to. */
  readonly balances: readonly BalanceView[];
  /** The state that the dry run is based on. */
  readonly position: ReadPosition;
}

/** A transfer that fits into a packed row. */
export interface PackableTransfer {
  /** A UUID. Default: a new UUIDv7. */
  readonly id?: string;
  readonly debitHandle: UInt64;
  readonly creditHandle: UInt64;
  /** The amount in minor units: 50n is 0.50 at scale 2. */
  readonly amountMinor: bigint;
  readonly code?: number;
  readonly userData?: bigint;
  /** Holds the amount until it is posted or voided. */
  readonly pending?: boolean;
  /**
   * Moves or holds as much as the payer has available, up to the amount. The outcome's `amounts` reports the actual
   * amount.
   */
  readonly balancing?: boolean;
}

export interface LedgerInput {
  readonly code: string;
  /** Decimal places, 0 to 18. */
  readonly scale: number;
  readonly autoOpen?: boolean;
  readonly rounding?: 'reject' | 'half_up';
  /**
   * Default balance limits for the ledger's accounts. If omitted, the minimum is 0 and there is no maximum. `null`
   * means no minimum.
   */
  readonly defaultMinBalance?: string | null;
  readonly defaultMaxBalance?: string;
  /** The zone of all days that are given without one, such as `America/New_York`. UTC if omitted. */
  readonly timeZone?: string;
}

export interface AccountInput {
  readonly name: string;
  readonly ledger: string;
  /** The minimum balance. Default: the ledger's `defaultMinBalance`. `null` means no minimum. */
  readonly minBalance?: string | null;
  readonly maxBalance?: string;
  readonly userData?: UInt64;
  readonly metadata?: Uint8Array;
  /** Up to 32 key-value pairs of strings. A key has at most 64 bytes, and all pairs together have at most 2 KiB. */
  readonly labels?: Labels;
  /** For imported history: when the account was opened in the previous system. */
  readonly importedTime?: Time;
  /** The zone of a date, or of a time without an offset, such as `America/New_York`. Default: the ledger's. */
  readonly timeZone?: string;
  /** At most 8. Default: those of the account's chart entry. */
  readonly spendingLimits?: readonly SpendingLimit[];
  /** Allows `spendingLimits` to leave out a limit of the chart. */
  readonly replaceLimits?: boolean;
  /** Makes the account a grant. Its name must begin with the owner's name and a colon. */
  readonly grant?: GrantInput;
}

/** The terms of a grant, which never change. A send from its owner with `grants` spends it until it expires. */
export interface GrantInput {
  /** The name of the owner. */
  readonly of: string;
  /** Default: never. */
  readonly expiresAt?: Time;
  /** From 0 to 100. The lowest is spent first, and among equals the one that expires first. Default: 50. */
  readonly priority?: number;
}

export interface GrantView {
  readonly of: string;
  /** Microseconds since the Unix epoch. Omitted if the grant never expires. */
  readonly expiresAt?: number;
  readonly priority: number;
  /** Whether the expiry has passed on the server's clock. */
  readonly expired: boolean;
}

/** An unexpired grant, as listed with its owner's balance. */
export interface GrantBalance extends Pick<GrantView, 'expiresAt' | 'priority'> {
  readonly account: string;
  readonly posted: string;
  /** What a send can take from this grant. */
  readonly spendable: string;
}

/** Which new transfers an account refuses. */
export type Freeze = 'none' | 'debits' | 'credits' | 'all';

/** Limits the debits of an account. It needs an amount, a count or both. */
export interface SpendingLimit {
  readonly amount?: string;
  readonly count?: number;
  readonly per: 'transaction' | 'day' | 'week' | 'month';
  /** An IANA name, such as `Europe/Berlin`. Default: the zone that the ledger has now. */
  readonly timeZone?: string;
}

/** A limit with what is left of it in the current period. */
export interface SpendingLimitView extends SpendingLimit {
  readonly amountLeft?: string;
  readonly countLeft?: number;
  /** The end of the period, in microseconds since the Unix epoch. */
  readonly resetsAt?: number;
}

/** Changes to an account. Omitted fields stay unchanged. */
export interface AccountChange {
  /** The account, given either by name or by handle. */
  readonly account?: string;
  readonly handle?: UInt64;
  /** The new minimum balance. `null` removes the limit, and `'default'` restores the ledger's default. */
  readonly minBalance?: string | null;
  readonly maxBalance?: string | null;
  /** `true` closes the account, `false` reopens it. */
  readonly closed?: boolean;
  /** Freezes this side in addition to what is frozen. `'none'` lifts the whole freeze. */
  readonly frozen?: Freeze;
  /** Lifts the freeze of this side. */
  readonly unfreeze?: Exclude<Freeze, 'none'>;
  /** For administrators: locks or unlocks the freeze and the limits that this change names, or both if it names neither. */
  readonly locked?: boolean;
  /** All spending limits of the account. `[]` means none, and `'default'` means those of the chart. */
  readonly spendingLimits?: readonly SpendingLimit[] | 'default';
  /** Allows `spendingLimits` to leave out a limit that the account has. Otherwise the result is `spending_limit_dropped`. */
  readonly replaceLimits?: boolean;
  readonly labels?: LabelChange;
}

export interface OpenAccountOutcome extends ItemOutcome {
  /** The account's handle, for use in packed rows. 0n if the account was not opened. */
  readonly handle: bigint;
}

/** Which writes the response to a read must reflect. */
export type ReadConsistency =
  /** Everything that was acknowledged before the read. This is the default. */
  | 'linearizable'
  /** Everything that this client has seen. */
  | 'at-least'
  /** Whatever state the server currently has. */
  | 'stale'
  | { readonly atLeast: string }
  | { readonly maxStalenessMs: number };

export interface CallOptions {
  /** Milliseconds until the call gives up. Default: the client's `timeoutMs`. */
  readonly timeoutMs?: number;
  /**
   * Cancels the call or stream. A write that has not been sent yet is not sent. One that was sent may still be applied,
   * in which case the error has `outcomeUnknown`.
   */
  readonly signal?: AbortSignal;
}

/** Options in which the timeout has been filled in. */
export type Timed<T extends CallOptions> = T & { readonly timeoutMs: number };

export interface ReadOptions extends CallOptions {
  readonly consistency?: ReadConsistency;
}

export interface GetTransactionOptions extends ReadOptions {
  /**
   * Maximum number of ids in a transfer's `reversedBy` or `hold.changedBy`, up to 1,000. The first page has the newest
   * ids. By default the lists are complete, and a response with more than 100,000 ids is refused.
   */
  readonly pageSize?: number;
}

export interface GetTransferOptions extends GetTransactionOptions {
  /** The transfer's `nextPageToken` in an earlier response. With a token, the default page size is 100. */
  readonly pageToken?: string;
}

export interface ProofOptions extends ReadOptions {
  /**
   * Asks for a proof with the transfer's whole batch, which an auditor can check without trusting the node. It discloses
   * all records of that batch, and needs the permission `consume` on `*`.
   */
  readonly wholeBatch?: boolean;
}

/** The log position that a response reflects. */
export interface ReadPosition {
  readonly token: string;
  /** Offset of the last record that the response reflects, or -1 if the log is empty. */
  readonly offset: number;
}

export interface AccountView {
  readonly name: string;
  readonly handle: bigint;
  readonly ledger: string;
  /** The minimum balance. Undefined means no limit. */
  readonly minBalance: string | undefined;
  readonly maxBalance: string | undefined;
  readonly closed: boolean;
  /** Omitted if nothing is frozen. */
  readonly frozen?: Freeze;
  /** Set if only an administrator can change the freeze, or the limits. The chart can lock the limits as well. */
  readonly freezeLocked?: true;
  readonly limitsLocked?: true;
  /** These two are omitted if neither the account nor its chart entry states any limits. */
  readonly spendingLimits?: readonly SpendingLimitView[];
  readonly spendingLimitsFromChart?: boolean;
  /** Omitted unless the account is a grant. */
  readonly grant?: GrantView;
  readonly userData: bigint;
  readonly metadata: Buffer;
  /** Microseconds since the Unix epoch. */
  readonly openedAt: number;
  /** The current labels. Omitted if there are none. */
  readonly labels?: Labels;
  /** When the account was opened in the previous system, or 0 if it was not imported. */
  readonly importedTime: number;
}

export interface BalanceView {
  readonly account: string;
  /** The ledger's code. In a read of several balances, it is empty if the account doesn't exist. */
  readonly ledger: string;
  readonly debitsPosted: string;
  readonly creditsPosted: string;
  readonly debitsPending: string;
  readonly creditsPending: string;
  readonly posted: string;
  /** The amount that the account can still pay. Undefined if the account has no minimum balance. */
  readonly available: string | undefined;
  /** A counter that increases with each change of this balance. */
  readonly version: number;
  /**
   * What a send with `grants` can take from the account and its grants together. It is set by the option `grants` of
   * `balance`, and by `returnBalances` in such a send, unless the account has no minimum balance.
   */
  readonly spendable?: string;
}

export interface AccountBalance extends BalanceView {
  /** With the option `grants`: the account's unexpired grants, in the order in which a send spends them. */
  readonly grants?: readonly GrantBalance[];
  readonly position: ReadPosition;
}

/** The account details needed to build packed rows. */
export interface AccountHandle {
  /** The account's name, as given in the request. */
  readonly name: string;
  readonly handle: bigint;
  readonly ledger: string;
  /** Decimal places of the ledger's amounts. */
  readonly scale: number;
}

export interface RecordView {
  readonly offset: number;
  readonly term: number;
  /** Microseconds since the Unix epoch. */
  readonly timestamp: number;
  /** The record type: 0 for a producer's value, or 1 for a ledger.v1.LogRecord, which `decodeLedgerRecord` decodes. */
  readonly type: number;
  readonly value: Buffer;
  /** The key that the record was produced with. Omitted if it has none. */
  readonly key?: Buffer;
  /** The authenticated caller that wrote the record. Omitted if the caller was not authenticated. */
  readonly subject?: string;
}

export interface ServerView {
  /** The node's name. */
  readonly id: string;
  readonly address: string;
  readonly isLeader: boolean;
}

export interface ListOptions extends ReadOptions {
  /** Only accounts of this ledger. */
  readonly ledger?: string;
  /**
   * Only accounts whose names begin with this prefix. A page may then be shorter than `pageSize` even if more pages
   * follow.
   */
  readonly prefix?: string;
  /** Only accounts whose names match. A `*` stands for one segment, as in `sellers:*:payable`. */
  readonly pattern?: string;
  /** Inclusive bounds on the `funds` of an account. These, `order` and `grants` need `ledger`. */
  readonly minPosted?: string;
  readonly maxPosted?: string;
  readonly minAvailable?: string;
  readonly maxAvailable?: string;
  /**
   * A leading `-` puts the largest first. The first page decides which accounts each page has, so an account that keeps
   * matching is listed exactly once, however its balance changes. A page leaves out those that no longer match.
   */
  readonly order?: 'posted' | '-posted' | 'available' | '-available';
  /** Adds grants to their owners' `funds`, instead of listing them. */
  readonly grants?: boolean;
  /** Only accounts that currently have all of these labels. */
  readonly labels?: Labels;
  /** Only accounts whose available amount is negative. */
  readonly overdrawn?: boolean;
  /** Only expired grants that have money beyond their holds. */
  readonly unswept?: boolean;
  /** Also reads the `lateChanges` of the grants from the history. */
  readonly withLateChanges?: boolean;
  /** Maximum number of accounts per page, from 1 to 1,000. Default: 100. */
  readonly pageSize?: number;
  /** The `nextPageToken` of the previous page. */
  readonly pageToken?: string;
}

export interface ListHoldsOptions
  extends ReadOptions, Pick<ListTransfersOptions, 'side' | 'subaccounts' | 'ledger' | 'pageSize' | 'pageToken'> {}

export interface HoldPage {
  /** The pending transfers, without `hold.changedBy`. */
  readonly transfers: readonly TransferView[];
  /** Empty on the last page. A page may be short although more follow. */
  readonly nextPageToken: string;
  readonly position: ReadPosition;
}

export interface HeadOptions extends CallOptions {
  /** The ledger partition. Default: 0. */
  readonly partition?: number;
}

export interface PathOptions extends ReadOptions, HeadOptions {}

export interface SagaOptions extends ReadOptions {
  /** The ledger partition. Default: 0. */
  readonly partition?: number;
  /** Only the sagas of the transfer with this id. */
  readonly id?: string;
}

/** One side of a cross-partition transfer that is in progress. */
export interface Saga {
  readonly side: 'payer' | 'payee';
  /**
   * The payer's partition. The next field, `start`, is the offset of the record that started the transfer in that
   * partition.
   */
  readonly from: number;
  readonly start: number;
  /**
   * The payer's side is `trying` until the transfer is decided, and then `posting` or `cancelling`. The payee's side is
   * `held`, `refused`, `posted` or `cancelled`. An accepted pending transfer is `held`, and later takes the final
   * status of its hold: `posted`, `voided` or `expired`.
   */
  readonly status: string;
  /** Why the transfer was refused or cancelled. Empty otherwise. */
  readonly reason: ResultName<''>;
  /** True if the cancellation reached the payee's side before the transfer did. */
  readonly outOfOrder: boolean;
  /** The transfer's id. On the payee's side, the id, accounts, ledger and amount are empty once nothing is on hold. */
  readonly id: string;
  readonly debitAccount: string;
  readonly creditAccount: string;
  readonly ledger: string;
  readonly amount: string;
  /**
   * Set only on the payer's side: the payee's partition (`to`), the start time in microseconds since the Unix epoch
   * (`startedAt`), and the authenticated caller (`subject`).
   */
  readonly to: number;
  readonly startedAt: number;
  readonly subject: string;
}

/** An account's own money. Unlike `BalanceView.available`, it includes no overdraft, and every account has it. */
export interface Funds {
  readonly posted: string;
  /** The posted balance less the debits on hold. */
  readonly available: string;
}

export interface AccountPage {
  /** They have `funds` if the list has a threshold, an order or `grants`. */
  readonly accounts: readonly {
    readonly account: AccountView;
    readonly balance: BalanceView;
    readonly funds?: Funds;
    /**
     * With `withLateChanges`: a grant's net change at each effective time since its expiry, without closed periods. If it is
     * absent, as it is for a grant with many such transfers, read them with `listTransfers`.
     */
    readonly lateChanges?: readonly { readonly effectiveTime: number; readonly change: string }[];
  }[];
  /** The `pageToken` for the next page. Empty on the last page. */
  readonly nextPageToken: string;
  readonly position: ReadPosition;
}

/** Selects which time of a transfer is used: when the ledger recorded it (`posting`), or its effective time. */
export type TimeBasis = 'posting' | 'effective';

/**
 * A point in the ledger's history: either just after the record at `offset`, or after all records up to and including
 * `time`, which is an effective time unless `by` says otherwise.
 */
export type PointInTime = { readonly offset: number } | { readonly time: Time; readonly by?: TimeBasis };

export interface BalanceOptions extends ReadOptions {
  /**
   * Requests a past balance, whose `version` is always 0. A balance by effective time has no pending amounts and no
   * `available`.
   */
  readonly at?: PointInTime;
  /** Like `at`, but exclusive, as the end of a statement is. The start of June gives the end of May. */
  readonly before?: PointInTime;
  /** Adds `grants` and `spendable` to the current balance. */
  readonly grants?: boolean;
  /** The zone of a date, or of a time without an offset, such as `America/New_York`. Default: the ledger's. */
  readonly timeZone?: string;
}

export interface TransferFilter {
  /** Only transfers from or to this account. Each result includes the account's balance after that transfer. */
  readonly account?: string;
  /**
   * Also covers the accounts whose names begin with the account's name and a colon; at most 1,000. They are those of
   * `ledger`, or else of the account's ledger. A transfer among them is listed once, with a change of zero.
   */
  readonly subaccounts?: boolean;
  readonly side?: 'debit' | 'credit';
  /** Only transfers with these ids, at most 1,000. */
  readonly ids?: readonly string[];
  readonly ledger?: string;
  readonly kinds?: readonly (TransferView['kind'] | 'reversal')[];
  /** Only transfers with one of these results, or `any` for all. Default: `ok`. */
  readonly results?: readonly ResultName<'any' | 'refused'>[];
  readonly codes?: readonly number[];
  /** Only transfers of at least this amount. Both amount limits are inclusive. */
  readonly minAmount?: string;
  readonly maxAmount?: string;
  /** Only transfers that currently have all of these labels. */
  readonly labels?: Labels;
  /** Which time is used for filtering and sorting. Default: `effective` with `fromTime` or `toTime`, or else `posting`. */
  readonly by?: TimeBasis;
  /** Reverses the order. The balance shown for each transfer is still the balance after that transfer. */
  readonly newestFirst?: boolean;
  /** The `from` limits are inclusive and the `to` limits exclusive. Offsets can only be used with posting order. */
  readonly fromOffset?: number;
  readonly toOffset?: number;
  readonly fromTime?: Time;
  readonly toTime?: Time;
  /** The zone of a date, or of a time without an offset, such as `America/New_York`. Default: the ledger's. */
  readonly timeZone?: string;
}

export interface ListTransfersOptions extends TransferFilter, ReadOptions {
  /** Returns `keepRest` and `wholeTransaction` as each post and void was requested, which a copy of the ledger needs. */
  readonly withHoldEndings?: boolean;
  /** Maximum number of transfers per page, from 1 to 1,000. Default: 100. */
  readonly pageSize?: number;
  /** The `nextPageToken` of the previous page. The filter must be the same. */
  readonly pageToken?: string;
}

/** The effect of a transfer on the account whose statement is listed. */
export interface StatementEntry {
  readonly side: 'debit' | 'credit';
  /** Signed change of the posted balance. */
  readonly change: string;
  /** Signed change of the pending total on the side (debit or credit) that the transfer affects. */
  readonly pendingChange: string;
  /** Set if a row for a transaction changes the pending total of the other side. */
  readonly debitsPendingChange?: string;
  readonly creditsPendingChange?: string;
  /**
   * The posted balance after the transfer. Undefined in a list by effective time if the filters exclude some transfers.
   */
  readonly balance: string | undefined;
  /** With `subaccounts`: those of the covered accounts that the row concerns. */
  readonly accounts?: readonly string[];
}

export interface ListedTransfer extends TransferView {
  /** The transfer's effect on the account. Present only if the list was filtered by `account`. */
  readonly entry: StatementEntry | undefined;
  /** For a successful pending transfer, the amount that it put on hold, before any later change. */
  readonly amountHeld?: string;
  /** For a successful post, void or adjustment, the hold that it changed. */
  readonly changedHold?: HoldView;
  /** Set if a post or void left the rest of its hold open. */
  readonly keepRest?: true;
  /** Set for a post, void or expiry with `withHoldEndings`, unless older rules keep a copy from having the same effect. */
  readonly wholeTransaction?: boolean;
  /** Set for a forced post whose hold had already been released by its expiry. */
  readonly afterExpiry?: true;
}

export interface TransferPage {
  readonly transfers: readonly ListedTransfer[];
  /**
   * The `pageToken` for the next page, or empty on the last page. A page may be short or even empty although more pages
   * follow.
   */
  readonly nextPageToken: string;
  /** The state that the list reflects. It is the same for all pages. */
  readonly position: ReadPosition;
  /** For a statement: the balances before and after the whole range. */
  readonly opening: BalanceView | undefined;
  readonly closing: BalanceView | undefined;
  /** With `subaccounts`: the number of accounts that are covered. */
  readonly accounts?: number;
  /** Set if the pages end at this time because older history is retired. The page after them fails. */
  readonly retiredBefore?: number;
}

export type WatchOptions = ReadOptions;

/** One update from `watchBalances`. The first update has all balances, and later ones only those that changed. */
export interface BalanceChanges {
  /** The balances. For an account that does not exist, `ledger` is empty. */
  readonly balances: readonly BalanceView[];
  readonly position: ReadPosition;
}

/** The value or key of a record. Strings are sent as UTF-8. */
export type Value = Uint8Array | string;

export interface KeyedValue {
  readonly value: Value;
  /** The record's key, at most 1,024 bytes. */
  readonly key?: Value | undefined;
  /** Your own id for this record, which prevents duplicates. See `ProduceOptions.idempotencyKey`. */
  readonly idempotencyKey?: string | undefined;
  readonly producer?: ProducerSequence | undefined;
}

export interface StreamValue extends KeyedValue {
  /** By default, the partition is chosen from the key with `partitionOfKey`. Values without a key are spread evenly. */
  readonly partition?: number | undefined;
}

export interface RecordPlace {
  readonly partition: number;
  readonly offset: number;
  /** True if the idempotency key or producer sequence identified the record as a duplicate, so nothing was appended. */
  readonly replayed: boolean;
}

/** Identifies a record by its position in the sequence of records that one producer writes to one partition. */
export interface ProducerSequence {
  /** A random non-zero number that identifies the producer. The producer must keep using the same one. */
  readonly id: UInt64;
  /** A producer that takes over an id increases the epoch, which fences off the previous producer. Default: 0. */
  readonly epoch?: number;
  /** The record's sequence number: 0, 1, 2, … */
  readonly sequence: number;
}

/** A partition that this member of a consumer reads. */
export interface AssignedPartition {
  readonly partition: number;
  /** The first offset that this member will receive. */
  readonly nextOffset: number;
}

export interface ConsumedRecord extends RecordView {
  readonly partition: number;
}

/** The position of a named consumer in one partition. */
export interface ConsumerPosition {
  readonly consumer: string;
  readonly partition: number;
  /** All records before this offset have been processed. */
  readonly nextOffset: number;
  /** Number of records that have not been processed yet. */
  readonly lag: number;
}

export interface LogRange {
  /** The first offset that the log still retains. */
  readonly firstOffset: number;
  /** The offset that the next record will have. */
  readonly nextOffset: number;
}

/** A stream that has either limit ignores the retention flags of the nodes. */
export interface StreamRetention {
  /** The size to which each partition is trimmed, at least 1 MiB. */
  readonly retentionBytes?: number;
  /** The age after which records are deleted, at least ten seconds. */
  readonly retentionMs?: number;
}

export interface StreamView extends StreamRetention {
  readonly name: string;
  /** Number of partitions. They are numbered from 0. */
  readonly partitions: number;
  /** Microseconds since the Unix epoch. */
  readonly createdAt: number;
}

export interface StreamDescription extends Omit<StreamView, 'partitions'> {
  readonly partitions: readonly PartitionView[];
  readonly positions: readonly ConsumerPosition[];
  /** Sorted by name. A server before version 0.9 lists none. */
  readonly consumers: readonly ConsumerView[];
}

/** What the members of a named consumer read: all records, or the ledger's events that match each list. */
export type ConsumerFilter =
  | 'records'
  | {
      readonly types?: readonly EventTypePattern[];
      readonly accounts?: readonly string[];
      readonly ledgers?: readonly string[];
    };

export interface ConsumerView {
  readonly name: string;
  /** Missing if the consumer has stored none yet, or if the caller may only produce. */
  readonly filter?: ConsumerFilter;
  /** Health reports an older unprocessed record, or none if this is 0. Missing if the default of the nodes applies. */
  readonly maxAgeMs?: number;
  /** How long the oldest unprocessed record has been waiting, or 0 if there is none. */
  readonly oldestUnprocessedAgeMs: number;
  readonly members: readonly ConsumerMemberView[];
}

export interface ConsumerMemberView {
  /** A random id, which lasts as long as the member's connection. */
  readonly id: string;
  /** Name of the node to which the member is connected. */
  readonly node: string;
  readonly partitions: readonly number[];
}

/** A setting that is left out stays as it is. */
export interface ConsumerUpdate {
  /** Replaces the lists that it has, and keeps the others. Members with another filter end with CONSUMER_FILTER_MISMATCH. */
  readonly filter?: ConsumerFilter | undefined;
  /** The lists to remove from the filter. */
  readonly clearFilter?: readonly ('types' | 'accounts' | 'ledgers')[];
  /** The age of an unprocessed record above which health reports the consumer. 0 switches the report off. */
  readonly maxAgeMs?: number | 'default' | undefined;
}

export interface PartitionView extends LogRange {
  readonly partition: number;
  /** Number of the partition's Raft group. */
  readonly group: number;
  /** Name of the leading node; empty if unknown. */
  readonly leader: string;
  /** Names of the nodes that have a replica of the partition. */
  readonly members: readonly string[];
}

/** A record matches the filter if it matches at least one item in every list that is given. */
export interface RecordFilter {
  /** Record types: 0 for producers' values, 1 for the ledger's records. */
  readonly types?: readonly number[];
  /** Command names: `transfer`, `open_account`, `update_account`, `create_ledger`, `expire_hold`, … */
  readonly commands?: readonly string[];
  /** Codes of ledgers. */
  readonly ledgers?: readonly string[];
  /**
   * The payer, the payee, or the account being opened or changed. Give accounts by name here, or by handle in
   * `handles`.
   */
  readonly accounts?: readonly string[];
  readonly handles?: readonly UInt64[];
  /** Result names: `ok`, `insufficient_funds`, … */
  readonly results?: readonly ResultName[];
}

export interface ConsumeOptions extends CallOptions {
  /** Only matching records. The filter is applied on the server. */
  readonly filter?: RecordFilter;
  /** Ends the stream before this offset, without waiting for a record at that offset. */
  readonly until?: number;
  /** Called with the offset to resume from, even while no records match the filter. */
  readonly onProgress?: (nextOffset: number) => void;
}

export interface ProduceOptions extends CallOptions {
  /** Retries even if the value may already be in the log, which can create a duplicate. */
  readonly atLeastOnce?: boolean;
  /** Identifies what the value is about, such as an order. At most 1,024 bytes. */
  readonly key?: Value;
  /**
   * Your own id for this record, at most 64 bytes. The partition remembers the id for a day and does not append
   * duplicates, so the client can retry if the outcome is unknown.
   */
  readonly idempotencyKey?: string;
  /** Prevents duplicates like `idempotencyKey`, but with sequence numbers, which suits a producer of many records. */
  readonly producer?: ProducerSequence;
}

export interface StreamProduceOptions extends ProduceOptions {
  /** By default, the partition is chosen from the key with `partitionOfKey`. Values without a key are spread evenly. */
  readonly partition?: number;
}

export interface StreamConsumeOptions extends ConsumeOptions {
  /** The partition to read. Required if a named stream has several. */
  readonly partition?: number;
  /** The first offset. Default: 0. */
  readonly from?: number;
  /**
   * The `createdAt` of the stream to which `from` belongs. If the stream has been deleted and created again since, the
   * read fails with STREAM_NOT_FOUND.
   */
  readonly streamCreatedAt?: number;
}

/** The first retained record, the next record, or the first at or after a time. */
export type ConsumerStart = 'earliest' | 'latest' | { readonly time: Time };

export interface JoinOptions extends CallOptions {
  /** Where the consumer starts if it does not exist yet. Default: `earliest`. */
  readonly start?: ConsumerStart;
  /** Called with the full list of this member's partitions whenever the assignment changes. */
  readonly onAssigned?: (partitions: readonly AssignedPartition[]) => void;
  /**
   * How long the loop may take for one record or batch, from one second to one day. After that, other members take this
   * member's partitions, and it rejoins when the loop continues. The default is 30 seconds for `join` and five minutes
   * for `joinInBatches`, and doubles each time it is exceeded.
   */
  readonly processingTimeoutMs?: number;
  /** Called as soon as the processing timeout has cost this member its partitions, so that it can cancel its work. */
  readonly onStalled?: () => void;
}

export interface StatusOptions extends CallOptions {
  /** Also requests a hash of the state. Each server must read its entire state to compute it. */
  readonly stateHash?: boolean;
}

export interface SqlOptions extends CallOptions {
  /** Name or address of the server. Default: the first of `addresses`. */
  readonly server?: string;
  /** Returns only the first rows, at most 10,000. Without it, the result has all rows, or the call fails. */
  readonly maxRows?: number;
  /** The values of `$1`, `$2`, …, at most 1,000. */
  readonly parameters?: readonly SqlParameter[];
  /** The zone in which the statement reads and prints dates and times. Default: the database's setting. */
  readonly timeZone?: string;
  /** A consistency token that the rows must reflect, whatever `consistency` says. */
  readonly token?: string;
}

/** A single value of an SQL parameter. A number must be a safe integer, so pass amounts as text. */
export type SqlScalar = string | number | bigint | boolean | Date | Uint8Array | null;
/** A parameter of an SQL statement. A list becomes a Postgres array, as in `WHERE account = ANY($1)`. */
export type SqlParameter = SqlScalar | readonly SqlScalar[];
