import { SEPARATOR, WILDCARD } from '../../ledger/accounting/name-pattern';
import { timestampSql } from './sql-fragments';

/** SQL for the number of separators in the column `name`. */
export const SEPARATOR_COUNT_SQL = `octet_length(name) - octet_length(replace(name, '${SEPARATOR}', ''))`;

/**
 * Collects the parameters of a statement whose text depends on the query. Values from callers never become part of the
 * SQL text.
 */
export class Parameters {
  readonly values: string[] = [];

  text(value: string): string {
    return `$${this.values.push(value)}::text`;
  }

  integer(value: number): string {
    return `${this.text(String(value))}::bigint`;
  }

  /**
   * Adds a time parameter and returns its SQL expression.
   * @param micros microseconds since the Unix epoch
   */
  time(micros: number): string {
    return timestampSql(this.text(String(micros)));
  }

  /**
   * Returns an SQL condition for names that match a pattern. The condition uses LIKE, which is much faster than a
   * regular expression. The name must have as many colons as the pattern, so that no `%` can span two segments.
   */
  nameMatches(pattern: string): string {
    const segments = pattern.split(SEPARATOR);
    const likePattern = segments.map((segment) => (segment === WILDCARD ? '_%' : likeLiteral(segment))).join(SEPARATOR);
    return `(name LIKE ${this.text(likePattern)} AND ${SEPARATOR_COUNT_SQL} = ${segments.length - 1})`;
  }

  nameBeginsWith(prefix: string): string {
    return `name LIKE ${this.text(`${likeLiteral(prefix)}%`)}`;
  }
}

function likeLiteral(text: string): string {
  return text.replaceAll(/[\\%_]/g, '\\$&');
}
