import { DatabaseLostError } from './database';
import { PostgresDatabase, type PostgresOptions } from './postgres-database';

/** How long an idle connection is kept open. */
const KEPT_IDLE = 30_000;

interface IdleConnection {
  readonly database: PostgresDatabase;
  readonly expiry: NodeJS.Timeout;
}

/** A pool of connections for reads. It does not limit how many are in use; callers must do that. */
export class PostgresPool {
  private readonly idle: IdleConnection[] = [];
  private isClosed = false;

  constructor(
    private readonly url: string,
    private readonly options: PostgresOptions,
  ) {}

  /** @param read must be read-only, because it is retried if a pooled connection turns out to be dead */
  async use<T>(read: (database: PostgresDatabase) => Promise<T>): Promise<T> {
    const kept = this.take();
    if (kept) {
      try {
        return await this.useOnce(kept, read);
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
    for (let kept = this.take(); kept; kept = this.take()) await kept.close();
  }

  private take(): PostgresDatabase | undefined {
    const kept = this.idle.pop();
    clearTimeout(kept?.expiry);
    return kept?.database;
  }

  private async useOnce<T>(database: PostgresDatabase, read: (database: PostgresDatabase) => Promise<T>): Promise<T> {
    try {
      return await read(database);
    } finally {
      if (database.isLost || this.isClosed) await database.close();
      else this.keep(database);
    }
  }

  private keep(database: PostgresDatabase): void {
    const expiry = setTimeout(() => {
      this.idle.splice(this.idle.indexOf(kept), 1);
      void database.close();
    }, KEPT_IDLE);
    expiry.unref();
    const kept = { database, expiry };
    this.idle.push(kept);
  }
}
