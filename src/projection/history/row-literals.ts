const QUOTE = 0x22;
const CLOSE = 0x29;
const COMMA = 0x2c;

/** The JSON follows the literal, where it needs no further quoting. Postgres writes `jsonb` without line breaks. */
export function rowLiteralSql(values: readonly string[], json: string): string {
  return `ROW(${values.join(', ')})::text || coalesce(${json}::text, '')`;
}

/**
 * Parses values of {@link rowLiteralSql}, such as `(1,,"a ""b""",""){"c": "d"}`, with line breaks between them. An empty
 * field is null; see "Composite Type Input and Output Syntax" in the PostgreSQL manual. The JSON becomes the last field.
 * All rows must have equally many fields.
 */
export function parseRowLiterals(text: string): (string | null)[][] {
  const rows: (string | null)[][] = [];
  let row: (string | null)[] = [];
  for (let at = 0; at < text.length; at++) {
    // Starting with a copy of the previous row saves growing the array.
    row = row.slice();
    let column = 0;
    let code: number;
    do {
      const start = ++at;
      code = text.charCodeAt(at);
      if (code === QUOTE) {
        code = text.charCodeAt((at = endOfQuoted(text, start)));
        row[column++] = unquoted(text.slice(start + 1, at - 1));
      } else {
        while (code !== COMMA && code !== CLOSE && at < text.length) code = text.charCodeAt(++at);
        row[column++] = at === start ? null : text.slice(start, at);
      }
    } while (code === COMMA);
    if (code !== CLOSE) throw new Error('The database answered with a row that does not end.');
    const start = at + 1;
    at = text.indexOf('\n', start);
    if (at < 0) at = text.length;
    row[column] = at === start ? null : text.slice(start, at);
    rows.push(row);
  }
  return rows;
}

function unquoted(field: string): string {
  return field && field.replaceAll('""', '"').replaceAll('\\\\', '\\');
}

function endOfQuoted(text: string, start: number): number {
  for (let at = start + 1; at < text.length; at++)
    if (text.charCodeAt(at) === QUOTE && text.charCodeAt(++at) !== QUOTE) return at;
  return text.length;
}
