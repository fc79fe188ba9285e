import { type Database } from './database';
import { yieldToEventLoop } from '../platform/waiting';
import { PostgresPool } from './postgres-pool';
import { readCancelledError, type ReadResult, ReadRefusedError, type ReadRequest, readRows } from './read-rows';

/** Maximum number of connections for reads, in addition to the projector's own. */
const MAX_CONNECTIONS = 4;
/** Maximum number of reads that may wait for a free slot. */
const MAX_WAITING = 64;
const NEVER_ABORTED = new AbortController().signal;

/** Runs users' statements, a bounded number at a time. */
export interface ReadService {
  /** @param signal cancels the statement */
  read(request: ReadRequest, signal?: AbortSignal): Promise<ReadResult>;
  close(): Promise<void>;
}

/** Runs reads on a Postgres server, over separate connections so that they do not block the projector. */
export class ServerReadService implements ReadService {
  private readonly pool: PostgresPool;
  private readonly queue = new ReadQueue(MAX_CONNECTIONS);

  constructor(url: string) {
    this.pool = new PostgresPool(url, { name: 'ledger-node reader' });
  }

  read(request: ReadRequest, signal: AbortSignal = NEVER_ABORTED): Promise<ReadResult> {
    const limits = { deadline: performance.now() + request.timeoutMs, signal, isOnServer: true };
    return this.queue.run(signal, () => this.pool.use((database) => readRows(database, request, limits)));
  }

  close(): Promise<void> {
    return this.pool.close();
  }
}

/** Runs reads in the embedded database, alternating with the projector. */
export class EmbeddedReadService implements ReadService {
  private readonly queue = new ReadQueue(1);

  /** @param currentDatabase returns the database, or undefined while it is not open */
  constructor(private readonly currentDatabase: () => Database | undefined) {}

  read(request: ReadRequest, signal: AbortSignal = NEVER_ABORTED): Promise<ReadResult> {
    const limits = { deadline: performance.now() + request.timeoutMs, signal, isOnServer: false };
    return this.queue.run(signal, async () => {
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
class ReadQueue {
  private readonly waiting = new Set<() => void>();
  private running = 0;

  constructor(private readonly maxRunning: number) {}

  async run(signal: AbortSignal, read: () => Promise<ReadResult>): Promise<ReadResult> {
    if (signal.aborted) throw readCancelledError();
    if (this.running < this.maxRunning) this.running++;
    else await this.wait(signal);
    try {
      return await read();
    } finally {
      const [next] = this.waiting;
      // The next read inherits this read's slot, so the count does not change.
      if (next) next();
      else this.running--;
    }
  }

  private wait(signal: AbortSignal): Promise<void> {
    if (this.waiting.size >= MAX_WAITING) {
      throw new ReadRefusedError(
        'busy',
        `${MAX_WAITING} reads of the projection are waiting already; try again later.`,
      );
    }
    return new Promise((resolve, reject) => {
      const leave = (): void => {
        this.waiting.delete(leave);
        signal.removeEventListener('abort', leave);
        if (signal.aborted) reject(readCancelledError());
        else resolve();
      };
      this.waiting.add(leave);
      signal.addEventListener('abort', leave);
    });
  }
}
