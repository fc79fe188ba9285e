import { type BatchHeader } from '../../log/batch';
import { INITIAL_BOUNDARY } from '../../log/continuity';
import { type FreeSpaceMonitor, DiskFullError } from '../../platform/disk-space';
import type { LogBoundary } from '../../log/log-store';
import type { SegmentedLog } from '../../log/segmented-log';
import { EMPTY_CONFIGURATION, type Configuration, type SnapshotMeta } from '../core';
import { SnapshotError, type SnapshotFileMeta, type SnapshotStore, type StoredSnapshot } from '../snapshot';
import { StableStoreError, retryOnFullDisk, type StableStore } from '../stable';
import type { EventLog } from '../../platform/environment';
import { ReplayBudget } from './replay-budget';
import type { StateMachine } from './state-machine';
import { UNREAD_RETENTION_FACTOR, type UnreadLog } from './unread-log';

interface SnapshotterOptions {
  readonly group: number;
  readonly store: SnapshotStore;
  readonly stable: StableStore;
  readonly log: SegmentedLog;
  readonly machine: StateMachine;
  /** A snapshot is taken each time this many bytes of log have been applied. */
  readonly snapshotBytes: number;
  /** Asks for intermediate snapshots, which keep a restart short. By default, the group has a budget of its own. */
  readonly replayBudget?: ReplayBudget | undefined;
  /**
   * Returns the size limit of the log. When the log exceeds the limit, the oldest entries are dropped, provided that a
   * snapshot covers them. Undefined means no limit.
   */
  readonly retentionBytes: () => number | undefined;
  /** The part of the log that readers still need. Retention keeps this part longer than the rest. */
  readonly unread?: UnreadLog | undefined;
  /** Lets a snapshot installation wait while the disk is full. If omitted, a full disk is an error like any other. */
  readonly space?: FreeSpaceMonitor | undefined;
  readonly events: EventLog;
}

/** The replica whose state is saved and replaced. */
interface SnapshottedReplica {
  configurationAt(index: number): Configuration;
  pauseApplying(): void;
  /** Reports that the state is now at `index`, so that applying continues after it. */
  stateReplaced(index: number): void;
}

/** Thrown if the first entries of the log were trimmed and no readable snapshot covers the missing entries. */
export class NoUsableSnapshotError extends Error {
  override readonly name = 'NoUsableSnapshotError';
}

/** Maximum delay between two snapshot attempts on a full disk, measured in calls of `runMaintenance`. */
const MAX_CALLS_BETWEEN_RETRIES = 32;

function describeRefusedSnapshots({ refused }: SnapshotStore): string {
  if (refused.length === 0) return '';
  return ` (${refused.map(({ file, error }) => `${file}: ${error.message}`).join(' ')})`;
}

function isDiskFullError(error: unknown): boolean {
  if (error instanceof SnapshotError || error instanceof StableStoreError) return error.code === 'DISK_FULL';
  return error instanceof DiskFullError;
}

/**
 * Takes, restores and installs the snapshots of one group. Each snapshot is a single file. Writes continue while a
 * snapshot is taken: the state machine returns a consistent view and copies rows before they change. The class also
 * trims the part of the log that snapshots cover.
 */
export class Snapshotter {
  private replica: SnapshottedReplica | undefined;
  /** The last applied batch. */
  private end: LogBoundary = INITIAL_BOUNDARY;
  /** These two disregard intermediate snapshots. */
  private bytesSinceSnapshot = 0;
  private lastRegularIndex = 0;
  private readonly replayBudget: ReplayBudget;
  private snapshotInProgress: Promise<number> | undefined;
  private installing: Promise<void> | undefined;
  /**
   * Set while a snapshot is due but has failed on a full disk. `left` is the number of `runMaintenance` calls until the
   * next attempt.
   */
  private retry: { readonly callsUntilRetry: number; left: number } | undefined;
  private stopped = false;
  private olderSnapshotsCheck: Promise<void> = Promise.resolve();
  private logHoldCount = 0;
  private isTrimPostponed = false;
  private disabledReason: string | undefined;

  constructor(private readonly options: SnapshotterOptions) {
    this.replayBudget = options.replayBudget ?? new ReplayBudget();
  }

  attach(replica: SnapshottedReplica): void {
    this.replica = replica;
  }

  /** Index of the newest snapshot; 0 if there is none. */
  get newestIndex(): number {
    return this.options.store.newest?.meta.index ?? 0;
  }

  /** Like `newestIndex`, without the intermediate snapshots, which are too many to archive. */
  get regularIndex(): number {
    return Math.min(this.lastRegularIndex, this.newestIndex);
  }

  get newest(): StoredSnapshot | undefined {
    return this.options.store.newest;
  }

  /**
   * Restores the state machine from the newest readable snapshot at startup. Resets the log if the log does not contain
   * the snapshot's last entry. Returns index 0 if there is no snapshot and the whole log is replayed. Throws
   * NoUsableSnapshotError if neither a snapshot nor the whole log is available.
   */
  async restoreNewest(): Promise<SnapshotMeta> {
    const { store, stable, group, log, events } = this.options;
    for (const { file, error } of store.refused) events.warn({ file, err: error }, 'ignored an unusable snapshot');
    for (const { meta, file } of [...store.list()].reverse()) {
      if (meta.index + 1 < log.firstIndex) break;
      try {
        await this.restoreFrom(meta);
      } catch (error) {
        if (!(error instanceof SnapshotError)) throw error;
        events.warn({ file, err: error }, 'a snapshot cannot be read; falling back to an older one');
        await store.quarantine(file, error);
        continue;
      }
      // After a crash between storing a received snapshot and resetting the log, the log does not contain the
      // snapshot's last entry.
      if (log.termAt(meta.index) !== meta.term) await log.reset(meta);
      this.end = meta;
      this.lastRegularIndex = meta.index;
      this.olderSnapshotsCheck = this.checkOlderSnapshots(meta.index);
      return meta;
    }
    const pointer = stable.snapshot(group);
    if (log.firstIndex > 1 || (pointer !== undefined && pointer.index > 0 && log.lastIndex < pointer.index)) {
      throw new NoUsableSnapshotError(
        `The log begins at index ${log.firstIndex}, and no readable snapshot covers what comes before it${describeRefusedSnapshots(store)}. ` +
          'Nothing was deleted. Start the other members, which can provide the data, or see docs/recovery.md.',
      );
    }
    // No snapshot is readable, but the whole log is available for replay. The configuration comes from the snapshot
    // pointer.
    return { index: 0, term: 0, configuration: pointer?.configuration ?? EMPTY_CONFIGURATION };
  }

  /**
   * Called after each applied batch. Takes a snapshot once `snapshotBytes` bytes have been applied since the previous
   * snapshot.
   */
  applied(header: BatchHeader, bytes: number, workMs = 0): void {
    const { index, term, baseOffset, count, hash, time } = header;
    this.end = { index, term, nextOffset: baseOffset + count, hash, time };
    this.bytesSinceSnapshot += bytes;
    this.replayBudget.add(this.options.group, workMs);
    if (
      this.bytesSinceSnapshot < this.options.snapshotBytes ||
      this.snapshotInProgress ||
      this.stopped ||
      this.disabledReason
    )
      return;
    this.takeInBackground();
  }

  /**
   * Must be called every second. Takes intermediate snapshots, retries a snapshot that failed on a full disk, and trims
   * the log if the disk is full.
   */
  runMaintenance(): void {
    if (this.snapshotInProgress || this.stopped || this.disabledReason) return;
    if (this.isTrimPostponed) this.resumeTrimming();
    if (this.retry) this.retry.left -= 1;
    if (this.retry ? this.retry.left <= 0 : this.couldFreeSpace()) this.takeInBackground();
    else if (this.isIntermediateDue()) this.takeInBackground(this.save());
  }

  /**
   * Saves the current state and resolves to the snapshot's index once it is durable. Concurrent calls share one
   * snapshot.
   */
  async take(): Promise<number> {
    if (!this.snapshotInProgress) this.bytesSinceSnapshot = 0;
    return (this.lastRegularIndex = await this.save());
  }

  private isIntermediateDue(): boolean {
    const { group, space } = this.options;
    const bytes = this.newest?.bytes ?? 0;
    return !this.retry && this.replayBudget.isSnapshotDue(group, bytes) && space?.hasSpaceFor(bytes) !== false;
  }

  private save(): Promise<number> {
    if (this.disabledReason !== undefined)
      return Promise.reject(new Error(`Snapshots are disabled: ${this.disabledReason}`));
    this.snapshotInProgress ??= this.writeAfterInstall().finally(() => {
      this.snapshotInProgress = undefined;
    });
    return this.snapshotInProgress;
  }

  /**
   * Takes a new snapshot now, because the newest snapshot turned out to be damaged. Peers need an intact snapshot, and
   * so does this node at its next start.
   */
  replaceNewest(): void {
    if (!this.snapshotInProgress && !this.stopped && this.disabledReason === undefined) this.takeInBackground();
  }

  /**
   * Disables snapshots because the state in memory is wrong. A restart from an older snapshot will repair the state.
   */
  disable(reason: string): void {
    this.disabledReason = reason;
  }

  /**
   * Replaces the state and the log with the snapshot that `targetMeta` describes. The snapshot must already have been
   * received completely.
   */
  async install(targetMeta: SnapshotMeta): Promise<void> {
    await this.snapshotInProgress?.catch(() => undefined);
    this.installing = this.replaceAll(targetMeta).finally(() => {
      this.installing = undefined;
    });
    return this.installing;
  }

  private async replaceAll(targetMeta: SnapshotMeta): Promise<void> {
    const { store, log, events } = this.options;
    const stored = store.list().find(({ meta }) => meta.index === targetMeta.index && meta.term === targetMeta.term);
    if (!stored) throw new Error(`Cannot install the snapshot at index ${targetMeta.index}: it is not in the store.`);
    this.attachedReplica.pauseApplying();
    await this.restoreFrom(stored.meta);
    // The snapshot pointer is written last, because resetting the log may free the disk space that the pointer needs.
    // If the node restarts before the pointer is written, it uses the newest snapshot in the folder.
    await log.reset(stored.meta);
    await retryOnFullDisk(this.options.space, () => this.savePointer(stored.meta, stored.file));
    this.end = stored.meta;
    this.lastRegularIndex = stored.meta.index;
    this.replayBudget.clear(this.options.group);
    this.bytesSinceSnapshot = 0;
    this.attachedReplica.stateReplaced(stored.meta.index);
    await this.removeOld();
    events.info({ index: stored.meta.index, bytes: stored.bytes }, 'installed a snapshot from the leader');
  }

  get isLogHeld(): boolean {
    return this.logHoldCount > 0;
  }

  /**
   * Prevents any trimming of the log until the returned function is called. A backup uses this while it reads the log
   * from the beginning.
   */
  holdLog(): () => void {
    this.logHoldCount += 1;
    let isHeld = true;
    return () => {
      if (isHeld) this.logHoldCount -= 1;
      isHeld = false;
    };
  }

  async stop(): Promise<void> {
    this.stopped = true;
    await this.snapshotInProgress?.catch(() => undefined);
    await this.olderSnapshotsCheck;
    this.replayBudget.clear(this.options.group);
  }

  /** Checks in the background that the older snapshots are intact, before one of them is needed as a fallback. */
  private async checkOlderSnapshots(beforeIndex: number): Promise<void> {
    const { store, events } = this.options;
    for (const snapshot of store.list()) {
      if (snapshot.meta.index >= beforeIndex || this.stopped) continue;
      try {
        const error = await store.check(snapshot);
        if (error) events.warn({ file: snapshot.file, err: error }, 'quarantined a damaged older snapshot');
      } catch (error) {
        events.warn({ file: snapshot.file, err: error }, 'could not check an older snapshot');
      }
    }
  }

  private takeInBackground(snapshot = this.take()): void {
    const { events } = this.options;
    snapshot.then(
      () => {
        this.retry = undefined;
      },
      (error: unknown) => {
        if (!isDiskFullError(error)) {
          events.error({ err: error }, 'could not take a snapshot; will retry when the next one is due');
          return;
        }
        const callsUntilRetry = Math.min(MAX_CALLS_BETWEEN_RETRIES, 2 * (this.retry?.callsUntilRetry ?? 1));
        this.retry = { callsUntilRetry, left: callsUntilRetry };
        events.error({ err: error }, 'not enough disk space for a snapshot; will retry');
      },
    );
  }

  private get attachedReplica(): SnapshottedReplica {
    if (!this.replica) throw new Error('Snapshots need a replica: call attach() first.');
    return this.replica;
  }

  private async restoreFrom(meta: SnapshotFileMeta): Promise<void> {
    const reader = await this.options.store.read(meta.index);
    try {
      const { index, nextOffset, attachments } = meta;
      await this.options.machine.restore(reader.chunks(), { index, nextOffset, attachments });
    } catch (error) {
      // An intact chunk of another snapshot can fail the restore before the hash at the end of the file reveals it.
      if (!(error instanceof SnapshotError)) await reader.verify();
      throw error;
    } finally {
      await reader.close();
    }
  }

  /**
   * Writes a snapshot, but first waits for any snapshot installation in progress. During an installation, the state
   * does not match `end`.
   */
  private writeAfterInstall(): Promise<number> {
    const { installing } = this;
    return installing ? installing.catch(() => undefined).then(() => this.write()) : this.write();
  }

  private async write(): Promise<number> {
    const { store, stable, group } = this.options;
    const isFull = this.isDiskFull;
    // On a full disk, there may be no room for a new snapshot until the log entries that the newest existing snapshot
    // covers are dropped.
    if (isFull) await this.trimToNewest();
    if (this.end.index !== this.newestIndex) await this.writeNow();
    if (isFull) await this.trimToNewest();
    await this.removeOld();
    await this.trimLog(store.list()[0]?.meta.index);
    const { newest } = store;
    // Save the pointer last, because it may need the space that was just freed.
    if (newest && newest.meta.index !== stable.snapshot(group)?.index) await this.savePointer(newest.meta, newest.file);
    return this.newestIndex;
  }

  private async writeNow(): Promise<void> {
    const { store, machine, events } = this.options;
    const { end } = this;
    this.replayBudget.clear(this.options.group);
    const meta: SnapshotFileMeta = {
      ...end,
      hash: Buffer.from(end.hash),
      configuration: this.attachedReplica.configurationAt(end.index),
      attachments: machine.attachments?.(),
    };
    const chunks = machine.snapshot();
    try {
      // Data that the state machine derived from the log must be durable before that log can be trimmed.
      await machine.flush();
      const hash = machine.openSnapshotHash?.();
      const { bytes } = await store.write(meta, chunks, hash).finally(() => hash?.close());
      events.info({ index: meta.index, bytes }, 'took a snapshot');
    } finally {
      // If the write failed before it read the chunks, closing the iterator releases the rows that the state machine
      // has kept for this snapshot.
      chunks[Symbol.iterator]().return?.();
    }
  }

  private removeOld(keep?: number): Promise<void> {
    return this.options.store.removeOld(keep, this.end.index);
  }

  private async savePointer({ index, term, configuration }: SnapshotFileMeta, file: string): Promise<void> {
    await this.options.stable.saveSnapshot(this.options.group, { index, term, file, configuration });
  }

  private get isDiskFull(): boolean {
    return this.options.space?.hasSpaceFor(0) === false;
  }

  /** Whether the disk is full and a new snapshot would allow some of the log to be dropped. */
  private couldFreeSpace(): boolean {
    return this.isDiskFull && this.logHoldCount === 0 && this.lastDroppableIndex(this.end.index) > 0;
  }

  /**
   * Frees disk space. Verifies the newest snapshot, then drops the older snapshot and the log entries between the two
   * snapshots.
   */
  private async trimToNewest(): Promise<void> {
    const { store, events } = this.options;
    if (this.logHoldCount > 0 || this.lastDroppableIndex(this.newestIndex) === 0) return;
    const newest = await store.newestValid();
    if (!newest) return;
    await this.removeOld(1);
    await this.trimLog(newest.meta.index);
    events.info({ index: newest.meta.index }, 'the disk is full: dropped the log that the newest snapshot covers');
  }

  /**
   * Drops the oldest log entries if the log exceeds its size limit, but only entries that snapshots cover.
   * @param oldest index of the oldest snapshot that is kept; the entries after that index are kept too
   */
  private async trimLog(oldest = 0): Promise<void> {
    if (this.logHoldCount > 0) return;
    const lastIndexToDrop = this.lastDroppableIndex(oldest);
    const released = this.options.unread?.release(lastIndexToDrop) ?? lastIndexToDrop;
    this.isTrimPostponed = released < lastIndexToDrop;
    if (released > 0) await this.options.log.truncatePrefix(released);
  }

  private resumeTrimming(): void {
    const { store, events } = this.options;
    this.trimLog(store.list()[0]?.meta.index).catch((error: unknown) =>
      events.warn({ err: error }, 'old segments were not dropped; trying again after the next snapshot'),
    );
  }

  /**
   * Returns the last log index that the size limit allows to be dropped, assuming that there is a snapshot at `index`.
   * Returns 0 if nothing may be dropped.
   */
  private lastDroppableIndex(index: number): number {
    const { log, unread } = this.options;
    const retentionBytes = this.options.retentionBytes();
    if (retentionBytes === undefined) return 0;
    const segments = log.segmentViews();
    let totalBytes = segments.reduce((sum, segment) => sum + segment.bytes, 0);
    let lastIndexToDrop = 0;
    for (const segment of segments) {
      if (unread?.isOnlyCopy(segment.lastIndex)) break;
      const maxBytes = unread?.has(segment.lastIndex) ? retentionBytes * UNREAD_RETENTION_FACTOR : retentionBytes;
      if (totalBytes - segment.bytes < maxBytes || segment.lastIndex > index) break;
      totalBytes -= segment.bytes;
      lastIndexToDrop = segment.lastIndex;
    }
    return lastIndexToDrop;
  }
}
