/**
 * The client's arguments and results. Amounts are decimal strings; offsets and times (microseconds since the Unix epoch)
 * are safe integers. The types for operators are in cluster-calls.ts.
 */

/** What a client shows, and whom it trusts. Files are read again with each connection, so new ones need no restart. */
export interface CredentialOptions {
  /** The authority of the servers, in PEM, or `system` for those that Node.js trusts. Turns TLS on. */
  readonly caFile?: string;
  /** The client's certificate and its private key, in PEM. */
  readonly certFile?: string;
  readonly keyFile?: string;
  /** An access key or a JWT, sent with each call. */
  readonly accessToken?: string;
  /** A file with it. */
  readonly accessTokenFile?: string;
}

export interface ClientOptions extends CredentialOptions {
  /** Some servers of the cluster, as `host:port`. They name the others. */
  readonly addresses: readonly string[];
  /** Id of the cluster that the addresses belong to. Default: whichever cluster answers when the client connects. */
  readonly clusterId?: string;
  /** Milliseconds until a call gives up, retries included. Default 10,000. */
  readonly timeoutMs?: number;
  /** Milliseconds after which an unanswered read goes to another server. Default 2,500. */
  readonly attemptTimeoutMs?: number;
  /** Milliseconds between updates of the list of servers. Default 5,000. */
  readonly refreshIntervalMs?: number;
  /** Batches of single transfers in flight. Default 4. */
  readonly transferBatchesInFlight?: number;
  /** Batches of packed rows in flight. Default 8. */
  readonly rowBatchesInFlight?: number;
  /** Single transfers that may wait to be sent before callers have to wait. Default 65,536. */
  readonly maxQueuedTransfers?: number;
}

/** An unsigned 64-bit integer. */
export type UInt64 = number | bigint;

export interface TransferInput {
  /** A UUID in any spelling, or another text of 1 to 64 bytes. Default: a new UUIDv7, made before the first attempt. */
  readonly id?: string;
  /** The payer, either by name or by handle. Neither if it follows from another transfer. */
  readonly debitAccount?: string;
  readonly debitHandle?: UInt64;
  /** The payee, in the same way. */
  readonly creditAccount?: string;
  readonly creditHandle?: UInt64;
  /** A plain decimal, such as `"0.50"`. Default for posting and reversing: the whole amount. A void has none. */
  readonly amount?: string;
  /** Required if the transfer may open an account. */
  readonly ledger?: string;
  readonly code?: number;
  readonly userData?: UInt64;
  /** At most 1,024 bytes. */
  readonly metadata?: Uint8Array;
  /** Default: `plain`. `post` and `void` refer to a pending transfer. */
  readonly kind?: TransferKindName;
  readonly pendingId?: string;
  /** For a pending transfer: milliseconds after its timestamp until it expires. */
  readonly timeoutMs?: number;
  /** Moves or holds what the payer has, up to the amount. */
  readonly balancing?: boolean;
  /** Id of the transfer that this one reverses. */
  readonly reverses?: string;
  /** The effective time, in microseconds since the Unix epoch. */
  readonly effectiveTime?: number;
  /** For imported history: when it happened in the old books, in microseconds since the Unix epoch. */
  readonly importedTime?: number;
}

export type TransferKindName = 'plain' | 'pending' | 'post' | 'void';

/** A transfer that refers to another one. Accounts, ledger and amount default to those of the other one. */
export type FollowingInput = Omit<TransferInput, 'kind' | 'pendingId' | 'reverses' | 'timeoutMs' | 'balancing'>;

/** The outcome of one item of a write. */
export interface ItemOutcome {
  /** `ok`, or the name of the refusal in lower snake case: `insufficient_funds`, … */
  readonly result: string;
  /** A sentence for people; empty if the result is `ok`. */
  readonly message: string;
  /** Offset of the record in the log; for a repeat, of the first one. -1 if it was not logged, because the request was invalid. */
  readonly offset: number;
  /** Microseconds since the Unix epoch, on the leader's clock; for a repeat, of the first one. */
  readonly timestamp: number;
  /** It had been done or refused before, and this is the first outcome again. */
  readonly replayed: boolean;
}

export interface TransferOutcome extends ItemOutcome {
  readonly id: string;
  /** At the ledger's scale; empty if the ledger is unknown. */
  readonly amountMoved: string;
  /** At the ledger's scale; empty if nothing was held. */
  readonly amountHeld: string;
  /** With this token, a later read reflects this transfer. */
  readonly token: string;
}

/** The outcome of a transaction: all of its transfers are done, or none. */
export interface TransactionOutcome extends ItemOutcome {
  readonly id: string;
  /** Index of the transfer that failed the transaction; undefined if it was done. */
  readonly failed: number | undefined;
  /** In the order of the transfers. */
  readonly transfers: readonly TransferOutcome[];
  readonly token: string;
}

/** A row that was refused, or is a repeat. */
export interface RowNote {
  /** Index of the row in the batch. */
  readonly row: number;
  /** Number of the result; `resultName` gives its name. */
  readonly result: number;
  /** This is the first outcome again. */
  readonly replayed: boolean;
  /** For a repeat, that of the first one. */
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
  /** Rows that were refused, now or before. */
  readonly refused: readonly RowNote[];
  /** Rows that had already been done. */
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
  readonly result: string;
  /** `expiry`, in lists only: a hold expired. It has no id. */
  readonly kind: TransferKindName | 'expiry';
  readonly balancing: boolean;
  /** The pending transfer that it posts or voids or whose hold expired, and the transfer that it reverses. Empty if there is none. */
  readonly pendingId: string;
  readonly reverses: string;
  /** The transfers that reverse it, in log order. */
  readonly reversedBy: readonly string[];
  /** Milliseconds; 0 for none. */
  readonly timeoutMs: number;
  /** Microseconds since the Unix epoch; 0 if none was given. */
  readonly effectiveTime: number;
  readonly importedTime: number;
  /** Id of its transaction; empty for none. */
  readonly transaction: string;
  /** Only for successful pending transfers. */
  readonly hold: HoldView | undefined;
  /** Who asked for it; left out if nobody was authenticated. */
  readonly subject?: string;
}

/** The hold of a pending transfer. */
export interface HoldView {
  readonly amount: string;
  readonly status: 'pending' | 'posted' | 'voided' | 'expired';
  /** Microseconds since the Unix epoch; 0 for never. From then on it can't be posted, even if its status is still `pending`. */
  readonly expiresAt: number;
  /** The transfer that posted or voided it; empty for none. */
  readonly resolvedBy: string;
}

/** Transfers that are all done, in order, or none of them. */
export interface TransactionInput {
  /** Like the id of a transfer. Default: a new UUIDv7. */
  readonly id?: string;
  /** 1 to 8,190, of any kind. */
  readonly transfers: readonly TransferInput[];
}

/** 1 to 8,190 items. The accounts are opened before the transfers. */
export interface DryRunInput {
  readonly accounts?: readonly AccountInput[];
  /** Consecutive transfers with the same `transaction` are all done or none. */
  readonly transfers?: readonly (TransferInput & { readonly transaction?: string })[];
}

/** Like the outcomes of real calls, but what would be done now has offset -1 and timestamp 0. */
export interface DryRunOutcome {
  readonly accounts: readonly ItemOutcome[];
  readonly transfers: readonly Omit<TransferOutcome, 'token'>[];
  /** The balances afterwards of all accounts that the items name. */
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
  /** In minor units: 50n is 0.50 at scale 2. */
  readonly amountMinor: bigint;
  readonly code?: number;
  readonly userData?: bigint;
  /** Holds the amount until it is posted or voided. */
  readonly pending?: boolean;
  /** Moves or holds what the payer has, up to the amount. `amounts` of the outcome says how much that was. */
  readonly balancing?: boolean;
}

export interface LedgerInput {
  readonly code: string;
  /** Decimal places, 0 to 18. */
  readonly scale: number;
  readonly autoOpen?: boolean;
  readonly rounding?: 'reject' | 'half_up';
  /** Default limits of its accounts: a minimum of 0 and no maximum, unless given. `null` means no minimum. */
  readonly defaultMinBalance?: string | null;
  readonly defaultMaxBalance?: string;
}

export interface AccountInput {
  readonly name: string;
  readonly ledger: string;
  /** Default: the ledger's. `null` means no minimum. */
  readonly minBalance?: string | null;
  readonly maxBalance?: string;
  readonly userData?: UInt64;
  readonly metadata?: Uint8Array;
  /** For imported history: when it was opened in the old books, in microseconds since the Unix epoch. */
  readonly importedTime?: number;
}

/** Changes to an account. What is left out stays as it is. */
export interface AccountChange {
  /** Either the name or the handle. */
  readonly account?: string;
  readonly handle?: UInt64;
  /** `null` means no limit, `'default'` the ledger's limit. */
  readonly minBalance?: string | null;
  readonly maxBalance?: string | null;
  /** `true` closes the account, `false` reopens it. */
  readonly closed?: boolean;
}

export interface OpenAccountOutcome extends ItemOutcome {
  /** For packed rows. 0n if the account was not opened. */
  readonly handle: bigint;
}

/** What the answer to a read must reflect. */
export type ReadConsistency =
  /** Everything that was acknowledged before the read. This is the default. */
  | 'linearizable'
  /** Everything that this client has seen. */
  | 'at-least'
  /** Whatever the server has. */
  | 'stale'
  | { readonly atLeast: string }
  | { readonly maxStalenessMs: number };

export interface CallOptions {
  /** Milliseconds until the call gives up. Default: the client's `timeoutMs`. */
  readonly timeoutMs?: number;
  /** Ends the call or the stream. A write that was sent may still be done; the error then has `outcomeUnknown`. */
  readonly signal?: AbortSignal;
}

/** Options with a time limit. */
export type Timed<T extends CallOptions> = T & { readonly timeoutMs: number };

export interface ReadOptions extends CallOptions {
  readonly consistency?: ReadConsistency;
}

/** The place in the log that an answer reflects. */
export interface ReadPosition {
  readonly token: string;
  /** Offset of the last record that the answer reflects; -1 before the first. */
  readonly offset: number;
}

export interface AccountView {
  readonly name: string;
  readonly handle: bigint;
  readonly ledger: string;
  /** Undefined means no limit. */
  readonly minBalance: string | undefined;
  readonly maxBalance: string | undefined;
  readonly closed: boolean;
  readonly userData: bigint;
  readonly metadata: Buffer;
  /** Microseconds since the Unix epoch. */
  readonly openedAt: number;
  /** When it was opened in the old books; 0 unless it was imported. */
  readonly importedTime: number;
}

export interface BalanceView {
  readonly account: string;
  /** Empty if the account doesn't exist, when several were asked for. */
  readonly ledger: string;
  readonly debitsPosted: string;
  readonly creditsPosted: string;
  readonly debitsPending: string;
  readonly creditsPending: string;
  readonly posted: string;
  /** Undefined if the account has no minimum balance. */
  readonly available: string | undefined;
  /** Counts the changes of this balance. */
  readonly version: number;
}

/** What packed rows need of an account. */
export interface AccountHandle {
  /** As given in the request. */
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
  /** 0 for a producer's value. 1 for a ledger.v1.LogRecord, which `decodeLedgerRecord` decodes. */
  readonly type: number;
  readonly value: Buffer;
  /** The key that it was produced with; left out if it has none. */
  readonly key?: Buffer;
  /** Who wrote it; left out if nobody was authenticated. */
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
  /** Only names that begin with this. A page may then be short and still have a next one. */
  readonly prefix?: string;
  /** 1 to 1,000. Default: 100. */
  readonly pageSize?: number;
  /** `nextPageToken` of the page before. */
  readonly pageToken?: string;
}

export interface HeadOptions extends CallOptions {
  /** Of the ledger; default: 0. */
  readonly partition?: number;
}

export interface PathOptions extends ReadOptions, HeadOptions {}

export interface SagaOptions extends ReadOptions {
  /** Default: 0. */
  readonly partition?: number;
  /** Only those of the transfer with this id. */
  readonly id?: string;
}

/** One side of a transfer between partitions of the ledger that is under way. */
export interface Saga {
  readonly side: 'payer' | 'payee';
  /** The payer's partition, and the offset there of the record that began the transfer. */
  readonly from: number;
  readonly start: number;
  /**
   * The payer's side is `trying` until the transfer is decided, then `posting` or `cancelling`. The payee's side is `held`, `refused`,
   * `posted` or `cancelled`. A pending transfer that was accepted is `held`, and then what became of the hold: `posted`, `voided` or
   * `expired`.
   */
  readonly status: string;
  /** Why it was refused or is cancelled; empty if it was not. */
  readonly reason: string;
  /** It was cancelled on the payee's side before it arrived there. */
  readonly outOfOrder: boolean;
  /** This and the next ones are empty on the payee's side once nothing is held. */
  readonly id: string;
  readonly debitAccount: string;
  readonly creditAccount: string;
  readonly ledger: string;
  readonly amount: string;
  /** Only on the payer's side: the payee's partition, when it began, in microseconds since the Unix epoch, and who asked for it. */
  readonly to: number;
  readonly startedAt: number;
  readonly subject: string;
}

export interface AccountPage {
  readonly accounts: readonly { readonly account: AccountView; readonly balance: BalanceView }[];
  /** Empty on the last page. */
  readonly nextPageToken: string;
  readonly position: ReadPosition;
}

/** Which time of a transfer counts: when the ledger recorded it, or its effective time. */
export type TimeBasis = 'posting' | 'effective';

/** After the record at `offset`, or after everything up to and including `time`. */
export type PointInTime = { readonly offset: number } | { readonly time: number; readonly by?: TimeBasis };

export interface BalanceOptions extends ReadOptions {
  /** Asks for a past balance. Its `version` is 0. By effective time it has no pending amounts and no `available`. */
  readonly at?: PointInTime;
}

export interface TransferFilter {
  /** Only transfers from or to this account, with its balance after each. */
  readonly account?: string;
  readonly side?: 'debit' | 'credit';
  /** At most 1,000. */
  readonly ids?: readonly string[];
  readonly ledger?: string;
  readonly kinds?: readonly (TransferView['kind'] | 'reversal')[];
  /** Names of results, or `any`. Default: `ok`. */
  readonly results?: readonly string[];
  readonly codes?: readonly number[];
  /** Inclusive. */
  readonly minAmount?: string;
  readonly maxAmount?: string;
  /** Which time counts, also for the order. Default: `posting`. */
  readonly by?: TimeBasis;
  /** Reverses the order. Each transfer still has the balance after it. */
  readonly newestFirst?: boolean;
  /** `from` is inclusive, `to` exclusive. Offsets require the order of posting. */
  readonly fromOffset?: number;
  readonly toOffset?: number;
  readonly fromTime?: number;
  readonly toTime?: number;
}

export interface ListTransfersOptions extends TransferFilter, ReadOptions {
  /** 1 to 1,000. Default: 100. */
  readonly pageSize?: number;
  /** `nextPageToken` of the page before, with the same filter. */
  readonly pageToken?: string;
}

/** The effect of a transfer on the account of the list. */
export interface StatementEntry {
  readonly side: 'debit' | 'credit';
  /** Signed change of the posted balance. */
  readonly change: string;
  /** Signed change of the pending total on that side. */
  readonly pendingChange: string;
  /** The posted balance after the transfer. Undefined if filters leave out transfers in between. */
  readonly balance: string | undefined;
}

export interface ListedTransfer extends TransferView {
  /** Only with `account`. */
  readonly entry: StatementEntry | undefined;
}

export interface TransferPage {
  readonly transfers: readonly ListedTransfer[];
  /** Empty on the last page. A page may be short or even empty and still have a next one. */
  readonly nextPageToken: string;
  /** The same for all pages of a list. */
  readonly position: ReadPosition;
  /** Of a statement: the balances before and after the whole range. */
  readonly opening: BalanceView | undefined;
  readonly closing: BalanceView | undefined;
}

export type WatchOptions = ReadOptions;

/** First all balances, later those that changed. */
export interface BalanceChanges {
  /** An account that does not exist has an empty ledger. */
  readonly balances: readonly BalanceView[];
  readonly position: ReadPosition;
}

/** Text is sent as UTF-8. */
export type Value = Uint8Array | string;

export interface KeyedValue {
  readonly value: Value;
  /** At most 1,024 bytes. */
  readonly key?: Value | undefined;
  /** As in ProduceOptions. */
  readonly idempotencyKey?: string | undefined;
  readonly producer?: ProducerSequence | undefined;
}

export interface StreamValue extends KeyedValue {
  /** Default: the key chooses it, as `partitionOfKey` does. Values without a key are spread evenly. */
  readonly partition?: number | undefined;
}

export interface RecordPlace {
  readonly partition: number;
  readonly offset: number;
  /** The record was there before, since it has an idempotency key or a producer. */
  readonly replayed: boolean;
}

/** Where a record stands among those that a producer writes to one partition. */
export interface ProducerSequence {
  /** A random number, not 0, which the producer keeps. */
  readonly id: UInt64;
  /** Whoever takes over an id raises it, and shuts out the producer before. Default: 0. */
  readonly epoch?: number;
  /** 0, 1, 2, … */
  readonly sequence: number;
}

/** A partition that this member of a consumer reads. */
export interface AssignedPartition {
  readonly partition: number;
  /** The first offset that it gets. */
  readonly nextOffset: number;
}

export interface ConsumedRecord extends RecordView {
  readonly partition: number;
}

/** How far a named consumer is in one partition. */
export interface ConsumerPosition {
  readonly consumer: string;
  readonly partition: number;
  /** Everything before this offset is done. */
  readonly nextOffset: number;
  /** Records that are not done. */
  readonly lag: number;
}

export interface LogRange {
  /** The first offset that the log still has. */
  readonly firstOffset: number;
  /** The offset that the next record will have. */
  readonly nextOffset: number;
}

export interface StreamView {
  readonly name: string;
  /** How many it has. They are numbered from 0. */
  readonly partitions: number;
  /** Microseconds since the Unix epoch. */
  readonly createdAt: number;
}

export interface StreamDescription extends Omit<StreamView, 'partitions'> {
  readonly partitions: readonly PartitionView[];
  readonly positions: readonly ConsumerPosition[];
}

export interface PartitionView extends LogRange {
  readonly partition: number;
  /** Number of its Raft group. */
  readonly group: number;
  /** Name of the leading node; empty if unknown. */
  readonly leader: string;
  /** Names of the nodes that hold it. */
  readonly members: readonly string[];
}

/** A record matches if it matches one item of each given list. */
export interface RecordFilter {
  /** 0 for producers' values, 1 for the ledger's records. */
  readonly types?: readonly number[];
  /** `transfer`, `open_account`, `update_account`, `create_ledger`, `expire_hold`, … */
  readonly commands?: readonly string[];
  /** Codes of ledgers. */
  readonly ledgers?: readonly string[];
  /** Payer, payee, or the account that is opened or changed: by name or by handle. */
  readonly accounts?: readonly string[];
  readonly handles?: readonly UInt64[];
  /** `ok`, `insufficient_funds`, … */
  readonly results?: readonly string[];
}

export interface ConsumeOptions extends CallOptions {
  /** Only matching records. The servers leave out the others. */
  readonly filter?: RecordFilter;
  /** Ends before this offset, without waiting for a record there. */
  readonly until?: number;
  /** Called with the offset to continue from, also while nothing matches the filter. */
  readonly onProgress?: (nextOffset: number) => void;
}

export interface ProduceOptions extends CallOptions {
  /** Retries even if the value may already be in the log. It may then be there twice. */
  readonly atLeastOnce?: boolean;
  /** Says what the value is about, such as an order. At most 1,024 bytes. */
  readonly key?: Value;
  /**
   * Your own id for this record, of at most 64 bytes, which the partition remembers for a day: a repeat appends nothing. So the
   * client retries if the outcome is unknown.
   */
  readonly idempotencyKey?: string;
  /** The same for a producer of many records. */
  readonly producer?: ProducerSequence;
}

export interface StreamProduceOptions extends ProduceOptions {
  /** Default: the key chooses it, as `partitionOfKey` does. Values without a key are spread evenly. */
  readonly partition?: number;
}

export interface StreamConsumeOptions extends ConsumeOptions {
  /** Default: 0. */
  readonly partition?: number;
  /** The first offset. Default: 0. */
  readonly from?: number;
}

export interface JoinOptions extends CallOptions {
  /** Called with all partitions that this member reads from now on. */
  readonly onAssigned?: (partitions: readonly AssignedPartition[]) => void;
}

export interface StatusOptions extends CallOptions {
  /** Also asks for a hash of the state, for which each server reads all of it. */
  readonly stateHash?: boolean;
}

export interface SqlOptions extends CallOptions {
  /** Name or address of the server. Default: the first of `addresses`. */
  readonly server?: string;
  /** At most 10,000. Default: 1,000. */
  readonly maxRows?: number;
  /** The values of `$1`, `$2`, …, at most 1,000. */
  readonly parameters?: readonly SqlParameter[];
  /**
   * Waits until the rows reflect the answer with this token. Default: everything that this client has written or read.
   * With an empty token, the rows are read as they are.
   */
  readonly token?: string;
}

/** A number must be a safe integer; pass amounts as text. */
export type SqlScalar = string | number | bigint | boolean | Date | Uint8Array | null;
/** A list becomes a Postgres array, as in `WHERE account = ANY($1)`. */
export type SqlParameter = SqlScalar | readonly SqlScalar[];
