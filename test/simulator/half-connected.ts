import type { SeededRandom } from '../support/seeded-random';
import type { PhaseTargets } from './fault-injector';
import type { SimNode } from './sim-node';
import { violated } from './violation';

/**
 * The time allowed for elections after the links are cut, and the time for which the leader must then remain stable.
 */
export const SETTLING_SECONDS = 2;
export const STEADY_SECONDS = 2;

/**
 * Gives a minority of nodes links that permanently work in only one direction, or to only some peers. The
 * well-connected majority must elect a leader and keep it. Neither a leader that receives nothing nor a node that
 * cannot hear the leader may disrupt it (dissertation 4.2.3, 6.2 and 9.6). A faulty switch of this kind took down
 * Cloudflare's control plane in 2020.
 */
export class HalfConnected {
  private readonly core: readonly SimNode[];
  /** True if the leader has two-way links to a majority, in which case no election may depose it. */
  private readonly leaderInCore: boolean;
  private settledTerm: number;
  private settledLeader: SimNode | undefined;

  constructor(
    private readonly targets: PhaseTargets,
    random: SeededRandom,
  ) {
    const { nodes, counts, trace } = targets;
    const leader = nodes.find(({ running }) => running?.replica.isLeader);
    const odd = new Set<SimNode>(leader && random.chance(0.35) ? [leader] : []);
    while (odd.size < Math.floor((nodes.length - 1) / 2)) odd.add(nodes[random.below(nodes.length)]!);
    this.core = nodes.filter((node) => !odd.has(node));
    this.leaderInCore = leader !== undefined && !odd.has(leader);
    this.settledTerm = this.newestTerm();
    for (const node of odd) {
      counts.add('one-way links kept');
      trace.add(node.name, this.cutLinks(node, leader, random));
    }
  }

  /** @returns a clause that describes which of the node's links were cut */
  private cutLinks(node: SimNode, leader: SimNode | undefined, random: SeededRandom): string {
    const { network, nodes } = this.targets;
    // The most disruptive case is a node that cannot hear the leader but can reach all the others.
    const mode = node !== leader && random.chance(0.5) ? 3 : random.below(3);
    for (const peer of nodes) {
      if (peer === node) continue;
      const deaf = [true, false, random.chance(0.5), peer === leader][mode]!;
      const mute = [false, true, random.chance(0.5), false][mode]!;
      if (deaf) network.cutLink(peer.name, node.name);
      if (mute) network.cutLink(node.name, peer.name);
    }
    return ['hears nobody', 'is heard by nobody', 'has some links', 'does not hear the leader'][mode]!;
  }

  /** After {@link SETTLING_SECONDS}. */
  settled(): void {
    this.settledLeader = this.targets.nodes.find(({ running }) => running?.replica.isLeader);
    if (!this.leaderInCore) this.settledTerm = this.newestTerm();
  }

  /** After {@link STEADY_SECONDS} more. */
  expectSteady(): void {
    const term = this.newestTerm();
    // A leader with a broken link or a wrong clock may be handing over to a fitter node by now.
    if (term === this.settledTerm + 1 && this.settledLeader?.running?.first.fitness.reasons.length) return;
    if (term !== this.settledTerm) {
      violated('a stable leader', `half-connected nodes drove the others from term ${this.settledTerm} to ${term}`);
    }
    const leaders = this.targets.nodes.filter(({ running }) => {
      const status = running?.replica.status();
      return status?.role === 'leader' && status.term === term;
    });
    if (leaders.length !== 1)
      violated('a stable leader', `a majority hears each other, and term ${term} has no leader`);
  }

  private newestTerm(): number {
    return Math.max(...this.core.map(({ running }) => running?.replica.status().term ?? 0));
  }
}
