/**
 * The interface that the projection needs from Postgres. Postgres may be a server or may be embedded in this process.
 * All values are text as Postgres prints them, so that a 38-digit number is never converted to a float.
 */

/** One row, as a map from column name to the value's text. SQL NULL is null. */
export type TextRow = Record<string, string | null>;

export interface QueryResult {
  readonly rows: TextRow[];
  /** Number of rows that the statement returned or changed. */
  readonly affected: number;
}

/** A result whose values are accessed by position, since two columns may have the same name. */
export interface TableResult {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly (string | null)[])[];
}

/**
 * A user-written statement with its limits. Without the limits, the statement could run forever and return any amount
 * of data.
 */
export interface BoundedStatement {
  readonly sql: string;
  readonly parameters: readonly (string | null)[];
  /** The cursor that the statement declares, if the rows come from a cursor. */
  readonly cursor: string | undefined;
  readonly maxRows: number;
  /** The time at which the statement is cancelled, on the `performance.now()` clock. */
  readonly deadline: number;
  readonly signal: AbortSignal;
}

export interface BoundedTable extends TableResult {
  /** True if the limits truncated the result. */
  readonly isTruncated: boolean;
}

export interface Queries {
  /** Runs one statement with text parameters `$1`, `$2` and so on. Rejects with the database's own error. */
  query(sql: string, parameters?: readonly (string | null)[]): Promise<QueryResult>;
  /** Like `query`, but returns each row as an array. */
  table(sql: string, parameters?: readonly (string | null)[]): Promise<TableResult>;
  /**
   * Runs several statements without parameters, in order.
   * @param timeoutMs overrides the default timeout, for slow statements
   */
  script(sql: string, timeoutMs?: number): Promise<void>;
}

interface CheckedWrite {
  /** Throws if the write has changed the wrong number of rows. */
  readonly check?: (affected: number) => void;
}

/** A statement that returns no rows. */
export interface StatementWrite extends CheckedWrite {
  readonly sql: string;
  readonly parameters: readonly string[];
  /** Whether the session keeps the statement and its plan. Set this only for a fixed text. */
  readonly isPrepared?: boolean;
}

/** COPY … FROM in Postgres' binary format. */
export interface CopyWrite extends CheckedWrite {
  readonly table: string;
  readonly columns: readonly string[];
  /** The chunks of a complete binary copy, including header and trailer ({@link CopyRows}). */
  readonly rows: readonly Buffer[];
}

export type Write = StatementWrite | CopyWrite;

export interface Transaction extends Queries {
  /**
   * Runs the writes in order, in as few round trips as possible. Rejects with the first error of a write or a check.
   * Later writes may have run by then, so the transaction must be rolled back.
   */
  write(writes: readonly Write[]): Promise<void>;
  /**
   * Returns the first rows of a statement. When the statement's deadline passes or its signal is aborted, the statement
   * is cancelled and rejects with SQLSTATE 57014. The caller must roll the transaction back afterwards.
   */
  queryBounded(statement: BoundedStatement): Promise<BoundedTable>;
}

/** A connection for the exclusive use of one caller. */
export interface Database extends Queries {
  /** `UNLOGGED` if the tables need no write-ahead log, because after a crash they return to a checkpoint. */
  readonly persistence: 'LOGGED' | 'UNLOGGED';
  /**
   * True behind a connection pooler. Each transaction may then run in a different session, so session state (settings,
   * locks) cannot be relied on between transactions.
   */
  readonly isPooled: boolean;
  /** Like `query`, for a SELECT whose plan is worth keeping. Each text needs a name of its own. */
  prepared(name: string, sql: string, parameters: readonly (string | null)[]): Promise<QueryResult>;
  /**
   * Runs `work` in a transaction. Commits if `work` resolves, and rolls back if `work` rejects. Only one transaction
   * may run at a time.
   */
  transaction<T>(work: (transaction: Transaction) => Promise<T>): Promise<T>;
  /**
   * Runs VACUUM and similar tasks if the database has no background processes. Called periodically between
   * transactions.
   * @param schema the schema that has been written to; `ledger` by default
   */
  maintain(schema?: string): Promise<void>;
  close(): Promise<void>;
}

/**
 * Settings for history statements. Planning has to consider every part of the transfers table, so each statement is
 * planned only once. Executing the plan opens only the parts that can contain the parameter values. Sequential and
 * bitmap scans are disabled because the planner prefers those scans on new tables, which have no statistics yet.
 */
export const PLAN_ONCE_SETTINGS = {
  plan_cache_mode: 'force_generic_plan',
  enable_seqscan: 'off',
  enable_bitmapscan: 'off',
  jit: 'off',
} as const;

/** Timeout for a statement that scans a whole table or table part, such as creating an index or altering a table. */
export const FULL_SCAN_TIMEOUT_MS = 24 * 3600 * 1000;

/** The folder of the embedded Postgres in a data directory. */
export const PROJECTION_FOLDER = 'projection';

/** The database that the projection is written to. */
export type ProjectionTarget =
  | { readonly kind: 'postgres'; readonly url: string }
  /** The embedded Postgres. `dir` is reserved for the projection. */
  | { readonly kind: 'embedded'; readonly dir: string };

/** Thrown if the embedded database has crashed. Its memory may be corrupt, so the process must be restarted. */
export class DatabaseBrokenError extends Error {
  override readonly name = 'DatabaseBrokenError';
}

/** Thrown if the files of the embedded database cannot be opened, and another attempt would fail in the same way. */
export class DamagedDatabaseError extends Error {
  override readonly name = 'DamagedDatabaseError';

  constructor(dir: string, problem: string, options?: ErrorOptions) {
    super(`The embedded Postgres in ${dir} is damaged: ${problem}`, options);
  }
}

/** Thrown if the server is unreachable or not responding. Uncommitted work is lost. */
export class DatabaseLostError extends Error {
  override readonly name: string = 'DatabaseLostError';
}

/** Ends the message of a {@link DatabaseFullError}. The server's own words depend on its language. */
export const DATABASE_FULL_HINT = "Lower the nodes' --database-connections, or raise the server's limit.";

/** Thrown if the server, the database or the role allows no further connection. */
export class DatabaseFullError extends DatabaseLostError {
  override readonly name = 'DatabaseFullError';

  constructor(message: string) {
    super(`${message} ${DATABASE_FULL_HINT}`);
  }
}

/** Returns the row count of a command tag, such as `UPDATE 3`, or 0 if the tag has none. */
export function affectedRowsOf(tag: string): number {
  return Number(/\d+$/.exec(tag)?.[0] ?? 0);
}

export function copyStatement(table: string, columns: readonly string[], from: string): string {
  return `COPY ${table} (${columns.join(', ')}) FROM ${from} WITH (FORMAT binary)`;
}

const LOCK_NOT_AVAILABLE_CODE = '55P03';
/** Later readers queue behind a statement that waits for an exclusive lock. */
const LOCK_TIMEOUT_MS = 100;

/** Runs a change that can be left for later. Returns false, having changed nothing, if a query is using its objects. */
export async function unlessInUse(
  database: Database,
  change: (transaction: Transaction) => Promise<void>,
): Promise<boolean> {
  try {
    await database.transaction(async (transaction) => {
      await transaction.script(`SET LOCAL lock_timeout = ${LOCK_TIMEOUT_MS}`);
      await change(transaction);
    });
    return true;
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === LOCK_NOT_AVAILABLE_CODE) return false;
    throw error;
  }
}
