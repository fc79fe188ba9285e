import { setTimeout } from 'node:timers/promises';
import { ClusterProcess } from '../../src/bench/cluster-process';
import { Workload } from '../../src/bench/load/workload';

export const TIMEOUT_MS = 600_000;
const ACCOUNTS = 1_000;
const SETTLE_MS = 500;

export interface LoadedCluster {
  readonly cluster: ClusterProcess;
  readonly workload: Workload;
}

export async function withCluster<T>(
  nodes: number,
  flags: readonly string[],
  signal: AbortSignal,
  use: (loaded: LoadedCluster) => Promise<T>,
): Promise<T> {
  const cluster = await ClusterProcess.start({ nodes, flags: [...flags, '--log-level', 'warn'] });
  let workload: Workload | undefined;
  try {
    const { addresses } = cluster;
    workload = await Workload.prepare({ addresses, accounts: ACCOUNTS, signal, timeoutMs: TIMEOUT_MS });
    return await use({ cluster, workload });
  } finally {
    await workload?.close();
    await cluster.close();
  }
}

/** Waits until the nodes upload nothing but heads, and the archive is at most this far behind. */
export async function untilArchived({ nodes }: ClusterProcess, maxLagSeconds = 0): Promise<void> {
  for (const node of nodes) {
    let stored = 0;
    await node.until('the archive to catch up', TIMEOUT_MS, async () => {
      const metrics = await node.metrics();
      const value = (name: string): number => Number(new RegExp(`^${name} (.*)$`, 'm').exec(metrics)?.[1] ?? 0);
      const growth = value('ledger_archive_bytes_total') - stored;
      stored += growth;
      if (value('ledger_archive_lag_seconds') <= maxLagSeconds && growth < 1 << 20) return true;
      await setTimeout(SETTLE_MS);
      return false;
    });
  }
}
