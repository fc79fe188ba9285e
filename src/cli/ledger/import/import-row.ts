import { type AccountInput, type TransferInput } from '../../../client';
import { type InputRecord } from './input-records';

export type NamedTransfer = TransferInput & { readonly id: string };

/** Ids exactly as the file has them, where that differs from how they are read. */
export type VerbatimIds = Readonly<Partial<Record<'id' | 'pendingId' | 'reverses' | 'transaction', string>>>;

/** What a row of a statement knows about its id. */
export interface RowOrigin {
  /** The account that the statement is of. */
  readonly own: string;
  /** The file has the id. */
  readonly hasBankId: boolean;
  readonly hasContentId: boolean;
  /** Among the rows with the same content, from 1. */
  readonly occurrence: number | undefined;
}

/** One row as it is read: a transfer, an account, or what is wrong with it. */
export interface ImportRow {
  readonly record: InputRecord;
  readonly transfer?: NamedTransfer;
  /** Is done with the transfer or not at all. */
  readonly fee?: NamedTransfer;
  readonly account?: AccountInput;
  readonly fault?: string;
  /** The line that a file of refused rows says; else that of the record. */
  readonly line: number;
  /** Empty: none. Undefined: that cannot be known, because the row cannot be read. */
  readonly transaction: string | undefined;
  readonly verbatim?: VerbatimIds;
  readonly origin?: RowOrigin;
}
