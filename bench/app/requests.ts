/** The HTTP requests of a wallet application, to the ledger and to its peer. */
import { runClosedLoop } from '../../src/bench/load/closed-loop';
import { HttpClient } from '../load/http-calls';
import { type Call, type Rate } from '../load/load';
import { PageReader } from '../load/page-reader';
import { BUYER_STRIDE, SELLERS, type Shop, orderOf } from '../orders/shop';

const READS_PER_ORDER = 10;
const DAY_MS = 86_400_000;

export interface Sizes {
  readonly buyers: number;
  /** The number of orders in the history, which is at least the number of buyers. */
  readonly orders: number;
}

export interface Application extends Record<'newest' | 'search' | 'order', Call> {
  readonly http: HttpClient;
  readonly pages: PageReader;
  /** Resolves when the history has all orders, so that a projection gains nothing by falling behind. */
  readonly settle?: () => Promise<void>;
}

/** The reads that the peer lacks. */
export interface LedgerApplication extends Application, Record<'grouped' | 'daily', Call> {}

export function ledgerApplication(
  shop: Shop,
  sizes: Sizes,
  http = new HttpClient(shop.cluster.node(0).addresses.http),
): LedgerApplication {
  const monthAgo = new Date(Date.now() - 30 * DAY_MS).toISOString().slice(0, 10);
  const pages = new PageReader(shop.cluster.node(0).addresses.http);
  return {
    http,
    pages,
    newest: (n) => list(pages, newestPath(n, sizes)),
    grouped: (n) =>
      list(
        pages,
        `/api/v1/accounts/${walletOf(n, sizes)}/statement?group=transaction&newest_first=true&page_size=20`,
        'entries',
      ),
    daily: (n) => list(pages, `/api/v1/daily-balances?account=${walletOf(n, sizes)}&from=${monthAgo}`, 'days'),
    search: (n) => list(pages, `/api/v1/transfers?label=order=${oldOrder(n, sizes)}`),
    async order() {
      const { id, labels, ...send } = orderOf(shop.orders++, sizes.buyers);
      await http.send('POST', '/api/v1/transactions', { id, labels, send });
      return 1;
    },
    settle: () => untilReadable(shop),
  };
}

/** A list is answered as soon as the projection has caught up. Polling the metrics would add its pauses to a short round. */
async function untilReadable({ cluster, options }: Shop): Promise<void> {
  if (options.database === 'off') return;
  const readers = cluster.nodes.map(({ addresses }) => new PageReader(addresses.http));
  try {
    await Promise.all(readers.map((reader) => list(reader, '/api/v1/transfers?newest_first=true&page_size=1')));
  } finally {
    for (const reader of readers) reader.disconnect();
  }
}

export function newestPath(n: number, sizes: Sizes): string {
  return `/api/v1/transfers?account=${walletOf(n, sizes)}&newest_first=true&page_size=20`;
}

export function peerApplication(address: string, sizes: Sizes): Application {
  const http = new HttpClient(address);
  const pages = new PageReader(address);
  return {
    http,
    pages,
    newest: (n) => list(pages, `/transfers?account=${walletOf(n, sizes)}`),
    search: (n) => list(pages, `/transfers?order=${oldOrder(n, sizes)}`),
    async order(n) {
      await http.send('POST', '/orders', {
        buyer: (n * BUYER_STRIDE) % sizes.buyers,
        seller: n % SELLERS,
        amount: '49.90',
      });
      return 1;
    },
  };
}

export type RequestKind = 'newest' | 'search' | 'order' | 'mix' | 'grouped' | 'daily';

export type CountedLoad = (seconds: number) => Promise<Rate & { readonly items: number }>;

export function loadOf<Kind extends RequestKind>(
  application: Application & Record<Exclude<Kind, 'mix'>, Call>,
  kind: Kind,
  inFlight: number,
  signal: AbortSignal,
): CountedLoad {
  const { newest, search, order } = application;
  const mix: Call = (n) => (n % (READS_PER_ORDER + 1) === 0 ? order : n % 2 === 0 ? newest : search)(n);
  const call = kind === 'mix' ? mix : application[kind as Exclude<Kind, 'mix'>];
  // Each round continues where the last one ended, so that even short rounds read all wallets.
  let calls = 0;
  return async (seconds) => {
    const startedAt = performance.now();
    const { items } = await runClosedLoop({ inFlight, seconds, signal, call: () => call(calls++) });
    if (!signal.aborted && (kind === 'order' || kind === 'mix')) await application.settle?.();
    // A server may close an idle connection just as the next round uses it.
    application.http.disconnect();
    application.pages.disconnect();
    return { items, perSecond: (1_000 * items) / (performance.now() - startedAt) };
  };
}

export function walletOf(n: number, { buyers }: Pick<Sizes, 'buyers'>): string {
  return `customers:${(n * BUYER_STRIDE) % buyers}:cash`;
}

/** The ledger's orders are numbered from 0, and the peer's from 1. */
function oldOrder(n: number, { orders }: Sizes): number {
  return 1 + ((n * BUYER_STRIDE) % (orders - 1));
}

/** Receives the whole page, and checks that its list is not empty. */
export async function list(pages: PageReader, path: string, field = 'transfers'): Promise<number> {
  if (!(await pages.get(path)).includes(`"${field}":[{`)) throw new Error(`${path} should have found ${field}.`);
  return 1;
}
