import { type Database } from './database';
import { turn } from './pause';
import { PostgresPool } from './postgres-pool';
import { cancelledRead, type ReadAnswer, ReadRefusedError, type ReadRequest, readRows } from './read-rows';

/** Connections for reads, beside the projector's own. */
const MAX_CONNECTIONS = 4;
/** Reads that may wait for their turn. */
const MAX_WAITING = 64;
const NEVER_ABORTED = new AbortController().signal;

/** Runs users' statements, a bounded number at a time. */
export interface ReadingDesk {
  /** @param signal cancels the statement */
  read(request: ReadRequest, signal?: AbortSignal): Promise<ReadAnswer>;
  close(): Promise<void>;
}

/** On a server, over connections of its own, so that the projector isn't disturbed. */
export class ServerDesk implements ReadingDesk {
  private readonly pool: PostgresPool;
  private readonly queue = new ReadQueue(MAX_CONNECTIONS);

  constructor(url: string) {
    this.pool = new PostgresPool(url, { name: 'ledger-node reader' });
  }

  read(request: ReadRequest, signal: AbortSignal = NEVER_ABORTED): Promise<ReadAnswer> {
    const limits = { deadline: performance.now() + request.timeoutMs, signal, isOnServer: true };
    return this.queue.run(signal, () => this.pool.use((database) => readRows(database, request, limits)));
  }

  close(): Promise<void> {
    return this.pool.close();
  }
}

/** In the embedded database, which reads and the projector use in turns. */
export class EmbeddedDesk implements ReadingDesk {
  private readonly queue = new ReadQueue(1);

  /** @param current the database while it is open */
  constructor(private readonly current: () => Database | undefined) {}

  read(request: ReadRequest, signal: AbortSignal = NEVER_ABORTED): Promise<ReadAnswer> {
    const limits = { deadline: performance.now() + request.timeoutMs, signal, isOnServer: false };
    return this.queue.run(signal, async () => {
      // Batches and questions about history that arrived during the previous statement go first.
      await turn();
      const database = this.current();
      if (database) return readRows(database, request, limits);
      throw new ReadRefusedError('unavailable', 'The embedded Postgres is not open yet; try again soon.');
    });
  }

  /** The projector closes it. */
  async close(): Promise<void> {}
}

/** Limits how many reads run at once. A cancelled read leaves the queue. */
class ReadQueue {
  private readonly waiting = new Set<() => void>();
  private running = 0;

  constructor(private readonly maxRunning: number) {}

  async run(signal: AbortSignal, read: () => Promise<ReadAnswer>): Promise<ReadAnswer> {
    if (signal.aborted) throw cancelledRead();
    if (this.running < this.maxRunning) this.running++;
    else await this.wait(signal);
    try {
      return await read();
    } finally {
      const [next] = this.waiting;
      // The next one takes this one's place, so the count stays.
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
        if (signal.aborted) reject(cancelledRead());
        else resolve();
      };
      this.waiting.add(leave);
      signal.addEventListener('abort', leave);
    });
  }
}
