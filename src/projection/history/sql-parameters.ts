import { SEPARATOR, WILDCARD } from '../../ledger/accounting/name-pattern';
import { timestampSql } from './sql-fragments';

/** The number of separators in the column `name`. */
export const COLONS = `octet_length(name) - octet_length(replace(name, '${SEPARATOR}', ''))`;

/** Collects the parameters of a statement whose text depends on the query. No caller's value becomes part of the text. */
export class Parameters {
  readonly values: string[] = [];

  text(value: string): string {
    return `$${this.values.push(value)}::text`;
  }

  integer(value: number): string {
    return `${this.text(String(value))}::bigint`;
  }

  /** @param micros microseconds since the Unix epoch */
  time(micros: number): string {
    return timestampSql(this.text(String(micros)));
  }

  /** With as many colons as the pattern has, no `%` can span two segments. LIKE is much faster than a regular expression. */
  nameMatches(pattern: string): string {
    const segments = pattern.split(SEPARATOR);
    const like = segments.map((segment) => (segment === WILDCARD ? '_%' : likeLiteral(segment))).join(SEPARATOR);
    return `(name LIKE ${this.text(like)} AND ${COLONS} = ${segments.length - 1})`;
  }

  nameBeginsWith(prefix: string): string {
    return `name LIKE ${this.text(`${likeLiteral(prefix)}%`)}`;
  }
}

function likeLiteral(text: string): string {
  return text.replaceAll(/[\\%_]/g, '\\$&');
}
