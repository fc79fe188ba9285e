import { type LoadResult } from './closed-loop';
import { untilQuiet } from './quiet-machine';

export interface Rounds {
  readonly rounds: number;
  /** For each load in each round. */
  readonly seconds: number;
  readonly signal: AbortSignal;
}

/** Runs loads by turns, so that all of them meet the same machine. Returns the results of each, one for each round. */
export async function runByTurns(
  loads: readonly ((seconds: number) => Promise<LoadResult>)[],
  { rounds, seconds, signal }: Rounds,
): Promise<LoadResult[][]> {
  const results = loads.map((): LoadResult[] => []);
  for (let round = 0; round < rounds; round++) {
    // The order changes with each round: a later load meets a warmer machine.
    const order = round % 2 === 0 ? [...loads.keys()] : [...loads.keys()].reverse();
    for (const which of order) {
      if (signal.aborted) return results;
      await untilQuiet();
      results[which]!.push(await loads[which]!(seconds));
    }
  }
  return results;
}

/** NaN if there are no results. */
export function median(results: readonly LoadResult[], which: 'perSecond' | 'p50Ms' | 'p99Ms'): number {
  const sorted = results.map((result) => result[which]).sort((a, b) => a - b);
  const middle = sorted.length >>> 1;
  if (sorted.length === 0) return Number.NaN;
  return sorted.length % 2 === 1 ? sorted[middle]! : (sorted[middle - 1]! + sorted[middle]!) / 2;
}
