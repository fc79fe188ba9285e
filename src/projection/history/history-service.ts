/**
 * Answers history queries in the projection process. It limits their concurrency, and makes each query wait until the
 * projection is recent enough.
 */
import { queryActivity } from './activity-query';
import { querySearch } from './search-query';
import { querySums } from './sums-query';
import { type HistoryResultOf, type AsOf, type HistoryQuery } from '../../ledger/history';
import { type ProjectorIdentity } from '../checkpoint';
import { type ProjectionStatus, STANDING_BY } from '../source';
import { queryBalance } from './balance-query';
import { readProjectedPosition } from './query-range';
import { type HistoryDatabase, HistoryNotReadyError } from './history-database';
import { queryTransfers } from './transfer-page';

/**
 * `BEHIND`: the projection did not catch up in time. `PAUSED`: the projection is not being written. `FAILED`: the
 * database rejected the query. `BUSY`: too many queries are running or waiting.
 */
export type HistoryRefusalReason = 'BEHIND' | 'PAUSED' | 'FAILED' | 'BUSY';

export class HistoryRefusal extends Error {
  override readonly name = 'HistoryRefusal';

  constructor(
    readonly reason: HistoryRefusalReason,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

/** Maximum number of queries that may wait for a free slot. */
const MAX_WAITING = 256;
/**
 * Interval between checks of whether the projection has caught up, in case the projector does not report its progress.
 */
const POLL_INTERVAL_MS = 25;
/** How long to wait for a paused projection before refusing queries, since its next retry may succeed. */
const PAUSE_GRACE_MS = 1_000;
/** After this fraction of its timeout, a list query stops and returns what it has found so far. */
const LIST_TIMEOUT_FRACTION = 0.6;

export class HistoryService {
  private projected: AsOf = { index: 0, offset: -1 };
  private pausedSince: number | undefined;
  private pauseReason = '';
  private running = 0;
  private readonly queue: (() => void)[] = [];
  private readonly watchers = new Set<() => void>();

  /** @param monotonic a monotonic clock, in milliseconds */
  constructor(
    private readonly database: HistoryDatabase,
    private readonly owner: Pick<ProjectorIdentity, 'clusterId' | 'group'>,
    private readonly monotonic: () => number,
  ) {}

  /** Must be called with every status report from the projector. */
  onStatus({ state, why: pauseReason, checkpointIndex, checkpointOffset }: ProjectionStatus): void {
    this.pauseReason = pauseReason;
    if (state === 'running') this.projected = { index: checkpointIndex, offset: checkpointOffset };
    if (state === 'paused' && pauseReason !== STANDING_BY) this.pausedSince ??= this.monotonic();
    else this.pausedSince = undefined;
    for (const wake of this.watchers) wake();
  }

  /**
   * Runs a history query.
   * @param required the log position that the projection must reach before the query runs
   * @param timeoutMs the time allowed for waiting and querying
   * @throws HistoryRefusal
   */
  async execute<Q extends HistoryQuery>(query: Q, required: AsOf, timeoutMs: number): Promise<HistoryResultOf<Q>> {
    const startedAt = this.monotonic();
    const deadline = startedAt + timeoutMs;
    const listDeadline = startedAt + timeoutMs * LIST_TIMEOUT_FRACTION;
    for (;;) {
      await this.waitFor(required, deadline);
      await this.acquireSlot(deadline);
      try {
        const queryResult = await this.queryResult(query, () => this.monotonic() >= listDeadline);
        if (queryResult) return queryResult as HistoryResultOf<Q>;
        this.projected = { index: 0, offset: -1 };
      } catch (error) {
        if (!(error instanceof HistoryNotReadyError)) throw queryFailedError(error);
        this.pauseReason = error.message;
        this.projected = { index: 0, offset: -1 };
      } finally {
        this.releaseSlot();
      }
      if (this.monotonic() >= deadline) throw this.behindError(required);
      await this.waitForProgress(POLL_INTERVAL_MS);
    }
  }

  private queryResult(query: HistoryQuery, isLate: () => boolean): Promise<HistoryResultOf<HistoryQuery> | undefined> {
    const { database } = this;
    const { group } = this.owner;
    if (query.kind === 'activity') return queryActivity(database, group, query);
    if (query.kind === 'search') return querySearch(database, group, query);
    if (query.kind === 'sums') return querySums(database, group, query);
    return query.kind === 'balance'
      ? queryBalance(database, group, query.account, query.at)
      : queryTransfers(database, group, query, isLate);
  }

  private async waitFor(required: AsOf, deadline: number): Promise<void> {
    while (!covers(this.projected, required)) {
      await this.readCheckpoint();
      if (covers(this.projected, required)) return;
      const now = this.monotonic();
      if (this.pausedSince !== undefined && now - this.pausedSince >= PAUSE_GRACE_MS) {
        throw new HistoryRefusal(
          'PAUSED',
          `The projection is paused: ${this.pauseReason}. ${this.describeLag(required)}`,
        );
      }
      if (now >= deadline) throw this.behindError(required);
      await this.waitForProgress(Math.min(POLL_INTERVAL_MS, deadline - now));
    }
  }

  /** Reads the checkpoint from the database, since another node may be the one that writes the projection. */
  private async readCheckpoint(): Promise<void> {
    try {
      const reached = await readProjectedPosition(this.database, this.owner.group, this.owner.clusterId);
      if (reached) this.projected = reached;
    } catch (error) {
      // A missing schema is treated like a lagging projection: keep waiting.
      if (!(error instanceof HistoryNotReadyError)) throw queryFailedError(error);
    }
  }

  private behindError(required: AsOf): HistoryRefusal {
    return new HistoryRefusal('BEHIND', `The projection did not catch up in time. ${this.describeLag(required)}`);
  }

  private describeLag(required: AsOf): string {
    return `It is at Raft index ${this.projected.index}, but the query needs ${required.index}.`;
  }

  private async acquireSlot(deadline: number): Promise<void> {
    if (this.running < this.database.maxConcurrency) {
      this.running++;
      return;
    }
    if (this.queue.length >= MAX_WAITING) {
      throw new HistoryRefusal('BUSY', `${MAX_WAITING} history queries are already waiting; try again later.`);
    }
    await new Promise<void>((resolve, reject) => {
      const onSlotFree = (): void => {
        clearTimeout(timer);
        resolve();
      };
      const timer = setTimeout(
        () => {
          this.queue.splice(this.queue.indexOf(onSlotFree), 1);
          reject(
            new HistoryRefusal(
              'BUSY',
              'This history query timed out while waiting for other queries to finish; try again later.',
            ),
          );
        },
        Math.max(0, deadline - this.monotonic()),
      );
      this.queue.push(onSlotFree);
    });
  }

  /** Hands the slot to the query that has waited longest, or frees it. */
  private releaseSlot(): void {
    const waiting = this.queue.shift();
    if (waiting) waiting();
    else this.running--;
  }

  private waitForProgress(maxWaitMs: number): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        clearTimeout(timer);
        this.watchers.delete(done);
        resolve();
      };
      const timer = setTimeout(done, maxWaitMs);
      this.watchers.add(done);
    });
  }
}

function covers(projected: AsOf, required: AsOf): boolean {
  return projected.index >= required.index && projected.offset >= required.offset;
}

function queryFailedError(error: unknown): HistoryRefusal {
  const reason = error instanceof Error ? error.message || error.name : String(error);
  return new HistoryRefusal('FAILED', `The database of the projection did not answer: ${reason}`, { cause: error });
}
