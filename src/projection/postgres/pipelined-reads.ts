/**
 * Sends a short read on a connection that is still answering others. Postgres then runs them one after another in one
 * process, which takes less processor time than waking a process for each. Every read keeps its own statements and its
 * own transaction, and is sent at once.
 */
import { DatabaseError } from 'pg';
import { DatabaseLostError } from '../database';
import { type PostgresDatabase } from './postgres-database';
import { type PostgresPool, type ReadKind } from './postgres-pool';

const MAX_IN_FLIGHT = 16;
/** A connection returns to the pool after this many reads, because other kinds of reads may be waiting for it. */
const MAX_READS = 256;
/** A connection that has not answered for this long is waiting for its disk or a lock, so new reads take another one. */
const MAX_SILENCE_MS = 20;
/** A read gets this SQLSTATE if an earlier read in the pipeline failed to prepare their statement. */
const UNKNOWN_STATEMENT = '26000';

/** A connection of the pool, which is kept until its last read has ended. */
class Pipeline {
  readonly database: Promise<PostgresDatabase>;
  private inFlight = 0;
  private readCount = 0;
  private answeredAt: number;
  private readonly released = Promise.withResolvers<void>();

  constructor(
    pool: PostgresPool,
    kind: ReadKind,
    private readonly now: () => number,
  ) {
    this.answeredAt = now();
    this.database = new Promise((resolve, reject) => {
      const keep = (database: PostgresDatabase): Promise<void> => {
        resolve(database);
        return this.released.promise;
      };
      pool.use(kind, keep).catch(reject);
    });
  }

  get takesMore(): boolean {
    const { inFlight, readCount, answeredAt } = this;
    return (
      inFlight > 0 && inFlight < MAX_IN_FLIGHT && readCount < MAX_READS && this.now() - answeredAt < MAX_SILENCE_MS
    );
  }

  enter(): void {
    this.inFlight++;
    this.readCount++;
  }

  leave(): void {
    this.answeredAt = this.now();
    if (--this.inFlight === 0) this.released.resolve();
  }
}

export class PipelinedReads {
  private newest: Pipeline | undefined;
  /** Behind a pooler, each read needs an explicit transaction, and so a connection of its own. */
  private isPooled = false;

  /** @param kind must have `isPipelined` */
  constructor(
    private readonly pool: PostgresPool,
    private readonly kind: ReadKind,
    private readonly now = (): number => performance.now(),
  ) {}

  /** Like `PostgresPool.use`. A read that may have failed because of its connection is repeated alone. */
  async use<T>(read: (database: PostgresDatabase) => Promise<T>): Promise<T> {
    const { pool, kind } = this;
    if (this.isPooled) return pool.use(kind, read);
    const pipeline = this.newest?.takesMore ? this.newest : (this.newest = new Pipeline(pool, kind, this.now));
    let database: PostgresDatabase | undefined;
    pipeline.enter();
    try {
      database = await pipeline.database;
      this.isPooled = database.isPooled;
      if (!database.isPooled) return await read(database);
    } catch (error) {
      if (database && error instanceof DatabaseLostError) await pool.closeIdle();
      else if (!(error instanceof DatabaseError && error.code === UNKNOWN_STATEMENT)) throw error;
    } finally {
      pipeline.leave();
    }
    return pool.use(kind, read);
  }
}
