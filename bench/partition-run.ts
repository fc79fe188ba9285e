import { randomUUID } from 'node:crypto';
import { LedgerClient, partitionOfKey } from '../src/client';
import { ClusterProcess } from '../src/bench/cluster-process';
import { runClosedLoop } from '../src/bench/load/closed-loop';
import { Latencies } from '../src/bench/load/latencies';

interface PartitionRunOptions {
  readonly nodes: number;
  readonly partitions: number;
  /** Fraction of the transfers whose accounts are in different partitions. */
  readonly crossShare: number;
  readonly accounts: number;
  readonly inFlight: number;
  readonly seconds: number;
  readonly signal: AbortSignal;
}

export interface KindFigures {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

export interface PartitionRun {
  readonly partitions: number;
  readonly perSecond: number;
  readonly inside: KindFigures;
  /** Undefined if there were no cross-partition transfers. */
  readonly across: KindFigures | undefined;
}

const OPEN_BATCH_SIZE = 1_000;
/**
 * Warm-up time as a multiple of the measured time. Cross-partition transfers have many steps, which are slow until V8
 * has optimized them.
 */
const WARM_UP_FACTOR = 3;

/** Starts a cluster and measures a mix of single transfers within and across partitions. */
export async function runPartitions(options: PartitionRunOptions): Promise<PartitionRun> {
  const { nodes, partitions, seconds } = options;
  const flags = ['--log-level', 'warn', '--partitions', String(partitions)];
  const cluster = await ClusterProcess.start({ nodes, database: 'off', flags });
  try {
    const connect = (): Promise<LedgerClient> =>
      LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 30_000 });
    // Use two clients. A client batches its transfers, so with one client the fast transfers would wait for the slow
    // ones.
    const clients = { inside: await connect(), across: await connect() };
    try {
      const accountsByPartition = await openAccounts(clients.inside, options);
      await load(clients, accountsByPartition, { ...options, seconds: WARM_UP_FACTOR * seconds });
      return await load(clients, accountsByPartition, options);
    } finally {
      await Promise.all([clients.inside.close(), clients.across.close()]);
    }
  } catch (error) {
    throw new Error(`The measurement of ${partitions} partitions failed.\n${cluster.logs()}`, { cause: error });
  } finally {
    await cluster.close();
  }
}

/** @returns the names of the accounts in each partition, at least two per partition */
async function openAccounts(client: LedgerClient, { accounts, partitions }: PartitionRunOptions): Promise<string[][]> {
  const accountsByPartition = Array.from({ length: partitions }, (): string[] => []);
  const perPartition = Math.max(2, Math.ceil(accounts / partitions));
  for (let i = 0; accountsByPartition.some(({ length }) => length < perPartition); i++) {
    const partitionAccounts = accountsByPartition[partitionOfKey(`bench-${i}`, partitions)];
    if (partitionAccounts && partitionAccounts.length < perPartition) partitionAccounts.push(`bench-${i}`);
  }
  const names = accountsByPartition.flat();
  for (let at = 0; at < names.length; at += OPEN_BATCH_SIZE) {
    const page = names.slice(at, at + OPEN_BATCH_SIZE).map((name) => ({ name, ledger: 'USD', minBalance: null }));
    const refused = (await client.openAccounts(page)).find(({ result }) => result !== 'ok');
    if (refused) throw new Error(`An account could not be opened: ${refused.result}: ${refused.message}`);
  }
  return accountsByPartition;
}

async function load(
  clients: { readonly inside: LedgerClient; readonly across: LedgerClient },
  accountsByPartition: readonly (readonly string[])[],
  { partitions, crossShare, inFlight, seconds, signal }: PartitionRunOptions,
): Promise<PartitionRun> {
  const [inside, across] = [new Latencies(), new Latencies()];
  const call = async (n: number): Promise<number> => {
    const from = n % partitions;
    // This is true for the given fraction of all call numbers, evenly spaced.
    const crosses = partitions > 1 && Math.floor((n + 1) * crossShare) > Math.floor(n * crossShare);
    const to = crosses ? (from + 1 + (Math.floor(n / partitions) % (partitions - 1))) % partitions : from;
    const nameIn = (partition: number, i: number): string => {
      const partitionAccounts = accountsByPartition[partition] as readonly string[];
      return partitionAccounts[i % partitionAccounts.length] as string;
    };
    const i = Math.floor(n / partitions);
    const accounts = { debitAccount: nameIn(from, i), creditAccount: nameIn(to, i + 1) };
    const start = performance.now();
    const { result } = await clients[crosses ? 'across' : 'inside'].transfer({
      id: randomUUID(),
      ...accounts,
      amount: '0.01',
    });
    if (result !== 'ok') throw new Error(`A transfer was refused: ${result}.`);
    (crosses ? across : inside).record(performance.now() - start);
    return 1;
  };
  const all = await runClosedLoop({ inFlight, seconds, signal, call });
  const figures = (latencies: Latencies): KindFigures => ({
    perSecond: latencies.count / all.seconds,
    p50Ms: latencies.percentile(0.5),
    p99Ms: latencies.percentile(0.99),
  });
  return {
    partitions,
    perSecond: all.perSecond,
    inside: figures(inside),
    across: across.count > 0 ? figures(across) : undefined,
  };
}

export function partitionsText(runs: readonly PartitionRun[], nodes: number, crossShare: number): string {
  const lines = runs.flatMap(({ partitions, inside, across }) =>
    [['inside', inside] as const, ['across', across] as const].flatMap(([kind, figures]) => {
      if (!figures) return [];
      const { perSecond, p50Ms, p99Ms } = figures;
      return [`| ${partitions} | ${kind} | ${Math.round(perSecond)} | ${p50Ms.toFixed(1)} | ${p99Ms.toFixed(1)} |`];
    }),
  );
  return [
    `${nodes} nodes, single transfers, ${Math.round(crossShare * 100)} % of them across partitions`,
    '',
    '| partitions | transfers | per second | p50 ms | p99 ms |',
    '| ---: | --- | ---: | ---: | ---: |',
    ...lines,
  ].join('\n');
}
