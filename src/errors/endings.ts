/** What each error reason and ledger result says about a write. */

export type Ending = 'done' | 'not done' | 'unknown';

/** The temporary results of a write that waits for another partition. Only the first says that it has started. */
export const IN_PROGRESS_RESULT = 'transfer_under_way';
export const UNAVAILABLE_RESULT = 'partition_unavailable';

/** An attempt that fails with one of these gRPC codes may have been applied, even if its reason is new to the client. */
const AMBIGUOUS_CODES = new Set(['CANCELLED', 'UNKNOWN', 'DEADLINE_EXCEEDED', 'ABORTED', 'INTERNAL', 'DATA_LOSS']);
const AMBIGUOUS_REASONS = new Set(['OUTCOME_UNKNOWN', 'CONNECTION_LOST', 'TRANSFER_UNDER_WAY', 'TRANSFER_NOT_DONE']);
const INCONCLUSIVE_RESULTS = new Set([UNAVAILABLE_RESULT, 'memory_full', 'id_expired', 'id_ambiguous']);
/** These refusals leave the id free, and their cause can disappear before a delayed attempt arrives. */
const PROVISIONAL_RESULTS = new Set([
  'pending_transfer_not_found',
  'reversed_transfer_not_found',
  'ledger_not_found',
  'account_not_found',
  'account_not_in_chart',
  'limit_violated',
  'setting_locked',
  'spending_limit_dropped',
  'accounts_must_have_the_same_ledger',
  'overflow',
  'pending_transfer_amount_exceeded',
  'reversed_transfer_not_posted',
  'amount_not_divisible',
  'send_amounts_mismatch',
  'source_unlimited',
  'source_may_overdraw',
  'grant_overdrawn',
  'labels_too_large',
  'imported_time_in_future',
  'close_time_in_future',
]);

/** The details of an error that says why a closed period has no seal. */
export const PERIOD_CLOSED_DETAILS = { period_closed: 'true' } as const;

/**
 * Ends the message with which a node refuses an oversized request. A proxy or a gRPC library uses the same status for an
 * oversized response. A reason would tell them apart too, but released clients would retry until their deadline.
 */
export const REQUEST_UNREAD = 'The ledger did not read this request.';

/** The details of a RESOURCE_EXHAUSTED that is known to concern the request. */
export const REQUEST_UNREAD_DETAILS = { request_unread: 'true' } as const;

/** Ends the message of SEAL_IN_PROGRESS if the node only needs more time. That reason also covers a paused projection. */
export const STILL_SEALING = 'The node is still adding up the history.';

/** Returns what an error says about the attempt that got it. Without `details`, that is what its reason alone says. */
export function endingOfReason(
  reason: string,
  code: string | undefined,
  details?: Readonly<Record<string, string>>,
): Ending {
  if (reason === 'SEAL_IN_PROGRESS' || details?.period_closed === 'true') return 'done';
  if (reason === 'AUDIT_FAILED' && details === undefined) return 'unknown';
  if (reason === 'RESOURCE_EXHAUSTED') return details?.request_unread === 'true' ? 'not done' : 'unknown';
  return AMBIGUOUS_REASONS.has(reason) || AMBIGUOUS_CODES.has(code ?? '') ? 'unknown' : 'not done';
}

/** Returns what a result says about the attempt that got it. */
export function endingOfResult(result: string): Ending {
  if (result === 'ok') return 'done';
  return result === IN_PROGRESS_RESULT ? 'unknown' : 'not done';
}

/** Whether a refusal is given without finding out if the id was used, so that it says nothing about earlier attempts. */
export function isInconclusive(result: string): boolean {
  return INCONCLUSIVE_RESULTS.has(result);
}

/** Whether an unanswered attempt may have succeeded, or may still succeed, although a later one got this result. */
export function leavesDoubt(result: string): boolean {
  return isInconclusive(result) || PROVISIONAL_RESULTS.has(result);
}
