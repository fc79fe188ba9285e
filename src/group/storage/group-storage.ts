import { join } from 'node:path';
import { BatchKind, payloadOf } from '../../log/batch';
import { DiskFullError, type WatchedDisk } from '../../platform/disk-space';
import { isDiskFull } from '../../platform/files';
import { FileRepairs } from '../../log/repair/file-repairs';
import type { ScheduleOnce } from '../../platform/change-signal';
import { SnapshotRecovery } from './snapshot-recovery';
import { OutcomeStore } from '../../log/outcomes';
import type { SegmentedLog } from '../../log/segmented-log';
import { decodeRulesVersion, Rules, RulesVersionError } from '../../ledger/rules-versions';
import type { HardState, LogPosition, SnapshotMeta } from '../../raft/core';
import { configurationsAbove, type IndexedConfiguration } from '../../raft/replica/entries';
import { NoUsableSnapshotError, Snapshotter } from '../../raft/replica/snapshotter';
import { UnreadLog } from '../../raft/replica/unread-log';
import { type AttachmentStore, SnapshotError, SnapshotStore } from '../../raft/snapshot';
import { StableStoreError, retryOnFullDisk } from '../../raft/stable';
import { GroupRecovery, type GroupRecoveryOptions } from './group-recovery';
import { NodeError } from '../../errors/node-error';
import { IdFileDamageError } from '../../row-store/run-format';
import { IDS_DIRECTORY, IdStore, type IdStoreOptions } from '../../row-store/id-store';
import type { RunCopies } from '../../row-store/run-copies';
import { GroupAttachments } from '../pages/group-attachments';
import type { PageCopies } from '../pages/page-files';
import { type PageSizes, SnapshotPages } from '../pages/snapshot-pages';
import { firstRulesOf, LedgerMachine } from '../ledger-machine';
import type { Scheduler } from '../../platform/environment';
import type { ReplayBudget } from '../../raft/replica/replay-budget';
import { StartupError } from '../../platform/startup-error';

/** A peer or the archive, from which damaged attachments are repaired. */
export type FileCopies = RunCopies & PageCopies;

export interface GroupStorageOptions extends GroupRecoveryOptions {
  readonly config: GroupRecoveryOptions['config'] & {
    readonly dataDir: string;
    readonly snapshotBytes: number;
    /** Size limit of the log. The limit may change while the group runs. */
    readonly retentionBytes?: number | undefined;
  };
  readonly replayBudget?: ReplayBudget | undefined;
  /** The versions of the ledger rules that this program can apply. Only tests replace the default. */
  readonly rules?: Rules | undefined;
  /** Options of the id store. Tests use smaller runs and pages. Tests on a simulated disk also use no worker thread. */
  readonly ids?:
    | ({ readonly pageSizes?: PageSizes | undefined } & Pick<
        IdStoreOptions,
        'runRows' | 'keptRows' | 'runExtras' | 'keptExtras' | 'maker' | 'compressor' | 'isPrefetchStrict' | 'levelSizes'
      >)
    | undefined;
  readonly idMemory?: IdStoreOptions['idMemory'];
  /** Schedules the retries of repairs. */
  readonly after?: ScheduleOnce | undefined;
  readonly runCopies?: (() => readonly FileCopies[]) | undefined;
  /** Schedules the outcome store's periodic work. See OutcomeStoreOptions. */
  readonly scheduler?: Pick<Scheduler, 'every'> | undefined;
}

const HASH_SEED_DIGITS = 8;

/** Everything that one Raft group stores on this node's disk: votes, log, outcomes, snapshots and ids. */
export class GroupStorage {
  readonly space: WatchedDisk | undefined;
  readonly repairs: FileRepairs;
  readonly attachments: AttachmentStore;

  private constructor(
    private readonly options: GroupStorageOptions,
    readonly log: SegmentedLog,
    readonly outcomes: OutcomeStore,
    readonly machine: LedgerMachine,
    readonly ids: IdStore,
    readonly pages: SnapshotPages,
    readonly snapshots: SnapshotStore,
    readonly snapshotter: Snapshotter,
    /** Tracks the parts of the log that retention must keep because a reader still needs them. */
    readonly unread: UnreadLog,
    readonly hardState: HardState,
    /** The snapshot that the state was restored from. */
    readonly snapshotMeta: SnapshotMeta,
    /** The configurations in the log after the snapshot that the state was restored from. */
    readonly configurations: readonly IndexedConfiguration[],
    /** The last entry that this node may have acknowledged but no longer has. */
    readonly mayHaveLost: LogPosition | undefined,
  ) {
    this.space = options.space;
    this.repairs = ids.repairs;
    this.attachments = new GroupAttachments(ids.receiver, pages.files);
  }

  /**
   * Opens and recovers the group's storage. Rejects with StartupError if the data on disk is unusable and no peer can
   * repair it.
   */
  static async open(options: GroupStorageOptions): Promise<GroupStorage> {
    try {
      const storage = await GroupStorage.openParts(options);
      options.onStartupDamage?.(undefined);
      return storage;
    } catch (error) {
      if (!isOutOfSpace(error)) throw error;
      const detail = error instanceof Error ? error.message : '';
      throw new StartupError(
        `${options.config.dataDir}: the disk is full (${detail}) Free some disk space, and start again`,
        1,
        { cause: error },
      );
    }
  }

  private static async openParts(options: GroupStorageOptions): Promise<GroupStorage> {
    const { group, config, data, events, space, rules = new Rules() } = options;
    const vote = data.stable.voteState(group);
    if (vote.kind === 'doubtful') throw unknownVoteError(config.dataDir, vote.reason);
    const { hardState } = vote;
    const recovery = new GroupRecovery(options, hardState);
    const log = await recovery.openLog();
    logRecoveryResult(log, options);
    const outcomes = await OutcomeStore.open({ log, files: data.files, space, scheduler: options.scheduler });
    const hashSeed = hashSeedOf(data.nodeId);
    const ids = await openIds(options, hashSeed);
    const pages = openPages(options, ids.repairs);
    const machine = new LedgerMachine(outcomes, hashSeed, rules, ids, firstRulesOf(group), pages);
    const snapshots = await openSnapshots(options);
    const unread = new UnreadLog();
    const snapshotter = new Snapshotter({
      group,
      store: snapshots,
      stable: data.stable,
      log,
      machine,
      snapshotBytes: config.snapshotBytes,
      replayBudget: options.replayBudget,
      retentionBytes: () => config.retentionBytes,
      unread,
      space,
      events,
    });
    const close = (): Promise<void> =>
      ids
        .stop()
        .then(() => outcomes.close())
        .then(() => log.close());
    const snapshotMeta = await restoreWithPeers(options, snapshotter, snapshots, log).catch(async (error: unknown) => {
      await close();
      throw error;
    });
    if (snapshotMeta instanceof NoUsableSnapshotError) {
      const mark = await recovery.lastAcknowledged(log).finally(close);
      if (await recovery.startOver(snapshotMeta.message, mark)) return GroupStorage.open(options);
      throw new StartupError(`${config.dataDir}: ${snapshotMeta.message}`, 1);
    }
    events.debug({ index: snapshotMeta.index, offset: machine.nextOffset }, 'the state is restored');
    await removeOrphans(snapshots, ids, pages);
    ids.beginMerging();
    const configurations = await readConfigurations(log, snapshotMeta.index, rules, config.dataDir);
    const mayHaveLost = await recovery.possibleLoss(log);
    if (mayHaveLost && options.peers?.alone()) throw lostEntriesError(log, data.groupFolder(group));
    return new GroupStorage(
      options,
      log,
      outcomes,
      machine,
      ids,
      pages,
      snapshots,
      snapshotter,
      unread,
      hardState,
      snapshotMeta,
      configurations,
      mayHaveLost,
    );
  }

  /** Stores the loss mark, after the leader has revealed that this node lacks entries that it had acknowledged. */
  async recordLoss(mark: LogPosition): Promise<void> {
    const { group, data, events } = this.options;
    if (!data.stable.lossMark(group)) {
      events.warn(
        { lastIndex: this.log.lastIndex, term: mark.term },
        'this node lacks entries that it had acknowledged, so its disk is an old image or loses writes; it gets them from the leader, and votes for no shorter log until then',
      );
    }
    await retryOnFullDisk(this.space, () => data.stable.saveLossMark(group, mark));
  }

  /**
   * Deletes the loss mark. Call this when this node has the lost entries again, or when it is certain that those
   * entries were never committed.
   */
  async clearRecordedLoss(): Promise<void> {
    const { group, data } = this.options;
    await this.log.clearRecordedLoss();
    await retryOnFullDisk(this.space, () => data.stable.saveLossMark(group, undefined));
  }

  async close(): Promise<void> {
    await this.snapshotter.stop();
    await this.ids.stop();
    await this.pages.stop();
    await this.outcomes.close();
    try {
      await this.log.close();
    } catch (error) {
      // Entries that were waiting for free space were never acknowledged, so it is safe to lose them.
      if (!(error instanceof DiskFullError)) throw error;
    }
    await this.saveLogEnd();
  }

  /**
   * Persists the end position of the log. The next startup uses this position to detect a missing tail, which the log
   * alone may not reveal.
   */
  private async saveLogEnd(): Promise<void> {
    const { group, data } = this.options;
    const { durableIndex: index } = this.log;
    const term = this.log.termAt(index);
    if (term === undefined) throw new Error(`The log does not know the term of its last durable entry ${index}.`);
    try {
      await data.stable.saveLogEnd(group, { index, term });
    } catch (error) {
      // The previously saved position stays on disk. That position is an earlier end of the same log, so it is still a
      // valid lower bound.
      if (!isOutOfSpace(error)) throw error;
    }
  }
}

/** Each node has its own seed, so that an attacker can't choose ids and names that collide in the hash tables of all nodes. */
export function hashSeedOf(nodeId: string): number {
  return Number.parseInt(nodeId.slice(0, HASH_SEED_DIGITS), 16);
}

function logRecoveryResult(log: SegmentedLog, { events }: GroupStorageOptions): void {
  const { torn } = log.recovery;
  if (torn?.bytes === 0) {
    events.warn({ ...torn }, 'the last segment of the log is shorter than it was');
  } else if (torn) {
    const copyText = torn.keptAs ? 'a copy of its bytes was saved' : 'there was no space to save a copy';
    events.warn({ ...torn }, `a torn tail was cut off the log; ${copyText}`);
  }
  events.debug({ firstIndex: log.firstIndex, lastIndex: log.lastIndex }, 'the log is open');
}

function openIds(options: GroupStorageOptions, seed: number): Promise<IdStore> {
  const { group, data, events, ids, after, runCopies } = options;
  return IdStore.open({
    directory: join(data.groupFolder(group), IDS_DIRECTORY),
    files: data.files,
    seed,
    events,
    repairs: new FileRepairs(events, after),
    copies: runCopies,
    queryError: idDamageError,
    idMemory: options.idMemory,
    ...ids,
  });
}

function openSnapshots({ group, data, space }: GroupStorageOptions): Promise<SnapshotStore> {
  const directory = join(data.groupFolder(group), 'snapshots');
  return SnapshotStore.open({ directory, files: data.files, clusterId: data.clusterId, group, space });
}

function openPages(options: GroupStorageOptions, repairs: FileRepairs): SnapshotPages {
  const { group, data, events, runCopies: copies, ids } = options;
  const sizes = ids?.pageSizes;
  return new SnapshotPages({ folder: data.groupFolder(group), files: data.files, events, repairs, copies, sizes });
}

async function removeOrphans(snapshots: SnapshotStore, ids: IdStore, pages: SnapshotPages): Promise<void> {
  // A partly received snapshot is not listed yet, so its attachments would be mistaken for orphans.
  if (await snapshots.isReceiving()) return;
  const needed = snapshots.list().flatMap(({ meta }) => meta.attachments ?? []);
  await ids.removeOrphans(await pages.runsNeededBy(needed));
  await pages.removeOrphans(needed);
}

function isOutOfSpace(error: unknown): boolean {
  if (error instanceof StableStoreError || error instanceof SnapshotError) return error.code === 'DISK_FULL';
  return error instanceof DiskFullError || isDiskFull(error);
}

/** Like `restoreState`, but returns the error only if this node is alone, or may safely start over. */
async function restoreWithPeers(
  { config, peers, events, onStartupDamage }: GroupStorageOptions,
  snapshotter: Snapshotter,
  store: SnapshotStore,
  log: SegmentedLog,
): Promise<SnapshotMeta | NoUsableSnapshotError> {
  const recovery = peers && new SnapshotRecovery({ peers, log, store, events });
  for (;;) {
    const restored = await restoreState(snapshotter, config.dataDir);
    if (!(restored instanceof NoUsableSnapshotError) || !recovery || peers.alone()) return restored;
    const { file = '', error } = store.refused.at(-1) ?? {};
    const path = error?.cause instanceof IdFileDamageError ? error.cause.file : store.pathOf(file);
    onStartupDamage?.({ file: path, problem: restored.message });
    if ((await recovery.step(restored.message)) === 'start over') return restored;
  }
}

/**
 * Restores the newest snapshot. If no snapshot is usable, returns the error instead of throwing it, since the node may
 * be able to resync from its peers.
 */
async function restoreState(snapshotter: Snapshotter, dataDir: string): Promise<SnapshotMeta | NoUsableSnapshotError> {
  try {
    return await snapshotter.restoreNewest();
  } catch (error) {
    if (error instanceof NoUsableSnapshotError) return error;
    throw startupErrorOf(error, dataDir);
  }
}

/**
 * Reads the configurations in the log after the snapshot. Also checks that this program supports every rules version
 * that the log activates. Without this check, the node would start, and then exit as soon as it applied an entry with
 * an unsupported version.
 */
async function readConfigurations(
  log: SegmentedLog,
  after: number,
  rules: Rules,
  dataDir: string,
): Promise<readonly IndexedConfiguration[]> {
  try {
    return await configurationsAbove(log, after, (header, batch) => {
      if (header.kind !== BatchKind.Version) return;
      rules.check(decodeRulesVersion(payloadOf(batch)), `Entry ${header.index} of the log switches on`);
    });
  } catch (error) {
    throw startupErrorOf(error, dataDir);
  }
}

function startupErrorOf(error: unknown, dataDir: string): unknown {
  if (!(error instanceof RulesVersionError)) return error;
  return new StartupError(`${dataDir}: ${error.message}`, 1, { cause: error });
}

/** The message names no last entry, because a loss mark is only an upper bound. */
function lostEntriesError(log: SegmentedLog, folder: string): StartupError {
  const path = log.segmentViews().at(-1)?.path ?? folder;
  return new StartupError(
    `${path} from byte ${log.recovery.torn?.position ?? 0} on: the entries after entry ${log.lastIndex} are missing. ` +
      'They may have been acknowledged, and this node knows no other member that could have them. ' +
      'Restore the data directory from a backup, or start the node with --start-join-addrs if there are other members',
    1,
  );
}

function unknownVoteError(dataDir: string, reason: string): StartupError {
  return new StartupError(
    `${dataDir}: this node no longer knows how it voted (${reason}), ` +
      `and a second vote in the same term could split the cluster. ` +
      'Remove the data directory and start the node with --start-join-addrs: it joins again under its name and gets everything from its peers',
    1,
  );
}

/** Returns the error for a query that needs a corrupt id file. */
export function idDamageError(damage: IdFileDamageError): NodeError {
  const message = `${damage.message} Retry on this node or on another one.`;
  return new NodeError('IDS_DAMAGED', message, { cause: damage });
}
