import type { Write } from '../database';

/** The values for one row that a statement changes. None of the values needs quoting in an array literal. */
export type UpdateRow = readonly (string | number | boolean)[];

/**
 * Returns a statement whose parameters are one array for each column of `rows`, followed by `parameters`, or nothing if
 * there are no rows. The statement must change exactly `rows.length` rows.
 */
export function rowUpdates(table: string, sql: string, rows: readonly UpdateRow[], ...parameters: string[]): Write[] {
  const arrays = rows[0]?.map((_, column) => `{${rows.map((row) => row[column]).join()}}`);
  return arrays ? [{ sql, parameters: [...arrays, ...parameters], check: countCheck(table, rows.length) }] : [];
}

/** A wrong row count indicates corruption, so the transaction must not commit. */
export function countCheck(table: string, expected: number): (written: number) => void {
  return (written) => {
    if (written === expected) return;
    throw new Error(`${table} took ${written} rows where ${expected} were expected; the transaction is rolled back.`);
  };
}
