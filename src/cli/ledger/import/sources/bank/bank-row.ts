/** What the readers of CAMT.053, MT940 and OFX have in common. */

/** A payment or a balance. */
export interface BankRow {
  /** Where it begins in the file. */
  readonly line: number;
  readonly type: 'payment' | 'opening' | 'closing';
  /** The bank's number of the account that the statement is of. */
  readonly account: string;
  readonly currency: string;
  /** A decimal with a point, and with a minus for money that went out or is owed. */
  readonly amount: string;
  /** ISO 8601. */
  readonly date?: string;
  /** The bank's own id of the payment. */
  readonly reference?: string | undefined;
  /** The name and the account number of the other party. */
  readonly name?: string | undefined;
  readonly counterAccount?: string | undefined;
  readonly text?: string | undefined;
  /** The bank's code for the kind of payment. */
  readonly code?: string | undefined;
  /** The bank lists it, but has not booked it. */
  readonly isMemo?: boolean;
}

export interface BankOptions {
  /** False for `--ignore-balances`. */
  readonly checksSums: boolean;
  /** The user has said how the direction is to be read. */
  readonly isDirectionDecided: boolean;
}

/** A file that is not what its format demands. */
export class BankFileError extends Error {
  override readonly name = 'BankFileError';

  constructor(line: number, message: string) {
    super(`line ${line}: ${message}`);
  }
}

/** No field that is read needs more, and the text of a payment is cut to what a transfer holds. */
export const MAX_TEXT_LENGTH = 4096;
