/** Keeps text in a CSV from becoming a formula when a spreadsheet opens the file. */

/**
 * Matches text that a spreadsheet would evaluate as a formula. Leading single quotes match too, so that escaping can be
 * reversed unambiguously.
 */
const FORMULA_PATTERN = /^'*[=+\-@\t\r]/;

/**
 * A spreadsheet that splits at semicolons or tabs does not recognize the quotes of a comma-separated cell, so it starts a
 * new cell after each of these characters and after a line break. It may also drop spaces and quotes there. The single
 * quote goes after the spaces, so that a list can still be split at "; ".
 */
const INNER_FORMULA_PATTERN = /[;\t\r\n] *(?=(?:['"]['" ]*)?[=+\-@])/g;
const ESCAPED_INNER_PATTERN = /([;\t\r\n] *)'(?=['" ]*[=+\-@])/g;

/** Matches numbers such as `-12.50` and `+1.234,56`, which are harmless and need no escaping. */
const NUMBER_PATTERN = /^[+-]?\d[\d.,]*$/;

/** Puts a single quote before a cell that a spreadsheet would treat as a formula. */
export function escapeCellStart(text: string): string {
  return FORMULA_PATTERN.test(text) ? `'${text}` : text;
}

/**
 * Reverses `escapeCellStart`. Spreadsheets and other programs write this quote too, so it is removed from every file.
 * A quote further inside a cell is the user's own text, unless `escapeFormula` wrote the file.
 */
export function unescapeCellStart(text: string): string {
  return text.startsWith("'") && FORMULA_PATTERN.test(text) ? text.slice(1) : text;
}

/** Puts a single quote before each part of a cell that a spreadsheet could treat as a formula. */
export function escapeFormula(text: string): string {
  return escapeCellStart(text).replace(INNER_FORMULA_PATTERN, "$&'");
}

/** Returns JSON that needs no further escaping, so that every parser reads the original values. */
export function jsonCell(value: object): string {
  return JSON.stringify(value).replace(INNER_FORMULA_PATTERN, (start) => `\\u003b${start.slice(1)}`);
}

/** Like `escapeFormula`, but leaves numbers unchanged. */
export function escapeUnlessNumber(cell: string): string {
  return NUMBER_PATTERN.test(cell) ? cell : escapeFormula(cell);
}

/** Reverses `escapeFormula` and `escapeUnlessNumber`. */
export function unescapeFormula(text: string): string {
  return text.includes("'") ? unescapeCellStart(text).replace(ESCAPED_INNER_PATTERN, '$1') : text;
}
