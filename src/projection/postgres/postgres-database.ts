import { DatabaseError } from 'pg';
import { from as copyFrom } from 'pg-copy-streams';
import { asError } from '../../platform/error-text';
import { StatementError } from '../bounded-rows';
import {
  copyStatement,
  type Database,
  DatabaseLostError,
  type QueryResult,
  type TableResult,
  type TextRow,
  type Transaction,
  type Write,
} from '../database';
import { connectToPostgres, type PostgresConnection, errorMessageOf } from './postgres-connection';
import { runOnServer } from './postgres-statement';
import { type KnownColumns, PreparedQuery } from './prepared-query';
import { WritePipeline } from './write-pipeline';

/**
 * Default timeout for a response. An ordinary statement reaches this timeout only if the server or the network has
 * failed. Slow statements pass their own timeout.
 */
const RESPONSE_TIMEOUT_MS = 120_000;
const CONNECT_TIMEOUT_MS = 10_000;
const CLOSE_TIMEOUT_MS = 2_000;

type Settings = Readonly<Record<string, string>>;

/**
 * Settings that override the defaults of the role, the database and the server. Commits need not wait for the server's
 * disk. If rows are lost in a server crash, their checkpoint is lost too, so the rows are written again from the log.
 */
const SETTINGS: Settings = {
  search_path: 'pg_catalog',
  synchronous_commit: 'off',
  statement_timeout: '0',
  lock_timeout: '0',
  // A statement fails if a policy applies to it. Otherwise hidden rows would give wrong balances and seals.
  row_security: 'off',
  // These two decide what a backslash in a string and a NULL in an array mean.
  standard_conforming_strings: 'on',
  array_nulls: 'on',
  idle_in_transaction_session_timeout: '60s',
};
/** Transaction timeout settings, each with the first server version that supports it. */
const VERSIONED_SETTINGS: readonly (readonly [version: number, settings: Settings])[] = [
  [170_000, { transaction_timeout: '0' }],
];
/**
 * Settings for a direct connection without a pooler. If a projector disappears, its advisory lock is released only when
 * the server notices that the connection is dead. So after 15 s of silence, the server sends three keep-alive probes, 5
 * s apart.
 */
const DIRECT_SESSION_SETTINGS: readonly (readonly [version: number, settings: Settings])[] = [
  [0, { tcp_keepalives_idle: '15', tcp_keepalives_interval: '5', tcp_keepalives_count: '3' }],
  [140_000, { idle_session_timeout: '0' }],
];

/**
 * SQLSTATEs with which a server or pooler ends the session: connection exceptions, idle timeouts and shutdowns. The
 * error's severity cannot be used to detect these cases, because the severity is localized text.
 */
const SESSION_ENDING_CODES = /^(08|57P0[1-5]$|25P0[34]$)/;

export interface PostgresOptions {
  /** The `application_name` that the server shows for the connection. */
  readonly name?: string;
  /** Session settings in addition to the defaults. */
  readonly settings?: Settings;
  /** Connection timeout per host. */
  readonly connectTimeoutMs?: number;
  /** Response timeout for statements that do not specify their own timeout. */
  readonly responseTimeoutMs?: number;
  /** Allows `together`. Such a connection cannot run `write` or `queryBounded`. */
  readonly isPipelined?: boolean;
}

/**
 * A {@link Database} on a Postgres server, over a single connection. Behind a pooler, other clients use the session
 * between transactions. In that case settings are applied per transaction, prepared statements are unnamed, and every
 * statement runs in a transaction.
 */
export class PostgresDatabase implements Database {
  readonly persistence = 'LOGGED';
  readonly isPooled: boolean;
  /** Whether the server accepted no writes when the connection was opened. */
  readonly isStandby: boolean;
  readonly openedAt = performance.now();
  private readonly client: PostgresConnection['client'];
  private readonly knownColumns: KnownColumns = new Map();
  private readonly preparedWrites = new Map<string, string>();
  private readonly isProxied: boolean;
  private readonly beginSql: string;
  private connectionError: Error | undefined;

  private constructor(
    { client, isPooled, isProxied, isStandby }: PostgresConnection,
    settings: Settings,
    private readonly responseTimeoutMs: number,
  ) {
    this.client = client;
    this.isPooled = isPooled;
    this.isProxied = isProxied;
    this.isStandby = isStandby;
    const accessMode = isStandby ? 'READ ONLY' : 'READ WRITE';
    this.beginSql = `BEGIN ISOLATION LEVEL READ COMMITTED ${accessMode};${isPooled ? setStatements('LOCAL', settings) : ''}`;
    client.on('error', (error) => (this.connectionError ??= error));
    client.on('end', () => (this.connectionError ??= new Error('the server ended the connection')));
  }

  /**
   * @param url `postgres://…`
   * @throws DatabaseLostError if the server is unreachable
   */
  static async connect(url: string, options: PostgresOptions = {}): Promise<PostgresDatabase> {
    const {
      responseTimeoutMs = RESPONSE_TIMEOUT_MS,
      connectTimeoutMs = CONNECT_TIMEOUT_MS,
      name = 'ledger-node projection',
    } = options;
    const connection = await connectToPostgres(url, {
      name,
      connectTimeout: connectTimeoutMs,
      isPipelined: options.isPipelined,
    });
    const supportedSettings = (versions: typeof VERSIONED_SETTINGS): Settings =>
      Object.fromEntries(
        versions.flatMap(([version, versionSettings]) =>
          connection.serverVersion >= version ? Object.entries(versionSettings) : [],
        ),
      );
    const settings = { ...SETTINGS, ...supportedSettings(VERSIONED_SETTINGS), ...options.settings };
    const database = new PostgresDatabase(connection, settings, responseTimeoutMs);
    if (!connection.isPooled)
      await database.run(setStatements('SESSION', { ...settings, ...supportedSettings(DIRECT_SESSION_SETTINGS) }));
    return database;
  }

  /** True if the connection is known to be unusable. This does not contact the server. */
  get isLost(): boolean {
    return this.connectionError !== undefined;
  }

  query(sql: string, parameters: readonly (string | null)[] = []): Promise<QueryResult> {
    return this.runStandalone((transaction) => transaction.query(sql, parameters));
  }

  table(sql: string, parameters: readonly (string | null)[] = []): Promise<TableResult> {
    return this.runStandalone((transaction) => transaction.table(sql, parameters));
  }

  script(sql: string, timeoutMs?: number): Promise<void> {
    return this.runStandalone((transaction) => transaction.script(sql, timeoutMs));
  }

  /** Like `query`, but for a frequently used statement. On a direct connection, the statement is prepared only once. */
  prepared(name: string, sql: string, parameters: readonly (string | null)[]): Promise<QueryResult> {
    return this.isPooled ? this.query(sql, parameters) : this.runPrepared(name, sql, parameters);
  }

  /** Like `prepared`, for a statement that depends on no setting, and so takes one round trip behind a pooler too. */
  preparedWithoutSettings(name: string, sql: string): Promise<QueryResult> {
    return this.runPrepared(this.isPooled ? '' : name, sql, []);
  }

  private runPrepared(name: string, sql: string, parameters: readonly (string | null)[]): Promise<QueryResult> {
    return this.withResponseTimeout(
      () =>
        new Promise((resolve, reject) => {
          this.client.query(new PreparedQuery(name, sql, parameters, this.knownColumns, resolve, reject));
        }),
    );
  }

  /** Sends the statements that `start` begins in one write. The server runs them in order. */
  together<T>(start: () => T): T {
    const { stream } = this.client.connection;
    stream.cork();
    try {
      return start();
    } finally {
      stream.uncork();
    }
  }

  async transaction<T>(work: (transaction: Transaction) => Promise<T>): Promise<T> {
    let result: T;
    try {
      await this.run(this.beginSql);
      result = await work(this.statements);
    } catch (error) {
      // If the connection is lost, the server has already rolled back.
      if (!this.isLost) await this.run('ROLLBACK');
      throw error;
    }
    await this.run('COMMIT');
    return result;
  }

  /** Does nothing, because a server has background processes for maintenance. */
  async maintain(): Promise<void> {}

  /** Closes the connection. Call this even after an error, so that the server releases the session's locks. */
  async close(): Promise<void> {
    const timer = setTimeout(
      () => this.destroyConnection('the server did not close the connection in time'),
      CLOSE_TIMEOUT_MS,
    );
    try {
      await this.client.end();
    } finally {
      clearTimeout(timer);
    }
  }

  private runStandalone<T>(work: (statements: Transaction) => Promise<T>): Promise<T> {
    return this.isPooled ? this.transaction(work) : work(this.statements);
  }

  private readonly statements: Transaction = {
    query: (sql, parameters = []) => this.runSingleStatement(sql, parameters),
    table: async (sql, parameters = []) => {
      const query = { ...oneStatement(sql, parameters), rowMode: 'array' as const };
      const { fields, rows } = await this.withResponseTimeout(() => this.client.query<(string | null)[]>(query));
      return { columns: fields.map(({ name }) => name), rows };
    },
    script: (sql, timeoutMs) => this.run(sql, timeoutMs),
    write: (writes) => (this.isProxied ? this.writeThroughProxy(writes) : this.writePipelined(writes)),
    queryBounded: (statement) =>
      this.withResponseTimeout(
        () => runOnServer(this.client, statement, () => this.destroyConnection('a statement was cancelled')),
        statement.deadline - performance.now() + this.responseTimeoutMs,
      ),
  };

  private async run(sql: string, timeoutMs?: number): Promise<void> {
    await this.withResponseTimeout(() => this.client.query(sql), timeoutMs);
  }

  private async runSingleStatement(sql: string, parameters: readonly (string | null)[]): Promise<QueryResult> {
    const query = oneStatement(sql, parameters);
    const { rowCount, rows } = await this.withResponseTimeout(() => this.client.query<TextRow>(query));
    return { rows, affected: rowCount ?? 0 };
  }

  private async writePipelined(writes: readonly Write[]): Promise<void> {
    if (writes.length === 0) return;
    const pipeline = new WritePipeline(writes, this.isPooled ? undefined : this.preparedWrites);
    try {
      await this.withResponseTimeout(() => this.client.query(pipeline).done);
    } finally {
      // A failed check takes precedence, because it explains the errors of later writes.
      pipeline.counts.forEach((affected, i) => writes[i]?.check?.(affected));
    }
  }

  /** A proxy follows the state of a COPY, and may not expect rows before the server has asked for them. */
  private async writeThroughProxy(writes: readonly Write[]): Promise<void> {
    const statements: Write[] = [];
    for (const write of writes) {
      if ('sql' in write) {
        statements.push(write);
        continue;
      }
      await this.writePipelined(statements.splice(0));
      const sql = copyStatement(write.table, write.columns, 'STDIN');
      const affected = await this.withResponseTimeout(() => this.copy(sql, write.rows));
      write.check?.(affected);
    }
    await this.writePipelined(statements);
  }

  private copy(sql: string, rows: readonly Buffer[]): Promise<number> {
    const stream = this.client.query(copyFrom(sql));
    return new Promise((resolve, reject) => {
      stream.once('error', reject);
      stream.once('finish', () => resolve(stream.rowCount));
      // Backpressure is ignored: the chunks are already in memory, so waiting for the socket would save nothing.
      for (const piece of rows) stream.write(piece);
      stream.end();
    });
  }

  /** Runs a request with a timeout, and turns a lost or unresponsive connection into a {@link DatabaseLostError}. */
  private async withResponseTimeout<T>(request: () => Promise<T>, timeoutMs = this.responseTimeoutMs): Promise<T> {
    const timer = setTimeout(() => this.destroyConnection(`it has not answered for ${timeoutMs / 1000} s`), timeoutMs);
    try {
      return await request();
    } catch (error) {
      if (error instanceof StatementError) throw error;
      if (error instanceof DatabaseError && !SESSION_ENDING_CODES.test(error.code ?? '')) throw error;
      this.connectionError ??= asError(error);
      throw new DatabaseLostError(`The connection to Postgres is lost: ${errorMessageOf(error)}.`, { cause: error });
    } finally {
      clearTimeout(timer);
    }
  }

  /** Ends the connection at once. Its running statements fail with a {@link DatabaseLostError}. */
  destroyConnection(reason: string): void {
    this.connectionError ??= new Error(reason);
    this.client.connection.stream.destroy(new Error(reason));
  }
}

function setStatements(scope: 'LOCAL' | 'SESSION', settings: Settings): string {
  return Object.entries(settings)
    .map(([name, value]) => `SET ${scope} ${name} = '${value}';`)
    .join(' ');
}

/**
 * Forces the extended protocol, which allows only one statement. Without parameters the driver would use the simple
 * protocol, which runs `SELECT 1; COMMIT; DROP …` as three statements.
 */
function oneStatement(text: string, parameters: readonly (string | null)[]) {
  return { text, values: [...parameters], queryMode: 'extended' };
}
