/** Measures how the costs of one node change as its history of orders grows. This works only on Linux. */
import { readdirSync, statSync } from 'node:fs';
import { join, sep } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { runClosedLoop } from '../../src/bench/load/closed-loop';
import { valueOf } from '../../src/bench/metrics-text';
import { type NodeProcess } from '../../src/bench/node-process';
import { medianOf } from '../load/alternating-runs';
import { memoryOf } from '../process-memory';
import { cpuSecondsOf } from '../process-usage';
import { onStep, sayResult } from '../progress';
import { figure, markdownTable } from './markdown-table';
import { Shop, type ShopOptions } from './shop';

const MIB = 2 ** 20;
const SAMPLE_INTERVAL_MS = 500;
const ROUNDS = 5;
const KILLS = 3;
const ORDERS_PER_STEP = 500_000;
const LOG_BYTES = 64 * MIB;
/** The node is killed at this share of the distance between two snapshots, when it has nearly the most to replay. */
const KILL_AT = 0.9;

export interface GrowthOptions extends Pick<ShopOptions, 'partitions' | 'buyers'> {
  /** Numbers of orders, in ascending order. */
  readonly sizes: readonly number[];
  readonly inFlight: number;
  readonly signal: AbortSignal;
}

/** The title of each figure, and its number of decimals. */
const FIGURES = {
  memory: ['resident memory, median, MiB', 0],
  peakMemory: ['resident memory, peak, MiB', 0],
  snapshot: ['largest snapshot, MiB', 1],
  restart: ['worst restart after `kill -9`, s', 1],
  replayed: ['orders between the last snapshot and that kill', 0],
  perSecond: ['orders/s', 0],
  cpu: ["node's processor time per order, µs", 0],
  disk: ['disk per order, bytes', 0],
  log: ['of which log, bytes', 0],
} as const;
type Stage = Record<keyof typeof FIGURES | 'orders', number>;
type Round = Pick<Stage, 'perSecond' | 'memory' | 'cpu'>;
type Restart = Pick<Stage, 'restart' | 'replayed' | 'disk' | 'log'>;

/**
 * Resolves to the table. Each size has its own node, and the nodes take turns to place their last orders, because a
 * machine's speed changes while the history grows.
 */
export async function measureGrowth(options: GrowthOptions): Promise<string> {
  const ordersPerRound = Math.ceil(options.sizes[0]! / 2 / ROUNDS);
  const nodes: GrowingNode[] = [];
  try {
    for (const size of options.sizes) {
      const node = new GrowingNode(
        await Shop.start({ ...options, nodes: 1, database: 'off', isSecure: false }),
        options,
      );
      nodes.push(node);
      await node.growTo(size - ROUNDS * ordersPerRound);
    }
    for (let round = 1; round <= ROUNDS; round++) {
      onStep(`round ${round} of ${ROUNDS}`);
      for (const node of round % 2 === 0 ? nodes.toReversed() : nodes) await node.measureRound(ordersPerRound);
    }
    const stages: Stage[] = [];
    for (const node of nodes) {
      if (stages.length > 0) sayResult(growthText(stages));
      stages.push(await node.finish());
    }
    return growthText(stages);
  } finally {
    for (const { shop } of nodes) await shop.close();
  }
}

class GrowingNode {
  private readonly node: NodeProcess;
  private snapshotIndex = 0;
  /** The number of orders at the time when each snapshot was seen to be complete. */
  private readonly snapshotsAt: number[] = [];
  private readonly rounds: Round[] = [];

  constructor(
    readonly shop: Shop,
    private readonly options: GrowthOptions,
  ) {
    this.node = shop.cluster.node(0);
  }

  async growTo(size: number): Promise<void> {
    while (this.shop.orders < size) {
      const next = Math.min(size, this.shop.orders + ORDERS_PER_STEP);
      onStep(`growing to ${figure(next)} orders, from ${figure(memoryOf(this.node.pid).now)} MiB`);
      await this.loadUntil(() => this.shop.orders >= next);
    }
  }

  async measureRound(orders: number): Promise<void> {
    const { shop, node } = this;
    const [first, cpuBefore] = [shop.orders, cpuSecondsOf(node.pid)];
    const load = await this.loadUntil(() => shop.orders >= first + orders);
    this.rounds.push({ ...load, cpu: (1e6 * (cpuSecondsOf(node.pid) - cpuBefore)) / (shop.orders - first) });
    sayResult(`${figure(shop.orders)} orders: ${figure(load.perSecond)}/s, ${figure(load.memory)} MiB`);
  }

  async finish(): Promise<Stage> {
    const median = (key: keyof Round): number => medianOf(this.rounds.map((round) => round[key]));
    return {
      orders: this.shop.orders,
      perSecond: median('perSecond'),
      memory: median('memory'),
      cpu: median('cpu'),
      peakMemory: memoryOf(this.node.pid).peak,
      ...(await this.worstRestart()),
      snapshot: (await this.largestSnapshot()) / MIB,
    };
  }

  private async worstRestart(): Promise<Restart> {
    const restarts: Restart[] = [];
    // A history without a snapshot is replayed as a whole, so its restarts are all alike.
    const kills = this.snapshotsAt.length > 0 ? KILLS : 1;
    for (let i = 0; i < kills; i++) restarts.push(await this.killBeforeSnapshot());
    return restarts.reduce((worst, one) => (one.restart > worst.restart ? one : worst));
  }

  private async loadUntil(isDone: () => boolean): Promise<Pick<Stage, 'perSecond' | 'memory'>> {
    const { inFlight, signal } = this.options;
    const [done, memory] = [new AbortController(), new Array<number>()];
    const call = (): Promise<number> => {
      const order = this.shop.orderWithFollowUps(inFlight);
      if (isDone() || signal.aborted) done.abort();
      return order;
    };
    const sample = async (): Promise<void> => {
      do {
        await pause(SAMPLE_INTERVAL_MS);
        memory.push(memoryOf(this.node.pid).now);
        await this.noteSnapshot();
      } while (!done.signal.aborted);
    };
    const load = runClosedLoop({ inFlight, seconds: Infinity, signal: done.signal, call }).finally(() => done.abort());
    const [{ perSecond }] = await Promise.all([load, sample()]);
    signal.throwIfAborted();
    return { perSecond, memory: medianOf(memory) };
  }

  private async noteSnapshot(): Promise<void> {
    const index = valueOf(await this.node.metrics(), 'ledger_raft_snapshot_index');
    if (index !== this.snapshotIndex) this.snapshotsAt.push(this.shop.orders);
    this.snapshotIndex = index;
  }

  private async killBeforeSnapshot(): Promise<Restart> {
    const { shop, node, snapshotsAt } = this;
    const sinceSnapshot = (): number => shop.orders - (snapshotsAt.at(-1) ?? 0);
    const distance = (): number => (snapshotsAt.at(-1) ?? 0) - (snapshotsAt.at(-2) ?? 0);
    const earlierSnapshots = snapshotsAt.length;
    if (earlierSnapshots > 0)
      await this.loadUntil(() => snapshotsAt.length > earlierSnapshots && sinceSnapshot() >= KILL_AT * distance());
    await node.kill9();
    const [disk, log] = ['', `${sep}log${sep}`].map((part) => bytesOnDisk(node.dataDir, part) / shop.orders);
    onStep('restarting');
    const startedAt = performance.now();
    await shop.cluster.restart(0);
    return { restart: (performance.now() - startedAt) / 1_000, replayed: sinceSnapshot(), disk: disk!, log: log! };
  }

  /** Takes one more snapshot, and resolves to the bytes of the largest. */
  private async largestSnapshot(): Promise<number> {
    await this.shop.client.balance('bank');
    await this.shop.client.takeSnapshot();
    await this.noteSnapshot();
    const lines = this.node
      .log(LOG_BYTES)
      .split('\n')
      .filter((line) => line.includes('"took a snapshot"'));
    return Math.max(...lines.map((line) => (JSON.parse(line) as { bytes: number }).bytes));
  }
}

/** Sums the files whose paths contain `part`. A file with several hard links counts once. */
function bytesOnDisk(folder: string, part: string): number {
  const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((path) => path.includes(part));
  const blocks = new Map(paths.map((path) => statSync(join(folder, path))).map((stats) => [stats.ino, stats.blocks]));
  return 512 * [...blocks.values()].reduce((sum, count) => sum + count, 0);
}

function growthText(stages: readonly Stage[]): string {
  const [first, last] = [stages[0]!, stages.at(-1)!];
  const rows = (Object.keys(FIGURES) as (keyof typeof FIGURES)[]).map((key) => {
    const [title, digits] = FIGURES[key];
    return [title, ...stages.map((stage) => figure(stage[key], digits)), figure(last[key] / first[key], 2)];
  });
  const table = markdownTable(['one node', ...stages.map(({ orders }) => `${figure(orders)} orders`), 'ratio'], rows);
  if (first === last) return table;
  const perOrder = ((last.memory - first.memory) * MIB) / (last.orders - first.orders);
  return `${table}\n\nResident memory grew by ${figure(perOrder)} bytes per order.`;
}
