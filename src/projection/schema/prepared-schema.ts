/**
 * The migrated schema in the template of the embedded Postgres. It has a name of its own until a ledger takes it over in
 * one transaction, so that no crash leaves a schema `ledger` that the ledger would not have created itself.
 */
import { type Database } from '../database';
import { migrate, migrationsDigest } from './migrate';

const PREFIX = 'prepared_';
const SCHEMAS_SQL = `SELECT nspname::text AS name FROM pg_namespace WHERE starts_with(nspname, '${PREFIX}') OR nspname = 'ledger'`;

/** The name depends on the migrations, so a program never takes over the result of other migrations than its own. */
function preparedName({ persistence }: Database): string {
  return PREFIX + migrationsDigest(persistence).slice(0, 32);
}

export async function prepareSchema(database: Database): Promise<void> {
  await migrate(database);
  await database.script(`ALTER SCHEMA ledger RENAME TO ${preparedName(database)}`);
}

/** Makes the prepared schema, if there is one, the schema of a ledger with one partition. Otherwise drops it. */
export async function claimPreparedSchema(database: Database, partitions: number): Promise<void> {
  const names = (await database.query(SCHEMAS_SQL)).rows.map(({ name }) => name);
  for (const name of names.filter((found) => found !== 'ledger')) {
    const fits = partitions === 1 && name === preparedName(database) && !names.includes('ledger');
    const sql = fits
      ? `ALTER SCHEMA ${name} RENAME TO ledger;
         UPDATE ledger.migrations SET applied_at = now();
         UPDATE ledger.compatible_migrations SET applied_at = now()`
      : `DROP SCHEMA ${name} CASCADE`;
    await database.transaction((transaction) => transaction.script(sql));
  }
}

export function dropPreparedSchema(database: Database): Promise<void> {
  return claimPreparedSchema(database, 0);
}
