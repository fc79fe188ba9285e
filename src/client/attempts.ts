import { isInconclusive } from '../errors/endings';
import { LedgerError, mayHaveBeenApplied, unknownOutcome } from './errors';

/** Turns the attempts at one write into its ending. All clients follow the table in test/languages/endings.json. */
export class Attempts {
  /** @param isInDoubt whether an attempt may have been applied. No later failure resets it */
  constructor(public isInDoubt = false) {}

  noteFailure(error: LedgerError): void {
    this.isInDoubt ||= mayHaveBeenApplied(error);
  }

  /**
   * Returns the error that the write ends with, or undefined if the caller gets the result.
   * @param last the error that stops the retries, or the result of the last attempt
   */
  conclude(last: LedgerError): LedgerError;
  conclude(last: string): LedgerError | undefined;
  conclude(last: LedgerError | string): LedgerError | undefined {
    if (typeof last !== 'string') return this.isInDoubt ? unknownOutcome(last) : last;
    if (!this.isInDoubt || !isInconclusive(last)) return undefined;
    const message = `It is not known whether this was done. One attempt may have succeeded, and a later one got ${last}.`;
    return new LedgerError('UNAVAILABLE', 'OUTCOME_UNKNOWN', message);
  }
}
