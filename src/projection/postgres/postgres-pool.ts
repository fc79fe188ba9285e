import { DatabaseLostError } from '../database';
import { PostgresDatabase, type PostgresOptions } from './postgres-database';

/** How long an idle connection is kept open. */
const IDLE_TIMEOUT_MS = 30_000;

interface IdleConnection {
  readonly database: PostgresDatabase;
  readonly expiry: NodeJS.Timeout;
}

/**
 * A pool of connections for reads. The pool does not limit how many connections are in use, so callers must enforce a
 * limit.
 */
export class PostgresPool {
  private readonly idleConnections: IdleConnection[] = [];
  private isClosed = false;

  constructor(
    private readonly url: string,
    private readonly options: PostgresOptions,
  ) {}

  /**
   * Runs `read` on a connection from the pool.
   * @param read must be read-only, because `read` is retried if a pooled connection turns out to be dead
   */
  async use<T>(read: (database: PostgresDatabase) => Promise<T>): Promise<T> {
    const pooled = this.take();
    if (pooled) {
      try {
        return await this.useOnce(pooled, read);
      } catch (error) {
        if (!(error instanceof DatabaseLostError)) throw error;
        // The server has probably restarted, so the other idle connections are dead as well.
        await this.closeIdle();
      }
    }
    return this.useOnce(await PostgresDatabase.connect(this.url, this.options), read);
  }

  async close(): Promise<void> {
    this.isClosed = true;
    await this.closeIdle();
  }

  private async closeIdle(): Promise<void> {
    for (let pooled = this.take(); pooled; pooled = this.take()) await pooled.close();
  }

  private take(): PostgresDatabase | undefined {
    const pooled = this.idleConnections.pop();
    clearTimeout(pooled?.expiry);
    return pooled?.database;
  }

  private async useOnce<T>(database: PostgresDatabase, read: (database: PostgresDatabase) => Promise<T>): Promise<T> {
    try {
      return await read(database);
    } finally {
      if (database.isLost || this.isClosed) await database.close();
      else this.release(database);
    }
  }

  private release(database: PostgresDatabase): void {
    const expiry = setTimeout(() => {
      this.idleConnections.splice(this.idleConnections.indexOf(pooled), 1);
      void database.close();
    }, IDLE_TIMEOUT_MS);
    expiry.unref();
    const pooled = { database, expiry };
    this.idleConnections.push(pooled);
  }
}
