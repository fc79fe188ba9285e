import { ClusterProcess } from '../src/bench/cluster-process';
import { runSuite } from '../src/bench/load/suite';
import { parseCounters } from '../src/bench/metrics-text';
import { sayResult } from './progress';
import { type ClusterRun, count } from './report';

interface ClusterRunOptions {
  readonly nodes: number;
  readonly seconds: number;
  readonly accounts: number;
  /** Names of the steps to run; all by default. */
  readonly only?: readonly string[];
  /** As for `ClusterOptions`: `off`, `embedded` or a URL. */
  readonly database: string;
  readonly signal: AbortSignal;
  readonly onStep: (name: string) => void;
}

/** Starts a cluster of real processes, measures it and stops it again. */
export async function runCluster(options: ClusterRunOptions): Promise<ClusterRun> {
  const { nodes, seconds, accounts, database, signal } = options;
  options.onStep(`start of ${nodes === 1 ? 'one node' : `${nodes} nodes`}`);
  const cluster = await ClusterProcess.start({ nodes, database, flags: ['--log-level', 'warn'] });
  try {
    const leader = cluster.node(await cluster.leader());
    const steps = await runSuite({
      addresses: cluster.addresses,
      seconds,
      accounts,
      only: options.only,
      signal,
      onStep: (name) => options.onStep(`${nodes === 1 ? 'one node' : `${nodes} nodes`}, ${name}`),
      onResult: (name, { perSecond }) => sayResult(`${name}: ${count(perSecond)}/s`),
      readCounters: async () => {
        const all = await Promise.all(cluster.nodes.map((node) => node.metrics()));
        return parseCounters(all[cluster.nodes.indexOf(leader)]!, all);
      },
    });
    return { nodes, steps };
  } catch (error) {
    throw new Error(`The measurement of ${nodes} nodes failed.\n${cluster.logs()}`, { cause: error });
  } finally {
    await cluster.close();
  }
}
