import type { Configuration, ConfigurationChange, NodeId, Server } from '../../raft/core';

export interface MembersView {
  /** This node, which is the leader of the group. */
  readonly self: NodeId;
  readonly configuration: Configuration;
  /** The members that the group should have. */
  readonly targetMembers: readonly NodeId[];
  /** The members of the cluster, with their addresses. */
  readonly servers: readonly Server[];
  /** Whether a learner has nearly all committed entries. */
  readonly caughtUp: (id: NodeId) => boolean;
  /** Whether a member may become a voter. All other members stay learners. */
  readonly mayVote: (id: NodeId) => boolean;
}

export type MemberChange = Extract<
  ConfigurationChange,
  { readonly type: 'addLearner' | 'promote' | 'remove' | 'setVoters' }
>;

/**
 * Returns the next membership change that moves a group towards its desired members. Additions come before removals, so
 * that the number of replicas never drops. The leader is removed last, and another member then takes over.
 */
export function nextMemberChange(view: MembersView): MemberChange | undefined {
  const { self, configuration, targetMembers, servers, caughtUp, mayVote } = view;
  const { voters, learners } = configuration;
  if (configuration.votersOutgoing.length > 0 || targetMembers.length === 0) return undefined;
  const joiningNodeId = targetMembers.find((id) => !voters.includes(id) && (mayVote(id) || !learners.includes(id)));
  if (joiningNodeId !== undefined) {
    if (learners.includes(joiningNodeId)) return caughtUp(joiningNodeId) ? promotionOf(joiningNodeId, view) : undefined;
    const server = servers.find(({ id }) => id === joiningNodeId);
    return server && { type: 'addLearner', server };
  }
  const leavingNodeIds = [...learners, ...voters].filter((id) => !targetMembers.includes(id));
  const next = leavingNodeIds.find((id) => id !== self) ?? leavingNodeIds[0];
  return next === undefined ? nextDemotion(view) : { type: 'remove', id: next };
}

/**
 * Makes a learner a voter. If the learner replaces a voter that has left the cluster, the two swap places in one
 * change. Otherwise the group would briefly have four voters, including the one that has left, and would lose its
 * majority if the new voter failed too.
 */
function promotionOf(learner: NodeId, { self, configuration, targetMembers, servers }: MembersView): MemberChange {
  const hasLeft = (id: NodeId): boolean =>
    id !== self && !targetMembers.includes(id) && !servers.some((server) => server.id === id);
  const remainingVoters = configuration.voters.filter((id) => !hasLeft(id));
  if (remainingVoters.length === configuration.voters.length) return { type: 'promote', id: learner };
  return { type: 'setVoters', voters: [...remainingVoters, learner] };
}

/**
 * Demotes voters to learners if they are no longer allowed to vote. Demotion starts only after all nodes that are
 * allowed to vote have become voters. The leader keeps its vote until it has handed over leadership.
 */
function nextDemotion({ self, configuration, servers, mayVote }: MembersView): MemberChange | undefined {
  const voters = configuration.voters.filter((id) => id === self || mayVote(id));
  if (voters.length === configuration.voters.length) return undefined;
  return servers.every(({ id }) => voters.includes(id) || !mayVote(id)) ? { type: 'setVoters', voters } : undefined;
}
