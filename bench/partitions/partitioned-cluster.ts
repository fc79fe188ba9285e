/** A cluster with accounts in every partition, and a load of transfers or orders within and across its partitions. */
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { ClusterProcess } from '../../src/bench/cluster-process';
import { type LoadResult, runClosedLoop } from '../../src/bench/load/closed-loop';
import { waitForPlacement } from '../../src/bench/spread-cluster';
import { LedgerClient, LedgerError, partitionOfKey, type SendInput } from '../../src/client';
import { expectOk } from '../load/client-calls';
import { bytesWrittenBy, cpuSecondsOf } from '../process-usage';

export interface ClusterShape {
  readonly nodes: number;
  readonly partitions: number;
  readonly accounts: number;
  /** Whether each partition is on three nodes. Partition 0 then has no accounts. */
  readonly isSpread?: boolean;
  /** Whether the load consists of orders. The cluster then has placement keys, and `accounts` counts the shops. */
  readonly hasOrders?: boolean;
  /** Overrides the default heartbeat interval. */
  readonly heartbeatMs?: number;
}

export interface Mix {
  /** Fraction of the transfers whose accounts are in different partitions. */
  readonly crossShare: number;
  readonly inFlight: number;
}

/** NaN if the system does not report a cost. */
export interface NodeCost {
  readonly cpuMicros: number;
  readonly diskBytes: number;
}

/** The costs are per transfer. */
export interface MixResult extends LoadResult {
  /** One entry for each node. */
  readonly nodes: readonly NodeCost[];
}

const SPREAD_TIMEOUT_MS = 600_000;
const MAX_REPEATS = 20;
const REPEATED_ENDINGS = new Set([
  'OVERLOADED',
  'DEADLINE',
  'OUTCOME_UNKNOWN',
  'transfer_under_way',
  'partition_unavailable',
]);
const BUYERS_PER_SHOP = 50;
const OPEN_BATCH_SIZE = 1_000;
const MICROS_PER_SECOND = 1_000_000;

export class PartitionedCluster {
  private transfers = 0;
  private readonly repeated = new Map<string, number>();

  private constructor(
    private readonly cluster: ClusterProcess,
    private readonly client: LedgerClient<'return'>,
    /** The account names or the placement keys of each partition. */
    private readonly accounts: readonly (readonly string[])[],
    readonly hasOrders: boolean,
  ) {}

  /** Starts a cluster, passes it to `measure`, and stops it. */
  static async use<T>(shape: ClusterShape, measure: (cluster: PartitionedCluster) => Promise<T>): Promise<T> {
    const flags = ['--log-level', 'warn', '--partitions', String(shape.partitions)];
    if (shape.isSpread) flags.push('--partition-replicas', '3');
    if (shape.hasOrders) flags.push('--placement-keys');
    if (shape.heartbeatMs) flags.push('--heartbeat-interval', `${shape.heartbeatMs}ms`);
    // Many nodes on a few cores answer each other late, which must not cause elections during the measurement.
    if (shape.isSpread || shape.heartbeatMs || shape.hasOrders) flags.push('--election-timeout', '5s-10s');
    const cluster = await ClusterProcess.start({ nodes: shape.nodes, database: 'off', flags });
    let client: LedgerClient<'return'> | undefined;
    try {
      client = await LedgerClient.connect({ addresses: cluster.addresses, refusals: 'return' });
      if (shape.isSpread) await waitForPlacement(client, shape.nodes, SPREAD_TIMEOUT_MS);
      return await measure(
        new PartitionedCluster(cluster, client, await openAccounts(client, shape), shape.hasOrders === true),
      );
    } catch (error) {
      throw new Error(`The measurement of ${shape.partitions} partitions failed.\n${cluster.logs()}`, { cause: error });
    } finally {
      await client?.close();
      await cluster.close();
    }
  }

  /** The number of transfers that have been made so far, divided by the number of nodes. */
  get transfersPerNode(): number {
    return this.transfers / this.cluster.nodes.length;
  }

  async run({ crossShare, inFlight }: Mix, seconds: number, signal: AbortSignal): Promise<MixResult> {
    const call = (n: number): Promise<number> => {
      const [debitAccount, creditAccount] = accountsOfCall(this.accounts, crossShare, n);
      if (this.hasOrders) {
        const order = this.orderOf(this.transfers + n, debitAccount, creditAccount);
        return this.untilDecided('send', () => this.client.send(order));
      }
      const transfer = { debitAccount, creditAccount, amount: '0.01' };
      return this.untilDecided('transfer', (id) =>
        this.client.transfer(id === undefined ? transfer : { ...transfer, id }),
      );
    };
    const before = this.usage();
    const result = await runClosedLoop({ inFlight, seconds, signal, call });
    const after = this.usage();
    this.transfers += result.items;
    const nodes = after.map(({ cpuMicros, diskBytes }, i) => ({
      cpuMicros: (cpuMicros - before[i]!.cpuMicros) / result.items,
      diskBytes: (diskBytes - before[i]!.diskBytes) / result.items,
    }));
    return { ...result, nodes };
  }

  /** Many nodes on a few cores cannot answer every call in time. Like an application, this repeats those with their ids. */
  private async untilDecided(
    name: string,
    call: (id: string | undefined) => Promise<{ id: string; result: string }>,
  ): Promise<number> {
    let id: string | undefined;
    for (let repeats = 0; repeats <= MAX_REPEATS; repeats++) {
      let ending: string;
      try {
        ({ id, result: ending } = await call(id));
        if (!REPEATED_ENDINGS.has(ending)) return expectOk(name, ending);
      } catch (error) {
        if (!(error instanceof LedgerError) || !REPEATED_ENDINGS.has(error.reason)) throw error;
        [id, ending] = [error.id ?? id, error.reason];
        await sleep(error.retryAfterMs);
      }
      this.repeated.set(ending, (this.repeated.get(ending) ?? 0) + 1);
    }
    throw new Error(`The ${name} ${id} was still not decided after ${MAX_REPEATS} repetitions.`);
  }

  /** Says how many calls had to be repeated since the cluster's start, and why. */
  get repetitions(): string {
    const counts = [...this.repeated].map(([ending, count]) => `${count.toLocaleString('en')} after ${ending}`);
    return `Repetitions among ${this.transfers.toLocaleString('en')} calls: ${counts.join(', ') || 'none'}.`;
  }

  /** The order of examples/marketplace. It pays another shop's seller only if that shop is in another partition. */
  private orderOf(n: number, shop: string, other: string): SendInput {
    const { length: count } = this.accounts;
    const seller = partitionOfKey(shop, count) === partitionOfKey(other, count) ? shop : other;
    const buyer = Math.floor(Math.random() * BUYERS_PER_SHOP);
    return {
      id: `{${shop}}:order-${n}`,
      ledger: 'USD',
      labels: { order: String(n), seller },
      amount: '49.90',
      from: [{ account: `{${shop}}:${buyer}:bonus` }, { account: `{${shop}}:${buyer}:cash` }],
      to: [
        { account: `{${seller}}:payable`, share: '85%' },
        { account: `{${shop}}:fees`, share: '12%' },
        { account: `{${shop}}:tax`, share: 'remaining' },
      ],
    };
  }

  private usage(): NodeCost[] {
    return this.cluster.nodes.map(({ pid }) => ({
      cpuMicros: existsSync('/proc') ? cpuSecondsOf(pid) * MICROS_PER_SECOND : Number.NaN,
      diskBytes: bytesWrittenBy(pid) ?? Number.NaN,
    }));
  }
}

/**
 * Returns the payer and the payee of call number `n`. Each kind of transfer is numbered separately, so that both kinds
 * are spread evenly over the partitions, whatever the share is.
 */
export function accountsOfCall(
  accounts: readonly (readonly string[])[],
  crossShare: number,
  n: number,
): [string, string] {
  const partitions = accounts.length;
  const crossedBefore = Math.floor(n * crossShare);
  const crosses = partitions > 1 && Math.floor((n + 1) * crossShare) > crossedBefore;
  const number = crosses ? crossedBefore : partitions > 1 ? n - crossedBefore : n;
  const [from, round] = [number % partitions, Math.floor(number / partitions)];
  const to = crosses ? (from + 1 + (round % (partitions - 1))) % partitions : from;
  const nameIn = (partition: number, i: number): string => accounts[partition]![i % accounts[partition]!.length]!;
  return [nameIn(from, round), nameIn(to, round + 1)];
}

/** @returns the names of the accounts in each partition that has accounts, at least two per partition */
async function openAccounts(client: LedgerClient<'return'>, shape: ClusterShape): Promise<string[][]> {
  const { accounts } = shape;
  const partitions = shape.partitions - (shape.isSpread ? 1 : 0);
  const byPartition = Array.from({ length: partitions }, (): string[] => []);
  const perPartition = Math.max(2, Math.ceil(accounts / partitions));
  for (let i = 0; byPartition.some(({ length }) => length < perPartition); i++) {
    const names = byPartition[partitionOfKey(`bench-${i}`, partitions)]!;
    if (names.length < perPartition) names.push(`bench-${i}`);
  }
  const names = byPartition.flat().flatMap((name) => (shape.hasOrders ? accountsOfShop(name) : name));
  for (let at = 0; at < names.length; at += OPEN_BATCH_SIZE) {
    // The bonus accounts stay empty, so that every order has three legs.
    const page = names
      .slice(at, at + OPEN_BATCH_SIZE)
      .map((name) => ({ name, ledger: 'USD', minBalance: name.endsWith(':bonus') ? '0' : null }));
    const refused = (await client.openAccounts(page)).find(({ result }) => result !== 'ok');
    if (refused) throw new Error(`An account could not be opened: ${refused.result}: ${refused.message}`);
  }
  return byPartition;
}

function accountsOfShop(shop: string): string[] {
  const buyers = Array.from({ length: BUYERS_PER_SHOP }, (_, buyer) => [`${buyer}:bonus`, `${buyer}:cash`]);
  return ['payable', 'fees', 'tax', ...buyers.flat()].map((name) => `{${shop}}:${name}`);
}
