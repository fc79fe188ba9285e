/** Runs the ledger's main job on three real nodes whose runs, caches and snapshots have their default sizes. */
import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { valueOf } from '../../src/bench/metrics-text';
import { type NodeProcess, PROGRAM_PATH } from '../../src/bench/node-process';
import { LedgerClient } from '../../src/client';
import { RULES_VERSIONS } from '../../src/ledger/rules-versions';
import { SingleAttempts } from '../soak/single-attempts';
import { ClusterProcess } from '../support/cluster-process';
import { SeededRandom } from '../support/seeded-random';
import { CARDS, drawOrder, type Order, OTHER_ACCOUNTS, totalsAfter } from './order-model';
import { type Action, ACTIONS, isPossible, OrderRequests } from './order-requests';
import { type Place, placesOn, PLACES } from './row-places';

export interface JobOptions {
  readonly seed: number;
  readonly orders: number;
  /** The number of requests for earlier orders. */
  readonly visits: number;
  readonly kills: number;
  /** Large metadata makes rows leave memory after fewer orders. */
  readonly metadataBytes: number;
  /** Large labels on every order do the same. */
  readonly moreLabels?: Readonly<Record<string, string>>;
  readonly database: string;
  /** 1 by default. With several, the coverage stays empty, because an order's offset does not name its partition. */
  readonly partitions?: number;
  readonly auditInterval?: string | undefined;
  /** The program of an earlier release, with which the nodes begin. Each kill upgrades one of them. */
  readonly program?: string | undefined;
  readonly onProgress: (text: string) => void;
}

/** How often each action met an order whose first row was in each place on the leader. */
export type Coverage = Record<Action, Record<Place, number>>;

interface Visit {
  readonly action: Action;
  readonly order: Order;
}

const CALLS_IN_FLIGHT = 512;
const MIN_ROUNDS = 30;
const MAX_ROUND_ORDERS = 5_000;
const TIMEOUT_MS = 180_000;
const MAX_LOG_BYTES = 16 << 20;

/** Rejects at the first wrong answer, and if a node ends by itself or misses a prefetch. */
export async function runOrders(options: JobOptions): Promise<Coverage> {
  const { database, program, partitions = 1, auditInterval } = options;
  const flags = ['--partitions', `${partitions}`, ...(auditInterval ? ['--audit-interval', auditInterval] : [])];
  const cluster = await ClusterProcess.start({ nodes: 3, database, program, flags });
  try {
    await cluster.untilSettled();
    // On a busy machine, short attempts would send every order several times.
    const timeouts = { timeoutMs: TIMEOUT_MS, attemptTimeoutMs: TIMEOUT_MS / 3 };
    const client = await LedgerClient.connect({ addresses: cluster.addresses, ...timeouts, refusals: 'return' });
    return await new OrderJob(cluster, client, options).run().finally(() => client.close());
  } catch (cause) {
    const logs = cluster.nodes.map((node) => `--- ${node.name}\n${node.log(2_000)}`);
    throw new Error([String(cause), ...logs].join('\n'), { cause });
  } finally {
    await cluster.close();
  }
}

export function gapsIn(coverage: Coverage): string[] {
  return ACTIONS.flatMap((action) =>
    PLACES.flatMap((place) => (coverage[action][place] ? [] : `${action} (${place})`)),
  );
}

class OrderJob {
  private readonly orders: Order[] = [];
  private readonly random: SeededRandom;
  private readonly requests: OrderRequests;
  private readonly coverage = Object.fromEntries(
    ACTIONS.map((action) => [action, { memory: 0, both: 0, disk: 0 }]),
  ) as Coverage;

  constructor(
    private readonly cluster: ClusterProcess,
    private readonly client: LedgerClient<'return'>,
    private readonly options: JobOptions,
  ) {
    this.random = new SeededRandom(options.seed);
    this.requests = new OrderRequests(client, Buffer.alloc(options.metadataBytes, 'receipt'), options.moreLabels);
  }

  async run(): Promise<Coverage> {
    const { orders, kills, onProgress } = this.options;
    const unlimited = { ledger: 'USD', minBalance: null };
    const spendingLimits = [{ per: 'day', amount: '1000000000' }] as const;
    await this.client.openAccounts(OTHER_ACCOUNTS.map((name) => ({ name, ...unlimited })));
    await this.client.openAccounts(CARDS.map((name) => ({ name, ...unlimited, spendingLimits })));
    const single = await SingleAttempts.open(this.client, this.cluster.addresses);
    const rounds = Math.max(MIN_ROUNDS, kills + 1, Math.ceil(orders / MAX_ROUND_ORDERS));
    for (let round = 1, killed = 0; round <= rounds; round++) {
      const leader = await this.cluster.leader();
      const isKillDue = killed < kills && round * (kills + 1) >= (killed + 1) * rounds;
      // The leader and a follower take turns.
      const victim = isKillDue ? (this.olderNodes()[0] ?? this.cluster.node((leader + (killed % 2)) % 3)) : undefined;
      killed += Number(isKillDue);
      if (victim) await this.checkNodes();
      const count = Math.round((round * orders) / rounds) - this.orders.length;
      const work = this.runRound(count, this.cluster.node(leader), victim);
      await (victim ? single.during(work) : work);
      for (const node of this.cluster.nodes) if (!node.isRunning) throw new Error(`${node.name} ended by itself.`);
      if (round % 10 === 0) onProgress(`${this.orders.length} orders`);
    }
    await this.checkBalances();
    await single.expectNoDeniedPayment();
    await this.checkNodes();
    this.checkAudit();
    const { rulesVersion } = (await this.client.status())[0]!.status!.groups[0]!;
    if (rulesVersion !== RULES_VERSIONS.length)
      throw new Error(`The cluster is still at rules version ${rulesVersion}.`);
    return this.coverage;
  }

  private olderNodes(): NodeProcess[] {
    return this.cluster.nodes.filter(({ program }) => program !== PROGRAM_PATH);
  }

  /** All random choices are made before the first request, so the seed alone decides what is sent. */
  private async runRound(count: number, leader: NodeProcess, victim: NodeProcess | undefined): Promise<void> {
    const share = this.options.visits / this.options.orders;
    const visits = this.drawVisits(Math.round(count * share));
    const tasks = Array.from({ length: count }, () => this.drawNewOrder());
    for (const { action, order } of visits)
      tasks.splice(this.random.below(tasks.length), 0, () => this.requests[action](order));
    if (victim) {
      tasks.splice(tasks.length >> 1, 0, () => this.killAndStart(victim));
      return runAll(tasks);
    }
    await leader.untilReady(TIMEOUT_MS);
    if (visits.length === 0 || (this.options.partitions ?? 1) > 1) return runAll(tasks);
    const placeBefore = await placesOn(leader);
    await runAll(tasks);
    const placeAfter = await placesOn(leader);
    for (const { action, order } of visits) {
      const place = placeBefore(order.offset);
      if (place === placeAfter(order.offset)) this.coverage[action][place] += 1;
    }
  }

  /** Most holds are captured at once, because holds leave memory only when their neighbours have ended too. */
  private drawNewOrder(): () => Promise<void> {
    const order = drawOrder(this.orders.length, this.random);
    const isCapturedAtOnce = order.status === 'pending' && this.random.chance(0.85);
    this.orders.push(order);
    return async () => {
      await this.requests.place(order);
      if (isCapturedAtOnce) await this.requests.capture(order);
    };
  }

  /** Half of the ages are uniform, and the others prefer recent orders. */
  private drawVisits(count: number): Visit[] {
    const { orders, random } = this;
    const visits = new Map<Order, Visit>();
    for (let attempt = 0; attempt < 10 * count && visits.size < Math.min(count, orders.length); attempt++) {
      const age = Math.floor(orders.length * random.next() ** (random.chance(0.5) ? 1 : 4));
      const [order, action] = [orders.at(-1 - age)!, ACTIONS[visits.size % ACTIONS.length]!];
      if (!visits.has(order) && isPossible(action, order)) visits.set(order, { action, order });
    }
    return [...visits.values()];
  }

  private async killAndStart(node: NodeProcess): Promise<void> {
    // This gives the requests of a small round time to arrive.
    await setTimeout(20);
    if (!node.isRunning) throw new Error(`${node.name} ended by itself.`);
    this.options.onProgress(`kill -9 ${node.name}`);
    await node.kill9();
    if (node.program !== PROGRAM_PATH) {
      const runs = readdirSync(node.dataDir, { recursive: true }).filter((name) => String(name).endsWith('.rows'));
      this.options.onProgress(`upgrading ${node.name}, which has ${runs.length} files of rows`);
      node.program = PROGRAM_PATH;
    }
    node.start();
  }

  /** Waits until all nodes have the same state. This also happens before each kill, which resets a node's metrics. */
  private async checkNodes(): Promise<void> {
    for (const node of this.cluster.nodes) await node.untilReady(TIMEOUT_MS);
    await this.cluster.node(0).until('the same state on all nodes', TIMEOUT_MS, async () => {
      const hashes = (await this.client.status({ stateHash: true })).map(({ status }) =>
        status?.groups.map(({ stateHash }) => stateHash).join(),
      );
      return hashes.length === 3 && hashes.every((hash) => hash && hash === hashes[0]);
    });
    for (const node of this.cluster.nodes.filter(({ program }) => program === PROGRAM_PATH)) {
      const misses = valueOf(await node.metrics(), 'ledger_prefetch_misses_total');
      if (misses !== 0) throw new Error(`${node.name} has missed ${misses} prefetches.`);
    }
  }

  /** The background audit must not have raised an alarm at any time either. */
  private checkAudit(): void {
    const words = ['--addr', this.cluster.addresses.join(), '--timeout', `${TIMEOUT_MS}ms`, 'audit'];
    const command = join(dirname(PROGRAM_PATH), 'ledger.js');
    const { status, stdout, stderr } = spawnSync(process.execPath, [command, ...words], { encoding: 'utf8' });
    if (status !== 0) throw new Error(`"ledger audit" has ended with status ${status}:\n${stdout}${stderr}`);
    this.options.onProgress(stdout.trim());
    for (const node of this.cluster.nodes) {
      const alarm = /.*the audit (has failed|ended early).*/.exec(node.log(MAX_LOG_BYTES));
      if (alarm) throw new Error(`${node.name} has logged: ${alarm[0]}`);
    }
  }

  private async checkBalances(): Promise<void> {
    const expected = totalsAfter(this.orders);
    const cents = (amount: string) => BigInt(amount.replace('.', ''));
    await this.cluster.node(0).until('the release of the expired holds', TIMEOUT_MS, async () => {
      return cents((await this.client.balance('scheme')).creditsPending) <= expected.get('scheme')!.creditsPending;
    });
    const { balances } = await this.client.balances([...expected.keys()]);
    for (const [i, [account, totals]] of [...expected].entries()) {
      for (const [field, total] of Object.entries(totals)) {
        const actual = cents(balances[i]![field as keyof typeof totals]);
        if (actual !== total)
          throw new Error(`${account} has ${actual} cents of ${field}, but the model has ${total}.`);
      }
    }
  }
}

async function runAll(tasks: readonly (() => Promise<void>)[]): Promise<void> {
  const remaining = tasks.values();
  const work = async () => {
    for (const task of remaining) await task();
  };
  await Promise.all(Array.from({ length: CALLS_IN_FLIGHT }, work));
}
