import { FaultInjector } from './fault-injector';
import { drawNetworkConditions, FAIR_WEATHER, MAX_ROUND_TRIP_MS } from './network';
import type { SimNode } from './sim-node';
import { MILLISECOND } from './virtual-time';

/** Faults of the network between machines. */
export class NetworkFaults extends FaultInjector {
  private active = true;

  /** Restores the network, so that every message arrives promptly and exactly once. */
  heal(): void {
    this.active = false;
    this.targets.network.mend();
    this.targets.network.isHealed = true;
    this.targets.network.weather = FAIR_WEATHER;
    this.targets.requests.loss = 0;
  }

  partition(): void {
    const { network } = this.targets;
    const nodes = this.inService;
    const side = nodes.filter(() => this.random.chance(0.5));
    for (const from of nodes) {
      for (const to of nodes) if (side.includes(from) !== side.includes(to)) network.cutLink(from.name, to.name);
    }
    this.report('world', `partition`);
    this.targets.trace.add('world', `on one side: ${side.map((node) => node.name).join(' ')}`);
  }

  isolateLeader(): void {
    const leader = this.any(this.anyGroup().leaders);
    if (!leader) return;
    const both = this.random.chance(0.6);
    for (const peer of this.targets.nodes) {
      if (peer === leader) continue;
      if (both || this.random.chance(0.5)) this.targets.network.cutLink(leader.name, peer.name);
      if (both || this.random.chance(0.5)) this.targets.network.cutLink(peer.name, leader.name);
    }
    this.report(leader.name, 'leader isolated');
  }

  /** Leaves the leader connected to less than a majority, so that its writes reach some logs but are not committed. */
  strandLeader(): void {
    const { network } = this.targets;
    const nodes = this.inService;
    const leader = this.any(this.anyGroup().leaders);
    if (!leader) return;
    const others = nodes.filter((node) => node !== leader);
    const kept = new Set<SimNode>([leader]);
    const maxMinority = Math.floor((nodes.length - 1) / 2);
    for (let at = this.random.below(maxMinority); at > 0; at -= 1) kept.add(this.any(others)!);
    for (const one of nodes) {
      for (const other of nodes) if (kept.has(one) !== kept.has(other)) network.cutLink(one.name, other.name);
    }
    this.report(leader.name, 'leader stranded');
    // The delay may or may not be long enough for an election on the other side.
    this.targets.time.after(this.random.below(800 * MILLISECOND), () => this.active && network.mend());
  }

  cutOneWay(): void {
    const from = this.any(this.inService)!;
    const to = this.any(this.inService)!;
    this.targets.network.cutLink(from.name, to.name);
    this.report(`${from.name}>${to.name}`, 'link cut one way');
  }

  mendLinks(): void {
    this.targets.network.mend();
    this.targets.trace.add('world', 'links repaired');
  }

  slowLink(): void {
    const from = this.any(this.inService)!;
    const to = this.any(this.inService)!;
    this.targets.network.slowLink(from.name, to.name, this.random.below(300 * MILLISECOND));
    this.report(`${from.name}>${to.name}`, 'slow link');
  }

  /** Moves one node away from the others, or all nodes away from each other. */
  addDistance(): void {
    const nodes = this.inService;
    const roundTripMs = this.random.below(MAX_ROUND_TRIP_MS + 1);
    for (const one of this.random.chance(0.5) ? nodes : [this.any(nodes)!])
      for (const other of nodes) this.targets.network.setRoundTrip(one.name, other.name, roundTripMs);
    this.report('world', 'long round trips');
  }

  changeWeather(): void {
    this.targets.network.weather = drawNetworkConditions(this.random);
    this.targets.requests.loss = [0, 0.02, 0.1][this.random.below(3)]!;
    this.targets.trace.add('world', 'network conditions change');
  }
}
