/**
 * Rebuilds the whole projection from the log. The new projection is built next to the existing projection, and replaces
 * it at the end.
 */
import { mkdir, rename, rm } from 'node:fs/promises';
import { type ProjectorIdentity, tryLock } from './checkpoint';
import { type Database, FULL_SCAN_TIMEOUT_MS, type ProjectionTarget, type Queries, type Transaction } from './database';
import { EmbeddedDatabase } from './embedded/embedded-database';
import { PostgresDatabase } from './postgres/postgres-database';
import { ProjectionSession } from './session';
import { NamedSchema } from './schema/named-schema';
import { createUnionViews, createUnionViewsIn, schemaOf } from './schema/union-schema';
import { type PartitionLogs } from './source';
import { type ChangeSet } from './rows/change-set';

interface RebuildOptions {
  readonly identity: Omit<ProjectorIdentity, 'group'>;
  /** Number of ledger partitions; 1 by default. */
  readonly partitions?: number;
  readonly target: ProjectionTarget;
  /** The logs to project. A partition is complete when its log returns no more batches. */
  readonly source: PartitionLogs;
  /** Called after each transaction with the number of records written so far for the current partition. */
  readonly onProgress: (records: number) => void;
  /** Number of offsets per part of `ledger.transfers`. The default suits large databases. */
  readonly partOffsets?: number | undefined;
}

export interface RebuildResult {
  readonly records: number;
  /** The index of the last projected batch and the offset of the last projected record, in partition 0. */
  readonly index: number;
  readonly offset: number;
}

/** Thrown if the rebuild is refused for a reason that the operator can fix. Nothing was changed. */
export class RebuildRefusedError extends Error {
  override readonly name = 'RebuildRefusedError';
}

/** The `application_name` that the server shows for the connections. */
const APPLICATION_NAME = 'ledger-node rebuild';
const POOLER_MESSAGE =
  'There is a connection pooler in front of this Postgres, which cannot hold a lock for the duration of a rebuild: ' +
  'give --database-url the address of the server itself.';
/** Suffix of the schema in which the new tables are built while the live tables stay in use. */
const SHADOW_SUFFIX = '_rebuild';
/** Suffix that an old schema has after it was replaced, until it is dropped. */
const REPLACED_SUFFIX = '_replaced';
const FETCH_BYTES = 1024 * 1024;

/**
 * Rebuilds the projection.
 * @throws RebuildRefusedError if a node is projecting into the database, the existing projection belongs to another
 *   cluster, or views in other schemas depend on the existing projection
 */
export async function rebuild(options: RebuildOptions): Promise<RebuildResult> {
  const { target } = options;
  return target.kind === 'postgres' ? rebuildServer(options, target.url) : rebuildFolder(options, target.dir);
}

/** Returns the schema of each partition. */
function schemasOf({ partitions = 1 }: RebuildOptions): string[] {
  return Array.from({ length: partitions }, (_, partition) => schemaOf(partition, partitions));
}

async function rebuildServer(options: RebuildOptions, url: string): Promise<RebuildResult> {
  const connect = (): Promise<Database> => PostgresDatabase.connect(url, { name: APPLICATION_NAME });
  const schemas = schemasOf(options);
  const allSchemas = [...new Set(['ledger', ...schemas])];
  const liveDatabase = await connect();
  try {
    if (liveDatabase.isPooled) throw new RebuildRefusedError(POOLER_MESSAGE);
    for (const group of schemas.keys()) {
      if (await tryLock(liveDatabase, { ...options.identity, group })) continue;
      throw new RebuildRefusedError('A node projects into this database: stop it first.');
    }
    for (const schema of allSchemas) await assertOwnRows(liveDatabase, schema, options.identity.clusterId);
    await assertNoDependentViews(liveDatabase, allSchemas);
    for (const schema of allSchemas)
      for (const suffix of [SHADOW_SUFFIX, REPLACED_SUFFIX]) await dropSchema(liveDatabase, schema + suffix);
    await liveDatabase.script('SET check_function_bodies = off');
    const results: RebuildResult[] = [];
    for (const [group, schema] of schemas.entries()) {
      const inShadowSchema = (database: Database): Database =>
        new NamedSchema(database, schema + SHADOW_SUFFIX, schema);
      results.push(
        await projectLogInto(inShadowSchema(liveDatabase), group, options, async () => inShadowSchema(await connect())),
      );
    }
    await liveDatabase.transaction((transaction) => swapSchemas(transaction, schemas));
    for (const schema of allSchemas) await dropSchema(liveDatabase, schema + REPLACED_SUFFIX);
    return totalOf(results);
  } finally {
    await liveDatabase.close();
  }
}

async function swapSchemas(transaction: Transaction, schemas: readonly string[]): Promise<void> {
  for (const schema of schemas) {
    // Raise the epoch above all earlier epochs, so that an old projector is fenced off.
    await transaction.script(`
      DO $switch$ BEGIN
        IF to_regclass('${schema}.checkpoint') IS NOT NULL THEN
          UPDATE ${schema}${SHADOW_SUFFIX}.checkpoint SET epoch = epoch + (SELECT coalesce(max(epoch), 0) FROM ${schema}.checkpoint);
          ALTER SCHEMA ${schema} RENAME TO ${schema}${REPLACED_SUFFIX};
        END IF;
      END $switch$;
      ALTER SCHEMA ${schema}${SHADOW_SUFFIX} RENAME TO ${schema};`);
  }
  if (schemas.length === 1) return;
  await transaction.script(`
    DO $switch$ BEGIN
      IF to_regnamespace('ledger') IS NOT NULL THEN ALTER SCHEMA ledger RENAME TO ledger${REPLACED_SUFFIX}; END IF;
    END $switch$;`);
  await createUnionViewsIn(transaction, schemas.length);
}

function totalOf(results: readonly RebuildResult[]): RebuildResult {
  return results.reduce((first, other) => ({ ...first, records: first.records + other.records }));
}

/**
 * Drops the table parts one at a time, because a transaction locks every table and index that it drops, and a server
 * only has capacity for a few thousand locks.
 */
async function dropSchema(liveDatabase: Database, schema: string): Promise<void> {
  const { rows } = await liveDatabase.query(
    `SELECT i.inhrelid::regclass::text AS part FROM pg_inherits i
       JOIN pg_class t ON t.oid = i.inhparent WHERE t.relnamespace = to_regnamespace($1)`,
    [schema],
  );
  for (const { part } of rows) await liveDatabase.script(`DROP TABLE ${part}`);
  await liveDatabase.script(`DROP SCHEMA IF EXISTS ${schema} CASCADE`);
}

async function rebuildFolder(options: RebuildOptions, dir: string): Promise<RebuildResult> {
  const newDir = `${dir}.rebuild`;
  const oldDir = `${dir}.before`;
  await rm(newDir, { recursive: true, force: true });
  const database = await EmbeddedDatabase.open(newDir);
  const schemas = schemasOf(options);
  const results: RebuildResult[] = [];
  try {
    for (const [group, schema] of schemas.entries()) {
      results.push(await projectLogInto(new NamedSchema(database, schema), group, options));
    }
    if (schemas.length > 1) await createUnionViews(database, schemas.length);
  } finally {
    await database.close();
  }
  // A crash between the two renames leaves no directory. In that case the node rebuilds the projection from the log.
  await rm(oldDir, { recursive: true, force: true });
  await mkdir(dir, { recursive: true });
  await rename(dir, oldDir);
  await rename(newDir, dir);
  await rm(oldDir, { recursive: true, force: true });
  return totalOf(results);
}

/** Fills an empty schema. The whole log is available, so each table part is loaded first and indexed afterwards. */
async function projectLogInto(
  database: Database,
  group: number,
  { identity, source, onProgress, partOffsets }: RebuildOptions,
  openExtraConnection?: () => Promise<Database>,
): Promise<RebuildResult> {
  const { signal } = new AbortController();
  const options = { openExtraConnection, partOffsets };
  const session = await ProjectionSession.open(database, { ...identity, group }, signal, () => undefined, options);
  if (!session) throw new Error('The projection session did not open, although it was not aborted.');
  let records = 0;
  const nextChangeSet = async (): Promise<ChangeSet | undefined> => {
    const changeSet = session.begin();
    while (!session.isFull(changeSet)) {
      const { batches } = await source.fetch(changeSet.lastIndex + 1, FETCH_BYTES, group);
      if (batches.length === 0) break;
      await session.add(changeSet, batches);
    }
    return changeSet.bytes > 0 ? changeSet : undefined;
  };
  const onCommitted = (count: number): void => onProgress((records += count));
  const first = await nextChangeSet();
  if (first) await session.write(first, { backlog: () => Infinity, next: nextChangeSet, onCommitted });
  for (const table of ['accounts', 'balances', 'transfers']) {
    await database.script(`ANALYZE ledger.${table}`, FULL_SCAN_TIMEOUT_MS);
  }
  return { records, index: session.checkpoint.index, offset: session.checkpoint.offset };
}

async function assertOwnRows(liveDatabase: Queries, schema: string, clusterId: string): Promise<void> {
  const [checkpointTable] = (await liveDatabase.query(`SELECT to_regclass('${schema}.checkpoint')::text AS there`))
    .rows;
  if (typeof checkpointTable?.['there'] !== 'string') {
    const [foreign] = (await liveDatabase.query(`SELECT to_regnamespace('${schema}')::text AS schema`)).rows;
    if (typeof foreign?.['schema'] !== 'string') return;
    throw new RebuildRefusedError(
      `The database has a schema "${schema}" that is not this program's: it is not replaced.`,
    );
  }
  const [other] = (
    await liveDatabase.query(`SELECT cluster_id FROM ${schema}.checkpoint WHERE cluster_id <> $1 LIMIT 1`, [clusterId])
  ).rows;
  if (other) {
    throw new RebuildRefusedError(
      `The database holds the rows of cluster ${other['cluster_id']}, this is ${clusterId}: they are kept.`,
    );
  }
}

async function assertNoDependentViews(liveDatabase: Queries, schemas: readonly string[]): Promise<void> {
  const [dependent] = (await liveDatabase.query(DEPENDENT_VIEWS_SQL, [`{${schemas.join(',')}}`])).rows;
  if (typeof dependent?.['names'] !== 'string') return;
  throw new RebuildRefusedError(
    `These depend on tables that would be replaced: ${dependent['names']}. Drop them, and recreate them afterwards.`,
  );
}

/** Finds views in other schemas that depend on the given schemas and would be dropped together with those schemas. */
const DEPENDENT_VIEWS_SQL = `
SELECT string_agg(DISTINCT format('%I.%I', n.nspname, c.relname), ', ') AS names
  FROM pg_depend d
  JOIN pg_rewrite r ON d.classid = 'pg_rewrite'::regclass AND r.oid = d.objid
  JOIN pg_class c ON c.oid = r.ev_class
  JOIN pg_namespace n ON n.oid = c.relnamespace
  JOIN pg_class t ON d.refclassid = 'pg_class'::regclass AND t.oid = d.refobjid
  JOIN pg_namespace tn ON tn.oid = t.relnamespace
 WHERE tn.nspname = ANY ($1::text::name[]) AND n.nspname <> ALL ($1::text::name[])`;
