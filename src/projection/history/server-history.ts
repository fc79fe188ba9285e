import { PLAN_ONCE_SETTINGS, type TextRow } from '../database';
import { type PostgresDatabase } from '../postgres-database';
import { PostgresPool } from '../postgres-pool';
import { inSchema } from '../schema/named-schema';
import {
  classifyError,
  type HistoryDatabase,
  type HistoryStatement,
  type RunStatement,
  type StatementGuard,
} from './history-database';

/** Number of connections for history queries, in addition to the projector's own connection. */
const MAX_CONNECTIONS = 4;
const CONNECT_TIMEOUT_MS = 2_000;
/**
 * Timeout for a history statement. Each statement reads a bounded number of rows through an index, so a healthy server
 * never reaches this timeout.
 */
const STATEMENT_TIMEOUT_MS = 5_000;

const SETTINGS = { ...PLAN_ONCE_SETTINGS, statement_timeout: `${STATEMENT_TIMEOUT_MS}ms` };

/** Postgres plans a statement with an empty name again each time. */
const UNPREPARED = '';
const SCAN_TIMEOUT_MS = 60_000;
/** Session settings for large scans. With this `work_mem`, the joins over a million accounts do not spill to disk. */
const SCAN_SETTINGS = { jit: 'off', work_mem: '64MB', statement_timeout: `${SCAN_TIMEOUT_MS}ms` };

/**
 * Runs history queries on a Postgres server. This class has its own connection pool, so that slow queries delay neither
 * the projector nor fast queries.
 */
export class ServerHistory implements HistoryDatabase {
  readonly maxConcurrency = MAX_CONNECTIONS;
  private readonly pool: PostgresPool;
  private readonly scanPool: PostgresPool;

  /** @param schema the schema that contains this partition's tables */
  constructor(
    url: string,
    private readonly schema = 'ledger',
  ) {
    this.pool = new PostgresPool(url, {
      name: 'ledger-node history',
      settings: SETTINGS,
      connectTimeoutMs: CONNECT_TIMEOUT_MS,
      // The server enforces the statement timeout itself. The response timeout covers a server that stops responding.
      responseTimeoutMs: 2 * STATEMENT_TIMEOUT_MS,
    });
    this.scanPool = new PostgresPool(url, {
      name: 'ledger-node reports',
      settings: SCAN_SETTINGS,
      connectTimeoutMs: CONNECT_TIMEOUT_MS,
      responseTimeoutMs: 2 * SCAN_TIMEOUT_MS,
    });
  }

  rows(
    statement: HistoryStatement,
    parameters: readonly (string | null)[],
    guard?: StatementGuard,
  ): Promise<readonly TextRow[]> {
    return this.run(this.pool, statement, parameters, guard);
  }

  scan(sql: string, parameters: readonly string[], guard?: StatementGuard): Promise<readonly TextRow[]> {
    return this.run(this.scanPool, { name: UNPREPARED, sql }, parameters, guard);
  }

  guardedBy(guard: StatementGuard): HistoryDatabase {
    return {
      maxConcurrency: this.maxConcurrency,
      rows: (statement, parameters) => this.rows(statement, parameters, guard),
      scan: (sql, parameters) => this.scan(sql, parameters, guard),
      close: () => this.close(),
    };
  }

  private async run(
    pool: PostgresPool,
    statement: HistoryStatement,
    parameters: readonly (string | null)[],
    guard: StatementGuard | undefined,
  ): Promise<readonly TextRow[]> {
    const runIn = async (session: object, query: PostgresDatabase['prepared']): Promise<readonly TextRow[]> => {
      const rowsOf: RunStatement = async ({ name, sql }, values) =>
        (await query(name, inSchema(sql, this.schema), values)).rows;
      await guard?.before(session, rowsOf);
      const rows = await rowsOf(statement, parameters);
      guard?.after(rows);
      return rows;
    };
    try {
      // A connection pooler can send each transaction to another server.
      return await pool.use((database) =>
        database.isPooled
          ? database.transaction((transaction) => runIn({}, (_name, sql, values) => transaction.query(sql, values)))
          : runIn(database, (name, sql, values) => database.prepared(name, sql, values)),
      );
    } catch (error) {
      throw classifyError(error);
    }
  }

  async close(): Promise<void> {
    await Promise.all([this.pool.close(), this.scanPool.close()]);
  }
}
