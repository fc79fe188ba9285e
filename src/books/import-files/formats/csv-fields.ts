import { columnName } from '../profiles/column-mapping';

export const SEPARATORS = [',', ';', '\t', '|'];
/** Number of lines searched for the header. */
export const MAX_TITLE_ROWS = 50;
const QUOTED_FIELD = / *"([^"]*(?:""[^"]*)*)"(?!") */y;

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
    let end: number;
    if (/^ *"/.test(text.slice(at, at + 8))) {
      QUOTED_FIELD.lastIndex = at;
      const value = QUOTED_FIELD.exec(text)?.[1];
      if (value === undefined) return 'a quote that is not closed';
      end = QUOTED_FIELD.lastIndex;
      if (end < text.length && text[end] !== separator) return 'text after a closing quote';
      fields.push(value.replaceAll('""', '"'));
    } else {
      const next = text.indexOf(separator, at);
      end = next < 0 ? text.length : next;
      fields.push(text.slice(at, end));
    }
    if (end === text.length) return fields;
    at = end + 1;
  }
}
