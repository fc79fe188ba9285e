import { createHash } from 'node:crypto';
import { type Database, FULL_SCAN_TIMEOUT_MS, type Queries, type Transaction } from '../database';
import { BOOTSTRAP_SQL, schemaSteps } from './schema';
import { keepingAccessRules, runViewsAsCaller } from './access-rules';
import { copyReadersSql, protectCopySql } from './row-copies';

/**
 * A lock that serializes transactions that change tables or views. The projector lock is not enough, because each Raft
 * group has its own projector lock.
 */
export const SCHEMA_LOCK_SQL = `SELECT pg_advisory_xact_lock(hashtextextended('ledger-node schema', 0))`;

/**
 * The last migration that a program must know to use the schema. A program refuses a schema whose `ledger.migrations`
 * lists a migration that the program does not know. Later migrations only add things that older programs can ignore,
 * and are recorded in `ledger.compatible_migrations`, so that an upgrade can be rolled back. Raise this number only if
 * the previous release already has that migration.
 */
export const REQUIRED_SCHEMA_VERSION = 11;

const COMPATIBLE_MIGRATIONS_SQL = `CREATE TABLE IF NOT EXISTS ledger.compatible_migrations (LIKE ledger.migrations INCLUDING ALL)`;

/** The privileges of new tables, which are set in the transaction that creates them. */
const PRIVILEGES_SQL = {
  // The functions run with their caller's privileges, and `balance_at` reads this table beside `batches`. Without the
  // grant, the migration would take the function away from its users. Both tables have only offsets and times.
  'ledger.shifted_records': copyReadersSql('ledger.shifted_records', 'ledger.batches'),
  // A role that runs `pg_dump` needs every table, but this one has names that a policy of `accounts` may hide.
  'ledger.time_zones': copyReadersSql('ledger.time_zones', 'ledger.ledgers'),
  'ledger.grant_terms': `${copyReadersSql('ledger.grant_terms', 'ledger.accounts')};
    ${protectCopySql('ledger.grant_terms', ['ledger.accounts'])}`,
};

/** Identifies the statements that create the current schema from nothing. */
export function migrationsDigest(persistence: Database['persistence']): string {
  const statements = [BOOTSTRAP_SQL, COMPATIBLE_MIGRATIONS_SQL, PRIVILEGES_SQL, schemaSteps(persistence)];
  return createHash('sha256')
    .update(JSON.stringify([REQUIRED_SCHEMA_VERSION, statements]))
    .digest('hex');
}

/**
 * Migrates the schema to the current version. The migrations and their entries in the migration tables are committed in
 * one transaction. The caller must hold the projector lock, unless only compatible migrations are missing.
 * @throws Error if the schema is newer than this program, or belongs to another application
 */
export async function migrate(
  database: Database,
  steps: ReturnType<typeof schemaSteps> = schemaSteps(database.persistence),
): Promise<void> {
  await database.transaction(async (transaction) => {
    await transaction.query(SCHEMA_LOCK_SQL);
    await assertSupportedEncoding(transaction);
    await assertOwnSchema(transaction);
    await transaction.script(BOOTSTRAP_SQL);
    const requiredCount = await lastVersionIn(transaction, 'ledger.migrations');
    const appliedCount = await appliedVersion(transaction, 'ledger');
    if (requiredCount > steps.length) {
      throw new Error(
        `The schema "ledger" of the database is at version ${requiredCount}, this program knows ${steps.length}: ` +
          'a newer version of the program has migrated it. Upgrade this node, or give it another database.',
      );
    }
    // The server may have been upgraded to Postgres 15 since the last migration.
    if (appliedCount >= steps.length) return runViewsAsCaller(transaction);
    // An older projector may be writing. Its transactions begin with the checkpoint, so this order avoids a deadlock.
    if (appliedCount >= REQUIRED_SCHEMA_VERSION)
      await transaction.script('LOCK TABLE ledger.checkpoint', FULL_SCAN_TIMEOUT_MS);
    await keepingAccessRules(transaction, () => applySteps(transaction, steps, appliedCount));
  });
}

async function applySteps(
  transaction: Transaction,
  steps: ReturnType<typeof schemaSteps>,
  appliedCount: number,
): Promise<void> {
  for (const [i, step] of steps.entries()) {
    if (i < appliedCount) continue;
    await transaction.script(step.sql, FULL_SCAN_TIMEOUT_MS);
    for (const [table, sql] of Object.entries(PRIVILEGES_SQL))
      if (step.sql.includes(`TABLE ${table} (`)) await transaction.script(sql);
    const isCompatible = i >= REQUIRED_SCHEMA_VERSION;
    if (isCompatible) await transaction.script(COMPATIBLE_MIGRATIONS_SQL);
    const table = isCompatible ? 'ledger.compatible_migrations' : 'ledger.migrations';
    await transaction.query(`INSERT INTO ${table} (version, name) VALUES ($1::text::integer, $2)`, [
      String(i + 1),
      step.name,
    ]);
  }
}

/** Returns the number of the last migration that was applied to a schema, or 0 if there is none. */
export async function appliedVersion(queries: Queries, schema: string): Promise<number> {
  const requiredVersion = await lastVersionIn(queries, `${schema}.migrations`);
  return Math.max(requiredVersion, await lastVersionIn(queries, `${schema}.compatible_migrations`));
}

async function lastVersionIn(queries: Queries, table: string): Promise<number> {
  const [found] = (await queries.query(`SELECT to_regclass('${table}')::text AS name`)).rows;
  if (!found?.['name']) return 0;
  const { rows } = await queries.query(`SELECT coalesce(max(version), 0)::text AS version FROM ${table}`);
  return Number(rows[0]?.['version']);
}

/** Rejects an encoding that cannot store every name. SQL_ASCII is fine, because it stores UTF-8 bytes unchanged. */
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
