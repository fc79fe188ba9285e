/** Looks up the transfers that a post, void or reversal of a whole transaction refers to. */
import { ResultCode } from '../commands/result-codes';
import { TransferFlag } from '../codecs/transfer-fields';
import { forcedPostRuleFor } from '../rules/forced-post-version';
import { type TransferRules } from '../rules/transfer-rules';
import { firstHeldBy, holdHistory } from '../tables/hold-history';
import { furtherPostsOf, postCountOfHold } from '../tables/hold-status';
import { HoldStatus } from '../tables/hold-table';
import { type LedgerEntry } from '../tables/ledger-table';
import { type Tables } from '../tables/tables';
import { TransferExtras } from '../tables/transfer-extras';
import { originOf } from '../transfer-origin';
import { type FollowUpRequest, type NetRemainder } from './follow-up-parts';
import { type FollowUp, isReleaseLeg, type Leg, targetLegSelector } from './split';

/** The remainder of the transfer in `row`. */
interface Target extends NetRemainder {
  readonly row: number;
}

/**
 * Whether a hold may have been posted since a node listed the posts to reverse.
 * @param earlierLegs the legs of the first attempt, if this is a retry. A retry needs only their targets.
 */
export function mayLackTargets(
  tables: Tables,
  { targets, isSingle, openHolds = [], listedHolds = [] }: FollowUp,
  earlierLegs: readonly Leg[] | undefined,
): boolean {
  const isListed = ({ selector }: Leg): boolean =>
    selector < targetLegSelector(targets.length) || isReleaseLeg(selector);
  if (isSingle || earlierLegs?.every(isListed)) return false;
  const { holds, transfers } = tables;
  return [...openHolds, ...listedHolds].some((listed) => {
    const row = transfers.findId(listed.id);
    const hold = holdCreatedBy(tables, row);
    if (hold === 0) return false;
    if ('postCount' in listed) return postCountOfHold(tables, hold, row) !== listed.postCount;
    return holds.status(hold) !== HoldStatus.PENDING || holds.amount(hold) !== listed.amount;
  });
}

/** Returns 0 unless the row exists and has created a hold. */
export function holdCreatedBy({ transfers }: Tables, row: number): number {
  return row < 0 || (transfers.transferFlags(row) & TransferFlag.PENDING) === 0 ? 0 : transfers.hold(row);
}

/** Returns the remaining amount of each target, or the reason why the whole request is refused. */
export function remaindersOf(
  tables: Tables,
  rules: TransferRules,
  request: FollowUpRequest,
  time: number,
): NetRemainder[] | ResultCode {
  const { accounts, ledgers, transfers } = tables;
  const isReversal = request.action === 'reverse';
  const targets: Target[] = [];
  const seen = new Set<number>();
  for (const { id } of request.targets) {
    const row = transfers.findId(id);
    const ledger =
      row < 0 || transfers.result(row) !== 0 ? undefined : ledgers.byNumber(accounts.ledgerOf(transfers.debit(row)));
    if (ledger === undefined)
      return isReversal ? ResultCode.REVERSED_TRANSFER_NOT_FOUND : ResultCode.PENDING_TRANSFER_NOT_FOUND;
    if (isReversal) {
      const whole = transfers.moved(row);
      const refusal =
        whole === 0n ? ResultCode.REVERSED_TRANSFER_NOT_POSTED : ResultCode.REVERSED_TRANSFER_AMOUNT_EXCEEDED;
      const left = rules.reversals.remainderOf(row);
      targets.push({ row, ledger, left, whole, taken: whole - left, refusal, isDuplicate: seen.has(row) });
      seen.add(row);
    } else targets.push(heldTarget(tables, rules, request, row, ledger, time));
  }
  if (request.isForcedPost) return forcedRemainders(tables, request, targets, time);
  const postsOpenHolds = request.action === 'post' && targets.some(({ left }) => left > 0n);
  return postsOpenHolds && targets.some((target) => hasExpiredRest(tables, target))
    ? ResultCode.PENDING_TRANSFER_EXPIRED
    : targets;
}

function heldTarget(
  tables: Tables,
  rules: TransferRules,
  { action, amount, share }: FollowUpRequest,
  row: number,
  ledger: LedgerEntry,
  time: number,
): Target {
  const hold = holdCreatedBy(tables, row);
  if (hold === 0) {
    const { held } = originOf(tables, row, tables.transfers.readExtras(row, new TransferExtras()));
    return { row, ledger, left: 0n, whole: held, refusal: ResultCode.PENDING_TRANSFER_NOT_PENDING };
  }
  const refusal = rules.holds.checkStatus(hold, time);
  const hasEnded = refusal !== ResultCode.OK;
  const [left, whole] = [hasEnded ? 0n : tables.holds.amount(hold), firstHeldBy(tables, row)];
  if ((amount ?? share) === undefined) return { row, ledger, left, whole, refusal, hasEnded };
  const captured = capturedFrom(tables, row, hasEnded);
  // An adjustment may have raised the hold by more than was voided.
  const voided = whole > captured + left ? whole - captured - left : 0n;
  return { row, ledger, left, whole, taken: action === 'post' ? captured : voided, refusal, hasEnded };
}

/** A post that ends a hold counts with all that was left, because the hold does not record less. */
function capturedFrom(tables: Tables, row: number, hasEnded: boolean): bigint {
  if (!hasEnded) return furtherPostsOf(tables, row).captured;
  const { state, isUsedUp, captured, lastHeld, uncaptured } = holdHistory(tables, row);
  return state === 'voided' && isUsedUp ? captured : captured + lastHeld - uncaptured;
}

/** An expired hold shows as posted after a forced post, even if that post has kept a rest, which is still expired. */
function hasExpiredRest(tables: Tables, { row, refusal }: Target): boolean {
  return refusal === ResultCode.PENDING_TRANSFER_ALREADY_POSTED && holdHistory(tables, row).uncaptured > 0n;
}

function forcedRemainders(
  tables: Tables,
  { amount, amountLedger, keepRest }: FollowUpRequest,
  targets: readonly Target[],
  time: number,
): NetRemainder[] | ResultCode {
  const rows = targets.map(({ row }) => row);
  const held = targets.filter(({ row }) => holdCreatedBy(tables, row) !== 0);
  const histories = held.map(({ row }) => holdHistory(tables, row, time));
  const decide = forcedPostRuleFor(tables, rows);
  // An amount with a ledger stands for a share.
  const hasAmount = amount !== undefined && amountLedger === undefined;
  const decision = decide(histories, { namesHold: false, hasAmount, keepRest });
  if (typeof decision === 'number') return decision;
  const bases = new Map(held.map((target, i) => [target, decision[i]]));
  return targets.map((target) => ({ ...target, ...bases.get(target) }));
}
