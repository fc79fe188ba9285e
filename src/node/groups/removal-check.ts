/**
 * Finds a partition of the ledger or of a stream that the removal of a node would leave without a majority. A removed
 * node never serves again, and only a majority of a partition's voters can replace it.
 */
import { NodeError } from '../../errors/node-error';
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

/**
 * Explains which partition still needs the node. Resolves to undefined if none does. Rejects with a NodeError instead
 * if group 0 needs the node too, because no move of a partition would change that.
 */
export async function obstacleToRemoving(node: Server, view: RemovalView): Promise<string | undefined> {
  const { configuration, partitions, responds } = view;
  const remainingVoters = configuration.voters.filter((id) => id !== node.id);
  // MemberChanges refuses to remove the last voter.
  if (partitions.length === 0 || remainingVoters.length === 0) return undefined;
  const answers = await Promise.all(configuration.servers.map(async ({ id }) => ((await responds(id)) ? [id] : [])));
  const live = new Set(answers.flat());
  const dependant = await findDependant(view, (voters) => dependOn(node.id, voters, live));
  if (!dependant) return undefined;
  const obstacle = explain(dependant, node, live, configuration.servers);
  if (2 * remainingVoters.filter((id) => live.has(id)).length > remainingVoters.length) return obstacle;
  throw new NodeError('QUORUM_AT_RISK', obstacle);
}

interface Dependant {
  readonly partition: Partition;
  readonly voters: readonly NodeId[];
}

/** Checks both the assigned and the current voters, because a move in progress may finish at any moment, or never. */
async function findDependant(
  view: RemovalView,
  needNode: (voters: readonly NodeId[]) => boolean,
): Promise<Dependant | undefined> {
  const { configuration, partitions, isSpread, membersOf } = view;
  for (const partition of partitions) {
    const voters = partition.members.filter(
      (id) => partition.stream !== '' || isSpread || configuration.voters.includes(id),
    );
    if (needNode(voters)) return { partition, voters };
  }
  const withCurrentVoters = async (partition: Partition): Promise<Dependant> => {
    const { members = [], learners = [] } = (await membersOf(partition.group)) ?? {};
    return { partition, voters: members.filter((id) => !learners.includes(id)) };
  };
  for (let from = 0; from < partitions.length; from += CONCURRENT_QUERIES) {
    const some = await Promise.all(partitions.slice(from, from + CONCURRENT_QUERIES).map(withCurrentVoters));
    const dependant = some.find(({ voters }) => needNode(voters));
    if (dependant) return dependant;
  }
  return undefined;
}

function explain(
  { partition, voters }: Dependant,
  node: Server,
  live: ReadonlySet<NodeId>,
  servers: readonly Server[],
): string {
  const { group, stream } = partition;
  const what = stream === '' ? `${group} of the ledger` : `${partition.partition} of the stream "${stream}"`;
  if (voters.length === 1 && live.has(node.id))
    return `"${node.name}" is still the only voter of partition ${what}. Try again when another node has copied the partition.`;
  const down = servers.filter(({ id }) => voters.includes(id) && !live.has(id)).map(({ name }) => name);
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
