import type { PhaseTargets } from './aim';
import type { SimNode } from './sim-node';
import { MILLISECOND } from './virtual-time';

const SLOW_MICROS = 4_000 * MILLISECOND;

export function leaderThatRests(nodes: readonly SimNode[]): SimNode | undefined {
  return nodes.find(({ running }) => running?.replica.isLeader === true && running.replica.isResting);
}

/**
 * A leader whose group rests is paused, and what the others say to it comes late, so they elect another one. When it goes on, it
 * believes for a while that it leads a group where nothing has happened. Only a majority can tell it otherwise, so it has to ask one
 * before it answers a read.
 */
export class Overslept {
  constructor(
    private readonly targets: PhaseTargets,
    readonly sleeper: SimNode,
  ) {
    const { nodes, network, counts, trace } = targets;
    for (const node of nodes) if (node !== sleeper) network.slowLink(node.name, sleeper.name, SLOW_MICROS);
    trace.add(sleeper.name, 'leads a group that rests, and is paused');
    counts.add('resting leader paused');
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
