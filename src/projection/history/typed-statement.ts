import { type HistoryStatement } from './history-database';

const PARAMETER = /\$(\d+)::text(?:::((?:bigint|integer|numeric|boolean|jsonb)(?:\[\])?))?/g;

export interface TypedStatement extends HistoryStatement {
  /** For each parameter, its index among those of the original statement. */
  readonly sources: readonly number[];
}

/**
 * Gives a statement only the parameters that it uses, each with the type to which it is cast. Postgres would otherwise
 * set up each cast for every run, and parse the text again for every row.
 * @param statement writes each parameter as `$n::text`. The value must be valid for every cast that follows.
 */
export function withTypedParameters(statement: HistoryStatement): TypedStatement {
  const numbers = new Map<string, number>();
  const sources: number[] = [];
  const sql = statement.sql.replaceAll(PARAMETER, (use: string, number: string, type: string | undefined) => {
    if (!numbers.has(use)) numbers.set(use, sources.push(Number(number) - 1));
    return `$${numbers.get(use)}::${type ?? 'text'}`;
  });
  return { ...statement, sql, sources };
}
