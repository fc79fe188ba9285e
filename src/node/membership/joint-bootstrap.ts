import { randomBytes } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { z } from 'zod';
import type { Gossip } from '../../discovery/gossip';
import { decodeBody, decodeJson, encodeJson, PEER_CALLS } from '../../group/peers/peer-calls';
import type { EventLog, Random } from '../../platform/environment';
import type { Server } from '../../raft/core';
import { CallError, type PeerTransport } from '../../raft/transport';
import { BOOTSTRAP_PLAN_SCHEMA, type BootstrapPlan, firstConfiguration, isBootstrapMember } from './bootstrap-plan';
import {
  ACCEPT_ANSWER_SCHEMA,
  BALLOT_SCHEMA,
  type BootstrapVote,
  PROMISE_ANSWER_SCHEMA,
  proposeBootstrap,
  PROPOSED_PLAN_SCHEMA,
  type Voter,
} from './bootstrap-vote';
import type { Neighbours } from './neighbours';

export interface JointBootstrapOptions {
  readonly self: Server;
  /** Number of nodes that bootstrap the cluster. */
  readonly expected: number;
  /** Number of join addresses. */
  readonly addresses: number;
  /** Asked before each proposal, once enough nodes are up. */
  readonly mayPropose: () => Promise<boolean>;
  readonly partitions: number;
  readonly rulesVersion: number;
  readonly vote: BootstrapVote;
  readonly gossip: Pick<Gossip, 'gossipAddr' | 'joinAddresses' | 'askJoinAddresses'>;
  readonly neighbours: Neighbours;
  readonly callAddress: (address: string, method: number, body: Buffer) => Promise<Buffer>;
  /** Makes this node a member of the new cluster, unless it already belongs to a cluster. */
  readonly enter: (founding: BootstrapPlan) => Promise<void>;
  readonly random: Random;
  readonly events: EventLog;
}

const POLL_INTERVAL_MS = 200;
/**
 * Number of polls during which only the node whose name sorts first proposes a cluster. After that, the other nodes
 * propose too, in case the first node cannot reach all of them.
 */
const POLLS_FOR_FIRST_NODE = 25;

/**
 * Bootstraps a cluster together with other nodes (`--bootstrap-expect`). When enough nodes are up, they vote on the new
 * cluster; see BootstrapVote. Nodes that start later find the cluster at their join addresses and join it.
 */
export class JointBootstrap {
  /** True while this node accepts voting calls. */
  private isVoting = false;
  private round = 0;
  private pollsWithQuorum = 0;
  private lastReport = '';

  constructor(private readonly options: JointBootstrapOptions) {}

  serve(transport: Pick<PeerTransport, 'handle'>): this {
    const { vote } = this.options;
    transport.handle(PEER_CALLS.bootstrapPromise, async ({ body }) => {
      const { ballot } = this.decode(z.object({ ballot: BALLOT_SCHEMA }), body);
      return encodeJson(await vote.promise(ballot));
    });
    transport.handle(PEER_CALLS.bootstrapAccept, async ({ body }) => {
      const { ballot, founding } = this.decode(PROPOSED_PLAN_SCHEMA, body);
      return encodeJson(await vote.accept(ballot, founding));
    });
    transport.handle(PEER_CALLS.bootstrapped, async ({ body }) => {
      await this.enterIfMember(this.decode(z.object({ founding: BOOTSTRAP_PLAN_SCHEMA }), body).founding);
      return encodeJson({});
    });
    return this;
  }

  /** Runs until `signal` is aborted, which happens when this node enters a cluster or stops. */
  async run(signal: AbortSignal): Promise<void> {
    this.isVoting = true;
    try {
      while (!signal.aborted) {
        await this.poll();
        await pause(POLL_INTERVAL_MS * (0.75 + 0.5 * this.options.random.next()), undefined, { signal });
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      this.isVoting = false;
    }
  }

  private async poll(): Promise<void> {
    const { gossip, neighbours, expected, self } = this.options;
    gossip.askJoinAddresses();
    neighbours.requestIntroductions();
    if (neighbours.isKnownToCluster || gossip.joinAddresses().some(({ clusterId }) => clusterId !== ''))
      return this.enterExistingCluster();
    const peers = this.peers();
    this.report(peers);
    if (peers.length + 1 < expected || !this.isListed() || !(await this.options.mayPropose())) {
      this.pollsWithQuorum = 0;
      return;
    }
    this.pollsWithQuorum += 1;
    const isFirst = peers.every(({ name, id }) => (name === self.name ? id > self.id : name > self.name));
    if (isFirst || this.pollsWithQuorum > POLLS_FOR_FIRST_NODE) await this.propose(peers);
  }

  /** Returns the other nodes at the join addresses that expect the same number of nodes. */
  private peers(): Server[] {
    const { gossip, neighbours, expected, rulesVersion } = this.options;
    const respondingAddresses = new Set(gossip.joinAddresses().map(({ gossipAddr }) => gossipAddr));
    return neighbours.all().flatMap(({ member: { gossipAddr, tags }, introduction }) => {
      const isCompatible = introduction?.begins === expected && introduction.rulesVersion === rulesVersion;
      return isCompatible && respondingAddresses.has(gossipAddr)
        ? [{ id: tags.nodeId, name: tags.name, rpcAddr: tags.rpcAddr }]
        : [];
    });
  }

  /**
   * Whether this node's own address is among the join addresses. If not, this node cannot be a bootstrap member and
   * joins later.
   */
  private isListed(): boolean {
    const { gossip, addresses, expected } = this.options;
    return addresses < expected || gossip.joinAddresses().some(({ gossipAddr }) => gossipAddr === gossip.gossipAddr);
  }

  private async propose(peers: readonly Server[]): Promise<void> {
    const { self, vote, expected, partitions, events } = this.options;
    const attempt = await proposeBootstrap({
      self,
      vote,
      otherVoters: peers.map((server) => this.voter(server)),
      quorum: expected,
      afterRound: this.round,
      newPlan: (members) => ({
        clusterId: randomBytes(16).toString('hex'),
        partitions,
        configuration: firstConfiguration(members),
      }),
    });
    if (!attempt.decided) {
      this.round = attempt.round;
      events.debug({ round: attempt.round }, 'not enough votes for a new cluster; trying again');
      return;
    }
    const { decided } = attempt;
    events.info(
      { cluster: decided.clusterId, nodes: decided.configuration.servers.map(({ name }) => name) },
      'the nodes agreed on a new cluster',
    );
    await this.enterIfMember(decided);
    await this.announce(decided, peers);
  }

  /**
   * Announces the cluster that the nodes agreed on. A bootstrap member that misses this call finds the cluster at its
   * join addresses.
   */
  private async announce(founding: BootstrapPlan, peers: readonly Server[]): Promise<void> {
    const calls = peers.map((server) => this.call(server, PEER_CALLS.bootstrapped, { founding }));
    for (const call of await Promise.allSettled(calls)) {
      if (call.status === 'rejected')
        this.options.events.debug({ err: call.reason as unknown }, 'a bootstrap member did not get the decision');
    }
  }

  private async enterIfMember(founding: BootstrapPlan): Promise<void> {
    if (isBootstrapMember(founding, this.options.self.id)) await this.options.enter(founding);
  }

  /**
   * Joins an existing cluster if this node is one of its bootstrap members, using the cluster's initial configuration.
   */
  private async enterExistingCluster(): Promise<void> {
    for (const { introduction } of this.options.neighbours.all()) {
      if (introduction?.founding) await this.enterIfMember(introduction.founding);
    }
  }

  private voter(server: Server): Voter {
    return {
      server,
      promise: async (ballot) =>
        decodeBody(PROMISE_ANSWER_SCHEMA, await this.call(server, PEER_CALLS.bootstrapPromise, { ballot })),
      accept: async (ballot, founding) =>
        decodeBody(ACCEPT_ANSWER_SCHEMA, await this.call(server, PEER_CALLS.bootstrapAccept, { ballot, founding })),
    };
  }

  private call(to: Server, method: number, fields: object): Promise<Buffer> {
    const { callAddress, expected } = this.options;
    return callAddress(to.rpcAddr, method, encodeJson({ nodeId: to.id, expected, ...fields }));
  }

  /**
   * Decodes a call, and refuses it if the call is meant for another node or for a different `--bootstrap-expect` value.
   */
  private decode<T>(schema: z.ZodType<T>, body: Buffer): T {
    const fields = decodeJson(body);
    const { self, expected, neighbours } = this.options;
    const isForThisNode = fields['nodeId'] === self.id && fields['expected'] === expected;
    if (this.isVoting && !neighbours.isKnownToCluster && isForThisNode) return decodeBody(schema, body);
    const message = `node "${self.name}" (${self.id}) is not waiting to begin a cluster of ${String(fields['expected'])} nodes`;
    throw new CallError('FAILED_PRECONDITION', 'NOT_WAITING', message, { sent: true });
  }

  private report(peers: readonly Server[]): void {
    const { self, expected, events, gossip, neighbours } = this.options;
    const visibleNames = [self, ...peers].map(({ name }) => name).sort();
    const mismatchedNeighbours = neighbours
      .all()
      .find(({ introduction }) => introduction?.begins !== undefined && introduction.begins !== expected);
    const report = `${visibleNames.join()} ${mismatchedNeighbours?.member.tags.name ?? ''}`;
    if (report === this.lastReport) return;
    this.lastReport = report;
    events.info(
      { here: visibleNames, expected, answering: gossip.joinAddresses().map(({ address }) => address) },
      `${visibleNames.length} of ${expected} nodes are ready to begin a cluster`,
    );
    if (mismatchedNeighbours) {
      const { name } = mismatchedNeighbours.member.tags;
      const begins =
        mismatchedNeighbours.introduction?.begins === 'alone'
          ? '--bootstrap'
          : `--bootstrap-expect ${mismatchedNeighbours.introduction?.begins}`;
      events.warn(
        { node: name },
        `"${name}" was started with ${begins}, this node with --bootstrap-expect ${expected}: use the same flags on all nodes`,
      );
    }
  }
}
