import { type Database, type QueryResult, type TextRow } from '../database';
import { classifyError, type HistoryDatabase, HistoryNotReadyError, type HistoryStatement } from './history-database';

/**
 * Runs history queries on the embedded database that the projector has open in this process. Statements run one at a
 * time, so the projector never waits for more than one statement.
 */
export class EmbeddedHistory implements HistoryDatabase {
  readonly maxConcurrency = 1;
  private database: Database | undefined;

  /** Sets the database to query. Call this each time the projector opens its database. */
  use(database: Database): void {
    this.database = database;
  }

  rows({ name, sql }: HistoryStatement, parameters: readonly (string | null)[]): Promise<readonly TextRow[]> {
    return this.run((database) => database.prepared(name, sql, parameters));
  }

  scan(sql: string, parameters: readonly (string | null)[]): Promise<readonly TextRow[]> {
    return this.run((database) => database.query(sql, parameters));
  }

  private async run(statement: (database: Database) => Promise<QueryResult>): Promise<readonly TextRow[]> {
    const { database } = this;
    if (!database) throw new HistoryNotReadyError('the database is being opened');
    try {
      return (await statement(database)).rows;
    } catch (error) {
      const failure = classifyError(error);
      // An error without an SQLSTATE means that the database itself has failed. The projector will reopen the database.
      if (failure instanceof HistoryNotReadyError || 'code' in failure) throw failure;
      if (this.database === database) this.database = undefined;
      throw new HistoryNotReadyError(`the database is being opened again: ${failure.message}`, { cause: failure });
    }
  }

  /** Only drops the reference: the projector owns the database and closes it. */
  async close(): Promise<void> {
    this.database = undefined;
  }
}
