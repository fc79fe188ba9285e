import { ChangeSignal } from '../../platform/change-signal';
import { SlotQueue } from '../../platform/slot-queue';
import { DEFAULT_READ_CONNECTIONS, slowConnections } from '../connection-budget';
import { DatabaseFullError, DatabaseLostError } from '../database';
import { PostgresDatabase, type PostgresOptions } from './postgres-database';

/** How long an idle connection is kept open. */
const IDLE_TIMEOUT_MS = 30_000;
/** A standby may lag, so its connections are replaced this often. A new one goes to the primary if that is back. */
const STANDBY_LIFETIME_MS = 10_000;
const DEFAULT_WAIT_TIMEOUT_MS = 60_000;
/** The pause between two attempts to connect to a server that has no free connection. */
const RETRY_INTERVAL_MS = 250;
/** How long a connection is left to a projector. This is longer than a projector's pause between two attempts. */
export const RESERVATION_MS = 60_000;

/** A kind of read. Only reads that pass the same object share connections, because each kind has its own settings. */
export interface ReadKind extends PostgresOptions {
  readonly name: string;
  /** Whether such a read may keep its connection for many seconds. */
  readonly isSlow: boolean;
}

interface PoolOptions {
  /** How many connections slow reads may use at once. */
  readonly slowSize?: number;
  /** How long a read without a signal of its own waits for a connection. */
  readonly waitTimeoutMs?: number;
  /** Called with the error of each attempt to connect that has failed. */
  readonly onRefused?: (error: unknown) => void;
}

interface IdleConnection {
  readonly kind: ReadKind;
  readonly database: PostgresDatabase;
  readonly expiry: NodeJS.Timeout;
}

/** Thrown if a read stopped waiting before a connection became free. */
export class NoFreeConnectionError extends Error {
  override readonly name = 'NoFreeConnectionError';
}

/**
 * The connections for all reads of a process. A read waits if all connections are in use, or if the server allows no more.
 * The callers limit how many reads can wait.
 */
export class PostgresPool {
  /** The connection that was used last comes last. */
  private readonly idleConnections: IdleConnection[] = [];
  private readonly busyConnections = new Set<PostgresDatabase>();
  private readonly slots: SlotQueue;
  private readonly slowSlots: SlotQueue;
  private readonly released = new ChangeSignal();
  /** Includes the connections that are being opened or closed. */
  private openCount = 0;
  /** The reads that have a connection, or wait for one. */
  private readCount = 0;
  private reservation = { limit: Infinity, until: -Infinity };
  private nextConnectAt = -Infinity;
  private isClosed = false;

  constructor(
    private readonly url: string,
    private readonly size = DEFAULT_READ_CONNECTIONS,
    private readonly options: PoolOptions = {},
  ) {
    const failure = (): Error => this.noFreeConnectionError();
    const queueOf = (maxRunning: number): SlotQueue =>
      new SlotQueue({
        maxRunning,
        maxRunningPerCaller: maxRunning,
        maxWaiting: Infinity,
        queueFull: failure,
        abandoned: failure,
      });
    this.slots = queueOf(size);
    this.slowSlots = queueOf(options.slowSize ?? slowConnections(size));
  }

  /** Whether reads are waiting for a connection, or the pool is suspended. */
  get isCongested(): boolean {
    return this.limit === 0 || this.readCount > this.limit;
  }

  /**
   * Runs `read` on a connection from the pool.
   * @param read must be read-only, because `read` is retried if a pooled connection turns out to be dead
   * @param signal ends the wait for a connection
   * @throws NoFreeConnectionError
   */
  use<T>(kind: ReadKind, read: (database: PostgresDatabase) => Promise<T>, signal?: AbortSignal): Promise<T> {
    // Most reads never wait, so they need no timer.
    const waitSignal = (): AbortSignal =>
      (signal ??= AbortSignal.timeout(this.options.waitTimeoutMs ?? DEFAULT_WAIT_TIMEOUT_MS));
    const run = (): Promise<T> => {
      if (signal?.aborted) return Promise.reject(this.noFreeConnectionError());
      return this.slots.run(waitSignal, () => this.useConnection(kind, read, waitSignal), kind.name);
    };
    this.readCount++;
    return (kind.isSlow ? this.slowSlots.run(waitSignal, run, kind.name) : run()).finally(() => this.readCount--);
  }

  /** Gives up one connection for a while. Call this when the server has refused a projector for lack of connections. */
  async makeRoom(): Promise<void> {
    const limit = Math.max(1, Math.min(this.limit, this.openCount) - 1);
    this.reservation = { limit, until: performance.now() + RESERVATION_MS };
    await this.closeOldestIdle();
  }

  /** Gives up all connections for a while. Meanwhile, a read that has none fails with {@link NoFreeConnectionError}. */
  async suspend(durationMs: number): Promise<void> {
    const until = Math.max(this.limit === 0 ? this.reservation.until : 0, performance.now() + durationMs);
    this.reservation = { limit: 0, until };
    this.released.notify();
    await this.closeIdle();
  }

  /** Suspends the pool for good, and drops its connections without waiting for the server. Running reads fail. */
  abort(): Promise<void> {
    const connections = [...this.busyConnections, ...this.idleConnections.map(({ database }) => database)];
    for (const database of connections) database.destroyConnection('the node is stopping');
    return this.suspend(Infinity);
  }

  async close(): Promise<void> {
    this.isClosed = true;
    this.released.notify();
    await this.closeIdle();
  }

  async closeIdle(): Promise<void> {
    while (await this.closeOldestIdle());
  }

  private get limit(): number {
    return performance.now() < this.reservation.until ? this.reservation.limit : this.size;
  }

  private async useConnection<T>(
    kind: ReadKind,
    read: (database: PostgresDatabase) => Promise<T>,
    waitSignal: () => AbortSignal,
  ): Promise<T> {
    for (let isRetry = false; ; isRetry = true) {
      const { database, isNew } = await this.acquire(kind, waitSignal);
      this.busyConnections.add(database);
      try {
        return await read(database);
      } catch (error) {
        if (isNew || isRetry || !(error instanceof DatabaseLostError)) throw error;
        // The server has probably restarted, so the other idle connections are dead as well.
        await this.closeIdle();
      } finally {
        this.busyConnections.delete(database);
        await this.release(kind, database);
      }
    }
  }

  private async acquire(
    kind: ReadKind,
    waitSignal: () => AbortSignal,
  ): Promise<{ readonly database: PostgresDatabase; readonly isNew: boolean }> {
    let refusal: DatabaseFullError | undefined;
    for (;;) {
      if (this.limit === 0) throw this.noFreeConnectionError(refusal);
      const idle = this.takeIdle(this.idleConnections.findLastIndex((connection) => connection.kind === kind));
      if (idle) {
        if (!idle.isStandby || performance.now() - idle.openedAt < STANDBY_LIFETIME_MS)
          return { database: idle, isNew: false };
        await this.disconnect(idle);
      } else if (this.openCount < this.limit && performance.now() >= this.nextConnectAt) {
        const connected = await this.connect(kind);
        if (connected instanceof PostgresDatabase) return { database: connected, isNew: true };
        refusal = connected;
      } else if (await this.closeOldestIdle()) {
        this.nextConnectAt = -Infinity;
      } else {
        await this.released.next(RETRY_INTERVAL_MS, waitSignal());
        if (waitSignal().aborted || this.isClosed) throw this.noFreeConnectionError(refusal);
      }
    }
  }

  /** Returns the server's refusal if it has no free connection. */
  private async connect(kind: ReadKind): Promise<PostgresDatabase | DatabaseFullError> {
    this.openCount++;
    try {
      return await PostgresDatabase.connect(this.url, kind);
    } catch (error) {
      this.openCount--;
      this.options.onRefused?.(error);
      if (!(error instanceof DatabaseFullError)) throw error;
      this.nextConnectAt = performance.now() + RETRY_INTERVAL_MS;
      return error;
    }
  }

  private takeIdle(index: number): PostgresDatabase | undefined {
    const [idle] = index < 0 ? [] : this.idleConnections.splice(index, 1);
    clearTimeout(idle?.expiry);
    return idle?.database;
  }

  /** @returns false if no connection is idle */
  private async closeOldestIdle(): Promise<boolean> {
    const database = this.takeIdle(0);
    if (database) await this.disconnect(database);
    return database !== undefined;
  }

  private async disconnect(database: PostgresDatabase): Promise<void> {
    try {
      await database.close();
    } finally {
      this.openCount--;
      this.released.notify();
    }
  }

  private async release(kind: ReadKind, database: PostgresDatabase): Promise<void> {
    if (database.isLost || this.isClosed || this.openCount > this.limit) return this.disconnect(database);
    // All connections have the same timeout, so the oldest one expires first.
    const expiry = setTimeout(() => void this.closeOldestIdle(), IDLE_TIMEOUT_MS).unref();
    this.idleConnections.push({ kind, database, expiry });
    this.released.notify();
  }

  private noFreeConnectionError(refusal?: Error): Error {
    const reason = refusal?.message ?? 'Try again later, or raise --database-connections.';
    return new NoFreeConnectionError(`No connection to Postgres became free in time. ${reason}`, { cause: refusal });
  }
}
