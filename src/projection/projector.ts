import { BatchFeed } from './batch-feed';
import { type ProjectorIdentity } from './checkpoint';
import { type Database, DatabaseBrokenError } from './database';
import { type Backoff, sleep } from './pause';
import { type Following, type MigrationSteps, ProjectionSession } from './session';
import { type Fetched, type ProjectionSource, type ProjectionStatus, STANDING_BY } from './source';
import { type TransactionFold } from './rows/transaction-fold';

interface ProjectorOptions {
  readonly identity: ProjectorIdentity;
  readonly openDatabase: () => Promise<Database>;
  /** See {@link SessionOptions}. */
  readonly openBeside?: (() => Promise<Database>) | undefined;
  readonly onMigration?: MigrationSteps | undefined;
  readonly source: ProjectionSource;
  readonly onStatus: (status: ProjectionStatus) => void;
  /** A monotonic clock, in milliseconds. */
  readonly monotonic: () => number;
  readonly backoff: Backoff;
  /** Number of offsets per part of `ledger.transfers`. The default suits large databases. */
  readonly partOffsets?: number;
}

/** Size limit of one fetch. The node copies the batches on its main thread, which takes about a millisecond. */
const FETCH_BYTES = 1024 * 1024;
/** A change set is closed when it reaches one of these sizes, or when no more records are waiting. */
const TRANSACTION_RECORDS = 65_536;
const TRANSACTION_BYTES = 8 * 1024 * 1024;
/** Time to wait for more records that are known to be committed. */
const GATHER = 20;
/** The longer wait during a backlog, when more records are certain to arrive and should join the open transaction. */
const GATHER_MANY = 1_000;
/**
 * Time allowed for a freshly started node's commit index to reach the checkpoint. One heartbeat from the leader is
 * enough for that.
 */
const BEHIND_PATIENCE = 5_000;
const BEHIND_POLL = 250;
/** Interval over which throughput is measured. */
const SPEED_WINDOW = 1_000;

/**
 * Follows the log and writes it to the database, starting from the checkpoint stored there. After any failure it
 * reports `paused` with the reason and resumes from the checkpoint, so no record is ever skipped.
 */
export class Projector {
  private status: ProjectionStatus = {
    state: 'starting',
    why: 'the database is being opened',
    checkpointIndex: 0,
    checkpointOffset: -1,
    rowsPerSecond: 0,
  };
  private speedSince = 0;
  private speedRows = 0;

  constructor(private readonly options: ProjectorOptions) {}

  /**
   * Runs until `signal` is aborted, then finishes the work in flight and closes the database.
   * @throws DatabaseBrokenError if the process has to be restarted
   */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        await this.oneSession(signal);
      } catch (error) {
        if (error instanceof DatabaseBrokenError) throw error;
        this.pause(error instanceof Error ? error.message : String(error));
        await sleep(this.options.backoff.next(), signal);
      }
    }
  }

  private async oneSession(signal: AbortSignal): Promise<void> {
    const { identity, openDatabase, ...options } = this.options;
    const standby = (): void => this.pause(STANDING_BY);
    const database = await openDatabase();
    const session = await ProjectionSession.open(database, identity, signal, standby, options);
    if (!session) return;
    try {
      await this.follow(session, signal);
    } finally {
      await session.close();
    }
  }

  private async follow(session: ProjectionSession, signal: AbortSignal): Promise<void> {
    const feed = new BatchFeed(this.options.source, FETCH_BYTES);
    let behindSince: number | undefined;
    this.tell({ checkpointIndex: session.checkpoint.index, checkpointOffset: session.checkpoint.offset });
    while (!signal.aborted) {
      feed.request(session.checkpoint.index + 1);
      const fetched = await feed.take(signal);
      if (!fetched) continue;
      if (fetched.commitIndex < session.checkpoint.index) {
        behindSince = await this.waitBehind(session, fetched, behindSince, signal);
        continue;
      }
      behindSince = undefined;
      if (fetched.batches.length > 0) await this.writeBacklog(session, feed, fetched, signal);
      else await session.renewLease();
      this.tell({ state: 'running', why: '', ...this.speed(0) });
    }
  }

  /**
   * Writes `first` and the batches that follow it, collecting the next records while the database writes the previous
   * ones.
   */
  private async writeBacklog(
    session: ProjectionSession,
    feed: BatchFeed,
    first: Fetched,
    signal: AbortSignal,
  ): Promise<void> {
    let ahead = 0;
    const gather = async (from: Fetched): Promise<TransactionFold> => {
      const fold = session.begin();
      for (let fetched: Fetched | undefined = from; fetched;) {
        await session.add(fold, fetched.batches);
        ahead = fetched.nextOffset - 1 - fold.lastOffset;
        // Request the next batches now, so that the node responds while the database is writing.
        feed.request(fold.lastIndex + 1);
        const more: boolean = fold.lastIndex < fetched.commitIndex && fetched.batches.length > 0;
        fetched = more && !isFull(session, fold) ? await feed.take(signal, GATHER) : undefined;
      }
      return fold;
    };
    const following: Following = {
      ahead: () => ahead,
      next: async () => {
        if (signal.aborted) return undefined;
        const fetched = await feed.take(signal, ahead > 0 ? GATHER_MANY : GATHER);
        return fetched && fetched.batches.length > 0 ? gather(fetched) : undefined;
      },
      committed: (records) => this.committed(session, records),
    };
    await session.write(await gather(first), following);
  }

  private committed(session: ProjectionSession, records: number): void {
    this.options.backoff.reset();
    const { index, offset } = session.checkpoint;
    const place = { checkpointIndex: index, checkpointOffset: offset };
    this.tell({ state: 'running', why: '', ...place, ...this.speed(records) });
  }

  /**
   * Waits while the node's commit index is behind the checkpoint. This is normal just after the node has started, so it
   * does not by itself mean that the log differs from the projected one.
   */
  private async waitBehind(
    session: ProjectionSession,
    fetched: Fetched,
    since: number | undefined,
    signal: AbortSignal,
  ): Promise<number> {
    const now = this.options.monotonic();
    const why =
      `the database is at Raft index ${session.checkpoint.index}, this node's log is committed up to ` +
      `${fetched.commitIndex} only: the projection resumes when the log has caught up (if the log was restored from an older ` +
      'state, rebuild the projection)';
    if (since !== undefined && now - since > BEHIND_PATIENCE) throw new Error(why);
    this.pause(why);
    await sleep(BEHIND_POLL, signal);
    return since ?? now;
  }

  private pause(why: string): void {
    this.tell({ state: 'paused', why, rowsPerSecond: 0 });
  }

  private tell(change: Partial<ProjectionStatus>): void {
    this.status = { ...this.status, ...change };
    this.options.onStatus(this.status);
  }

  private speed(rows: number): Partial<ProjectionStatus> {
    this.speedRows += rows;
    const now = this.options.monotonic();
    const elapsed = now - this.speedSince;
    if (elapsed < SPEED_WINDOW) return {};
    const rowsPerSecond = Math.round((this.speedRows * 1000) / elapsed);
    this.speedSince = now;
    this.speedRows = 0;
    return { rowsPerSecond };
  }
}

function isFull(session: ProjectionSession, fold: TransactionFold): boolean {
  return fold.records >= TRANSACTION_RECORDS || fold.bytes >= TRANSACTION_BYTES || session.needsPart(fold);
}
