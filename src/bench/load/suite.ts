import { MAX_BATCH_ITEMS } from '../../platform/batch-limit';
import { type LoadResult } from './closed-loop';
import { type Counters } from '../metrics-text';
import { type IdKind } from './row-maker';
import { Workload, type WorkloadOptions } from './workload';

const ROWS_PER_BATCH = MAX_BATCH_ITEMS;
/** Number of concurrent callers in the initial warm-up. */
const WARM_UP_IN_FLIGHT = 16;

interface SuiteOptions extends WorkloadOptions {
  /** Duration of each step. */
  readonly seconds: number;
  /** Names of the steps to run; all by default. */
  readonly only?: readonly string[] | undefined;
  /** Called when a step begins. */
  readonly onStep: (name: string) => void;
  /** Called when a step has ended. */
  readonly onResult?: (name: string, result: LoadResult) => void;
  /**
   * Reads the nodes' counters. This function is called before and after each step, and the difference is stored with
   * the step's result.
   */
  readonly readCounters?: () => Promise<Counters>;
}

export interface SuiteStep {
  readonly name: string;
  /** The unit that `perSecond` counts. */
  readonly unit: string;
  readonly inFlight: number;
  readonly result: LoadResult;
  /** CPU time used by this process. */
  readonly clientCpuSeconds: number;
  /** The nodes' counters for this step, if `readCounters` was given. */
  readonly counters?: Counters;
}

interface Step {
  readonly name: string;
  readonly unit: string;
  readonly inFlight: number;
  readonly run: (workload: Workload, seconds: number) => Promise<LoadResult>;
}

const singleTransferStep = (inFlight: number): Step => ({
  name: `transfers-${inFlight}`,
  unit: 'transfers',
  inFlight,
  run: (workload, seconds) => workload.singleTransfers(inFlight, seconds),
});

const packedRowsStep = (
  name: string,
  streams: number,
  inFlight: number,
  kind: { hot?: true; ids?: IdKind } = {},
): Step => ({
  name: `${name}-${inFlight}`,
  unit: 'transfers',
  inFlight,
  run: (workload, seconds) =>
    workload.packedRows({ rowsPerBatch: ROWS_PER_BATCH, streams, inFlight, seconds, ...kind }),
});

const produceStep = (inFlight: number): Step => ({
  name: `produce-${inFlight}`,
  unit: 'records',
  inFlight,
  run: (workload, seconds) => workload.produce(inFlight, seconds),
});

const STEPS: readonly Step[] = [
  singleTransferStep(1),
  singleTransferStep(16),
  singleTransferStep(256),
  packedRowsStep('packed', 1, 1),
  packedRowsStep('packed', 2, 8),
  packedRowsStep('hot', 2, 8, { hot: true }),
  packedRowsStep('random-ids', 2, 8, { ids: 'random' }),
  produceStep(256),
];

export const STEP_NAMES: readonly string[] = STEPS.map((step) => step.name);

/** Runs one step, without a warm-up. */
export function runStep(workload: Workload, name: string, seconds: number): Promise<LoadResult> {
  const step = STEPS.find((candidate) => candidate.name === name);
  if (!step) throw new RangeError(`"${name}" is not a step: ${STEP_NAMES.join(', ')}.`);
  return step.run(workload, seconds);
}

/**
 * Runs the steps, each after a warm-up. If aborted, returns the results so far.
 *
 * Node.js optimizes code only after it has run several thousand times. A step with a single caller would not reach that
 * point and would measure unoptimized code, so the code is first warmed up with many callers.
 */
export async function runSuite(options: SuiteOptions): Promise<SuiteStep[]> {
  const { seconds, signal } = options;
  const workload = await Workload.prepare(options);
  const completedSteps: SuiteStep[] = [];
  try {
    await workload.singleTransfers(WARM_UP_IN_FLIGHT, seconds / 2);
    for (const { name, unit, inFlight, run } of STEPS) {
      if (signal.aborted || (options.only && !options.only.includes(name))) continue;
      options.onStep(name);
      await run(workload, seconds / 10);
      const countersBefore = await options.readCounters?.();
      const cpuAtStart = process.cpuUsage();
      const result = await run(workload, seconds);
      const { user, system } = process.cpuUsage(cpuAtStart);
      const countersAfter = await options.readCounters?.();
      options.onResult?.(name, result);
      const counterFields = countersBefore && countersAfter && { counters: difference(countersBefore, countersAfter) };
      completedSteps.push({ name, unit, inFlight, result, clientCpuSeconds: (user + system) / 1e6, ...counterFields });
    }
    return completedSteps;
  } finally {
    await workload.close();
  }
}

function difference(countersBefore: Counters, countersAfter: Counters): Counters {
  return {
    fsyncs: countersAfter.fsyncs - countersBefore.fsyncs,
    batches: countersAfter.batches - countersBefore.batches,
    serverCpuSeconds: countersAfter.serverCpuSeconds - countersBefore.serverCpuSeconds,
  };
}
