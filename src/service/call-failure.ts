/** Makes sure that no error of a call that has committed something reads as a refusal. */
import { endingOfReason } from '../errors/endings';
import { NodeError, partialWriteError } from '../errors/node-error';
import { resultCodeByName } from '../ledger/commands/result-codes';
import { RefusedError } from '../security/refused';
import { type Budget } from './deadline';
import { ApiError, HTTP_STATUS } from './errors';

/**
 * Returns the error that a call ends with. The code that raises an error knows only of its own step, which may be a second
 * write or a read after the commit.
 */
export function failureOfCall(error: unknown, { progress }: Budget): unknown {
  if (!progress?.hasWritten || !saysNotDone(error) || isLedgerResult(error)) return error;
  const isTemporary = error.code === 'UNAVAILABLE' || error.code === 'RESOURCE_EXHAUSTED';
  // Otherwise a permanent error reports the refusal that was committed, or has stopped a combined call before its write.
  const hidesWrite = !progress.isShared && (progress.hasApplied === true || error instanceof RefusedError);
  return isTemporary || hidesWrite ? partialWriteError(error) : error;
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

/** Converts the error of a step that follows the commit of its own call. */
export function failAfterCommit(error: unknown): never {
  throw saysNotDone(error) ? partialWriteError(error) : error;
}

/** Errors of other classes become INTERNAL, which promises nothing. */
function saysNotDone(error: unknown): error is NodeError | ApiError | RefusedError {
  const isExpected = error instanceof NodeError || error instanceof ApiError || error instanceof RefusedError;
  return isExpected && endingOfReason(error.reason, error.code) === 'not done';
}

/** A lookup that finds nothing can have the name of a result too, but never its HTTP status. */
function isLedgerResult(error: Error): boolean {
  return (
    error instanceof ApiError &&
    error.httpStatus !== HTTP_STATUS.NOT_FOUND &&
    resultCodeByName(error.reason.toLowerCase()) !== undefined
  );
}
