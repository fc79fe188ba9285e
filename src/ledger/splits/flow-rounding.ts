/**
 * Scales a flow in a graph and rounds every edge up or down, so that what enters a node still equals what leaves it.
 * Such a rounding always exists, because a flow problem with integer bounds that has a solution has an integer one.
 */
import { invariant } from '../invariant';
import { type Fraction } from './shares';

export interface FlowEdge {
  /** Nodes are numbered from 0. */
  readonly from: number;
  readonly to: number;
  /** At least zero. */
  readonly amount: bigint;
}

interface RoundedEdge extends Pick<FlowEdge, 'from' | 'to'> {
  readonly floor: bigint;
  readonly isNearerToCeiling: boolean;
  isUp: boolean;
  isFixed: boolean;
}

/**
 * Returns the scaled amount of each edge. In order, each edge gets its nearest integer if the later edges can make up
 * for it.
 * @param flow must be balanced at every node
 */
export function scaledFlow(flow: readonly FlowEdge[], { numerator, denominator }: Fraction): bigint[] {
  const edges = flow.map(({ from, to, amount }): RoundedEdge => {
    const [floor, rest] = [(amount * numerator) / denominator, (amount * numerator) % denominator];
    const isUp = 2n * rest >= denominator;
    return { from, to, floor, isNearerToCeiling: isUp, isUp, isFixed: rest === 0n };
  });
  const graph = new RoundedFlow(edges);
  graph.balance();
  for (const edge of edges) graph.fix(edge);
  return edges.map(amountOf);
}

function amountOf({ floor, isUp }: RoundedEdge): bigint {
  return isUp ? floor + 1n : floor;
}

/** Returns the node that loses a unit if the edge is rounded the other way. */
function giverOf({ from, to, isUp }: RoundedEdge): number {
  return isUp ? to : from;
}

function takerOf({ from, to, isUp }: RoundedEdge): number {
  return isUp ? from : to;
}

class RoundedFlow {
  private readonly edgesAt: RoundedEdge[][] = [];
  /** What enters each node, less what leaves it. */
  private readonly surplus: bigint[] = [];

  constructor(edges: readonly RoundedEdge[]) {
    for (const edge of edges) {
      for (const node of [edge.from, edge.to]) (this.edgesAt[node] ??= []).push(edge);
      this.move(edge.from, edge.to, amountOf(edge));
    }
  }

  balance(): void {
    for (let node = 0; node < this.surplus.length; node++)
      while ((this.surplus[node] ?? 0n) > 0n)
        invariant(this.passOn(node), 'A balanced flow must have a balanced rounding.');
  }

  /** Gives an edge its final amount, and keeps the flow balanced. */
  fix(edge: RoundedEdge): void {
    edge.isFixed = true;
    if (edge.isUp === edge.isNearerToCeiling) return;
    const taker = takerOf(edge);
    this.flip(edge);
    if (!this.passOn(taker)) this.flip(edge);
  }

  /** Moves one unit from `start` to the nearest node that lacks one. Returns false if there is no path. */
  private passOn(start: number): boolean {
    const reachedBy = new Map<number, RoundedEdge | undefined>([[start, undefined]]);
    for (const node of reachedBy.keys()) {
      if ((this.surplus[node] ?? 0n) < 0n) {
        // After the flip, the taker is the previous node of the path.
        for (let edge = reachedBy.get(node); edge; edge = reachedBy.get(takerOf(edge))) this.flip(edge);
        return true;
      }
      for (const edge of this.edgesAt[node] ?? [])
        if (!edge.isFixed && !reachedBy.has(takerOf(edge))) reachedBy.set(takerOf(edge), edge);
    }
    return false;
  }

  private flip(edge: RoundedEdge): void {
    this.move(giverOf(edge), takerOf(edge), 1n);
    edge.isUp = !edge.isUp;
  }

  private move(from: number, to: number, amount: bigint): void {
    this.surplus[from] = (this.surplus[from] ?? 0n) - amount;
    this.surplus[to] = (this.surplus[to] ?? 0n) + amount;
  }
}
