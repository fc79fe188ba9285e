import { dirname, join } from 'node:path';
import type { FileSystem } from '../../platform/files';
import type { HardState, LogPosition, NodeId } from '../core/types';
import { GroupVotes, type VoteStorage } from './group-votes';
import { LevelKeyValues, type Change, type KeyValueStore } from './key-values';
import { groupFolder, groupFolders } from './group-folders';
import { StableContents } from './stable-contents';
import { writeFailedError, StableDatabase } from './stable-database';
import {
  encodeRecord,
  groupKey,
  IDENTITY_KEY,
  PEERS_KEY,
  STABLE_FORMAT_VERSION,
  type IdentityRecord,
} from './stable-records';
import {
  MAX_KNOWN_PEERS,
  StableStoreError,
  type NodeIdentity,
  type SnapshotPointer,
  type VoteState,
} from './stable-store';

export interface LevelStableStoreOptions {
  /** The node's data directory. The database is in `stable/`, each group's vote file in `groups/<group>/`. */
  readonly dataDir: string;
  readonly files: FileSystem;
  /** Lets tests replace the real database with a database that fails. */
  readonly openKeyValues?: (directory: string) => Promise<KeyValueStore>;
}

const OPEN_CONCURRENCY = 32;

const NO_VOTE: HardState = { term: 0, vote: '' };

export type StableStore = Pick<LevelStableStore, keyof LevelStableStore>;

/**
 * Stores the small records that must never be lost: votes, identity and snapshot pointers of all groups of a node.
 * Reads come from memory. A write resolves when it is durable, and only then do reads return the new value. All
 * rejections are StableStoreErrors.
 *
 * The store uses one `level` database, and one vote file per group. See docs/internals/stable-storage.md.
 */
export class LevelStableStore {
  private readonly votes = new Map<number, GroupVotes>();
  private closed = false;

  private constructor(
    private readonly options: LevelStableStoreOptions,
    private readonly database: StableDatabase,
    private readonly contents: StableContents,
  ) {}

  /** Opens the store. Rejects with UNREADABLE, IDENTITY_LOST, NEWER_FORMAT or LOCKED. */
  static async open(options: LevelStableStoreOptions): Promise<LevelStableStore> {
    const { dataDir, files, openKeyValues = (directory) => LevelKeyValues.open(directory) } = options;
    await files.makeDirectory(dataDir);
    const { database, entries } = await StableDatabase.open(() => openKeyValues(join(dataDir, 'stable')));
    try {
      const contents = StableContents.read(entries);
      const store = new LevelStableStore(options, database, contents);
      for (const group of contents.deleted) await store.removeFolder(group);
      const folders = await groupFolders(files, dataDir);
      if (contents.identity === undefined) store.refuseOrphanedFolders(folders.length);
      // A group is always created in the database before its folder. So if a folder has no database record, the record
      // was lost.
      await store.openVotes([...new Set([...contents.votes.keys(), ...folders])]);
      return store;
    } catch (error) {
      await database.close();
      throw error instanceof StableStoreError ? error : writeFailedError(error);
    }
  }

  /** The node that owns the data directory. Undefined in a new directory. */
  get identity(): NodeIdentity | undefined {
    const { identity } = this.contents;
    if (identity === undefined) return undefined;
    const { clusterId, nodeName, nodeId, createdAt, partitions } = identity;
    return { clusterId, nodeName, nodeId, createdAt, partitions };
  }

  /** Descriptions of damaged records that were skipped on opening. For votes, see `voteState`. */
  get damage(): readonly string[] {
    return this.contents.damage;
  }

  /** Records this node's identity in a new data directory. */
  async initialise(identity: NodeIdentity): Promise<void> {
    if (this.contents.identity) {
      const message = `This data directory already belongs to node "${this.contents.identity.nodeName}".`;
      throw new StableStoreError('ALREADY_INITIALISED', message);
    }
    await this.saveIdentity(
      { ...identity, formatVersion: STABLE_FORMAT_VERSION, incarnation: 1, isAccessChecked: true },
      [],
    );
  }

  /** Records that the node belongs to this cluster. Rejects if the node already belongs to another cluster. */
  async joinCluster(clusterId: string, partitions: number): Promise<void> {
    const identity = this.requireIdentity();
    if (identity.clusterId !== '' && identity.clusterId !== clusterId) {
      const message = `This node belongs to cluster ${identity.clusterId} and cannot join cluster ${clusterId}.`;
      throw new StableStoreError('ALREADY_INITIALISED', message);
    }
    await this.saveIdentity({ ...identity, clusterId, partitions }, []);
  }

  /** Undoes `joinCluster`, for a node that has neither voted nor written anything in the cluster. */
  async leaveCluster(): Promise<void> {
    await this.saveIdentity({ ...this.requireIdentity(), clusterId: '', partitions: 0 }, []);
  }

  /**
   * Gives the data directory a new node id, so that it counts as a new node. In each group, the new node starts with
   * the term `highestTermSeen` and no vote. A node that may have lost a vote uses this to continue. The cluster then
   * replaces the old id with the new id in a single membership change.
   */
  async reincarnate(nodeId: NodeId): Promise<void> {
    const identity = this.requireIdentity();
    const incarnation = identity.incarnation + 1;
    const states = [...this.votes.keys()].map((group) => [group, this.firstHardState(group)] as const);
    const changes = states.flatMap(([group, hardState]): Change[] => [
      voteChange(group, hardState),
      [groupKey(group, 'loss'), undefined],
    ]);
    // The database is updated first, in one atomic write. If the node crashes before the vote files are replaced, those
    // files still show the old incarnation. Recovery recognises that case.
    await this.saveIdentity({ ...identity, nodeId, incarnation }, changes);
    this.contents.losses.clear();
    this.contents.damagedLosses.clear();
    for (const [group, hardState] of states) {
      await this.votes.get(group)?.close();
      this.votes.set(group, await this.createVotes(group, hardState));
    }
  }

  /** Returns the group numbers in ascending order. */
  groups(): readonly number[] {
    return [...this.votes.keys()].sort((a, b) => a - b);
  }

  /** Creates a group with term 0 and no vote. Call this before anything else is written into the group's folder. */
  async createGroup(group: number): Promise<void> {
    this.requireIdentity();
    if (this.votes.has(group)) throw new StableStoreError('GROUP_EXISTS', `Group ${group} already exists.`);
    // Clear the deletion mark too. If deleting an earlier group with this number was interrupted, the next start would
    // otherwise delete the new group.
    await this.write([voteChange(group, NO_VOTE), [groupKey(group, 'deleted'), undefined]]);
    this.votes.set(group, await this.createVotes(group, NO_VOTE));
  }

  /**
   * Removes the group and its folder. Use this only for a group that no longer exists or that this node is not a member
   * of, because otherwise the node could vote twice. After a crash, the next start completes the removal.
   */
  async deleteGroup(group: number): Promise<void> {
    await this.votesOf(group).close();
    const records = (['vote', 'snapshot', 'loss', 'end'] as const).map((name): Change => [
      groupKey(group, name),
      undefined,
    ]);
    // Remove the records and set the deletion mark atomically. A folder that has neither records nor a deletion mark
    // would look as if the database had lost its records.
    const mark = groupKey(group, 'deleted');
    await this.write([...records, [mark, encodeRecord(mark, true)]]);
    this.votes.delete(group);
    this.contents.forget(group);
    await this.removeFolder(group);
  }

  voteState(group: number): VoteState {
    const { state } = this.votesOf(group);
    if (state.kind === 'doubtful' || !this.contents.damagedLosses.has(group)) return state;
    const reason = 'the record of entries that this node may have lost is damaged';
    const highestTermSeen = state.hardState.term;
    return { kind: 'doubtful', reason, highestTermSeen, file: join(this.options.dataDir, 'stable'), position: 0 };
  }

  /**
   * Saves term and vote together. Asserts that the term never decreases and that a vote never changes within a term.
   */
  async saveHardState(group: number, hardState: HardState): Promise<void> {
    this.assertOpen();
    await this.votesOf(group).save(hardState);
  }

  voteFile(group: number): Pick<GroupVotes, 'damagedFile' | 'restoreFile'> {
    return this.votesOf(group);
  }

  snapshot(group: number): SnapshotPointer | undefined {
    return this.contents.snapshots.get(group);
  }

  async saveSnapshot(group: number, snapshot: SnapshotPointer): Promise<void> {
    this.votesOf(group);
    const key = groupKey(group, 'snapshot');
    await this.write([[key, encodeRecord(key, snapshot)]]);
    this.contents.snapshots.set(group, snapshot);
  }

  /** Returns the last log position that this node may have acknowledged and then lost. See CoreOptions.mayHaveLost. */
  lossMark(group: number): LogPosition | undefined {
    return this.contents.losses.get(group);
  }

  async saveLossMark(group: number, mark: LogPosition | undefined): Promise<void> {
    this.votesOf(group);
    const key = groupKey(group, 'loss');
    await this.write([[key, mark && encodeRecord(key, mark)]]);
    if (mark) this.contents.losses.set(group, mark);
    else this.contents.losses.delete(group);
  }

  /** Returns where the log ended when it was last closed. If the log now ends earlier, it has lost entries. */
  logEnd(group: number): LogPosition | undefined {
    return this.contents.ends.get(group);
  }

  async saveLogEnd(group: number, end: LogPosition): Promise<void> {
    this.votesOf(group);
    const key = groupKey(group, 'end');
    await this.write([[key, encodeRecord(key, end)]]);
    this.contents.ends.set(group, end);
  }

  /**
   * Returns the saved gossip addresses of peers that were alive at the time of saving. There are at most
   * MAX_KNOWN_PEERS addresses.
   */
  knownPeers(): readonly string[] {
    return this.contents.peers;
  }

  async saveKnownPeers(addresses: readonly string[]): Promise<void> {
    const peers = addresses.slice(0, MAX_KNOWN_PEERS);
    await this.write([[PEERS_KEY, encodeRecord(PEERS_KEY, peers)]]);
    this.contents.peers = peers;
  }

  /** Waits for the writes in progress, and then closes the store. Later writes are rejected. */
  async close(): Promise<void> {
    if (this.closed) return;
    this.closed = true;
    for (const votes of this.votes.values()) await votes.close();
    await this.database.close();
  }

  /**
   * Opens many vote files concurrently, because opening each file waits for the disk several times and a node may have
   * a thousand groups.
   */
  private async openVotes(groups: readonly number[]): Promise<void> {
    for (let from = 0; from < groups.length; from += OPEN_CONCURRENCY) {
      const batch = groups.slice(from, from + OPEN_CONCURRENCY);
      const openResults = await Promise.allSettled(
        batch.map((group) => GroupVotes.open(this.storageOf(group), this.contents.votes.get(group) ?? 'missing')),
      );
      for (const [i, result] of openResults.entries()) {
        if (result.status === 'rejected') throw result.reason;
        this.votes.set(batch[i]!, result.value);
      }
    }
  }

  private async saveIdentity(identity: IdentityRecord, changes: readonly Change[]): Promise<void> {
    await this.write([[IDENTITY_KEY, encodeRecord(IDENTITY_KEY, identity)], ...changes]);
    this.contents.identity = identity;
  }

  private async removeFolder(group: number): Promise<void> {
    const { dataDir, files } = this.options;
    const folder = groupFolder(dataDir, group);
    await files.removeFolder(folder);
    if (await files.exists(dirname(folder))) await files.syncDirectory(dirname(folder));
    // If the disk is full, the next start removes the mark.
    await this.database.write([[groupKey(group, 'deleted'), undefined]]);
  }

  private async write(changes: readonly Change[]): Promise<void> {
    this.assertOpen();
    if ((await this.database.write(changes)) === 'durable') return;
    throw new StableStoreError(
      'DISK_FULL',
      'The disk is full. Free some space and try again. Votes are still recorded.',
    );
  }

  private async createVotes(group: number, hardState: HardState): Promise<GroupVotes> {
    try {
      return await GroupVotes.create(this.storageOf(group), hardState);
    } catch (error) {
      throw writeFailedError(error);
    }
  }

  /** Returns the term and vote with which a new incarnation starts. */
  private firstHardState(group: number): HardState {
    const state = this.voteState(group);
    return { term: state.kind === 'ok' ? state.hardState.term : state.highestTermSeen, vote: '' };
  }

  private storageOf(group: number): VoteStorage {
    return {
      files: this.options.files,
      directory: groupFolder(this.options.dataDir, group),
      database: this.database,
      owner: () => {
        const { nodeId, incarnation, clusterId } = this.requireIdentity();
        return { group, nodeId, incarnation, clusterId };
      },
    };
  }

  /**
   * Throws if groups exist although the database has no node identity. That means that the database has lost records,
   * not that the directory is new.
   */
  private refuseOrphanedFolders(folders: number): void {
    if (folders === 0 && this.contents.votes.size === 0) return;
    const message =
      `${this.options.dataDir} holds ${folders} groups, but its database does not say which node they belong to.` +
      ' Restore the directory from a backup, or remove it; then this node returns as a new one.';
    throw new StableStoreError('IDENTITY_LOST', message);
  }

  private votesOf(group: number): GroupVotes {
    const votes = this.votes.get(group);
    if (votes === undefined) throw new StableStoreError('GROUP_UNKNOWN', `This node has no group ${group}.`);
    return votes;
  }

  private requireIdentity(): IdentityRecord {
    const { identity } = this.contents;
    if (identity) return identity;
    throw new StableStoreError('NOT_INITIALISED', 'This data directory does not belong to a node yet.');
  }

  private assertOpen(): void {
    if (this.closed) throw new StableStoreError('CLOSED', 'The stable store is closed.');
  }
}

function voteChange(group: number, hardState: HardState): Change {
  const key = groupKey(group, 'vote');
  return [key, encodeRecord(key, { sequence: 1, hardState })];
}
