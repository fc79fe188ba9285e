import type { PhaseTargets } from './fault-injector';
import type { SimNode } from './sim-node';
import { MILLISECOND } from './virtual-time';

const SLOW_MICROS = 4_000 * MILLISECOND;

export function quiescentLeader(nodes: readonly SimNode[]): SimNode | undefined {
  return nodes.find(({ running }) => running?.replica.isLeader === true && running.replica.isQuiescent);
}

/**
 * The leader of a quiescent group is paused and messages to it are delayed, so the others elect a new leader. When it
 * resumes, it believes for a while that it still leads an unchanged group. It must therefore confirm its leadership
 * with a majority before it answers a read.
 */
export class Overslept {
  constructor(
    private readonly targets: PhaseTargets,
    readonly sleeper: SimNode,
  ) {
    const { nodes, network, counts, trace } = targets;
    for (const node of nodes) if (node !== sleeper) network.slowLink(node.name, sleeper.name, SLOW_MICROS);
    trace.add(sleeper.name, 'leads a group that rests, and is paused');
    counts.add('quiescent leader paused');
    sleeper.life!.pause();
  }

  get nextLeader(): SimNode | undefined {
    return this.targets.nodes.find((node) => node !== this.sleeper && node.running?.replica.isLeader === true);
  }

  goOn(): void {
    this.targets.trace.add(this.sleeper.name, 'goes on');
    this.sleeper.life!.resume();
  }
}
