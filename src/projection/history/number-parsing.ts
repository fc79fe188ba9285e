/** Converts numbers as Postgres prints them to minor units and integers without losing precision. */
import { formatMinor } from '../../ledger/commands/amounts';

/**
 * Parses a decimal into minor units.
 * @param scale must be at least the number of digits after the decimal point in `text`
 */
export function parseMinorUnits(text: string | null | undefined, scale: number): bigint {
  if (text === null || text === undefined || text === '0') return 0n;
  const point = text.indexOf('.');
  const fraction = point < 0 ? '' : text.slice(point + 1);
  if (fraction.length > scale) throw new RangeError(`"${text}" has more than ${scale} digits after its point.`);
  return BigInt((point < 0 ? text : text.slice(0, point)) + fraction.padEnd(scale, '0'));
}

export function formatAtScale(text: string | null | undefined, scale: number): string {
  // Postgres keeps the decimal places with which an amount was written, so most amounts need no conversion.
  if (text && (scale === 0 ? !text.includes('.') : text.length > scale && text[text.length - scale - 1] === '.'))
    return text;
  return formatMinor(parseMinorUnits(text, scale), scale);
}

/** Parses an integer, and throws unless a double can represent it exactly. */
export function parseSafeInteger(text: string | null | undefined): number {
  const value = Number(text);
  if (text === null || text === undefined || text === '' || !Number.isSafeInteger(value)) {
    throw new Error(`The database answered "${text}" where a whole number was expected.`);
  }
  return value;
}
