import { CopyRows, POSTGRES_EPOCH } from './copy-rows';
import { type Quantity } from './exact-sum';
import { type CachedAccount } from './cached-account';
import { NUMERIC_MAX_BYTES, writeNumeric } from './numeric-wire';
import { type RecordContext } from './record-context';

const TWO_TO_32 = 2 ** 32;
const UUID_CHARACTERS = 36;
const HYPHEN = 0x2d;
const HEX_DIGITS = Buffer.from('0123456789abcdef', 'latin1');
const FIELD_COUNT = 14;
/** Upper bound on the size of a row, not counting its numeric fields and ledger code. */
const FIXED_BYTES = 160;
const NUMERIC_FIELDS = 7;

/** A successful plain packed transfer. Amounts are in minor units. */
export interface PlainTransfer {
  /** The buffer that contains the packed row at position `at`. The row starts with the 16-byte id. */
  readonly source: Uint8Array;
  readonly at: number;
  readonly amount: number;
  readonly code: number;
  /** Must be 0 if the rows have no user data column. */
  readonly userData: number | bigint;
}

/**
 * Encodes plain transfers between accounts that have nothing on hold. Such transfers make up nearly all rows of most
 * ledgers. Each row is written in one call, which is three times as fast as writing the row field by field.
 */
export class RowsWithoutHolds extends CopyRows {
  /** @param hasUserData whether the rows have a column for user data after `code` */
  constructor(private readonly hasUserData: boolean) {
    super(hasUserData ? FIELD_COUNT + 1 : FIELD_COUNT);
  }

  /** Writes the row of a transfer. The totals of `payer` and `payee` must already include the transfer. */
  add(
    { source, at: from, amount, code, userData }: PlainTransfer,
    context: RecordContext,
    payer: CachedAccount,
    payee: CachedAccount,
  ): void {
    const { ledger } = payer;
    const { scale } = ledger;
    this.reserve(FIXED_BYTES + ledger.code.length + NUMERIC_FIELDS * (4 + NUMERIC_MAX_BYTES));
    const { buffer } = this;
    let { at } = this;
    buffer[at] = 0;
    buffer[at + 1] = this.columnCount;
    at = put32(buffer, put32(buffer, at + 2, 4), context.group);
    at = putLong(buffer, at, context.offset);
    at = putLong(buffer, at, context.time - POSTGRES_EPOCH);
    at = putUuid(buffer, at, source, from);
    at = putLong(buffer, at, payer.handle);
    at = putLong(buffer, at, payee.handle);
    at = putAscii(buffer, at, ledger.code);
    const amountAt = at;
    at = putNumber(buffer, at, amount, scale);
    // The full requested amount was moved, so `amount_moved` repeats the same bytes.
    const amountEnd = at;
    for (let i = amountAt; i < amountEnd; i++) buffer[at++] = buffer[i] as number;
    at = putLong(buffer, at, code);
    if (this.hasUserData) at = putNumber(buffer, at, userData, 0);
    at = putNumber(buffer, at, payer.debits, scale);
    at = putNumber(buffer, at, payer.credits, scale);
    at = putNumber(buffer, at, payee.debits, scale);
    this.at = putNumber(buffer, at, payee.credits, scale);
    this.count++;
  }
}

/** Writes an 8-byte integer field, preceded by its length. */
function putLong(buffer: Uint8Array, at: number, value: number): number {
  const low = value >>> 0;
  return put32(buffer, put32(buffer, put32(buffer, at, 8), (value - low) / TWO_TO_32), low);
}

function putNumber(buffer: Buffer, at: number, minor: Quantity, scale: number): number {
  const end = writeNumeric(buffer, at + 4, minor, scale);
  put32(buffer, at, end - at - 4);
  return end;
}

function putAscii(buffer: Uint8Array, at: number, value: string): number {
  const { length } = value;
  let end = put32(buffer, at, length);
  for (let i = 0; i < length; i++) buffer[end++] = value.charCodeAt(i);
  return end;
}

function putUuid(buffer: Uint8Array, at: number, source: Uint8Array, from: number): number {
  let end = put32(buffer, at, UUID_CHARACTERS);
  for (let i = 0; i < 16; i++) {
    if (i === 4 || i === 6 || i === 8 || i === 10) buffer[end++] = HYPHEN;
    const byte = source[from + i] as number;
    buffer[end++] = HEX_DIGITS[byte >>> 4] as number;
    buffer[end++] = HEX_DIGITS[byte & 15] as number;
  }
  return end;
}

/** Writes 32 bits, big-endian. Writing byte by byte is three times as fast as using Buffer's methods. */
function put32(buffer: Uint8Array, at: number, value: number): number {
  buffer[at] = value >>> 24;
  buffer[at + 1] = value >>> 16;
  buffer[at + 2] = value >>> 8;
  buffer[at + 3] = value;
  return at + 4;
}
