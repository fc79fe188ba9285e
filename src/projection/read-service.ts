import { type Database } from './database';
import { yieldToEventLoop } from '../platform/waiting';
import { type PostgresDatabase } from './postgres/postgres-database';
import { NoFreeConnectionError, PostgresPool, type ReadKind } from './postgres/postgres-pool';
import {
  readCancelledError,
  type ReadLimits,
  type ReadResult,
  ReadRefusedError,
  type ReadRequest,
  readRows,
} from './read-rows';
import { SlotQueue } from '../platform/slot-queue';

/** Maximum number of statements that run on a server at once. */
const MAX_RUNNING = 4;
const USER_STATEMENTS: ReadKind = { name: 'ledger-node reader', isSlow: true };
/** Maximum number of reads that may wait for a free slot. */
const MAX_WAITING = 64;
const NEVER_ABORTED = new AbortController().signal;

/** Runs users' statements, a bounded number at a time. */
export interface ReadService {
  /** @param signal cancels the statement */
  read(request: ReadRequest, signal?: AbortSignal): Promise<ReadResult>;
  close(): Promise<void>;
}

/** Runs reads on a Postgres server. The reads use their own connections, so that they do not block the projector. */
export class ServerReadService implements ReadService {
  private readonly pool: PostgresPool;
  private readonly enqueue = createReadQueue(MAX_RUNNING);

  /** @param server the node's pool, or the URL for a pool of its own */
  constructor(server: PostgresPool | string) {
    this.pool = typeof server === 'string' ? new PostgresPool(server) : server;
  }

  async read(request: ReadRequest, signal: AbortSignal = NEVER_ABORTED): Promise<ReadResult> {
    const limits = { deadline: performance.now() + request.timeoutMs, signal, isOnServer: true };
    const wait = new AbortController();
    const endWait = (): void => wait.abort();
    const timer = setTimeout(endWait, request.timeoutMs);
    signal.addEventListener('abort', endWait);
    try {
      return await this.enqueue(signal, () =>
        this.pool.use(USER_STATEMENTS, (database) => readAndUnlock(database, request, limits), wait.signal),
      );
    } catch (error) {
      if (!(error instanceof NoFreeConnectionError)) throw error;
      throw signal.aborted ? readCancelledError() : new ReadRefusedError('late', error.message, { cause: error });
    } finally {
      clearTimeout(timer);
      signal.removeEventListener('abort', endWait);
    }
  }

  close(): Promise<void> {
    return this.pool.close();
  }
}

/** Runs reads in the embedded database. Reads take turns with the projector. */
export class EmbeddedReadService implements ReadService {
  private readonly enqueue = createReadQueue(1);

  /** @param currentDatabase returns the database, or undefined while it is not open */
  constructor(private readonly currentDatabase: () => Database | undefined) {}

  read(request: ReadRequest, signal: AbortSignal = NEVER_ABORTED): Promise<ReadResult> {
    const limits = { deadline: performance.now() + request.timeoutMs, signal, isOnServer: false };
    return this.enqueue(signal, async () => {
      // Yield first, so that batches and history queries that arrived during the previous statement take priority.
      await yieldToEventLoop();
      const database = this.currentDatabase();
      if (database) return readRows(database, request, limits);
      throw new ReadRefusedError('unavailable', 'The embedded Postgres is not open yet; try again soon.');
    });
  }

  /** Does nothing, because the projector owns the database and closes it. */
  async close(): Promise<void> {}
}

/** Limits how many reads run at once. A cancelled read leaves the queue. */
function createReadQueue(
  maxRunning: number,
): (signal: AbortSignal, read: () => Promise<ReadResult>) => Promise<ReadResult> {
  const message = `${MAX_WAITING} reads of the projection are waiting already; try again later.`;
  const queueFullError = (): Error => new ReadRefusedError('busy', message);
  const slots = new SlotQueue({
    maxRunning,
    maxRunningPerCaller: maxRunning,
    maxWaiting: MAX_WAITING,
    queueFull: queueFullError,
    abandoned: readCancelledError,
  });
  return (signal, read) => (signal.aborted ? Promise.reject(readCancelledError()) : slots.run(() => signal, read));
}

/** A rollback does not release the advisory locks of a session, which would stay on the shared connection. */
async function readAndUnlock(
  database: PostgresDatabase,
  request: ReadRequest,
  limits: ReadLimits,
): Promise<ReadResult> {
  try {
    return await readRows(database, request, limits);
  } finally {
    // Behind a pooler, the next statement may run in the session of another program.
    if (request.isUserStatement && !database.isPooled && !database.isLost)
      await database.query('SELECT pg_advisory_unlock_all()');
  }
}
