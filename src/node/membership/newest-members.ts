import type { GossipMember } from '../../discovery/member';

/**
 * Returns only the newest entry for each node id. Gossip identifies members by address, so a node that has moved is
 * listed twice until its old address fails.
 */
export function newestMembers(members: readonly GossipMember[]): GossipMember[] {
  const newest = new Map<string, GossipMember>();
  for (const member of members) {
    const other = newest.get(member.tags.nodeId);
    if (other === undefined || other.incarnation < member.incarnation) newest.set(member.tags.nodeId, member);
  }
  return [...newest.values()];
}
