/** Keeps text in a CSV from becoming a formula when a spreadsheet opens the file. */

/**
 * Matches text that a spreadsheet would evaluate as a formula. Leading single quotes match too, so that escaping can be
 * reversed unambiguously.
 */
const FORMULA_PATTERN = /^'*[=+\-@\t\r]/;

/** Matches numbers such as `-12.50` and `+1.234,56`, which are harmless and need no escaping. */
const NUMBER_PATTERN = /^[+-]?\d[\d.,]*$/;

/**
 * Puts a single quote before text that a spreadsheet would treat as a formula. Spreadsheets and `ledger import` read
 * the result back as the original text.
 */
export function escapeFormula(text: string): string {
  return FORMULA_PATTERN.test(text) ? `'${text}` : text;
}

/** Like `escapeFormula`, but leaves numbers unchanged. */
export function escapeUnlessNumber(cell: string): string {
  return NUMBER_PATTERN.test(cell) ? cell : escapeFormula(cell);
}

/** Reverses `escapeFormula` and `escapeUnlessNumber`. */
export function unescapeFormula(text: string): string {
  return text.startsWith("'") && FORMULA_PATTERN.test(text) ? text.slice(1) : text;
}
