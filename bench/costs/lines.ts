/** The loads of `./scripts/bench costs`. Each starts a cluster of its own for each version. */
import { ClusterProcess } from '../../src/bench/cluster-process';
import { runClosedLoop } from '../../src/bench/load/closed-loop';
import { runStep } from '../../src/bench/load/suite';
import { Workload } from '../../src/bench/load/workload';
import { type LedgerClient, partitionOfKey } from '../../src/client';
import { ledgerApplication, loadOf as httpLoadOf } from '../app/requests';
import { expectOk } from '../load/client-calls';
import { Shop } from '../orders/shop';
import { prepareOwners, SEND_TITLES, type SendKind } from './grant-sends';

export interface LineOptions {
  readonly nodes: number;
  /** The `ledger-node` program of another version. */
  readonly program?: string;
  readonly signal: AbortSignal;
}

export interface CostedLoad {
  readonly title: string;
  /** Runs before each round, and is not measured. */
  readonly prepare?: (seconds: number) => Promise<unknown>;
  readonly run: (seconds: number) => Promise<{ readonly items: number }>;
}

export interface StartedLine {
  readonly cluster: ClusterProcess;
  /** Each later load is also compared with the first. */
  readonly loads: readonly CostedLoad[];
  close(): Promise<void>;
}

const BUYERS = 2_000;
const IN_FLIGHT = 256;
/** This many orders fill more than two rounds of the coordinator, so a full one is always waiting. */
const FULL_ROUNDS_IN_FLIGHT = 512;
const HTTP_CALLERS = 64;
const WALLETS = 10_000;
const PARTITIONS = 4;
const TIMEOUT_MS = 120_000;
const ROWS_STEP = 'packed-8';

export const COST_LINES = {
  orders: (options) => withShop(options, (shop) => ({ title: 'an order', run: loopOf(options, () => shop.order()) })),
  'http-orders': (options) => withShop(options, (shop) => httpOrders(shop, options, 'an order over HTTP')),
  'history-orders': (options) =>
    withShop(
      options,
      (shop) => ({
        title: 'an order with history',
        run: (seconds) => loopOf(options, () => shop.order())(seconds).finally(() => shop.untilProjected()),
      }),
      { database: 'embedded' },
    ),
  'history-http-orders': (options) =>
    withShop(options, (shop) => httpOrders(shop, options, 'an order over HTTP with history'), { database: 'embedded' }),
  'crossing-orders': (options) =>
    withShop(
      options,
      (shop) => ({
        title: `an order that crosses ${PARTITIONS} partitions, in full rounds`,
        run: loopOf(options, () => shop.order(), FULL_ROUNDS_IN_FLIGHT),
      }),
      { partitions: PARTITIONS },
    ),
  refunds: (options) =>
    withOldOrders(options, 'a partial refund of an order', async (client, order, n) => {
      const { result } = await client.reverseTransaction(order, { id: `refund-${n}`, amount: '1.00' });
      return expectOk('refund', result);
    }),
  lookups: (options) =>
    withOldOrders(options, 'a lookup of an order', async (client, order) =>
      expectOk('order', (await client.getTransaction(order)).result),
    ),
  grants: (options) => withOwners(options, ['named', 'listed']),
  'expired-grants': (options) => withOwners(options, ['listed', 'aged']),
  rows: (options) =>
    withWallets(options, 1, (workload) =>
      Promise.resolve([{ title: 'a packed row', run: (seconds) => runStep(workload, ROWS_STEP, seconds) }]),
    ),
  'locked-rows': (options) => withWallets(options, PARTITIONS, (workload) => rowsBesideLocks(workload, options)),
} satisfies Record<string, (options: LineOptions) => Promise<StartedLine>>;

export type CostLine = keyof typeof COST_LINES;

function loopOf({ signal }: LineOptions, call: () => Promise<number>, inFlight = IN_FLIGHT): CostedLoad['run'] {
  return (seconds) => runClosedLoop({ inFlight, seconds, signal, call });
}

function httpOrders(shop: Shop, { signal }: LineOptions, title: string): CostedLoad {
  return {
    title,
    run: httpLoadOf(ledgerApplication(shop, { buyers: BUYERS, orders: 0 }), 'order', HTTP_CALLERS, signal),
  };
}

async function withShop(
  options: LineOptions,
  loadOf: (shop: Shop) => CostedLoad,
  { partitions = 1, database = 'off' } = {},
): Promise<StartedLine> {
  const shop = await Shop.start({ ...options, partitions, buyers: BUYERS, database, isSecure: false });
  return { cluster: shop.cluster, loads: [loadOf(shop)], close: () => shop.close() };
}

/** Makes calls that refer to earlier orders, each to the next one. */
function withOldOrders(
  options: LineOptions,
  title: string,
  call: (client: LedgerClient, order: string, n: number) => Promise<number>,
): Promise<StartedLine> {
  let calls = 0;
  return withShop(options, (shop) => ({
    title,
    prepare: (seconds) => loopOf(options, () => shop.order())(seconds / 2),
    run: loopOf(options, () => call(shop.client, `order-${calls % shop.orders}`, calls++)),
  }));
}

/** Each kind of send has owners of its own in one cluster. */
async function withOwners(options: LineOptions, kinds: readonly SendKind[]): Promise<StartedLine> {
  const shop = await Shop.start({ ...options, partitions: 1, buyers: 0, database: 'off', isSecure: false });
  try {
    const loads: CostedLoad[] = [];
    for (const kind of kinds)
      loads.push({ title: SEND_TITLES[kind], run: loopOf(options, await prepareOwners(shop.client, kind)) });
    return { cluster: shop.cluster, loads, close: () => shop.close() };
  } catch (error) {
    await shop.close();
    throw error;
  }
}

async function withWallets(
  { signal, ...shape }: LineOptions,
  partitions: number,
  loadsOf: (workload: Workload) => Promise<CostedLoad[]>,
): Promise<StartedLine> {
  // Nodes that share a few cores answer each other late, which must not cause elections.
  const flags = ['--partitions', String(partitions), ...(shape.nodes > 1 ? ['--election-timeout', '5s-10s'] : [])];
  const cluster = await ClusterProcess.start({ ...shape, flags });
  let workload: Workload | undefined;
  const close = async (): Promise<void> => {
    await workload?.close();
    await cluster.close();
  };
  try {
    const { addresses } = cluster;
    workload = await Workload.prepare({
      addresses,
      accounts: WALLETS,
      hasLocalRows: true,
      timeoutMs: TIMEOUT_MS,
      signal,
    });
    return { cluster, loads: await loadsOf(workload), close };
  } catch (error) {
    await close();
    throw error;
  }
}

/** The caller's sends lock one account in each partition, which no row uses. */
async function rowsBesideLocks(workload: Workload, options: LineOptions): Promise<CostedLoad[]> {
  const { client } = workload;
  const names = Array.from({ length: PARTITIONS }, (_, partition) => nameIn(partition));
  for (const { result } of await client.openAccounts(names.map((name) => ({ name, ledger: 'USD', minBalance: null }))))
    expectOk('account', result);
  const [from, ...to] = names.map((account) => ({ account, share: `1/${PARTITIONS - 1}` }));
  const send = async (): Promise<number> =>
    expectOk('send', (await client.send({ amount: '3.00', from: [{ account: from!.account }], to })).result);
  const rows: CostedLoad['run'] = (seconds) => runStep(workload, ROWS_STEP, seconds);
  const both: CostedLoad['run'] = async (seconds) =>
    (await Promise.all([rows(seconds), loopOf(options, send, 1)(seconds)]))[0];
  return [
    { title: `a local packed row with ${PARTITIONS} partitions`, run: rows },
    { title: 'the same beside one caller of the coordinator', run: both },
  ];
}

function nameIn(partition: number): string {
  for (let i = 0; ; i++) if (partitionOfKey(`locked-${i}`, PARTITIONS) === partition) return `locked-${i}`;
}
