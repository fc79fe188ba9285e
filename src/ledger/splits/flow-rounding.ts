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

/** Asks that one scaled edge exceeds another by at most `most`. The edges must meet this before they are rounded. */
export interface MaxGap {
  readonly upper: number;
  readonly lower: number;
  readonly most: bigint;
}

/** For some edges, by index, whether they have to be rounded up. */
type Pins = ReadonlyMap<number, boolean>;

/** The search for a rounding within the gaps ends after it has rounded this many edges. */
const MAX_SEARCHED_EDGES = 8_192;

/**
 * Returns the scaled amount of each edge. In order, each edge gets its nearest integer if the later edges can make up
 * for it.
 * @param flow must be balanced at every node
 * @param gaps these are ignored if no rounding is found that meets them all, because there need not be one
 */
export function scaledFlow(flow: readonly FlowEdge[], factor: Fraction, gaps: readonly MaxGap[] = []): bigint[] {
  let budget = MAX_SEARCHED_EDGES;
  const withinGaps = (pins: Pins, edges = rounded(flow, factor, pins)): RoundedEdge[] | undefined => {
    budget -= flow.length;
    if (edges === undefined) return undefined;
    const amountAt = (index: number): bigint => amountOf(edges[index] as RoundedEdge);
    const gap = gaps.find(({ upper, lower, most }) => amountAt(upper) - amountAt(lower) > most);
    if (gap === undefined) return edges;
    // The upper edge was rounded up and the lower one down, so one of them has to go the other way.
    const pinned = (index: number, isUp: boolean): RoundedEdge[] | undefined =>
      budget > 0 && !pins.has(index) ? withinGaps(new Map(pins).set(index, isUp)) : undefined;
    return nearerOf(pinned(gap.upper, false), pinned(gap.lower, true));
  };
  const nearest = rounded(flow, factor, new Map());
  invariant(nearest !== undefined, 'A balanced flow must have a balanced rounding.');
  return (withinGaps(new Map(), nearest) ?? nearest).map(amountOf);
}

/** Returns undefined if the pins allow no balanced rounding. */
function rounded(
  flow: readonly FlowEdge[],
  { numerator, denominator }: Fraction,
  pins: Pins,
): RoundedEdge[] | undefined {
  const edges = flow.map(({ from, to, amount }, index): RoundedEdge => {
    const [floor, rest] = [(amount * numerator) / denominator, (amount * numerator) % denominator];
    const isUp = pins.get(index) ?? 2n * rest >= denominator;
    return {
      from,
      to,
      floor,
      isNearerToCeiling: 2n * rest >= denominator,
      isUp,
      isFixed: rest === 0n || pins.has(index),
    };
  });
  const graph = new RoundedFlow(edges);
  if (!graph.balance()) return undefined;
  for (const edge of edges) if (!edge.isFixed) graph.fix(edge);
  return edges;
}

/** Returns the rounding that has the nearest integer at the first edge where the two differ. */
function nearerOf(a: RoundedEdge[] | undefined, b: RoundedEdge[] | undefined): RoundedEdge[] | undefined {
  const first = a && b?.find((edge, index) => edge.isUp !== a[index]?.isUp);
  return first && first.isUp === first.isNearerToCeiling ? b : (a ?? b);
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

  /** Returns false if the edges that are not fixed cannot balance the flow. */
  balance(): boolean {
    for (let node = 0; node < this.surplus.length; node++)
      while ((this.surplus[node] ?? 0n) > 0n) if (!this.passOn(node)) return false;
    return true;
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
