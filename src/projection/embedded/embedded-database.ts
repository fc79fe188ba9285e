import type { PGlite, Results, Transaction as PGliteTransaction } from '@electric-sql/pglite' with {
  'resolution-mode': 'import',
};
import { messageOf } from '../../platform/error-text';
import {
  type BoundedStatement,
  type BoundedTable,
  copyStatement,
  DamagedDatabaseError,
  type Database,
  DatabaseBrokenError,
  type Queries,
  type QueryResult,
  type TableResult,
  type TextRow,
  type Transaction,
  type Write,
} from '../database';
import {
  beforeFileChanges,
  EmbeddedBackend,
  isShutDown,
  KEEP_UNLOGGED_TABLES,
  loadPglite,
  MemoryLimit,
  OLD_POSTGRES_VERSION,
  type PgliteLibrary,
  POSTGRES_VERSION,
  type PostgresVersion,
  StartWatch,
  writeAllPages,
} from './embedded-backend';
import { EmbeddedFolder } from './embedded-folder';
import { EmbeddedPlans } from './embedded-plans';
import { EmbeddedStatement, type StatementSupervisor } from './embedded-statement';
import { templatePathOf, unpackTemplate } from './embedded-template';
import { FREEZE_AGES, freezeOldRows } from './freezing';

/**
 * Postgres settings. Only this process uses the database, which returns to a checkpoint after a crash. The
 * database therefore gets a small page cache and a minimal write-ahead log.
 */
const SETTINGS = {
  shared_buffers: '32MB',
  full_page_writes: 'off',
  wal_level: 'minimal',
  max_wal_senders: '0',
  synchronous_commit: 'off',
  min_wal_size: '32MB',
  // Queries wait while ANALYZE runs. With the default, it samples ten times as many rows of every part.
  default_statistics_target: '10',
  // The configuration file has the zone of the machine that built the template.
  timezone: 'UTC',
  log_timezone: 'UTC',
};

/**
 * Object identifiers (pg_type.dat) of the types in the schema. Values of these types are passed as text in both
 * directions.
 */
const TEXT_TYPE_OIDS = { bool: 16, bytea: 17, int8: 20, int2: 21, int4: 23, oid: 26, float8: 701, timestamptz: 1184 };
const textParsers = Object.fromEntries(Object.values(TEXT_TYPE_OIDS).map((oid) => [oid, (value: string) => value]));

const CORRUPTION_ADVICE =
  '. The embedded Postgres is damaged: stop the node and run "ledger-node rebuild-projection", or, if the log was ' +
  'trimmed, replace the folder "projection" with that of another stopped node or of a restored backup';

/** When a checkpoint is due, in milliseconds. Work is the time that transactions have taken since the last one. */
const CHECKPOINT_LIMITS = {
  /** This limits the work that a crash repeats. */
  workMs: 60_000,
  /** This limits how much of the ledger's log that work needs. */
  ageMs: 900_000,
  /** A checkpoint delays nobody after a pause of this length, so then as little work as this is enough. */
  idleMs: 5_000,
};

export interface OpenOptions {
  readonly limits?: typeof CHECKPOINT_LIMITS;
  readonly isTemporary?: boolean | undefined;
  /** The version of Postgres for a new database. An existing one keeps its version. */
  readonly newVersion?: PostgresVersion | undefined;
}

/** A {@link Database} that runs in this process (Postgres compiled to WebAssembly) and has its own directory. */
export class EmbeddedDatabase implements Database {
  readonly persistence = 'UNLOGGED';
  readonly isPooled = false;
  private breakingError: Error | undefined;
  private allTypeParsers: typeof textParsers | undefined;
  /** Settles when all earlier work has ended. PGlite has such a queue too, but checkpoints and prepared statements need several calls. */
  private queueTail: Promise<unknown> = Promise.resolve();
  private sinceCheckpoint = { startedAt: performance.now(), workMs: 0 };
  private readonly plans: EmbeddedPlans;
  private isClosedCleanly = false;
  private idleTimer: NodeJS.Timeout | undefined;
  readonly query: Queries['query'] = (sql, parameters) => this.inTurn((runner) => runner.query(sql, parameters));
  readonly table: Queries['table'] = (sql, parameters) => this.inTurn((runner) => runner.table(sql, parameters));
  readonly script: Queries['script'] = (sql) => this.inTurn((runner) => runner.script(sql));
  readonly prepared: Database['prepared'] = (_name, sql, parameters) =>
    this.inTurn(() => this.runStatement(() => this.plans.run(sql, parameters)));

  private constructor(
    private readonly pglite: PGlite,
    private readonly protocol: PgliteLibrary['protocol'],
    private readonly folder: EmbeddedFolder,
    private readonly memory: MemoryLimit,
    private readonly supervisor: StatementSupervisor | undefined,
    private readonly limits: typeof CHECKPOINT_LIMITS,
  ) {
    this.plans = new EmbeddedPlans(pglite, protocol.serialize);
  }

  /**
   * Opens the database, at its last checkpoint if it was not closed cleanly. A new one is a copy of the template. Rejects
   * if another process has the directory open. A failure never changes that checkpoint.
   * @throws DamagedDatabaseError, OtherFormatError, or DatabaseBrokenError if another attempt may succeed
   */
  static async open(
    dir: string,
    supervisor?: StatementSupervisor,
    { limits = CHECKPOINT_LIMITS, isTemporary = false, newVersion = POSTGRES_VERSION }: OpenOptions = {},
  ): Promise<EmbeddedDatabase> {
    const folder = await EmbeddedFolder.open(dir, isTemporary);
    const [memory, watch] = [new MemoryLimit(), new StartWatch()];
    try {
      if (folder.isNew) {
        unpackTemplate(folder.dataDir, templatePathOf(newVersion));
        folder.saveCheckpoint();
      }
      const version = EmbeddedFolder.versionOf(dir) ?? newVersion;
      const library = await loadPglite(version);
      const pglite = await startPglite(library, folder, memory, watch);
      const database = new EmbeddedDatabase(pglite, library.protocol, folder, memory, supervisor, limits);
      const freeze = (): Promise<void> => database.freeze(FREEZE_AGES.atStart);
      // Early releases never froze rows, so only their folders can have run out of transaction ids.
      if (version === OLD_POSTGRES_VERSION) await new EmbeddedBackend(pglite, folder.dataDir).withReservedIds(freeze);
      else await freeze();
      return database;
    } catch (cause) {
      folder.release();
      const reason = messageOf(watch.hostError ?? watch.fatalMessage ?? cause);
      if (!folder.isNew && (watch.blamesFiles || isCorruption(cause)))
        throw new DamagedDatabaseError(dir, reason, { cause });
      throw new DatabaseBrokenError(`The embedded Postgres did not start: ${reason}`, { cause });
    }
  }

  async transaction<T>(work: (transaction: Transaction) => Promise<T>): Promise<T> {
    return this.inTurn(async () => {
      if (this.breakingError) throw this.breakingError;
      const startedAt = performance.now();
      const result = await this.pglite.transaction((inner) => work(this.statementRunnerFor(inner)));
      this.sinceCheckpoint.workMs += performance.now() - startedAt;
      await this.planCheckpoint();
      return result;
    });
  }

  /** Returns the rows of a query in the text format of COPY, or undefined if there are none. */
  async exportRows(query: string): Promise<Blob | undefined> {
    const sql = `COPY (${query}) TO '/dev/blob'`;
    return (await this.inTurn(() => this.runStatement(() => this.pglite.query(sql)))).blob;
  }

  /** Inserts the result of {@link exportRows}. Unlike a transaction, this never causes a checkpoint. */
  async importRows(table: string, blob: Blob): Promise<void> {
    const sql = `COPY ${table} FROM '/dev/blob'`;
    await this.inTurn(() => this.runStatement(() => this.pglite.query(sql, [], { blob })));
  }

  /** Makes the committed rows survive a crash, and resolves to whether that has succeeded. */
  saveRows(): Promise<boolean> {
    return this.inTurn(async () => {
      if (this.pglite.closed) return this.isClosedCleanly;
      if (this.sinceCheckpoint.workMs > 0) await this.saveCheckpoint();
      return this.breakingError === undefined;
    });
  }

  private async planCheckpoint(): Promise<void> {
    const [{ startedAt, workMs }, { limits }] = [this.sinceCheckpoint, this];
    clearTimeout(this.idleTimer);
    this.idleTimer = undefined;
    if (workMs >= limits.workMs || performance.now() - startedAt >= limits.ageMs) return this.saveCheckpoint();
    // Another transaction or the close may come first in the queue.
    const saveIfIdle = async (): Promise<void> => (this.idleTimer === timer ? this.saveCheckpoint() : undefined);
    const timer = setTimeout(
      () => void this.inTurn(saveIfIdle),
      workMs >= limits.idleMs ? limits.idleMs : limits.ageMs,
    );
    this.idleTimer = timer.unref();
  }

  /** The next statement reports a failure. */
  private async saveCheckpoint(): Promise<void> {
    if (this.breakingError) return;
    try {
      await writeAllPages(this.pglite);
      this.folder.saveCheckpoint();
    } catch (cause) {
      this.breakingError = new DatabaseBrokenError(`A checkpoint of the embedded Postgres failed: ${String(cause)}`, {
        cause,
      });
    }
    this.sinceCheckpoint = { startedAt: performance.now(), workMs: 0 };
  }

  private inTurn<T>(work: (runner: Queries) => Promise<T>): Promise<T> {
    const run = (): Promise<T> => work(this.statementRunnerFor(this.pglite));
    return (this.queueTail = this.queueTail.then(run, run));
  }

  /**
   * Returns query options that deliver each row as an array of texts. The options cover every type, because a statement
   * may return types that the schema does not use.
   */
  private async arrayRowOptions(
    queries: Pick<PGlite, 'query'>,
  ): Promise<{ rowMode: 'array'; parsers: typeof textParsers }> {
    if (!this.allTypeParsers) {
      const { rows } = await this.runStatement(() => queries.query<{ oid: string }>('SELECT oid FROM pg_type'));
      this.allTypeParsers = Object.fromEntries(rows.map(({ oid }) => [oid, (value: string) => value]));
    }
    return { rowMode: 'array', parsers: this.allTypeParsers };
  }

  /** Does the work that autovacuum and the checkpointer do on a server. */
  async maintain(schema = 'ledger'): Promise<void> {
    await this.script(`VACUUM ${schema}.balances, ${schema}.group_totals, ${schema}.checkpoint`);
    await this.script('ANALYZE');
    await this.freeze(FREEZE_AGES.inMaintenance);
    await this.script('CHECKPOINT');
  }

  private freeze(minAge: number): Promise<void> {
    return freezeOldRows(this, minAge, () => this.inTurn(() => this.saveCheckpoint()));
  }

  async close(): Promise<void> {
    return this.inTurn(async () => {
      clearTimeout(this.idleTimer);
      this.idleTimer = undefined;
      if (this.breakingError) return this.folder.release();
      await this.pglite.close();
      if (!isShutDown(this.folder.dataDir)) return this.folder.release();
      this.folder.closeCleanly();
      this.isClosedCleanly = true;
    });
  }

  private statementRunnerFor(inner: Pick<PGliteTransaction, 'query' | 'exec'>): Transaction {
    return {
      query: async (sql, parameters = []) =>
        resultOf(await this.runStatement(() => inner.query<TextRow>(sql, [...parameters]))),
      table: async (sql, parameters = []) => {
        const options = await this.arrayRowOptions(inner);
        return tableOf(await this.runStatement(() => inner.query<(string | null)[]>(sql, [...parameters], options)));
      },
      script: async (sql) => {
        await this.runStatement(() => inner.exec(sql));
      },
      write: async (writes) => {
        for (const write of writes) {
          const affected = await this.runStatement(() => this.runWrite(inner, write));
          write.check?.(affected);
        }
      },
      queryBounded: (statement) => this.runStatement(() => this.runBounded(statement)),
    };
  }

  private async runWrite(inner: Pick<PGliteTransaction, 'query'>, write: Write): Promise<number> {
    if ('table' in write) {
      const sql = copyStatement(write.table, write.columns, `'/dev/blob'`);
      return resultOf(await inner.query(sql, [], { blob: new Blob(write.rows as Buffer<ArrayBuffer>[]) })).affected;
    }
    if (write.isPrepared) return this.plans.write(write.sql, write.parameters);
    return resultOf(await inner.query(write.sql, [...write.parameters])).affected;
  }

  private runBounded(statement: BoundedStatement): Promise<BoundedTable> {
    const { folder, memory, pglite, protocol, supervisor } = this;
    const backend = new EmbeddedBackend(pglite, folder.dataDir);
    return new EmbeddedStatement({ pglite, protocol, backend, memory, folder, supervisor }, statement).run();
  }

  /**
   * Runs a statement. An error without an SQLSTATE means that the WebAssembly runtime has failed, so the database is
   * then marked as broken.
   */
  private async runStatement<T>(statement: () => Promise<T>): Promise<T> {
    if (this.breakingError) throw this.breakingError;
    try {
      return await statement();
    } catch (error) {
      if (isCorruption(error)) error.message += CORRUPTION_ADVICE;
      if (hasSqlState(error)) throw error;
      this.breakingError = new DatabaseBrokenError(`The embedded Postgres has failed: ${String(error)}`, {
        cause: error,
      });
      throw this.breakingError;
    }
  }
}

function hasSqlState(error: unknown): boolean {
  return error instanceof Error && 'code' in error && typeof error.code === 'string' && error.code.length === 5;
}

/** Whether the error has the SQLSTATE data_corrupted or index_corrupted. */
function isCorruption(error: unknown): error is Error {
  return error instanceof Error && 'code' in error && (error.code === 'XX001' || error.code === 'XX002');
}

function startPglite(
  { PGlite, bufferCache }: PgliteLibrary,
  folder: EmbeddedFolder,
  memory: MemoryLimit,
  watch: StartWatch,
): Promise<PGlite> {
  const { dataDir, preserve, wasRolledBack } = folder;
  const settings = Object.entries(SETTINGS).flatMap(([name, value]) => ['-c', `${name}=${value}`]);
  return PGlite.create({
    dataDir,
    startParams: [...PGlite.defaultStartParams, ...settings],
    extensions: {
      memory: memory.extension,
      watch: watch.extension,
      files: beforeFileChanges(preserve),
      bufferCache,
      ...(wasRolledBack && { unlogged: KEEP_UNLOGGED_TABLES }),
    },
    onStderr: watch.onStderr,
    parsers: textParsers,
    serializers: textParsers,
  });
}

function tableOf({ fields, rows }: Results<(string | null)[]>): TableResult {
  return { columns: fields.map(({ name }) => name), rows };
}

function resultOf(result: Results<TextRow> | Results): QueryResult {
  return { rows: result.rows as TextRow[], affected: result.rowCount ?? result.affectedRows ?? 0 };
}
