import type { Configuration, NodeId } from '../../raft/core';
import type { WriteTimes } from '../write-times';
import {
  compareReach,
  type Connectivity,
  GIVE_WAY_MARGIN,
  isSlower,
  type Latency,
  TAKE_BACK_MARGIN,
} from './connectivity';
import { type Fitness, severityOfPeer } from './fitness';
import { PeerClocks } from './peer-clocks';
import { RecentSamples, WINDOW_SAMPLES } from './recent-samples';

interface PeerMonitorOptions {
  readonly self: NodeId;
  /** The configuration of group 0, which lists the members of the cluster. */
  readonly configuration: () => Configuration;
  readonly isLinked: (peer: NodeId) => boolean;
  /** Resolves to undefined if the peer does not answer. */
  readonly ask: (peer: NodeId) => Promise<Fitness | undefined>;
  readonly syncTimes: Pick<WriteTimes, 'counts' | 'sum'>;
  readonly now: () => number;
  readonly wallMicros: () => number;
  /** See GroupEnvironment. */
  readonly busyMs: () => number;
}

/** A member to which this node is connected. */
interface Peer {
  readonly roundTrips: RecentSamples;
  /** The answer to the last probe. */
  report: Fitness | undefined;
  isBeingAsked: boolean;
  /** For how many steps in a row the peer has been better connected, or faster, than this node. */
  betterConnectedSteps: number;
  fasterSteps: number;
}

export interface LedgerReplica {
  readonly isLeader: boolean;
  readonly hasDiverged: boolean;
}

export interface BetterLeader {
  readonly id: NodeId;
  readonly advantage: 'better connected' | 'faster';
}

/** A difference must last this long, because the members notice at different times that a node has stopped or started. */
const PATIENCE_STEPS = 4;
/**
 * A node whose event loop is saturated may be slow only because it leads, in which case its successor would be slow too.
 * It therefore waits much longer, and longer again each time.
 */
const BUSY_PATIENCE_STEPS = { first: 30, factor: 4, last: 3_600 };
const SATURATED_SHARE = 0.7;

/** Measures the round trips to the other members, and compares this node's connections and speed with theirs. */
export class PeerMonitor {
  /** This node's replicas of the ledger's partitions. */
  readonly ledgerReplicas = new Set<LedgerReplica>();
  readonly clocks = new PeerClocks();
  /** The leaders of the ledger's partitions that a peer reaches, but this node does not. */
  unreachedLeaders: readonly NodeId[] = [];
  /** The peers that should lead in place of this node, with the best one first. */
  betterLeaders: readonly BetterLeader[] = [];
  private peers = new Map<NodeId, Peer>();
  /** For how many steps in a row each member has been reached by a peer, but not by this node. */
  private missedSteps = new Map<NodeId, number>();
  private readonly syncs = new RecentSamples();
  private totals = { at: 0, busyMs: 0, syncs: 0, syncMs: 0 };
  private stepsSinceSaturated = Infinity;
  private busyPatience = BUSY_PATIENCE_STEPS.first;
  private gaveWayWhileBusy = false;

  constructor(private readonly options: PeerMonitorOptions) {}

  /** The members that are running, but have no connection to this node. */
  get brokenLinks(): NodeId[] {
    return [...this.missedSteps].flatMap(([id, steps]) => (steps >= PATIENCE_STEPS ? id : []));
  }

  /** The round trips to the connected members that have answered often enough to tell. */
  roundTrips(): (Latency & { readonly id: NodeId })[] {
    return [...this.peers].flatMap(([id, { roundTrips }]) => (roundTrips.isFull ? { id, ...roundTrips.latency! } : []));
  }

  /** The distance to the farthest connected member, as a round trip. Short timeouts are extended by multiples of it. */
  get longestRoundTripMs(): number {
    return Math.max(0, ...this.roundTrips().map(({ least }) => least));
  }

  /** How unfit a member was to lead group 0 at the last probe; see `Severity`. */
  severityOf(member: NodeId): number {
    return severityOfPeer(this.peers.get(member)?.report);
  }

  ownConnectivity(): Connectivity {
    const { self } = this.options;
    const reached = [self, ...this.linkedMembers()];
    const leads = (id: NodeId): boolean =>
      id === self
        ? [...this.ledgerReplicas].some(({ isLeader }) => isLeader)
        : this.peers.get(id)?.report?.connectivity?.leaders.includes(id) === true;
    const sync = this.syncs.isFull ? this.syncs.latency : undefined;
    return { reached, leaders: reached.filter(leads), majority: this.majorityLatency(), sync };
  }

  /** Whether a peer has no broken link and is about as fast as this node, so that it would not give a group away. */
  wouldKeepLeading(peer: Connectivity): boolean {
    const own = this.ownConnectivity();
    const running = [...own.reached, ...this.missedSteps.keys()];
    return running.every((id) => peer.reached.includes(id)) && !isSlower(peer, own, TAKE_BACK_MARGIN);
  }

  /** Evaluates the last answers and asks the peers again. Call this once a second. */
  async step(): Promise<void> {
    this.peers = new Map(this.linkedMembers().map((id) => [id, this.peers.get(id) ?? newPeer()]));
    this.clocks.keepOnly([...this.peers.keys()]);
    this.sampleOwnLoad();
    this.compare();
    await Promise.all([...this.peers].map(([id, peer]) => this.probe(id, peer)));
  }

  private linkedMembers(): NodeId[] {
    const { self, configuration, isLinked } = this.options;
    return configuration().servers.flatMap(({ id }) => (id !== self && isLinked(id) ? id : []));
  }

  private async probe(id: NodeId, peer: Peer): Promise<void> {
    if (peer.isBeingAsked) return;
    const { ask, now, wallMicros } = this.options;
    const startedAt = now();
    peer.isBeingAsked = true;
    const fitness = await ask(id).finally(() => (peer.isBeingAsked = false));
    const roundTripMs = now() - startedAt;
    peer.report = fitness;
    if (fitness) peer.roundTrips.add(roundTripMs);
    if (fitness?.clock !== undefined) this.clocks.observe(id, wallMicros() - fitness.clock, roundTripMs);
  }

  private majorityLatency(): Latency | undefined {
    const { voters } = this.options.configuration();
    const latencies = voters.flatMap((id) => this.peers.get(id)?.roundTrips.latency ?? []);
    const neededPeers = voters.length >> 1;
    if (neededPeers === 0 || latencies.length < neededPeers) return undefined;
    const of = (kind: keyof Latency): number =>
      latencies.map((one) => one[kind]).sort((a, b) => a - b)[neededPeers - 1]!;
    return { least: of('least'), usual: of('usual') };
  }

  private sampleOwnLoad(): void {
    const { syncTimes, now, busyMs } = this.options;
    const syncs = syncTimes.counts.reduce((sum, count) => sum + count, 0);
    const [before, after] = [this.totals, { at: now(), busyMs: busyMs(), syncs, syncMs: syncTimes.sum * 1_000 }];
    this.totals = after;
    const isSaturated = after.busyMs - before.busyMs > SATURATED_SHARE * (after.at - before.at);
    this.stepsSinceSaturated = isSaturated ? 0 : this.stepsSinceSaturated + 1;
    // A saturated event loop notices the end of a sync late, which says nothing about the disk.
    if (!isSaturated && syncs > before.syncs) this.syncs.add((after.syncMs - before.syncMs) / (syncs - before.syncs));
  }

  private compare(): void {
    const own = this.ownConnectivity();
    const reports = [...this.peers.values()].flatMap(({ report }) => report?.connectivity ?? []);
    const leaders = new Set([own, ...reports].flatMap((report) => report.leaders));
    const missed = reports.flatMap(({ reached }) => reached).filter((id) => !own.reached.includes(id));
    this.missedSteps = new Map(missed.map((id) => [id, (this.missedSteps.get(id) ?? 0) + 1]));
    this.unreachedLeaders = this.brokenLinks.filter((id) => leaders.has(id)).sort();
    const isBusy = this.stepsSinceSaturated < WINDOW_SAMPLES;
    const better: (BetterLeader & Connectivity)[] = [];
    for (const [id, peer] of this.peers) {
      const [other, { roundTrips }] = [peer.report?.connectivity, peer];
      const order = other ? compareReach(other, own, leaders) : 1;
      const isFaster = other && order === 0 && roundTrips.isFull && isSlower(own, other, GIVE_WAY_MARGIN);
      peer.betterConnectedSteps = order < 0 ? peer.betterConnectedSteps + 1 : 0;
      peer.fasterSteps = isFaster ? peer.fasterSteps + 1 : 0;
      if (!other) continue;
      if (peer.betterConnectedSteps >= PATIENCE_STEPS) better.push({ ...other, id, advantage: 'better connected' });
      if (peer.fasterSteps >= (isBusy ? this.busyPatience : PATIENCE_STEPS))
        better.push({ ...other, id, advantage: 'faster' });
    }
    // Ties are broken by id, so that two leaders who cannot reach each other choose the same successor.
    this.betterLeaders = better.sort((a, b) => compareReach(a, b, leaders) || (a.id < b.id ? -1 : 1));
    this.backOff(isBusy && better.some(({ advantage }) => advantage === 'faster'));
  }

  private backOff(givesWayWhileBusy: boolean): void {
    const { factor, last } = BUSY_PATIENCE_STEPS;
    if (this.gaveWayWhileBusy && !givesWayWhileBusy) this.busyPatience = Math.min(factor * this.busyPatience, last);
    this.gaveWayWhileBusy = givesWayWhileBusy;
  }
}

function newPeer(): Peer {
  const roundTrips = new RecentSamples();
  return { roundTrips, report: undefined, isBeingAsked: false, betterConnectedSteps: 0, fasterSteps: 0 };
}
