/**
 * Converts amounts between decimal text and integers in minor units. This is for the API and clients and uses
 * decimal.js. The state machine reads amounts with `DecimalBytes`.
 */
import { Decimal } from 'decimal.js';
import { type ValidationErrorName } from './result-codes';

/** A precision of 60 digits is exact for every amount, which has at most 38 digits plus 18 for the largest scale. */
const ExactDecimal = Decimal.clone({ precision: 60, rounding: Decimal.ROUND_HALF_UP, toExpNeg: -100, toExpPos: 100 });

export const MAX_DIGITS = 38;
export const MAX_SCALE = 18;
/** Maximum number of minor units in an amount, a balance or a total: 38 nines. */
export const MAX_MINOR = 10n ** 38n - 1n;

const POWERS_OF_TEN = Array.from({ length: MAX_SCALE + 1 }, (_, exponent) => 10n ** BigInt(exponent));
/** The text of the amount zero, for each scale. */
const ZERO_TEXT_BY_SCALE = Array.from({ length: MAX_SCALE + 1 }, (_, scale) => (0).toFixed(scale));

export type Rounding = 'reject' | 'half_up';

type AmountError = Extract<ValidationErrorName, `amount_${string}`>;

const PLAIN_DECIMAL = /^\d+(?:\.\d+)?$/;
/** Matches a plain decimal that is not zero and is already normalised. */
const NORMALISED_DECIMAL = /^(?:[1-9]\d*|(?:0|[1-9]\d*)\.\d*[1-9])$/;
const SIGNED_DECIMAL = /^(-?)(\d+(?:\.\d+)?)$/;
/**
 * Matches the amounts that the REST endpoint accepts: decimals with an optional sign and exponent. The decimal point
 * may come first or last, as in `.5` and `5.`. Hexadecimal numbers and "Infinity" do not match.
 */
const DECIMAL_WITH_EXPONENT = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;
/** Maximum length of an amount's text. Longer text is refused without being parsed, to limit the work per request. */
const MAX_TEXT_LENGTH = 128;
/**
 * Maximum length of an amount's text at the REST endpoint, which rounds amounts. The limit is large enough for the
 * exact digits of any floating-point number.
 */
const MAX_HTTP_TEXT_LENGTH = 2048;

/**
 * Normalises a plain decimal, `digits[.digits]`: the log contains no leading zeros and no trailing zeros after the
 * point. `0.50` and `00.5` become `0.5`.
 * @returns `amount_too_large` if there are more than 38 digits before the point, `amount_precision` if there are more
 * than 38 digits in total, `amount_must_not_be_zero` or `amount_invalid`
 */
export function normaliseAmount(text: string): { text: string } | { error: AmountError } {
  if (text.length <= MAX_DIGITS && NORMALISED_DECIMAL.test(text)) return { text };
  if (text.length > MAX_TEXT_LENGTH) return { error: errorOfLongText(text) };
  if (!PLAIN_DECIMAL.test(text)) return { error: 'amount_invalid' };
  const pointIndex = text.includes('.') ? text.indexOf('.') : text.length;
  let start = 0;
  let end = text.length;
  while (start < pointIndex && text[start] === '0') start++;
  while (end > pointIndex && text[end - 1] === '0') end--;
  const integerPart = text.slice(start, pointIndex);
  const fraction = text.slice(pointIndex + 1, end);
  if (integerPart === '' && fraction === '') return { error: 'amount_must_not_be_zero' };
  if (integerPart.length > MAX_DIGITS) return { error: 'amount_too_large' };
  if (integerPart.length + fraction.length > MAX_DIGITS) return { error: 'amount_precision' };
  return { text: (integerPart === '' ? '0' : integerPart) + (fraction === '' ? '' : `.${fraction}`) };
}

export function powerOfTen(exponent: number): bigint {
  return POWERS_OF_TEN[exponent] ?? 10n ** BigInt(exponent);
}

/** Chooses the error for a text that is too long to be an amount, by looking only at its beginning. */
function errorOfLongText(text: string): AmountError {
  return /^\d+(?:\.\d*)?$/.test(text.slice(0, MAX_TEXT_LENGTH + 1)) ? 'amount_too_large' : 'amount_invalid';
}

/**
 * Converts a plain decimal to minor units at a ledger's scale: `minorFromText('0.5', 2, 'reject')` is 50n. `half_up`
 * rounds half a unit away from zero.
 */
export function minorFromText(
  text: string,
  scale: number,
  rounding: Rounding,
): { minor: bigint } | { error: AmountError } {
  assertScale(scale);
  const normalisedDecimal = normaliseAmount(text);
  if ('error' in normalisedDecimal) return normalisedDecimal;
  const pointIndex = normalisedDecimal.text.indexOf('.');
  const decimalPlaces = pointIndex < 0 ? 0 : normalisedDecimal.text.length - pointIndex - 1;
  if (decimalPlaces > scale) return minorFromDecimal(new ExactDecimal(normalisedDecimal.text), scale, rounding);
  // No rounding is needed, and shifting the decimal point in the string is ten times faster than decimal.js.
  const digits =
    pointIndex < 0
      ? normalisedDecimal.text
      : normalisedDecimal.text.slice(0, pointIndex) + normalisedDecimal.text.slice(pointIndex + 1);
  const minor = BigInt(digits) * powerOfTen(scale - decimalPlaces);
  return minor > MAX_MINOR ? { error: 'amount_too_large' } : { minor };
}

/**
 * Returns the error that `minorFromText` would return for a normalised amount. This usually does not require converting
 * the amount.
 */
export function amountErrorAt(text: string, scale: number, rounding: Rounding): AmountError | undefined {
  const pointIndex = text.indexOf('.');
  if ((pointIndex < 0 || text.length - pointIndex - 1 <= scale) && text.length + scale <= MAX_DIGITS) return undefined;
  const converted = minorFromText(text, scale, rounding);
  return 'error' in converted ? converted.error : undefined;
}

/**
 * Parses an amount sent to the REST endpoint, which is the only endpoint that accepts exponents. Errors are checked in
 * this order: `amount_invalid`, `amount_lt_min` (less than the smallest unit, before rounding), `amount_too_large`,
 * `amount_precision`. The returned text has the ledger's scale, as in the response.
 */
export function minorFromHttpText(
  text: string,
  scale: number,
  rounding: Rounding,
): { minor: bigint; text: string } | { error: AmountError } {
  assertScale(scale);
  if (text.length > MAX_HTTP_TEXT_LENGTH) return { error: errorOfLongText(text) };
  // Try the fast conversion first. Most amounts are plain decimals that need no rounding, and parsing them with
  // decimal.js would take a tenth of the request's time.
  const exactConversion = minorFromText(text, scale, 'reject');
  if ('minor' in exactConversion)
    return { minor: exactConversion.minor, text: formatMinor(exactConversion.minor, scale) };
  const trimmed = text.trim();
  if (!DECIMAL_WITH_EXPONENT.test(trimmed)) return { error: 'amount_invalid' };
  const value = new ExactDecimal(trimmed);
  if (!value.isFinite()) return { error: 'amount_too_large' };
  if (value.lessThan(new ExactDecimal(10).pow(-scale))) return { error: 'amount_lt_min' };
  const converted = minorFromDecimal(value, scale, rounding);
  return 'error' in converted ? converted : { minor: converted.minor, text: formatMinor(converted.minor, scale) };
}

function minorFromDecimal(
  value: Decimal,
  scale: number,
  rounding: Rounding,
): { minor: bigint } | { error: AmountError } {
  // Check the size first, because a number with an exponent in the millions would take too long to format.
  if (value.greaterThanOrEqualTo(new ExactDecimal(10).pow(MAX_DIGITS - scale))) return { error: 'amount_too_large' };
  const rounded = value.toDecimalPlaces(scale, Decimal.ROUND_HALF_UP);
  if (rounding === 'reject' && !rounded.equals(value)) return { error: 'amount_precision' };
  const minor = BigInt(rounded.times(new ExactDecimal(10).pow(scale)).toFixed(0));
  if (minor === 0n) return { error: 'amount_must_not_be_zero' };
  return minor > MAX_MINOR ? { error: 'amount_too_large' } : { minor };
}

/** Formats minor units with exactly `scale` decimal places: -50n at scale 2 is `-0.50`, and 7n at scale 0 is `7`. */
export function formatMinor(minor: bigint, scale: number): string {
  assertScale(scale);
  if (minor === 0n) return ZERO_TEXT_BY_SCALE[scale] as string;
  const sign = minor < 0n ? '-' : '';
  const digits = (minor < 0n ? -minor : minor).toString().padStart(scale + 1, '0');
  if (scale === 0) return sign + digits;
  return `${sign}${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
}

/**
 * Normalises the text of a limit. A minimum must be at most zero (`-100.5`), and a maximum at least zero. Returns
 * undefined for any other text, or for more than 38 digits (`limits_invalid`).
 */
export function normaliseLimit(text: string, side: 'min' | 'max'): string | undefined {
  const parts = text.length <= MAX_TEXT_LENGTH ? SIGNED_DECIMAL.exec(text) : null;
  if (parts === null) return undefined;
  const magnitude = normaliseAmount(parts[2] ?? '');
  if ('error' in magnitude) return magnitude.error === 'amount_must_not_be_zero' ? '0' : undefined;
  const negative = parts[1] === '-';
  if (negative !== (side === 'min')) return undefined;
  return negative ? `-${magnitude.text}` : magnitude.text;
}

/**
 * Converts a limit to minor units, with its sign. Limits are never rounded. The error is `amount_precision` if there
 * are more decimal places than the scale allows, `amount_too_large` if there are more than 38 digits at that scale, and
 * `limits_invalid` if `normaliseLimit` refuses the text.
 */
export function minorFromLimit(
  text: string,
  side: 'min' | 'max',
  scale: number,
): bigint | AmountError | 'limits_invalid' {
  const normalisedDecimal = normaliseLimit(text, side);
  if (normalisedDecimal === undefined) return 'limits_invalid';
  if (normalisedDecimal === '0') return 0n;
  const converted = minorFromText(normalisedDecimal.replace('-', ''), scale, 'reject');
  if ('error' in converted) return converted.error;
  return side === 'min' ? -converted.minor : converted.minor;
}

/** Encodes an unsigned integer as 16 little-endian bytes. */
export function u128ToBytes(value: bigint): Buffer {
  if (value < 0n || value >= 1n << 128n) throw new RangeError(`${value} is not an unsigned 128-bit integer.`);
  const bytes = Buffer.alloc(16);
  if (value <= 0xffff_ffffn) {
    bytes.writeUInt32LE(Number(value));
    return bytes;
  }
  bytes.writeBigUInt64LE(value & 0xffff_ffff_ffff_ffffn, 0);
  bytes.writeBigUInt64LE(value >> 64n, 8);
  return bytes;
}

export function u128FromBytes(bytes: Buffer, at = 0): bigint {
  const isOneWord = (bytes.readInt32LE(at + 4) | bytes.readInt32LE(at + 8) | bytes.readInt32LE(at + 12)) === 0;
  if (isOneWord) return BigInt(bytes.readUInt32LE(at));
  return bytes.readBigUInt64LE(at) | (bytes.readBigUInt64LE(at + 8) << 64n);
}

/** Encodes a signed integer as 16 little-endian bytes in two's complement. Used for the default limits of a ledger. */
export function i128ToBytes(value: bigint): Buffer {
  return u128ToBytes(BigInt.asUintN(128, value));
}

export function i128FromBytes(bytes: Buffer, at = 0): bigint {
  return BigInt.asIntN(128, u128FromBytes(bytes, at));
}

function assertScale(scale: number): void {
  if (!Number.isInteger(scale) || scale < 0 || scale > MAX_SCALE) {
    throw new RangeError(`A scale is a whole number from 0 to ${MAX_SCALE}, not ${scale}.`);
  }
}

/**
 * Formats the amount of a transfer that was refused before it was converted to minor units. The text has at least as
 * many decimal places as the ledger's scale.
 */
export function decimalText(
  coefficient: bigint,
  digits: number,
  ledger: { readonly scale: number } | undefined,
): string {
  const scale = Math.max(digits, ledger?.scale ?? 0);
  const paddedDigits = (coefficient * 10n ** BigInt(scale - digits)).toString().padStart(scale + 1, '0');
  return scale === 0 ? paddedDigits : `${paddedDigits.slice(0, -scale)}.${paddedDigits.slice(-scale)}`;
}
