/**
 * Decides a forced post from the histories of its holds. The cases are in the table of docs/rules-of-money.md, "Forced
 * posts", which test/docs/rules-of-money.test.ts runs.
 */
import { ResultCode } from '../commands/result-codes';
import { sumOf } from '../splits/shares';
import { type HoldHistory } from '../tables/hold-history';
import { EndScope } from '../tables/hold-table';

/** Holds that are off by less than this many minor units count as being in their first proportions. */
const ROUNDING_UNITS = 2n;

export interface ForcedPost {
  /** Whether the request names one hold, instead of a transaction. */
  readonly namesHold: boolean;
  /** A share is not an amount. */
  readonly hasAmount: boolean;
  readonly keepRest: boolean;
}

/** How one hold takes part in a forced post, in minor units. */
export interface PostBasis {
  /** A post without an amount takes this. An amount is divided in proportion to it. */
  readonly left: bigint;
  /** If this is set, the part of an amount that exceeds what is left is divided in proportion to it instead. */
  readonly reserved?: bigint;
  /** Whether the transaction has ended with a post, so that the whole amount is in excess of the holds. */
  readonly isExcess?: boolean;
}

/** A refusal, or a basis for each hold. If nothing is left in any of them, the post is refused as it is without force. */
export type ForcedPostDecision = readonly PostBasis[] | ResultCode;

const NO_PART: PostBasis = { left: 0n };

export function decideForcedPost(
  holds: readonly HoldHistory[],
  { namesHold, hasAmount }: ForcedPost,
): ForcedPostDecision {
  const cancelled = cancelledAmong(holds);
  if (holds.every(({ state }) => state !== 'open')) {
    if (!hasAmount && holds.some(({ isSettled }) => isSettled)) return ResultCode.PENDING_TRANSFER_ALREADY_POSTED;
    if (!hasAmount && mayTakeOneSideOnly(holds, cancelled)) return ResultCode.PENDING_TRANSFER_ALREADY_VOIDED;
    // A final post voids the holds that get no part of it, so a void of unknown scope may have been such a post's.
    const excluded = new Set([...cancelled].filter(({ endScope }) => endScope === EndScope.HOLD));
    if (holds.some((hold) => hold.finalPost === 'of the transaction' && !excluded.has(hold)))
      return asFirstHeld(holds, excluded, true);
  }

  const takesPart = (hold: HoldHistory): boolean => !cancelled.has(hold) && hold.finalPost === undefined;
  if (holds.some((hold) => takesPart(hold) && hold.uncaptured > 0n)) {
    const weightOf = isOnlyRounded(holds.filter(takesPart)) ? firstHeldOf : reservedOf;
    return holds.map((hold) => (takesPart(hold) ? { left: hold.uncaptured, reserved: weightOf(hold) } : NO_PART));
  }

  const wasCaptured = holds.some(({ state, isSettled }) => state === 'posted' || isSettled);
  if (hasAmount) return asFirstHeld(holds, cancelled, wasCaptured);
  if (wasCaptured) return ResultCode.PENDING_TRANSFER_ALREADY_POSTED;
  // To a request that names it, a hold that a partial void has used up is like any other voided hold.
  return holds.map(({ lastHeld }) => (namesHold ? { left: lastHeld } : NO_PART));
}

/** Returns the holds that were voided while the rest of the transaction went on. */
function cancelledAmong(holds: readonly HoldHistory[]): ReadonlySet<HoldHistory> {
  const voided = holds.filter(({ state, isUsedUp }) => state === 'voided' && !isUsedUp);
  const apart = voided.filter(({ endScope }) => endScope !== EndScope.TRANSACTION);
  // If every hold was voided separately, the transaction counts as voided as a whole.
  return new Set(apart.length === voided.length && holds.every(({ state }) => state === 'voided') ? [] : apart);
}

/** Older rules did not record the scope of a void. If it was the transaction, an exchange would lose one side. */
function mayTakeOneSideOnly(holds: readonly HoldHistory[], cancelled: ReadonlySet<HoldHistory>): boolean {
  const ledgers = new Set(holds.filter((hold) => !cancelled.has(hold)).map(({ ledger }) => ledger));
  return [...cancelled].some(({ endScope, ledger }) => endScope === EndScope.UNKNOWN && !ledgers.has(ledger));
}

function asFirstHeld(
  holds: readonly HoldHistory[],
  excluded: ReadonlySet<HoldHistory>,
  isExcess: boolean,
): PostBasis[] {
  return holds.map((hold) => (excluded.has(hold) ? NO_PART : { left: hold.firstHeld, isExcess }));
}

/** A partial void rounds the holds, and a large excess would multiply that error. The first amounts do not have it. */
function isOnlyRounded(holds: readonly HoldHistory[]): boolean {
  const now = sumOf(holds.map(reservedOf));
  const first = sumOf(holds.map(firstHeldOf));
  const isInProportion = (hold: HoldHistory): boolean =>
    (reservedOf(hold) * first - hold.firstHeld * now) ** 2n < (ROUNDING_UNITS * first) ** 2n;
  return now < first && holds.every(isInProportion);
}

/** Returns the hold's amount after its adjustments and partial voids, including what has been captured. */
function reservedOf({ state, isUsedUp, captured, lastHeld }: HoldHistory): bigint {
  return state === 'voided' && isUsedUp ? captured : captured + lastHeld;
}

function firstHeldOf({ firstHeld }: HoldHistory): bigint {
  return firstHeld;
}
