import { isSpread, nodesOf, partitionsOf, type RunOptions } from './run-options';
import { Simulation, SimulationFailure, type SimulationReport } from './simulation';

/** The report of a successful run, in a form that can be sent between processes. */
export interface SeedReport extends Omit<SimulationReport, 'faults'> {
  readonly nodes: number;
  readonly partitions: number;
  readonly faults: readonly (readonly [kind: string, times: number])[];
}

export interface SeedFailure {
  /** The failure, in the form `Name: message`. */
  readonly message: string;
  readonly stack: string;
  readonly lastLines: readonly string[];
  /** Simulated time until the failure. */
  readonly seconds: number;
}

export type SeedResult =
  | { readonly kind: 'clean'; readonly report: SeedReport }
  | { readonly kind: 'failed'; readonly seed: number; readonly failure: SeedFailure };

export type SeedChoice = Pick<
  RunOptions,
  'nodes' | 'partitions' | 'spread' | 'audit' | 'rules' | 'seconds' | 'without'
>;

/** Runs one seed to completion. */
export async function runSeed(
  seed: number,
  choice: SeedChoice,
  everyLine: (line: string) => void = () => undefined,
): Promise<SeedResult> {
  const nodes = nodesOf(seed, choice);
  const partitions = partitionsOf(seed, choice);
  const { rules, seconds, without } = choice;
  const spread = isSpread(seed, choice);
  const sim = new Simulation({
    seed,
    nodes,
    partitions,
    spread,
    audit: choice.audit,
    rules,
    seconds,
    without,
    everyLine,
  });
  // An unhandled rejection would end a real node. Here it must fail this seed, and not the process that runs many seeds.
  const fail = (error: unknown): void => sim.fail(error);
  process.on('unhandledRejection', fail);
  try {
    const report = await sim.run();
    return { kind: 'clean', report: { ...report, nodes, partitions, faults: report.faults.entries() } };
  } catch (error) {
    if (!(error instanceof SimulationFailure)) throw error;
    const { message, cause, lastLines } = error;
    const stack = cause instanceof Error ? (cause.stack ?? '') : '';
    return { kind: 'failed', seed, failure: { message, stack, lastLines, seconds: error.seconds } };
  } finally {
    process.off('unhandledRejection', fail);
  }
}
