/**
 * Finds a partition of the ledger or of a stream that the removal of a node would leave without a majority. A removed
 * node never serves again, and only a majority of a partition's voters can replace it.
 */
import type { MemberPosition } from '../../group/peers/member-position';
import type { CatalogPartition } from '../../ledger/metadata/catalog-table';
import type { Configuration, NodeId, Server } from '../../raft/core';

type Partition = Pick<CatalogPartition, 'group' | 'stream' | 'partition' | 'members'>;
type Members = Pick<MemberPosition, 'members' | 'learners'>;

export interface RemovalView {
  /** The configuration of group 0. */
  readonly configuration: Pick<Configuration, 'servers' | 'voters'>;
  readonly partitions: readonly Partition[];
  /** False if each ledger partition is on all nodes, and has the voters of group 0. */
  readonly isSpread: boolean;
  /** Calls a member. Gossip is not enough, because it briefly lists a killed node as alive. */
  readonly responds: (id: NodeId) => Promise<boolean>;
  /** Resolves to a group's members according to a replica that responds. */
  readonly membersOf: (group: number) => Promise<Members | undefined>;
}

const CONCURRENT_QUERIES = 64;

/** Explains which partition still needs the node. Resolves to undefined if none does. */
export async function obstacleToRemoving(node: Server, view: RemovalView): Promise<string | undefined> {
  const { configuration, partitions, responds } = view;
  if (partitions.length === 0) return undefined;
  const answers = await Promise.all(configuration.servers.map(async ({ id }) => ((await responds(id)) ? [id] : [])));
  const live = new Set(answers.flat());
  const remainingVoters = configuration.voters.filter((id) => id !== node.id);
  // MemberChanges refuses a removal that group 0 cannot afford, without waiting.
  if (2 * remainingVoters.filter((id) => live.has(id)).length <= remainingVoters.length) return undefined;
  for (let from = 0; from < partitions.length; from += CONCURRENT_QUERIES) {
    const some = partitions.slice(from, from + CONCURRENT_QUERIES);
    const obstacles = await Promise.all(some.map((partition) => obstacleIn(partition, node, live, view)));
    const obstacle = obstacles.find((text) => text !== undefined);
    if (obstacle !== undefined) return obstacle;
  }
  return undefined;
}

async function obstacleIn(
  partition: Partition,
  node: Server,
  live: ReadonlySet<NodeId>,
  view: RemovalView,
): Promise<string | undefined> {
  const { configuration, isSpread, membersOf } = view;
  const { group, stream } = partition;
  const { members = [], learners = [] } = (await membersOf(group)) ?? {};
  const currentVoters = members.filter((id) => !learners.includes(id));
  // A move in progress may finish at any moment.
  const futureVoters = partition.members.filter((id) => stream !== '' || isSpread || configuration.voters.includes(id));
  const voters = [currentVoters, futureVoters].find((ids) => dependOn(node.id, ids, live));
  if (!voters) return undefined;
  const what = stream === '' ? `${group} of the ledger` : `${partition.partition} of the stream "${stream}"`;
  if (voters.length === 1 && live.has(node.id))
    return `"${node.name}" is still the only voter of partition ${what}. Try again when another node has copied the partition.`;
  const down = configuration.servers.filter(({ id }) => voters.includes(id) && !live.has(id)).map(({ name }) => name);
  const problem = `Partition ${what} would have no majority without "${node.name}"`;
  if (down.length === 0) return `${problem}, because another of its nodes is still being replaced. Try again later.`;
  const lastResort = stream === '' ? 'see "ledger-node recover --help"' : 'delete the stream';
  return (
    `${problem}, because these of its nodes are down: ${down.sort().join(', ')}. Start them, and try again. ` +
    (live.has(node.id) ? 'Or remove them first.' : `If they are lost for good, ${lastResort}.`)
  );
}

function dependOn(id: NodeId, voters: readonly NodeId[], live: ReadonlySet<NodeId>): boolean {
  if (!voters.includes(id)) return false;
  // One of two voters can leave, because a removed node keeps running until its groups have let it go. A sole voter
  // cannot, because it no longer receives the catalog, and so does not know its successor.
  if (voters.length === 2 && voters.every((voter) => live.has(voter))) return false;
  return 2 * voters.filter((voter) => voter !== id && live.has(voter)).length <= voters.length;
}
