import {
  canonicalConfiguration,
  configurationProblem,
  isJoint,
  isMember,
  isVoter,
  MAX_MEMBERS,
  MAX_REMOVED_SERVERS,
  removedServersField,
} from './configuration';
import { invariant } from '../errors';
import type { Configuration, ConfigurationChange, ConfigurationRefusal, NodeId, Server } from '../types';

/** The reasons for refusing a change that can be decided by looking only at the configuration. */
type InvalidChange = Extract<
  ConfigurationRefusal,
  'already_member' | 'not_a_member' | 'not_a_learner' | 'no_voter_left' | 'too_many_members' | 'unchanged'
>;

/**
 * Returns the configuration that results from a change. A change adds or removes at most one voter, so that every
 * majority of the old configuration overlaps with every majority of the new one (4.1). The exception is setVoters,
 * which returns a joint configuration.
 */
export function changedConfiguration(from: Configuration, change: ConfigurationChange): Configuration | InvalidChange {
  invariant(!isJoint(from), () => 'A joint configuration cannot be changed.');
  const to = apply(from, change);
  if (typeof to === 'string') return to;
  if (to.voters.length === 0) return 'no_voter_left';
  if (to.servers.length > MAX_MEMBERS) return 'too_many_members';
  const canonical = canonicalConfiguration(to);
  const problem = configurationProblem(canonical);
  invariant(problem === undefined, () => `The change ${change.type} gives an invalid configuration: ${problem}`);
  return canonical;
}

/**
 * Returns the configuration that replaces a joint configuration. Servers that were voters only in the outgoing half
 * become learners.
 */
export function leaveJoint(from: Configuration): Configuration {
  invariant(isJoint(from), () => 'Only a joint configuration can be left.');
  return withLearners({ ...from, votersOutgoing: [] });
}

/** Returns the servers that this change turns into voters. They must have caught up first. */
export function nodesPromotedBy(from: Configuration, change: ConfigurationChange): NodeId[] {
  if (change.type === 'promote') return [change.id];
  if (change.type === 'setVoters') return change.voters.filter((id) => !isVoter(from, id));
  return [];
}

function apply(from: Configuration, change: ConfigurationChange): Configuration | InvalidChange {
  switch (change.type) {
    case 'addLearner':
      return isMember(from, change.server.id) ? 'already_member' : withLearner(from, change.server);
    case 'promote':
      if (!isMember(from, change.id)) return 'not_a_member';
      if (!from.learners.includes(change.id)) return 'not_a_learner';
      return withLearners({ ...from, voters: [...from.voters, change.id] });
    case 'remove':
      if (!isMember(from, change.id)) return 'not_a_member';
      return change.forGood === true ? withPermanentRemoval(from, change.id) : withoutServer(from, change.id);
    case 'readmit':
      return withReadmission(from, change.name);
    case 'replace':
      if (!isMember(from, change.old)) return 'not_a_member';
      if (isMember(from, change.server.id)) return 'already_member';
      return withLearner(withoutServer(from, change.old), change.server);
    case 'updateServer':
      return withServer(from, change.server);
    case 'setVoters':
      return enterJoint(from, change.voters);
  }
}

function withLearner(from: Configuration, server: Server): Configuration {
  // If the added server had been removed permanently, take it off the list of removed servers.
  const removed = (from.removed ?? []).filter(({ id }) => id !== server.id);
  return { ...from, learners: [...from.learners, server.id], servers: [...from.servers, server], removed };
}

function withoutServer(from: Configuration, id: NodeId): Configuration {
  return {
    voters: from.voters.filter((other) => other !== id),
    votersOutgoing: [],
    learners: from.learners.filter((other) => other !== id),
    servers: from.servers.filter((other) => other.id !== id),
    ...removedServersField(from.removed),
  };
}

function withPermanentRemoval(from: Configuration, id: NodeId): Configuration {
  const name = from.servers.find((server) => server.id === id)?.name ?? '';
  const removed = [...(from.removed ?? []), { id, name }];
  return { ...withoutServer(from, id), removed: removed.slice(-MAX_REMOVED_SERVERS) };
}

function withReadmission(from: Configuration, name: string): Configuration | InvalidChange {
  const removed = (from.removed ?? []).filter((server) => server.name !== name);
  return removed.length === (from.removed?.length ?? 0) ? 'unchanged' : { ...from, removed };
}

function withServer(from: Configuration, server: Server): Configuration | InvalidChange {
  const existing = from.servers.find((other) => other.id === server.id);
  if (!existing) return 'not_a_member';
  if (existing.name === server.name && existing.rpcAddr === server.rpcAddr) return 'unchanged';
  return { ...from, servers: from.servers.map((other) => (other.id === server.id ? server : other)) };
}

function enterJoint(from: Configuration, voters: readonly NodeId[]): Configuration | InvalidChange {
  const targetVoters = [...new Set(voters)];
  if (targetVoters.some((id) => !isMember(from, id))) return 'not_a_member';
  if (targetVoters.length === from.voters.length && targetVoters.every((id) => isVoter(from, id))) return 'unchanged';
  return withLearners({ ...from, voters: targetVoters, votersOutgoing: from.voters });
}

/** Recomputes the learners: every server that is not a voter in either half of the configuration. */
function withLearners(from: Configuration): Configuration {
  return { ...from, learners: from.servers.map(({ id }) => id).filter((id) => !isVoter(from, id)) };
}
