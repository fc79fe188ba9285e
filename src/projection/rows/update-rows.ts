import type { Queries } from '../database';

/** The values for one row that a statement changes. None of the values needs quoting in an array literal. */
export type UpdateRow = readonly (string | number | boolean)[];

/**
 * Runs a statement whose parameters are one array for each column of `rows`, followed by `parameters`. Checks that the
 * statement changed exactly `rows.length` rows.
 */
export async function updateRows(
  queries: Queries,
  table: string,
  sql: string,
  rows: readonly UpdateRow[],
  ...parameters: string[]
): Promise<void> {
  const arrays = rows[0]?.map((_, column) => `{${rows.map((row) => row[column]).join()}}`);
  if (arrays) assertCount(table, (await queries.query(sql, [...arrays, ...parameters])).affected, rows.length);
}

/**
 * Throws if the row count is not the expected count. A wrong count indicates corruption, so nothing more must be
 * written.
 */
export function assertCount(table: string, written: number, expected: number): void {
  if (written !== expected) {
    throw new Error(`${table} took ${written} rows where ${expected} were expected; the transaction is rolled back.`);
  }
}
