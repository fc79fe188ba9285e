/**
 * Prevents the wraparound of transaction ids, as autovacuum does on a server. Postgres refuses all writes once the
 * oldest unfrozen row of any of its databases is 2.1 billion transactions old. See "Preventing Transaction ID Wraparound
 * Failures" in its manual.
 */
import { yieldToEventLoop } from '../../platform/waiting';
import { type Queries } from '../database';

/** The age, in transactions, from which a table is frozen. A start only makes up for maintenance that did not run. */
export const FREEZE_AGES = { inMaintenance: 50_000_000, atStart: 200_000_000 };
/** One call stops after this time, and leaves the remaining tables to the next one, unless they are urgent. */
const BUDGET_MS = 2_000;
const URGENT_AGE = 1_000_000_000;

const OLD_TABLES_SQL = `
  SELECT name, age::text FROM (
    SELECT oid::regclass::text AS name, greatest(age(relfrozenxid), mxid_age(relminmxid)) AS age
      FROM pg_class WHERE relkind IN ('r', 'm', 't')) tables
   WHERE age >= $1::text::integer ORDER BY tables.age DESC`;

/**
 * One session cannot vacuum another database. Nothing ever connects to the templates, and initdb has frozen their rows,
 * so their horizon may follow that of this database.
 */
const ADVANCE_TEMPLATES_SQL = `
  UPDATE pg_database template SET datfrozenxid = own.datfrozenxid, datminmxid = own.datminmxid
    FROM pg_database own
   WHERE own.datname = current_database() AND template.datistemplate AND template.oid <> own.oid
     AND age(template.datfrozenxid) > age(own.datfrozenxid)`;

/**
 * Freezes the tables that have reached `minAge`, the oldest first.
 * @param saveProgress writes a checkpoint, which also keeps the undo file from growing to the size of the database
 */
export async function freezeOldRows(
  database: Queries,
  minAge: number,
  saveProgress: () => Promise<void>,
): Promise<void> {
  const { rows } = await database.query(OLD_TABLES_SQL, [String(minAge)]);
  let budgetEnd = performance.now() + BUDGET_MS;
  for (const { name, age } of rows) {
    if (performance.now() >= budgetEnd) {
      if (Number(age) < URGENT_AGE) break;
      await saveProgress();
      budgetEnd = performance.now() + BUDGET_MS;
    }
    await database.script(`VACUUM (FREEZE, INDEX_CLEANUP false, PROCESS_TOAST false, SKIP_DATABASE_STATS) ${name}`);
    // Reads and heartbeats get their turn between two tables.
    await yieldToEventLoop();
  }
  // An earlier call may have been interrupted after its last table, so the age of the databases decides.
  const oldDatabases = 'SELECT FROM pg_database WHERE age(datfrozenxid) >= $1::text::integer';
  if ((await database.query(oldDatabases, [String(minAge)])).rows.length === 0) return;
  // The first VACUUM advances the horizon of this database, and the second one moves the limit of the ids.
  for (const sql of ['VACUUM (ONLY_DATABASE_STATS)', ADVANCE_TEMPLATES_SQL, 'VACUUM (ONLY_DATABASE_STATS)'])
    await database.script(sql);
  await saveProgress();
}
