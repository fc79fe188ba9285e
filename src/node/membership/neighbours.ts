import { isLive, type GossipMember } from '../../discovery/member';
import { decodeBody, encodeJson, PEER_CALLS } from '../../group/peers/peer-calls';
import type { EventLog } from '../../platform/environment';
import type { NodeId } from '../../raft/core';
import { type Introduction, INTRODUCTION_SCHEMA, type Requester } from './introduction';
import { currentMembers } from './current-members';

export interface NeighboursOptions {
  readonly self: Requester;
  readonly members: () => readonly GossipMember[];
  /** Calls the node at an RPC address. */
  readonly callAddress: (address: string, method: number, body: Buffer) => Promise<Buffer>;
  readonly events: Pick<EventLog, 'debug'>;
}

export interface Neighbour {
  readonly member: GossipMember;
  /** The node's introduction, or undefined until it has responded. */
  readonly introduction: Introduction | undefined;
}

/**
 * `knows` if a cluster has a member with this node's name, and `stranger` if it has no such member. Undefined until the
 * answer is certain.
 */
export type MembershipStatus = 'knows' | 'stranger' | undefined;

/**
 * Tracks the nodes that this node sees through gossip, and their introductions. Used only while this node has no
 * cluster.
 */
export class Neighbours {
  private readonly introductions = new Map<NodeId, Introduction>();
  private readonly nodesBeingAsked = new Set<NodeId>();

  constructor(private readonly options: NeighboursOptions) {}

  /** Requests an introduction from every node whose introduction is missing or incomplete. */
  requestIntroductions(): void {
    for (const { member, introduction } of this.all()) {
      if (introduction !== undefined && (introduction.clusterId === '' || introduction.knowsAsker !== undefined))
        continue;
      void this.requestIntroduction(member);
    }
  }

  /** All other nodes that are not known to have failed. */
  all(): Neighbour[] {
    const { self, members } = this.options;
    return currentMembers(members())
      .filter(({ state, tags }) => isLive(state) && tags.nodeId !== self.nodeId)
      .map((member) => ({ member, introduction: this.introductionOf(member) }));
  }

  /**
   * Returns whether the cluster has a member with this node's name. The result is `stranger` only after all live
   * members have responded, because some members may lag behind.
   */
  membershipIn(clusterId: string): MembershipStatus {
    const answers = this.all()
      .filter(({ member }) => member.tags.clusterId === clusterId)
      .map(({ introduction }) => introduction?.knowsAsker);
    if (answers.includes(true)) return 'knows';
    return answers.length === 0 || answers.includes(undefined) ? undefined : 'stranger';
  }

  /**
   * True if any cluster has a member with this node's name, in which case this node must not bootstrap another cluster.
   */
  get isKnownToCluster(): boolean {
    return this.all().some(({ introduction }) => introduction?.knowsAsker === true);
  }

  /** Returns a member's introduction, unless the member sent the introduction before it joined a cluster. */
  private introductionOf({ tags }: GossipMember): Introduction | undefined {
    const introduction = this.introductions.get(tags.nodeId);
    return introduction?.clusterId === tags.clusterId ? introduction : undefined;
  }

  private async requestIntroduction(member: GossipMember): Promise<void> {
    const { nodeId } = member.tags;
    if (this.nodesBeingAsked.has(nodeId)) return;
    this.nodesBeingAsked.add(nodeId);
    await this.askAgain(member);
    this.nodesBeingAsked.delete(nodeId);
  }

  /** Resolves to an introduction that the node gives after this call, or to undefined if it does not answer. */
  async askAgain({ tags }: GossipMember): Promise<Introduction | undefined> {
    try {
      const { self, callAddress } = this.options;
      const response = decodeBody(
        INTRODUCTION_SCHEMA,
        await callAddress(tags.rpcAddr, PEER_CALLS.identify, encodeJson(self)),
      );
      if (response.nodeId !== tags.nodeId) return undefined;
      this.introductions.set(tags.nodeId, response);
      return response;
    } catch (error) {
      // The node is paused, busy or gone. The next call of `requestIntroductions` retries.
      this.options.events.debug({ node: tags.name, err: error }, 'a neighbour did not introduce itself');
      return undefined;
    }
  }
}
