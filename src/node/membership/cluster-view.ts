import type { MemberView, ServerView } from '../../group/member-views';
import { isLive, type GossipMember } from '../../discovery/member';
import { compareText } from '../../platform/values';
import type { Configuration, NodeId } from '../../raft/core';
import type { PeerDetails } from '../peers/peer-details';
import { currentMembers } from './current-members';

export interface ClusterViewOptions {
  readonly configuration: () => Configuration;
  readonly gossip: () => readonly GossipMember[];
  readonly leaderId: () => NodeId;
  readonly details?: Pick<PeerDetails, 'pageUrlOf' | 'zoneOf'>;
}

/** Combines the members from the Raft configuration with their state from gossip. */
export class ClusterView {
  constructor(private readonly options: ClusterViewOptions) {}

  /** Returns the members that can be called now. */
  servers(): ServerView[] {
    const leader = this.options.leaderId();
    return this.members()
      .filter((member) => member.suffrage !== 'none' && member.liveness !== 'failed' && member.liveness !== 'left')
      .map((member) => ({ id: member.name, rpcAddr: member.rpcAddr, isLeader: member.nodeId === leader }));
  }

  members(): MemberView[] {
    const configuration = this.options.configuration();
    const leader = this.options.leaderId();
    const gossipById = new Map(currentMembers(this.options.gossip()).map((member) => [member.tags.nodeId, member]));
    const voters = new Set([...configuration.voters, ...configuration.votersOutgoing]);
    const views: MemberView[] = configuration.servers.map((server) => {
      const member = gossipById.get(server.id);
      return {
        name: server.name,
        nodeId: server.id,
        rpcAddr: member?.tags.rpcAddr ?? server.rpcAddr,
        gossipAddr: member?.gossipAddr ?? '',
        suffrage: voters.has(server.id) ? 'voter' : 'learner',
        liveness: member?.state ?? 'unknown',
        isLeader: server.id === leader,
        pageUrl: this.options.details?.pageUrlOf(server.id),
        zone: this.options.details?.zoneOf(server.id),
      };
    });
    const memberIds = new Set(configuration.servers.map((server) => server.id));
    for (const member of gossipById.values()) {
      // A live node that is not a member is either about to join or misconfigured.
      if (memberIds.has(member.tags.nodeId) || !isLive(member.state)) continue;
      const { name, nodeId, rpcAddr } = member.tags;
      const { gossipAddr, state: liveness } = member;
      views.push({ name, nodeId, rpcAddr, gossipAddr, suffrage: 'none', liveness, isLeader: false });
    }
    return views.sort((a, b) => compareText(a.name, b.name));
  }

  /** Ids of the nodes that are alive, according to gossip. */
  alive(): Set<NodeId> {
    return new Set(this.options.gossip().flatMap(({ state, tags }) => (state === 'alive' ? [tags.nodeId] : [])));
  }

  /** Whether the node with this name was started with `--non-voter`. */
  isNonVoter(name: string): boolean {
    return currentMembers(this.options.gossip()).some(({ tags }) => tags.name === name && tags.nonVoter);
  }

  /** Returns the other members, with the live ones first. */
  livePeers(self: NodeId): NodeId[] {
    const otherMembers = this.members().filter((member) => member.suffrage !== 'none' && member.nodeId !== self);
    const alive = otherMembers.filter((member) => member.liveness === 'alive');
    return [...alive, ...otherMembers.filter((member) => member.liveness !== 'alive')].map((member) => member.nodeId);
  }

  nameOf(id: NodeId): string {
    return this.options.configuration().servers.find((server) => server.id === id)?.name ?? id;
  }

  leaderName(): string | undefined {
    const id = this.options.leaderId();
    return id === '' ? undefined : this.nameOf(id);
  }
}
