/**
 * Ledger commands as objects. The API creates them and clients read them. In the log, each is encoded as a
 * `ledger.v1.LogRecord`.
 */
import { type AccountingCommand } from '../accounting/accounting-commands';
import { type GrantTerms } from '../grants/grant-terms';
import { type SpendingLimit, type SpendingSetting } from '../spending/spending-limits';
import { type Freeze, type Side } from './freezes';
import { type TransferId } from './identifiers';
import { type LabelChange, type Labels } from '../labels/labels';
import { type Condition } from './conditions';
import { type RoundCommand } from './round-commands';
import { type SplitCommand } from './split-command';
import { type TransferAttributes } from './transfer-attributes';
import { type ResultCode } from './result-codes';

/** Says when a command without an id must not be applied. Requires rules version 6. */
export interface ChangeGuard {
  /** Base64 text: 16 bytes that all attempts of the change share, followed by 8 bytes of a digest of its content. */
  readonly key?: string | undefined;
  /** Set if the caller is not an administrator. */
  readonly obeysLocks?: boolean | undefined;
  /** Set if new spending limits must not leave out one that the account has. Requires rules version 10. */
  readonly keepsLimits?: boolean | undefined;
}

export interface Guarded {
  /** Only the commands that are `guarded` in definitions.ts store this field. */
  readonly guard?: ChangeGuard | undefined;
}

export interface CreateLedgerCommand {
  readonly kind: 'create_ledger';
  readonly code: string;
  readonly scale: number;
  readonly autoOpen: boolean;
  /** 0 for reject, 1 for half up. The state machine refuses other values. */
  readonly rounding: number;
  /** Minor units; undefined means no limit. The usual minimum of 0 must be given explicitly. */
  readonly defaultMinBalance: bigint | undefined;
  readonly defaultMaxBalance: bigint | undefined;
  /** See `SetTimeZoneCommand`. The copies in other partitions have none. */
  readonly timeZone?: string | undefined;
}

/**
 * A balance limit in a command. `default` selects the ledger's default limit. `given` specifies the limit as a decimal,
 * which must not have more decimal places than the ledger's scale.
 */
export type LimitSpec =
  | { readonly kind: 'default' }
  | { readonly kind: 'none' }
  | { readonly kind: 'given'; readonly text: string };

export interface OpenAccountCommand extends Guarded {
  readonly kind: 'open_account';
  readonly name: string;
  readonly ledger: string;
  readonly min: LimitSpec;
  readonly max: LimitSpec;
  readonly userData: bigint;
  readonly metadata: Buffer;
  /**
   * For an imported account: when the account was opened in the previous system, in microseconds since the Unix epoch.
   */
  readonly importedTime?: number | undefined;
  /** If undefined, the account has the spending limits of its chart entry. */
  readonly spendingLimits?: readonly SpendingLimit[] | undefined;
  readonly grant?: GrantTerms | undefined;
  readonly labels?: Labels | undefined;
}

export type AccountRef = { readonly name: string } | { readonly handle: number };

/** Changes an account. Undefined fields stay as they are. Either all changes are made or none. */
export interface UpdateAccountCommand extends Guarded {
  readonly kind: 'update_account';
  readonly account: AccountRef;
  readonly min: LimitSpec | undefined;
  readonly max: LimitSpec | undefined;
  /** True closes the account, and false reopens it. */
  readonly closed: boolean | undefined;
  readonly frozen?: Freeze | undefined;
  /** This side stays frozen if it is, although `frozen` leaves it out. Requires rules version 10. */
  readonly keptSide?: Side | undefined;
  readonly spendingLimits?: SpendingSetting | undefined;
  /** Whether only an administrator may change the freeze, or the balance and spending limits. */
  readonly freezeLocked?: boolean | undefined;
  readonly limitsLocked?: boolean | undefined;
  readonly labels?: LabelChange | undefined;
}

/** Sets and deletes labels of a stored transfer. Requires rules version 4. */
export interface LabelTransferCommand extends Guarded {
  readonly kind: 'label_transfer';
  readonly id: TransferId;
  /** Offset of the transfer's record in this partition. Readers of the log use this offset to find the transfer. */
  readonly offset: number;
  readonly change: LabelChange;
  /** In the first record: the labels that all the transfers had when the node read them. Only events use them. */
  readonly seen?: Labels | undefined;
  /** Set if all transfers of a transaction change at once, each by one of several consecutive records. */
  readonly group?: TransactionPosition | undefined;
  /** Set for the payee's side of a cross-partition transfer: the payer's partition and the start offset there. */
  readonly origin?: { readonly partition: number; readonly start: number } | undefined;
}

/** An amount, given either as a normalised decimal or in minor units. */
export type AmountSpec = { readonly text: string } | { readonly minor: bigint };

/** The position of a transfer in a transaction. The records of a transaction are consecutive and in a single chunk. */
export interface TransactionPosition {
  readonly id: TransferId;
  /** From 0 to `size` - 1. */
  readonly index: number;
  readonly size: number;
  /**
   * Tells the router that a node has computed the transaction's amounts from an earlier read. The flag is not stored
   * with the transfer; see `StartCrossTransferCommand.isComputed`.
   */
  readonly isComputed?: boolean | undefined;
}

/** The options that transfers and splits share. */
export interface TransferControls {
  /** Ignores balance limits, spending limits and freezes. A forced post may exceed its hold, or follow its end. */
  readonly force?: boolean | undefined;
  /** Stores the resulting balances with the transfer; see resulting-balances.ts. A retry need not repeat this. */
  readonly returnBalances?: boolean | undefined;
}

/** Fields that every kind of transfer has. */
interface CommonFields extends TransferAttributes, TransferControls {
  readonly id: TransferId;
  /** With `force`: the `SideBit`s of the accounts whose limits still apply. A retry need not repeat this. */
  readonly unforcedSides?: number | undefined;
  /** Code of the ledger; empty for the ledger of the accounts. */
  readonly ledger: string;
  readonly code: number;
  readonly userData: bigint;
  readonly metadata: Buffer;
  readonly group?: TransactionPosition | undefined;
  /**
   * Set by `repartition` and the import on the copy of what a split has decided. A post or void then counts for the whole
   * transaction, and an expired grant pays. On a reversal, it only keeps the node from adding releases, and is not logged.
   */
  readonly isLeg?: boolean | undefined;
  readonly labels?: Labels | undefined;
  /**
   * The labels that a cross-partition transfer inherits from the transfer that it refers to. The payer's partition sets
   * this field in the transfer's steps.
   */
  readonly inheritedLabels?: Labels | undefined;
  readonly conditions?: readonly Condition[] | undefined;
}

/** A plain transfer, or a pending one (`TransferFlag.PENDING`), which only puts the amount on hold. */
export interface TransferCommand extends CommonFields {
  readonly kind: 'transfer';
  readonly debit: AccountRef;
  readonly credit: AccountRef;
  readonly amount: AmountSpec;
  /** A combination of `TransferFlag.PENDING` and `TransferFlag.BALANCING`. */
  readonly flags: number;
  /** Set by `repartition` on a grant's debit that it has copied from a send with grants; see `OwnerUse`. */
  readonly countsForOwner?: boolean | undefined;
  /** For a pending transfer: milliseconds from its timestamp until the hold expires. */
  readonly timeoutMs?: number | undefined;
}

/**
 * A transfer that posts, voids or adjusts a hold, or reverses a transfer. Undefined fields are taken from the
 * referenced transfer.
 */
export interface ReferringCommand extends CommonFields {
  readonly kind: 'refer';
  readonly action: 'post' | 'void' | 'reverse' | 'adjust';
  readonly to: TransferId;
  /**
   * Set on a reversal if the node has not found `to`, and so could not add the releases of its holds. A retry need not
   * repeat this. Requires rules version 10.
   */
  readonly isUnplanned?: boolean | undefined;
  readonly debit: AccountRef | undefined;
  readonly credit: AccountRef | undefined;
  /**
   * The amount, or undefined for the full amount. A void has an amount only if `keepRest` is set. For an adjustment,
   * this is the new amount of the hold.
   */
  readonly amount: AmountSpec | undefined;
  /** For a post or a void with an amount: whether the rest stays on hold. */
  readonly keepRest?: boolean | undefined;
  /** For an adjustment: milliseconds from its timestamp until the hold expires. */
  readonly timeoutMs?: number | undefined;
}

/**
 * Releases the hold with the earliest expiry time, provided that this hold has expired by the time of the batch. The
 * leader writes this command.
 */
export interface ExpireHoldCommand {
  readonly kind: 'expire_hold';
}

/** Sets how long ids are remembered. Written by the system when a cluster is created. */
export interface SetDedupAgeCommand {
  readonly kind: 'set_dedup_age';
  /** 0 means that ids are remembered forever. */
  readonly ageMs: number;
}

/**
 * Makes the cluster assign each account to a partition by the key in the account's name; see
 * placement/account-placement.ts. This command is written when a cluster is created.
 */
export interface UsePlacementKeysCommand {
  readonly kind: 'use_placement_keys';
  /** Whether ids are placed too; see id-placement.ts. Only a cluster that starts with rules version 6 has this. */
  readonly placesIds?: boolean | undefined;
}

/** Adds an access key. Commands for access keys and the policy are system records, and require rules version 3. */
export interface CreateAccessKeyCommand {
  readonly kind: 'create_access_key';
  readonly name: string;
  /** SHA-256 of the key. */
  readonly hash: Buffer;
  readonly createdBy: string;
}

export interface RevokeAccessKeyCommand {
  readonly kind: 'revoke_access_key';
  readonly name: string;
}

export interface SetAccessPolicyCommand {
  readonly kind: 'set_access_policy';
  readonly policy: string;
}

export type AccessCommand = CreateAccessKeyCommand | RevokeAccessKeyCommand | SetAccessPolicyCommand;

/** Adds a stream to the catalog. Catalog commands are system records of group 0, and require rules version 3. */
export interface CreateStreamCommand {
  readonly kind: 'create_stream';
  readonly name: string;
  readonly partitions: number;
}

export interface DeleteStreamCommand {
  readonly kind: 'delete_stream';
  readonly name: string;
}

/** Assigns a Raft group to a set of nodes. Written by the leader of group 0. */
export interface PlaceGroupCommand {
  readonly kind: 'place_group';
  readonly group: number;
  /** Ids of the nodes that host the group. */
  readonly members: readonly string[];
}

/** Stores a named consumer's positions in the partitions of a stream. */
export interface CommitPositionsCommand extends Guarded {
  readonly kind: 'commit_positions';
  readonly consumer: string;
  /** Empty for the default stream. */
  readonly stream: string;
  readonly positions: readonly PartitionPosition[];
}

export interface PartitionPosition {
  readonly partition: number;
  /**
   * The ownership epoch. A consumer member increments the epoch when it takes over the partition. A commit that raises
   * the epoch leaves the offset unchanged.
   */
  readonly epoch: number;
  /** All records before this offset have been processed. */
  readonly nextOffset: number;
}

/** Removes the positions of a named consumer in a stream. Requires rules version 4. */
export interface DeleteConsumerCommand extends Guarded {
  readonly kind: 'delete_consumer';
  readonly consumer: string;
  /** Empty for the default stream. */
  readonly stream: string;
}

/** What the members of a named consumer read. The lists are sorted, and have no repeats. */
export interface ConsumerFilter {
  /** False for all records, in which case the lists are empty. */
  readonly events: boolean;
  readonly eventTypes: readonly string[];
  readonly accounts: readonly string[];
  readonly ledgers: readonly string[];
}

/** Changes the settings of a named consumer. Requires rules version 10. */
export interface UpdateConsumerCommand extends Guarded {
  readonly kind: 'update_consumer';
  readonly consumer: string;
  /** Empty for the default stream. */
  readonly stream: string;
  /** Undefined to keep the filter. */
  readonly filter: ConsumerFilter | undefined;
  /** The lists of the stored filter that stay in place of those of `filter`, as bits in the order of `CONSUMER_LISTS`. */
  readonly keptLists?: number | undefined;
  /** True if a member has brought the filter. It then creates the consumer if necessary, and replaces no other filter. */
  readonly isAdoption: boolean;
  /** Whether `maxAgeMs` replaces the threshold, even if it is undefined. */
  readonly replacesMaxAge: boolean;
  /** See `ConsumerSettings.maxAgeMs`. */
  readonly maxAgeMs: number | undefined;
}

/** Sets the number of nodes that hold each ledger partition other than partition 0. */
export interface SetReplicationCommand {
  readonly kind: 'set_replication';
  /** 0 for all nodes. */
  readonly replicas: number;
  /** The id of the cluster, if the command is part of its bootstrap. */
  readonly clusterId?: string | undefined;
}

export type CatalogCommand =
  | SetReplicationCommand
  | CreateStreamCommand
  | DeleteStreamCommand
  | PlaceGroupCommand
  | CommitPositionsCommand
  | UpdateConsumerCommand
  | DeleteConsumerCommand;

/** Adds a webhook. Webhook commands are system records of group 0, and require rules version 3. */
export interface CreateWebhookCommand {
  readonly kind: 'create_webhook';
  readonly name: string;
  readonly url: string;
  readonly secret: Buffer;
  /** An encoded log.v1.RecordFilter; empty for all records. */
  readonly filter: Buffer;
  /** Offset of the first record to deliver. If undefined, delivery starts with the next record that is written. */
  readonly from: number | undefined;
  /** Offsets of the first records to deliver from ledger partitions 1, 2 and so on. */
  readonly others?: readonly number[] | undefined;
  readonly createdBy: string;
}

/** Changes the settings that it gives. Requires rules version 7. */
export interface UpdateWebhookCommand {
  readonly kind: 'update_webhook';
  readonly name: string;
  readonly url?: string | undefined;
  readonly replacesFilter: boolean;
  /** An encoded log.v1.RecordFilter; empty for all records. */
  readonly filter: Buffer;
  readonly batchSize?: number | undefined;
  readonly concurrency?: number | undefined;
  /** With `replacesFilter`: bit N is set if the filter's list with the field number N stays as it is. */
  readonly keptLists?: number | undefined;
}

export interface DeleteWebhookCommand {
  readonly kind: 'delete_webhook';
  readonly name: string;
}

/** Changes the state of a webhook; see WebhookState. */
export interface ReportWebhookCommand {
  readonly kind: 'report_webhook';
  readonly name: string;
  readonly state: number;
  /** Why the webhook is failing or paused. May be empty. */
  readonly reason: string;
}

/** Replaces the secret of a webhook. Requires rules version 4. */
export interface RotateWebhookSecretCommand {
  readonly kind: 'rotate_webhook_secret';
  readonly name: string;
  readonly secret: Buffer;
  /** Maximum time for which requests are also signed with the previous secrets. */
  readonly overlapMs: number;
}

export type WebhookCommand =
  | CreateWebhookCommand
  | UpdateWebhookCommand
  | DeleteWebhookCommand
  | ReportWebhookCommand
  | RotateWebhookSecretCommand;

/** A post, void or reversal of a cross-partition transfer. */
export interface ReferringCrossTransfer extends ReferringCommand {
  readonly debit: AccountRef;
  readonly credit: AccountRef;
}

/** A transfer command that involves two partitions. Both accounts are given by name. */
export type CrossTransferRequest = TransferCommand | ReferringCrossTransfer;

/**
 * A transaction whose payers are in several partitions. The first payer's partition coordinates the transaction, and
 * begins by recording each transfer as a proposal.
 */
export interface MultiPayerTransaction {
  /** SHA-256 hash of all transfers in the transaction; see transaction-digest.ts. */
  readonly digest: Buffer;
  /**
   * Identifies the record that proposed the transfer. This field is set in the payer's partition, and is undefined in
   * the proposal itself.
   */
  readonly proposal?: ProposalRef | undefined;
}

export interface ProposalRef {
  /** The coordinating partition, and the offset of the proposal in its log. */
  readonly partition: number;
  readonly start: number;
  /** The coordinating partition has finished all transfers that it started before this offset. */
  readonly oldest: number;
  /** The caller that requested the transfer, or empty if the caller was not authenticated. */
  readonly subject: string;
}

/**
 * Starts a cross-partition transfer. Requires rules version 3. src/partitions/cross/cross-transfer.ts describes the
 * protocol.
 */
export interface StartCrossTransferCommand {
  readonly kind: 'start_crossing';
  readonly transfer: CrossTransferRequest;
  /** The partitions of the payer and of the payee. */
  readonly from: number;
  readonly to: number;
  /** Set if the record starts a three-step transfer under rules version 5; see participant/three-step-transfers.ts. */
  readonly isThreeStep?: boolean | undefined;
  /** Set if the coordinator has decided the transfer. This number identifies it in place of the record's offset. */
  readonly start?: number | undefined;
  /** For a reversal: the offset in partition `to` at which the reversed transfer started. */
  readonly reversed?: number | undefined;
  /** Only rules versions 3 and 4 use this field and the following ones. */
  readonly multiPayer?: MultiPayerTransaction | undefined;
  /**
   * The `transactionDigest` of the transaction, set if all of its payers are in one partition. Requires rules version
   * 4.
   */
  readonly transactionDigest?: Buffer | undefined;
  /**
   * The reason why the payee's account would refuse the transfer. Set only if the sender of this record has read that
   * account. The rules report this refusal at the point where they would check a local payee. Requires rules version 4.
   */
  readonly payeeRefusal?: ResultCode | undefined;
  /**
   * For a proposal: whether the transfers of its transaction are checked in order. The fields below may be used only
   * for transfers that are checked in order. This field and the fields below require rules version 4.
   */
  readonly isOrdered?: boolean | undefined;
  /** A tentative transfer starts only if it is accepted. Otherwise nothing changes, and its result is RECORD_UNUSED. */
  readonly isTentative?: boolean | undefined;
  /**
   * For a tentative transfer: the offset of an earlier proposal. This transfer may start only if the transfer of that
   * proposal has already started in this partition.
   */
  readonly follows?: number | undefined;
  /** Cancels the transfer: if it has not started yet, it fails with LINKED_TRANSFER_FAILED. */
  readonly isCancelled?: boolean | undefined;
  /** The amount that earlier transfers of the transaction have reserved for the payer, in minor units. */
  readonly allowance?: bigint | undefined;
  /**
   * Whether partition `from` decides the transfer without an in-transit account. Such a transfer either changes
   * a hold within one partition, or is going to be refused. If the transfer omits an account, that account has an empty
   * name. `payeeRefusal` is then any refusal that the sender has foreseen.
   */
  readonly isLocal?: boolean | undefined;
  /**
   * Set if the transaction's id is already in use. The transfers are then only compared with the stored transfers, and
   * no transfer starts. In a proposal with this flag, `transactionDigest` is the digest that a single partition would
   * store if it decided all the transfers itself.
   */
  readonly isRetry?: boolean | undefined;
  /**
   * The minor units that are left of the referenced transfer. Set only if an earlier transfer of the same transaction
   * is the referenced transfer, or has changed it. `reversed` is then the start offset of that earlier transfer.
   */
  readonly available?: bigint | undefined;
  /**
   * For a transfer that is going to be refused: the number of the transfer's ledger. Used if partition `from` cannot
   * determine the ledger itself.
   */
  readonly payeeLedger?: number | undefined;
  /**
   * For an adjustment with `isLocal`: the amount that earlier transfers of the transaction take from the payee, in
   * minor units. Any other transfer carries this amount in its `reserve_crossing` record.
   */
  readonly payeeAllowance?: bigint | undefined;
  /**
   * Set if a node has computed the amount from an earlier read. If that much is no longer available, the transfer fails
   * with PARTITION_UNAVAILABLE, which leaves the ids free for another attempt.
   */
  readonly isComputed?: boolean | undefined;
}

/** A system record that moves the right to use an id; see partitions/id-claims.ts. Requires rules version 4. */
export interface ClaimIdCommand {
  readonly kind: 'claim_id';
  readonly id: TransferId;
  /** Whether `id` is a transaction id. Transfer ids and transaction ids are separate namespaces. */
  readonly isTransaction: boolean;
  /** The partition that applies this record. */
  readonly from: number;
  /** The partition that wants the id. */
  readonly to: number;
  /**
   * The number of times that the id had moved between partitions when it reached `from`, as far as the sender knows.
   */
  readonly generation: number;
}

/** Identifies an incoming transfer by the payer's partition and the offset of its `start_crossing` record there. */
interface CrossTransferOrigin {
  readonly from: number;
  readonly start: number;
  /**
   * All transfers that partition `from` started before this offset have finished, so the payee's partition can discard
   * its entries for them.
   */
  readonly oldest: number;
}

export interface ReserveCrossTransferCommand extends CrossTransferOrigin {
  readonly kind: 'reserve_crossing';
  readonly to: number;
  readonly transfer: CrossTransferRequest;
  /** Code and scale of the payer's ledger, and the amount on hold in the payer's partition, in minor units. */
  readonly ledger: string;
  readonly scale: number;
  readonly amount: bigint;
  /** The caller that requested the transfer, or empty if the caller was not authenticated. */
  readonly subject: string;
  /**
   * If true, the amount is posted immediately, or stays on hold if the transfer is pending. No `settle_crossing`
   * follows.
   */
  readonly settles?: boolean;
  /** The time of the start, which is the transfer's time in both partitions. Requires rules version 5. */
  readonly time?: number | undefined;
  /** The amount that earlier transfers of the transaction take from the payee, in minor units. Requires rules version 4. */
  readonly allowance?: bigint | undefined;
}

export interface DecideCrossTransferCommand {
  readonly kind: 'decide_crossing';
  readonly start: number;
  /** A result code. 0 posts the transfer, and any other code cancels it and gives the reason. */
  readonly result: number;
  /** True if the payee's side is already settled, so the payer's partition can stop tracking the transfer. */
  readonly finishes?: boolean | undefined;
  /** Whether the temporary hold is taken out of the versions of the two balances. Requires rules version 4. */
  readonly countsOnce?: boolean | undefined;
  /** Whether a refusal leaves the id of the transaction unused. Requires rules version 4. */
  readonly keepsIdFree?: boolean | undefined;
  /** Whether the id of the transaction is stored with the transfer, for lookups. Requires rules version 4. */
  readonly namesTransaction?: boolean | undefined;
  /** If the result is CONDITION_FAILED: the number of the condition. Requires rules version 4. */
  readonly failedCondition?: number | undefined;
}

export interface SettleCrossTransferCommand extends CrossTransferOrigin {
  readonly kind: 'settle_crossing';
  /** True posts the amount on hold, and false releases it. */
  readonly posts: boolean;
  /** Whether the temporary hold is taken out of the versions of the two balances. Requires rules version 4. */
  readonly countsOnce?: boolean | undefined;
  /**
   * Set if this transfer increases a hold. The value is the start offset of the pending transfer in the payer's
   * partition.
   */
  readonly hold?: number | undefined;
}

/** Posts or releases a hold in the payee's partition in the same way as the payer's partition did. */
export interface ResolveCrossTransferCommand extends CrossTransferOrigin {
  readonly kind: 'resolve_crossing';
  /** Offset in the payer's partition at which the pending transfer started. */
  readonly hold: number;
  /**
   * Amount to post, in minor units. The remainder is released, so 0 releases the whole hold. If the hold stays open,
   * this is the amount of the post, void or adjustment.
   */
  readonly amount: bigint;
  /** The post or void; undefined if the hold has expired. */
  readonly transfer: CrossTransferRequest | undefined;
  /** The time of the expiry in the payer's partition. Requires rules version 5. */
  readonly time?: number | undefined;
  readonly subject: string;
}

export interface FinishCrossTransfersCommand {
  readonly kind: 'finish_crossings';
  readonly starts: readonly number[];
}

/**
 * Checks a deferred condition in the partition of the condition's account, and changes nothing. The result is OK,
 * CONDITION_FAILED, or PARTITION_UNAVAILABLE if it depends on other transfers in flight. Requires rules version 4.
 */
export interface CheckCrossTransferCommand {
  readonly kind: 'check_crossing';
  readonly condition: Condition;
  /** The amount that the request has yet to add to the balance that is tested, in minor units. It may be negative. */
  readonly change: bigint;
  /** The canonical id of the request's transaction, or an empty string for a standalone transfer. */
  readonly transaction: string;
  /** For a standalone transfer: the payer's partition, and the offset of the `start_crossing` record there. */
  readonly from: number;
  readonly start: number;
  /** The partition of the account. */
  readonly to: number;
}

export type CrossTransferCommand =
  | StartCrossTransferCommand
  | ReserveCrossTransferCommand
  | CheckCrossTransferCommand
  | DecideCrossTransferCommand
  | SettleCrossTransferCommand
  | ResolveCrossTransferCommand
  | FinishCrossTransfersCommand;

/**
 * A start or reserve step whose transfer is still an encoded `ledger.v1.TransferCommand`. Every node applies these
 * steps for every cross-partition transfer, so the bytes are passed on instead of being decoded and encoded again.
 */
export type Encoded<Step extends StartCrossTransferCommand | ReserveCrossTransferCommand> = Omit<Step, 'transfer'> & {
  readonly transfer: Buffer;
};

export type EncodedStep = Encoded<StartCrossTransferCommand> | Encoded<ReserveCrossTransferCommand>;

/** A cross-partition command as the driver sends it and the rules apply it. */
export type CrossTransferStep =
  | Exclude<CrossTransferCommand, StartCrossTransferCommand | ReserveCrossTransferCommand>
  | EncodedStep;

export type Command = Guarded &
  (
    | AccountingCommand
    | CreateLedgerCommand
    | OpenAccountCommand
    | UpdateAccountCommand
    | TransferCommand
    | ReferringCommand
    | LabelTransferCommand
    | SplitCommand
    | ExpireHoldCommand
    | SetDedupAgeCommand
    | UsePlacementKeysCommand
    | ClaimIdCommand
    | AccessCommand
    | CatalogCommand
    | WebhookCommand
    | RoundCommand
    | CrossTransferCommand
  );
