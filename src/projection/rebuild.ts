/** Rebuilds the whole projection from the log next to the existing one, and swaps the two at the end. */
import { mkdir, rename, rm } from 'node:fs/promises';
import { type ProjectorIdentity, tryLock } from './checkpoint';
import { type Database, FULL_SCAN_TIMEOUT_MS, type ProjectionTarget, type Queries } from './database';
import { EmbeddedDatabase } from './embedded-database';
import { PostgresDatabase } from './postgres-database';
import { ProjectionSession } from './session';
import { NamedSchema } from './schema/named-schema';
import { type ProjectionSource } from './source';
import { type ChangeSet } from './rows/change-set';

interface RebuildOptions {
  readonly identity: ProjectorIdentity;
  readonly target: ProjectionTarget;
  /** The log. The rebuild is complete when the source returns no more batches. */
  readonly source: ProjectionSource;
  /** Called after each transaction with the number of records written so far. */
  readonly onProgress: (records: number) => void;
  /** Number of offsets per part of `ledger.transfers`. The default suits large databases. */
  readonly partOffsets?: number | undefined;
}

export interface RebuildResult {
  readonly records: number;
  /** The index of the last projected batch and the offset of the last projected record. */
  readonly index: number;
  readonly offset: number;
}

/** The rebuild was refused for a reason that the operator can fix. Nothing was changed. */
export class RebuildRefusedError extends Error {
  override readonly name = 'RebuildRefusedError';
}

/** The `application_name` that the server shows for the connections. */
const APPLICATION_NAME = 'ledger-node rebuild';
const POOLER_MESSAGE =
  'There is a connection pooler in front of this Postgres, which cannot hold a lock for the duration of a rebuild: ' +
  'give --database-url the address of the server itself.';
/** The schema in which the new tables are built while the live ones stay in use. */
const SHADOW_SCHEMA = 'ledger_rebuild';
/** The name of the old schema between the swap and its removal. */
const REPLACED_SCHEMA = 'ledger_replaced';
const FETCH_BYTES = 1024 * 1024;
/** Size limits of one change set. The next change set is built while the database writes the previous one. */
const TRANSACTION_RECORDS = 65_536;
const TRANSACTION_BYTES = 32 * 1024 * 1024;

/**
 * @throws RebuildRefusedError if a node is projecting into the database, the existing projection belongs to another
 * cluster, or views in other schemas depend on it
 */
export async function rebuild(options: RebuildOptions): Promise<RebuildResult> {
  const { target } = options;
  return target.kind === 'postgres' ? rebuildServer(options, target.url) : rebuildFolder(options, target.dir);
}

async function rebuildServer(options: RebuildOptions, url: string): Promise<RebuildResult> {
  const live = await PostgresDatabase.connect(url, { name: APPLICATION_NAME });
  try {
    if (live.isPooled) throw new RebuildRefusedError(POOLER_MESSAGE);
    if (!(await tryLock(live, options.identity))) {
      throw new RebuildRefusedError('A node projects into this database: stop it first.');
    }
    await assertReplaceable(live, options.identity.clusterId);
    for (const schema of [SHADOW_SCHEMA, REPLACED_SCHEMA]) await dropSchema(live, schema);
    await live.script('SET check_function_bodies = off');
    const openExtraConnection = async (): Promise<Database> =>
      new NamedSchema(await PostgresDatabase.connect(url, { name: APPLICATION_NAME }), SHADOW_SCHEMA, 'ledger');
    const rebuilt = await fill(new NamedSchema(live, SHADOW_SCHEMA, 'ledger'), options, openExtraConnection);
    await live.transaction(async (transaction) => {
      // Raise the epoch above all earlier ones, so that an old projector is fenced off.
      await transaction.script(`
        DO $switch$ BEGIN
          IF to_regclass('ledger.checkpoint') IS NOT NULL THEN
            UPDATE ${SHADOW_SCHEMA}.checkpoint SET epoch = epoch + (SELECT max(epoch) FROM ledger.checkpoint);
            ALTER SCHEMA ledger RENAME TO ${REPLACED_SCHEMA};
          END IF;
        END $switch$;
        ALTER SCHEMA ${SHADOW_SCHEMA} RENAME TO ledger;`);
    });
    await dropSchema(live, REPLACED_SCHEMA);
    return rebuilt;
  } finally {
    await live.close();
  }
}

/**
 * Drops the table parts one at a time, because a transaction locks every table and index that it drops, and a server
 * only has capacity for a few thousand locks.
 */
async function dropSchema(live: Database, schema: string): Promise<void> {
  const { rows } = await live.query(
    `SELECT i.inhrelid::regclass::text AS part FROM pg_inherits i
       JOIN pg_class t ON t.oid = i.inhparent WHERE t.relnamespace = to_regnamespace($1)`,
    [schema],
  );
  for (const { part } of rows) await live.script(`DROP TABLE ${part}`);
  await live.script(`DROP SCHEMA IF EXISTS ${schema} CASCADE`);
}

async function rebuildFolder(options: RebuildOptions, dir: string): Promise<RebuildResult> {
  const newDir = `${dir}.rebuild`;
  const oldDir = `${dir}.before`;
  await rm(newDir, { recursive: true, force: true });
  const database = await EmbeddedDatabase.open(newDir);
  let rebuilt: RebuildResult;
  try {
    rebuilt = await fill(database, options);
  } finally {
    await database.close();
  }
  // A crash between the two renames leaves no directory, in which case the node rebuilds it from the log.
  await rm(oldDir, { recursive: true, force: true });
  await mkdir(dir, { recursive: true });
  await rename(dir, oldDir);
  await rename(newDir, dir);
  await rm(oldDir, { recursive: true, force: true });
  return rebuilt;
}

/** Fills an empty database. The whole log is available, so each table part is loaded first and indexed afterwards. */
async function fill(
  database: Database,
  { identity, source, onProgress, partOffsets }: RebuildOptions,
  openExtraConnection?: () => Promise<Database>,
): Promise<RebuildResult> {
  const { signal } = new AbortController();
  const options = { openExtraConnection, partOffsets };
  const session = await ProjectionSession.open(database, identity, signal, () => undefined, options);
  if (!session) throw new Error('The projection session did not open, although it was not aborted.');
  let records = 0;
  const next = async (): Promise<ChangeSet | undefined> => {
    const changeSet = session.begin();
    while (
      changeSet.records < TRANSACTION_RECORDS &&
      changeSet.bytes < TRANSACTION_BYTES &&
      !session.needsPart(changeSet)
    ) {
      const { batches } = await source.fetch(changeSet.lastIndex + 1, FETCH_BYTES);
      if (batches.length === 0) break;
      await session.add(changeSet, batches);
    }
    return changeSet.bytes > 0 ? changeSet : undefined;
  };
  const committed = (count: number): void => onProgress((records += count));
  const first = await next();
  if (first) await session.write(first, { backlog: () => Infinity, next, committed });
  for (const table of ['accounts', 'balances', 'transfers']) {
    await database.script(`ANALYZE ledger.${table}`, FULL_SCAN_TIMEOUT_MS);
  }
  return { records, index: session.checkpoint.index, offset: session.checkpoint.offset };
}

async function assertReplaceable(live: Queries, clusterId: string): Promise<void> {
  const [checkpointTable] = (await live.query(`SELECT to_regclass('ledger.checkpoint')::text AS there`)).rows;
  if (typeof checkpointTable?.['there'] !== 'string') {
    const [foreign] = (await live.query(`SELECT to_regnamespace('ledger')::text AS schema`)).rows;
    if (typeof foreign?.['schema'] !== 'string') return;
    throw new RebuildRefusedError(
      'The database has a schema "ledger" that is not this program\'s: it is not replaced.',
    );
  }
  const [other] = (
    await live.query('SELECT cluster_id FROM ledger.checkpoint WHERE cluster_id <> $1 LIMIT 1', [clusterId])
  ).rows;
  if (other) {
    throw new RebuildRefusedError(
      `The database holds the rows of cluster ${other['cluster_id']}, this is ${clusterId}: they are kept.`,
    );
  }
  const [dependent] = (await live.query(DEPENDENT_VIEWS_SQL)).rows;
  if (typeof dependent?.['names'] !== 'string') return;
  throw new RebuildRefusedError(
    `These depend on tables that would be replaced: ${dependent['names']}. Drop them, and recreate them afterwards.`,
  );
}

/** Finds views in other schemas that depend on the `ledger` schema and would be dropped with it. */
const DEPENDENT_VIEWS_SQL = `
SELECT string_agg(DISTINCT format('%I.%I', n.nspname, c.relname), ', ') AS names
  FROM pg_depend d
  JOIN pg_rewrite r ON d.classid = 'pg_rewrite'::regclass AND r.oid = d.objid
  JOIN pg_class c ON c.oid = r.ev_class
  JOIN pg_namespace n ON n.oid = c.relnamespace
  JOIN pg_class t ON d.refclassid = 'pg_class'::regclass AND t.oid = d.refobjid
  JOIN pg_namespace tn ON tn.oid = t.relnamespace
 WHERE tn.nspname = 'ledger' AND n.nspname <> 'ledger'`;
