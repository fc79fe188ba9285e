/**
 * Answers history queries in the projection process. It limits their concurrency, and makes each query wait until the
 * projection is recent enough.
 */
import { type AnswerTo, type AsOf, type HistoryQuestion } from '../../ledger/history';
import { type ProjectionStatus, STANDING_BY } from '../source';
import { balanceThen } from './balance-then';
import { reachedBy } from './bearings';
import { type HistoryDatabase, HistoryNotReadyError } from './history-database';
import { transfersThen } from './transfer-page';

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
const MOST_WAITING = 256;
/** Interval between checks whether the projection has caught up, in case the projector does not report it. */
const POLL = 25;
/** How long to wait for a paused projection before refusing queries, since its next retry may succeed. */
const PAUSE_PATIENCE = 1_000;
/** After this fraction of its timeout, a list query stops and returns what it has found so far. */
const SHARE_FOR_LISTS = 0.6;

export class HistoryDesk {
  private known: AsOf = { index: 0, offset: -1 };
  private pausedSince: number | undefined;
  private why = '';
  private running = 0;
  private readonly queue: (() => void)[] = [];
  private readonly watchers = new Set<() => void>();

  /** @param monotonic a monotonic clock, in milliseconds */
  constructor(
    private readonly database: HistoryDatabase,
    private readonly group: number,
    private readonly monotonic: () => number,
  ) {}

  /** Must be called with every status report from the projector. */
  onStatus({ state, why, checkpointIndex, checkpointOffset }: ProjectionStatus): void {
    this.why = why;
    if (state === 'running') this.known = { index: checkpointIndex, offset: checkpointOffset };
    if (state === 'paused' && why !== STANDING_BY) this.pausedSince ??= this.monotonic();
    else this.pausedSince = undefined;
    for (const wake of this.watchers) wake();
  }

  /**
   * @param required the log position that the projection must reach before the query runs
   * @param timeoutMs the time allowed for waiting and querying
   * @throws HistoryRefusal
   */
  async ask<Q extends HistoryQuestion>(question: Q, needs: AsOf, deadlineMs: number): Promise<AnswerTo<Q>> {
    const from = this.monotonic();
    const deadline = from + deadlineMs;
    const listDeadline = from + deadlineMs * SHARE_FOR_LISTS;
    for (;;) {
      await this.waitFor(needs, deadline);
      await this.turn(deadline);
      try {
        const answer = await this.answer(question, () => this.monotonic() >= listDeadline);
        if (answer) return answer as AnswerTo<Q>;
        this.known = { index: 0, offset: -1 };
      } catch (error) {
        if (!(error instanceof HistoryNotReadyError)) throw failed(error);
        this.why = error.message;
        this.known = { index: 0, offset: -1 };
      } finally {
        this.next();
      }
      if (this.monotonic() >= deadline) throw this.behind(needs);
      await this.progress(POLL);
    }
  }

  private answer(question: HistoryQuestion, isLate: () => boolean): Promise<AnswerTo<HistoryQuestion> | undefined> {
    const { database, group } = this;
    return question.kind === 'balance'
      ? balanceThen(database, group, question.account, question.at)
      : transfersThen(database, group, question, isLate);
  }

  private async waitFor(needs: AsOf, deadline: number): Promise<void> {
    while (!covers(this.known, needs)) {
      await this.readCheckpoint();
      if (covers(this.known, needs)) return;
      const now = this.monotonic();
      if (this.pausedSince !== undefined && now - this.pausedSince >= PAUSE_PATIENCE) {
        throw new HistoryRefusal('PAUSED', `The projection is paused: ${this.why}. ${this.standing(needs)}`);
      }
      if (now >= deadline) throw this.behind(needs);
      await this.progress(Math.min(POLL, deadline - now));
    }
  }

  /** Reads the checkpoint from the database, since another node may be the one that writes the projection. */
  private async readCheckpoint(): Promise<void> {
    try {
      const reached = await reachedBy(this.database, this.group);
      if (reached) this.known = reached;
    } catch (error) {
      // A missing schema is treated like a lagging projection: keep waiting.
      if (!(error instanceof HistoryNotReadyError)) throw failed(error);
    }
  }

  private behind(needs: AsOf): HistoryRefusal {
    return new HistoryRefusal('BEHIND', `The projection did not catch up in time. ${this.standing(needs)}`);
  }

  private standing(needs: AsOf): string {
    return `It is at Raft index ${this.known.index}, but the query needs ${needs.index}.`;
  }

  private async turn(deadline: number): Promise<void> {
    if (this.running < this.database.lanes) {
      this.running++;
      return;
    }
    if (this.queue.length >= MOST_WAITING) {
      throw new HistoryRefusal('BUSY', `${MOST_WAITING} history queries are already waiting; try again later.`);
    }
    await new Promise<void>((resolve, reject) => {
      const mine = (): void => {
        clearTimeout(late);
        resolve();
      };
      const late = setTimeout(
        () => {
          this.queue.splice(this.queue.indexOf(mine), 1);
          reject(new HistoryRefusal('BUSY', 'This history query timed out while waiting for other queries to finish; try again later.'));
        },
        Math.max(0, deadline - this.monotonic()),
      );
      this.queue.push(mine);
    });
  }

  /** Hands the slot to the query that has waited longest, or frees it. */
  private next(): void {
    const waiting = this.queue.shift();
    if (waiting) waiting();
    else this.running--;
  }

  private progress(millis: number): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        clearTimeout(timer);
        this.watchers.delete(done);
        resolve();
      };
      const timer = setTimeout(done, millis);
      this.watchers.add(done);
    });
  }
}

function covers(known: AsOf, needs: AsOf): boolean {
  return known.index >= needs.index && known.offset >= needs.offset;
}

function failed(error: unknown): HistoryRefusal {
  const reason = error instanceof Error ? error.message || error.name : String(error);
  return new HistoryRefusal('FAILED', `The database of the projection did not answer: ${reason}`, { cause: error });
}
