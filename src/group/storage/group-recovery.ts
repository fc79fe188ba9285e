import { basename, join } from 'node:path';
import { FIRST_STREAM_GROUP } from '../../ledger/metadata/catalog-table';
import type { DamagedFile } from '../../log/repair/file-repairs';
import { LogDamageError, LogVersionError, type LogDamage } from '../../log/log-errors';
import { highestIndexIn, quarantineCoveredSegments, quarantineSegments } from '../../log/repair/quarantine';
import { recordedLoss } from '../../log/lost-entries';
import { RESET_MARKER_FILE } from '../../log/segment-files';
import { firstIndexOf } from '../../log/segment-header';
import { SegmentedLog } from '../../log/segmented-log';
import type { WatchedDisk } from '../../platform/disk-space';
import type { EventLog } from '../../platform/environment';
import { type FileSystem, listIfExists } from '../../platform/files';
import {
  EMPTY_CONFIGURATION,
  END_OF_TERM,
  isAtLeastAsUpToDate,
  type HardState,
  type LogPosition,
} from '../../raft/core';
import { SEGMENTS_PER_AGE } from '../../raft/replica/age-retention';
import type { LogBoundary } from '../../log/log-store';
import { SnapshotError, SnapshotReader } from '../../raft/snapshot';
import type { StableStore } from '../../raft/stable';
import { LogRepair, type RepairPeers } from './log-repair';
import { StartupError } from '../../platform/startup-error';

/** The part of the node's data directory that a group uses. */
export interface GroupDirectory {
  readonly files: FileSystem;
  readonly stable: StableStore;
  readonly clusterId: string;
  readonly nodeId: string;
  groupFolder(group: number): string;
}

export interface GroupRecoveryOptions {
  readonly group: number;
  readonly config: {
    readonly segmentBytes: number;
    /** Maximum age of log entries in milliseconds. Undefined means no age limit. */
    readonly retentionAge?: number | undefined;
    /** Size of the in-memory cache of the newest entries. */
    readonly cacheBytes?: number | undefined;
  };
  readonly data: GroupDirectory;
  readonly events: EventLog;
  readonly fatal: (error: unknown) => void;
  /**
   * Peers that can provide lost entries. Without peers, corruption that can't be repaired locally fails the startup.
   */
  readonly peers?: RepairPeers | undefined;
  /** Called with the damage that keeps the group from opening, and with undefined once it is open. */
  readonly onStartupDamage?: ((damage: DamagedFile | undefined) => void) | undefined;
  /**
   * Reports whether the disk is full. If this monitor is omitted, a full disk ends the process. The caller must close
   * the monitor.
   */
  readonly space?: WatchedDisk | undefined;
}

/**
 * Segment settings for stream logs. These logs start with small segments, because a node may have a thousand stream
 * partitions, many of them nearly empty.
 */
const STREAM_LOG_OPTIONS = { firstSegmentBytes: 64 << 10, usedBeforeNext: 1 / 8 };
/**
 * Segment settings for the ledger's partitions other than partition 0. The load is divided among them, so their flushes
 * are smaller under the same load. Their syncs also overlap, so a slower sync costs less than writing every byte twice.
 */
const PARTITION_LOG_OPTIONS = { largeFlushBytes: 8 << 10 };

const NO_PEERS: Pick<RepairPeers, 'peers' | 'call'> = {
  peers: () => [],
  call: () => Promise.reject(new Error('This node has no peers.')),
};

const WEEK_MS = 7 * 24 * 3_600_000;

/**
 * Opens the log at startup, even if part of it was lost. Corruption is repaired with entries from peers. If that is
 * impossible, the corrupt segments are quarantined, and the node continues with the rest of the log. The node also
 * stores a loss mark, which records how much of the log may have been lost. docs/internals/stable-storage.md explains
 * why that is safe.
 */
export class GroupRecovery {
  private readonly dir: string;
  /** The location (file and position) that was last repaired with entries from peers. */
  private lastPeerRepairLocation: string | undefined;
  /**
   * Locations for which a local repair was attempted. If such a location is still corrupt, it has to be repaired with
   * entries from peers.
   */
  private readonly locallyRepairedLocations = new Set<string>();

  constructor(
    private readonly options: GroupRecoveryOptions,
    private readonly hardState: HardState,
  ) {
    this.dir = join(options.data.groupFolder(options.group), 'log');
  }

  /** Opens the log, repairing it as often as necessary. Rejects with StartupError if no repair is possible. */
  async openLog(): Promise<SegmentedLog> {
    // Opening creates a first segment, and restoring a snapshot resets a shorter log. Either would hide the loss.
    if (await this.lacksAllSegments()) await this.markUnknownEnd('has no segment');
    const log = await this.openWithRepairs();
    try {
      if (this.endsBeforeSnapshot(log)) await this.markUnknownEnd('ends before its snapshot');
    } catch (error) {
      await log.close();
      throw error;
    }
    return log;
  }

  /** Only a reset and a quarantine remove the last segment, and both leave a marker first. */
  private async lacksAllSegments(): Promise<boolean> {
    const names = await listIfExists(this.options.data.files, this.dir);
    if (names.includes(RESET_MARKER_FILE) || recordedLoss(names) !== undefined) return false;
    return names.every((name) => firstIndexOf(name) === undefined);
  }

  /**
   * Whether the log is shorter than its own recovery explains. A received snapshot's file can be ahead of the log after
   * a crash, but the pointer is saved only once the log has reached it.
   */
  private endsBeforeSnapshot({ lastIndex, recovery }: SegmentedLog): boolean {
    if (recovery.torn || recovery.lostAcknowledged !== undefined) return false;
    return lastIndex < (this.options.data.stable.snapshot(this.options.group)?.index ?? 0);
  }

  /**
   * Stores a loss mark for a log whose end has left no trace, so that only the stored term limits it. A node without
   * peers rejects with StartupError and stores no mark, so it starts again once the files are back.
   */
  private async markUnknownEnd(problem: string): Promise<void> {
    const { group, data, peers, events } = this.options;
    const { term } = this.hardState;
    // A group creates its log before it enters its first term.
    if (term === 0) return;
    if (peers?.alone()) {
      // A single node begins a term at every start, so an end in this term is exact, and `possibleLoss` checks it.
      if (data.stable.logEnd(group)?.term === term) return;
      throw new StartupError(
        `${this.dir} ${problem}, so entries are missing. They may have been acknowledged, and this node knows no other ` +
          'member that could have them. Put the files back, restore the data directory from a backup, ' +
          'or start the node with --start-join-addrs if there are other members',
        1,
      );
    }
    const stored = data.stable.lossMark(group);
    const mark = { index: END_OF_TERM, term };
    if (stored && isAtLeastAsUpToDate(stored, mark)) return;
    await data.stable.saveLossMark(group, mark);
    // A group that moves back to this node has kept only its votes, which is no reason for a warning.
    const level = (await data.files.exists(join(data.groupFolder(group), 'snapshots'))) ? 'warn' : 'info';
    events[level]({ dir: this.dir, term }, `the log ${problem}; this node withholds its vote until it has caught up`);
  }

  private async openWithRepairs(): Promise<SegmentedLog> {
    for (;;) {
      try {
        return await this.tryToOpen();
      } catch (error) {
        if (error instanceof LogVersionError) throw new StartupError(error.message, 1);
        if (!(error instanceof LogDamageError)) throw error;
        await this.repair(error);
      }
    }
  }

  /**
   * Quarantines the whole log, because the log does not continue from any usable snapshot. The leader will resend
   * everything.
   * @param mark see `lastAcknowledged`
   * @returns false if there is no other node to get the data from
   */
  async startOver(why: string, mark: LogPosition): Promise<boolean> {
    const { group, peers, data, events } = this.options;
    if (!peers || peers.alone()) return false;
    await data.stable.saveLossMark(group, mark);
    const setAside = await quarantineSegments({ ...this.location, fromIndex: 1, lostIndex: mark.index });
    // Clear the configuration. If this node kept a configuration that is older than the lost log, the node could elect
    // itself.
    await data.stable.saveSnapshot(group, { index: 0, term: 0, file: '', configuration: EMPTY_CONFIGURATION });
    events.warn({ why, setAside, mark }, 'this node starts over and will resync everything from the leader');
    return true;
  }

  /**
   * Returns the last entry that this node may have acknowledged but no longer has, according to the log and the stable
   * store.
   */
  async possibleLoss(log: SegmentedLog): Promise<LogPosition | undefined> {
    const { group, data } = this.options;
    const { stable } = data;
    const storedMark = stable.lossMark(group);
    const { lostAcknowledged } = log.recovery;
    const known = lostAcknowledged === undefined || (storedMark && storedMark.index >= lostAcknowledged);
    // The term of a lost entry is unknown, but can't be higher than the stored term.
    const newMark = known ? undefined : { index: lostAcknowledged, term: this.hardState.term };
    const mark = laterPosition(laterPosition(storedMark, newMark), stable.logEnd(group));
    if (!mark || isAtLeastAsUpToDate({ index: log.lastIndex, term: log.lastTerm }, mark)) {
      if (storedMark) await stable.saveLossMark(group, undefined);
      if (lostAcknowledged !== undefined) await log.clearRecordedLoss();
      return undefined;
    }
    if (mark !== storedMark) await stable.saveLossMark(group, mark);
    return mark;
  }

  /** Returns the last entry that this node may have acknowledged. An open log knows its term, so the bound is tight. */
  async lastAcknowledged(log: SegmentedLog): Promise<LogPosition> {
    const end = (await this.possibleLoss(log)) ?? { index: log.lastIndex, term: log.lastTerm };
    const { index, term } = laterPosition(end, this.options.data.stable.snapshot(this.options.group)) ?? end;
    return { index, term };
  }

  /** Returns the end of the log before a damaged segment, if the newest snapshot ends exactly there. */
  private async boundaryInSnapshot({ position, fromIndex }: LogDamage): Promise<LogBoundary | undefined> {
    const { group, data } = this.options;
    const pointer = data.stable.snapshot(group);
    if (position > 0 || !pointer?.index || pointer.index !== fromIndex - 1) return undefined;
    const path = join(data.groupFolder(group), 'snapshots', pointer.file);
    return SnapshotReader.use(data.files, path, async ({ meta }) => meta).catch((error: unknown) => {
      // The snapshot's own damage is handled once the log is open.
      if (error instanceof SnapshotError) return undefined;
      throw error;
    });
  }

  private tryToOpen(): Promise<SegmentedLog> {
    const { group, config, data, fatal, space } = this.options;
    return SegmentedLog.open({
      dir: this.dir,
      files: data.files,
      group,
      segmentBytes: config.segmentBytes,
      ...(group > 0 && (group < FIRST_STREAM_GROUP ? PARTITION_LOG_OPTIONS : STREAM_LOG_OPTIONS)),
      ...(config.cacheBytes !== undefined && { cacheBytes: config.cacheBytes }),
      segmentAge: segmentAgeOf(config.retentionAge),
      space,
      onFatal: fatal,
    });
  }

  private async repair(error: LogDamageError): Promise<void> {
    const { group, peers, data, events } = this.options;
    const { damage } = error;
    const location = locationOf(damage);
    const before = error.before ?? (await this.boundaryInSnapshot(damage));
    const repair = new LogRepair({ ...this.location, peers: peers ?? NO_PEERS, events }, { damage, before });
    this.options.onStartupDamage?.({ file: damage.file, problem: error.message });
    if (!this.locallyRepairedLocations.has(location)) {
      this.locallyRepairedLocations.add(location);
      if (await repair.locally()) return;
    }
    if (!peers || peers.alone()) throw new StartupError(error.message, 1);
    events.warn({ ...damage, err: error }, 'the log is damaged; asking the peers for the entries');
    // If the same location is corrupt again, either the disk loses writes or the fetched entries don't match the log.
    const isRepeated = this.lastPeerRepairLocation === location;
    this.lastPeerRepairLocation = location;
    if (!isRepeated && (await repair.run(peers.pause)) === 'repaired') return;
    const fromIndex = firstIndexOf(basename(damage.file)) ?? 1;
    const covered = await quarantineCoveredSegments(this.location, fromIndex, data.stable.snapshot(group)?.index ?? 0);
    if (covered.length > 0) {
      events.warn(
        { ...damage, setAside: covered },
        'no peer has the missing entries: the oldest part of the log is quarantined',
      );
      return;
    }
    const mark = await this.markLoss();
    const setAside = await quarantineSegments({ ...this.location, fromIndex, lostIndex: mark.index });
    // The remaining log may end before a configuration change. This node would then fall back to the initial
    // configuration, and could elect itself.
    const snapshotPointer = data.stable.snapshot(group);
    if (snapshotPointer?.index === 0) {
      await data.stable.saveSnapshot(group, { ...snapshotPointer, configuration: EMPTY_CONFIGURATION });
    }
    events.warn(
      { ...damage, setAside, mark },
      'no peer has the missing entries: the damaged part of the log is quarantined',
    );
  }

  private get location() {
    return { group: this.options.group, dir: this.dir, files: this.options.data.files };
  }

  /**
   * Persists the highest position that this node may have acknowledged. Must be called before anything is quarantined.
   * The position consists of the stored term and the highest index that occurs in the log, in the snapshot pointer or
   * in an earlier loss mark.
   */
  private async markLoss(): Promise<LogPosition> {
    const { group, data } = this.options;
    const { stable, files } = data;
    const known = [
      await highestIndexIn(files, this.dir),
      stable.snapshot(group)?.index ?? 0,
      stable.lossMark(group)?.index ?? 0,
      stable.logEnd(group)?.index ?? 0,
    ];
    const mark = { index: Math.max(...known), term: this.hardState.term };
    await stable.saveLossMark(group, mark);
    return mark;
  }
}

/**
 * Returns the age at which a segment is rolled over. Without age-based retention, the age is one week. An age limit is
 * needed because a node with little traffic would otherwise write to one segment for years, and only finished segments
 * are scrubbed or dropped by size-based retention.
 * @param retentionAge in milliseconds
 * @returns the age in microseconds
 */
function segmentAgeOf(retentionAge = WEEK_MS * SEGMENTS_PER_AGE): number {
  return (retentionAge * 1_000) / SEGMENTS_PER_AGE;
}

function laterPosition(a: LogPosition | undefined, b: LogPosition | undefined): LogPosition | undefined {
  if (!a || !b) return a ?? b;
  return isAtLeastAsUpToDate(a, b) ? a : b;
}

function locationOf({ file, position }: LogDamage): string {
  return `${file}:${position}`;
}
