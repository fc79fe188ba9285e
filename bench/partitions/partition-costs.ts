/** Compares partitioned ledgers with one partition on three nodes, in alternating rounds. */
import { median, medianRatio, type Rounds, runAlternating } from '../load/alternating-runs';
import { onStep, sayResult } from '../progress';
import { type Mix, type MixResult, PartitionedCluster } from './partitioned-cluster';

export interface PartitionCostOptions extends Rounds {
  readonly partitions: number;
  /** Size of the larger cluster, which has as many partitions as nodes, each on three of them. With 0, it is left out. */
  readonly wideNodes: number;
}

const ACCOUNTS = 1_000;
/** V8 is still optimizing the code of a node until about this many transfers have been made for each node of its cluster. */
const WARM_UP_TRANSFERS_PER_NODE = 200_000;
const MAX_WARM_UP_ROUNDS = 30;
const IN_FLIGHT = 4_096;
const FEW_CROSS: Mix = { crossShare: 0.1, inFlight: IN_FLIGHT };
const MOST_CROSS: Mix = { crossShare: 0.75, inFlight: IN_FLIGHT };
/** The larger cluster divides the transfers among more leaders, so its comparison keeps twice as many in flight. */
const WIDE_FEW_CROSS: Mix = { crossShare: 0.1, inFlight: 2 * IN_FLIGHT };
const LOCAL_ALONE: Mix = { crossShare: 0, inFlight: 1 };
const CROSS_ALONE: Mix = { crossShare: 1, inFlight: 1 };

type Results = readonly MixResult[];

/** Returns two Markdown tables: the measurements, and their ratios. */
export function measurePartitionCosts(options: PartitionCostOptions): Promise<string> {
  const { partitions, wideNodes } = options;
  onStep('1 partition on 3 nodes');
  return PartitionedCluster.use({ nodes: 3, partitions: 1, accounts: ACCOUNTS }, async (one) => {
    onStep(`${partitions} partitions on 3 nodes`);
    const [base = [], few = [], most = [], local = [], cross = []] = await PartitionedCluster.use(
      { nodes: 3, partitions, accounts: ACCOUNTS },
      (several) =>
        alternate(
          [
            [one, FEW_CROSS],
            ...[FEW_CROSS, MOST_CROSS, LOCAL_ALONE, CROSS_ALONE].map((mix) => [several, mix] as const),
          ],
          options,
        ),
    );
    const name = `${partitions} partitions on 3 nodes`;
    const measured = [
      measuredRow('1 partition on 3 nodes', base),
      measuredRow(`${name}, 10 % cross-partition`, few),
      measuredRow(`${name}, 75 % cross-partition`, most),
      measuredRow('one local transfer alone', local),
      measuredRow('one cross-partition transfer alone', cross),
    ];
    const ratios = [
      ratioRow(`${name}, 10 % cross-partition: rate`, medianRatio(few, base), 'at least 0.7'),
      ratioRow(`${name}, 75 % cross-partition: rate`, medianRatio(most, base), 'at least 0.35'),
      ratioRow(
        'one cross-partition transfer alone: latency, against a local one',
        ratioOf(cross, local, 'p50Ms'),
        'at most 3.5',
      ),
    ];
    if (wideNodes > 0 && !options.signal.aborted) {
      const wideName = `${wideNodes} partitions on ${wideNodes} nodes, 10 % cross-partition`;
      sayResult([...MEASURED_HEADER, ...measured].join('\n'));
      onStep(wideName);
      // Partition 0 of such a cluster has only metadata, so it does not count.
      const [narrow = [], wide = []] = await PartitionedCluster.use(
        { nodes: wideNodes, partitions: wideNodes + 1, accounts: ACCOUNTS, isSpread: true },
        (cluster) =>
          alternate(
            [
              [one, WIDE_FEW_CROSS],
              [cluster, WIDE_FEW_CROSS],
            ],
            options,
          ),
      );
      measured.push(
        measuredRow('1 partition on 3 nodes, in the rounds of the next row', narrow),
        measuredRow(wideName, wide),
      );
      ratios.push(
        ratioRow(`${wideName}: CPU time of the busiest node`, ratioOf(wide, narrow, 'busiestCpuMicros'), 'at most 0.5'),
        ratioRow(
          `${wideName}: disk bytes of the busiest node`,
          ratioOf(wide, narrow, 'busiestDiskBytes'),
          'at most 0.5',
        ),
      );
    }
    return [...MEASURED_HEADER, ...measured, '', ...RATIO_HEADER, ...ratios].join('\n');
  });
}

async function alternate(loads: readonly (readonly [PartitionedCluster, Mix])[], rounds: Rounds): Promise<Results[]> {
  for (const [cluster, mix] of loads) await warmUp(cluster, mix, rounds);
  const runs = loads.map(
    ([cluster, mix]) =>
      (seconds: number) =>
        cluster.run(mix, seconds, rounds.signal),
  );
  return runAlternating(runs, rounds);
}

/** Runs the load for at least one round, and until the cluster is warm. */
async function warmUp(cluster: PartitionedCluster, mix: Mix, { seconds, signal }: Rounds): Promise<void> {
  for (let round = 0; round < MAX_WARM_UP_ROUNDS && !signal.aborted; round++) {
    await cluster.run(mix, seconds, signal);
    if (cluster.transfersPerNode >= WARM_UP_TRANSFERS_PER_NODE) return;
  }
}

function ratioOf(results: Results, base: Results, key: keyof MixResult): number {
  return median(results, key) / median(base, key);
}

export const MEASURED_HEADER = [
  '| load | transfers/s | p50 ms | p99 ms | CPU µs per transfer, all nodes | the same, busiest node | disk bytes per transfer, busiest node |',
  '| --- | ---: | ---: | ---: | ---: | ---: | ---: |',
];
const RATIO_HEADER = ['| against 1 partition on 3 nodes | ratio | target |', '| --- | ---: | --- |'];

export function measuredRow(name: string, results: Results): string {
  const whole = (key: keyof MixResult): string => Math.round(median(results, key)).toLocaleString('en');
  const tenths = (key: keyof MixResult): string => median(results, key).toFixed(1);
  const costs = [tenths('allNodesCpuMicros'), tenths('busiestCpuMicros'), whole('busiestDiskBytes')];
  return `| ${[name, whole('perSecond'), tenths('p50Ms'), tenths('p99Ms'), ...costs].join(' | ')} |`;
}

function ratioRow(name: string, ratio: number, target: string): string {
  return `| ${name} | ${ratio.toFixed(2)} | ${target} |`;
}
