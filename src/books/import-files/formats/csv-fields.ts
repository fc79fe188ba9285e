import { columnName } from '../profiles/column-mapping';

export const SEPARATORS = [',', ';', '\t', '|'];
/** Number of lines searched for the header. */
export const MAX_TITLE_ROWS = 50;

/** A line that could be the header, if the file has this separator. */
export interface LeadingRow {
  readonly separator: string;
  readonly line: number;
  /** Empty if the quotes are malformed. */
  readonly cells: readonly string[];
  /** The cells, normalized by `columnName`. */
  readonly names: readonly string[];
}

/** @param head the start of the file */
export function leadingRows(head: string, separators: readonly string[] = SEPARATORS): LeadingRow[] {
  return head.split(/\r?\n/, MAX_TITLE_ROWS).flatMap((text, i) =>
    separators.map((separator) => {
      const fields = csvFields(text, separator);
      const cells = typeof fields === 'string' ? [] : fields;
      return { separator, line: i + 1, cells, names: cells.map(columnName) };
    }),
  );
}

/**
 * Splits one CSV record into fields (RFC 4180). A quote is special only at the start of a field, so in `5" pipe` it is
 * literal text. Returns an error message if the quotes are malformed.
 */
export function csvFields(text: string, separator = ','): string[] | string {
  if (!text.includes('"')) return text.split(separator);
  const fields: string[] = [];
  for (let at = 0; ;) {
    const field = /^ *"/.test(text.slice(at, at + 8))
      ? readQuotedField(text, at, separator)
      : readUnquotedField(text, at, separator);
    if (typeof field === 'string') return field;
    fields.push(field.value);
    if (field.end === text.length) return fields;
    at = field.end + 1;
  }
}

interface Field {
  readonly value: string;
  /** Index of the separator after the field, or the length of the text for the last field. */
  readonly end: number;
}

function readUnquotedField(text: string, at: number, separator: string): Field {
  const next = text.indexOf(separator, at);
  const end = next < 0 ? text.length : next;
  return { value: text.slice(at, end), end };
}

function readQuotedField(text: string, at: number, separator: string): Field | string {
  const start = text.indexOf('"', at) + 1;
  let from = start;
  for (;;) {
    const quote = text.indexOf('"', from);
    if (quote < 0) return 'a quote that is not closed';
    if (text[quote + 1] !== '"') {
      let end = quote + 1;
      while (text[end] === ' ') end++;
      if (end < text.length && text[end] !== separator) return 'text after a closing quote';
      return { value: text.slice(start, quote).replaceAll('""', '"'), end };
    }
    from = quote + 2;
  }
}
