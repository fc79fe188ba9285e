/** Simple, unoptimised conversions between decimal text and minor units. */
import { type AmountSpec } from '../../../src/ledger/codecs/command-codec';

export const MAX_AMOUNT = 10n ** 38n - 1n;

interface Decimal {
  coefficient: bigint;
  digits: number;
}

export function readDecimal(text: string): Decimal {
  const [whole = '', fraction = ''] = text.split('.');
  return { coefficient: BigInt(whole + fraction), digits: fraction.length };
}

/** Removes insignificant zeros, so that equal decimals have equal text. */
export function strip(text: string): string {
  const [whole = '', fraction = ''] = text.split('.');
  return `${whole.replace(/^0+/, '')}.${fraction.replace(/0+$/, '')}`;
}

export type AmountError = 'amount_precision' | 'amount_too_large';

export function toMinor({ coefficient, digits }: Decimal, scale: number, halfUp: boolean): bigint | AmountError {
  const divisor = 10n ** BigInt(Math.max(digits - scale, 0));
  const scaled = coefficient * 10n ** BigInt(Math.max(scale - digits, 0));
  if (scaled / divisor > MAX_AMOUNT) return 'amount_too_large';
  if (scaled % divisor !== 0n && !halfUp) return 'amount_precision';
  const minor = scaled / divisor + (2n * (scaled % divisor) >= divisor && divisor > 1n ? 1n : 0n);
  return minor > MAX_AMOUNT ? 'amount_too_large' : minor;
}

/** Converts an amount to a ledger's minor units, or returns the reason why it is invalid. */
export function minorOf(amount: AmountSpec, ledger: { scale: number; halfUp: boolean }): bigint | AmountError {
  return 'minor' in amount ? amount.minor : toMinor(readDecimal(amount.text), ledger.scale, ledger.halfUp);
}

/** Converts a decimal that is known to fit the ledger's scale. It may be negative. */
export function minorIn({ scale, halfUp }: { scale: number; halfUp: boolean }, text: string): bigint {
  return toMinor(readDecimal(text), scale, halfUp) as bigint;
}
