/** Computes the legs that post, void or reverse a whole transaction (docs/rules-of-money.md, "Whole transactions"). */
import { ResultCode } from '../commands/result-codes';
import { TransferFlag } from '../commands/transfer-fields';
import { type TransferRules } from '../rules/transfer-rules';
import { HoldStatus } from '../tables/hold-table';
import { type LedgerEntry } from '../tables/ledger-table';
import { type Tables } from '../tables/tables';
import { toMinorUnits } from './send-legs';
import { divide, smaller, sumOf } from './shares';
import { type FollowUp, type Leg, targetLegSelector } from './split';

/** The remaining amount of a target. */
export interface Remainder {
  readonly ledger: Pick<LedgerEntry, 'number' | 'scale' | 'halfUp'>;
  /** Minor units that are still on hold, or that have not been reversed. */
  readonly left: bigint;
  /** The result for the whole request if no target has anything left. */
  readonly refusal: ResultCode;
  /** Set for a hold that a forced post can still take, but that cannot be voided. */
  readonly hasExpired?: boolean;
}

/**
 * Whether a hold has changed since a node listed the posts to reverse.
 * @param earlierLegs the legs of the first attempt, if this is a retry. A retry needs only their targets.
 */
export function mayLackTargets(
  { holds, transfers }: Tables,
  { targets, openHolds = [] }: FollowUp,
  earlierLegs: readonly Leg[] | undefined,
): boolean {
  if (earlierLegs?.every(({ selector }) => selector < targetLegSelector(targets.length))) return false;
  return openHolds.some(({ id, amount }) => {
    const row = transfers.findId(id);
    const hold = row < 0 || (transfers.transferFlags(row) & TransferFlag.PENDING) === 0 ? 0 : transfers.hold(row);
    return hold !== 0 && (holds.status(hold) !== HoldStatus.PENDING || holds.amount(hold) !== amount);
  });
}

/**
 * Looks up the remaining amount of each target. Returns a result code instead if any target is not a successful
 * transfer.
 */
export function remaindersOf(
  tables: Tables,
  rules: TransferRules,
  order: FollowUp,
  time: number,
  isForcedPost = false,
): Remainder[] | ResultCode {
  const { accounts, holds, ledgers, transfers } = tables;
  const isReversal = order.action === 'reverse';
  const remainders: Remainder[] = [];
  for (const { id } of order.targets) {
    const row = transfers.findId(id);
    const ledger =
      row < 0 || transfers.result(row) !== 0 ? undefined : ledgers.byNumber(accounts.ledgerOf(transfers.debit(row)));
    if (ledger === undefined)
      return isReversal ? ResultCode.REVERSED_TRANSFER_NOT_FOUND : ResultCode.PENDING_TRANSFER_NOT_FOUND;
    if (isReversal) {
      const [moved, left] = [transfers.moved(row), rules.reversals.remainderOf(row)];
      const refusal =
        moved === 0n ? ResultCode.REVERSED_TRANSFER_NOT_POSTED : ResultCode.REVERSED_TRANSFER_AMOUNT_EXCEEDED;
      remainders.push({ ledger, left, refusal });
    } else {
      const hold = (transfers.transferFlags(row) & TransferFlag.PENDING) === 0 ? 0 : transfers.hold(row);
      const refusal =
        hold === 0
          ? ResultCode.PENDING_TRANSFER_NOT_PENDING
          : rules.holds.checkStatus(hold, time, isForcedPost && !order.keepRest);
      remainders.push({
        ledger,
        left: refusal === ResultCode.OK ? holds.amount(hold) : 0n,
        refusal,
        hasExpired:
          isForcedPost && hold !== 0 && rules.holds.checkStatus(hold, time) === ResultCode.PENDING_TRANSFER_EXPIRED,
      });
    }
  }
  return remainders;
}

/**
 * Returns the legs in order, or the reason why the whole request is refused.
 * @param amount a decimal; undefined for everything that is left
 * @param remainders the remaining amount of each target
 */
export function followUpLegs(
  order: FollowUp,
  amount: string | undefined,
  remainders: readonly Remainder[],
  isForcedPost = false,
): readonly Leg[] | ResultCode {
  const { action, keepRest, targets } = order;
  const left = remainders.map((remainder) => remainder.left);
  // Posting only the unexpired holds would apply just a part of the transaction.
  const hasExpired = remainders.some(({ refusal }) => refusal === ResultCode.PENDING_TRANSFER_EXPIRED);
  if (action === 'post' && hasExpired) return ResultCode.PENDING_TRANSFER_EXPIRED;
  // A late post leaves the holds whose share is zero as they are, so it could otherwise be repeated on those.
  const wasPosted = remainders.some(({ refusal }) => refusal === ResultCode.PENDING_TRANSFER_ALREADY_POSTED);
  if (wasPosted && remainders.some((one) => one.hasExpired)) return ResultCode.PENDING_TRANSFER_ALREADY_POSTED;
  if (sumOf(left) === 0n) return remainders[0]?.refusal ?? ResultCode.MALFORMED_RECORD;
  const parts = amount === undefined ? left : partsOf(order, amount, remainders, isForcedPost);
  if (typeof parts === 'number') return parts;
  const legs = parts.flatMap((part, i): Leg[] => {
    if (part > 0n) return [{ selector: targetLegSelector(i), amount: part }];
    const releasesHold = action === 'post' && !keepRest && left[i] !== 0n && !remainders[i]?.hasExpired;
    return releasesHold ? [{ selector: targetLegSelector(i, true), amount: left[i] ?? 0n }] : [];
  });
  // If money passed through an account, the legs have to be reversed in the opposite order, so that the money can flow
  // back.
  const payers = new Set(targets.map(({ debit }) => debit));
  return action === 'reverse' && targets.some(({ credit }) => payers.has(credit)) ? legs.reverse() : legs;
}

/**
 * Divides the amount among the legs of the original transaction. Each leg's part is then taken from that leg's targets,
 * in order.
 */
function partsOf(
  { action, targets }: FollowUp,
  text: string,
  remainders: readonly Remainder[],
  mayExceed: boolean,
): bigint[] | ResultCode {
  const ledger = remainders[0]?.ledger;
  if (ledger === undefined || remainders.some((other) => other.ledger.number !== ledger.number)) {
    return ResultCode.ACCOUNTS_MUST_HAVE_THE_SAME_LEDGER;
  }
  const amount = toMinorUnits(ledger, text);
  if (typeof amount === 'number') return amount;
  if (amount === 0n) return ResultCode.AMOUNT_MUST_NOT_BE_ZERO;
  const remainderByLeg = new Map(
    targets
      .map(({ leg }) => leg)
      .sort((a, b) => a - b)
      .map((leg) => [leg, 0n]),
  );
  targets.forEach(({ leg }, i) =>
    remainderByLeg.set(leg, (remainderByLeg.get(leg) ?? 0n) + (remainders[i]?.left ?? 0n)),
  );
  const weights = [...remainderByLeg.values()];
  if (amount > sumOf(weights)) {
    if (mayExceed)
      return divide(
        amount,
        remainders.map(({ left }) => left),
      );
    return action === 'reverse'
      ? ResultCode.REVERSED_TRANSFER_AMOUNT_EXCEEDED
      : ResultCode.PENDING_TRANSFER_AMOUNT_EXCEEDED;
  }
  const shares = divide(amount, weights);
  const unassignedByLeg = new Map([...remainderByLeg.keys()].map((leg, i) => [leg, shares[i] ?? 0n]));
  return targets.map(({ leg }, i) => {
    const part = smaller(unassignedByLeg.get(leg) ?? 0n, remainders[i]?.left ?? 0n);
    unassignedByLeg.set(leg, (unassignedByLeg.get(leg) ?? 0n) - part);
    return part;
  });
}
