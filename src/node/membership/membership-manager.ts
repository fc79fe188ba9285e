import type { GossipMember } from '../../discovery/member';
import type { CoreStatus, Server } from '../../raft/core';
import type { EventLog } from '../../platform/environment';
import type { Replica } from '../../raft/replica/replica';
import { type Introduction, INTRODUCTION_SCHEMA } from './introduction';
import { nextMembershipAction, type Candidate, type MembershipAction } from './membership-policy';
import { currentMembers } from './current-members';
import type { Topology } from '../../group/topology';
import { decodeBody, encodeJson, PEER_CALLS } from '../../group/peers/peer-calls';
import { messageOf } from '../../platform/error-text';

export interface MembershipManagerOptions {
  readonly replica: Pick<Replica, 'id' | 'isLeader' | 'status' | 'changeConfiguration'>;
  readonly clusterId: string;
  readonly partitions: number;
  readonly members: () => readonly GossipMember[];
  /** See TopologyWatch.observe. */
  readonly topology?: (() => Topology | undefined) | undefined;
  /** Calls the node at an RPC address. */
  readonly callAddress: (address: string, method: number, body: Buffer) => Promise<Buffer>;
  readonly setAddress: (id: string, address: string) => void;
  /** Returns the minimum rules version that a member must support. See RulesUpgrade. */
  readonly requiredRules: () => number;
  readonly events: EventLog;
  /** Milliseconds on the monotonic clock. */
  readonly now: () => number;
}

/** Maximum lag, in entries, at which a learner is promoted. */
const CAUGHT_UP_LAG = 64;
/** Delay after a failed attempt to add a node, so that the node does not block other nodes. */
const RETRY_DELAY_MS = 1_000;
/** Maximum number of nodes in each of the maps below. */
const MAX_TRACKED_NODES = 1_024;

/**
 * Adds, replaces and promotes members. It is active only on the leader. When gossip reports a new node, the manager
 * verifies the node's identity over RPC and then changes the Raft configuration.
 */
export class MembershipManager {
  private isWorking = false;
  private readonly refusedNodeIds = new Set<string>();
  private readonly retryAt = new Map<string, number>();
  /** The last error for each node, so that a repeated error is logged only once. */
  private readonly lastErrors = new Map<string, string>();

  constructor(private readonly options: MembershipManagerOptions) {}

  /** Makes at most one membership change. Called regularly; does nothing on a follower. */
  async step(): Promise<void> {
    if (this.isWorking || !this.options.replica.isLeader) return;
    this.isWorking = true;
    let action: MembershipAction | undefined;
    try {
      action = this.nextAction();
      if (action) await this.execute(action);
    } catch (error) {
      // The usual cause is a node that did not respond. A later step retries.
      const nodeId = action && 'candidate' in action ? action.candidate.nodeId : (action?.id ?? '');
      this.logError(nodeId, error);
      if (action && action.kind !== 'update_address') this.postpone(nodeId);
    } finally {
      this.isWorking = false;
    }
  }

  private nextAction(): MembershipAction | undefined {
    const { replica, clusterId, members, now } = this.options;
    const status = replica.status();
    const peer = (id: string): CoreStatus['peers'][number] | undefined => status.peers.find((known) => known.id === id);
    for (const [id, at] of this.retryAt) if (at <= now()) this.retryAt.delete(id);
    const topology = this.options.topology?.();
    return nextMembershipAction({
      self: replica.id,
      clusterId,
      configuration: status.configuration,
      topology,
      awaitsZones: this.options.topology !== undefined && topology === undefined,
      candidates: currentMembers(members())
        .map(candidateOf)
        .filter((candidate) => !this.retryAt.has(candidate.nodeId)),
      respondedRecently: (id) => peer(id)?.recentActive === true,
      caughtUp: (id) => {
        const known = peer(id);
        return known !== undefined && known.recentActive && known.state === 'replicate' && known.lag <= CAUGHT_UP_LAG;
      },
    });
  }

  private logError(nodeId: string, error: unknown): void {
    const text = messageOf(error);
    if (this.lastErrors.get(nodeId) === text) return;
    if (this.lastErrors.size >= MAX_TRACKED_NODES) this.lastErrors.clear();
    this.lastErrors.set(nodeId, text);
    this.options.events.info({ err: error }, 'a membership change failed; trying again');
  }

  private postpone(nodeId: string): void {
    if (this.retryAt.size >= MAX_TRACKED_NODES) this.retryAt.clear();
    this.retryAt.set(nodeId, this.options.now() + RETRY_DELAY_MS);
  }

  private async execute(action: MembershipAction): Promise<void> {
    switch (action.kind) {
      case 'add':
        return this.add(action.candidate, action.replaces);
      case 'refuse':
        return this.refuseDuplicateName(action.candidate, action.nameOwner, action.reason);
      case 'tell_removed':
        return this.notifyRemovedNode(action.candidate);
      case 'promote':
        return this.promote(action.id, action.replaces);
      case 'demote': {
        const voters = this.options.replica.status().configuration.voters.filter((id) => id !== action.id);
        return this.change({ type: 'setVoters', voters }, { demoted: action.id });
      }
      case 'update_address': {
        const server = this.options.replica.status().configuration.servers.find((known) => known.id === action.id);
        if (!server) return;
        this.options.setAddress(action.id, action.rpcAddr);
        return this.change(
          { type: 'updateServer', server: { ...server, rpcAddr: action.rpcAddr } },
          { node: server.name },
        );
      }
    }
  }

  private async notifyRemovedNode({ nodeId, name, rpcAddr }: Candidate): Promise<void> {
    this.postpone(nodeId);
    await this.options.callAddress(rpcAddr, PEER_CALLS.removed, encodeJson({ nodeId }));
    this.options.events.info({ node: name, id: nodeId }, 'told a node that it was removed from the cluster');
  }

  private async add(candidate: Candidate, replaces: string | undefined): Promise<void> {
    const { callAddress, clusterId, partitions, requiredRules } = this.options;
    const { nodeId, name, clusterId: belongsTo, rulesVersion } = await this.identify(candidate.rpcAddr);
    if (nodeId !== candidate.nodeId || name !== candidate.name) {
      throw new Error(
        `Gossip says that node "${candidate.name}" (${candidate.nodeId}) is at ${candidate.rpcAddr}, but "${name}" (${nodeId}) answers there.`,
      );
    }
    if (belongsTo !== '' && belongsTo !== clusterId) {
      throw new Error(`Node "${name}" at ${candidate.rpcAddr} belongs to cluster ${belongsTo}.`);
    }
    const requiredRulesVersion = requiredRules();
    if (rulesVersion < requiredRulesVersion) {
      // A node that already has this cluster's id keeps running after the refusal, so postpone that node to keep it
      // from blocking other nodes.
      this.postpone(candidate.nodeId);
      return this.refuse(candidate, unsupportedRulesMessage(requiredRulesVersion, rulesVersion), requiredRulesVersion);
    }
    if (belongsTo === '') {
      await callAddress(candidate.rpcAddr, PEER_CALLS.adopt, encodeJson({ clusterId, partitions, nodeId }));
    }
    // Newer rules may have become active during the calls.
    if (rulesVersion < requiredRules()) throw new Error(unsupportedRulesMessage(requiredRules(), rulesVersion));
    this.options.setAddress(nodeId, candidate.rpcAddr);
    const server: Server = { id: nodeId, name, rpcAddr: candidate.rpcAddr };
    this.change(replaces === undefined ? { type: 'addLearner', server } : { type: 'replace', old: replaces, server }, {
      node: name,
      id: nodeId,
      ...(replaces !== undefined && { replaces }),
    });
  }

  /**
   * Checks the node's version again before promoting the node, because the node may have been downgraded since it was
   * added.
   */
  private async promote(id: string, replaces: string | undefined): Promise<void> {
    const server = this.options.replica.status().configuration.servers.find((known) => known.id === id);
    if (!server) return;
    const { nodeId, rulesVersion } = await this.identify(server.rpcAddr);
    if (nodeId !== id) throw new Error(`Node "${server.name}" (${id}) is not at ${server.rpcAddr} any more.`);
    const requiredRulesVersion = this.options.requiredRules();
    if (rulesVersion < requiredRulesVersion)
      throw new Error(`"${server.name}" does not vote: ${unsupportedRulesMessage(requiredRulesVersion, rulesVersion)}`);
    if (replaces === undefined) return this.change({ type: 'promote', id }, { node: id });
    // An operator may have changed the members during the call.
    const { voters, learners } = this.options.replica.status().configuration;
    if (!voters.includes(replaces) || !learners.includes(id)) return;
    this.change(
      { type: 'setVoters', voters: [...voters.filter((voter) => voter !== replaces), id] },
      { node: id, replaces },
    );
  }

  private async identify(rpcAddr: string): Promise<Introduction> {
    return decodeBody(
      INTRODUCTION_SCHEMA,
      await this.options.callAddress(rpcAddr, PEER_CALLS.identify, encodeJson({})),
    );
  }

  /**
   * Refuses a node whose name is taken. A refusal makes that node exit, so the leader must be sure that the existing
   * member is alive. Gossip is not enough evidence, because gossip briefly lists a killed member as alive. The existing
   * member is therefore called directly. If the member does not respond, the new node keeps waiting.
   */
  private async refuseDuplicateName(candidate: Candidate, nameOwner: Server, reason: string): Promise<void> {
    if (nameOwner.id !== this.options.replica.id && (await this.identify(nameOwner.rpcAddr)).nodeId !== nameOwner.id) {
      throw new Error(`Node "${nameOwner.name}" (${nameOwner.id}) is not at ${nameOwner.rpcAddr} any more.`);
    }
    return this.refuse(candidate, reason);
  }

  /**
   * Logs each refused node once, but notifies the node every time, because the node may have missed an earlier call.
   * @param requiredRules the required rules version, if the node does not support that version.
   */
  private async refuse(candidate: Candidate, reason: string, requiredRules?: number): Promise<void> {
    if (!this.refusedNodeIds.has(candidate.nodeId)) {
      if (this.refusedNodeIds.size >= MAX_TRACKED_NODES) this.refusedNodeIds.clear();
      this.refusedNodeIds.add(candidate.nodeId);
      this.options.events.warn(
        { node: candidate.name, id: candidate.nodeId, rpcAddr: candidate.rpcAddr },
        `refused: ${reason}`,
      );
    }
    await this.options.callAddress(
      candidate.rpcAddr,
      PEER_CALLS.refuse,
      encodeJson({ reason, nodeId: candidate.nodeId, requiredRules }),
    );
  }

  private change(
    change: Parameters<Replica['changeConfiguration']>[0],
    fields: Readonly<Record<string, unknown>>,
  ): void {
    const refusal = this.options.replica.changeConfiguration(change);
    if (refusal === undefined) this.options.events.info({ change: change.type, ...fields }, 'changing the membership');
    else if (refusal !== 'change_pending' && refusal !== 'not_committed_in_term' && refusal !== 'not_leader') {
      this.options.events.info({ change: change.type, refusal, ...fields }, 'a change of membership waits');
    }
  }
}

function unsupportedRulesMessage(requiredRulesVersion: number, known: number): string {
  return (
    `this cluster stands under version ${requiredRulesVersion} of the rules of money, and this node's program knows them up to version ${known}: ` +
    'start a newer program'
  );
}

function candidateOf({ tags: { nodeId, name, rpcAddr, clusterId, nonVoter }, state }: GossipMember): Candidate {
  return { nodeId, name, rpcAddr, clusterId, nonVoter, alive: state === 'alive', suspect: state === 'suspect' };
}
