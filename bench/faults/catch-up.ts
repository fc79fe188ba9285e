import { randomBytes } from 'node:crypto';
import { loadavg, setPriority } from 'node:os';
import { LedgerClient } from '../../src/client';
import { ClusterProcess } from '../../src/bench/cluster-process';
import { SteadyWriter } from '../load/steady-writer';
import { Workload } from '../../src/bench/load/workload';
import { valueOf } from '../../src/bench/metrics-text';
import { memoryOf, type ProcessMemory } from '../process-memory';

const NODES = 3;
const VALUE_BYTES = 900 * 1024;
const VALUES_IN_FLIGHT = 8;
const ROWS_PER_BATCH = 8_190;
const CALLERS = 16;
const TIMEOUT_MS = 60_000;
const SAMPLE_INTERVAL_MS = 1_000;
/** A node that lags by at most this many entries counts as caught up, since writes never pause. */
const MAX_CAUGHT_UP_LAG = 64;
/** These flags make the leader discard old log entries, so that the returning node needs a snapshot. */
const FLAGS = ['--log-level', 'info', '--snapshot-bytes', '256MiB', '--retention-bytes', '256MiB'];

interface CatchUpOptions {
  readonly gigabytes: number;
  /** Transfers in the state before the node is stopped. They determine the size of the snapshot. */
  readonly transfers: number;
  /**
   * Nice value of the returning process. In production it would have its own machine and not compete with the others
   * for CPU.
   */
  readonly nice: number;
  /** How long the write rate is measured before and after the node catches up. */
  readonly seconds: number;
  /** Maximum time allowed for catching up. */
  readonly timeoutSeconds: number;
  readonly signal: AbortSignal;
  readonly onStep: (name: string) => void;
}

interface CatchUpRun {
  /** Acknowledged transfers per second while the node is down, while it catches up, and afterward. */
  readonly rates: { readonly before: number; readonly during: number; readonly after: number };
  /** Time from the start of the process until it has caught up. */
  readonly seconds: number;
  readonly snapshotMegabytes: number;
  readonly bySnapshot: boolean;
  readonly memory: readonly (ProcessMemory & { readonly name: string })[];
  readonly load: number;
}

/** Stops one of three nodes while the log grows, and restarts it while writes continue. */
export async function measureCatchUp(options: CatchUpOptions): Promise<CatchUpRun> {
  options.onStep(`start of ${NODES} nodes`);
  const cluster = await ClusterProcess.start({ nodes: NODES, flags: FLAGS });
  try {
    return await run(cluster, options);
  } catch (error) {
    throw new Error(`The measurement failed.\n${cluster.logs()}`, { cause: error });
  } finally {
    await cluster.close();
  }
}

async function run(cluster: ClusterProcess, options: CatchUpOptions): Promise<CatchUpRun> {
  const { onStep, seconds } = options;
  await fillState(cluster, options);
  const leader = await cluster.leader();
  const stoppedNode = cluster.node((leader + 1) % NODES);
  await stoppedNode.stop();
  await growLog(cluster, options);
  const writer = await SteadyWriter.start(cluster.addresses, CALLERS, TIMEOUT_MS);
  onStep('writes while it is away');
  const before = await rateOver(writer, seconds);
  onStep('writes while it catches up');
  const started = performance.now();
  const done = writer.acknowledged;
  let lastSample = { at: started, acknowledged: done };
  stoppedNode.start();
  setPriority(stoppedNode.pid!, options.nice);
  await stoppedNode.until('it to have caught up', options.timeoutSeconds * 1_000, async () => {
    const [nodeMetrics, leaderMetrics] = await Promise.all(
      [stoppedNode.metrics(), cluster.node(leader).metrics()].map((request) => request.catch(() => '')),
    );
    const behind =
      valueOf(leaderMetrics!, 'ledger_raft_last_index') - valueOf(nodeMetrics!, 'ledger_raft_applied_index');
    const { at, acknowledged } = lastSample;
    if (performance.now() - at >= SAMPLE_INTERVAL_MS) {
      lastSample = { at: performance.now(), acknowledged: writer.acknowledged };
      const rate = ((lastSample.acknowledged - acknowledged) * 1_000) / (lastSample.at - at);
      onStep(
        `${Number.isNaN(behind) ? 'starting' : `${behind} entries behind`}, ${Math.round(rate)} transfers per second`,
      );
    }
    return behind <= MAX_CAUGHT_UP_LAG || options.signal.aborted;
  });
  const elapsedSeconds = (performance.now() - started) / 1_000;
  const during = (writer.acknowledged - done) / elapsedSeconds;
  onStep('writes after that');
  const after = await rateOver(writer, seconds);
  await writer.stop();
  const installed = /"bytes":(\d+)[^\n]*installed a snapshot from the leader/.exec(stoppedNode.log(1 << 20));
  return {
    rates: { before, during, after },
    seconds: elapsedSeconds,
    bySnapshot: installed !== null,
    snapshotMegabytes: Number(installed?.[1] ?? 0) / 1e6,
    memory: cluster.nodes.map((node) => ({
      name: `${node.name}${node === stoppedNode ? ', away' : ''}`,
      ...memoryOf(node.pid),
    })),
    load: loadavg()[0]!,
  };
}

async function fillState(cluster: ClusterProcess, { transfers, signal, onStep }: CatchUpOptions): Promise<void> {
  onStep(`${transfers} transfers`);
  const workload = await Workload.prepare({
    addresses: cluster.addresses,
    accounts: 1_000,
    signal,
    timeoutMs: TIMEOUT_MS,
  });
  try {
    for (let done = 0; done < transfers && !signal.aborted;) {
      done += (await workload.packedRows({ rowsPerBatch: ROWS_PER_BATCH, streams: 1, inFlight: 4, seconds: 1 })).items;
    }
  } finally {
    await workload.close();
  }
}

async function growLog(cluster: ClusterProcess, { gigabytes, signal, onStep }: CatchUpOptions): Promise<void> {
  const values = Math.ceil((gigabytes * 1e9) / VALUE_BYTES);
  const client = await LedgerClient.connect({
    addresses: cluster.addresses,
    timeoutMs: TIMEOUT_MS,
    refusals: 'return',
  });
  const value = randomBytes(VALUE_BYTES);
  const tenth = Math.ceil(values / 10);
  let next = 0;
  const produce = async (): Promise<void> => {
    while (next < values && !signal.aborted) {
      const n = next++;
      if (n % tenth === 0) onStep(`the log grows: ${((n * VALUE_BYTES) / 1e9).toFixed(1)} of ${gigabytes} GB`);
      await client.produce(value);
    }
  };
  try {
    await Promise.all(Array.from({ length: VALUES_IN_FLIGHT }, produce));
  } finally {
    await client.close();
  }
}

async function rateOver(writer: SteadyWriter, seconds: number): Promise<number> {
  const from = performance.now();
  const done = writer.acknowledged;
  await new Promise((resolve) => setTimeout(resolve, seconds * 1_000));
  return (writer.acknowledged - done) / ((performance.now() - from) / 1_000);
}

export function catchUpText(run: CatchUpRun, gigabytes: number): string {
  const { before, during, after } = run.rates;
  const how = run.bySnapshot ? `by a snapshot of ${run.snapshotMegabytes.toFixed(0)} MB` : 'without a snapshot';
  const memory = run.memory.map(({ name, now, peak: most }) => `  ${name}: ${now} MiB now, ${most} MiB at most`);
  return [
    `${gigabytes} GB behind: caught up after ${run.seconds.toFixed(1)} s, ${how}.`,
    `Transfers per second: ${Math.round(before)} while it was away, ${Math.round(during)} while it caught up, ${Math.round(after)} after that.`,
    'Resident memory:',
    ...memory,
    `Load average ${run.load.toFixed(1)}.`,
  ].join('\n');
}
