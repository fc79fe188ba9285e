/** Runs a single read-only user statement, with limits on rows, size and time. */
import { QUERY_CANCELED_CODE } from './bounded-rows';
import { type BoundedTable, type Database, DatabaseBrokenError, type Transaction } from './database';
import { setStatementZone } from './statement-zone';

export interface ReadRequest {
  /** A single statement, with `$1`, `$2` and so on as placeholders for the parameters. */
  readonly sql: string;
  readonly parameters: readonly (string | null)[];
  /** Maximum number of rows to return. */
  readonly maxRows: number;
  /** The statement's time zone, as Postgres names it. */
  readonly timeZone?: string | undefined;
  /** Lets row security filter the result, as a user expects. The node's own statements fail instead. */
  readonly isUserStatement?: boolean | undefined;
  /** The statement is cancelled after this time. */
  readonly timeoutMs: number;
  /** The Raft index that the rows of each listed partition must have reached. */
  readonly positions?: readonly { readonly group: number; readonly index: number }[] | undefined;
}

/** The result of a read. Values are text as Postgres prints them. */
export interface ReadResult extends BoundedTable {
  /**
   * `offset` is the last projected offset, or -1 if there is none. `index` is the last projected entry, or 0 if there
   * is none.
   */
  readonly offset: number;
  readonly index: number;
  /** The last projected offset of each ledger partition. */
  readonly offsets: readonly number[];
}

/**
 * `refused`: the statement is invalid or not allowed. `late`: it timed out or was cancelled. `busy`: too many reads are
 * waiting. `unavailable`: the projection cannot be read at the moment.
 */
export type ReadFailure = 'refused' | 'late' | 'busy' | 'unavailable';

export class ReadRefusedError extends Error {
  override readonly name = 'ReadRefusedError';

  constructor(
    readonly reason: ReadFailure,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

/**
 * Maximum length of an error message. Longer messages are truncated, because a Postgres error can quote a value of any
 * length.
 */
const MAX_MESSAGE_LENGTH = 1_000;
/**
 * Statements that cannot run through a cursor. All other statements run through DECLARE, which rejects anything that is
 * not a query.
 */
const NON_CURSOR_STATEMENT = /^\s*(explain|show)\b/i;
const CURSOR_NAME = 'asked';

export function readTimeoutError(timeoutMs: number): ReadRefusedError {
  const message = `The statement did not finish within ${Math.round(timeoutMs)} ms and was cancelled.`;
  return new ReadRefusedError('late', message);
}

export function readCancelledError(): ReadRefusedError {
  return new ReadRefusedError('late', 'The statement was cancelled because its caller no longer waits for it.');
}

export interface ReadLimits {
  /**
   * The time, on the `performance.now()` clock, at which the statement is cancelled. Aborting `signal` also cancels the
   * statement.
   */
  readonly deadline: number;
  readonly signal: AbortSignal;
  readonly isOnServer: boolean;
}

/**
 * Runs a read-only statement and returns its rows together with the checkpoint that the rows reflect.
 * @throws ReadRefusedError
 */
export async function readRows(database: Database, request: ReadRequest, limits: ReadLimits): Promise<ReadResult> {
  try {
    await database.transaction(async (transaction) => {
      throw new RollbackWithResult(await executeRead(transaction, request, limits));
    });
  } catch (error) {
    if (error instanceof RollbackWithResult) return error.rows;
    if (error instanceof ReadRefusedError || error instanceof DatabaseBrokenError) throw error;
    if (!(error instanceof Error) || !('code' in error) || typeof error.code !== 'string') throw error;
    if (error.code === QUERY_CANCELED_CODE)
      throw limits.signal.aborted ? readCancelledError() : readTimeoutError(request.timeoutMs);
    throw new ReadRefusedError('refused', error.message.slice(0, MAX_MESSAGE_LENGTH), { cause: error });
  }
  throw new Error('The read transaction committed, but it should always roll back.');
}

/**
 * Carries the result out of the transaction. Throwing this error rolls back any settings that the statement has
 * changed.
 */
class RollbackWithResult extends Error {
  constructor(readonly rows: ReadResult) {
    super('answered');
  }
}

/** Undoes the settings of the connection that would change the meaning of a user's statement. */
const USER_SETTINGS_SQL = `SET LOCAL row_security = on;
  SET LOCAL standard_conforming_strings TO DEFAULT; SET LOCAL array_nulls TO DEFAULT`;

/**
 * The node's own statements look up many rows by key. With missing or skewed statistics, the planner would scan a table
 * or an index for each of them, and a server would spend longer on compiling a statement than on running it.
 */
const OWN_SETTINGS_SQL = 'SET LOCAL enable_seqscan = off; SET LOCAL enable_bitmapscan = off; SET LOCAL jit = off';

async function executeRead(
  transaction: Transaction,
  { sql, parameters, maxRows, timeoutMs, positions, timeZone, isUserStatement }: ReadRequest,
  { deadline, signal, isOnServer }: ReadLimits,
): Promise<ReadResult> {
  // Use a single snapshot, so that the reported checkpoint matches the rows.
  await transaction.query('SET TRANSACTION ISOLATION LEVEL REPEATABLE READ READ ONLY');
  // With this timeout a server stops the statement even if this process dies. The embedded Postgres has no timers.
  if (isOnServer) await transaction.query(`SET LOCAL statement_timeout = ${Math.max(1, Math.ceil(timeoutMs))}`);
  await transaction.query('SET LOCAL search_path = ledger, pg_catalog');
  const checkpoint = await readCheckpoints(transaction, positions);
  if (isUserStatement && isOnServer) await transaction.script(USER_SETTINGS_SQL);
  const problem = isUserStatement && (await setStatementZone(transaction, { sql, parameters, timeZone }));
  if (problem) throw new ReadRefusedError('refused', problem);
  if (!isUserStatement) await transaction.script(OWN_SETTINGS_SQL);
  if (signal.aborted) throw readCancelledError();
  if (performance.now() >= deadline) throw readTimeoutError(timeoutMs);
  const cursor = NON_CURSOR_STATEMENT.test(sql) ? undefined : CURSOR_NAME;
  const text = cursor === undefined ? sql : `DECLARE ${cursor} NO SCROLL CURSOR FOR ${sql}`;
  return {
    ...(await transaction.queryBounded({ sql: text, parameters, cursor, maxRows, deadline, signal })),
    ...checkpoint,
  };
}

async function readCheckpoints(
  transaction: Transaction,
  required: ReadRequest['positions'] = [],
): Promise<Pick<ReadResult, 'offset' | 'index' | 'offsets'>> {
  const { rows } = await transaction.query(`SELECT to_regclass('ledger.checkpoint')::text AS there`);
  if (typeof rows[0]?.['there'] !== 'string') {
    throw new ReadRefusedError('unavailable', 'The tables of the projection are not there yet; try again soon.');
  }
  const { rows: checkpoints } = await transaction.query(
    'SELECT partition, log_offset, raft_index FROM ledger.checkpoint ORDER BY partition',
  );
  const indexes = new Map(checkpoints.map((row) => [Number(row['partition']), Number(row['raft_index'])]));
  if (required.some(({ group, index }) => (indexes.get(group) ?? 0) < index)) {
    throw new ReadRefusedError(
      'unavailable',
      'The database has lost rows, which are being written again; try again soon.',
    );
  }
  const offsets = checkpoints.map((checkpoint) => Number(checkpoint['log_offset']));
  return { offset: offsets[0] ?? -1, index: Number(checkpoints[0]?.['raft_index'] ?? 0), offsets };
}
