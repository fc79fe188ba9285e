const QUOTE = 0x22;
const CLOSE = 0x29;
const COMMA = 0x2c;

/**
 * Parses consecutive values of `ROW(…)::text`, such as `(1,,"a ""b""")(2,x,"")`. An empty field is null. See "Composite
 * Type Input and Output Syntax" in the PostgreSQL manual. All rows must have equally many fields.
 */
export function parseRowLiterals(text: string): (string | null)[][] {
  const rows: (string | null)[][] = [];
  // Consecutive rows usually have the same labels, which are their only quoted field.
  let [quoted, unquoted] = ['', ''];
  for (let at = 0; at < text.length; at++) {
    // Starting with a copy of the previous row saves growing the array.
    const row = rows.at(-1)?.slice() ?? [];
    let column = 0;
    do {
      const start = at + 1;
      if (text.charCodeAt(start) === QUOTE) {
        at = endOfQuoted(text, start);
        const field = text.slice(start + 1, at - 1);
        if (field !== quoted) unquoted = (quoted = field).replaceAll('""', '"').replaceAll('\\\\', '\\');
        row[column++] = unquoted;
      } else {
        at = endOfBare(text, start);
        row[column++] = at === start ? null : text.slice(start, at);
      }
    } while (text.charCodeAt(at) === COMMA);
    if (text.charCodeAt(at) !== CLOSE) throw new Error('The database answered with a row that does not end.');
    rows.push(row);
  }
  return rows;
}

function endOfQuoted(text: string, start: number): number {
  for (let at = start + 1; at < text.length; at++)
    if (text.charCodeAt(at) === QUOTE && text.charCodeAt(++at) !== QUOTE) return at;
  return text.length;
}

function endOfBare(text: string, start: number): number {
  for (let at = start; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === COMMA || code === CLOSE) return at;
  }
  return text.length;
}
