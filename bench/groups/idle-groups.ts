import { setTimeout as pause } from 'node:timers/promises';
import { LedgerClient } from '../../src/client';
import { ClusterProcess } from '../../src/bench/cluster-process';
import { memoryOf } from '../process-memory';
import { cpuSecondsOf } from '../process-usage';

const NODES = 3;
const STREAM = 'idle';
const TIMEOUT_MS = 600_000;
const POLL_INTERVAL_MS = 1_000;

interface IdleGroupsOptions {
  readonly groups: number;
  /** Duration of each of the two measurements. */
  readonly seconds: number;
  /**
   * Time to wait before each measurement. After startup, V8 keeps compiling and collecting garbage for about two
   * minutes.
   */
  readonly settlingSeconds: number;
  readonly signal: AbortSignal;
  readonly onStep: (name: string) => void;
}

interface NodeUsage {
  /** Percent of one core. */
  readonly cpu: number;
  /** Resident memory in MiB. */
  readonly memory: number;
}

interface IdleGroupsRun {
  readonly groups: number;
  readonly empty: readonly NodeUsage[];
  readonly full: readonly NodeUsage[];
}

/** Measures the CPU and memory use of three idle nodes, before and after they create the partitions of a stream. */
export async function measureIdleGroups(options: IdleGroupsOptions): Promise<IdleGroupsRun> {
  const { groups, onStep } = options;
  onStep(`start of ${NODES} nodes`);
  const cluster = await ClusterProcess.start({ nodes: NODES, startTimeoutMs: TIMEOUT_MS });
  try {
    const empty = await measureIdle(cluster, options);
    onStep(`start of ${groups} groups`);
    const client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: TIMEOUT_MS });
    await client.createStream(STREAM, groups);
    await waitForLeaders(client, options);
    await client.close();
    return { groups, empty, full: await measureIdle(cluster, options) };
  } catch (error) {
    throw new Error(`The measurement failed.\n${cluster.logs()}`, { cause: error });
  } finally {
    await cluster.close();
  }
}

async function waitForLeaders(client: LedgerClient, { groups, signal, onStep }: IdleGroupsOptions): Promise<void> {
  const deadline = performance.now() + TIMEOUT_MS;
  for (let withLeader = -1; withLeader < groups && !signal.aborted; await pause(POLL_INTERVAL_MS)) {
    if (performance.now() > deadline) throw new Error(`Only ${withLeader} of ${groups} groups have a leader.`);
    const { partitions } = await client.describeStream(STREAM);
    withLeader = partitions.filter(({ leader }) => leader !== '').length;
    onStep(`${withLeader} groups have a leader`);
  }
}

async function measureIdle(cluster: ClusterProcess, options: IdleGroupsOptions): Promise<NodeUsage[]> {
  const { seconds, settlingSeconds, signal, onStep } = options;
  onStep(`${settlingSeconds} s of settling, then ${seconds} s of measuring`);
  const wait = (duration: number): Promise<void> => pause(duration * 1_000, undefined, { signal });
  await wait(settlingSeconds);
  const before = cluster.nodes.map(({ pid }) => cpuSecondsOf(pid));
  const from = performance.now();
  await wait(seconds);
  const elapsed = (performance.now() - from) / 1_000;
  return cluster.nodes.map(({ pid }, i) => ({
    cpu: (100 * (cpuSecondsOf(pid) - before[i]!)) / elapsed,
    memory: memoryOf(pid).now,
  }));
}

export function idleGroupsText({ groups, empty, full }: IdleGroupsRun): string {
  const figures = ({ cpu, memory }: NodeUsage): string => `${cpu.toFixed(2)} % of a core, ${memory} MiB`;
  const lines = empty.map(
    (before, i) => `node ${i + 1}: ${figures(before)}; with ${groups} groups ${figures(full[i]!)}`,
  );
  const sum = (nodes: readonly NodeUsage[], of: keyof NodeUsage): number =>
    nodes.reduce((total, node) => total + node[of], 0);
  const more = { cpu: sum(full, 'cpu') - sum(empty, 'cpu'), memory: sum(full, 'memory') - sum(empty, 'memory') };
  return [...lines, `all three: ${figures(more)} more`].join('\n');
}
