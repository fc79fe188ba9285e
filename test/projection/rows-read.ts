import { type Transaction } from '../../src/projection/database';

/** Runs `work`, and counts the rows that Postgres reads meanwhile from the tables whose names match a LIKE pattern. */
export async function countRowsRead<T>(
  transaction: Transaction,
  work: () => Promise<T>,
  tables = '%',
): Promise<{ result: T; rowsRead: number }> {
  const sql = `SELECT sum(seq_tup_read + coalesce(idx_tup_fetch, 0)) FROM pg_stat_xact_user_tables WHERE relname::text LIKE $1`;
  const count = async (): Promise<number> => Number((await transaction.table(sql, [tables])).rows[0]?.[0]);
  const before = await count();
  const result = await work();
  return { result, rowsRead: (await count()) - before };
}
