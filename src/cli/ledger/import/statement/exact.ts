import { Decimal } from 'decimal.js';

/** Exact for sums of the ledger's amounts, which have up to 38 digits before the point and 18 behind it. */
export const Exact = Decimal.clone({ precision: 80, toExpNeg: -100, toExpPos: 100 });
export const ZERO: Decimal = new Exact(0);

/** Reads a plain decimal with an optional minus. Returns undefined for any other text. */
export function exactOf(text: string): Decimal | undefined {
  return text.length <= 64 && /^-?\d+(?:\.\d+)?$/.test(text) ? new Exact(text) : undefined;
}

/** Writes an amount for people, with at least two decimals. */
export function shown(amount: Decimal): string {
  return (amount.isZero() ? ZERO : amount).toFixed(Math.max(2, amount.decimalPlaces()));
}
