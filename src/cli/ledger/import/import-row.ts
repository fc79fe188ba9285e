import { type AccountInput, type TransferInput } from '../../../client';
import { type InputRecord } from './input-records';

export type NamedTransfer = TransferInput & { readonly id: string };

/** Ids exactly as they appear in the file, if that differs from their parsed (trimmed) form. */
export type VerbatimIds = Readonly<Partial<Record<'id' | 'pendingId' | 'reverses' | 'transaction', string>>>;

/** Describes where the id of a statement row comes from. */
export interface RowOrigin {
  /** The account that the statement belongs to. */
  readonly own: string;
  /** Whether the id comes from the file. */
  readonly hasBankId: boolean;
  readonly hasContentId: boolean;
  /** Position among the rows with identical content, starting at 1. */
  readonly occurrence: number | undefined;
}

/** A parsed row: a transfer, an account, or an error. */
export interface ImportRow {
  readonly record: InputRecord;
  readonly transfer?: NamedTransfer;
  /** Fee transfer, applied atomically with `transfer`. */
  readonly fee?: NamedTransfer;
  readonly account?: AccountInput;
  readonly parseError?: string;
  /** The original line number for a row from a file of refused rows, otherwise the line of the record. */
  readonly line: number;
  /**
   * Id of the row's transaction. Empty if it has none, and undefined if that is unknown because the row cannot be
   * parsed.
   */
  readonly transaction: string | undefined;
  readonly verbatim?: VerbatimIds;
  readonly origin?: RowOrigin;
}
