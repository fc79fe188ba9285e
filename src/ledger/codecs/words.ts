/**
 * Integers that are too large for a double, as 32-bit words in a `Uint32Array`, least significant word first. The
 * functions take an array and the index of the first word. Only the functions that return a bigint allocate memory.
 *
 * Words are read as non-negative doubles, so the sum of two words and a carry is exact.
 */

export const WORD_RANGE = 0x1_0000_0000;
/** A number whose upper word is at least this value is not a safe integer. */
export const SAFE_INTEGER_HIGH_WORD_LIMIT = 1 << 21;

// Typed arrays are written to disk and hashed as they are in memory, so the machine must be little-endian.
if (new Uint8Array(Uint32Array.of(1).buffer)[0] !== 1) {
  throw new Error('The ledger needs a little-endian machine, but this one is big-endian.');
}

/**
 * Reads a word at an index that the caller knows to be in range, without the check that `noUncheckedIndexedAccess`
 * would require.
 */
export function word(array: Uint32Array, at: number): number {
  return array[at] as number;
}

/** The first `length` bytes as words: a view if the bytes are aligned, otherwise a copy. */
export function wordsOf(bytes: Uint8Array, length: number): Uint32Array {
  return bytes.byteOffset % 4 === 0
    ? new Uint32Array(bytes.buffer, bytes.byteOffset, length / 4)
    : new Uint32Array(new Uint8Array(bytes.subarray(0, length)).buffer);
}

/** The lower 32 bits of a safe integer; all ones for -1. */
export function lowWord(value: number): number {
  return value >>> 0;
}

/** The upper 32 bits of a safe integer; all ones for -1. */
export function highWord(value: number): number {
  return Math.floor(value / WORD_RANGE) >>> 0;
}

/** Combines two words into a signed 64-bit integer. Exact for safe integers. */
export function joinSigned(low: number, high: number): number {
  return (high | 0) * WORD_RANGE + low;
}

export function joinWords(low: number, high: number): number {
  return high * WORD_RANGE + low;
}

/** Packs the upper 16 bits of two 48-bit numbers into one word. The word is 0 if both numbers fit into 32 bits. */
export function upperHalves(first: number, second: number): number {
  return highWord(first) + highWord(second) * 0x1_0000;
}

/** Restores the first number of `upperHalves` from its lower word. */
export function joinFirst(low: number, halves: number): number {
  return joinWords(low, halves & 0xffff);
}

/** Restores the second number of `upperHalves` from its lower word. */
export function joinSecond(low: number, halves: number): number {
  return joinWords(low, halves >>> 16);
}

/** Returns -1, 0 or 1 if the 128-bit integer at `a[ai]` is less than, equal to or greater than the one at `b[bi]`. */
export function compare128(a: Uint32Array, ai: number, b: Uint32Array, bi: number): number {
  for (let i = 3; i >= 0; i--) {
    const left = word(a, ai + i);
    const right = word(b, bi + i);
    if (left !== right) return left < right ? -1 : 1;
  }
  return 0;
}

/** target += addend, modulo 2^128. */
export function add128(target: Uint32Array, ti: number, addend: Uint32Array, ai: number): void {
  let carry = 0;
  for (let i = 0; i < 4; i++) {
    const sum = word(target, ti + i) + word(addend, ai + i) + carry;
    target[ti + i] = sum;
    carry = sum >= WORD_RANGE ? 1 : 0;
  }
}

/** target -= subtrahend. The subtrahend must not be larger than the target. */
export function subtract128(target: Uint32Array, ti: number, subtrahend: Uint32Array, si: number): void {
  let borrow = 0;
  for (let i = 0; i < 4; i++) {
    const difference = word(target, ti + i) - word(subtrahend, si + i) - borrow;
    target[ti + i] = difference;
    borrow = difference < 0 ? 1 : 0;
  }
}

export function copy128(target: Uint32Array, ti: number, source: Uint32Array, si: number): void {
  target[ti] = word(source, si);
  target[ti + 1] = word(source, si + 1);
  target[ti + 2] = word(source, si + 2);
  target[ti + 3] = word(source, si + 3);
}

export function isZero128(array: Uint32Array, at: number): boolean {
  return (word(array, at) | word(array, at + 1) | word(array, at + 2) | word(array, at + 3)) === 0;
}

/** target = target * factor + addend. `factor` and `addend` must be at most 10^6, so that products stay below 2^53. */
export function multiplyAdd128(target: Uint32Array, ti: number, factor: number, addend: number): void {
  let carry = addend;
  for (let i = 0; i < 4; i++) {
    const product = word(target, ti + i) * factor + carry;
    const low = product >>> 0;
    target[ti + i] = low;
    carry = (product - low) / WORD_RANGE;
  }
}

export function toBigInt128(array: Uint32Array, at: number): bigint {
  if ((word(array, at + 1) | word(array, at + 2) | word(array, at + 3)) === 0) return BigInt(word(array, at));
  return (
    (BigInt(word(array, at + 3)) << 96n) |
    (BigInt(word(array, at + 2)) << 64n) |
    (BigInt(word(array, at + 1)) << 32n) |
    BigInt(word(array, at))
  );
}

/** Formats a 128-bit integer as decimal text. */
export function decimalOf128(array: Uint32Array, at: number): string {
  const isOneWord = (word(array, at + 1) | word(array, at + 2) | word(array, at + 3)) === 0;
  return isOneWord ? `${word(array, at)}` : `${toBigInt128(array, at)}`;
}

/** Writes a non-negative bigint below 2^128. */
export function fromBigInt128(array: Uint32Array, at: number, value: bigint): void {
  // Most amounts fit into one word. Handling them separately avoids bigint operations, each of which allocates.
  if (value <= 0xffff_ffffn) {
    array[at] = Number(value);
    array[at + 1] = array[at + 2] = array[at + 3] = 0;
    return;
  }
  for (let i = 0; i < 4; i++) array[at + i] = Number((value >> BigInt(32 * i)) & 0xffff_ffffn);
}

export function toBigInt64(low: number, high: number): bigint {
  if (high === 0) return low === 0 ? 0n : BigInt(low);
  return (BigInt(high) << 32n) | BigInt(low);
}

export function swapBytes(value: number): number {
  return ((value << 24) | ((value & 0xff00) << 8) | ((value >>> 8) & 0xff00) | (value >>> 24)) >>> 0;
}

/** Reads 32 bits, little-endian. It reads byte by byte, since Buffer's method checks its arguments on every call. */
export function readWord(bytes: Uint8Array, at: number): number {
  const low = (bytes[at] as number) | ((bytes[at + 1] as number) << 8) | ((bytes[at + 2] as number) << 16);
  return (low | ((bytes[at + 3] as number) << 24)) >>> 0;
}
