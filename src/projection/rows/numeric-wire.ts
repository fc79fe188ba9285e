/**
 * Encodes Postgres' binary format for `numeric` (src/backend/utils/adt/numeric.c, numeric_send). The header has four
 * 16-bit fields: the number of base-10,000 digits, the weight of the first digit, the sign, and the display scale. The
 * digits follow. This file calls a base-10,000 digit a group.
 */

const BASE = 10_000;
const BASE_AS_BIGINT = 10_000n;
const BASE_SQUARED = 100_000_000;
const DIGITS_PER_GROUP = 4;
const POSITIVE_SIGN = 0x0000;
const NEGATIVE_SIGN = 0x4000;
const HEAD_BYTES = 8;
/** 2^127 has 39 decimal digits, so 64 groups leave ample space for up to 3 alignment digits and a large scale. */
const MAX_GROUPS = 64;
const MAX_SCALE = 200;

export const NUMERIC_MAX_BYTES = HEAD_BYTES + 2 * MAX_GROUPS;

const POWERS_OF_TEN = [1, 10, 100, 1000] as const;
const BIG_POWERS_OF_TEN = [1n, 10n, 100n, 1000n] as const;
/** Up to this limit, a value multiplied by 1,000 is still exact in a double. */
const MAX_EXACT_MAGNITUDE = Math.floor(Number.MAX_SAFE_INTEGER / 1000);

/**
 * Scratch space for the number being written, least significant group first. All calls can safely share this array,
 * because no code here is asynchronous.
 */
const groups = new Uint16Array(MAX_GROUPS);

/**
 * @param minor the value in units of 10^-scale; it may be a number if it is a safe integer
 * @param scale the number of digits after the decimal point, 0–200
 * @returns the position after the last byte written, at most `at + NUMERIC_MAX_BYTES`
 */
export function writeNumeric(out: Buffer, at: number, minor: bigint | number, scale: number): number {
  if (!Number.isInteger(scale) || scale < 0 || scale > MAX_SCALE) {
    throw new Error(`A number of the projection has 0 to ${MAX_SCALE} decimals, not ${scale}.`);
  }
  if (typeof minor === 'number' && !Number.isSafeInteger(minor)) {
    throw new Error(`${minor} is not a safe integer; pass a number this large as a bigint.`);
  }
  const negative = minor < 0;
  const magnitude = negative ? -minor : minor;
  // The decimal point must fall between two groups, so the fraction is padded to a multiple of four digits.
  const fractionGroups = (scale + DIGITS_PER_GROUP - 1) >>> 2;
  const shift = fractionGroups * DIGITS_PER_GROUP - scale;
  if (!negative && magnitude <= MAX_EXACT_MAGNITUDE) {
    return writeDouble(out, at, Number(magnitude) * (POWERS_OF_TEN[shift] as number), fractionGroups, scale);
  }
  const usedGroups = splitBigInt(BigInt(magnitude), shift);
  let lowestGroupIndex = 0;
  while (lowestGroupIndex < usedGroups && groups[lowestGroupIndex] === 0) lowestGroupIndex++;
  writeHead(
    out,
    at,
    usedGroups - lowestGroupIndex,
    usedGroups === 0 ? 0 : usedGroups - 1 - fractionGroups,
    negative ? NEGATIVE_SIGN : POSITIVE_SIGN,
    scale,
  );
  let end = at + HEAD_BYTES;
  for (let i = usedGroups - 1; i >= lowestGroupIndex; i--, end += 2) put16(out, end, groups[i] as number);
  return end;
}

/**
 * Fast path for the common case of at most four groups, which fit in local variables.
 * @param value an integer below 10^16. The last `fractionGroups` groups of the value are after the decimal point
 */
function writeDouble(out: Buffer, at: number, value: number, fractionGroups: number, scale: number): number {
  let upperHalf = 0;
  let lowerHalf = value;
  if (value >= BASE_SQUARED) {
    upperHalf = Math.floor(value / BASE_SQUARED);
    lowerHalf = value - upperHalf * BASE_SQUARED;
  }
  const group3 = (upperHalf / BASE) | 0;
  const group2 = upperHalf - group3 * BASE;
  const group1 = (lowerHalf / BASE) | 0;
  const group0 = lowerHalf - group1 * BASE;
  const usedGroups = group3 !== 0 ? 4 : group2 !== 0 ? 3 : group1 !== 0 ? 2 : group0 !== 0 ? 1 : 0;
  const lowestGroupIndex = group0 !== 0 ? 0 : group1 !== 0 ? 1 : group2 !== 0 ? 2 : group3 !== 0 ? 3 : 0;
  writeHead(
    out,
    at,
    usedGroups - lowestGroupIndex,
    usedGroups === 0 ? 0 : usedGroups - 1 - fractionGroups,
    POSITIVE_SIGN,
    scale,
  );
  let end = at + HEAD_BYTES;
  if (usedGroups > 3) end = put16(out, end, group3);
  if (usedGroups > 2 && lowestGroupIndex < 3) end = put16(out, end, group2);
  if (usedGroups > 1 && lowestGroupIndex < 2) end = put16(out, end, group1);
  if (usedGroups > 0 && lowestGroupIndex === 0) end = put16(out, end, group0);
  return end;
}

function writeHead(out: Buffer, at: number, digits: number, weight: number, sign: number, scale: number): void {
  put16(out, at, digits);
  put16(out, at + 2, weight);
  put16(out, at + 4, sign);
  put16(out, at + 6, scale);
}

/** Writes 16 bits, big-endian. Writing byte by byte is three times as fast as using Buffer's methods. */
function put16(out: Uint8Array, at: number, value: number): number {
  out[at] = value >>> 8;
  out[at + 1] = value;
  return at + 2;
}

function splitBigInt(magnitude: bigint, shift: number): number {
  let rest = magnitude * (BIG_POWERS_OF_TEN[shift] ?? 1n);
  let usedGroups = 0;
  while (rest > 0n) {
    if (usedGroups === MAX_GROUPS) throw new Error('A number of the projection has more than 250 digits.');
    groups[usedGroups++] = Number(rest % BASE_AS_BIGINT);
    rest /= BASE_AS_BIGINT;
  }
  return usedGroups;
}
