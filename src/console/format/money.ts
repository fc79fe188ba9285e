/**
 * Returns the number of decimal places. Amounts are decimal text, and arithmetic uses integers of minor units, never
 * floating point.
 */

function scaleOf(amount: string): number {
  return amount.split('.')[1]?.length ?? 0;
}

function toMinor(amount: string, scale: number): bigint {
  const [whole = '', fraction = ''] = amount.split('.');
  return BigInt(whole + fraction.padEnd(scale, '0'));
}

function fromMinor(minor: bigint, scale: number): string {
  const digits = (minor < 0n ? -minor : minor).toString().padStart(scale + 1, '0');
  const text = scale === 0 ? digits : `${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
  return minor < 0n ? `-${text}` : text;
}

export function sum(amounts: readonly string[]): string {
  const scale = amounts.reduce((largest, amount) => Math.max(largest, scaleOf(amount)), 0);
  return fromMinor(
    amounts.reduce((total, amount) => total + toMinor(amount, scale), 0n),
    scale,
  );
}

/** Returns zero with the decimal places of `amount`. */
export function zeroLike(amount: string): string {
  return fromMinor(0n, scaleOf(amount));
}

export function isZero(amount: string): boolean {
  return !/[1-9]/.test(amount);
}

export function isPositive(amount: string): boolean {
  return !amount.startsWith('-') && !isZero(amount);
}

export function negate(amount: string): string {
  if (isZero(amount)) return amount;
  return amount.startsWith('-') ? amount.slice(1) : `-${amount}`;
}

/** Adds thousands separators and a typographic minus sign. */
export function formatAmount(amount: string): string {
  return amount.replace(/\d+/, (whole) => whole.replace(/\B(?=(\d{3})+$)/g, ',')).replace('-', '−');
}

/**
 * Reads an amount without a sign, also as the console prints it: `1200.5` or `1,200.50 USD`. Returns undefined for other
 * text. A comma must separate thousands, so that `12,50` is not taken for 1250.
 */
export function parseAmount(text: string): { amount: string; ledger: string | undefined } | undefined {
  const match = /^((?:\d+|[1-9]\d{0,2}(?:,\d{3})+)(?:\.\d+)?)(?:\s+([A-Z]\S*))?$/.exec(text);
  return match ? { amount: match[1]!.replaceAll(',', ''), ledger: match[2] } : undefined;
}
