import type { GossipMember, MemberState } from '../../discovery/member';

const RANK_BY_STATE: Readonly<Record<MemberState, number>> = { alive: 0, suspect: 1, failed: 2, left: 2 };

/**
 * Returns one entry for each node id. Gossip identifies members by address, so it lists a node twice if the node has
 * moved, or if a copy of its data directory was started. A process keeps its place for as long as it answers probes.
 */
export function currentMembers(members: readonly GossipMember[]): GossipMember[] {
  const current = new Map<string, GossipMember>();
  for (const member of members) {
    const other = current.get(member.tags.nodeId);
    if (other === undefined || precedes(member, other)) current.set(member.tags.nodeId, member);
  }
  return [...current.values()];
}

function precedes(member: GossipMember, other: GossipMember): boolean {
  const [rank, otherRank] = [RANK_BY_STATE[member.state], RANK_BY_STATE[other.state]];
  if (rank !== otherRank) return rank < otherRank;
  return member.state === 'alive' ? member.incarnation < other.incarnation : member.incarnation > other.incarnation;
}
