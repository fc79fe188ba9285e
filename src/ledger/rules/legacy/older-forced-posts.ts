/** What older rules have in place of `decideForcedPost`. These decisions are frozen, including their mistakes. */
import { ResultCode } from '../../commands/result-codes';
import { type HoldHistory } from '../../tables/hold-history';
import { type ForcedPost, type ForcedPostDecision, type PostBasis } from '../forced-post';

/** These rules allow one post after an expiry, and none after a post or void. */
export function forcedPostUnderRules5(holds: readonly HoldHistory[], { keepRest }: ForcedPost): ForcedPostDecision {
  if (hasAny(holds, 'expired')) {
    if (keepRest) return ResultCode.PENDING_TRANSFER_EXPIRED;
    // The one late post leaves a hold expired if its part is zero.
    if (hasAny(holds, 'posted')) return ResultCode.PENDING_TRANSFER_ALREADY_POSTED;
  }
  return holds.map(unlessResolved);
}

/** These rules forget the captures of a transaction once it has ended. */
export function forcedPostUnderRules6(
  holds: readonly HoldHistory[],
  { namesHold, hasAmount }: ForcedPost,
): ForcedPostDecision {
  const wasCaptured = hasAny(holds, 'posted');
  if (hasAny(holds, 'open') || (!wasCaptured && hasAny(holds, 'expired'))) return holds.map(unlessResolved);
  if (wasCaptured && !hasAmount) return ResultCode.PENDING_TRANSFER_ALREADY_POSTED;
  return holds.map(({ firstHeld, lastHeld }) => ({ left: namesHold ? lastHeld : firstHeld, isExcess: wasCaptured }));
}

function hasAny(holds: readonly HoldHistory[], state: HoldHistory['state']): boolean {
  return holds.some((hold) => hold.state === state);
}

function unlessResolved({ state, lastHeld }: HoldHistory): PostBasis {
  return { left: state === 'open' || state === 'expired' ? lastHeld : 0n };
}
