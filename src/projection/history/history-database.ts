/** A history statement. Its text is fixed, so that each session needs to prepare it only once. */
import { type TextRow } from '../database';

export interface HistoryStatement {
  /** The statement's name. It must be unique, because a session identifies its prepared statements by name. */
  readonly name: string;
  readonly sql: string;
  /** Lets concurrent calls of a short statement run as one; see `NumberedSql`. */
  readonly sharedSql?: string;
  /** Whether it returns the columns `cluster_id`, `raft_index` and `log_offset` of the checkpoint. */
  readonly readsCheckpoint?: boolean;
  /** Whether it reads little more than the rows of a page, so that other statements can wait behind it. */
  readonly isShort?: boolean;
}

export interface StatementCall {
  readonly statement: HistoryStatement;
  readonly parameters: readonly (string | null)[];
}

/** Runs statements in order on one connection, in one round trip. */
export type RunStatements = (calls: readonly StatementCall[]) => Promise<(readonly TextRow[])[]>;

/** Adds its checks to each round trip. */
export interface StatementGuard {
  /**
   * Calls `run` once, before it waits for anything.
   * @param session is the same object only for statements that certainly reach the same server process
   */
  run(session: object, calls: readonly StatementCall[], run: RunStatements): ReturnType<RunStatements>;
}

export interface HistoryDatabase {
  /** Maximum number of statements that may run concurrently. */
  readonly maxConcurrency: number;
  /**
   * Runs a statement and returns its rows. Rejects with {@link HistoryNotReadyError} if a retry may succeed soon, and
   * otherwise with the database's error.
   */
  rows(statement: HistoryStatement, parameters: readonly (string | null)[]): Promise<readonly TextRow[]>;
  /**
   * Like `rows`, but for a statement that reads a large part of a table. Such a statement is planned again each time,
   * for its actual parameters.
   */
  scan(sql: string, parameters: readonly (string | null)[]): Promise<readonly TextRow[]>;
  /**
   * Returns a view for one query, whose statements pass through `guard`. Those that it starts together share a round trip.
   * A database in this process has no such view, because it cannot lose rows while it is open.
   */
  guardedBy?(guard: StatementGuard): HistoryDatabase;
  close(): Promise<void>;
}

/** Thrown if the projector has yet to create the database, its schema or the rows that a query needs. */
export class HistoryNotReadyError extends Error {
  override readonly name = 'HistoryNotReadyError';
}

/**
 * SQLSTATEs that mean that the projector has not created the schema yet: undefined_table, undefined_function,
 * invalid_schema_name and undefined_column.
 */
const MISSING_SCHEMA_CODES = new Set(['42P01', '42883', '3F000', '42703']);

/** Converts a missing-schema error to a {@link HistoryNotReadyError}, and returns other errors unchanged. */
export function classifyError(error: unknown): Error {
  if (!(error instanceof Error)) return new Error(String(error));
  if ('code' in error && typeof error.code === 'string' && MISSING_SCHEMA_CODES.has(error.code)) {
    return new HistoryNotReadyError('the schema has not been created or migrated to this version yet', {
      cause: error,
    });
  }
  return error;
}
