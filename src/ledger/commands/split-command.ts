/**
 * The command types for splits, which are transactions whose transfers are computed from balances (see
 * splits/split.ts).
 */
import { type Labels } from '../labels/labels';
import { type Condition } from './conditions';
import { type TransferId } from './identifiers';
import { type ResultCode } from './result-codes';

export interface Source {
  readonly account: string;
  /**
   * The most that this source may give, as a normalised decimal. If undefined, the source may give its whole available
   * balance.
   */
  readonly max: string | undefined;
  /** The posted balance less holds that the source keeps, as a normalised decimal, which may be negative. */
  readonly keep?: string | undefined;
  /** Whether the account's unexpired grants pay before it does. Only one source has this, and it has no `max`. */
  readonly grants?: true | undefined;
  /** Marks a grant that the node has listed; see grants/grant-listing.ts. Such sources follow all others. */
  readonly isListed?: true | undefined;
}

/** A destination has an amount, a share, or only a maximum. The last kind is served after amounts and before shares. */
export interface Destination {
  readonly account: string;
  /** A normalised decimal. */
  readonly amount: string | undefined;
  /** A ratio such as `17/20`, or `remaining`. */
  readonly share: string | undefined;
  /** A normalised decimal. The excess goes to the `remaining` destination. */
  readonly max?: string | undefined;
  /** A further maximum: the posted balance plus incoming holds to reach, as a normalised decimal, which may be negative. */
  readonly upTo?: string | undefined;
}

/** A payer that is a grant, and the owner that pays what it lacks in a forced split; see grants/covers.ts. */
export interface Cover {
  readonly grant: string;
  readonly owner: string;
}

export interface Send {
  readonly action: 'send';
  readonly sources: readonly Source[];
  readonly destinations: readonly Destination[];
  readonly isPending: boolean;
  /** The timeout of the holds in milliseconds; 0 if they never expire. */
  readonly timeoutMs: number;
  readonly covers?: readonly Cover[] | undefined;
  /** Makes the send a settlement: its amount is a cost, which may be zero, and the sources pay only what the holds do not. */
  readonly settles?: Settlement | undefined;
}

/**
 * The holds of a reservation, as a post that is divided per payee. `transaction` may be the id of a single hold, and
 * there are no targets if the reservation found nothing to hold. A retry needs to repeat only `transaction`.
 */
export interface Settlement extends FollowUp {
  /** The grants that had not expired at this time pay the overrun. It is in microseconds. */
  readonly reservedAt: number;
  /** The keys of the request's labels that the node has copied from the reservation. */
  readonly inheritedKeys: readonly string[];
  /** Whether all holds have ended, and the last of them with a post. Only a node sees that order across partitions. */
  readonly endedWithCapture?: true | undefined;
}

/**
 * A transfer to post, void or reverse. The account fields name the payer and payee of the new transfer. The caller has
 * already been authorized to use these accounts.
 */
export interface Target {
  readonly id: TransferId;
  /** Index in the original transaction. A hold that was posted in parts has several targets with the same index. */
  readonly leg: number;
  readonly debit: string;
  readonly credit: string;
  /** For a leg of a send that filled its destinations in order: its place in that order; see splits/fill-steps.ts. */
  readonly step?: number | undefined;
}

export interface OpenHold {
  readonly id: TransferId;
  /** Minor units. */
  readonly amount: bigint;
}

export interface ListedHold {
  readonly id: TransferId;
  /** See `postCountOfHold`. */
  readonly postCount: number;
  /** The hold's payer and payee, if the reversal may release it. The caller has been authorized to void it. */
  readonly debit?: string | undefined;
  readonly credit?: string | undefined;
}

export interface FollowUp {
  readonly action: 'post' | 'void' | 'reverse';
  readonly transaction: TransferId;
  /**
   * The transfers to post, void or reverse, in log order. If a retry finds more targets, this order keeps the earlier
   * targets at the same positions.
   */
  readonly targets: readonly Target[];
  readonly keepRest: boolean;
  /** For a reversal under rules version 5: the holds that were open. They must not have changed. */
  readonly openHolds?: readonly OpenHold[];
  /** For a reversal: all holds of the transaction. A further post of one would be missing from `targets`. */
  readonly listedHolds?: readonly ListedHold[];
  /** In place of an amount: a ratio of what is left, in lowest terms and above zero. */
  readonly share?: string;
  /** Whether the payers are used up one after the other, and not in proportion. */
  readonly inOrder?: true;
  /** In place of `inOrder`: the payees keep their proportions, and the payers of each are used up one after the other. */
  readonly perPayee?: true;
  /**
   * Set by the node if a refund to grants is reversed: the payers keep their proportions, and the payees of each pay back
   * from first to last. A retry need not repeat this, nor the steps of the targets.
   */
  readonly isRecharge?: true;
  /**
   * For a reversal: only the first target is reversed, by a transfer that has the request's id. Without an amount, that
   * asks for all that the target has moved. The other targets decide only which holds are released.
   */
  readonly isSingle?: true;
  /** The code of the amount's ledger. The amount then stands for its share of what is left in that ledger. */
  readonly amountLedger?: string;
  readonly covers?: readonly Cover[] | undefined;
}

export interface SplitRequest {
  /** These two apply to every leg; see TransferControls. */
  readonly force?: boolean | undefined;
  readonly returnBalances?: boolean | undefined;
  /** With `force`: the accounts whose limits still apply. A retry need not repeat this. */
  readonly unforcedAccounts?: ReadonlySet<string> | undefined;
  /** Id of the new transaction. */
  readonly id: TransferId;
  readonly order: Send | FollowUp;
  /** The amount as a normalised decimal, or undefined for everything that is available or remaining. */
  readonly amount: string | undefined;
  readonly ledger: string;
  readonly code: number;
  readonly userData: bigint;
  readonly metadata: Buffer;
  readonly effectiveTime: number | undefined;
  readonly labels: Labels | undefined;
  readonly conditions: readonly Condition[];
  /**
   * Set if the legs are cross-partition transfers. `from` is the payers' partition, and `to` has the partition of each
   * destination or target.
   */
  readonly partitions?: { readonly from: number; readonly to: readonly number[] } | undefined;
  /** Whether to postpone the request as long as cross-partition transfers in flight could change the request's legs. */
  readonly mayWait?: boolean | undefined;
  /** Whether a send that is refused as a whole is shown in the history. See splits/refused-send.ts. */
  readonly listsRefusal?: boolean | undefined;
  /**
   * Set if no single partition can compute the legs, and a node has found that there are none. The state machine then
   * stores this result, unless the id is already in use. The node has also checked the conditions. If one has failed,
   * it is the first in `conditions`.
   */
  readonly resultWithoutLegs?: ResultCode | undefined;
}

/** One of the log records that a split reserves for its legs. */
export interface SplitCommand {
  readonly kind: 'split';
  /** The transfer id of the leg, if this record becomes a leg. */
  readonly id: TransferId;
  readonly index: number;
  /** Number of reserved records. */
  readonly size: number;
  /** Set in the first record only. */
  readonly request?: SplitRequest | undefined;
}
