/** Measures whether packed rows get slower as the state grows, if one account pays all, or if ids are random. */
import { existsSync, readFileSync } from 'node:fs';
import { ClusterProcess } from './cluster-process';
import { median, medianRatio, type Rounds, runByTurns } from './load/by-turns';
import { type LoadResult } from './load/closed-loop';
import { untilQuiet } from './load/quiet-machine';
import { runStep } from './load/suite';
import { Workload } from './load/workload';

/** With so many, a node has begun to move ids to the disk. */
const SMALL_STATE = 2_000_000;
const ACCOUNTS = 1_000;
const PATIENCE = 600_000;

interface LargeStateOptions extends Rounds {
  readonly transfers: number;
  readonly onStep: (name: string) => void;
}

interface LargeStateRun {
  /** Transfers in each state before the first round. */
  readonly smallState: number;
  readonly largeState: number;
  /** What the node wrote to its disk for each transfer of the large state. Undefined if the system does not tell. */
  readonly bytesPerTransfer: number | undefined;
  readonly small: readonly LoadResult[];
  /** These three are from the node with the large state. */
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
    withFilledNode(Math.min(SMALL_STATE, options.transfers), options, (small) => compare(small, large, options)),
  );
}

async function compare(small: FilledNode, large: FilledNode, options: LargeStateOptions): Promise<LargeStateRun> {
  await untilQuiet();
  const written = bytesWrittenBy(large.pid);
  const load = (node: FilledNode, step: string) => (seconds: number) => runStep(node.workload, step, seconds);
  options.onStep('both by turns');
  const timed = [load(small, 'packed-8'), load(large, 'packed-8'), load(large, 'hot-8')];
  const [ofSmall = [], ofLarge = [], hot = []] = await runByTurns(timed, options);
  // Last, because the filters of runs with random ids can't be skipped by any later id.
  options.onStep('random ids');
  const [randomIds = []] = await runByTurns([load(large, 'random-ids-8')], options);
  return {
    smallState: small.transfers,
    largeState: large.transfers,
    bytesPerTransfer: written === undefined ? undefined : written / large.transfers,
    small: ofSmall,
    large: ofLarge,
    hot,
    randomIds,
  };
}

async function withFilledNode<T>(
  least: number,
  { seconds, signal, onStep }: LargeStateOptions,
  use: (node: FilledNode) => Promise<T>,
): Promise<T> {
  const cluster = await ClusterProcess.start({ nodes: 1, flags: ['--log-level', 'warn'] });
  let workload: Workload | undefined;
  try {
    const { addresses } = cluster;
    workload = await Workload.prepare({ addresses, accounts: ACCOUNTS, signal, timeoutMs: PATIENCE });
    let transfers = 0;
    while (transfers < least && !signal.aborted) {
      onStep(`${transfers} of ${least} transfers`);
      transfers += (await runStep(workload, 'packed-8', seconds)).items;
    }
    return await use({ workload, transfers, pid: cluster.node(0).pid });
  } finally {
    await workload?.close();
    await cluster.close();
  }
}

/** Only Linux tells, and only if its kernel keeps count. */
function bytesWrittenBy(pid: number | undefined): number | undefined {
  const path = `/proc/${pid}/io`;
  const [, bytes] = (existsSync(path) && /^write_bytes: (\d+)$/m.exec(readFileSync(path, 'utf8'))) || [];
  return bytes === undefined ? undefined : Number(bytes);
}

export function largeStateText(run: LargeStateRun): string {
  const whole = (value: number): string => Math.round(value).toLocaleString('en');
  const rate = (results: readonly LoadResult[]): number => median(results, 'perSecond');
  const beside = (results: readonly LoadResult[], ratio: number, name: string): string =>
    `${whole(rate(results))}/s, ${ratio.toFixed(2)} of ${name}`;
  return [
    `Packed rows on one node, medians of ${run.large.length} rounds.`,
    `small state, from ${whole(run.smallState)} transfers on: ${whole(rate(run.small))}/s`,
    `large state, from ${whole(run.largeState)} transfers on: ${beside(run.large, medianRatio(run.large, run.small), 'the small state')}`,
    `one account pays all: ${beside(run.hot, medianRatio(run.hot, run.large), 'the large state')}`,
    `random ids: ${beside(run.randomIds, rate(run.randomIds) / rate(run.large), 'the large state')}`,
    `bytes written for a transfer: ${run.bytesPerTransfer === undefined ? 'unknown' : whole(run.bytesPerTransfer)}`,
  ].join('\n');
}
