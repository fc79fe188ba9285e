import { type Queries } from '../../src/projection/database';

/** Returns the sorted rows of every table of a projection that follows from the log alone, by table name. */
export async function dumpRows(database: Queries, schema: string): Promise<Record<string, unknown[]>> {
  const tables = await database.query(
    `SELECT relname::text AS name FROM pg_class
      WHERE relnamespace = to_regnamespace($1) AND relkind IN ('r', 'p') AND NOT relispartition
        AND relname !~ 'migrations$|^checkpoint$|^taken_back_'`,
    [schema],
  );
  const dump: Record<string, unknown[]> = {};
  for (const { name } of tables.rows) {
    const { rows } = await database.query(`SELECT t::text AS row FROM ${schema}.${name} t ORDER BY 1`);
    dump[name ?? ''] = rows.map(({ row }) => row);
  }
  return dump;
}
