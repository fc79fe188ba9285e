import { type Rate } from './load';
import { untilQuiet } from './quiet-machine';

export interface Rounds {
  readonly rounds: number;
  /** Duration of each load in each round. */
  readonly seconds: number;
  readonly signal: AbortSignal;
}

/**
 * Runs the loads in alternation, so that they all see the same machine conditions. Returns, for each load, one result
 * per round.
 */
export async function runAlternating<Result>(
  loads: readonly ((seconds: number) => Promise<Result>)[],
  { rounds, seconds, signal }: Rounds,
): Promise<Result[][]> {
  const results = loads.map((): Result[] => []);
  for (let round = 0; round < rounds; round++) {
    // Reverse the order in every other round, because a later load benefits from a warmer machine.
    const order = round % 2 === 0 ? [...loads.keys()] : [...loads.keys()].reverse();
    for (const key of order) {
      if (signal.aborted) return results;
      await untilQuiet();
      results[key]!.push(await loads[key]!(seconds));
    }
  }
  return results;
}

/** Returns the median of one figure, or NaN if there are no results. */
export function median<Key extends string>(results: readonly Record<Key, number>[], key: Key): number {
  return medianOf(results.map((result) => result[key]));
}

/** Compares the rates of two loads round by round, which cancels out how the machine's speed changes between rounds. */
export function medianRatio(results: readonly Rate[], base: readonly Rate[]): number {
  return medianOf(results.slice(0, base.length).map((result, round) => result.perSecond / base[round]!.perSecond));
}

export function medianOf(values: number[]): number {
  const sorted = values.sort((a, b) => a - b);
  const middle = sorted.length >>> 1;
  if (sorted.length === 0) return Number.NaN;
  return sorted.length % 2 === 1 ? sorted[middle]! : (sorted[middle - 1]! + sorted[middle]!) / 2;
}
