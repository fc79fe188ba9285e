/** Measures latency at half of the maximum rate, while every node takes a snapshot. */
import { runClosedLoop } from '../src/bench/load/closed-loop';
import { type Latencies } from '../src/bench/load/latencies';
import { runStep } from '../src/bench/load/suite';
import { LedgerCluster } from './comparison/ledger-cluster';
import { balanceCall, produceCall, transactionCall, transferCall } from './load/client-calls';
import { runFixedRate } from './load/fixed-rate';
import { type Call } from './load/load';
import { untilQuiet } from './load/quiet-machine';
import { count, markdownRow } from './report';

const NODES = 3;
const ACCOUNTS = 1_000;
/** The maximum rate is that of this many callers. */
const IN_FLIGHT = 256;
const FILL_STEP_SECONDS = 0.5;
/** Typical time to start the nodes and to fill their state, for the estimate. */
const SETUP_SECONDS = 10;

const CALLS = { transfer: transferCall, transaction: transactionCall, balance: balanceCall, produce: produceCall };
export const LATENCY_LINES = Object.keys(CALLS) as (keyof typeof CALLS)[];

export interface LatencyOptions {
  readonly lines: typeof LATENCY_LINES;
  /** Minimum duration of the load at the fixed rate. The warm-up and the search for the maximum each take a third. */
  readonly seconds: number;
  /** Minimum number of transfers in the state before the first load. */
  readonly transfers: number;
  readonly signal: AbortSignal;
  readonly onStep: (name: string) => void;
  readonly onRow: (text: string) => void;
}

export function estimateLatencySeconds({ lines, seconds }: LatencyOptions): number {
  return SETUP_SECONDS + lines.length * ((seconds * 5) / 3 + 1);
}

/** Resolves to a Markdown table. */
export async function measureLatency(options: LatencyOptions): Promise<string> {
  const { seconds, signal, onStep } = options;
  onStep(`starting ${NODES} nodes`);
  const cluster = await LedgerCluster.start({ nodes: NODES, accounts: ACCOUNTS, database: 'off', signal });
  try {
    let transfers = 0;
    while (transfers < options.transfers && !signal.aborted) {
      transfers += (await runStep(cluster.workload, 'packed-8', FILL_STEP_SECONDS)).items;
    }
    const rows = [
      markdownRow([`${NODES} nodes`, 'maximum rate', 'fixed rate', 'p50', 'p99', 'p99.9', 'the snapshots took']),
      markdownRow(['---', ...Array<string>(6).fill('---:')]),
    ];
    for (const line of options.lines) {
      signal.throwIfAborted();
      onStep(line);
      const row = markdownRow([
        `\`${line}()\``,
        ...(await measureCall(cluster, CALLS[line](cluster.workload), seconds)),
      ]);
      options.onRow(row);
      rows.push(row);
    }
    return `${rows.join('\n')}\n\nEach load ran for at least ${seconds} s, on a state of at least ${count(transfers)} transfers.`;
  } finally {
    await cluster.close();
  }
}

async function measureCall(cluster: LedgerCluster, call: Call, seconds: number): Promise<string[]> {
  const loop = { inFlight: IN_FLIGHT, seconds: seconds / 3, signal: cluster.signal, call };
  await runClosedLoop(loop);
  await untilQuiet();
  const { perSecond: maximum } = await runClosedLoop(loop);
  // A node skips the snapshot if its log has not grown since the last one, as after a load that only reads.
  await transferCall(cluster.workload)(0);
  await untilQuiet();
  const { latencies, snapshotMs } = await runThroughSnapshots(cluster, call, maximum / 2, seconds);
  const percentiles = [0.5, 0.99, 0.999].map((fraction) => `${latencies.percentile(fraction).toFixed(1)} ms`);
  return [`${count(maximum)}/s`, `${count(maximum / 2)}/s`, ...percentiles, `${count(snapshotMs)} ms`];
}

/** The snapshots begin after a third of the time, and the load continues at least until they are durable. */
async function runThroughSnapshots(
  cluster: LedgerCluster,
  call: Call,
  perSecond: number,
  seconds: number,
): Promise<{ latencies: Latencies; snapshotMs: number }> {
  const { workload, processes, signal } = cluster;
  let snapshots: Promise<PromiseSettledResult<number>[]> | undefined;
  let snapshotMs: number | undefined;
  const takeSnapshots = (): NonNullable<typeof snapshots> => {
    const start = performance.now();
    const taken = processes.nodes.map(({ name }) => workload.client.takeSnapshot(name));
    return Promise.allSettled(taken).finally(() => (snapshotMs = performance.now() - start));
  };
  const isOver = (elapsed: number): boolean => {
    if (elapsed >= seconds / 3) snapshots ??= takeSnapshots();
    return signal.aborted || (elapsed >= seconds && snapshotMs !== undefined);
  };
  const latencies = await runFixedRate({ perSecond, call, isOver });
  signal.throwIfAborted();
  for (const snapshot of await snapshots!) {
    if (snapshot.status === 'rejected') throw new Error('A snapshot failed.', { cause: snapshot.reason });
  }
  return { latencies, snapshotMs: snapshotMs! };
}
