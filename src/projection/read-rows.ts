/** Runs a user's statement: a single one that only reads, with limits on rows, size and time. */
import { QUERY_CANCELED } from './bounded-rows';
import { type BoundedTable, type Database, DatabaseBrokenError, type Transaction } from './database';

export interface ReadRequest {
  /** One statement; `$1` … stand for the parameters. */
  readonly sql: string;
  readonly parameters: readonly (string | null)[];
  /** Rows of the answer at most. */
  readonly maxRows: number;
  /** Milliseconds. */
  readonly timeoutMs: number;
}

/** Values as Postgres prints them. */
export interface ReadAnswer extends BoundedTable {
  /** The last record and the last entry of the log that the rows reflect; -1 and 0: none. */
  readonly offset: number;
  readonly index: number;
  /** The last record of each partition of the ledger. */
  readonly offsets: readonly number[];
}

/** `refused`: what was asked for is to blame. `late`: it took too long. `busy`: too many are being answered. */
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

/** An error message of Postgres can quote a value of any length. */
const MAX_MESSAGE_LENGTH = 1_000;
/** Statements that cannot be used with a cursor. Every other one must be a query, or DECLARE refuses it. */
const DIRECT = /^\s*(explain|show)\b/i;
const CURSOR = 'asked';

export function lateRead(timeoutMs: number): ReadRefusedError {
  const message = `The statement did not finish within ${Math.round(timeoutMs)} ms and was cancelled.`;
  return new ReadRefusedError('late', message);
}

export function cancelledRead(): ReadRefusedError {
  return new ReadRefusedError('late', 'The statement was cancelled because its caller no longer waits for it.');
}

interface ReadLimits {
  /** By `performance.now()`. The statement is cancelled then, or when `signal` is aborted. */
  readonly deadline: number;
  readonly signal: AbortSignal;
  readonly isOnServer: boolean;
}

/** @throws ReadRefusedError */
export async function readRows(database: Database, request: ReadRequest, limits: ReadLimits): Promise<ReadAnswer> {
  try {
    await database.transaction(async (transaction) => {
      throw new Answered(await answer(transaction, request, limits));
    });
  } catch (error) {
    if (error instanceof Answered) return error.rows;
    if (error instanceof ReadRefusedError || error instanceof DatabaseBrokenError) throw error;
    if (!(error instanceof Error) || !('code' in error) || typeof error.code !== 'string') throw error;
    if (error.code === QUERY_CANCELED) throw limits.signal.aborted ? cancelledRead() : lateRead(request.timeoutMs);
    throw new ReadRefusedError('refused', error.message.slice(0, MAX_MESSAGE_LENGTH), { cause: error });
  }
  throw new Error('A transaction that throws its answer has returned.');
}

/** Thrown to roll the transaction back, so that nothing that the statement has set outlives it. */
class Answered extends Error {
  constructor(readonly rows: ReadAnswer) {
    super('answered');
  }
}

async function answer(
  transaction: Transaction,
  { sql, parameters, maxRows, timeoutMs }: ReadRequest,
  { deadline, signal, isOnServer }: ReadLimits,
): Promise<ReadAnswer> {
  // One snapshot, so that the checkpoint belongs to the rows.
  await transaction.query('SET TRANSACTION ISOLATION LEVEL REPEATABLE READ READ ONLY');
  // A server ends the statement by itself if this process dies. The embedded Postgres has no timers.
  if (isOnServer) await transaction.query(`SET LOCAL statement_timeout = ${Math.max(1, Math.ceil(timeoutMs))}`);
  await transaction.query('SET LOCAL search_path = ledger, pg_catalog');
  const place = await placeOf(transaction);
  if (signal.aborted) throw cancelledRead();
  if (performance.now() >= deadline) throw lateRead(timeoutMs);
  const cursor = DIRECT.test(sql) ? undefined : CURSOR;
  const text = cursor === undefined ? sql : `DECLARE ${cursor} NO SCROLL CURSOR FOR ${sql}`;
  return { ...(await transaction.bounded({ sql: text, parameters, cursor, maxRows, deadline, signal })), ...place };
}

async function placeOf(transaction: Transaction): Promise<Pick<ReadAnswer, 'offset' | 'index' | 'offsets'>> {
  const { rows } = await transaction.query(`SELECT to_regclass('ledger.checkpoint')::text AS there`);
  if (typeof rows[0]?.['there'] !== 'string') {
    throw new ReadRefusedError('unavailable', 'The tables of the projection are not there yet; try again soon.');
  }
  const { rows: places } = await transaction.query(
    'SELECT log_offset, raft_index FROM ledger.checkpoint ORDER BY partition',
  );
  const offsets = places.map((place) => Number(place['log_offset']));
  return { offset: offsets[0] ?? -1, index: Number(places[0]?.['raft_index'] ?? 0), offsets };
}
