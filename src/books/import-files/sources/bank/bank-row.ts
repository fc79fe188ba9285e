/** Types shared by the CAMT.053, MT940 and OFX readers. */
import { type StatedPeriods } from './stated-periods';

/** A payment or a balance. */
export interface BankRow {
  /** Line on which the row starts in the file. */
  readonly line: number;
  readonly type: 'payment' | 'opening' | 'closing';
  /** Bank account number of the account that the statement belongs to. */
  readonly account: string;
  readonly currency: string;
  /** Decimal string with a decimal point. Negative for money that was paid out or is owed. */
  readonly amount: string;
  /** Date in ISO 8601 format. */
  readonly date?: string;
  /** The bank's id for the payment. */
  readonly reference?: string | undefined;
  /**
   * References that the payer gave. The references are not imported, but `ledger reconcile` uses them to match
   * payments.
   */
  readonly payerReferences?: string | undefined;
  /** Name of the counterparty. `counterAccount` is its account number. */
  readonly name?: string | undefined;
  readonly counterAccount?: string | undefined;
  readonly text?: string | undefined;
  /** The bank's code for the kind of payment. */
  readonly code?: string | undefined;
  /** Whether the entry is listed for information only and has not been booked. */
  readonly isMemo?: boolean;
}

export interface BankOptions {
  /** Whether to verify balances and totals. False with `--ignore-balances`. */
  readonly checksSums: boolean;
  /** Whether the user has specified how to determine the direction of payments. */
  readonly isDirectionDecided: boolean;
  /** Receives the period of each statement. */
  readonly periods: StatedPeriods;
}

/** Thrown when a bank file does not conform to its format. */
export class BankFileError extends Error {
  override readonly name = 'BankFileError';

  constructor(line: number, message: string) {
    super(`line ${line}: ${message}`);
  }
}

/**
 * Every field is cut to this length. No parsed field needs more, and a payment's description is later truncated anyway
 * to fit a transfer's metadata.
 */
export const MAX_TEXT_LENGTH = 4096;
