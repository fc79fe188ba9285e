/** The records of the coordinator's rounds (docs/internals/cross-partition.md). They require rules version 5. */
import { type TransferId } from './identifiers';
import { type ResultCode } from './result-codes';

/** Replaces all locks of a partition. A record that is older than the current locks changes nothing. */
export interface LockRowsCommand {
  readonly kind: 'lock_rows';
  readonly epoch: number;
  /** Orders the records of one epoch. */
  readonly sequence: number;
  /** See locks/lock-keys.ts. */
  readonly keys: readonly string[];
  /** For each key, one byte with the flags of `Use`. */
  readonly uses: Buffer;
}

/** The commit point of a round, in partition 0. Without deliveries, the record begins a new epoch instead. */
export interface CommitRoundCommand {
  readonly kind: 'commit_round';
  readonly epoch: number;
  readonly deliveries: readonly Delivery[];
}

/** The part of a round that one partition has to apply. */
export interface Delivery {
  readonly partition: number;
  /** Counts the deliveries to this partition. */
  readonly number: number;
  readonly mayOpenAccounts: boolean;
  /** Encoded chunks, with an `apply_round` record followed by one record for each of its effects. */
  readonly chunks: Buffer;
}

/** Gives the results of the records that follow it in the same batch. */
export interface ApplyRoundCommand {
  readonly kind: 'apply_round';
  /** The number of the delivery. It is 0 if no round has committed it, as in a dry run. */
  readonly number: number;
  /** The time of the round in microseconds, or 0 for the time of the batch. */
  readonly time: number;
  readonly effects: readonly DecidedEffect[];
  /** The ids that this partition owned and that the round has used elsewhere. */
  readonly movedIds: readonly MovedId[];
  /**
   * The place of each record in the order of the whole round, counted from 1 over all partitions. The requests of a
   * round share a time, so readers of several logs need it.
   */
  readonly positions?: readonly number[] | undefined;
}

export interface MovedId {
  readonly id: TransferId;
  readonly isTransaction: boolean;
  readonly to: number;
}

/** What the rules have decided about one record. Amounts are in minor units. */
export interface DecidedEffect {
  readonly result: ResultCode;
  /** Whether the transfer uses up its id. */
  readonly isStored: boolean;
  /** Whether the outcome names the account. A refusal may name neither account. */
  readonly hasDebit: boolean;
  readonly hasCredit: boolean;
  /** The number of the ledger, or 0 if it is unknown. */
  readonly ledger: number;
  /** These three are the fields of `TransferPlan`. */
  readonly amount: bigint;
  readonly moved: bigint;
  readonly detail: number;
  /** The change of both accounts' pending totals. */
  readonly pending: bigint;
  /** On the first record of a transaction that uses up its id: the notes to store under that id. Otherwise empty. */
  readonly transactionNote: Buffer;
  readonly splitNote: Buffer;
  /** See `TransferPlan.balances`. */
  readonly balances?: string | undefined;
}

export type RoundCommand = LockRowsCommand | CommitRoundCommand | ApplyRoundCommand;

/** The coordinator numbers its cross-partition transfers from here on. No log reaches this offset. */
export const FIRST_DECIDED_START = 2 ** 45;

/** Maximum number of transfers in a transaction that spans several partitions. */
export const MAX_CROSS_TRANSFERS_PER_TRANSACTION = 1_000;
