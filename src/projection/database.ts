/**
 * What the projection needs of a Postgres, be it a server or one that is embedded in this process. All values are text
 * as Postgres prints them, so that a number of 38 digits never becomes a float.
 */

/** One row, column name to what Postgres prints for its value; NULL is null. */
export type TextRow = Record<string, string | null>;

export interface QueryResult {
  readonly rows: TextRow[];
  /** Rows that the statement returned or changed. */
  readonly affected: number;
}

/** A result by position, since two columns may have the same name. */
export interface TableResult {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly (string | null)[])[];
}

/** A statement that a user wrote. It may run for ever and return any amount of data. */
export interface BoundedStatement {
  readonly sql: string;
  readonly parameters: readonly (string | null)[];
  /** The cursor that the statement declares, if the rows come from one. */
  readonly cursor: string | undefined;
  readonly maxRows: number;
  /** By `performance.now()`. */
  readonly deadline: number;
  readonly signal: AbortSignal;
}

export interface BoundedTable extends TableResult {
  /** Whether the limits cut off some rows. */
  readonly isCut: boolean;
}

export interface Queries {
  /** One statement; `$1` … stand for the parameters, as text. Rejects with the database's own message. */
  query(sql: string, parameters?: readonly (string | null)[]): Promise<QueryResult>;
  /** Like `query`, with the values of each row by position. */
  table(sql: string, parameters?: readonly (string | null)[]): Promise<TableResult>;
  /**
   * Several statements without parameters, in order.
   * @param patience milliseconds that each may take, if more than usual
   */
  script(sql: string, patience?: number): Promise<void>;
}

export interface Transaction extends Queries {
  /**
   * COPY … FROM in Postgres' binary format.
   * @param rows the bytes of a whole binary copy, header and trailer included, in pieces ({@link CopyRows})
   * @returns how many rows were written
   */
  copy(table: string, columns: readonly string[], rows: readonly Buffer[]): Promise<number>;
  /**
   * Returns the first rows of a statement. At its deadline or signal the statement is cancelled and rejects with
   * SQLSTATE 57014. The transaction must be rolled back afterwards.
   */
  bounded(statement: BoundedStatement): Promise<BoundedTable>;
}

/** A connection that one caller has to itself. */
export interface Database extends Queries {
  /**
   * `UNLOGGED`: after a crash everything is written again from the ledger's log, so the tables need no write-ahead log.
   */
  readonly persistence: 'LOGGED' | 'UNLOGGED';
  /**
   * Each transaction may run in another session, so nothing that belongs to a session (settings, locks) outlives it.
   */
  readonly isPooled: boolean;
  /** Commits when `work` resolves, rolls back when it rejects. One at a time. */
  transaction<T>(work: (transaction: Transaction) => Promise<T>): Promise<T>;
  /** Vacuums and the like, for a database without background processes. Called now and then between transactions. */
  maintain(): Promise<void>;
  close(): Promise<void>;
}

/**
 * Milliseconds for a statement that goes over all rows, or over a part of them: to make an index, to change a table.
 */
export const PATIENCE_WITH_ROWS = 24 * 3600 * 1000;

/** Where the rows go. */
export type ProjectionTarget =
  | { readonly kind: 'postgres'; readonly url: string }
  /** `dir`: a folder of the projection's own; whatever is in it may be deleted and made again from the log. */
  | { readonly kind: 'embedded'; readonly dir: string };

/** The embedded database has crashed. Its memory is not to be trusted, so only a new process can go on. */
export class DatabaseBrokenError extends Error {
  override readonly name = 'DatabaseBrokenError';
}

/** The server can't be reached or doesn't answer. What was not committed is lost. */
export class DatabaseLostError extends Error {
  override readonly name = 'DatabaseLostError';
}

export function copyStatement(table: string, columns: readonly string[], from: string): string {
  return `COPY ${table} (${columns.join(', ')}) FROM ${from} WITH (FORMAT binary)`;
}
