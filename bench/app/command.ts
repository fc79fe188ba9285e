/** `./scripts/bench app`: the reads, orders and events of an application, beside a small service over PostgreSQL. */
import { mkdtempSync, readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Command } from 'commander';
import { Client } from 'pg';
import { parseBaseline, parseInteger, parseNames, parseSeconds, usage } from '../arguments';
import { startServerProcess } from '../ceilings/server-process';
import { findProgram } from '../comparison/command';
import { type Rounds, median, medianRatio, runAlternating } from '../load/alternating-runs';
import { HttpClient } from '../load/http-calls';
import { type Load, type Rate } from '../load/load';
import { startNginx } from '../load/nginx';
import { figure, markdownTable } from '../orders/markdown-table';
import { BUYER_STRIDE, SELLERS, Shop } from '../orders/shop';
import { type PostgresServer, startPostgres } from '../peers/postgres';
import { onStep, sayResult } from '../progress';
import { machine, machineText } from '../report';
import { allEvents, walletEvents, webhookRate, whileWatching } from './event-loads';
import { HISTORY_COST_COLUMNS, type ShopWithHistory, historyCostRows } from './history-costs';
import { addCustomers, CUSTOMER_PAGES, customerPages, ordersWithHistory, writeHistory } from './history-loads';
import {
  ledgerMeters,
  metered,
  type Meters,
  PEER_LOADS,
  type PeerLoadName,
  peerMeters,
  PROCESSOR_COLUMNS,
  processorCells,
} from './peer-comparison';
import { RepeatedReads } from './repeated-reads';
import {
  type Application,
  type LedgerApplication,
  type Sizes,
  ledgerApplication,
  loadOf,
  peerApplication,
} from './requests';
import { singleRequestLoads } from './single-requests';

const TRANSFERS_PER_ORDER = 3;
/** V8 has optimised a server's code only after several thousand requests. */
const MAX_WARM_UP_SECONDS = 10;
const GROWTH_FACTOR = 10;
const PARTS = ['growth', 'requests', 'statements', 'events'];
/** `--baseline` always runs this part. Naming it alone in `--parts` leaves out the others. */
const BASELINE_PART = 'baseline';
/** With `--baseline`: batched orders until the history has them, and pages from a table with outdated statistics. */
const [HISTORY_ORDERS_PART, BURST_PART] = ['history-orders', 'burst'] as const;
/** These parts read the pages of a customer with subaccounts, and search after new writes. */
const [CUSTOMERS_PART, SEARCHES_PART] = ['customers', 'searches'] as const;
const SEARCH_ROUNDS = 5;
/** This part needs nginx. */
const PROXY_PART = 'proxy';
/** This part has clusters of its own, without history. */
const SINGLE_PART = 'single';
/** These parts have clusters of their own, and a table of times instead of rates. */
const COST_PARTS = ['history', 'embedded-history'];
const LOAD_NAMES = Object.keys(PEER_LOADS) as PeerLoadName[];
const PEER_TITLE = 'the service over PostgreSQL';
const GROWING_READS = [
  ["a wallet's newest 20 transfers", 'newest'],
  ["a wallet's newest 20 transactions", 'grouped'],
  ["a month of a wallet's daily balances", 'daily'],
] as const;

type AppFlags = Record<
  'nodes' | 'partitions' | 'transfers' | 'buyers' | 'watchers' | 'parts' | 'loads' | 'rounds' | 'seconds',
  string
> & { readonly baseline?: string; readonly embedded?: true; readonly warmUp?: string };
type AppOptions = Rounds &
  Sizes &
  Record<'nodes' | 'partitions' | 'watchers' | 'warmUpSeconds', number> & {
    readonly isEmbedded: boolean;
    readonly loads: readonly PeerLoadName[];
    readonly parts: readonly string[];
    readonly baselineProgram: string | undefined;
  };

export function addAppOptions(command: Command): Command {
  return command
    .description('history, orders and events of an application over HTTP, beside a small service over PostgreSQL')
    .option('--nodes <n>', 'nodes, which share one Postgres server', '3')
    .option('--embedded', 'gives each node an embedded database instead')
    .option('--partitions <n>', 'partitions of the ledger', '1')
    .option('--transfers <n>', 'transfers in the history before the first round', '1000000')
    .option('--buyers <n>', 'buyers, with two accounts each; every ninth has holds and refunds', '20000')
    .option('--watchers <n>', 'event streams, each for one wallet', '1000')
    .option(
      '--parts <list>',
      `the groups of loads to run; ${PROXY_PART} sends orders through nginx, and ${SINGLE_PART} measures new connections and followers; ${COST_PARTS.join(' and ')} measure the cost of history at a low rate; ${CUSTOMERS_PART} reads pages with subaccounts, and ${SEARCHES_PART} compares rounds of searches; ${HISTORY_ORDERS_PART} and ${BURST_PART} need --baseline`,
      PARTS.join(),
    )
    .option('--loads <list>', 'the loads of the part requests', LOAD_NAMES.join())
    .option('--baseline <folder>', 'a built checkout of another version, whose newest 20 transfers are compared too')
    .option('--warm-up <n>', `seconds per load before its rounds (default: one round, up to ${MAX_WARM_UP_SECONDS})`)
    .option('--rounds <n>', 'rounds, after the warm-up', '3')
    .option('--seconds <n>', 'seconds per load and round', '10');
}

export async function measureApp(flags: AppFlags, signal: AbortSignal): Promise<string> {
  const buyers = parseInteger('--buyers', flags.buyers, 10, 1_000_000);
  const transfers = parseInteger('--transfers', flags.transfers, TRANSFERS_PER_ORDER * buyers, 100_000_000);
  const baselineProgram = parseBaseline(flags.baseline);
  const seconds = parseSeconds('--seconds', flags.seconds);
  const options = {
    baselineProgram,
    isEmbedded: flags.embedded === true,
    loads: parseNames('--loads', flags.loads, LOAD_NAMES),
    parts: parseNames('--parts', flags.parts, [
      ...PARTS,
      PROXY_PART,
      SINGLE_PART,
      ...COST_PARTS,
      CUSTOMERS_PART,
      SEARCHES_PART,
      ...(baselineProgram ? [BASELINE_PART, HISTORY_ORDERS_PART, BURST_PART] : []),
    ]),
    buyers,
    orders: Math.ceil(transfers / TRANSFERS_PER_ORDER),
    nodes: parseInteger('--nodes', flags.nodes, 1, 9),
    partitions: parseInteger('--partitions', flags.partitions, 1, 64),
    watchers: parseInteger('--watchers', flags.watchers, 1, 1_900),
    rounds: parseInteger('--rounds', flags.rounds, 1, 100),
    seconds,
    warmUpSeconds:
      flags.warmUp === undefined ? Math.min(seconds, MAX_WARM_UP_SECONDS) : parseSeconds('--warm-up', flags.warmUp),
    signal,
  };
  const { rounds, nodes, partitions, isEmbedded } = options;
  if (isEmbedded && options.parts.includes(BURST_PART))
    throw usage(`The part ${BURST_PART} needs a Postgres server. Leave out --embedded.`);
  const table = await new AppRun(options).measure();
  const setting = `Nodes: ${nodes}; partitions: ${partitions}; ${isEmbedded ? 'embedded databases; ' : ''}${figure(buyers)} wallets; ${figure(transfers)} transfers; ${machineText(machine())}.`;
  return `${table}\n\nMedians of ${rounds} alternating rounds of ${seconds} s. ${setting}`;
}

function tenthOf({ buyers, orders }: Sizes): Sizes {
  return { buyers: Math.ceil(buyers / GROWTH_FACTOR), orders: Math.ceil(orders / GROWTH_FACTOR) };
}

class AppRun {
  private readonly cleanUps: (() => unknown)[] = [];
  private readonly rows: string[][] = [];
  private readonly processorRows: string[][] = [];

  constructor(private readonly options: AppOptions) {}

  async measure(): Promise<string> {
    const { options } = this;
    try {
      const costRows: string[][] = [];
      for (const part of COST_PARTS)
        if (options.parts.includes(part)) costRows.push(...(await this.measureHistoryCosts(part === 'history')));
      if (options.parts.includes(SINGLE_PART)) await this.measureSingleRequests();
      if (options.parts.includes(BURST_PART)) await this.measureAfterBurst();
      if (options.parts.some((part) => part !== SINGLE_PART && part !== BURST_PART && !COST_PARTS.includes(part)))
        await this.measureWithHistory();
      const tables: [string[], string[][]][] = [
        [['load', 'per second', 'compared with', 'per second', 'ratio'], this.rows],
        [PROCESSOR_COLUMNS, this.processorRows],
        [HISTORY_COST_COLUMNS, costRows],
      ];
      return tables.flatMap(([columns, rows]) => (rows.length > 0 ? [markdownTable(columns, rows)] : [])).join('\n\n');
    } finally {
      for (const cleanUp of this.cleanUps.reverse()) await cleanUp();
    }
  }

  private async measureWithHistory(): Promise<void> {
    const { options } = this;
    const { shop, firstCursor, meters } = await this.startShop(options);
    const ledger = ledgerApplication(shop, options);
    if (options.baselineProgram !== undefined) await this.measureBaseline(shop, options.baselineProgram);
    if (options.parts.includes(CUSTOMERS_PART)) await this.measureCustomers(shop);
    if (options.parts.includes(SEARCHES_PART)) await this.measureSearches(shop, ledger);
    if (options.parts.includes('statements')) await this.measureStatements(ledger);
    if (options.parts.includes('growth')) await this.measureGrowth(shop);
    if (options.parts.includes('requests')) await this.measureRequests(shop, ledger, meters);
    if (options.parts.includes(PROXY_PART)) await this.measureProxy(shop);
    if (options.parts.includes('events')) await this.measureEvents(shop, ledger, firstCursor);
  }

  private async measureSingleRequests(): Promise<void> {
    const { options } = this;
    const start = async (program?: string): Promise<Shop> => {
      const shop = await Shop.start({
        ...options,
        database: 'off',
        isSecure: false,
        ...(program !== undefined && { program }),
      });
      this.cleanUps.push(() => shop.close());
      return shop;
    };
    const baseline = options.baselineProgram === undefined ? undefined : await start(options.baselineProgram);
    const shop = await start();
    const bare = await startServerProcess(join(__dirname, '../peers/bare-replica.ts'), [shop.cluster.folder]);
    this.cleanUps.push(() => bare.stop());
    for (const comparison of await singleRequestLoads(shop, baseline, bare.address, options))
      await this.compare(...comparison);
    for (const cleanUp of this.cleanUps.splice(0).reverse()) await cleanUp();
  }

  private async measureHistoryCosts(hasServer: boolean): Promise<string[][]> {
    const { options } = this;
    const targets: ShopWithHistory[] = [];
    for (const version of [{}, ...(options.baselineProgram ? [{ program: options.baselineProgram }] : [])]) {
      const server = hasServer ? await this.startDatabase([]) : undefined;
      const shop = await Shop.start({ ...options, ...version, database: server?.url ?? 'embedded', isSecure: false });
      this.cleanUps.push(() => shop.close());
      targets.push({ shop, serverPid: server?.pid });
    }
    const rows = await historyCostRows(targets, hasServer ? 'one server' : 'embedded', options);
    for (const cleanUp of this.cleanUps.splice(0).reverse()) await cleanUp();
    return rows;
  }

  private async measureBaseline(shop: Shop, program: string): Promise<void> {
    const { options } = this;
    const earlierCleanUps = this.cleanUps.length;
    const shops = [shop, (await this.startShop(options, program)).shop];
    await this.compare('newest 20 transfers, 16 connections', 'the baseline', this.newestPagesOf(shops));
    if (options.parts.includes(HISTORY_ORDERS_PART)) {
      const loads = shops.map((one) => ordersWithHistory(one, options.signal));
      await this.compare('batched orders, until the history has them', 'the baseline', loads);
    }
    for (const cleanUp of this.cleanUps.splice(earlierCleanUps).reverse()) await cleanUp();
  }

  private newestPagesOf(shops: readonly Shop[]): Load[] {
    return shops.map((shop) => loadOf(ledgerApplication(shop, this.options), 'newest', 16, this.options.signal));
  }

  /** Postgres has analyzed the tables before the first order, as autovacuum does if it happens to run then. */
  private async measureAfterBurst(): Promise<void> {
    const shops: Shop[] = [];
    for (const program of [undefined, this.options.baselineProgram])
      shops.push((await this.startShop(this.options, program, true)).shop);
    await this.compare('newest 20 transfers with outdated statistics', 'the baseline', this.newestPagesOf(shops));
    for (const cleanUp of this.cleanUps.splice(0).reverse()) await cleanUp();
  }

  private async measureCustomers(shop: Shop): Promise<void> {
    const { signal } = this.options;
    for (const page of CUSTOMER_PAGES) {
      const loads = [true, false].map((subaccounts) => customerPages(shop, page, subaccounts, signal));
      await this.compare(`${page[0]} of a customer with 10 accounts`, 'one account', loads);
    }
    const earlierCleanUps = this.cleanUps.length;
    const shops = [shop, (await this.startShop(tenthOf(this.options))).shop];
    const [page] = CUSTOMER_PAGES;
    const loads = shops.map((one) => customerPages(one, page, true, signal));
    await this.compare(`${page[0]} of that customer`, 'a tenth of the unrelated history', loads);
    for (const cleanUp of this.cleanUps.splice(earlierCleanUps).reverse()) await cleanUp();
  }

  /** Each round follows a different number of new orders, so it finds the label index in another state. */
  private async measureSearches(shop: Shop, ledger: Application): Promise<void> {
    const { seconds, signal } = this.options;
    const [orders, searches] = [ordersWithHistory(shop, signal), loadOf(ledger, 'search', 16, signal)];
    onStep('searches after new writes');
    await searches(Math.min(2 * seconds, MAX_WARM_UP_SECONDS));
    const rates: Rate[] = [];
    for (let round = 1; round <= SEARCH_ROUNDS; round++) {
      await orders(0.3 * round);
      rates.push(await searches(seconds));
    }
    signal.throwIfAborted();
    rates.sort((a, b) => a.perSecond - b.perSecond);
    const title = `slowest of ${SEARCH_ROUNDS} rounds of searches, each after new writes`;
    this.addRow(title, rates.slice(0, 1), 'the fastest', rates.slice(-1));
  }

  private async measureStatements(ledger: LedgerApplication): Promise<void> {
    const loads = (['grouped', 'newest'] as const).map((kind) => loadOf(ledger, kind, 16, this.options.signal));
    await this.compare('newest 20 transactions, 16 connections', 'newest 20 transfers', loads);
  }

  /** The smaller ledger has a tenth of the buyers and orders, so a wallet has as many orders in both. */
  private async measureGrowth(shop: Shop): Promise<void> {
    const { signal } = this.options;
    const sizes = tenthOf(this.options);
    const earlierCleanUps = this.cleanUps.length;
    const shops = [shop, (await this.startShop(sizes)).shop];
    const base = 'a tenth of the unrelated history';
    for (const [title, kind] of GROWING_READS) {
      await this.compare(
        title,
        base,
        shops.map((one) => loadOf(ledgerApplication(one, sizes), kind, 16, signal)),
      );
    }
    const events = shops.map((one) => walletEvents(one, sizes, signal));
    await this.compare('all events of a wallet', base, events);
    for (const cleanUp of this.cleanUps.splice(earlierCleanUps).reverse()) await cleanUp();
  }

  /** The peer has no `ETag`, so it answers a repeated read like any other. */
  private async measureRequests(shop: Shop, ledger: LedgerApplication, meters: Meters): Promise<void> {
    const { options } = this;
    const service = await this.startPeer();
    const peer = peerApplication(service.address, options);
    for (const name of LOAD_NAMES.filter((one) => options.loads.includes(one))) {
      const [load, kind, connections] = PEER_LOADS[name];
      const title = `${load}, ${connections} in flight`;
      const repeated = name === 'repeat' ? new RepeatedReads(ledger, options) : undefined;
      await repeated?.readEachWalletOnce(options.signal);
      const own: Application = repeated ? { ...ledger, newest: repeated.read } : ledger;
      const [rates, base] = await this.runRounds(title, [
        metered(loadOf(own, kind, connections, options.signal), meters),
        metered(loadOf(peer, kind, connections, options.signal), service.meters),
      ]);
      await repeated?.checkThatAnOrderShows(shop);
      const share = repeated ? `, ${figure(repeated.percentNotModified)} % with status 304` : '';
      this.addRow(title + share, rates, PEER_TITLE, base);
      this.processorRows.push([title, ...processorCells(rates), ...processorCells(base)]);
    }
  }

  /** Both systems get the manual's configuration. */
  private async measureProxy(shop: Shop): Promise<void> {
    const { options } = this;
    const startProxy = async (edit?: (text: string) => string): Promise<string> => {
      const nginx = await startNginx(shop.cluster.nodes, shop.cluster.folder, edit);
      this.cleanUps.push(() => nginx.stop());
      return `127.0.0.1:${nginx.httpPort}`;
    };
    const { address: peer } = await this.startPeer();
    const loads = [
      ledgerApplication(shop, options, new HttpClient(await startProxy())),
      peerApplication(await startProxy((text) => text.replace(/127\.0\.0\.1:80\d0/g, peer)), options),
    ].map((application: Application) => loadOf(application, 'order', 64, options.signal));
    await this.compare('orders through nginx, 64 in flight', PEER_TITLE, loads);
  }

  private async measureEvents(shop: Shop, ledger: Application, firstCursor: string): Promise<void> {
    const { watchers, rounds, seconds, signal } = this.options;
    const orders = loadOf(ledger, 'order', 64, signal);
    await this.compare(`orders with ${figure(watchers)} watched accounts`, 'none', [
      whileWatching(shop, watchers, orders),
      orders,
    ]);
    const highest = await this.compare('one reader of all events', 'orders through the client', [
      allEvents(shop, firstCursor, signal),
      ordersWithHistory(shop, signal),
    ]);
    onStep('a webhook');
    const delivered = await webhookRate(shop, highest / 2, rounds * seconds, signal);
    this.addRow('webhook to a receiver that takes 50 ms', [delivered], 'orders at half of that rate', [
      { perSecond: highest / 2 },
    ]);
  }

  /** Adds a row for two loads, and resolves to the rate of the second. */
  private async compare(title: string, baseTitle: string, loads: readonly Load[]): Promise<number> {
    const [rates, base] = await this.runRounds(title, loads);
    this.addRow(title, rates, baseTitle, base);
    return median(base, 'perSecond');
  }

  /** Warms two loads up, and resolves to the rounds of each. */
  private async runRounds<Result>(
    title: string,
    loads: readonly ((seconds: number) => Promise<Result>)[],
  ): Promise<[Result[], Result[]]> {
    onStep(title);
    for (const load of loads) await load(this.options.warmUpSeconds);
    const [own = [], base = []] = await runAlternating(loads, this.options);
    this.options.signal.throwIfAborted();
    return [own, base];
  }

  private addRow(title: string, rates: readonly Rate[], baseTitle: string, base: readonly Rate[]): void {
    const [own, other] = [figure(median(rates, 'perSecond')), figure(median(base, 'perSecond'))];
    const ratio = figure(medianRatio(rates, base), 2);
    this.rows.push([title, own, baseTitle, other, ratio]);
    sayResult(`${title}: ${own} against ${other} per second, ratio ${ratio}`);
  }

  private async startDatabase(statements: readonly string[]): Promise<PostgresServer> {
    const folder = mkdtempSync(join(tmpdir(), 'ledger-app-'));
    this.cleanUps.push(() => rm(folder, { recursive: true, force: true, maxRetries: 3 }));
    const server = await startPostgres(
      { folder, command: findProgram('postgres'), signal: this.options.signal },
      statements,
    );
    this.cleanUps.push(() => server.close());
    return server;
  }

  private async startPeer(): Promise<{ address: string; meters: Meters }> {
    const { buyers, orders } = this.options;
    onStep("writing the peer's history");
    const { url, pid } = await this.startDatabase([
      readFileSync(join(__dirname, '../peers/postgres-order.sql'), 'utf8').replaceAll(':buyers', String(buyers)),
      // These are the rows that `place_order` would insert, which takes several times as long.
      `insert into transactions (id, labels)
         select 'order-' || k, jsonb_build_object('order', k::text, 'seller', (k % ${SELLERS})::text) from generate_series(1, ${orders}) k`,
      `insert into transfers (transaction, debit, credit, amount)
         select k, buyer.id, leg.credit, leg.amount from generate_series(1, ${orders}::bigint) k
           join accounts buyer on buyer.name = 'customers:' || k * ${BUYER_STRIDE} % ${buyers} || ':cash'
           join accounts seller on seller.name = 'sellers:' || k % ${SELLERS} || ':payable',
           lateral (values (seller.id, 42.41), (1, 5.98), (2, 1.51)) leg (credit, amount) order by k`,
      `select setval('orders', ${orders})`,
      'vacuum analyze',
    ]);
    const service = await startServerProcess(join(__dirname, '../peers/postgres-service.ts'), [url]);
    this.cleanUps.push(() => service.stop());
    return { address: service.address, meters: peerMeters(service.pid, pid) };
  }

  private async startShop(
    { buyers, orders }: Sizes,
    program?: string,
    hasOldStatistics = false,
  ): Promise<{ shop: Shop; firstCursor: string; meters: Meters }> {
    const { signal, isEmbedded } = this.options;
    onStep(`writing ${figure(orders)} orders to a ledger`);
    const setUp = hasOldStatistics ? ['alter system set autovacuum = off', 'select pg_reload_conf()'] : [];
    const server = isEmbedded ? undefined : await this.startDatabase(setUp);
    const analyze = async (): Promise<void> => {
      if (!server) return;
      const client = new Client(server.url);
      await client.connect();
      await client.query('vacuum analyze').finally(() => client.end());
    };
    const shop = await Shop.start({
      ...this.options,
      buyers,
      database: server?.url ?? 'embedded',
      ...(program !== undefined && { program }),
      isSecure: false,
      flags: ['--webhook-allow', '127.0.0.1'],
    });
    this.cleanUps.push(() => shop.close());
    if (hasOldStatistics) await analyze();
    if (this.options.parts.includes(CUSTOMERS_PART)) await addCustomers(shop);
    const { nextCursor: firstCursor } = await shop.client.events.list({ after: 'latest' });
    await writeHistory(shop, { buyers, orders }, signal);
    signal.throwIfAborted();
    await shop.untilProjected();
    // The peer's tables were vacuumed too.
    if (!hasOldStatistics) await analyze();
    const nodes = shop.cluster.nodes.map(({ pid }) => pid!);
    return { shop, firstCursor, meters: ledgerMeters(nodes, server?.pid) };
  }
}
