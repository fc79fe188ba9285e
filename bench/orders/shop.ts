/** A cluster that takes the order of examples/marketplace: a send with a text id, two labels, two sources and three shares. */
import { setTimeout as pause } from 'node:timers/promises';
import { ClusterProcess } from '../../src/bench/cluster-process';
import { valueOf } from '../../src/bench/metrics-text';
import { LedgerClient, type SendInput } from '../../src/client';

/** postgres-order.sql has the same number. */
export const SELLERS = 1_000;
export const TIMEOUT_MS = 1_800_000;
const LEDGER = 'EUR';
const ITEMS_PER_CALL = 5_000;
/** A prime that spreads consecutive orders over the buyers. */
export const BUYER_STRIDE = 7_919;
/** An election would spoil a round, and the load can keep a node from the processor for seconds. */
const ELECTION_FLAGS = ['--election-timeout', '5s-10s'];
/** The caller has no permission on `*`, so the node has to check every account of an order. */
const POLICY = [
  'p, root, *, admin',
  `p, root, debit/${LEDGER}/customers:*, transfer`,
  `p, root, account/${LEDGER}/customers:*, read`,
  ...['sellers:*', 'income:fees', 'tax:payable'].map((name) => `p, root, credit/${LEDGER}/${name}, transfer`),
].join('\n');
/** No run reaches this limit. */
const LIMITED_BUYERS = {
  pattern: 'customers:*:*',
  type: 'liability',
  spendingLimits: [{ amount: '10000000', count: 1_000_000, per: 'day', timeZone: 'Europe/Berlin' }],
} as const;

export interface ShopOptions {
  readonly nodes: number;
  readonly partitions: number;
  readonly buyers: number;
  /** `off`, `embedded`, or the URL of a database that the nodes share. */
  readonly database: string;
  /** Whether to use TLS and a policy. */
  readonly isSecure: boolean;
  /** Whether the chart gives the buyers a daily spending limit. */
  readonly isLimited?: boolean;
  /** Whether the nodes keep the default election timeout. */
  readonly mayElect?: boolean;
  /** Replaces the `ledger-node` program. */
  readonly program?: string;
  /** Replaces the client, so that another version is measured as a whole. */
  readonly clientClass?: typeof LedgerClient;
  /** Further flags for every node. */
  readonly flags?: readonly string[];
}

/** Returns order number `n`. */
export function orderOf(n: number, buyers: number): SendInput {
  const [buyer, seller] = [(n * BUYER_STRIDE) % buyers, n % SELLERS];
  return {
    id: `order-${n}`,
    ledger: LEDGER,
    labels: { order: String(n), seller: String(seller) },
    amount: '49.90',
    from: [{ account: `customers:${buyer}:bonus` }, { account: `customers:${buyer}:cash` }],
    to: [
      { account: `sellers:${seller}:payable`, share: '85%' },
      { account: 'income:fees', share: '12%' },
      { account: 'tax:payable', share: 'remaining' },
    ],
  };
}

export class Shop {
  /** The number of orders that have been started. */
  orders = 0;
  private newestAcknowledged = 0;

  private constructor(
    readonly cluster: ClusterProcess,
    readonly client: LedgerClient,
    readonly options: ShopOptions,
  ) {}

  static async start(options: ShopOptions): Promise<Shop> {
    const { nodes, partitions, database, isSecure } = options;
    const flags = [
      '--partitions',
      String(partitions),
      ...(nodes > 1 && !options.mayElect ? ELECTION_FLAGS : []),
      ...(options.flags ?? []),
    ];
    const cluster = await ClusterProcess.start({
      nodes,
      database,
      flags,
      tls: isSecure,
      startTimeoutMs: TIMEOUT_MS,
      ...(options.program !== undefined && { program: options.program }),
    });
    let shop: Shop | undefined;
    try {
      const client = await (options.clientClass ?? LedgerClient).connect({
        addresses: cluster.addresses,
        ...cluster.credentials,
        timeoutMs: 120_000,
      });
      shop = new Shop(cluster, client, options);
      await shop.openAccounts();
      if (options.isLimited) await client.accounting.setChart(LEDGER, { accounts: [LIMITED_BUYERS] });
      if (isSecure) await client.setAccessPolicy(POLICY);
      await shop.untilProjected();
      return shop;
    } catch (error) {
      await (shop ?? cluster).close();
      throw error;
    }
  }

  /** Places the next order, and resolves to 1, the number of orders. */
  async order(pending = false): Promise<number> {
    const n = this.orders++;
    expectOk(await this.client.send({ ...orderOf(n, this.options.buyers), pending }));
    this.newestAcknowledged = Math.max(this.newestAcknowledged, n);
    return 1;
  }

  /**
   * Like `order`, but a fifth of the orders are held and captured. With every twentieth order, one from the middle of
   * the history is refunded or relabelled.
   * @param inFlight the number of callers, whose orders may not exist yet
   */
  async orderWithFollowUps(inFlight: number): Promise<number> {
    const { client, orders: n } = this;
    const isHeld = n % 5 === 1;
    await this.order(isHeld);
    if (isHeld) expectOk(await client.postTransaction(`order-${n}`, { id: `capture-${n}` }));
    if (n % 20 !== 0 || n < 20 * inFlight) return 1;
    const old = `order-${n / 2}`;
    if (n % 40 === 0) expectOk(await client.reverseTransaction(old, { id: `refund-${n}` }));
    else await client.labelTransfer((await client.getTransaction(old)).transfers[0]!.id, { invoice: String(n) });
    return 1;
  }

  /** Searches for the newest order by its label. This uses HTTP, because the client would hide a refusal by retrying. */
  async findsNewestOrder(node: number): Promise<boolean> {
    const url = `http://${this.cluster.node(node).addresses.http}/api/v1/transfers?label=order=${this.newestAcknowledged}`;
    const response = await fetch(url);
    const text = await response.text();
    if (response.status === 429 || response.status > 500) return false;
    if (response.ok && (JSON.parse(text) as { transfers: unknown[] }).transfers.length > 0) return true;
    throw new Error(`${url} should have found an order, but answered ${response.status}: ${text}`);
  }

  async untilProjected(): Promise<void> {
    const [{ database }, { nodes }] = [this.options, this.cluster];
    if (database === 'off') return;
    await this.cluster.node(0).until('the projection to catch up', TIMEOUT_MS, async () => {
      const lags = await Promise.all(
        nodes.map(async (node) => valueOf(await node.metrics(), 'ledger_projection_lag_records')),
      );
      // One node writes a shared database, and the others learn its position up to a second later.
      if (database === 'embedded' ? lags.every((lag) => lag === 0) : lags.includes(0)) return true;
      // Frequent scrapes would take processor time from the projection.
      return pause(200, false);
    });
  }

  async close(): Promise<void> {
    await this.client.close();
    await this.cluster.close();
  }

  /** The bonus accounts stay empty, so that every order has three legs. */
  private async openAccounts(): Promise<void> {
    const { client, options } = this;
    const open = async (names: readonly string[]): Promise<void> =>
      (await client.openAccounts(names.map((name) => ({ name, ledger: LEDGER })))).forEach(expectOk);
    (await client.createLedgers([{ code: LEDGER, scale: 2 }])).forEach(expectOk);
    (await client.openAccounts([{ name: 'bank', ledger: LEDGER, minBalance: null }])).forEach(expectOk);
    await open(['income:fees', 'tax:payable', ...Array.from({ length: SELLERS }, (_, i) => `sellers:${i}:payable`)]);
    for (let first = 0; first < options.buyers; first += ITEMS_PER_CALL) {
      const buyers = Array.from(
        { length: Math.min(ITEMS_PER_CALL, options.buyers - first) },
        (_, i) => `customers:${first + i}`,
      );
      for (const kind of ['bonus', 'cash']) await open(buyers.map((buyer) => `${buyer}:${kind}`));
      const funds = buyers.map((buyer) => ({
        debitAccount: 'bank',
        creditAccount: `${buyer}:cash`,
        amount: '100000000',
      }));
      (await client.transfers(funds)).forEach(expectOk);
    }
  }
}

function expectOk({ result }: { readonly result: string }): void {
  if (result !== 'ok') throw new Error(`A request of the benchmark was refused with ${result}.`);
}
