/** What history costs an application that sends a few dozen orders per second. This works only on Linux. */
import { Latencies } from '../../src/bench/load/latencies';
import { type Rounds, medianOf, runAlternating } from '../load/alternating-runs';
import { runFixedRate } from '../load/fixed-rate';
import { HttpClient } from '../load/http-calls';
import { figure } from '../orders/markdown-table';
import { type Shop } from '../orders/shop';
import { cpuSecondsOfChildren } from '../process-usage';
import { onStep, sayResult } from '../progress';
import { type Sizes, ledgerApplication, walletOf } from './requests';

const ORDERS_PER_SECOND = 50;

export const HISTORY_COST_COLUMNS = ['load', 'ms', 'the baseline, ms', 'ratio'];

export interface ShopWithHistory {
  readonly shop: Shop;
  /** The main process of the Postgres server, unless the databases are embedded. */
  readonly serverPid: number | undefined;
}

type Options = Rounds & Sizes;
/** Runs a load, and resolves to its cost in milliseconds. */
type Cost = (target: ShopWithHistory, seconds: number) => Promise<number>;

/** @param targets this version, and optionally the baseline */
export async function historyCostRows(
  targets: readonly ShopWithHistory[],
  database: string,
  options: Options,
): Promise<string[][]> {
  const compare = async (load: string, cost: Cost): Promise<string[]> => {
    const title = `${load}, ${database}`;
    onStep(title);
    const loads = targets.map((target) => (seconds: number) => cost(target, seconds));
    for (const warmUp of loads) await warmUp(options.seconds);
    const [own = [], base] = await runAlternating(loads, options);
    options.signal.throwIfAborted();
    const ratios = base?.map((ms, round) => own[round]! / ms);
    const row = [title, ...[own, base, ratios].map((values) => (values ? figure(medianOf(values), 2) : ''))];
    sayResult(row.join('; '));
    return row;
  };
  // This load comes first, because the projection collects nothing for a while after a read.
  const rows = [
    await compare(`processor time of history per order at ${ORDERS_PER_SECOND} per second`, processorTime(options)),
  ];
  for (const distance of targets[0]!.shop.cluster.nodes.keys()) {
    const node = distance === 0 ? 'the leader' : `follower ${distance}`;
    rows.push(await compare(`p50 of paying and listing the payment on ${node}`, payAndList(distance, options)));
  }
  return rows;
}

/** Counts the projection's processes, which are children of the nodes, and those of the server. */
function processorTime(options: Options): Cost {
  return async ({ shop, serverPid }, seconds) => {
    const { http, order } = ledgerApplication(shop, options);
    const parents = [serverPid, ...shop.cluster.nodes.map(({ pid }) => pid)].filter((pid) => pid !== undefined);
    const before = cpuSecondsOfChildren(parents);
    const isOver = (elapsed: number): boolean => elapsed >= seconds || options.signal.aborted;
    const { count } = await runFixedRate({ perSecond: ORDERS_PER_SECOND, call: order, isOver });
    http.disconnect();
    if (!options.signal.aborted) await shop.untilProjected();
    return (1_000 * (cpuSecondsOfChildren(parents) - before)) / count;
  };
}

/** @param distance selects the node, counting from the leader */
function payAndList(distance: number, options: Options): Cost {
  return async ({ shop }, seconds) => {
    const { cluster } = shop;
    const http = new HttpClient(
      cluster.node(((await cluster.leader()) + distance) % cluster.nodes.length).addresses.http,
    );
    const { order } = ledgerApplication(shop, options, http);
    const latencies = new Latencies();
    const endsAt = performance.now() + 1_000 * seconds;
    while (performance.now() < endsAt && !options.signal.aborted) {
      const n = shop.orders;
      const startedAt = performance.now();
      await order(n);
      const page = await http.send(
        'GET',
        `/api/v1/transfers?account=${walletOf(n, options)}&newest_first=true&page_size=20`,
      );
      latencies.record(performance.now() - startedAt);
      if (!JSON.stringify(page).includes(`"order":"${n}"`)) throw new Error(`The list lacks order ${n}.`);
    }
    http.disconnect();
    return latencies.percentile(0.5);
  };
}
