/** Compares partitioned ledgers with one partition on three nodes, in alternating rounds. */
import { median, medianOf, medianRatio, type Rounds, runAlternating } from '../load/alternating-runs';
import { onStep, sayResult } from '../progress';
import { type ClusterShape, type Mix, type MixResult, type NodeCost, PartitionedCluster } from './partitioned-cluster';

export interface PartitionCostOptions extends Rounds {
  readonly partitions: number;
  /**
   * Size of the larger cluster, which has as many partitions as nodes, each on three of them. With 0, it is left out.
   */
  readonly wideNodes: number;
  /**
   * The heartbeat interval of the larger cluster and of the cluster that it is compared with. A node that gets only a
   * fraction of a core makes fewer transfers between two ticks or heartbeats, so each transfer bears more of their cost.
   */
  readonly wideHeartbeatMs: number;
}

const ACCOUNTS = 1_000;
/**
 * V8 is still optimizing the code that runs for every transfer until about this many transfers have been made for each
 * node of the cluster. The code that runs once per log entry takes several times as long to be optimized.
 */
const WARM_UP_TRANSFERS_PER_NODE = 400_000;
const WARM_UP_ORDERS_PER_NODE = 30_000;
const SHOPS = 200;
const ORDERS_IN_FLIGHT_PER_PARTITION = 256;
const MAX_WARM_UP_ROUNDS = 30;
/** The partitions divide the transfers in flight among them, so the ratios depend on this number. */
const IN_FLIGHT = 8_192;
const FEW_CROSS: Mix = { crossShare: 0.1, inFlight: IN_FLIGHT };
const MOST_CROSS: Mix = { crossShare: 0.75, inFlight: IN_FLIGHT };
/**
 * The larger cluster's rounds are this many times as long. Its transfers are in flight for up to a second, so a short
 * round would mostly measure the small batches at the start and the end of the load.
 */
const WIDE_ROUND_FACTOR = 3;
const LOCAL_ALONE: Mix = { crossShare: 0, inFlight: 1 };
const CROSS_ALONE: Mix = { crossShare: 1, inFlight: 1 };

type Load = readonly [cluster: PartitionedCluster, mix: Mix, roundFactor?: number];
type Results = readonly MixResult[];

/** Rows of the two tables. */
interface Rows {
  readonly measured: readonly string[];
  readonly ratios: readonly string[];
}

/** Returns two Markdown tables: the measurements, and their ratios. */
export function measurePartitionCosts(options: PartitionCostOptions): Promise<string> {
  onStep('1 partition on 3 nodes');
  return PartitionedCluster.use({ nodes: 3, partitions: 1, accounts: ACCOUNTS }, async (one) => {
    const comparisons = [
      () => compareOnThreeNodes(one, true, options),
      () => compareOnThreeNodes(one, false, options),
      ...(options.wideNodes > 0 ? [() => compareWide(options)] : []),
    ];
    const parts: Rows[] = [];
    for (const compare of comparisons) {
      if (options.signal.aborted) break;
      const rows = await compare();
      parts.push(rows);
      if (parts.length < comparisons.length) sayResult([...MEASURED_HEADER, ...rows.measured].join('\n'));
    }
    const [measured, ratios] = [parts.flatMap((part) => part.measured), parts.flatMap((part) => part.ratios)];
    return [...MEASURED_HEADER, ...measured, '', ...RATIO_HEADER, ...ratios].join('\n');
  });
}

/** Like `measurePartitionCosts`, for orders with placement keys. Each partition has the same number in flight. */
export function measureOrderCosts(options: PartitionCostOptions): Promise<string> {
  const orders = { hasOrders: true, accounts: SHOPS };
  const [measured, ratios] = [MEASURED_HEADER.map((line) => line.replaceAll('transfer', 'order')), [...RATIO_HEADER]];
  const compare = async (
    one: PartitionedCluster,
    nodes: number,
    partitions: number,
    shares: number[],
  ): Promise<void> => {
    onStep(`${partitions} partitions on ${nodes} nodes`);
    const inFlight = ORDERS_IN_FLIGHT_PER_PARTITION;
    const shape = { ...shapeOf(nodes, partitions, nodes > 3), ...orders };
    const [base = [], ...results] = await PartitionedCluster.use(shape, (several) => {
      const loads = shares.map((crossShare): Load => [several, { crossShare, inFlight: inFlight * partitions }]);
      return alternate([[one, { crossShare: 0, inFlight }], ...loads], options);
    });
    measured.push(measuredRow('1 partition on 3 nodes', base));
    results.forEach((result, i) => {
      const name = `${partitions} partitions on ${nodes} nodes, ${100 * shares[i]!} % cross-partition`;
      measured.push(measuredRow(name, result));
      ratios.push(
        ratioRow(`${name}: rate`, medianRatio(result, base)),
        ratioRow(`${name}: CPU time of the busiest node`, busiest(result, 'cpuMicros') / busiest(base, 'cpuMicros')),
      );
    });
  };
  onStep('1 partition on 3 nodes');
  return PartitionedCluster.use({ ...shapeOf(3, 1, false), ...orders }, async (one) => {
    await compare(one, 3, options.partitions, [0]);
    if (options.wideNodes > 0 && !options.signal.aborted) {
      sayResult(measured.join('\n'));
      await compare(one, options.wideNodes, options.wideNodes, [0, 0.05]);
    }
    return [...measured, '', ...ratios].join('\n');
  });
}

/** Partition 0 of a spread ledger has only metadata, so it does not count. */
function shapeOf(nodes: number, partitions: number, isSpread: boolean): ClusterShape {
  return { nodes, partitions: partitions + Number(isSpread), accounts: ACCOUNTS, isSpread };
}

async function compareOnThreeNodes(
  one: PartitionedCluster,
  isSpread: boolean,
  options: PartitionCostOptions,
): Promise<Rows> {
  const name = `${options.partitions} partitions on 3 nodes, replicas ${isSpread ? '3' : 'all'}`;
  onStep(name);
  const results = await PartitionedCluster.use(shapeOf(3, options.partitions, isSpread), (several) => {
    const mixes = [FEW_CROSS, MOST_CROSS, LOCAL_ALONE, CROSS_ALONE];
    return alternate([[one, FEW_CROSS], ...mixes.map((mix): Load => [several, mix])], options);
  });
  const rates = rateRows(name, results);
  const [local = [], cross = []] = results.slice(-2);
  const latencyRatio = median(cross, 'p50Ms') / median(local, 'p50Ms');
  return {
    measured: [
      ...rates.measured,
      measuredRow('one local transfer alone', local),
      measuredRow('one cross-partition transfer alone', cross),
    ],
    ratios: [
      ...rates.ratios,
      ratioRow(`${name}, one cross-partition transfer alone: latency, against a local one`, latencyRatio),
    ],
  };
}

function rateRows(name: string, [base = [], few = [], most = []]: readonly Results[]): Rows {
  const load = `${IN_FLIGHT.toLocaleString('en')} in flight`;
  return {
    measured: [
      measuredRow(`1 partition on 3 nodes, ${load}`, base),
      measuredRow(`${name}, ${load}, 10 % cross-partition`, few),
      measuredRow(`${name}, ${load}, 75 % cross-partition`, most),
    ],
    ratios: [
      ratioRow(`${name}, ${load}, 10 % cross-partition: rate`, medianRatio(few, base)),
      ratioRow(`${name}, ${load}, 75 % cross-partition: rate`, medianRatio(most, base)),
    ],
  };
}

async function compareWide(options: PartitionCostOptions): Promise<Rows> {
  const { wideNodes, wideHeartbeatMs: heartbeatMs } = options;
  const name = `${wideNodes} partitions on ${wideNodes} nodes, heartbeat ${heartbeatMs} ms, 10 % cross-partition`;
  onStep(name);
  const [narrow = [], wide = []] = await PartitionedCluster.use({ ...shapeOf(3, 1, false), heartbeatMs }, (one) =>
    PartitionedCluster.use({ ...shapeOf(wideNodes, wideNodes, true), heartbeatMs }, (cluster) =>
      alternate(
        [
          [one, FEW_CROSS],
          [cluster, FEW_CROSS, WIDE_ROUND_FACTOR],
        ],
        options,
      ),
    ),
  );
  const ratioOf = (cost: keyof NodeCost): number => busiest(wide, cost) / busiest(narrow, cost);
  const load = `${IN_FLIGHT.toLocaleString('en')} in flight`;
  return {
    measured: [
      measuredRow(`1 partition on 3 nodes, heartbeat ${heartbeatMs} ms, ${load}`, narrow),
      measuredRow(`${name}, ${load}`, wide),
    ],
    ratios: [
      ratioRow(`${name}, ${load}: CPU time of the busiest node`, ratioOf('cpuMicros')),
      ratioRow(`${name}, ${load}: disk bytes of the busiest node`, ratioOf('diskBytes')),
    ],
  };
}

async function alternate(loads: readonly Load[], rounds: Rounds): Promise<Results[]> {
  for (const [cluster, mix] of loads) await warmUp(cluster, mix, rounds);
  const runs = loads.map(
    ([cluster, mix, roundFactor = 1]) =>
      (seconds: number) =>
        cluster.run(mix, roundFactor * seconds, rounds.signal),
  );
  const results = await runAlternating(runs, rounds);
  for (const cluster of new Set(loads.map(([one]) => one))) sayResult(cluster.repetitions);
  return results;
}

/** Runs the load for at least one round, and until the cluster is warm. */
async function warmUp(cluster: PartitionedCluster, mix: Mix, { seconds, signal }: Rounds): Promise<void> {
  // Orders across partitions run other code than local ones, so each mix of orders needs a warm-up of its own.
  const needed = cluster.hasOrders ? cluster.transfersPerNode + WARM_UP_ORDERS_PER_NODE : WARM_UP_TRANSFERS_PER_NODE;
  for (let round = 0; round < MAX_WARM_UP_ROUNDS && !signal.aborted; round++) {
    await cluster.run(mix, seconds, signal);
    if (cluster.transfersPerNode >= needed) return;
  }
}

/**
 * Returns each node's median over the rounds. The highest value of each round would favour small clusters, because
 * among more nodes, one is more likely to be collecting garbage or compiling.
 */
function costsOfNodes(results: Results, cost: keyof NodeCost): number[] {
  return results[0]?.nodes.map((_, node) => medianOf(results.map(({ nodes }) => nodes[node]![cost]))) ?? [Number.NaN];
}

function busiest(results: Results, cost: keyof NodeCost): number {
  return Math.max(...costsOfNodes(results, cost));
}

export const MEASURED_HEADER = [
  '| load | transfers/s | p50 ms | p99 ms | CPU µs per transfer, all nodes | the same, busiest node | disk bytes per transfer, busiest node |',
  '| --- | ---: | ---: | ---: | ---: | ---: | ---: |',
];
const RATIO_HEADER = ['| against 1 partition on 3 nodes | ratio |', '| --- | ---: |'];

export function measuredRow(name: string, results: Results): string {
  const whole = (value: number): string => Math.round(value).toLocaleString('en');
  const allNodes = costsOfNodes(results, 'cpuMicros').reduce((sum, micros) => sum + micros);
  const times = [median(results, 'p50Ms'), median(results, 'p99Ms'), allNodes, busiest(results, 'cpuMicros')];
  const cells = [
    whole(median(results, 'perSecond')),
    ...times.map((time) => time.toFixed(1)),
    whole(busiest(results, 'diskBytes')),
  ];
  return `| ${[name, ...cells].join(' | ')} |`;
}

function ratioRow(name: string, ratio: number): string {
  return `| ${name} | ${ratio.toFixed(2)} |`;
}
