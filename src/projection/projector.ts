import { type Backoff } from '../platform/backoff';
import { BatchFeed } from './batch-feed';
import { type ProjectorIdentity, type StoredCheckpoint } from './checkpoint';
import { type Database, DatabaseBrokenError } from './database';
import { PACING_INTERVAL_MS } from './pause';
import { sleep } from '../platform/waiting';
import { type ChangeSetSupplier, ProjectionSession, type SessionOptions } from './session';
import { type FetchResult, type FetchSource, TrimmedLogError } from '../log/fetched-batches';
import { type ProjectionStatus, STANDBY_REASON } from './source';
import { type ChangeSet } from './rows/change-set';
import { messageOf } from '../platform/error-text';
import { type RetirementStatus } from './retirement/retirer';

interface ProjectorOptions extends SessionOptions {
  readonly identity: ProjectorIdentity;
  readonly openDatabase: () => Promise<Database>;
  readonly source: FetchSource;
  readonly onStatus: (status: ProjectionStatus) => void;
  /** A monotonic clock, in milliseconds. */
  readonly monotonic: () => number;
  readonly backoff: Backoff;
}

/** Size limit of one fetch. The node copies the batches on its main thread, which takes about a millisecond. */
const FETCH_BYTES = 1024 * 1024;
/** How long to wait for further records that are known to be committed. */
const BATCHING_WAIT_MS = 20;
/**
 * How long the log must be quiet before the session counts as idle, and waits for its index builds. No row is delayed
 * meanwhile. This is longer than the node's pause between two fetches for a server.
 */
const IDLE_WAIT_MS = 2 * PACING_INTERVAL_MS.postgres;
/**
 * How long to wait for further records during a backlog. This wait is longer because more records are certain to
 * arrive, and they should be written in the open transaction.
 */
const BACKLOG_WAIT_MS = 1_000;
/**
 * Time allowed for a freshly started node's commit index to reach the checkpoint. One heartbeat from the leader is
 * enough for that.
 */
const CATCH_UP_TIMEOUT_MS = 5_000;
const CATCH_UP_POLL_MS = 250;
/** Interval over which throughput is measured. */
const THROUGHPUT_WINDOW_MS = 1_000;

/**
 * Follows the log and writes it to the database, starting from the checkpoint stored there. After any failure, the
 * projector reports `paused` with the reason and resumes from the checkpoint, so no record is ever skipped.
 */
export class Projector {
  private status: ProjectionStatus = {
    state: 'starting',
    why: 'the database is being opened',
    checkpointIndex: 0,
    checkpointOffset: -1,
    rowsPerSecond: 0,
  };
  private windowStart = 0;
  private windowRows = 0;

  constructor(private readonly options: ProjectorOptions) {}

  /**
   * Runs until `signal` is aborted, then finishes the work in flight and closes the database.
   * @throws DatabaseBrokenError if the process has to be restarted
   */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        await this.runSession(signal);
      } catch (error) {
        if (error instanceof DatabaseBrokenError) throw error;
        this.pause(messageOf(error));
        await sleep(this.options.backoff.next(), signal);
      }
    }
  }

  private async runSession(signal: AbortSignal): Promise<void> {
    const { identity, openDatabase, ...options } = this.options;
    const database = await openDatabase();
    const session = await ProjectionSession.open(database, identity, signal, this.standBy.bind(this), options);
    if (!session) return;
    try {
      await this.projectLog(session, signal);
    } catch (error) {
      if (!(error instanceof TrimmedLogError && (await session.skipEmptyGap(error.logStart)))) throw error;
    } finally {
      await session.close();
    }
  }

  /**
   * While on standby, reports the progress of the node that writes the rows, because lag and retention depend on that
   * progress.
   */
  private standBy(checkpoint: StoredCheckpoint | undefined, retirement?: RetirementStatus): void {
    if (checkpoint && checkpoint.clusterId !== this.options.identity.clusterId) {
      return this.pause(`a node of cluster ${checkpoint.clusterId} projects into this database`);
    }
    const position = checkpoint && {
      checkpointIndex: checkpoint.index,
      checkpointOffset: checkpoint.offset,
      writer: checkpoint.projector,
      build: checkpoint.build,
      ...(retirement && { retirement }),
    };
    this.updateStatus({ state: 'paused', why: STANDBY_REASON, rowsPerSecond: 0, ...position });
  }

  private async projectLog(session: ProjectionSession, signal: AbortSignal): Promise<void> {
    const feed = new BatchFeed(this.options.source, FETCH_BYTES);
    let behindSince: number | undefined;
    this.updateStatus(progressOf(session));
    while (!signal.aborted) {
      feed.request(session.checkpoint.index + 1);
      const fetched = await feed.take(signal);
      if (!fetched) continue;
      if (fetched.commitIndex < session.checkpoint.index) {
        behindSince = await this.waitForLogToCatchUp(session, fetched, behindSince, signal);
        continue;
      }
      behindSince = undefined;
      if (fetched.batches.length > 0) await this.writeBacklog(session, feed, fetched, signal);
      else {
        feed.request(session.checkpoint.index + 1);
        await session.checkWhileIdle(() => feed.isWaiting && !signal.aborted);
      }
      this.updateStatus({ state: 'running', why: '', ...progressOf(session), ...this.measureThroughput(0) });
    }
  }

  /**
   * Writes `first` and the batches that follow it. While the database writes one set of records, this method collects
   * the next set.
   */
  private async writeBacklog(
    session: ProjectionSession,
    feed: BatchFeed,
    first: FetchResult,
    signal: AbortSignal,
  ): Promise<void> {
    let backlogRecords = 0;
    let nextIndex = 0;
    const buildChangeSet = async (from: FetchResult): Promise<ChangeSet> => {
      const changeSet = session.begin();
      for (let fetched: FetchResult | undefined = from; fetched;) {
        await session.add(changeSet, fetched.batches);
        backlogRecords = fetched.nextOffset - 1 - changeSet.lastOffset;
        nextIndex = changeSet.lastIndex + 1;
        const hasMore: boolean = changeSet.lastIndex < fetched.commitIndex && fetched.batches.length > 0;
        // Request the next batches now, so that the node responds while the database is writing.
        if (hasMore || session.writesInBackground) feed.request(nextIndex);
        fetched = hasMore && !session.isFull(changeSet) ? await feed.take(signal, BATCHING_WAIT_MS) : undefined;
      }
      return changeSet;
    };
    const supplier: ChangeSetSupplier = {
      backlog: () => backlogRecords,
      next: async (delaysCommit) => {
        if (signal.aborted) return undefined;
        feed.request(nextIndex);
        const caughtUpWaitMs = delaysCommit ? 0 : IDLE_WAIT_MS;
        const fetched = await feed.take(signal, backlogRecords > 0 ? BACKLOG_WAIT_MS : caughtUpWaitMs);
        return fetched && fetched.batches.length > 0 ? buildChangeSet(fetched) : undefined;
      },
      onCommitted: (records) => this.onCommitted(session, records),
    };
    await session.write(await buildChangeSet(first), supplier);
  }

  private onCommitted(session: ProjectionSession, records: number): void {
    this.options.backoff.reset();
    this.updateStatus({ state: 'running', why: '', ...progressOf(session), ...this.measureThroughput(records) });
  }

  /**
   * Waits while the node's commit index is behind the checkpoint. This is normal just after the node has started, so a
   * low commit index alone does not mean that the node's log differs from the log that was projected.
   */
  private async waitForLogToCatchUp(
    session: ProjectionSession,
    fetched: FetchResult,
    since: number | undefined,
    signal: AbortSignal,
  ): Promise<number> {
    const now = this.options.monotonic();
    const why =
      `the database is at Raft index ${session.checkpoint.index}, this node's log is committed up to ` +
      `${fetched.commitIndex} only: the projection resumes when the log has caught up (if the log was restored from an older ` +
      'state, rebuild the projection)';
    if (since !== undefined && now - since > CATCH_UP_TIMEOUT_MS) throw new Error(why);
    this.pause(why);
    await sleep(CATCH_UP_POLL_MS, signal);
    return since ?? now;
  }

  private pause(why: string): void {
    this.updateStatus({ state: 'paused', why, rowsPerSecond: 0 });
  }

  private updateStatus(change: Partial<ProjectionStatus>): void {
    this.status = { ...this.status, ...change };
    this.options.onStatus(this.status);
  }

  private measureThroughput(rows: number): Partial<ProjectionStatus> {
    this.windowRows += rows;
    const now = this.options.monotonic();
    const elapsed = now - this.windowStart;
    if (elapsed < THROUGHPUT_WINDOW_MS) return {};
    const rowsPerSecond = Math.round((this.windowRows * 1000) / elapsed);
    this.windowStart = now;
    this.windowRows = 0;
    return { rowsPerSecond };
  }
}

function progressOf({ build, checkpoint, retirement }: ProjectionSession): Partial<ProjectionStatus> {
  return {
    checkpointIndex: checkpoint.index,
    checkpointOffset: checkpoint.offset,
    build,
    ...(retirement && { retirement }),
  };
}
