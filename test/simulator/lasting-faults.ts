import { LedgerClient } from '../../src/client';
import { replicaSettingsOf } from '../../src/group/replica-settings';
import { REPLICAS } from '../../src/ledger/metadata/replication';
import { LedgerState } from '../../src/ledger/state';
import { makeEveryRequest, type RunRequest } from '../support/every-request';
import type { SeededRandom } from '../support/seeded-random';
import type { RunReport } from './client-history';
import { FAULT_KINDS } from './fault-plan';
import { environmentIn } from './library-client';
import { MAX_ROUND_TRIP_MS } from './network';
import type { SimNode } from './sim-node';
import type { NodeSettings } from './sim-world';
import type { Simulation, SimulationOptions } from './simulation';
import { isSpreadEvenly, setReplication, writeFirstSettings } from './spread-partitions';
import { violated } from './violation';
import { MILLISECOND, SECOND } from './virtual-time';

/** This has no common factor with the twelve combinations of nodes and partitions, so the runs cover all of those. */
const SEEDS_PER_RUN = 13;
const SETTLING_SECONDS = 30;
const WORK_SECONDS = 120;
const DEFAULT_FLAGS = { heartbeatInterval: 75, electionTimeout: [300, 600], catchUpBytes: 32 << 20 } as const;

export function hasLastingFaults({ seed, rules, without = [] }: SimulationOptions): boolean {
  if (without.includes('lasting') || rules !== undefined) return false;
  return seed % SEEDS_PER_RUN === 0 || new Set(without).size === FAULT_KINDS.length - 1;
}

/** The promise about distance holds for the default timing and limits. */
export function withDefaultReplicas(settings: NodeSettings): NodeSettings {
  return { ...settings, ...replicaSettingsOf({ config: DEFAULT_FLAGS }) };
}

/**
 * A run in which the nodes may be far apart, and the faults of a minority never end. The other nodes, which reach each
 * other, must settle on leaders and serve every kind of request to a client with default settings.
 */
export class LastingFaults {
  private readonly random: SeededRandom;
  private readonly nodes: readonly SimNode[];
  private readonly roundTripMs: number;
  /** The nodes that are so much slower than the majority that they must not lead. */
  private readonly slowNodes: SimNode[] = [];

  constructor(private readonly sim: Simulation) {
    this.random = sim.random('lasting faults');
    this.nodes = sim.nodes.slice(0, sim.options.nodes);
    // Reading partitions on other nodes about doubles the round trips of a request; see docs/partitions.md.
    const longestMs = sim.options.spread ? MAX_ROUND_TRIP_MS / 2 : MAX_ROUND_TRIP_MS;
    this.roundTripMs = this.pick([0, this.random.below(longestMs), longestMs]);
  }

  async run(): Promise<RunReport> {
    const { sim, nodes } = this;
    await this.prepare();
    const faulty = new Set([this.pick(this.leaders())]);
    // A partition with three replicas can lose only one.
    if (nodes.length === 5 && !sim.options.spread) faulty.add(this.pick(nodes));
    const majority = nodes.filter((node) => !faulty.has(node));
    for (const node of faulty) this.inject(node);
    sim.network.isHealed = true;
    const settledAt = sim.time.now + SETTLING_SECONDS * SECOND;
    await sim.until('event', WORK_SECONDS, () => sim.time.now >= settledAt);
    const elections = this.elections();
    // Several cut links can leave two connected majorities, of which the leaders can serve only one in full.
    const served = faulty.size === 1 ? majority : majority.filter((node) => this.reachesLeaders(node));
    if (served.length === 0) violated('liveness', 'no node of the connected majority reaches all leaders');
    await this.finish(Promise.all(served.map((node) => this.useOnly(node, `L${node.name.toUpperCase()}`))));
    if (this.elections() !== elections) violated('stability', 'leaders keep changing, although the faults do not');
    const slowLeader = this.leaders().find((node) => this.slowNodes.includes(node));
    if (slowLeader && faulty.size === 1) violated('placement', `${slowLeader.name} is slow, but keeps leading`);
    // These clients check their own results, so the shared history is empty.
    return { ...sim.history.check(new LedgerState().reader), kinds: 0, crossings: 0 };
  }

  private async prepare(): Promise<void> {
    const { sim, nodes, roundTripMs } = this;
    sim.trace.add('world', `round trips take ${roundTripMs} ms`);
    for (const node of nodes) this.moveAway(node, roundTripMs);
    const hasNewestRules = ({ members, rules }: SimNode): boolean =>
      members.every(({ running }) => running?.storage.machine.rulesVersion === rules.newest);
    await sim.until('start of all partitions', WORK_SECONDS, () => nodes.every(hasNewestRules));
    await this.finish(writeFirstSettings(sim, {}));
    await this.finish(this.useOnly(this.pick(nodes), 'FIRST'));
    if (!sim.options.spread) return;
    await this.finish(setReplication(sim, REPLICAS));
    await sim.until('three nodes for every partition', WORK_SECONDS, () => isSpreadEvenly(sim));
  }

  private inject(node: SimNode): void {
    const { network, counts, trace } = this.sim;
    const others = this.nodes.filter((other) => other !== node);
    const otherLeaders = this.leaders().filter((other) => other !== node);
    const cutOneLink = (): void => {
      const { name } = this.pick(otherLeaders.length > 0 ? otherLeaders : others);
      network.cutLink(node.name, name);
      network.cutLink(name, node.name);
    };
    const cutSomeLinks = (): void => {
      for (const { name } of others) {
        if (this.random.chance(0.3)) network.cutLink(node.name, name);
        if (this.random.chance(0.3)) network.cutLink(name, node.name);
      }
    };
    const moveAway = (): void => {
      this.moveAway(node, MAX_ROUND_TRIP_MS);
      if (this.roundTripMs < MAX_ROUND_TRIP_MS / 4) this.slowNodes.push(node);
    };
    const ofNetwork = { 'one link cut': cutOneLink, 'some links cut': cutSomeLinks, 'node far away': moveAway };
    const ofMachine = { 'process killed': () => node.kill(), 'process paused': () => node.life!.pause() };
    const [kind, inject] = this.pick(Object.entries(this.random.chance(0.75) ? ofNetwork : ofMachine));
    inject();
    counts.add(`${kind} for good`);
    trace.add(node.name, `${kind} for good`);
  }

  private moveAway({ name }: SimNode, roundTripMs: number): void {
    for (const other of this.nodes) this.sim.network.setRoundTrip(name, other.name, roundTripMs);
  }

  /** Makes every kind of request with a client that reaches no other node. */
  private async useOnly(node: SimNode, ledger: string): Promise<void> {
    const { time, trace } = this.sim;
    const connections = this.sim.connections(ledger);
    const servedAt = (address: string) => (address === node.rpcAddr ? connections.servedAt(address) : undefined);
    const client = await LedgerClient.connectIn(environmentIn({ ...connections, servedAt }), {
      addresses: [node.rpcAddr],
      refusals: 'return',
    });
    const traced: RunRequest = async (kind, request) => {
      const startedAt = time.now;
      const response = await request().catch((error: Error) =>
        violated('liveness', `${node.name} does not serve the ${kind} of ${ledger}: ${error.message}`),
      );
      trace.add(node.name, `served the ${kind} of ${ledger} in ${Math.round((time.now - startedAt) / MILLISECOND)} ms`);
      return response;
    };
    await makeEveryRequest(client, ledger, traced);
    await client.close();
  }

  private async finish(work: Promise<unknown>): Promise<void> {
    let isDone = false;
    work.then(
      () => (isDone = true),
      (error: unknown) => this.sim.fail(error),
    );
    await this.sim.until('answer to every request', WORK_SECONDS, () => isDone);
  }

  private leaders(): SimNode[] {
    return this.nodes.filter(
      ({ life, members }) => life?.isPaused === false && members.some(({ running }) => running?.replica.isLeader),
    );
  }

  private reachesLeaders(node: SimNode): boolean {
    return this.leaders().every((leader) => leader === node || this.sim.isLinked(node, leader.id));
  }

  private elections(): number {
    return this.sim.groups.reduce((sum, { raft }) => sum + raft.elections, 0);
  }

  private pick<T>(values: readonly T[]): T {
    return values[this.random.below(values.length)]!;
  }
}
