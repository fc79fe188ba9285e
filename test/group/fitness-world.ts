/** Three voters with the real rules of leadership, on a virtual clock. Raft only records who leads each partition. */
import { LeaderHandover } from '../../src/group/handover/leader-handover';
import { OwnFitness } from '../../src/group/handover/own-fitness';
import { PeerMonitor } from '../../src/group/handover/peer-monitor';
import { Leadership } from '../../src/group/leadership';
import { WriteTimes } from '../../src/group/write-times';
import { LedGroups } from '../../src/node/groups/led-groups';
import { checkFitness } from '../../src/node/health/fitness-checks';
import { ClockGuard } from '../../src/raft/replica/clock-guard';
import { CallError } from '../../src/raft/transport';
import { recordedEvents } from '../node/recorded-events';

export const VOTERS = ['a', 'b', 'c'];
const CONFIGURATION: any = {
  voters: VOTERS,
  votersOutgoing: [],
  learners: [],
  servers: VOTERS.map((id) => ({ id, name: id })),
};

export class FitnessWorld {
  nowMs = 0;
  /** Pairs of nodes without a link, such as `ab`. */
  readonly cut = new Set<string>();
  readonly leaders: string[];
  transfers = 0;
  readonly nodes: Record<string, FitnessNode>;

  constructor(readonly partitions: number) {
    this.leaders = Array<string>(partitions).fill('a');
    this.nodes = Object.fromEntries(VOTERS.map((id) => [id, new FitnessNode(this, id)]));
  }

  isLinked(one: string, other: string): boolean {
    return !this.cut.has([one, other].sort().join(''));
  }

  async pass(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second++) {
      this.nowMs += 1_000;
      for (const node of Object.values(this.nodes)) await node.step();
    }
  }
}

export class FitnessNode {
  full = false;
  stalled = false;
  memory: 'enough' | 'full' | 'exhausted' = 'enough';
  clockLeadMs = 0;
  syncMs = 1;
  lag = 0;
  readonly diverged = new Set<number>();
  readonly damaged = new Set<number>();
  /** Whether the replicas cannot apply a committed entry. */
  isBlocked = false;
  readonly events = recordedEvents();
  readonly groups;
  private readonly syncTimes = new WriteTimes();
  private readonly clock = {
    monotonicMs: () => this.world.nowMs,
    wallMicros: () => 1e15 + (this.world.nowMs + this.clockLeadMs) * 1_000,
  };
  private readonly monitor: PeerMonitor;
  private readonly ledGroups: LedGroups;

  constructor(
    private readonly world: FitnessWorld,
    readonly id: string,
  ) {
    this.monitor = new PeerMonitor({
      self: id,
      configuration: () => CONFIGURATION,
      isLinked: (peer) => world.isLinked(id, peer),
      ask: (peer) => this.groups[0].handover.fitnessOf(peer),
      syncTimes: this.syncTimes,
      now: this.clock.monotonicMs,
      wallMicros: this.clock.wallMicros,
      busyMs: () => 0,
    });
    this.groups = world.leaders.map((_, group) => this.openGroup(group));
    const placed = this.groups.slice(1).map(({ id: group }) => ({ group, members: VOTERS }));
    const catalog = { revision: 1, group: (group: number) => placed[group - 1], groups: () => placed };
    this.ledGroups = new LedGroups({
      groups: () => this.groups.slice(1),
      self: id,
      catalog: () => catalog,
      configuration: () => CONFIGURATION,
      isSpread: () => false,
      events: this.events,
      environment: { clock: this.clock },
    } as any);
  }

  get problems() {
    return [...checkFitness(this.groups, this.world.partitions)];
  }

  async step(): Promise<void> {
    this.syncTimes.add(this.syncMs / 1_000);
    await this.monitor.step();
    for (const { fitness, handover } of this.groups) {
      fitness.step();
      await handover.step();
    }
    await this.ledGroups.step();
  }

  private openGroup(group: number) {
    const { world, monitor, events, clock } = this;
    const replica = this.replicaOf(group);
    monitor.ledgerReplicas.add(replica);
    const call = async (to: string) => {
      if (!world.isLinked(this.id, to)) throw new CallError('UNAVAILABLE', 'CONNECTION_LOST', 'cut', { sent: false });
      return world.nodes[to].groups[group].handover.serve();
    };
    const fitness = new OwnFitness({
      space: this,
      syncs: this,
      memory: () => this.memory,
      hasDiverged: () => replica.hasDiverged,
      repairs: { list: () => (this.damaged.has(group) ? [{ file: 'rows', problem: 'A checksum is wrong.' }] : []) },
      monitor,
      replica,
      events: group === 0 ? events : undefined,
    });
    const leadership = new Leadership({ replica, call, severityOf: (id) => monitor.severityOf(id) });
    const handOver = (to: string) => leadership.handOver(to, 0);
    const options = { own: fitness, monitor, replica, clock, call, handOver, events };
    const handover = new LeaderHandover({ ...options, isLedgerPartition: true, nameOf: (id) => id });
    return { id: group, replica, fitness, leadership, handover };
  }

  private replicaOf(group: number): any {
    const { world, id, diverged, clock } = this;
    const linkedPeers = () => VOTERS.filter((peer) => peer !== id && world.isLinked(id, peer));
    const peerOf = (peer: string) => {
      const { lag } = world.nodes[peer];
      return { id: peer, match: 1_000 - lag, lag, recentActive: true, state: 'replicate' };
    };
    const replica = {
      voters: VOTERS,
      get isLeader() {
        return world.leaders[group] === id;
      },
      get leaderId() {
        return world.leaders[group];
      },
      get hasDiverged() {
        return diverged.has(group);
      },
      status: () => ({ id, commit: 1_000, configuration: CONFIGURATION, peers: linkedPeers().map(peerOf) }),
      wake: () => undefined,
      trustsClock() {
        const guard = new ClockGuard(clock, 2_000_000, 5_000);
        const heard = linkedPeers().filter((peer) => this.isLeader || peer === this.leaderId);
        for (const peer of heard) guard.observe(peer, world.nodes[peer].clock.wallMicros());
        return guard.trusts(id, VOTERS);
      },
      transferLeadership(to: string) {
        world.leaders[group] = to;
        world.transfers += 1;
      },
    };
    return Object.defineProperty(replica, 'appliedIndex', { get: () => (this.isBlocked ? 999 : 1_000) });
  }
}
