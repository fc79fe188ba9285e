import { type Database, FULL_SCAN_TIMEOUT_MS, type Transaction } from '../database';
import { BOOTSTRAP_SQL, schemaSteps } from './schema';

/** Serializes transactions that change tables or views. The projector lock is not enough, since it is per group. */
export const SCHEMA_LOCK = `SELECT pg_advisory_xact_lock(hashtextextended('ledger-node schema', 0))`;

/**
 * Migrates the schema to the current version. The migrations and their entries in `ledger.migrations` are committed in
 * one transaction. The caller must hold the projector lock.
 * @throws Error if the schema is newer than this program, or belongs to another application
 */
export async function migrate(database: Database): Promise<void> {
  await database.transaction(async (transaction) => {
    await transaction.query(SCHEMA_LOCK);
    await assertOwnSchema(transaction);
    await transaction.script(BOOTSTRAP_SQL);
    const steps = schemaSteps(database.persistence);
    const appliedCount = await countAppliedSteps(transaction);
    if (appliedCount === 0) await assertSupportedEncoding(transaction);
    if (appliedCount > steps.length) {
      throw new Error(
        `The schema "ledger" of the database is at version ${appliedCount}, this program knows ${steps.length}: ` +
          'a newer version of the program has migrated it. Upgrade this node, or give it another database.',
      );
    }
    for (const [i, step] of steps.entries()) {
      if (i < appliedCount) continue;
      await transaction.script(step.sql, FULL_SCAN_TIMEOUT_MS);
      await transaction.query('INSERT INTO ledger.migrations (version, name) VALUES ($1::text::integer, $2)', [
        String(i + 1),
        step.name,
      ]);
    }
  });
}

async function countAppliedSteps(transaction: Transaction): Promise<number> {
  const { rows } = await transaction.query('SELECT coalesce(max(version), 0)::text AS version FROM ledger.migrations');
  return Number(rows[0]?.['version']);
}

/**
 * Rejects an encoding that cannot store every name. SQL_ASCII is fine, because it stores UTF-8 bytes unchanged. Only a
 * new database is checked: an existing one keeps working until a name does not fit.
 */
async function assertSupportedEncoding(transaction: Transaction): Promise<void> {
  const encoding = (await transaction.query('SHOW server_encoding')).rows[0]?.['server_encoding'];
  if (encoding === 'UTF8' || encoding === 'SQL_ASCII') return;
  throw new Error(
    `The database has the encoding ${encoding}, which lacks characters that names may have: give the node one that was made with ` +
      "CREATE DATABASE … ENCODING 'UTF8' TEMPLATE template0.",
  );
}

/** Refuses to write to a `ledger` schema that contains another application's tables. */
async function assertOwnSchema(transaction: Transaction): Promise<void> {
  const { rows } = await transaction.query(
    `SELECT string_agg(tablename, ', ') AS tables FROM pg_catalog.pg_tables
      WHERE schemaname = 'ledger' HAVING bool_and(tablename <> 'migrations')`,
  );
  if (rows[0]) {
    throw new Error(
      `The database has a schema "ledger" that is not this program's (tables: ${rows[0]['tables']}): ` +
        'give the node another database.',
    );
  }
}
