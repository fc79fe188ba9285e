/**
 * A server that waits too long for another partition answers with a temporary result, long before the client's own
 * timeout. The client then repeats the write, as it does when a ledger with one partition has no leader.
 */
import { isInconclusive } from '../errors/endings';

export const IN_PROGRESS_RESULT = 'transfer_under_way';
export const UNAVAILABLE_RESULT = 'partition_unavailable';

/** Allows for the next attempt taking somewhat longer than the last one. */
const ATTEMPT_MARGIN = 1.25;
const MIN_REMAINING_MS = 100;

export function isUndecided(result: string): boolean {
  return result === IN_PROGRESS_RESULT || result === UNAVAILABLE_RESULT;
}

/** Whether a decoded response is that of a transaction or a send, and has a temporary result. */
export function isUndecidedResponse(response: unknown): boolean {
  return isUndecided((response as { result?: { result?: string } | null }).result?.result ?? '');
}

/** A success stays as it was first reported, and an attempt that has done nothing says nothing about an earlier one. */
export function outcomeAfterRetry<Outcome extends { readonly result: string }>(
  earlier: Outcome,
  next: Outcome,
): Outcome {
  if (earlier.result === UNAVAILABLE_RESULT) return next;
  return earlier.result === 'ok' || isInconclusive(next.result) ? earlier : next;
}

/**
 * Whether a batch can get another response before its deadline. If it cannot, the temporary result is more useful to
 * the caller than a timeout.
 * @param sentAt when the last attempt began
 */
export function hasTimeForAnotherAttempt(sentAt: number, now: number, deadline: number): boolean {
  return deadline - now >= MIN_REMAINING_MS + ATTEMPT_MARGIN * (now - sentAt);
}
