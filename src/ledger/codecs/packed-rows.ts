/**
 * Packed transfers: rows of 64 bytes, little-endian. docs/packed-rows.md publishes the layout.
 *
 * ```
 *  0 id, 16 bytes (a UUID in the order of its text)   16 u64 debit handle   24 u64 credit handle
 * 32 u128 amount, minor units                         48 u64 user data      56 u32 code   60 u32 flags
 * ```
 */
import { MAX_BATCH_ITEMS } from '../../platform/batch-limit';
import { MAX_MINOR, u128FromBytes } from '../commands/amounts';
import type { TransferCommand } from '../commands/commands';
import { hasTimestamp } from '../commands/id-time';
import { type ValidationErrorName } from '../commands/result-codes';
import { TransferFlag } from './transfer-fields';
import { toBigInt128, word, wordsOf } from './words';

export const PACKED_ROW_BYTES = 64;
export const PACKED_ROW_WORDS = 16;
/** Byte offset of the flags in a row. */
export const PACKED_FLAGS_AT = 60;

/** The flags allowed in a row. Posts and voids are excluded, because a row has no field for the pending id. */
const PACKED_FLAGS = TransferFlag.PENDING | TransferFlag.BALANCING;

const MAX_U64 = 0xffff_ffff_ffff_ffffn;
const ALL_ONES = 0xffff_ffff;

export interface PackedTransfer {
  /** 16 bytes, not all zeros or all ones. */
  readonly id: Uint8Array;
  readonly debitHandle: number;
  readonly creditHandle: number;
  /** Minor units, 1 … 10^38 - 1. */
  readonly amount: bigint;
  readonly userData: bigint;
  readonly code: number;
  readonly flags: number;
}

/**
 * A validation error and the first row that has the error. `row` is undefined if the error concerns the whole batch.
 */
export interface PackedRowError {
  readonly row: number | undefined;
  readonly error: ValidationErrorName;
}

/** Writes one row at `at`. Throws a RangeError if a number does not fit its field. */
export function writePackedRow(rows: Buffer, at: number, transfer: PackedTransfer): void {
  if (transfer.id.length !== 16) throw new RangeError(`A packed id has 16 bytes, not ${transfer.id.length}.`);
  if (transfer.userData < 0n || transfer.userData > MAX_U64) {
    throw new RangeError(`User data is an unsigned 64-bit integer, not ${transfer.userData}.`);
  }
  rows.set(transfer.id, at);
  rows.writeBigUInt64LE(BigInt(transfer.debitHandle), at + 16);
  rows.writeBigUInt64LE(BigInt(transfer.creditHandle), at + 24);
  rows.writeBigUInt64LE(transfer.amount & MAX_U64, at + 32);
  rows.writeBigUInt64LE(transfer.amount >> 64n, at + 40);
  rows.writeBigUInt64LE(transfer.userData, at + 48);
  rows.writeUInt32LE(transfer.code, at + 56);
  rows.writeUInt32LE(transfer.flags, at + PACKED_FLAGS_AT);
}

/** Reads the row at `at`. Handles of 2^53 or more are rounded to the nearest double; no account has such a handle. */
export function readPackedRow(rows: Buffer, at = 0): PackedTransfer {
  return {
    id: Buffer.from(rows.subarray(at, at + 16)),
    debitHandle: Number(rows.readBigUInt64LE(at + 16)),
    creditHandle: Number(rows.readBigUInt64LE(at + 24)),
    amount: u128FromBytes(rows, at + 32),
    userData: rows.readBigUInt64LE(at + 48),
    code: rows.readUInt32LE(at + 56),
    flags: rows.readUInt32LE(at + PACKED_FLAGS_AT),
  };
}

/** Returns the debit handle of the first row, rounded as in `readPackedRow`. */
export function firstPayerHandle(rows: Uint8Array): number {
  return Number(new DataView(rows.buffer, rows.byteOffset, PACKED_ROW_BYTES).getBigUint64(16, true));
}

/** Returns the command that a packed row stands for. */
export function packedCommand(row: Buffer): TransferCommand {
  const { id, debitHandle, creditHandle, amount, code, userData, flags } = readPackedRow(row);
  return {
    kind: 'transfer',
    id: { kind: 'uuid', bytes: Buffer.from(id.buffer, id.byteOffset, id.length) },
    debit: { handle: debitHandle },
    credit: { handle: creditHandle },
    amount: { minor: amount },
    ledger: '',
    code,
    userData,
    metadata: NO_METADATA,
    flags,
  };
}

const NO_METADATA = Buffer.alloc(0);

/**
 * Runs all stateless checks on a packed batch before it is written to the log. Each row is checked in the order given
 * in docs/rules-of-money.md: id, handles, amount (zero, too large), flags, different accounts.
 */
export function validateRows(rows: Buffer): PackedRowError | undefined {
  if (rows.length === 0 || rows.length % PACKED_ROW_BYTES !== 0)
    return { row: undefined, error: 'rows_length_invalid' };
  const count = rows.length / PACKED_ROW_BYTES;
  if (count > MAX_BATCH_ITEMS) return { row: undefined, error: 'batch_too_large' };
  const words = wordsOf(rows, rows.length);
  for (let row = 0; row < count; row++) {
    const error = validateRow(words, row * PACKED_ROW_WORDS);
    if (error !== undefined) return { row, error };
  }
  return undefined;
}

function validateRow(words: Uint32Array, at: number): ValidationErrorName | undefined {
  const firstIdWord = word(words, at);
  if (
    (firstIdWord === 0 || firstIdWord === ALL_ONES) &&
    words[at + 1] === firstIdWord &&
    words[at + 2] === firstIdWord &&
    words[at + 3] === firstIdWord
  ) {
    return 'id_invalid';
  }
  const debitLow = word(words, at + 4);
  const debitHigh = word(words, at + 5);
  const creditLow = word(words, at + 6);
  const creditHigh = word(words, at + 7);
  if ((debitLow | debitHigh) === 0) return 'debit_account_required';
  if ((creditLow | creditHigh) === 0) return 'credit_account_required';
  const amountHighestWord = word(words, at + 11);
  if ((word(words, at + 8) | word(words, at + 9) | word(words, at + 10) | amountHighestWord) === 0)
    return 'amount_must_not_be_zero';
  if (amountHighestWord !== 0 && toBigInt128(words, at + 8) > MAX_MINOR) return 'amount_too_large';
  if ((word(words, at + 15) & ~PACKED_FLAGS) !== 0) return 'flags_invalid';
  return debitLow === creditLow && debitHigh === creditHigh ? 'accounts_must_be_different' : undefined;
}

/**
 * Finds the first row whose id contains no creation time. Such an id is an error if ids are remembered for a limited
 * time.
 */
export function findRowWithoutTimestamp(rows: Buffer): PackedRowError | undefined {
  for (let at = 0, row = 0; at < rows.length; at += PACKED_ROW_BYTES, row++) {
    const bytes = rows.subarray(at, at + 16);
    if (!hasTimestamp({ kind: 'uuid', bytes })) return { row, error: 'id_must_carry_time' };
  }
  return undefined;
}
