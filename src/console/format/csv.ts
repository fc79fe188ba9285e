const NUMBER_PATTERN = /^-?\d+(\.\d+)?$/;

/** Formats a CSV field. Text that a spreadsheet would run as a formula gets a leading apostrophe. */
function csvField(text: string): string {
  const start = /^\s*[=+\-@]|^[\t\r]/.test(text) && !NUMBER_PATTERN.test(text) ? `'${text}` : text;
  // A spreadsheet that splits at semicolons or tabs does not recognize the quotes; see src/text/spreadsheet-text.ts.
  const escaped = start.replace(/[;\t\r\n] *(?=(?:['"]['" ]*)?[=+\-@])/g, "$&'");
  return /[",;\t\r\n]/.test(escaped) ? `"${escaped.replaceAll('"', '""')}"` : escaped;
}

export function csvLine(fields: readonly (string | number | null)[]): string {
  return `${fields.map((field) => csvField(String(field ?? ''))).join(',')}\n`;
}

/** Splits a file into the cells of its rows, which stay escaped. A quoted cell can have line breaks. */
export function escapedRowsOf(file: string): string[][] {
  const rows: string[][] = [];
  let cells: string[] = [];
  for (const [, cell = '', end] of file.matchAll(/((?:"[^"]*")+|[^,\n]*)([,\n])/gy)) {
    cells.push(cell);
    if (end === ',') continue;
    rows.push(cells);
    cells = [];
  }
  return rows;
}
