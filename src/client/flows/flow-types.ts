/** Arguments and results of sends and of whole transactions (docs/splits.md). */
import { type ResultName } from '../names';
import {
  type BalanceView,
  type ItemOutcome,
  type Labels,
  type ReadPosition,
  type TransferInput,
  type TransferOutcome,
  type TransferView,
} from '../types';

/**
 * The fields shared by sends and by operations on whole transactions. All except `id` and `if` are copied to each
 * transfer that the request makes.
 */
export interface FlowInput extends Pick<
  TransferInput,
  'id' | 'code' | 'userData' | 'metadata' | 'effectiveTime' | 'timeZone' | 'labels' | 'if' | 'force' | 'returnBalances'
> {
  /** Reports the transfers and the resulting balances, and changes nothing. */
  readonly dryRun?: boolean;
}

export interface SendInput extends FlowInput {
  /** The amount to send: a decimal, or `all` for everything that the sources have available. */
  readonly amount: string;
  /** 1 to 32 sources, which are drained in order. */
  readonly from: readonly SendSource[];
  /** 1 to 250 destinations. */
  readonly to: readonly SendDestination[];
  /** Makes holds instead of moving the money. */
  readonly pending?: boolean;
  /** Milliseconds until the holds expire. */
  readonly timeoutMs?: number;
  /** Default: the ledger of the accounts. */
  readonly ledger?: string;
}

export interface SendSource {
  readonly account: string;
  /** The maximum amount to take from this source. */
  readonly max?: string;
  /** The source offers only what it has above this balance, after its holds. */
  readonly keep?: string;
  /** Spends the account's unexpired grants first. One source can have this, with `keep` but not with `max`. */
  readonly grants?: boolean;
}

/** A recipient of a send, with either an amount or a share. If a send has only one destination, both can be omitted. */
export interface SendDestination {
  readonly account: string;
  /** A fixed amount, which is taken before the shares. */
  readonly amount?: string;
  /** A share of what is left after the fixed amounts: `85%`, `1/3` or `remaining`. */
  readonly share?: string;
  /** The most that it gets; the excess goes to `remaining`. With only a `max`, it is served before the shares. */
  readonly max?: string;
  /** Like `max`, for what the account lacks to reach this balance. `'0'` repays a debt. It needs the permission `read`. */
  readonly upTo?: string;
}

/** Posts, voids or reverses a transaction. This makes a new transaction, whose id is `id`. */
export interface FollowUpInput extends FlowInput {
  /** What the net payers pay or get back. Default: everything that is left. */
  readonly amount?: string;
  /** The ledger of `amount`, if the transaction is in several. The other ledgers follow in proportion. */
  readonly ledger?: string;
  /** In place of an amount: a part of what is left in each ledger, such as `50%` or `1/3`. */
  readonly share?: string;
  /**
   * With `in_order`, a post uses up the payers from first to last, and a void or reversal from last to first.
   * `per_payee` divides the amount among the payees in proportion, and then uses up the payers of each in that order. It is
   * the default if a grant has paid.
   */
  readonly divide?: 'proportional' | 'in_order' | 'per_payee';
  /** If true, a post of a partial amount leaves the rest on hold. */
  readonly keepRest?: boolean;
}

/** The outcome of a transaction whose transfers the ledger has computed. */
export interface FlowOutcome extends ItemOutcome {
  readonly id: string;
  /** The transfers that were made. Empty if the request was refused as a whole or had nothing to move. */
  readonly transfers: readonly FlowTransfer[];
  /**
   * For a dry run, the balances that would result. With `returnBalances`, the balances as of this write, in which the
   * four totals are empty and `version` is 0.
   */
  readonly balances: readonly BalanceView[];
  readonly token: string;
}

export interface FlowTransfer extends Omit<TransferOutcome, 'token' | 'balances'> {
  readonly from: string;
  readonly to: string;
}

/** The fields other than `cost`, `from` and `to` apply to each transfer that the settlement makes. */
export interface SettleInput extends Omit<FlowInput, 'id' | 'if' | 'force'> {
  /** The amount to charge, in addition to any part that you have captured. It may be zero, or more than is reserved. */
  readonly cost: string;
  /**
   * Who pays and who gets what the reservation does not cover. If the reservation is a send or a transaction, both are
   * required. Default: the accounts of the hold. Give the destinations shares: `amount`, `max` and `upTo` are refused
   * where they could not apply to the whole cost.
   */
  readonly from?: readonly SendSource[];
  readonly to?: readonly SendDestination[];
}

/** A settlement that is refused has changed nothing, and can be repeated. */
export interface Settlement extends Pick<ItemOutcome, 'result' | 'message'> {
  /** True if earlier calls or attempts have done everything. */
  readonly replayed: boolean;
  /** The part of the cost that was taken from the reservation. */
  readonly posted: string;
  /** The part of the cost that was charged with force. */
  readonly sent: string;
  /** The settlement's transaction. There are two if a client of 0.7.0 began it and charged the rest separately. */
  readonly transactions: readonly FlowOutcome[];
  readonly token: string;
}

/** The total amounts of a transaction. They are empty if the transaction was refused or spans several ledgers. */
export interface TransactionTotals {
  /** The amount that is still on hold. */
  readonly held: string;
  /** The amount that was moved, directly or by posting a hold. Reversals do not reduce it. */
  readonly posted: string;
  readonly reversed: string;
}

export interface TransactionView extends TransactionTotals {
  readonly id: string;
  readonly result: ResultName;
  /** The labels that all of its transfers were sent with, after the changes by `labelTransaction`. */
  readonly labels: Labels;
  readonly offset: number;
  readonly timestamp: number;
  /** The totals of the net payers alone. The amount of a post, void or reversal is a part of these. */
  readonly netTotals?: TransactionTotals;
  /** The transfers that the caller may read. */
  readonly transfers: readonly (TransferView & TransactionTotals)[];
  readonly position: ReadPosition;
}
