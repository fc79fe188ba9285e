/** Makes sure that no error of a call that has committed something reads as a refusal. */
import { endingOfReason } from '../errors/endings';
import { NodeError, partialWriteError } from '../errors/node-error';
import { resultCodeByName } from '../ledger/commands/result-codes';
import { RefusedError } from '../security/refused';
import { type Budget } from './deadline';
import { ApiError, HTTP_STATUS } from './errors';

/**
 * Returns the error that a call ends with. No other code converts errors: the code that raises one knows only of its own
 * step, which may be a second write or a read after the commit.
 */
export function failureOfCall(error: unknown, { progress }: Budget): unknown {
  if (!progress?.hasWritten || !saysNotDone(error) || progress.refusals?.has(error)) return error;
  const isPermanent = error.code !== 'UNAVAILABLE' && error.code !== 'RESOURCE_EXHAUSTED';
  const isCommittedRefusal =
    error instanceof ApiError && (isLedgerResult(error) || (isPermanent && !progress.hasApplied));
  return isCommittedRefusal ? error : partialWriteError(error);
}

/**
 * Like `failureOfCall`, for a job that makes many writes. One write's refusal says nothing about the others.
 * @param abortCause why the job was stopped from outside, if it was. It replaces any error but an unknown outcome
 */
export function failureOfJob(error: unknown, abortCause: unknown, budget: Budget): unknown {
  if (error instanceof NodeError && error.reason === 'OUTCOME_UNKNOWN') return error;
  const failure = abortCause ?? error;
  return budget.progress?.hasApplied && saysNotDone(failure)
    ? partialWriteError(failure)
    : failureOfCall(failure, budget);
}

/** Errors of other classes become INTERNAL, which promises nothing. */
function saysNotDone(error: unknown): error is NodeError | ApiError | RefusedError {
  const isExpected = error instanceof NodeError || error instanceof ApiError || error instanceof RefusedError;
  return isExpected && endingOfReason(error.reason, error.code) === 'not done';
}

/** A lookup that finds nothing can have the name of a result too, but never its HTTP status. */
function isLedgerResult({ httpStatus, reason }: ApiError): boolean {
  return httpStatus !== HTTP_STATUS.NOT_FOUND && resultCodeByName(reason.toLowerCase()) !== undefined;
}
