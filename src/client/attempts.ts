import { endingOfReason, leavesDoubt, PERIOD_CLOSED_DETAILS } from '../errors/endings';
import { LedgerError, mayHaveBeenApplied, unknownOutcome } from './errors';

/** A server waits for a leader for four fifths of an attempt, and its refusal has to arrive in the rest. */
const MAX_RETRY_MARGIN_MS = 1_000;

/**
 * Returns the time that must be left to retry a write whose attempts have all been refused. A retry that ran out of time
 * would turn that refusal into an unknown outcome.
 */
export function retryMarginMs(timeoutMs: number): number {
  return Math.min(timeoutMs / 10, MAX_RETRY_MARGIN_MS);
}

/** Turns the attempts at one write into its ending. All clients follow the table in test/languages/endings.json. */
export class Attempts {
  /** The error of an attempt that has closed a period without sealing it. */
  private errorAfterCommit: LedgerError | undefined;

  /** @param isInDoubt whether an attempt may have been applied. No later failure resets it */
  constructor(public isInDoubt = false) {}

  noteFailure(error: LedgerError): void {
    this.isInDoubt ||= mayHaveBeenApplied(error);
    if (endingOfReason(error.reason, error.code, error.details) === 'done') this.errorAfterCommit = error;
  }

  /**
   * Returns the error that the write ends with, or undefined if the caller gets the result.
   * @param last the error that stops the retries, or the result of the last attempt
   */
  conclude(last: LedgerError): LedgerError;
  conclude(last: string): LedgerError | undefined;
  conclude(last: LedgerError | string): LedgerError | undefined {
    if (typeof last !== 'string') {
      if (this.errorAfterCommit) return unsealed(this.errorAfterCommit, last);
      return this.isInDoubt ? unknownOutcome(last) : last;
    }
    if (!this.isInDoubt || !leavesDoubt(last)) return undefined;
    const message = `It is not known whether this was done. One attempt may have succeeded, and a later one got ${last}.`;
    return new LedgerError('UNAVAILABLE', 'OUTCOME_UNKNOWN', message);
  }
}

/** Keeps the reason why a closed period has no seal. The detail sets `outcomeUnknown`, and older nodes do not send it. */
function unsealed({ code, reason, message, address, retryAfterMs }: LedgerError, cause: LedgerError): LedgerError {
  return new LedgerError(code, reason, message, { address, retryAfterMs, cause, details: PERIOD_CLOSED_DETAILS });
}
