import { join } from 'node:path';
import { deleteReserveFileIfDiskFull } from '../../platform/reserve-file';
import { MemoryFiles } from '../../platform/memory-files';
import { NodeFiles } from '../../platform/node-files';
import { isMissing, type FileSystem } from '../../platform/files';
import { EMPTY_CONFIGURATION, type Configuration } from '../../raft/core';
import { systemClock, type EventLog } from '../../platform/environment';
import {
  DataDirInUseError,
  DataDirLock,
  LevelStableStore,
  MAX_KNOWN_PEERS,
  MemoryKeyValues,
  type StableStore,
} from '../../raft/stable';
import type { NodeConfig } from '../config/node-config';
import { type BootstrapPlan } from '../membership/bootstrap-plan';
import type { VoteRecord } from '../membership/bootstrap-vote';
import type { Adoption } from '../membership/join-service';
import { loadVote, saveVote } from './bootstrap-vote-file';
import { CONFIRMATION_FILE } from './confirmation-file';
import { LOST_AND_FOUND, refuseInterruptedReplacement } from './replacement-marks';
import { newNodeId, openStableStore } from './stable-directory';
import { errorCode, reasonOf } from '../../platform/error-text';
import { StartupError } from '../../platform/startup-error';

export const FIRST_GROUP = 0;
/** Name of the file in a group's folder that stores its Raft votes. */
const VOTE_FILE = 'vote';

/**
 * The data directory of a node, including the node's identity. The identity consists of the cluster id, the node name,
 * and a node id that changes when the disk is replaced.
 */
export class DataDirectory {
  private constructor(
    readonly path: string,
    readonly files: FileSystem,
    readonly stable: StableStore,
    private readonly lock: Pick<DataDirLock, 'release'>,
    private voteRecord: VoteRecord | undefined,
  ) {}

  /**
   * Locks and opens the directory, or creates it if the flags allow the node to bootstrap or join a cluster. Rejects
   * with a StartupError.
   */
  static async open(config: NodeConfig, events: EventLog): Promise<DataDirectory> {
    const files = new NodeFiles();
    // A mistyped path must not create a directory.
    if (!canBootstrapOrJoin(config) && (await isEmpty(config.dataDir, files)))
      throw noClusterFlagsError(config.dataDir);
    await deleteReserveFileIfDiskFull(files, config.dataDir);
    const lock = acquireLock(config.dataDir);
    let stable: StableStore | undefined;
    try {
      await refuseInterruptedReplacement(files, config.dataDir);
      stable = await openStableStore({ config, files, events });
      const voteRecord = await loadBootstrapVote(config.dataDir, files, stable, events);
      const directory = new DataDirectory(config.dataDir, files, stable, lock, voteRecord);
      for (const damage of stable.damage) events.warn({ damage }, 'damage in the stable store');
      await directory.initializeOrCheckIdentity(config);
      return directory;
    } catch (error) {
      await stable?.close();
      lock.release();
      throw error;
    }
  }

  /** Creates a data directory that exists only in this process's memory. */
  static async inMemory(config: NodeConfig, capacityBytes: number): Promise<DataDirectory> {
    const files = new MemoryFiles(capacityBytes);
    const keyValues = new MemoryKeyValues();
    const stable = await LevelStableStore.open({
      dataDir: config.dataDir,
      files,
      openKeyValues: async () => keyValues,
    });
    const directory = new DataDirectory(config.dataDir, files, stable, { release: () => undefined }, undefined);
    await directory.initializeOrCheckIdentity(config);
    return directory;
  }

  /** Wraps a stable store that is already open and needs no lock, such as a store on a simulated disk. */
  static wrap(path: string, files: FileSystem, stable: StableStore): DataDirectory {
    return new DataDirectory(path, files, stable, { release: () => undefined }, undefined);
  }

  get clusterId(): string {
    return this.stable.identity?.clusterId ?? '';
  }

  get nodeId(): string {
    return this.stable.identity?.nodeId ?? '';
  }

  get nodeName(): string {
    return this.stable.identity?.nodeName ?? '';
  }

  /** Number of ledger partitions in the cluster, or 1 if the node has no cluster yet. */
  get partitions(): number {
    return Math.max(1, this.stable.identity?.partitions ?? 1);
  }

  /** This node's vote on bootstrapping a cluster (`--bootstrap-expect`). Undefined if it never voted. */
  get vote(): VoteRecord | undefined {
    return this.voteRecord;
  }

  async saveVote(record: VoteRecord): Promise<void> {
    await saveVote(this.files, this.path, record);
    this.voteRecord = record;
  }

  /** The bootstrap plan that this node's cluster was created from, if this node voted for that plan. */
  get founding(): BootstrapPlan | undefined {
    const founding = this.voteRecord?.accepted?.founding;
    return founding?.clusterId === this.clusterId ? founding : undefined;
  }

  get knownPeers(): readonly string[] {
    return this.stable.knownPeers();
  }

  groupFolder(group: number): string {
    return join(this.path, 'groups', String(group));
  }

  saveKnownPeers(addresses: readonly string[]): Promise<void> {
    return this.stable.saveKnownPeers(addresses.slice(0, MAX_KNOWN_PEERS));
  }

  /** Bootstraps a cluster with the initial members of the plan. */
  async beginCluster({ clusterId, partitions, configuration }: BootstrapPlan): Promise<void> {
    if (!this.stable.groups().includes(FIRST_GROUP)) await this.stable.createGroup(FIRST_GROUP);
    await this.stable.saveSnapshot(FIRST_GROUP, { index: 0, term: 0, file: '', configuration });
    // Record the cluster id last, so that the node can still bootstrap or join after a crash in an earlier step.
    await this.stable.joinCluster(clusterId, partitions);
  }

  /**
   * Creates the storage for a group other than the first. `configuration` is the group's initial configuration, or an
   * empty configuration if this node joins the group later. This method is safe to call again after a crash.
   */
  async createGroup(group: number, configuration: Configuration): Promise<void> {
    if (!this.stable.groups().includes(group)) await this.stable.createGroup(group);
    await this.stable.saveSnapshot(group, { index: 0, term: 0, file: '', configuration });
  }

  /**
   * Deletes a group's data after this node has stopped being a member. The votes are kept, because the node may rejoin
   * the group and must not vote twice in one term.
   */
  async emptyGroup(group: number): Promise<void> {
    await this.stable.saveSnapshot(group, { index: 0, term: 0, file: '', configuration: EMPTY_CONFIGURATION });
    const folder = this.groupFolder(group);
    for (const name of await this.files.list(folder)) {
      if (name !== VOTE_FILE) await this.files.removeFolder(join(folder, name));
    }
    await this.files.syncDirectory(folder);
  }

  /** Whether the group has stored nothing but votes. */
  async isEmptyGroup(group: number): Promise<boolean> {
    if ((this.stable.snapshot(group)?.index ?? 0) > 0) return false;
    return !(await this.files.exists(join(this.groupFolder(group), 'log')));
  }

  /** Undoes `beginCluster`. This is valid only while nothing has happened in the cluster. */
  leaveCluster(): Promise<void> {
    return this.stable.leaveCluster();
  }

  joinCluster(adoption: Adoption): Promise<void> {
    return joinCluster(this.stable, adoption);
  }

  async close(): Promise<void> {
    await this.stable.close();
    this.lock.release();
  }

  private async initializeOrCheckIdentity(config: NodeConfig): Promise<void> {
    const { identity } = this.stable;
    if (identity === undefined) {
      if (!canBootstrapOrJoin(config)) throw noClusterFlagsError(config.dataDir);
      await this.stable.initialise({
        clusterId: '',
        nodeName: config.nodeName,
        nodeId: newNodeId(),
        createdAt: systemClock.wallMicros(),
        partitions: 0,
      });
      return;
    }
    if (identity.nodeName !== config.nodeName) {
      throw new StartupError(
        `${config.dataDir} belongs to node "${identity.nodeName}", this one is started as "${config.nodeName}"; ` +
          'the name of a data directory never changes: use that name, or another --data-dir',
        2,
      );
    }
    if (identity.clusterId === '' && !canBootstrapOrJoin(config)) throw noClusterFlagsError(config.dataDir);
  }
}

/** Durably records that this node belongs to the cluster. The leader then sends the log and the configuration. */
export async function joinCluster(stable: StableStore, { clusterId, partitions }: Adoption): Promise<void> {
  if (!stable.groups().includes(FIRST_GROUP)) await stable.createGroup(FIRST_GROUP);
  // A bootstrap that was interrupted by a crash leaves a configuration with this node as the only voter. Clear that
  // configuration. Otherwise the node would elect itself in the cluster that it joins.
  if (stable.snapshot(FIRST_GROUP)) {
    await stable.saveSnapshot(FIRST_GROUP, { index: 0, term: 0, file: '', configuration: EMPTY_CONFIGURATION });
  }
  await stable.joinCluster(clusterId, partitions);
}

/** Loads the bootstrap vote. A corrupt vote file is fatal only if the node has no cluster yet. */
async function loadBootstrapVote(
  dataDir: string,
  files: FileSystem,
  stable: StableStore,
  events: EventLog,
): Promise<VoteRecord | undefined> {
  const vote = await loadVote(files, dataDir);
  if (typeof vote !== 'string') return vote;
  if (!stable.identity?.clusterId) {
    throw new StartupError(
      `${vote} The node no longer knows how it voted on the new cluster: remove ${dataDir}, ` +
        'and start it again with the same flags',
      1,
    );
  }
  events.warn({}, `${vote} It is no longer needed: remove it`);
  return undefined;
}

/**
 * Returns true if the flags say how to bootstrap or join a cluster. A node needs these flags only while it has no
 * cluster.
 */
function canBootstrapOrJoin(config: NodeConfig): boolean {
  return config.bootstrap || config.bootstrapExpect !== undefined || config.startJoinAddrs.length > 0;
}

async function isEmpty(dataDir: string, files: FileSystem): Promise<boolean> {
  try {
    return (await files.list(dataDir)).every((name) => name === LOST_AND_FOUND || name === CONFIRMATION_FILE);
  } catch (error) {
    if (isMissing(error)) return true;
    throw unusableDirectoryError(dataDir, error);
  }
}

function unusableDirectoryError(dataDir: string, error: unknown): StartupError {
  const advice =
    errorCode(error) === 'EACCES' ? `. If root has created it, give it to the node's user with "chown -R".` : '';
  return new StartupError(`--data-dir ${dataDir} cannot be used: ${reasonOf(error)}${advice}`, 1);
}

function noClusterFlagsError(dataDir: string): StartupError {
  return new StartupError(
    `${dataDir} is empty and there is nothing to do: say --bootstrap to begin a new cluster, ` +
      '--start-join-addrs HOST:PORT with the gossip address of a node to join one, ' +
      'or --bootstrap-expect N with the addresses of all N nodes that begin one together',
    2,
  );
}

function acquireLock(dataDir: string): DataDirLock {
  try {
    return DataDirLock.acquire(dataDir);
  } catch (error) {
    if (error instanceof DataDirInUseError) throw new StartupError(error.message, 1);
    if (Error.isError(error) && 'syscall' in error) {
      // A recursive mkdir fails with EEXIST only if a file is in the way.
      if ('code' in error && error.code === 'EEXIST') {
        throw new StartupError(`--data-dir ${dataDir} is a file; it has to be a folder`, 2);
      }
      throw unusableDirectoryError(dataDir, error);
    }
    throw error;
  }
}
