import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { FIRST_STREAM_GROUP } from '../../ledger/metadata/catalog-table';
import type { FileSystem } from '../../platform/files';
import { systemClock, type EventLog } from '../../platform/environment';
import {
  auditLevel,
  LevelStableStore,
  ownerFromVoteFiles,
  recreateStable,
  StableStoreError,
  type LevelProblem,
  type StableStore,
  type VoteState,
} from '../../raft/stable';
import type { NodeConfig } from '../config/node-config';
import { StartupError } from '../../platform/startup-error';

const NODE_ID_BYTES = 8;
const STABLE_DIRECTORY = 'stable';

export function newNodeId(): string {
  return randomBytes(NODE_ID_BYTES).toString('hex');
}

export interface StableDirectoryOptions {
  readonly config: Pick<NodeConfig, 'dataDir' | 'nodeName' | 'startJoinAddrs'>;
  readonly files: FileSystem;
  readonly events: EventLog;
}

/**
 * Opens the stable store of a data directory. If the stored votes or identity are lost, the node continues under a new
 * node id but keeps its name, log and snapshots. The cluster then replaces the old member with the new one. If there is
 * no cluster that can do this, or if the cluster's id is uncertain, startup fails with an error that names the corrupt
 * file and position.
 */
export async function openStableStore(options: StableDirectoryOptions): Promise<StableStore> {
  const { config, files, events } = options;
  const problems = await auditLevel(files, join(config.dataDir, STABLE_DIRECTORY));
  for (const problem of problems)
    events.warn({ ...problem }, 'a file of the database for votes and identity is damaged or torn');
  const openedStore = await openUnlessDamaged(options, problems);
  if (typeof openedStore === 'string') return recreateStore(options, openedStore);
  try {
    const doubtfulVote = firstDoubtfulVote(openedStore);
    if (!doubtfulVote) return openedStore;
    const location = `${doubtfulVote.file} from byte ${doubtfulVote.position} on${problems.map(describeProblem).join('')}`;
    if (!knowsPeers(openedStore, config)) throw votesLostError(location, doubtfulVote.reason);
    const previousNodeId = openedStore.identity?.nodeId;
    await openedStore.reincarnate(newNodeId());
    events.warn(
      { ...doubtfulVote, before: previousNodeId, nodeId: openedStore.identity?.nodeId },
      'this node no longer knows how it voted: it continues as a new node of the same name, and the cluster replaces the old one with it',
    );
    return openedStore;
  } catch (error) {
    await openedStore.close();
    throw error;
  }
}

/**
 * Opens the stable store.
 * @returns the store, or a description of the problem if the database is unusable
 */
async function openUnlessDamaged(
  { config: { dataDir }, files }: StableDirectoryOptions,
  problems: readonly LevelProblem[],
): Promise<LevelStableStore | string> {
  const damage = problems.find(({ kind }) => kind === 'damage');
  if (damage) return `${damage.file} from byte ${damage.position} on: ${damage.description}`;
  let store: LevelStableStore;
  try {
    store = await LevelStableStore.open({ dataDir, files });
  } catch (error) {
    if (!(error instanceof StableStoreError)) throw error;
    const location = problems[0]
      ? describeProblem(problems[0])
      : ` (${join(dataDir, STABLE_DIRECTORY)} from byte 0 on)`;
    if (error.code === 'UNREADABLE' || error.code === 'IDENTITY_LOST') return `${error.message}${location}`;
    throw new StartupError(`${dataDir}: ${error.message} (${error.code})`, 1);
  }
  if (store.identity?.clusterId !== '' || !(await ownerFromVoteFiles(files, dataDir))) return store;
  await store.close();
  return `The database in ${join(dataDir, STABLE_DIRECTORY)} has forgotten from byte 0 on that this node belongs to a cluster.`;
}

async function recreateStore({ config, files, events }: StableDirectoryOptions, reason: string): Promise<StableStore> {
  const { dataDir, nodeName } = config;
  const owner = await ownerFromVoteFiles(files, dataDir);
  if (!owner || config.startJoinAddrs.length === 0) throw identityLostError(dataDir, reason, owner !== undefined);
  const quarantinedPath = await quarantineStableStore(files, dataDir);
  const identity = { clusterId: owner.clusterId, nodeName, nodeId: newNodeId(), createdAt: systemClock.wallMicros() };
  const partitions = owner.groups.filter((group) => group < FIRST_STREAM_GROUP).length;
  const store = await recreateStable({ dataDir, files }, { ...identity, partitions }, owner);
  events.warn(
    { why: reason, setAside: quarantinedPath, before: owner.nodeId, nodeId: identity.nodeId, cluster: owner.clusterId },
    'the database for votes and identity is lost: this node continues as a new one of the same name, and the cluster replaces the old one with it',
  );
  return store;
}

async function quarantineStableStore(files: FileSystem, dataDir: string): Promise<string | undefined> {
  const path = join(dataDir, STABLE_DIRECTORY);
  if (!(await files.exists(path))) return undefined;
  const numbers = (await files.list(dataDir)).map((name) => Number(/^stable\.damaged-(\d+)$/.exec(name)?.[1] ?? 0));
  const quarantinePath = `${path}.damaged-${Math.max(0, ...numbers) + 1}`;
  await files.rename(path, quarantinePath);
  await files.syncDirectory(dataDir);
  return quarantinePath;
}

function firstDoubtfulVote(store: StableStore): Extract<VoteState, { kind: 'doubtful' }> | undefined {
  for (const group of store.groups()) {
    const state = store.voteState(group);
    if (state.kind === 'doubtful') return state;
  }
  return undefined;
}

/** Returns true if other members are known. Without other members, no leader could replace this node's old identity. */
function knowsPeers(store: StableStore, { startJoinAddrs }: Pick<NodeConfig, 'startJoinAddrs'>): boolean {
  if (startJoinAddrs.length > 0 || store.knownPeers().length > 0) return true;
  const ownId = store.identity?.nodeId;
  return store
    .groups()
    .some((group) => store.snapshot(group)?.configuration.servers.some(({ id }) => id !== ownId) === true);
}

function describeProblem({ file, position, description }: LevelProblem): string {
  return ` (${file} from byte ${position} on: ${description})`;
}

function votesLostError(location: string, reason: string): StartupError {
  return new StartupError(
    `${location}: this node does not know any more how it voted (${reason}), and no other node of its cluster is known. ` +
      'If there are others, start it with --start-join-addrs: it goes on as a new node of the same name. Otherwise restore the data directory from a backup',
    1,
  );
}

function identityLostError(dataDir: string, reason: string, isClusterKnown: boolean): StartupError {
  const advice = isClusterKnown
    ? 'If the cluster has other nodes, start it with --start-join-addrs: it goes on as a new node of the same name. Otherwise restore the data directory from a backup'
    : 'Restore the data directory from a backup, or remove it and start the node with --start-join-addrs: it comes back under its name as a new disk';
  return new StartupError(`${dataDir}: ${reason} ${advice}`, 1);
}
