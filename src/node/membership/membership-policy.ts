import { MAX_VOTERS } from '../../group/limits';
import type { Configuration, NodeId, Server } from '../../raft/core/types';
import { othersInZone, PLAIN_TOPOLOGY, type Topology, wantedVoterCount, zoneGain } from '../../group/topology';

/** A node as reported by gossip. */
export interface Candidate {
  readonly nodeId: NodeId;
  readonly name: string;
  readonly rpcAddr: string;
  /** Empty until the node belongs to a cluster. */
  readonly clusterId: string;
  readonly alive: boolean;
  /** True if the node failed a probe but may still be alive. */
  readonly suspect: boolean;
  readonly nonVoter: boolean;
}

export interface MembershipView {
  readonly self: NodeId;
  readonly clusterId: string;
  readonly configuration: Configuration;
  readonly candidates: readonly Candidate[];
  readonly topology?: Topology | undefined;
  /** True while a member has yet to report its zone, which decides whether it should vote. */
  readonly awaitsZones?: boolean;
  /** Returns true if a learner has responded recently and has nearly all committed entries. */
  readonly caughtUp: (id: NodeId) => boolean;
  /** Returns true if a member has recently responded to this leader, regardless of what gossip reports. */
  readonly respondedRecently: (id: NodeId) => boolean;
}

export type MembershipAction =
  /** Add the node as a learner. `replaces` is the old id of a member that has the same name and has lost its disk. */
  | { readonly kind: 'add'; readonly candidate: Candidate; readonly replaces: NodeId | undefined }
  /** Make a learner a voter. `replaces` is a voter that becomes a learner in the same change. */
  | { readonly kind: 'promote'; readonly id: NodeId; readonly replaces?: NodeId }
  /** Make a voter a learner, because its zone has too many votes. */
  | { readonly kind: 'demote'; readonly id: NodeId }
  | { readonly kind: 'update_address'; readonly id: NodeId; readonly rpcAddr: string }
  /** Tell a node that it was removed, because the node may not know yet. */
  | { readonly kind: 'tell_removed'; readonly candidate: Candidate }
  /**
   * Tell the node that its name is taken, but only if `nameOwner` responds. `nameOwner` is the member that has the
   * name.
   */
  | {
      readonly kind: 'refuse';
      readonly candidate: Candidate;
      readonly nameOwner: Server;
      readonly reason: string;
    };

/**
 * Returns the leader's next membership change. Only one change is made at a time. Members that fail or leave remain
 * members until an operator removes them, and voters unless a learner can take over their vote.
 */
export function nextMembershipAction(view: MembershipView): MembershipAction | undefined {
  const { configuration } = view;
  if (configuration.votersOutgoing.length > 0) return undefined;
  for (const candidate of view.candidates) {
    if (!candidate.alive) continue;
    const server = configuration.servers.find((member) => member.id === candidate.nodeId);
    if (server) {
      if (candidate.clusterId === view.clusterId && server.rpcAddr !== candidate.rpcAddr) {
        return { kind: 'update_address', id: server.id, rpcAddr: candidate.rpcAddr };
      }
      continue;
    }
    const action = actionForNewNode(view, candidate);
    if (action) return action;
  }
  return view.awaitsZones === true ? undefined : nextVoterChange(view);
}

function actionForNewNode(view: MembershipView, candidate: Candidate): MembershipAction | undefined {
  // The node belongs to another cluster. Gossip should already have dropped the node.
  if (candidate.clusterId !== '' && candidate.clusterId !== view.clusterId) return undefined;
  if (view.configuration.removed?.some(({ id }) => id === candidate.nodeId)) return { kind: 'tell_removed', candidate };
  const nameOwner = view.configuration.servers.find((member) => member.name === candidate.name);
  if (!nameOwner) return { kind: 'add', candidate, replaces: undefined };
  const gossipMember = view.candidates.find((other) => other.nodeId === nameOwner.id);
  if (nameOwner.id === view.self || gossipMember?.alive === true) {
    const rpcAddr = gossipMember?.rpcAddr ?? nameOwner.rpcAddr;
    const reason =
      `a node named "${candidate.name}" is alive in this cluster at ${rpcAddr}; ` +
      'names are unique: choose another --node-name, or stop the other node first';
    return { kind: 'refuse', candidate, nameOwner: { ...nameOwner, rpcAddr }, reason };
  }
  // The member may still be alive. The member must not lose its vote just because gossip cannot reach it.
  if (gossipMember?.suspect === true || view.respondedRecently(nameOwner.id)) return undefined;
  return { kind: 'add', candidate, replaces: nameOwner.id };
}

function nextVoterChange(view: MembershipView): MembershipAction | undefined {
  const { configuration, topology = PLAIN_TOPOLOGY } = view;
  const { voters } = configuration;
  const learners = configuration.learners
    .filter((id) => mayVote(view, id))
    .sort((a, b) => othersInZone(topology, a, voters) - othersInZone(topology, b, voters));
  const [best] = learners;
  const wanted = wantedVoterCount(topology, [...voters, ...learners]);
  const otherVoters = voters.filter((id) => id !== view.self);
  // A leader that started after a voter went down lacks its zone, and could give that zone a second vote.
  const lacksZone =
    topology.zones.size > 0 && otherVoters.some((id) => !topology.zones.has(id) && !view.respondedRecently(id));
  if (best !== undefined && voters.length < wanted && !lacksZone) return { kind: 'promote', id: best };
  const failedVoter = otherVoters.find((id) => topology.failed.has(id));
  if (best !== undefined && failedVoter !== undefined) return { kind: 'promote', id: best, replaces: failedVoter };
  // Group 0 is on all nodes, so it survives the loss of a zone only if its votes are spread over the zones.
  if (!otherVoters.every(view.respondedRecently)) return undefined;
  const [crowded] = otherVoters.sort((a, b) => othersInZone(topology, b, voters) - othersInZone(topology, a, voters));
  if (crowded === undefined) return undefined;
  if (best !== undefined && zoneGain(topology, voters, crowded, best) > 0)
    return { kind: 'promote', id: best, replaces: crowded };
  return wanted < Math.min(voters.length, MAX_VOTERS) ? { kind: 'demote', id: crowded } : undefined;
}

function mayVote(view: MembershipView, learner: NodeId): boolean {
  const candidate = view.candidates.find((member) => member.nodeId === learner);
  return (
    candidate?.alive === true && !candidate.nonVoter && candidate.clusterId === view.clusterId && view.caughtUp(learner)
  );
}
