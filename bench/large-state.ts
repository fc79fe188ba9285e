/**
 * Measures whether packed rows get slower when the state grows, when one account pays for every transfer, or when ids
 * are random.
 */
import { ClusterProcess } from '../src/bench/cluster-process';
import { median, medianRatio, type Rounds, runAlternating } from './load/alternating-runs';
import { type LoadResult } from '../src/bench/load/closed-loop';
import { untilQuiet } from './load/quiet-machine';
import { bytesWrittenBy } from './process-usage';
import { runStep } from '../src/bench/load/suite';
import { Workload } from '../src/bench/load/workload';

/** With this many transfers, a node has started to move ids to disk. */
const SMALL_STATE_TRANSFERS = 2_000_000;
const ACCOUNTS = 1_000;
const TIMEOUT_MS = 600_000;

interface LargeStateOptions extends Rounds {
  readonly transfers: number;
  readonly onStep: (name: string) => void;
}

interface LargeStateRun {
  /** Number of transfers in each state before the first round. */
  readonly smallState: number;
  readonly largeState: number;
  /** Bytes that the node wrote to disk per transfer of the large state. Undefined if the system does not report it. */
  readonly bytesPerTransfer: number | undefined;
  readonly small: readonly LoadResult[];
  /** This field and the next two are measured on the node with the large state. */
  readonly large: readonly LoadResult[];
  readonly hot: readonly LoadResult[];
  readonly randomIds: readonly LoadResult[];
}

interface FilledNode {
  readonly workload: Workload;
  readonly transfers: number;
  readonly pid: number | undefined;
}

export function measureLargeState(options: LargeStateOptions): Promise<LargeStateRun> {
  return withFilledNode(options.transfers, options, (large) =>
    withFilledNode(Math.min(SMALL_STATE_TRANSFERS, options.transfers), options, (small) =>
      compare(small, large, options),
    ),
  );
}

async function compare(small: FilledNode, large: FilledNode, options: LargeStateOptions): Promise<LargeStateRun> {
  await untilQuiet();
  const written = bytesWrittenBy(large.pid);
  const load = (node: FilledNode, step: string) => (seconds: number) => runStep(node.workload, step, seconds);
  options.onStep('both, in alternating rounds');
  const timed = [load(small, 'packed-8'), load(large, 'packed-8'), load(large, 'hot-8')];
  const [smallResults = [], largeResults = [], hot = []] = await runAlternating(timed, options);
  // Run this last: once an id run contains random ids, no later lookup can skip its filter, which would slow down the
  // other loads.
  options.onStep('random ids');
  const [randomIds = []] = await runAlternating([load(large, 'random-ids-8')], options);
  return {
    smallState: small.transfers,
    largeState: large.transfers,
    bytesPerTransfer: written === undefined ? undefined : written / large.transfers,
    small: smallResults,
    large: largeResults,
    hot,
    randomIds,
  };
}

async function withFilledNode<T>(
  minTransfers: number,
  { seconds, signal, onStep }: LargeStateOptions,
  use: (node: FilledNode) => Promise<T>,
): Promise<T> {
  const cluster = await ClusterProcess.start({ nodes: 1, flags: ['--log-level', 'warn'] });
  let workload: Workload | undefined;
  try {
    const { addresses } = cluster;
    workload = await Workload.prepare({ addresses, accounts: ACCOUNTS, signal, timeoutMs: TIMEOUT_MS });
    let transfers = 0;
    while (transfers < minTransfers && !signal.aborted) {
      onStep(`${transfers} of ${minTransfers} transfers`);
      transfers += (await runStep(workload, 'packed-8', seconds)).items;
    }
    return await use({ workload, transfers, pid: cluster.node(0).pid });
  } finally {
    await workload?.close();
    await cluster.close();
  }
}

export function largeStateText(run: LargeStateRun): string {
  const formatInteger = (value: number): string => Math.round(value).toLocaleString('en');
  const rate = (results: readonly LoadResult[]): number => median(results, 'perSecond');
  const formatComparison = (results: readonly LoadResult[], ratio: number, name: string): string =>
    `${formatInteger(rate(results))}/s, ${ratio.toFixed(2)} of ${name}`;
  return [
    `Packed rows on one node, medians of ${run.large.length} rounds.`,
    `small state, from ${formatInteger(run.smallState)} transfers on: ${formatInteger(rate(run.small))}/s`,
    `large state, from ${formatInteger(run.largeState)} transfers on: ${formatComparison(run.large, medianRatio(run.large, run.small), 'the small state')}`,
    `one account pays all: ${formatComparison(run.hot, medianRatio(run.hot, run.large), 'the large state')}`,
    `random ids: ${formatComparison(run.randomIds, rate(run.randomIds) / rate(run.large), 'the large state')}`,
    `bytes written for a transfer: ${run.bytesPerTransfer === undefined ? 'unknown' : formatInteger(run.bytesPerTransfer)}`,
  ].join('\n');
}
