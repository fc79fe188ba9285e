import { Decimal } from 'decimal.js';

/**
 * Decimal type that is exact for sums of ledger amounts, which have up to 38 digits before the decimal point and 18
 * after it.
 */
export const ExactDecimal = Decimal.clone({ precision: 80, toExpNeg: -100, toExpPos: 100 });
export const ZERO: Decimal = new ExactDecimal(0);

/** Reads a plain decimal with an optional minus. Returns undefined for any other text. */
export function parseExact(text: string): Decimal | undefined {
  return text.length <= 64 && /^-?\d+(?:\.\d+)?$/.test(text) ? new ExactDecimal(text) : undefined;
}

/** Formats an amount for display, with at least two decimal places. */
export function formatDecimal(amount: Decimal): string {
  return (amount.isZero() ? ZERO : amount).toFixed(Math.max(2, amount.decimalPlaces()));
}
