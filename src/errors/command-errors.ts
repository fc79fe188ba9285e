/** The two kinds of errors that commands and the readers of their input files throw. */

/** A usage error, which results in exit status 2. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

/** A refusal by the ledger, which results in exit status 1. Thrown after the result has been printed. */
export class CommandRefusedError extends Error {
  override readonly name = 'Refused';

  /** @param reason name of the result, in lower snake case */
  constructor(
    readonly reason: string,
    message: string,
  ) {
    super(message);
  }
}
