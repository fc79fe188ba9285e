import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Database, type ProjectionTarget } from '../../src/projection/database';
import { EmbeddedDatabase } from '../../src/projection/embedded/embedded-database';
import { PostgresDatabase } from '../../src/projection/postgres/postgres-database';
import { MIGRATION_TABLES, OWN_TABLES } from '../../src/projection/schema/own-objects';
import { claimPreparedSchema } from '../../src/projection/schema/prepared-schema';
import { start, type TestPostgres } from '../support/postgres';
import { partListSql } from '../../src/projection/schema/migrations/part-list';

/** The two kinds of database that the projection writes to, for suites that must pass on both. */
export const KINDS: readonly ProjectionTarget['kind'][] = ['postgres', 'embedded'];

/** A projection database for the exclusive use of one test file. */
export interface TestDatabase {
  readonly target: ProjectionTarget;
  /** The Postgres server; undefined for the embedded database. */
  readonly server: TestPostgres | undefined;
  open(): Promise<Database>;
  /** Deletes everything in the database. */
  empty(): Promise<void>;
  /** Deletes all rows, but keeps the schema, so that the next test need not migrate. */
  clear(): Promise<void>;
  /** Closes the database if it is being kept open. Call this before other code opens `target`. */
  release(): Promise<void>;
  remove(): Promise<void>;
  /**
   * Only set by {@link makeWarmTestDatabase}: the same database, but each `open` really opens it. Call `release` first.
   */
  readonly cold?: TestDatabase;
}

const CLEAR_SQL = `
  DO $$ DECLARE name text; BEGIN
    IF to_regclass('ledger.transfers') IS NULL THEN RETURN; END IF;
    FOR name IN SELECT inhrelid::regclass FROM pg_inherits WHERE inhparent = 'ledger.transfers'::regclass LOOP
      EXECUTE 'DROP TABLE ' || name;
    END LOOP;
    SET LOCAL session_replication_role = replica;
    FOR name IN SELECT tablename FROM pg_tables WHERE schemaname = 'ledger' AND tablename = ANY ('{${OWN_TABLES.join()}}')
                   AND tablename <> ALL ('{${MIGRATION_TABLES.join()}}') LOOP
      EXECUTE 'DELETE FROM ledger.' || name;
    END LOOP;
    INSERT INTO ledger.refused_parties_range VALUES (0, 0);
    IF to_regproc('ledger.transfer_parts') IS NOT NULL THEN ${partListSql([])}; END IF;
  END $$`;

function resetsOf(open: () => Promise<Database>): Pick<TestDatabase, 'empty' | 'clear'> {
  const run = async (sql: string): Promise<void> => {
    const database = await open();
    await database.script(sql).finally(() => database.close());
  };
  return { empty: () => run('DROP SCHEMA IF EXISTS ledger CASCADE'), clear: () => run(CLEAR_SQL) };
}

/** What the suites of a file share after {@link shareDatabases}. */
let shared: { server?: TestPostgres; embedded?: TestDatabase } | undefined;

/**
 * Makes the suites of a file start each kind of database only once. Each suite then gets its own database on the server,
 * and they take turns in one embedded database, which stays open. They must not restart or configure the server,
 * or retire history, which `clear` does not undo.
 */
export function shareDatabases(): void {
  shared = {};
  afterAll(async () => {
    await shared?.server?.stop();
    await shared?.embedded?.remove();
  });
}

/** A server begins empty, and an embedded database with the migrated schema of one partition. */
export async function makeTestDatabase(kind: ProjectionTarget['kind']): Promise<TestDatabase> {
  if (kind === 'postgres') return postgresPlace();
  if (!shared) return embeddedPlace();
  const place = (shared.embedded ??= keptOpen(embeddedPlace()));
  return { ...place, remove: place.clear };
}

/**
 * Like {@link makeTestDatabase}, but an embedded database stays open between uses, because each start takes a second or
 * more.
 */
export async function makeWarmTestDatabase(kind: ProjectionTarget['kind']): Promise<TestDatabase> {
  const place = await makeTestDatabase(kind);
  return kind === 'postgres' || shared ? place : keptOpen(place);
}

function keptOpen(place: TestDatabase): TestDatabase {
  let kept: Database | undefined;
  const open = async (): Promise<Database> => {
    const database = (kept ??= await place.open());
    // DISCARD ALL would also drop the statements that the database has prepared.
    const close = () =>
      database.script('RESET ROLE; RESET ALL; DISCARD TEMP; DISCARD PLANS; SELECT pg_advisory_unlock_all()');
    return new Proxy(database, { get: (target, key) => (key === 'close' ? close : Reflect.get(target, key)) });
  };
  const release = async (): Promise<void> => {
    await kept?.close();
    kept = undefined;
  };
  return {
    ...place,
    cold: place,
    open,
    release,
    ...resetsOf(open),
    remove: () => release().finally(() => place.remove()),
  };
}

async function serverOfSuite(): Promise<TestPostgres> {
  // Tables without statistics look large, so Postgres would spend more time compiling statements than running them.
  const startServer = () => start({ settings: { jit: 'off' } });
  if (!shared) return startServer();
  const server = (shared.server ??= await startServer());
  return { ...server, url: await server.createDatabase(), stop: async () => undefined };
}

async function postgresPlace(): Promise<TestDatabase> {
  const server = await serverOfSuite();
  const open = () => PostgresDatabase.connect(server.url);
  return {
    target: { kind: 'postgres', url: server.url },
    server,
    open,
    ...resetsOf(open),
    release: async () => undefined,
    remove: () => server.stop(),
  };
}

function embeddedPlace(): TestDatabase {
  const root = mkdtempSync(join(tmpdir(), 'ledger-projection-'));
  const dir = join(root, 'projection');
  const open = async (): Promise<Database> => {
    const database = await EmbeddedDatabase.open(dir);
    await claimPreparedSchema(database, 1);
    return database;
  };
  return {
    target: { kind: 'embedded', dir },
    server: undefined,
    open,
    ...resetsOf(open),
    release: async () => undefined,
    remove: async () => rmSync(root, { recursive: true, force: true }),
  };
}
