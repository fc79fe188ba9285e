/**
 * Creates the data directory for the first node of a new cluster from a backup. The log, outcomes and state are copied
 * byte for byte. One extra entry at the end makes this node the only voter, so that everything in the backup is
 * committed as soon as the node starts. The new cluster gets a new id, so that it rejects peers and gossip from the old
 * cluster. Every group is created in the same way.
 */

import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { BatchKind, type BatchHeader, readHeader, sealBatch } from '../log/batch';
import { encodeValues, RecordType } from '../log/chunk';
import { boundaryAfter } from '../log/continuity';
import type { FileSystem } from '../platform/files';
import type { LogFailedError } from '../log/log-errors';
import type { LogBoundary } from '../log/log-store';
import { OutcomeStore } from '../log/outcomes';
import { SegmentedLog } from '../log/segmented-log';
import { encodeCommand } from '../ledger/codecs/command-codec';
import type { Command } from '../ledger/commands/commands';
import { OUTCOME_ROW_BYTES } from '../ledger/records/outcome-row';
import type { BackupSource } from '../raft/backup';
import { EMPTY_CONFIGURATION, encodeConfiguration, type Server } from '../raft/core';
import { COPY_ID_SUFFIX } from '../platform/cluster-identity';
import { systemClock } from '../platform/environment';
import { SnapshotReader, SnapshotStore, type StoredSnapshot } from '../raft/snapshot';
import { LevelStableStore, type StableStore } from '../raft/stable';
import { groupFolder } from '../raft/stable/group-folders';
import { storedAttachments } from './stored-attachments';
import { splitIntoFiles } from './split-into-files';

const NODE_ID_BYTES = 8;
const CLUSTER_ID_BYTES = 16;
const MIB = 1024 * 1024;
const CACHE_BYTES = 4 * MIB;
/** The number of bytes written between two syncs. It limits how much data waits in memory to be written. */
const SYNC_EVERY_BYTES = 8 * MIB;
/** A placeholder address. When the node first starts, it replaces the placeholder with its real address. */
const UNKNOWN_ADDRESS = '127.0.0.1:8300';
const INCOMING_SNAPSHOT_FILE = 'incoming.snapshot';
const MAX_COMMANDS_PER_ENTRY = 1_024;

interface NewDirectoryOptions {
  readonly source: BackupSource;
  /** The new data directory, which must not exist yet. After a failure, the caller must remove it. */
  readonly dataDir: string;
  readonly nodeName: string;
  readonly clusterId?: string | undefined;
  readonly files: FileSystem;
  /** Called with the number of bytes of each write. */
  readonly onBytes: (bytes: number) => void;
}

type DirectoryPlace = Pick<NewDirectoryOptions, 'dataDir' | 'files'>;

export interface NewDirectory {
  readonly clusterId: string;
  readonly nodeId: string;
  /** Index of the entry that makes this node the only voter. */
  readonly configurationIndex: number;
}

interface GroupWriterOptions extends Omit<NewDirectoryOptions, 'nodeName'> {
  readonly clusterId: string;
  /** This node, which is the only voter. */
  readonly server: Server;
  readonly stable: StableStore;
}

export async function makeDirectory(options: NewDirectoryOptions): Promise<NewDirectory> {
  const { dataDir, files, nodeName } = options;
  const clusterId = options.clusterId ?? newClusterId();
  const nodeId = randomBytes(NODE_ID_BYTES).toString('hex');
  const server = { id: nodeId, name: nodeName, rpcAddr: UNKNOWN_ADDRESS };
  // Only the first group stores addresses. The other groups look up addresses in the first group.
  const serverWithoutAddress = { ...server, rpcAddr: '' };
  const { partitions } = options.source.header;
  const stable = await LevelStableStore.open({ dataDir, files });
  try {
    const createdAt = systemClock.wallMicros();
    await stable.initialise({ clusterId: '', nodeName, nodeId, createdAt, partitions: 0 });
    const configurationIndex = await new GroupWriter({ ...options, clusterId, server, stable }).run();
    const groups: number[] = [];
    for (let source = await options.source.next?.(); source; source = await source.next?.()) {
      await new GroupWriter({ ...options, source, clusterId, server: serverWithoutAddress, stable }).run();
      groups.push(source.header.group);
    }
    const placements = groups.map((group): Command => ({ kind: 'place_group', group, members: [nodeId] }));
    await appendToFirstGroup(options, stable, placements);
    // Joining comes last, because a node does not start on its own in a directory that belongs to no cluster.
    await stable.joinCluster(clusterId, partitions);
    return { clusterId, nodeId, configurationIndex };
  } finally {
    await stable.close();
  }
}

/** Appends system commands to a directory that `makeDirectory` has created, and in which no node has run yet. */
export async function appendSystemCommands(place: DirectoryPlace, commands: readonly Command[]): Promise<void> {
  if (commands.length === 0) return;
  const stable = await LevelStableStore.open(place);
  await appendToFirstGroup(place, stable, commands).finally(() => stable.close());
}

async function appendToFirstGroup(
  place: DirectoryPlace,
  stable: StableStore,
  commands: readonly Command[],
): Promise<void> {
  if (commands.length === 0) return;
  const writer = new EntryWriter(place, 0);
  const log = await writer.openLog();
  try {
    for (let from = 0; from < commands.length; from += MAX_COMMANDS_PER_ENTRY) {
      const values = commands.slice(from, from + MAX_COMMANDS_PER_ENTRY).map((command) => encodeCommand(command));
      const { lastIndex: index, lastTerm: term, nextOffset, lastTime: time, lastHash: hash } = log;
      const end = { index, term, nextOffset, time, hash };
      await writer.append(log, end, { kind: BatchKind.System, term }, encodeValues(RecordType.Ledger, values));
    }
    await stable.saveLogEnd(0, { index: log.lastIndex, term: log.lastTerm });
  } finally {
    await log.close();
  }
}

class GroupWriter {
  private readonly group: number;
  private readonly folder: string;
  private readonly entries: EntryWriter;

  constructor(private readonly options: GroupWriterOptions) {
    this.group = options.source.header.group;
    this.folder = groupFolder(options.dataDir, this.group);
    this.entries = new EntryWriter(options, this.group);
  }

  /**
   * Writes the group's snapshot and log.
   * @returns the index of the entry that makes this node the only voter
   */
  async run(): Promise<number> {
    const { group } = this;
    const { stable, server } = this.options;
    await stable.createGroup(group);
    const snapshot = await this.writeSnapshot();
    const last = await this.writeLog();
    const pointer = snapshot ? { ...snapshot.meta, file: snapshot.file } : NO_SNAPSHOT;
    const { index, term, file, configuration } = pointer;
    await stable.saveSnapshot(group, { index, term, file, configuration });
    await stable.saveHardState(group, { term: last.term, vote: server.id });
    await stable.saveLogEnd(group, { index: last.index, term: last.term });
    return last.index;
  }

  /** Copies the snapshot and changes its cluster id. */
  private async writeSnapshot(): Promise<StoredSnapshot | undefined> {
    const { files, source } = this.options;
    const store = await SnapshotStore.open({
      directory: join(this.folder, 'snapshots'),
      files,
      clusterId: this.options.clusterId,
      group: this.group,
    });
    const incomingSnapshotPath = join(this.folder, INCOMING_SNAPSHOT_FILE);
    if (!source.header.snapshot) return undefined;
    await this.receiveSnapshotFiles(incomingSnapshotPath);
    const reader = await SnapshotReader.open(files, incomingSnapshotPath);
    try {
      return await store.write(reader.meta, reader.chunks());
    } finally {
      await reader.close();
      await files.unlink(incomingSnapshotPath);
    }
  }

  private async receiveSnapshotFiles(path: string): Promise<void> {
    const { files, source, onBytes } = this.options;
    const { bytes = 0, attachments = [] } = source.header.snapshot ?? {};
    const { folder } = this;
    async function* parts(): AsyncGenerator<{ path: string; bytes: number }, void, undefined> {
      yield { path, bytes };
      yield* storedAttachments(files, folder, attachments);
    }
    await splitIntoFiles(files, parts(), source.snapshot(), onBytes);
  }

  /**
   * Writes the group's log.
   * @returns the entry that makes this node the only voter
   */
  private async writeLog(): Promise<LogBoundary> {
    const { files, source } = this.options;
    const log = await this.entries.openLog();
    const outcomes = await OutcomeStore.open({ log, files });
    try {
      if (source.header.before.index > 0) await log.reset(source.header.before);
      const end = await this.copyEntries(log, outcomes);
      return await this.appendConfiguration(log, end);
    } finally {
      await outcomes.close();
      await log.close();
    }
  }

  private async copyEntries(log: SegmentedLog, outcomes: OutcomeStore): Promise<LogBoundary> {
    let end = this.options.source.header.before;
    let unsyncedBytes = 0;
    for await (const { batches, outcomes: rows } of this.options.source.entries()) {
      const first = end.nextOffset;
      for (const batch of batches) {
        const header = readHeader(batch);
        log.append(batch);
        writeOutcomes(outcomes, header, rows, first);
        end = boundaryAfter(header);
        unsyncedBytes += batch.length;
        this.options.onBytes(batch.length);
      }
      if (unsyncedBytes < SYNC_EVERY_BYTES) continue;
      unsyncedBytes = 0;
      await log.sync();
      await outcomes.sync();
    }
    return end;
  }

  private appendConfiguration(log: SegmentedLog, end: LogBoundary): Promise<LogBoundary> {
    const { server, source } = this.options;
    const snapshotTerm = source.header.snapshot?.term ?? 0;
    const configuration = { voters: [server.id], votersOutgoing: [], learners: [], servers: [server] };
    const term = Math.max(end.term, snapshotTerm) + 1;
    return this.entries.append(log, end, { kind: BatchKind.Configuration, term }, encodeConfiguration(configuration));
  }
}

/** Writes the entries that a restore adds to a group's log. */
class EntryWriter {
  private failure: LogFailedError | undefined;

  constructor(
    private readonly place: DirectoryPlace,
    private readonly group: number,
  ) {}

  openLog(): Promise<SegmentedLog> {
    return SegmentedLog.open({
      dir: join(groupFolder(this.place.dataDir, this.group), 'log'),
      files: this.place.files,
      group: this.group,
      cacheBytes: CACHE_BYTES,
      // Recording the error is enough, because the promise of the failed sync rejects too.
      onFatal: (error) => (this.failure ??= error),
    });
  }

  /** Appends an entry that takes up no offsets. */
  async append(
    log: SegmentedLog,
    end: LogBoundary,
    entry: Pick<BatchHeader, 'kind' | 'term'>,
    payload: Buffer,
  ): Promise<LogBoundary> {
    const batch = sealBatch(
      {
        ...entry,
        index: end.index + 1,
        baseOffset: end.nextOffset,
        count: 0,
        time: Math.max(systemClock.wallMicros(), end.time + 1),
        // Everything in the backup counts as committed in the new cluster.
        commitIndex: end.index,
        group: this.group,
        previousHash: end.hash,
      },
      [payload],
    );
    log.append(batch);
    await log.sync();
    if (this.failure) throw this.failure;
    return boundaryAfter(readHeader(batch));
  }
}

const NO_SNAPSHOT = { index: 0, term: 0, file: '', configuration: EMPTY_CONFIGURATION };

/**
 * Stores the outcome rows that belong to one batch.
 * @param firstOffset the log offset of the first row in `rows`
 */
function writeOutcomes(
  outcomes: OutcomeStore,
  { baseOffset, count }: BatchHeader,
  rows: Buffer,
  firstOffset: number,
): void {
  const at = (baseOffset - firstOffset) * OUTCOME_ROW_BYTES;
  if (count > 0) outcomes.write(baseOffset, rows.subarray(at, at + count * OUTCOME_ROW_BYTES));
}

export function newClusterId(): string {
  return randomBytes(CLUSTER_ID_BYTES).toString('hex');
}

export function newCopyId(): string {
  return newClusterId().slice(0, -COPY_ID_SUFFIX.length) + COPY_ID_SUFFIX;
}
