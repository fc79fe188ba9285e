/**
 * Commands to the ledger as objects. The API creates them and clients read them; in the log they are
 * `ledger.v1.LogRecord`s.
 */
import { type TransferId } from './identifiers';

export interface CreateLedgerCommand {
  readonly kind: 'create_ledger';
  readonly code: string;
  readonly scale: number;
  readonly autoOpen: boolean;
  /** 0: reject, 1: half up. The state machine refuses other values. */
  readonly rounding: number;
  /** Minor units; undefined means no limit. The usual minimum of 0 must be given explicitly. */
  readonly defaultMinBalance: bigint | undefined;
  readonly defaultMaxBalance: bigint | undefined;
}

/** `default` is the ledger's default limit. `given` has a decimal, with no more places than the ledger's scale. */
export type LimitSpec =
  { readonly kind: 'default' } | { readonly kind: 'none' } | { readonly kind: 'given'; readonly text: string };

export interface OpenAccountCommand {
  readonly kind: 'open_account';
  readonly name: string;
  readonly ledger: string;
  readonly min: LimitSpec;
  readonly max: LimitSpec;
  readonly userData: bigint;
  readonly metadata: Buffer;
  /** When the account was opened in the system that it is imported from, in microseconds since the Unix epoch. */
  readonly importedTime?: number | undefined;
}

export type AccountRef = { readonly name: string } | { readonly handle: number };

/** Changes an account. Undefined fields stay as they are. Either all changes are made or none. */
export interface UpdateAccountCommand {
  readonly kind: 'update_account';
  readonly account: AccountRef;
  readonly min: LimitSpec | undefined;
  readonly max: LimitSpec | undefined;
  /** True closes it, false opens it again. */
  readonly closed: boolean | undefined;
}

/** A normalised decimal, or minor units. */
export type AmountSpec = { readonly text: string } | { readonly minor: bigint };

/**
 * The position of a transfer in a linked group. The records of a group follow one another in this order, in one chunk.
 */
export interface GroupPlace {
  readonly id: TransferId;
  /** From 0 to `size` - 1. */
  readonly index: number;
  readonly size: number;
}

/** Fields that every kind of transfer has. */
interface CommonFields {
  readonly id: TransferId;
  /** Code of the ledger; empty for the ledger of the accounts. */
  readonly ledger: string;
  readonly code: number;
  readonly userData: bigint;
  readonly metadata: Buffer;
  /**
   * When the transfer counts as having happened, in microseconds since the Unix epoch. By default, when the ledger
   * recorded it.
   */
  readonly effectiveTime?: number | undefined;
  /** When the transfer happened in the system that it is imported from, in microseconds since the Unix epoch. */
  readonly importedTime?: number | undefined;
  readonly group?: GroupPlace | undefined;
}

/** A plain transfer, or a pending one (`TransferFlag.PENDING`), which only puts the amount on hold. */
export interface TransferCommand extends CommonFields {
  readonly kind: 'transfer';
  readonly debit: AccountRef;
  readonly credit: AccountRef;
  readonly amount: AmountSpec;
  /** `TransferFlag.PENDING` and `TransferFlag.BALANCING`. */
  readonly flags: number;
  /** For a pending transfer: milliseconds from its timestamp until the hold expires. */
  readonly timeoutMs?: number | undefined;
}

/**
 * A transfer that posts or voids a hold, or reverses a transfer. Undefined fields are taken from the transfer it refers
 * to.
 */
export interface ReferringCommand extends CommonFields {
  readonly kind: 'refer';
  readonly action: 'post' | 'void' | 'reverse';
  readonly to: TransferId;
  readonly debit: AccountRef | undefined;
  readonly credit: AccountRef | undefined;
  /** Undefined for the whole amount. A void never has one. */
  readonly amount: AmountSpec | undefined;
}

/** Releases the hold that expired first, if one has expired by the time of the batch. Written by the leader. */
export interface ExpireHoldCommand {
  readonly kind: 'expire_hold';
}

/** Sets how long ids are remembered. Written by the system when a cluster is created. */
export interface SetDedupAgeCommand {
  readonly kind: 'set_dedup_age';
  /** 0 means for ever. */
  readonly ageMs: number;
}

/** Access keys and the policy: system records, since version 3 of the rules. */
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

/** The catalog of streams: system records of group 0, since version 3 of the rules. */
export interface CreateStreamCommand {
  readonly kind: 'create_stream';
  readonly name: string;
  readonly partitions: number;
}

export interface DeleteStreamCommand {
  readonly kind: 'delete_stream';
  readonly name: string;
}

/** Says which nodes hold a group from now on. Written by the leader of group 0. */
export interface PlaceGroupCommand {
  readonly kind: 'place_group';
  readonly group: number;
  /** Ids of the nodes. */
  readonly members: readonly string[];
}

/** How far a named consumer is in the partitions of a stream. */
export interface CommitPositionsCommand {
  readonly kind: 'commit_positions';
  readonly consumer: string;
  /** Empty for the default stream. */
  readonly stream: string;
  readonly positions: readonly PartitionPosition[];
}

export interface PartitionPosition {
  readonly partition: number;
  /** Whoever gets the partition raises it. With a higher epoch than before, the offset stays as it is. */
  readonly epoch: number;
  /** Everything before this offset is done. */
  readonly nextOffset: number;
}

/** Removes the positions of a named consumer in a stream, since version 4 of the rules. */
export interface DeleteConsumerCommand {
  readonly kind: 'delete_consumer';
  readonly consumer: string;
  /** Empty for the default stream. */
  readonly stream: string;
}

export type CatalogCommand =
  CreateStreamCommand | DeleteStreamCommand | PlaceGroupCommand | CommitPositionsCommand | DeleteConsumerCommand;

/** Webhooks: system records of group 0, since version 3 of the rules. */
export interface CreateWebhookCommand {
  readonly kind: 'create_webhook';
  readonly name: string;
  readonly url: string;
  readonly secret: Buffer;
  /** An encoded log.v1.RecordFilter; empty for all records. */
  readonly filter: Buffer;
  /** Offset of the first record; undefined for the next one that is written. */
  readonly from: number | undefined;
  /** The same in the further partitions of the ledger, from 1 on. */
  readonly others?: readonly number[];
  readonly createdBy: string;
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
  /** Empty for none. */
  readonly reason: string;
}

/** Gives a webhook a new secret, since version 4 of the rules. */
export interface RotateWebhookSecretCommand {
  readonly kind: 'rotate_webhook_secret';
  readonly name: string;
  readonly secret: Buffer;
  /** For how long the earlier secrets still sign requests, at most. */
  readonly overlapMs: number;
}

export type WebhookCommand =
  CreateWebhookCommand | DeleteWebhookCommand | ReportWebhookCommand | RotateWebhookSecretCommand;

/** A post, a void or a reversal of a transfer between partitions. */
export interface CrossingReference extends ReferringCommand {
  readonly debit: AccountRef;
  readonly credit: AccountRef;
}

/** What can happen between two partitions. Both accounts are given by name. */
export type CrossingTransfer = TransferCommand | CrossingReference;

/**
 * A linked group whose payers are in several partitions. That of the first payer decides about it: there, each transfer is first only
 * proposed.
 */
export interface SpreadGroup {
  /** SHA-256 over all transfers of the group, see src/partitions/group-digest.ts. */
  readonly digest: Buffer;
  /** In the payer's partition: where the transfer was proposed. Undefined in the record that proposes it. */
  readonly proposal?: ProposalPlace | undefined;
}

export interface ProposalPlace {
  /** The partition that decides, and the offset of the record there. */
  readonly partition: number;
  readonly start: number;
  /** Everything that it began before this offset is finished. */
  readonly oldest: number;
  /** Who asked for the transfer; empty if nobody was authenticated. */
  readonly subject: string;
}

/** Transfers between two partitions of the ledger, since version 3 of the rules; see src/partitions/crossing.ts. */
export interface StartCrossingCommand {
  readonly kind: 'start_crossing';
  readonly transfer: CrossingTransfer;
  /** The partitions of the payer and of the payee. */
  readonly from: number;
  readonly to: number;
  /** Of a reversal: where the reversed transfer began, in partition `to`. */
  readonly reversed?: number | undefined;
  readonly spread?: SpreadGroup | undefined;
}

/** Names a transfer in the payee's partition: the payer's partition, and the offset of `start_crossing` there. */
interface ArrivingPlace {
  readonly from: number;
  readonly start: number;
  /** Everything that `from` began before this offset is finished, so the payee's partition can forget it. */
  readonly oldest: number;
}

export interface ReserveCrossingCommand extends ArrivingPlace {
  readonly kind: 'reserve_crossing';
  readonly to: number;
  readonly transfer: CrossingTransfer;
  /** Code and scale of the payer's ledger, and what the payer's partition holds, in minor units. */
  readonly ledger: string;
  readonly scale: number;
  readonly amount: bigint;
  /** Who asked for the transfer; empty if nobody was authenticated. */
  readonly subject: string;
  /** Posts the amount at once, or keeps that of a pending transfer on hold. No `settle_crossing` follows. */
  readonly settles?: boolean;
}

export interface DecideCrossingCommand {
  readonly kind: 'decide_crossing';
  readonly start: number;
  /** The number of a result: 0 posts the transfer, any other is why it is cancelled. */
  readonly result: number;
  /** The payee's side is settled, so the transfer is forgotten here. */
  readonly finishes?: boolean;
}

export interface SettleCrossingCommand extends ArrivingPlace {
  readonly kind: 'settle_crossing';
  /** False releases what is held. */
  readonly posts: boolean;
}

/** Ends a hold in the payee's partition as it has ended in the payer's. */
export interface ResolveCrossingCommand extends ArrivingPlace {
  readonly kind: 'resolve_crossing';
  /** Where the pending transfer began, in the payer's partition. */
  readonly hold: number;
  /** What is posted, in minor units. The rest is released; 0 releases all. */
  readonly amount: bigint;
  /** The post or void; undefined if the hold has expired. */
  readonly transfer: CrossingTransfer | undefined;
  readonly subject: string;
}

export interface FinishCrossingsCommand {
  readonly kind: 'finish_crossings';
  readonly starts: readonly number[];
}

export type CrossingCommand =
  | StartCrossingCommand
  | ReserveCrossingCommand
  | DecideCrossingCommand
  | SettleCrossingCommand
  | ResolveCrossingCommand
  | FinishCrossingsCommand;

export type Command =
  | CreateLedgerCommand
  | OpenAccountCommand
  | UpdateAccountCommand
  | TransferCommand
  | ReferringCommand
  | ExpireHoldCommand
  | SetDedupAgeCommand
  | AccessCommand
  | CatalogCommand
  | WebhookCommand
  | CrossingCommand;
