import { hash } from 'node:crypto';
import { PARTITION_LIMIT } from './conditions';

const PREFIX = 'ledger-node/crossing/v1\0';
const COLON = 0x3a;
const ZERO = 0x30;
const MAX_DIGITS = String(Number.MAX_SAFE_INTEGER).length;

/** The text to hash, and a view for each of its lengths. Hashing a new string each time is slower. */
const text = Buffer.alloc(PREFIX.length + 2 * MAX_DIGITS + 1, PREFIX);
const viewsByLength = Array.from({ length: text.length + 1 }, (_, length) => text.subarray(0, length));

/**
 * Computes the lookup key of an incoming cross-partition transfer and writes it to `target`. Ids are unique only within
 * the payer's partition. The payee's partition therefore stores the id as text, and indexes the row by a hash of the
 * transfer's origin (`from` and `start`). No id chosen by a caller maps to the same key.
 * @param from the payer's partition
 * @param start offset of the `start_crossing` record in that partition
 */
export function writeOriginKey(from: number, start: number, target: Uint32Array): void {
  const digest = hash('sha256', originText(from, start), 'binary');
  for (let i = 0; i < target.length; i++) {
    let word = 0;
    for (let at = 4 * i; at < 4 * i + 4; at++) word = (word << 8) | digest.charCodeAt(at);
    target[i] = word;
  }
}

/** The result is valid until the next call. */
function originText(from: number, start: number): Buffer | string {
  // A malformed record can have other numbers, and its key must be the same in every version.
  if (!isWholeNumber(from) || !isWholeNumber(start)) return `${PREFIX}${from}:${start}`;
  const colonAt = writeDecimal(PREFIX.length, from);
  text[colonAt] = COLON;
  return viewsByLength[writeDecimal(colonAt + 1, start)] as Buffer;
}

function isWholeNumber(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0;
}

/** Returns the position after the last digit. */
function writeDecimal(at: number, value: number): number {
  let end = at + 1;
  for (let power = 10; power <= value; power *= 10) end++;
  for (let i = end - 1, rest = value; i >= at; i--) {
    const tens = Math.floor(rest / 10);
    text[i] = ZERO + (rest - 10 * tens);
    rest = tens;
  }
  return end;
}

/** Exclusive upper bound for offsets, which rows store as signed 48-bit integers. */
const OFFSET_LIMIT = 2 ** 47;

export function isValidOrigin({ from, start, oldest }: { from: number; start: number; oldest: number }): boolean {
  return from < PARTITION_LIMIT && start < OFFSET_LIMIT && oldest <= start;
}
