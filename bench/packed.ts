/** `./scripts/bench packed`: the sustained rate of packed rows, and the processor time that they take. */
import { type Command } from 'commander';
import { ClusterProcess } from '../src/bench/cluster-process';
import { type LoadResult } from '../src/bench/load/closed-loop';
import { runStep } from '../src/bench/load/suite';
import { Workload } from '../src/bench/load/workload';
import { valueOf } from '../src/bench/metrics-text';
import { waitForPlacement } from '../src/bench/spread-cluster';
import { REPLICAS } from '../src/ledger/metadata/replication';
import { parseBaseline, parseInteger, parseSeconds } from './arguments';
import { median, medianRatio, runAlternating } from './load/alternating-runs';
import { type Rate } from './load/load';
import { figure, markdownTable } from './orders/markdown-table';
import { mainThreadSecondsOf } from './process-usage';
import { sayDuration, sayResult } from './progress';
import { machine, machineText } from './report';

const STEP = 'packed-8';
/** Rows that cross partitions are applied one by one, so eight full batches could exceed the timeout. */
const CROSSING_LOAD = { rowsPerBatch: 256, streams: 2, inFlight: 8 };
const TIMEOUT_MS = 120_000;
const MAX_WARM_UP_SECONDS = 5;
/** Typical time to start a node, for the estimate. */
const START_SECONDS = 2;

interface PackedFlags extends Record<'nodes' | 'partitions' | 'accounts' | 'after' | 'rounds' | 'seconds', string> {
  readonly baseline?: string;
  readonly crossing?: true;
}

type RowLoad = (seconds: number) => Promise<LoadResult>;

interface Shape {
  readonly nodes: number;
  /** The number of partitions that have accounts. */
  readonly partitions: number;
}

/** The times are processor time per transfer. */
interface PackedRate extends Rate {
  /** The busiest main thread. It is measured only on Linux, and is NaN elsewhere. */
  readonly mainThreadMicros: number;
  /** All threads of the busiest node. */
  readonly busiestMicros: number;
  readonly totalMicros: number;
}

export function addPackedOptions(command: Command): Command {
  return command
    .description('sustained rate and processor time of packed rows between random accounts')
    .option('--nodes <n>', 'nodes of the cluster', '1')
    .option('--partitions <n>', 'partitions with accounts; with more than three nodes, each has three replicas', '1')
    .option('--accounts <n>', 'number of accounts', '1000')
    .option(
      '--crossing',
      'choose the accounts from all partitions, in batches of 256 rows; by default, a batch stays in one',
    )
    .option('--after <n>', 'transfers to make before the first round', '0')
    .option('--baseline <folder>', 'a built checkout of another version, which runs in alternating rounds')
    .option('--rounds <n>', 'rounds, which all add to the same history', '3')
    .option('--seconds <n>', 'seconds per round', '20');
}

export async function measurePacked(flags: PackedFlags, signal: AbortSignal): Promise<string> {
  const nodes = parseInteger('--nodes', flags.nodes, 1, 9);
  const partitions = parseInteger('--partitions', flags.partitions, 1, 63);
  const accounts = parseInteger('--accounts', flags.accounts, 2, 1_000_000);
  const earlierTransfers = parseInteger('--after', flags.after, 0, 100_000_000);
  const rounds = parseInteger('--rounds', flags.rounds, 1, 100);
  const seconds = parseSeconds('--seconds', flags.seconds);
  const warmUpSeconds = Math.min(seconds, MAX_WARM_UP_SECONDS);
  const baseline = parseBaseline(flags.baseline);
  const versions = [{ title: 'this version' }, ...(baseline ? [{ title: 'the baseline', program: baseline }] : [])];
  sayDuration(versions.length * (nodes * START_SECONDS + warmUpSeconds + rounds * seconds));
  const cleanUps: (() => Promise<void>)[] = [];
  try {
    const loads: ((seconds: number) => Promise<PackedRate>)[] = [];
    for (const { title, ...build } of versions) {
      const cluster = await ClusterProcess.start({ nodes, flags: flagsOf({ nodes, partitions }), ...build });
      cleanUps.push(() => cluster.close());
      const options = { addresses: cluster.addresses, accounts, timeoutMs: TIMEOUT_MS, signal };
      const workload = await Workload.prepare({ ...options, hasLocalRows: !flags.crossing });
      cleanUps.push(() => workload.close());
      if (isSpread({ nodes, partitions })) await waitForPlacement(workload.client, nodes, TIMEOUT_MS);
      const load: RowLoad = (duration) =>
        flags.crossing
          ? workload.packedRows({ ...CROSSING_LOAD, seconds: duration })
          : runStep(workload, STEP, duration);
      let transfers = 0;
      do transfers += (await load(warmUpSeconds)).items;
      while (transfers < earlierTransfers && !signal.aborted);
      loads.push((duration) => runRound(title, cluster, load, duration));
    }
    const results = await runAlternating(loads, { rounds, seconds, signal });
    const rows = results.map((rates, i) => [
      versions[i]!.title,
      figure(median(rates, 'perSecond')),
      figure(median(rates, 'mainThreadMicros'), 2),
      figure(median(rates, 'busiestMicros'), 1),
      figure(median(rates, 'totalMicros'), 1),
      results[1] ? figure(medianRatio(rates, results[1]), 2) : '',
    ]);
    const times = ['µs in the busiest main thread', 'µs on the busiest node', 'µs on all nodes'];
    const header = ['packed rows', 'per second', ...times, 'ratio of rates'];
    const setting = `Nodes: ${nodes}; partitions: ${partitions}; accounts: ${accounts}; ${machineText(machine())}.`;
    return `${markdownTable(header, rows)}\n\nMedians of ${rounds} rounds of ${seconds} s. ${setting}`;
  } finally {
    for (const cleanUp of cleanUps.reverse()) await cleanUp();
  }
}

function isSpread({ nodes, partitions }: Shape): boolean {
  return nodes > REPLICAS && partitions > 1;
}

function flagsOf(shape: Shape): string[] {
  // Nodes that share a few cores answer each other late, which must not cause elections.
  const flags = shape.nodes > 1 ? ['--election-timeout', '5s-10s'] : [];
  if (!isSpread(shape)) return [...flags, '--partitions', String(shape.partitions)];
  // Partition 0 of such a cluster has no accounts.
  return [...flags, '--partitions', String(shape.partitions + 1), '--partition-replicas', String(REPLICAS)];
}

async function runRound(title: string, cluster: ClusterProcess, load: RowLoad, seconds: number): Promise<PackedRate> {
  const cpuSeconds = (): Promise<number[]> =>
    Promise.all(cluster.nodes.map(async (node) => valueOf(await node.metrics(), 'process_cpu_seconds_total')));
  const mainThreadSeconds = (): number[] =>
    cluster.nodes.map((node) => (process.platform === 'linux' ? mainThreadSecondsOf(node.pid) : NaN));
  const cpuBefore = await cpuSeconds();
  const mainThreadBefore = mainThreadSeconds();
  const { items, perSecond } = await load(seconds);
  const perTransfer = (before: number[], after: number[]): number[] =>
    after.map((used, i) => (1e6 * (used - before[i]!)) / items);
  const mainThreadMicros = Math.max(...perTransfer(mainThreadBefore, mainThreadSeconds()));
  const micros = perTransfer(cpuBefore, await cpuSeconds());
  const times = `${micros.map((one) => figure(one, 1)).join(' + ')} µs, with ${figure(mainThreadMicros, 2)} µs in the main thread`;
  sayResult(`${title}: ${figure(perSecond)} per second, at ${times}`);
  const totalMicros = micros.reduce((sum, one) => sum + one);
  return { perSecond, mainThreadMicros, busiestMicros: Math.max(...micros), totalMicros };
}
