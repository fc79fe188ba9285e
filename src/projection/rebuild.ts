/**
 * Rebuilds the whole projection from the log. The new rows are built next to the existing ones, and replace them at the
 * end. On a server, the tables themselves stay, because other people's objects depend on them.
 */
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { DatabaseError } from 'pg';
import { type Checkpoint, type ProjectorIdentity, readCheckpoint, tryLock } from './checkpoint';
import { type Database, FULL_SCAN_TIMEOUT_MS, type ProjectionTarget, type Queries } from './database';
import { EmbeddedDatabase } from './embedded/embedded-database';
import { EmbeddedFolder, SET_ASIDE_FOLDER } from './embedded/embedded-folder';
import { PostgresDatabase } from './postgres/postgres-database';
import { createMissingObjects } from './replacement/missing-objects';
import { replaceRows } from './replacement/replace-rows';
import { createShadow, dropShadow, ShadowInUseError, shadowOf, ShadowSchema } from './replacement/shadow-schema';
import { ProjectionSession } from './session';
import { appliedVersion, migrate } from './schema/migrate';
import { keepingAccessRules } from './schema/access-rules';
import { NamedSchema, transactionIn } from './schema/named-schema';
import { claimPreparedSchema } from './schema/prepared-schema';
import { setReplicaIdentities } from './schema/replication';
import { SCHEMA_VERSION } from './schema/schema';
import { ReferencedRowsError } from './schema/users-references';
import { createUnionViews, schemaOf } from './schema/union-schema';
import { type PartitionLogs } from './source';
import { type ChangeSet } from './rows/change-set';
import { findDetachedPart } from './rows/part-list';

const TOO_MANY_LOCKS_MESSAGE =
  'Postgres has no room to lock all parts of the table of transfers. Raise its setting max_locks_per_transaction, ' +
  'restart it, and rebuild again.';

interface RebuildOptions {
  readonly identity: Omit<ProjectorIdentity, 'group'>;
  /** Number of ledger partitions; 1 by default. */
  readonly partitions?: number;
  readonly target: ProjectionTarget;
  /** The logs to project. A partition is complete when its log returns no more batches. */
  readonly source: PartitionLogs;
  /** Called with the position of a partition's existing rows on a server, before that partition's log is read. */
  readonly onCheckpoint?: (partition: number, checkpoint: Checkpoint) => Promise<void>;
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
  /** Says that rows were removed because they were newer than the log. */
  readonly warning?: string;
  /** The folder in which the old rows of an embedded Postgres are kept. */
  readonly setAside?: string;
}

/** Thrown if the rebuild stops for a reason that the operator can fix. Unless the message says so, no row was changed. */
export class RebuildRefusedError extends Error {
  override readonly name = 'RebuildRefusedError';
}

/** The `application_name` that the server shows for the connections. */
const APPLICATION_NAME = 'ledger-node rebuild';
const POOLER_MESSAGE =
  'There is a connection pooler in front of this Postgres that shares sessions or allows only one connection, so it ' +
  'cannot hold a lock for the duration of a rebuild: give --database-url the address of the server itself.';
const NEWER_ROWS_MESSAGE =
  "The projection had newer records than this node's log is known to have committed. " +
  'If another node has a newer log, rebuild from the data directory of that node.';
const FETCH_BYTES = 1024 * 1024;

/**
 * Rebuilds the projection.
 * @throws RebuildRefusedError if a node is projecting into the database, the existing projection belongs to another
 *   cluster, or a user's rows or objects would be lost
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
  const database = await connect();
  let hasNewerRows = false;
  try {
    await assertReplaceable(database, options);
    for (const schema of schemas) await dropShadow(database, schema);
    await database.script('SET check_function_bodies = off');
    const results: RebuildResult[] = [];
    const replacedSchemas: string[] = [];
    for (const [group, schema] of schemas.entries()) {
      // Without old rows to keep, the live schema is filled directly.
      const isReplaced = (await appliedVersion(database, schema)) > 0;
      const checkpoint = await readCheckpoint(new NamedSchema(database, schema), group);
      if (checkpoint) await options.onCheckpoint?.(group, checkpoint);
      if (isReplaced) await refuseDetachedPart(new NamedSchema(database, schema), schema);
      if (isReplaced) await createShadow(database, schema);
      const inSchema = (inner: Database): Database =>
        isReplaced ? new ShadowSchema(inner, schema) : new NamedSchema(inner, schema);
      const connectToSchema = async (): Promise<Database> => inSchema(await connect());
      const result = await projectLogInto(inSchema(database), group, options, connectToSchema);
      results.push(result);
      hasNewerRows ||= checkpoint !== undefined && checkpoint.offset > result.offset;
      if (isReplaced) replacedSchemas.push(schema);
    }
    await replaceAll(database, replacedSchemas, schemas.length);
    if (!hasNewerRows) return totalOf(results);
    return {
      ...totalOf(results),
      warning: `${NEWER_ROWS_MESSAGE} The rows of those records were removed, and a running node that has the records writes them again.`,
    };
  } catch (error) {
    if (error instanceof ReferencedRowsError && hasNewerRows)
      throw new RebuildRefusedError(`${NEWER_ROWS_MESSAGE} If none has: ${error.message}`, { cause: error });
    if (error instanceof DatabaseError && error.hint?.includes('max_locks_per_transaction'))
      throw new RebuildRefusedError(TOO_MANY_LOCKS_MESSAGE, { cause: error });
    const isRefusal = error instanceof ReferencedRowsError || error instanceof ShadowInUseError;
    throw isRefusal ? new RebuildRefusedError(error.message, { cause: error }) : error;
  } finally {
    await database.close();
  }
}

/** Takes the locks of all projectors, and checks that the schemas are this cluster's. */
async function assertReplaceable(database: Database, options: RebuildOptions): Promise<void> {
  const schemas = schemasOf(options);
  if (database.isPooled) throw new RebuildRefusedError(POOLER_MESSAGE);
  for (const group of schemas.keys()) {
    if (await tryLock(database, { ...options.identity, group })) continue;
    throw new RebuildRefusedError('A node projects into this database: stop it first.');
  }
  for (const schema of new Set(['ledger', ...schemas]))
    await assertOwnRows(database, schema, options.identity.clusterId);
  // An interrupted rebuild may have run before a restore, so the scratch rows can be those of another cluster.
  for (const schema of schemas) await assertOwnRows(database, shadowOf(schema), undefined);
  for (const schema of schemas) {
    if ((await appliedVersion(database, schema)) <= SCHEMA_VERSION) continue;
    throw new RebuildRefusedError(
      `A newer version of the program has migrated the schema "${schema}": rebuild with that version, or use an empty database.`,
    );
  }
}

/** The new part would need the name of the detached one, which may hold rows that its owner still wants. */
async function refuseDetachedPart(live: Queries, schema: string): Promise<void> {
  const { affected } = await live.query(
    `SELECT WHERE to_regproc('ledger.transfer_parts') IS NOT NULL AND to_regclass('ledger.transfers') IS NOT NULL`,
  );
  const part = affected > 0 && (await findDetachedPart(live));
  if (!part) return;
  throw new RebuildRefusedError(
    `The part ${schema}.${part.name} was detached. Attach it again, which makes the rebuild unnecessary, or drop it.`,
  );
}

/** Replaces the rows of all partitions in one transaction, and drops the scratch schemas. */
async function replaceAll(database: Database, schemas: readonly string[], partitions: number): Promise<void> {
  for (const schema of schemas) {
    const live = new NamedSchema(database, schema);
    await migrate(live);
    await database.transaction((transaction) =>
      keepingAccessRules(transactionIn(transaction, schema), () => createMissingObjects(transaction, schema)),
    );
    await setReplicaIdentities(live);
  }
  if (partitions > 1) await createUnionViews(database, partitions);
  try {
    await database.transaction(async (transaction) => {
      for (const schema of schemas) await replaceRows(transaction, schema);
    });
  } catch (error) {
    if (error instanceof ReferencedRowsError) for (const schema of schemas) await dropShadow(database, schema);
    throw error;
  }
  for (const schema of schemas) {
    await dropShadow(database, schema).catch((error: unknown) => {
      if (!(error instanceof ShadowInUseError)) throw error;
      throw new RebuildRefusedError(`The rows were replaced. ${error.message}`, { cause: error });
    });
    await analyze(new NamedSchema(database, schema));
  }
}

function totalOf(results: readonly RebuildResult[]): RebuildResult {
  return results.reduce((first, other) => ({ ...first, records: first.records + other.records }));
}

async function rebuildFolder(options: RebuildOptions, dir: string): Promise<RebuildResult> {
  const newDir = join(dir, 'rebuild');
  await rm(newDir, { recursive: true, force: true });
  // Only a node knows whether the operator can still go back to a release that needs the older Postgres.
  const database = await EmbeddedDatabase.open(newDir, undefined, { newVersion: EmbeddedFolder.versionOf(dir) });
  const schemas = schemasOf(options);
  const results: RebuildResult[] = [];
  try {
    await claimPreparedSchema(database, schemas.length);
    for (const [group, schema] of schemas.entries()) {
      results.push(await projectLogInto(new NamedSchema(database, schema), group, options));
    }
    if (schemas.length > 1) await createUnionViews(database, schemas.length);
  } finally {
    await database.close();
  }
  if (!(await EmbeddedFolder.isClean(newDir)))
    throw new RebuildRefusedError('The new embedded Postgres could not be closed. Check that the disk has room.');
  // The old rows may be newer than this log, or belong to another cluster. A damaged database could not say so.
  await EmbeddedFolder.setAside(dir, newDir);
  await rm(newDir, { recursive: true });
  const setAside = join(dir, SET_ASIDE_FOLDER);
  return { ...totalOf(results), ...(existsSync(setAside) && { setAside }) };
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
  // Otherwise the index of amounts would be deleted from the live schema, and sent to the subscribers again later.
  if (database instanceof ShadowSchema) await session.checkWhileIdle(() => true);
  await analyze(database);
  return { records, index: session.checkpoint.index, offset: session.checkpoint.offset };
}

async function analyze(database: Database): Promise<void> {
  for (const table of ['accounts', 'balances', 'transfers'])
    await database.script(`ANALYZE ledger.${table}`, FULL_SCAN_TIMEOUT_MS);
}

/** @param clusterId undefined accepts the rows of any cluster */
async function assertOwnRows(liveDatabase: Queries, schema: string, clusterId: string | undefined): Promise<void> {
  const [checkpointTable] = (await liveDatabase.query(`SELECT to_regclass('${schema}.checkpoint')::text AS there`))
    .rows;
  if (typeof checkpointTable?.['there'] !== 'string') {
    const [foreign] = (await liveDatabase.query(`SELECT to_regnamespace('${schema}')::text AS schema`)).rows;
    if (typeof foreign?.['schema'] !== 'string') return;
    throw new RebuildRefusedError(
      `The database has a schema "${schema}" that is not this program's: it is not replaced.`,
    );
  }
  if (clusterId === undefined) return;
  const [other] = (
    await liveDatabase.query(`SELECT cluster_id FROM ${schema}.checkpoint WHERE cluster_id <> $1 LIMIT 1`, [clusterId])
  ).rows;
  if (other) {
    throw new RebuildRefusedError(
      `The database holds the rows of cluster ${other['cluster_id']}, this is ${clusterId}: they are kept.`,
    );
  }
}
