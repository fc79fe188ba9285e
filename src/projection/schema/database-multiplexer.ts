import { type Database } from '../database';

/**
 * Lets the projectors of all partitions use one database, because the embedded Postgres can be opened only once. This
 * class runs the projectors' statements and transactions one at a time. The first user opens the database, and the last
 * user closes it.
 */
export class DatabaseMultiplexer {
  private userCount = 0;
  private openedDatabase: Database | undefined;
  /** Opening and closing must not overlap, so each of these operations waits for the previous operation. */
  private lastChange: Promise<unknown> = Promise.resolve();

  constructor(private readonly open: () => Promise<Database>) {}

  /** The database, or undefined while it is not open. */
  get current(): Database | undefined {
    return this.openedDatabase;
  }

  /** Returns a connection to the database. The caller must close it exactly once. */
  connect(): Promise<Database> {
    return this.runInOrder(async () => {
      const database = (this.openedDatabase ??= await this.open());
      this.userCount++;
      return {
        persistence: database.persistence,
        isPooled: database.isPooled,
        query: (sql, parameters) => database.query(sql, parameters),
        prepared: (name, sql, parameters) => database.prepared(name, sql, parameters),
        table: (sql, parameters) => database.table(sql, parameters),
        script: (sql, timeoutMs) => database.script(sql, timeoutMs),
        transaction: (work) => database.transaction(work),
        maintain: (schema) => database.maintain(schema),
        close: () => this.release(database),
      };
    });
  }

  private release(database: Database): Promise<void> {
    return this.runInOrder(async () => {
      if (--this.userCount > 0) return;
      this.openedDatabase = undefined;
      await database.close();
    });
  }

  private runInOrder<T>(change: () => Promise<T>): Promise<T> {
    const result = this.lastChange.then(change, change);
    this.lastChange = result;
    return result;
  }
}
