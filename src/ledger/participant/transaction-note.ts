/** What is stored under the id of a transaction that the coordinator has decided, so that a retry finds it again. */
import { blob, convertedField, messageCodec, safeUint, validatedField } from '../codecs/message-codec';
import { type Tables } from '../tables/tables';
import { DIGEST_WORDS } from '../tables/transaction-table';

export interface TransactionNote {
  /** See TransactionContent. */
  readonly digest: Buffer;
  readonly size: number;
  /** The index of the transfer that failed, or -1. */
  readonly failed: number;
  readonly result: number;
  /** The partitions that store the transfers, as one byte each. */
  readonly partitions: Buffer;
  readonly offset: number;
  readonly time: number;
}

export const TRANSACTION_NOTE_CODEC = messageCodec<TransactionNote>({
  digest: validatedField(blob, ({ length }) => length === 4 * DIGEST_WORDS)(1),
  size: safeUint(2),
  failed: convertedField(
    safeUint,
    (index: number) => index + 1,
    (stored) => stored - 1,
  )(3),
  result: safeUint(4),
  partitions: blob(5),
  offset: safeUint(6),
  time: safeUint(7),
});

/** Describes a row of the transaction table. It lists no partitions, because its transfers are in the same tables. */
export function noteOfTransaction({ transactions }: Tables, row: number): TransactionNote {
  return {
    digest: transactions.digest(row),
    size: transactions.size(row),
    failed: transactions.failed(row),
    result: transactions.result(row),
    partitions: Buffer.alloc(0),
    offset: transactions.offset(row),
    time: transactions.timestamp(row),
  };
}
