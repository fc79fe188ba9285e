/**
 * The command types for splits, which are transactions whose transfers are computed from balances (see
 * splits/split.ts).
 */
import { type Labels } from '../labels/labels';
import { type Condition } from './conditions';
import { type TransferId } from './identifiers';

export interface Source {
  readonly account: string;
  /** A normalised decimal; undefined if the source may give all that it has available. */
  readonly max: string | undefined;
}

/** Exactly one of `amount` and `share` is set. */
export interface Destination {
  readonly account: string;
  /** A normalised decimal. */
  readonly amount: string | undefined;
  /** A ratio such as `17/20`, or `remaining`. */
  readonly share: string | undefined;
}

export interface Send {
  readonly action: 'send';
  readonly sources: readonly Source[];
  readonly destinations: readonly Destination[];
  readonly isPending: boolean;
  /** 0 if the holds never expire. */
  readonly timeoutMs: number;
}

/** A transfer to post, void or reverse, with the accounts of the new transfer, which the caller was authorized for. */
export interface Target {
  readonly id: TransferId;
  /** Index in the original transaction. A hold that was posted in parts has several targets with the same index. */
  readonly leg: number;
  readonly debit: string;
  readonly credit: string;
}

export interface FollowUp {
  readonly action: 'post' | 'void' | 'reverse';
  readonly transaction: TransferId;
  /** In log order, so that a retry that finds more targets has the earlier ones at the same positions. */
  readonly targets: readonly Target[];
  readonly keepRest: boolean;
}

export interface SplitRequest {
  /** Id of the new transaction. */
  readonly id: TransferId;
  readonly order: Send | FollowUp;
  /** A normalised decimal; undefined for everything that is available or left. */
  readonly amount: string | undefined;
  readonly ledger: string;
  readonly code: number;
  readonly userData: bigint;
  readonly metadata: Buffer;
  readonly effectiveTime: number | undefined;
  readonly labels: Labels | undefined;
  readonly conditions: readonly Condition[];
  /** Set if the legs are cross-partition transfers: the payers' partition, and that of each destination or target. */
  readonly partitions?: { readonly from: number; readonly to: readonly number[] } | undefined;
  /** Whether the request is postponed while cross-partition transfers in flight may change its legs. */
  readonly mayWait?: boolean | undefined;
  /** Whether a send that is refused as a whole is shown in the history. See splits/refused-send.ts. */
  readonly listsRefusal?: boolean | undefined;
}

/** One of the records that a split reserves. */
export interface SplitCommand {
  readonly kind: 'split';
  /** The transfer id that the leg gets if this record is used for a leg. */
  readonly id: TransferId;
  readonly index: number;
  /** Number of reserved records. */
  readonly size: number;
  /** Set in the first record only. */
  readonly request?: SplitRequest | undefined;
}
