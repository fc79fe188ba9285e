import { REPLICAS } from '../../ledger/metadata/replication';
import type { NodeId } from '../../raft/core';

/** A group and the nodes that it is placed on. */
export interface PlacedGroup {
  readonly group: number;
  /** Empty until the group has been placed. */
  readonly members: readonly NodeId[];
}

export interface Placement extends PlacedGroup {
  readonly members: readonly [NodeId, ...NodeId[]];
}

/** Counts the groups on each node. */
export function groupsPerNode(groups: readonly PlacedGroup[], nodes: readonly NodeId[]): Map<NodeId, number> {
  const groupCounts = new Map(nodes.map((id) => [id, 0]));
  for (const { members } of groups) {
    for (const id of members) if (groupCounts.has(id)) groupCounts.set(id, (groupCounts.get(id) ?? 0) + 1);
  }
  return groupCounts;
}

/**
 * Chooses the initial members of each unplaced group: the nodes with the fewest groups.
 * @param nodes all members of the cluster
 * @param alive the nodes that are reachable now. Unreachable nodes are used only if too few nodes are reachable
 */
export function firstPlacements(
  groups: readonly PlacedGroup[],
  nodes: readonly NodeId[],
  alive: ReadonlySet<NodeId>,
): Placement[] {
  const groupCounts = groupsPerNode(groups, nodes);
  const count = (id: NodeId): number => groupCounts.get(id) ?? 0;
  const downRank = (id: NodeId): number => (alive.has(id) ? 0 : 1);
  const placements: Placement[] = [];
  for (const { group, members } of groups) {
    if (members.length > 0) continue;
    const nodesByPreference = [...nodes].sort(
      (a, b) => downRank(a) - downRank(b) || count(a) - count(b) || (a < b ? -1 : 1),
    );
    const [first, ...others] = nodesByPreference.slice(0, REPLICAS);
    if (first === undefined) return placements;
    for (const id of [first, ...others]) groupCounts.set(id, count(id) + 1);
    placements.push({ group, members: [first, ...others] });
  }
  return placements;
}

/**
 * Places every ledger partition except partition 0 on all members. Returns the placements of all unplaced partitions.
 * If every partition is already placed, returns the next membership change.
 * @param voters the cluster's voters. Only these nodes become a partition's initial members, because every initial
 *   member is a voter
 */
export function ledgerPlacements(
  groups: readonly PlacedGroup[],
  partitions: number,
  nodes: readonly NodeId[],
  voters: readonly NodeId[],
  alive: ReadonlySet<NodeId>,
): readonly Placement[] {
  const membersByGroup = new Map(groups.map(({ group, members }) => [group, members]));
  const numbers = Array.from({ length: partitions - 1 }, (_, i) => i + 1);
  const first = numbers.flatMap((group) => (membersByGroup.has(group) ? [] : (placementOf(group, voters) ?? [])));
  if (first.length > 0) return first;
  for (const group of numbers) {
    const members = membersByGroup.get(group) ?? [];
    const remainingMembers = members.filter((id) => nodes.includes(id));
    // All members have left the cluster, so the group can't commit a change.
    if (remainingMembers.length === 0) continue;
    const addedNode = nodes.find((id) => alive.has(id) && !members.includes(id));
    const nextMembers = addedNode === undefined ? remainingMembers : [...remainingMembers, addedNode];
    const placement =
      nextMembers.length === members.length && addedNode === undefined ? undefined : placementOf(group, nextMembers);
    if (placement) return [placement];
  }
  return [];
}

/**
 * Places every ledger partition except partition 0 on REPLICAS nodes. Ledger partitions are balanced separately from
 * streams, because streams do far less work. Returns the placements of all unplaced partitions. If every partition is
 * already placed, returns the next move.
 * @param groups the ledger partitions, in the order in which they are considered
 * @param nodes members of the cluster that may hold groups
 */
export function spreadPlacements(
  groups: readonly PlacedGroup[],
  nodes: readonly NodeId[],
  alive: ReadonlySet<NodeId>,
): readonly Placement[] {
  const first = firstPlacements(groups, nodes, alive);
  if (first.length > 0) return first;
  // A partition that has lost a member comes first, because other moves may be waiting for the lost node.
  const hasLostMember = groups.some(({ members }) => members.some((id) => !nodes.includes(id)));
  const move = (hasLostMember ? undefined : shrinkingMove(groups, nodes, alive)) ?? nextMove(groups, nodes, alive);
  return move ? [move] : [];
}

/**
 * Returns a move that shrinks a group with too many members to REPLICAS members. The move prefers to keep live members,
 * and among the live members it prefers the least loaded. A node's load counts only the groups that have at most
 * REPLICAS members.
 */
function shrinkingMove(
  groups: readonly PlacedGroup[],
  nodes: readonly NodeId[],
  alive: ReadonlySet<NodeId>,
): Placement | undefined {
  const overReplicatedGroup = groups.find(({ members }) => members.length > REPLICAS);
  if (!overReplicatedGroup) return undefined;
  const counts = groupsPerNode(
    groups.filter(({ members }) => members.length <= REPLICAS),
    nodes,
  );
  const nodesByPreference = [...overReplicatedGroup.members].sort(
    (a, b) => Number(alive.has(b)) - Number(alive.has(a)) || loadOf(counts, a) - loadOf(counts, b) || (a < b ? -1 : 1),
  );
  return placementOf(overReplicatedGroup.group, nodesByPreference.slice(0, REPLICAS));
}

/**
 * Returns the next group that should change its members, so that each group has REPLICAS members in the cluster and the
 * groups are spread evenly across the nodes. One member changes at a time.
 * @param nodes members of the cluster that may hold groups
 * @param alive the nodes that are reachable now. Only these nodes are given new groups
 */
export function nextMove(
  groups: readonly PlacedGroup[],
  nodes: readonly NodeId[],
  alive: ReadonlySet<NodeId>,
): Placement | undefined {
  const groupCounts = groupsPerNode(groups, nodes);
  const nodesByLoad = nodes
    .filter((id) => alive.has(id))
    .sort((a, b) => loadOf(groupCounts, a) - loadOf(groupCounts, b) || (a < b ? -1 : 1));
  for (const { group, members } of groups) {
    if (members.length === 0) continue;
    const remainingMembers = members.filter((id) => groupCounts.has(id));
    // All members have left the cluster, so the group can't commit a change.
    if (remainingMembers.length === 0) continue;
    const addedNode = remainingMembers.length < REPLICAS ? nodesByLoad.find((id) => !members.includes(id)) : undefined;
    const nextMembers = addedNode === undefined ? remainingMembers : [...remainingMembers, addedNode];
    if (nextMembers.length !== members.length || addedNode !== undefined) return placementOf(group, nextMembers);
  }
  return rebalancingMove(groups, nodesByLoad, groupCounts);
}

/** Moves a group from the most loaded node to the least loaded one, if that improves the balance. */
function rebalancingMove(
  groups: readonly PlacedGroup[],
  nodesByLoad: readonly NodeId[],
  groupCounts: ReadonlyMap<NodeId, number>,
): Placement | undefined {
  const [leastLoaded, mostLoaded] = [nodesByLoad[0], nodesByLoad.at(-1)];
  if (
    leastLoaded === undefined ||
    mostLoaded === undefined ||
    loadOf(groupCounts, mostLoaded) - loadOf(groupCounts, leastLoaded) < 2
  )
    return undefined;
  const groupToMove = groups.find(({ members }) => members.includes(mostLoaded) && !members.includes(leastLoaded));
  return (
    groupToMove &&
    placementOf(groupToMove.group, [...groupToMove.members.filter((id) => id !== mostLoaded), leastLoaded])
  );
}

function loadOf(groupCounts: ReadonlyMap<NodeId, number>, id: NodeId): number {
  return groupCounts.get(id) ?? 0;
}

function placementOf(group: number, [first, ...others]: readonly NodeId[]): Placement | undefined {
  return first === undefined ? undefined : { group, members: [first, ...others] };
}

/**
 * Chooses a preferred leader for each group, so that leadership is spread evenly. The choice is deterministic, so all
 * nodes derive the same result from the same catalog.
 * @param mayLead false for a member that has no vote in the group
 */
export function preferredLeaders(
  groups: readonly PlacedGroup[],
  mayLead: (group: number, id: NodeId) => boolean,
): ReadonlyMap<number, NodeId> {
  const leaderCounts = new Map<NodeId, number>();
  const leaderByGroup = new Map<number, NodeId>();
  for (const { group, members } of groups) {
    const [best] = members
      .filter((id) => mayLead(group, id))
      .sort((a, b) => loadOf(leaderCounts, a) - loadOf(leaderCounts, b) || (a < b ? -1 : 1));
    if (best === undefined) continue;
    leaderCounts.set(best, loadOf(leaderCounts, best) + 1);
    leaderByGroup.set(group, best);
  }
  return leaderByGroup;
}

/**
 * Like `preferredLeaders`, but finds the most even distribution that the placement allows. That takes longer, so it is
 * used only for the few partitions of the ledger, whose leaders do much more work than their followers.
 */
export function evenLeaders(
  groups: readonly PlacedGroup[],
  mayLead: (group: number, id: NodeId) => boolean,
): ReadonlyMap<number, NodeId> {
  const candidates = new Map(
    groups.map(({ group, members }) => [group, members.filter((id) => mayLead(group, id)).sort()]),
  );
  const leaderByGroup = new Map<number, NodeId>();
  const ledBy = (id: NodeId): number[] => [...leaderByGroup].flatMap(([group, leader]) => (leader === id ? group : []));
  for (const { group } of groups) {
    // Search for the least loaded node that can take either this group, or a group from a node that can in turn take one.
    const offeredGroups = new Map(candidates.get(group)?.map((id) => [id, group]));
    for (const id of offeredGroups.keys()) {
      for (const led of ledBy(id))
        for (const other of candidates.get(led) ?? []) if (!offeredGroups.has(other)) offeredGroups.set(other, led);
    }
    let [taker] = [...offeredGroups.keys()].sort((a, b) => ledBy(a).length - ledBy(b).length);
    while (taker !== undefined) {
      const offered = offeredGroups.get(taker) as number;
      const previousLeader = leaderByGroup.get(offered);
      leaderByGroup.set(offered, taker);
      taker = previousLeader;
    }
  }
  return leaderByGroup;
}
