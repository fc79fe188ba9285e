import { type GroupRuntime } from '../group/group-runtime';
import { type Moment, type Moments } from '../group/moments';
import { NodeError } from '../errors/node-error';
import { FIRST_STREAM_GROUP } from '../ledger/metadata/catalog-table';
import { type EventLog } from '../platform/environment';
import { errorText } from '../platform/error-text';
import { raceAbort, sleep } from '../platform/waiting';
import { ArchiveAuditor } from './archive-auditor';
import { type Head } from './archived-heads';
import { type ArchivedLog } from './archived-log';
import { GroupUploader, LOG_OBJECT_BYTES, type Uploader } from './group-uploader';
import { type HistoryCheck } from './history-check';

export interface GroupArchiverOptions {
  readonly uploader: Uploader;
  readonly history: Pick<HistoryCheck, 'limitFor' | 'claimStream' | 'isPaused' | 'addConfirmed'>;
  readonly moments?: Pick<Moments, 'take' | 'isClusterStopping' | 'appliedEnds' | 'onArchiveMoment'> | undefined;
  /** Ends the wait for a majority, which would keep a stopping node from uploading what it has applied. */
  readonly barrierSignal: AbortSignal;
  readonly intervalMs: number;
  /** Whether this node deletes old log segments. If so, the node must know how much of the log is archived. */
  readonly hasRetention: boolean;
  /** A monotonic clock, in milliseconds. */
  readonly now: () => number;
  readonly events: EventLog;
}

/**
 * The leader runs `log` and `snapshot` jobs, which upload, `copy` jobs, which replace the copy of the head, and `audit`
 * jobs, which look for lost objects. A follower runs `head` jobs, which check how far the leader has uploaded.
 */
export type ArchiveJob = 'log' | 'snapshot' | 'copy' | 'audit' | 'head';

const BARRIER_TIMEOUT_MS = 10_000;
/** A moment that failed, as it does during an election, is tried again after this time at the latest. */
const MOMENT_RETRY_MS = 5_000;
const MOMENT_OVERDUE_MS = 60_000;
/** A group that uploads after each moment waits this much longer for the next one, or it would upload twice. */
const MOMENT_GRACE_MS = 1_000;
/** Cloudflare R2 and Google Cloud Storage allow one write per second to a key. */
const COPY_PAUSE_MS = 1_050;
/** A bucket may keep every version of the copy, and allow only a few thousand. */
const BUCKET_COPY_PAUSE_MS = 86_400_000;
/** After `after` intervals without a new entry, a bucket is read only once in `pause` intervals. */
export const QUIET_INTERVALS = { after: 4, pause: 20 };
/** The intervals between two searches for missing objects. Streams wait longer, because there can be thousands. */
const LISTING_PAUSES = { ledger: 10, stream: 2_880 };

/** Decides which archive jobs are due for one group on this node, and tracks how far the group's log is archived. */
export class GroupArchiver {
  /** The last entry that is known to be in the archive. */
  archivedIndex = 0;
  private readonly uploader: GroupUploader;
  private readonly auditor: ArchiveAuditor;
  private auditedAt = -Infinity;
  /** The time at which the last successful upload of the log began, or at which this node became the leader. */
  private upToDateAt: number;
  private uploadedAt = -Infinity;
  /** The last time at which this node, or possibly another leader, wrote the copy of the head. */
  private copiedAt = -Infinity;
  /** When the last successful job that read the head began. */
  private checkedAt = -Infinity;
  /** The log's byte counter at the last upload. */
  private logBytesAtLastUpload = 0;
  private hasLed = false;
  private triedCopyAt = -Infinity;
  private lastChange = { index: -1, at: 0 };
  /** The end of this group at the newest moment, and when that was noted. */
  private momentEnd = { index: 0, at: -Infinity };
  /** In group 0, when the next moment is due, and why the attempts have failed. */
  private momentDueAt = -Infinity;
  private momentFailure: { readonly since: number; readonly reason: string } | undefined;
  private hasMoments = false;

  constructor(
    readonly group: GroupRuntime,
    private readonly log: ArchivedLog,
    private readonly options: GroupArchiverOptions,
  ) {
    const { snapshots, attachments } = group;
    const read = (fromIndex: number, maxBytes: number) => group.storedEntries(fromIndex, maxBytes);
    const firstAvailableIndex = (): Promise<number> => group.firstAvailableIndex();
    const streams = (): Head['streams'] =>
      group.machine.reader.catalog.streams().map(({ name, partitions, createdAt }) => ({
        name,
        firstGroup: partitions[0]?.group ?? 0,
        partitions: partitions.length,
        createdAt,
      }));
    const regularSnapshotIndex = (): number => group.regularSnapshotIndex;
    const source = { firstAvailableIndex, read, streams, snapshots, attachments, regularSnapshotIndex };
    this.uploader = new GroupUploader(log, source, options.uploader);
    this.upToDateAt = options.now();
    this.auditor = new ArchiveAuditor(log, this.uploader, {
      listingPauseMs: options.intervalMs * LISTING_PAUSES[group.id < FIRST_STREAM_GROUP ? 'ledger' : 'stream'],
      maxListingPauseMs: options.intervalMs * LISTING_PAUSES.stream,
      idleMs: () => this.idleMs,
      now: options.now,
      onHeadLost: () => void (this.archivedIndex = 0),
      onRepaired: (why) => options.events.warn({ group: group.id, why }, 'uploaded a lost part of the archive again'),
    });
  }

  /** Describes what a restore would lack: a lost object that this leader cannot upload again, or a recent moment. */
  get loss(): string | undefined {
    if (!this.isLeader) return undefined;
    const { momentFailure: failure, options } = this;
    const isOverdue = failure && options.now() - failure.since >= MOMENT_OVERDUE_MS;
    return this.auditor.loss ?? (isOverdue ? failure.reason : undefined);
  }

  /** Makes the next upload due, because a restore can use a moment only once all groups have uploaded their part. */
  onMoment(lastIndex: number): void {
    this.momentEnd = { index: lastIndex, at: this.options.now() };
  }

  /**
   * Whether this node is the leader that uploads. A leader whose state has diverged does not count, because it must not
   * archive its outcomes and snapshots.
   */
  get isLeader(): boolean {
    return this.group.replica.isLeader && this.group.quarantine.reason === undefined;
  }

  /**
   * A leader steps down when its peers stop first, so leadership cannot decide who makes the last upload. There can be
   * thousands of streams, so a node leaves a stream that it has never led to that stream's leader.
   */
  get uploadsAtStop(): boolean {
    const { id, quarantine, replica } = this.group;
    if (quarantine.reason !== undefined) return false;
    return id < FIRST_STREAM_GROUP || this.hasLed || this.isLeader || replica.leaderId === '';
  }

  /** Without a leader, for example after a restart, entries that this node has not applied may have been acknowledged. */
  get lastIndexToArchive(): number {
    const { replica, log } = this.group;
    return replica.leaderId === '' ? log.lastIndex : replica.appliedIndex;
  }

  recordLeadership(): void {
    this.hasLed ||= this.isLeader;
  }

  get isBehind(): boolean {
    return this.group.replica.appliedIndex > this.archivedIndex;
  }

  /**
   * Milliseconds since the archive was last up to date, or since this node became the leader. The value is 0 on a
   * follower.
   */
  get lagMs(): number {
    return this.isLeader && this.isBehind ? this.options.now() - this.upToDateAt : 0;
  }

  /** Whether reading the archive would cost money and most likely show nothing new. */
  get isQuiet(): boolean {
    return !this.log.archive.isFolder && this.idleMs >= QUIET_INTERVALS.after * this.options.intervalMs;
  }

  private get idleMs(): number {
    const { index, at } = this.lastChange;
    return index === this.group.replica.appliedIndex ? this.options.now() - at : 0;
  }

  private get maySkipReads(): boolean {
    const { intervalMs, now } = this.options;
    return this.isQuiet && !this.isBehind && now() - this.checkedAt < QUIET_INTERVALS.pause * intervalMs;
  }

  private get isCopyDue(): boolean {
    const { archive, heads } = this.log;
    const now = this.options.now();
    if (!heads.isCopyBehind || now - this.copiedAt < COPY_PAUSE_MS) return false;
    return archive.isFolder || now - this.triedCopyAt >= BUCKET_COPY_PAUSE_MS;
  }

  /** Returns the jobs that are due. Call this about once a second. */
  dueJobs(): readonly ArchiveJob[] {
    const { intervalMs, hasRetention, history, now } = this.options;
    const { id, log, replica, snapshots } = this.group;
    if (replica.appliedIndex !== this.lastChange.index) this.lastChange = { index: replica.appliedIndex, at: now() };
    this.recordLeadership();
    if (!this.isLeader || !this.isBehind) this.upToDateAt = now();
    if (!this.isLeader) {
      this.uploadedAt = this.momentDueAt = -Infinity;
      this.momentFailure = undefined;
      this.copiedAt = now();
      // A stream may have retention limits of its own.
      const mayTrim = hasRetention || id >= FIRST_STREAM_GROUP;
      const hasFullSegments = mayTrim && (log.segmentViews().at(-2)?.lastIndex ?? 0) > this.archivedIndex;
      // Group 0 is always checked, so that a follower reports a missing key before it becomes the leader.
      return (hasFullSegments || id === 0) && now() - this.checkedAt >= intervalMs && !this.maySkipReads
        ? ['head']
        : [];
    }
    // A head is written even if a ledger partition is idle, because a restore must know that the partition's
    // archived log is complete, and a clone must see that the archive is in use.
    const awaitsMoment = this.isBehind && id > 0 && now() - this.momentEnd.at < intervalMs + MOMENT_GRACE_MS;
    const isIntervalOver =
      now() - this.uploadedAt >= intervalMs && (this.isBehind || id < FIRST_STREAM_GROUP) && !awaitsMoment;
    const isMomentDue = this.archivedIndex < this.momentEnd.index || (this.hasMoments && now() >= this.momentDueAt);
    // Under load, entries are uploaded while they are still in the log's cache.
    const hasFullObject = log.stats().bytes - this.logBytesAtLastUpload >= LOG_OBJECT_BYTES;
    // Entries that a snapshot covers are archived promptly. A member that joins from the snapshot never receives these
    // entries, and the members that do have the entries could leave the group.
    const isBeforeSnapshot = this.archivedIndex < (snapshots.newest?.meta.index ?? 0);
    const isDueEarly = (hasFullObject || isBeforeSnapshot) && !history.isPaused(id);
    const hasSnapshot = this.archivedIndex > 0 && this.uploader.hasNewSnapshot;
    // An upload shows that the archive has this cluster's history, which must be certain before anything is replaced.
    const mayAudit = this.uploadedAt > -Infinity || (id >= FIRST_STREAM_GROUP && !this.isBehind);
    return [
      ...(isIntervalOver || isMomentDue || isDueEarly ? (['log'] as const) : []),
      ...(hasSnapshot ? (['snapshot'] as const) : []),
      ...(this.isCopyDue ? (['copy'] as const) : []),
      ...(mayAudit && this.auditor.isDue && now() - this.auditedAt >= intervalMs ? (['audit'] as const) : []),
    ];
  }

  async run(job: ArchiveJob): Promise<void> {
    if (job === 'copy') return this.copyHead();
    if (job === 'log' && (await this.renewQuietHead())) return;
    await this.options.uploader.assertPresent();
    if (job === 'snapshot') return this.uploader.uploadSnapshot().then(() => this.auditor.onSnapshot());
    const startedAt = this.options.now();
    if (job === 'audit') {
      this.auditedAt = startedAt;
      return this.auditor.runRound();
    }
    if (job === 'head') {
      this.archivedIndex = (await this.log.heads.recent())?.last.index ?? 0;
      this.checkedAt = startedAt;
      return;
    }
    await this.uploadLog(startedAt - this.options.intervalMs / 2);
  }

  /** Like a `log` job, but leaves no acknowledged write for the next job. */
  async uploadAll(): Promise<void> {
    await this.options.uploader.assertPresent();
    await this.uploadLog(Infinity);
  }

  /**
   * @param recent if a history check has begun since this time, the upload ends where that check ends, and the next upload
   * is due that much earlier. In this way, the partitions of a node come to share one check in each interval.
   */
  private async uploadLog(recent: number): Promise<void> {
    const { replica, log } = this.group;
    const startedAt = this.options.now();
    const head = await this.log.heads.recent();
    const { bytes } = log.stats();
    const time = await this.passBarrier();
    const moment = recent === Infinity ? undefined : await this.takeMoment();
    const { appliedIndex } = replica;
    const neededIndex = Math.max((head?.last.index ?? Infinity) + 1, this.momentEnd.index);
    const limit = await this.options.history.limitFor(
      this.group,
      (check) => check.index >= appliedIndex || (check.startedAt >= recent && check.index >= neededIndex),
    );
    const isComplete = limit.index >= appliedIndex;
    await this.uploadEntries(head, limit.index, isComplete ? time : 0, moment);
    this.uploadedAt = this.upToDateAt = isComplete ? startedAt : limit.startedAt;
    this.logBytesAtLastUpload = bytes;
    this.checkedAt = startedAt;
  }

  /** Returns false if an ordinary upload is needed. */
  private async renewQuietHead(): Promise<boolean> {
    const head = this.uploader.uploadedHead;
    if (!head || !this.maySkipReads) return false;
    const startedAt = this.options.now();
    const time = await this.passBarrier();
    if (head.last.index !== this.group.replica.appliedIndex) return false;
    await this.uploader.renewHead(head, time, await this.takeMoment());
    this.uploadedAt = startedAt;
    return true;
  }

  /** In group 0, returns a new moment if one is due, null if the cluster has no moments, and otherwise undefined. */
  private async takeMoment(): Promise<Moment | null | undefined> {
    const { moments, intervalMs, now } = this.options;
    const startedAt = now();
    // Uploads are frequent under load, and each moment makes writes wait.
    if (!moments || this.group.id > 0 || (this.hasMoments && startedAt < this.momentDueAt - intervalMs / 2))
      return undefined;
    try {
      const moment = await moments.take('archive', 0);
      this.hasMoments = moment !== undefined;
      this.momentDueAt = startedAt + intervalMs;
      this.momentFailure = undefined;
      return moment ?? null;
    } catch (error) {
      if (!(error instanceof NodeError)) throw error;
      this.hasMoments = true;
      this.momentDueAt = startedAt + Math.min(intervalMs, MOMENT_RETRY_MS);
      this.momentFailure = { since: this.momentFailure?.since ?? startedAt, reason: error.message };
      return undefined;
    }
  }

  /**
   * In group 0, records that no write follows these ends if the whole cluster is stopping. No moment can be taken without
   * a majority, and a restore would otherwise leave out the writes since the last one.
   */
  async markStop(ends: Moment['ends']): Promise<void> {
    if (!(await this.options.moments?.isClusterStopping())) return;
    const head = await this.log.heads.newest();
    // A node that is behind the archive may merely be cut off from the others.
    if (!head?.moment || head.last.index > this.lastIndexToArchive) return;
    const earlier = new Map(head.moment.ends.map((end) => [end.group, end]));
    const latest = ends.map((end) =>
      (earlier.get(end.group)?.lastIndex ?? 0) > end.lastIndex ? earlier.get(end.group)! : end,
    );
    const time = Math.max(head.completeUntil, head.moment.time);
    // The later time sorts this head before the one that it repeats.
    await this.uploader.renewHead(head, head.completeUntil + 1, { ...head.moment, time, ends: latest, isLast: true });
  }

  /** Afterwards, this node has applied every archived entry, and every write acknowledged before the returned log time. */
  private async passBarrier(): Promise<number> {
    const { replica } = this.group;
    const time = replica.logMicros();
    await raceAbort(
      replica.linearizable(BARRIER_TIMEOUT_MS),
      this.options.barrierSignal,
      () => new Error('The node is stopping, and no majority has confirmed its leadership.'),
    );
    return time;
  }

  /**
   * Uploads the applied entries, unless a new leader has already uploaded them. Any member may upload applied entries,
   * because they are committed.
   */
  async flush(): Promise<void> {
    await this.options.uploader.assertPresent();
    const head = await this.log.heads.recent();
    // Only a leader begins an archive, because a follower may lack older entries that the leader has.
    if (!head && !this.hasLed) return;
    const { appliedIndex } = this.group.replica;
    if (head && head.last.index >= appliedIndex) {
      this.archivedIndex = head.last.index;
      return;
    }
    const limit = await this.options.history.limitFor(this.group, ({ index }) => index >= appliedIndex);
    await this.uploadEntries(head, limit.index, 0);
  }

  private async copyHead(): Promise<void> {
    const { uploader, events, now } = this.options;
    const { archive, heads, intents } = this.log;
    if (!heads.isCopyStale) return;
    const pauseMs = this.copiedAt + COPY_PAUSE_MS - now();
    if (pauseMs > 0) await sleep(pauseMs, uploader.signal);
    uploader.signal.throwIfAborted();
    await uploader.assertPresent();
    try {
      uploader.onStored(await heads.writeCopy());
    } catch (error) {
      if (archive.isFolder || uploader.signal.aborted) throw error;
      events.warn(
        { group: this.group.id, why: errorText(error) },
        'the copy of the head was not replaced; no restore needs it',
      );
    } finally {
      this.copiedAt = this.triedCopyAt = now();
    }
    // Each upload lists the intents, so they must not pile up in a folder.
    if (archive.isFolder && !this.options.barrierSignal.aborted) await intents.prune(this.archivedIndex);
  }

  private async uploadEntries(
    head: Head | undefined,
    lastIndex: number,
    completeUntil: number,
    moment?: Moment | null,
  ): Promise<void> {
    const { history, intervalMs, now } = this.options;
    await history.claimStream(this.log, this.group, head, lastIndex, now() - intervalMs);
    for await (const index of this.uploader.uploadLog(head, lastIndex, completeUntil, moment)) {
      this.archivedIndex = index;
      history.addConfirmed(this.group.id, index);
    }
  }
}
