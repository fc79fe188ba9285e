import { SEPARATOR, WILDCARD } from '../../ledger/accounting/name-pattern';
import { timestampSql } from './sql-fragments';

/** SQL for the number of separators in the column `name`. */
export const SEPARATOR_COUNT_SQL = `octet_length(name) - octet_length(replace(name, '${SEPARATOR}', ''))`;

/** The value that a parameter of each SQL type takes. A string for `jsonb` is JSON text. */
interface ValueTypes {
  readonly text: string;
  readonly numeric: string;
  readonly integer: number;
  readonly bigint: number;
  readonly 'bigint[]': readonly number[];
  readonly boolean: boolean;
  readonly jsonb: object | string;
}

export interface NumberedSql<Input> {
  readonly sql: string;
  /**
   * Runs `sql` for several inputs. Each parameter is an array with one element for each input, and each row has the
   * number of its input, counted from 1, in {@link ORDINAL_COLUMN}.
   */
  readonly sharedSql: string;
  readonly valuesOf: (input: Input) => (string | null)[];
}

export const ORDINAL_COLUMN = 'call_ordinal';

const PLACEHOLDER = /\$\[(\w+)\]::(\w+(?:\[\])?)/g;

/** Returns the placeholder for a parameter's unparsed text, which is enough to test whether it has a value. */
export function asText(placeholder: string): string {
  return placeholder.replace(PLACEHOLDER, '$$[$1]::text');
}

/**
 * Names the parameters of statements that are put together from fragments, and numbers those that a statement uses.
 * Values from callers never become part of the SQL text.
 */
export class Parameters<Input = void> {
  private readonly values = new Map<string, (input: Input) => string | null>();

  /**
   * Returns the placeholder of a new parameter. Postgres receives the value with this type, because it would otherwise
   * set up a cast for every run, and parse the text again for every row.
   * @param valueOf returns undefined for NULL
   */
  declare<Type extends keyof ValueTypes>(
    name: string,
    type: Type,
    valueOf: (input: Input) => ValueTypes[Type] | undefined,
  ): string {
    if (this.values.has(name)) throw new Error(`The SQL parameter ${name} is declared twice.`);
    this.values.set(name, (input) => {
      const value = valueOf(input);
      if (value === undefined) return null;
      if (typeof value === 'string') return value;
      return type === 'bigint[]' ? `{${(value as readonly number[]).join()}}` : JSON.stringify(value);
    });
    return `$[${name}]::${type}`;
  }

  /** Numbers the placeholders in the order of their first use. A parameter gets one number for each of its types. */
  build(template: string): NumberedSql<Input> {
    const numbers = new Map<string, number>();
    const used: { readonly type: string; readonly valueOf: (input: Input) => string | null }[] = [];
    const fill = (sqlOf: (number: number, type: string) => string): string =>
      template.replaceAll(PLACEHOLDER, (use: string, name: string, type: string) => {
        const valueOf = this.values.get(name);
        if (!valueOf) throw new Error(`The SQL parameter ${name} belongs to another statement.`);
        if (!numbers.has(use)) numbers.set(use, used.push({ type, valueOf }));
        return sqlOf(numbers.get(use)!, type);
      });
    const sql = fill((number, type) => `$${number}::${type}`);
    // Postgres has no arrays of arrays, so each of those is passed as text.
    const arrays = used.map(({ type }, i) => `$${i + 1}::${type.endsWith('[]') ? 'text' : type}[]`);
    const columns = [...used.map((_, i) => `value${i + 1}`), ORDINAL_COLUMN];
    const sharedSql = `SELECT call.${ORDINAL_COLUMN}, answer.*
  FROM unnest(${arrays.join(', ')}) WITH ORDINALITY call (${columns.join(', ')}),
       LATERAL (SELECT * FROM (${fill((number, type) => `call.value${number}::${type}`)}) one OFFSET 0) answer`;
    return { sql, sharedSql, valuesOf: (input) => used.map(({ valueOf }) => valueOf(input)) };
  }

  /** Declares a parameter whose value is known already, for a statement that runs only once. */
  text(value: string): string {
    return this.declare(`value${this.values.size}`, 'text', () => value);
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
