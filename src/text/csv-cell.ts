import { escapeUnlessNumber } from './spreadsheet-text';

/** Characters that need quoting, because some programs treat them as the end of a cell or a line. */
const NEEDS_QUOTING = /["\p{Cc}\p{Zl}\p{Zp}]/u;

/**
 * Formats a CSV cell (RFC 4180). Quotes text that contains the separator, a quote, a line break or another control
 * character.
 */
export function csvCell(text: string, separator = ','): string {
  return text.includes(separator) || NEEDS_QUOTING.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

export type CsvValue = string | number | boolean | bigint | undefined;

/**
 * Formats a line without its end. A missing value is an empty field, and an empty string is `""`. Values are escaped so
 * that a spreadsheet does not run user-supplied text as a formula.
 */
export function csvRow(values: readonly CsvValue[]): string {
  return values.map((value) => (value === '' ? '""' : csvCell(escapeUnlessNumber(String(value ?? ''))))).join(',');
}
