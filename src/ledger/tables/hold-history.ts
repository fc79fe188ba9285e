/** Reads what has happened to a hold from its row, its flags and its notes, so that the rules need not know them. */
import { TransferFlag } from '../codecs/transfer-fields';
import { furtherPostsOf, hasPostAfterEnd, statusOfHold } from './hold-status';
import { EndScope, HoldStatus } from './hold-table';
import { type Tables } from './tables';
import { TransferExtras } from './transfer-extras';

/** Amounts are in minor units. The coordinator's copy of a hold must have the same history; see row-copies.ts. */
export interface HoldHistory {
  /** The number of the hold's ledger. */
  readonly ledger: number;
  /** After a forced post, an expired hold is posted, and a voided hold is still voided. */
  readonly state: 'open' | 'expired' | 'posted' | 'voided';
  /** What the post or void that ended the hold has named. It is UNKNOWN if there was none, or older rules applied it. */
  readonly endScope: EndScope;
  /** Whether a post with `keep_rest`, or a partial void of the transaction, ended the hold by taking all that was left. */
  readonly isUsedUp: boolean;
  /** Whether a post without `keep_rest` has ended the hold, or any post has followed its end. */
  readonly isSettled: boolean;
  /** Set after a post without `keep_rest`. It counts for the transaction unless it is known to have named the hold. */
  readonly finalPost: 'of the hold' | 'of the transaction' | undefined;
  readonly firstHeld: bigint;
  /** What is on hold, or was on hold just before the end. */
  readonly lastHeld: bigint;
  /** The total of the posts that left the hold open. */
  readonly captured: bigint;
  /** What no post and no partial void has taken. A final post leaves nothing. */
  readonly uncaptured: bigint;
}

const STATES = {
  [HoldStatus.PENDING]: 'open',
  [HoldStatus.POSTED]: 'posted',
  [HoldStatus.VOIDED]: 'voided',
  [HoldStatus.EXPIRED]: 'expired',
} as const;

/**
 * This reads the hold's notes, which an ordinary post of an open hold should not have to do.
 * @param row a transfer that has created a hold
 * @param time a hold whose timeout has passed by then is expired, even before the record that releases it
 */
export function holdHistory(tables: Tables, row: number, time = tables.lastTime): HoldHistory {
  const { accounts, holds, transfers } = tables;
  const hold = transfers.hold(row);
  const status = statusOfHold(tables, hold);
  const { captured, lateRest, isPostedAlone } = furtherPostsOf(tables, row);
  const endScope = holds.endScope(hold);
  const isUsedUp = holds.isUsedUp(hold);
  const lastHeld = holds.amount(hold);
  const isPosted = status === HoldStatus.POSTED;
  const isSettled = (isPosted && !isUsedUp) || hasPostAfterEnd(tables, hold, row);
  const postScope = isPostedAlone || (isPosted && endScope === EndScope.HOLD) ? 'of the hold' : 'of the transaction';
  return {
    ledger: accounts.ledgerOf(transfers.debit(row)),
    state: status === HoldStatus.PENDING && holds.isDue(hold, time) ? 'expired' : STATES[status],
    endScope,
    isUsedUp,
    isSettled,
    finalPost: isSettled && lateRest === undefined ? postScope : undefined,
    firstHeld: firstHeldBy(tables, row),
    lastHeld,
    captured,
    uncaptured: isSettled ? (lateRest ?? 0n) : isUsedUp ? 0n : lastHeld,
  };
}

/** Returns `HoldHistory.firstHeld` without reading any note. */
export function firstHeldBy({ transfers }: Tables, row: number): bigint {
  const isBalancing = (transfers.transferFlags(row) & TransferFlag.BALANCING) !== 0;
  return isBalancing ? transfers.readExtras(row, new TransferExtras()).moved : transfers.amount(row);
}
