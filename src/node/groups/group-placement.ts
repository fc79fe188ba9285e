import { REPLICAS } from '../../ledger/metadata/replication';
import type { NodeId } from '../../raft/core';
import { othersInZone, PLAIN_TOPOLOGY, type Topology, zoneGain } from '../../group/topology';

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

/** What is known about the nodes when members are chosen. */
interface NodeFacts {
  readonly groupCounts: ReadonlyMap<NodeId, number>;
  readonly alive: ReadonlySet<NodeId>;
  readonly topology: Topology;
}

/**
 * Adds candidates to `members` until there are `count` or no candidates are left. Prefers live nodes, then the zones
 * with the fewest members, and then the nodes with the fewest groups.
 */
function filledUp(
  members: readonly NodeId[],
  count: number,
  candidates: readonly NodeId[],
  { groupCounts, alive, topology }: NodeFacts,
): NodeId[] {
  const chosen = [...members];
  const compare = (a: NodeId, b: NodeId): number =>
    Number(alive.has(b)) - Number(alive.has(a)) ||
    othersInZone(topology, a, chosen) - othersInZone(topology, b, chosen) ||
    loadOf(groupCounts, a) - loadOf(groupCounts, b) ||
    (a < b ? -1 : 1);
  while (chosen.length < count) {
    const [best] = candidates.filter((id) => !chosen.includes(id)).sort(compare);
    if (best === undefined) break;
    chosen.push(best);
  }
  return chosen;
}

/**
 * Chooses the initial members of each unplaced group.
 * @param nodes all members of the cluster
 * @param alive the nodes that are reachable now. Unreachable nodes are used only if too few nodes are reachable
 */
export function firstPlacements(
  groups: readonly PlacedGroup[],
  nodes: readonly NodeId[],
  alive: ReadonlySet<NodeId>,
  topology: Topology = PLAIN_TOPOLOGY,
): Placement[] {
  const groupCounts = groupsPerNode(groups, nodes);
  const placements: Placement[] = [];
  for (const { group, members } of groups) {
    if (members.length > 0) continue;
    const [first, ...others] = filledUp([], REPLICAS, nodes, { groupCounts, alive, topology });
    if (first === undefined) return placements;
    for (const id of [first, ...others]) groupCounts.set(id, loadOf(groupCounts, id) + 1);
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
  topology: Topology = PLAIN_TOPOLOGY,
): readonly Placement[] {
  const first = firstPlacements(groups, nodes, alive, topology);
  if (first.length > 0) return first;
  // A partition that has lost a member comes first, because other moves may be waiting for the lost node.
  const hasLostMember = groups.some(({ members }) => members.some((id) => !nodes.includes(id)));
  const urgentMove = hasLostMember
    ? undefined
    : (replacingMove(groups, nodes, alive, topology) ?? shrinkingMove(groups, nodes, alive, topology));
  const move = urgentMove ?? nextMove(groups, nodes, alive, topology);
  return move ? [move] : [];
}

/**
 * Returns a move that shrinks a group with too many members to REPLICAS members. A node's load counts only the groups
 * that have at most REPLICAS members.
 */
function shrinkingMove(
  groups: readonly PlacedGroup[],
  nodes: readonly NodeId[],
  alive: ReadonlySet<NodeId>,
  topology: Topology,
): Placement | undefined {
  const overReplicatedGroup = groups.find(({ members }) => members.length > REPLICAS);
  if (!overReplicatedGroup) return undefined;
  const groupCounts = groupsPerNode(
    groups.filter(({ members }) => members.length <= REPLICAS),
    nodes,
  );
  const { group, members } = overReplicatedGroup;
  return placementOf(group, filledUp([], REPLICAS, members, { groupCounts, alive, topology }));
}

/** Returns a move that gives the replica of a failed node to a live node. Without such a node, the replica stays. */
function replacingMove(
  groups: readonly PlacedGroup[],
  nodes: readonly NodeId[],
  alive: ReadonlySet<NodeId>,
  topology: Topology,
): Placement | undefined {
  if (topology.failed.size === 0) return undefined;
  const facts = { groupCounts: groupsPerNode(groups, nodes), alive, topology };
  const liveNodes = nodes.filter((id) => alive.has(id) && !topology.failed.has(id));
  for (const { group, members } of groups) {
    const staying = members.filter((id) => liveNodes.includes(id));
    // With fewer live members, the group has no majority that could commit the change.
    if (staying.length !== REPLICAS - 1 || members.length !== REPLICAS) continue;
    if (!members.some((id) => topology.failed.has(id))) continue;
    const nextMembers = filledUp(staying, REPLICAS, liveNodes, facts);
    if (nextMembers.length === REPLICAS) return placementOf(group, nextMembers);
  }
  return undefined;
}

/**
 * Returns the next group that should change its members, so that each group has REPLICAS members in the cluster, in as
 * many zones as possible, and the groups are spread evenly across the nodes. One member changes at a time.
 * @param nodes members of the cluster that may hold groups
 * @param alive the nodes that are reachable now. Only these nodes are given new groups
 */
export function nextMove(
  groups: readonly PlacedGroup[],
  nodes: readonly NodeId[],
  alive: ReadonlySet<NodeId>,
  topology: Topology = PLAIN_TOPOLOGY,
): Placement | undefined {
  const replacement = replacingMove(groups, nodes, alive, topology);
  if (replacement) return replacement;
  const groupCounts = groupsPerNode(groups, nodes);
  const facts = { groupCounts, alive, topology };
  const nodesByLoad = nodes
    .filter((id) => alive.has(id))
    .sort((a, b) => loadOf(groupCounts, a) - loadOf(groupCounts, b) || (a < b ? -1 : 1));
  for (const { group, members } of groups) {
    if (members.length === 0) continue;
    const remainingMembers = members.filter((id) => groupCounts.has(id));
    // All members have left the cluster, so the group can't commit a change.
    if (remainingMembers.length === 0) continue;
    const nextMembers = filledUp(remainingMembers, Math.min(REPLICAS, remainingMembers.length + 1), nodesByLoad, facts);
    if (remainingMembers.length < members.length || nextMembers.length > members.length)
      return placementOf(group, nextMembers);
  }
  if (topology.zones.size === 0) return rebalancingMove(groups, nodesByLoad, facts);
  // The zone of a node that is down may be unknown, so a move could put a second replica there.
  const wholeGroups = groups.filter(({ members }) => members.every((id) => alive.has(id)));
  return zoneMove(wholeGroups, nodesByLoad, topology) ?? rebalancingMove(wholeGroups, nodesByLoad, facts);
}

/** Moves a replica that shares its zone with another one to a zone that has fewer of the group's replicas. */
function zoneMove(
  groups: readonly PlacedGroup[],
  nodesByLoad: readonly NodeId[],
  topology: Topology,
): Placement | undefined {
  for (const group of groups) {
    const { members } = group;
    const from = nodesByLoad.findLast((id) => members.includes(id) && othersInZone(topology, id, members) > 0);
    if (from === undefined) continue;
    const to = nodesByLoad.find((id) => !members.includes(id) && zoneGain(topology, members, from, id) > 0);
    if (to !== undefined) return moved(group, from, to);
  }
  return undefined;
}

/** Moves a group to a less loaded node, if that improves the balance and leaves the group in as many zones. */
function rebalancingMove(
  groups: readonly PlacedGroup[],
  nodesByLoad: readonly NodeId[],
  { groupCounts, topology }: NodeFacts,
): Placement | undefined {
  for (const from of [...nodesByLoad].reverse()) {
    for (const to of nodesByLoad) {
      if (loadOf(groupCounts, from) - loadOf(groupCounts, to) < 2) break;
      const group = groups.find(
        ({ members }) => members.includes(from) && !members.includes(to) && zoneGain(topology, members, from, to) >= 0,
      );
      if (group) return moved(group, from, to);
    }
  }
  return undefined;
}

function moved({ group, members }: PlacedGroup, from: NodeId, to: NodeId): Placement | undefined {
  return placementOf(group, [...members.filter((id) => id !== from), to]);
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
