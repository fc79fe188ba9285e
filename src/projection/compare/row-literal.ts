const QUOTE = 0x22;
const CLOSE = 0x29;
const COMMA = 0x2c;

/**
 * Parses the text of a row, such as `(1,,"a ""b""","")`. An empty field is null; see "Composite Type Input and Output
 * Syntax" in the PostgreSQL manual.
 */
export function parseRowLiteral(text: string): (string | null)[] {
  const row: (string | null)[] = [];
  let at = 0;
  let code: number;
  do {
    const start = ++at;
    code = text.charCodeAt(at);
    if (code === QUOTE) {
      code = text.charCodeAt((at = endOfQuoted(text, start)));
      row.push(unquoted(text.slice(start + 1, at - 1)));
    } else {
      while (code !== COMMA && code !== CLOSE && at < text.length) code = text.charCodeAt(++at);
      row.push(at === start ? null : text.slice(start, at));
    }
  } while (code === COMMA);
  if (code !== CLOSE) throw new Error('The database answered with a row that does not end.');
  return row;
}

function unquoted(field: string): string {
  return field.replaceAll('""', '"').replaceAll('\\\\', '\\');
}

function endOfQuoted(text: string, start: number): number {
  for (let at = start + 1; at < text.length; at++)
    if (text.charCodeAt(at) === QUOTE && text.charCodeAt(++at) !== QUOTE) return at;
  return text.length;
}
