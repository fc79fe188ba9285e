/** The history that the reads find, and the loads that measure a customer with several accounts and steady searches. */
import { runClosedLoop } from '../../src/bench/load/closed-loop';
import { type Load } from '../load/load';
import { PageReader } from '../load/page-reader';
import { type Shop, TIMEOUT_MS } from '../orders/shop';
import { expectOk } from '../load/client-calls';
import { list, type Sizes } from './requests';

const CUSTOMERS = 20;
const ACCOUNTS_PER_CUSTOMER = 10;
/** Even a single account fills the largest page that is measured. */
const TRANSFERS_PER_ACCOUNT = 110;
const CONNECTIONS = 16;
const CLIENT_IN_FLIGHT = 256;
/** This number shares no factor with the pattern of a mix of reads and orders, so every load meets such wallets equally often. */
const WALLETS_PER_WALLET_WITH_HOLDS = 9;

/**
 * Places the orders of the history. In every ninth wallet, each third order is held and captured, and the next one is
 * refunded, so that its newest page has both.
 */
export async function writeHistory(shop: Shop, { buyers, orders }: Sizes, signal: AbortSignal): Promise<void> {
  const { client } = shop;
  const placeOrders = async (): Promise<void> => {
    for (let n = shop.orders; n < orders && !signal.aborted; n = shop.orders) {
      const turn = (n % buyers) % WALLETS_PER_WALLET_WITH_HOLDS === 0 ? Math.floor(n / buyers) % 3 : undefined;
      await shop.order(turn === 0);
      if (turn === 0) expectOk('capture', (await client.postTransaction(`order-${n}`, { id: `capture-${n}` })).result);
      if (turn === 1) expectOk('refund', (await client.reverseTransaction(`order-${n}`, { id: `refund-${n}` })).result);
    }
  };
  await Promise.all(Array.from({ length: CLIENT_IN_FLIGHT }, placeOrders));
}

const customerOf = (n: number): string => `members:${n % CUSTOMERS}`;

/** The title of each page, its path for an account, and the field of its rows. */
export const CUSTOMER_PAGES = [
  ['newest 20 lines of a statement', (name) => `accounts/${name}/statement?newest_first=true&page_size=20`, 'entries'],
  ['newest 20 transfers', (name) => `transfers?account=${name}&newest_first=true&page_size=20`, 'transfers'],
  ['oldest 100 lines of a statement', (name) => `accounts/${name}/statement?page_size=100`, 'entries'],
] as const satisfies readonly (readonly [string, (name: string) => string, string])[];

/** The accounts of a customer take turns, which is the worst case for merging their transfers. */
export async function addCustomers({ client }: Shop): Promise<void> {
  const names = Array.from({ length: CUSTOMERS * ACCOUNTS_PER_CUSTOMER }, (_, n) =>
    n < CUSTOMERS ? customerOf(n) : `${customerOf(n)}:${Math.floor(n / CUSTOMERS)}`,
  );
  const outcomes: { readonly result: string }[] = [
    ...(await client.openAccounts(names.map((name) => ({ name, ledger: 'EUR' })))),
  ];
  for (let round = 0; round < TRANSFERS_PER_ACCOUNT; round++) {
    const transfers = names.map((name) =>
      round % 2 === 0
        ? { debitAccount: 'bank', creditAccount: name, amount: '10' }
        : { debitAccount: name, creditAccount: 'income:fees', amount: '4' },
    );
    outcomes.push(...(await client.transfers(transfers)));
  }
  const refusal = outcomes.find(({ result }) => result !== 'ok');
  if (refusal) throw new Error(`A request of the benchmark was refused with ${refusal.result}.`);
}

export function customerPages(
  shop: Shop,
  [, pathOf, field]: (typeof CUSTOMER_PAGES)[number],
  subaccounts: boolean,
  signal: AbortSignal,
): Load {
  const pages = new PageReader(shop.cluster.node(0).addresses.http);
  const call = (n: number): Promise<number> =>
    list(pages, `/api/v1/${pathOf(customerOf(n))}${subaccounts ? '&subaccounts=true' : ''}`, field);
  return (seconds) => runClosedLoop({ inFlight: CONNECTIONS, seconds, signal, call }).finally(() => pages.disconnect());
}

/** Places orders through the client. The rate includes the time until the history has them all. */
export function ordersWithHistory(shop: Shop, signal: AbortSignal): Load {
  return async (seconds) => {
    const startedAt = performance.now();
    const { items } = await runClosedLoop({ inFlight: CLIENT_IN_FLIGHT, seconds, signal, call: () => shop.order() });
    // A read is answered as soon as the projection has caught up, which polling the metrics would miss.
    if (!signal.aborted) await shop.client.listTransfers({ pageSize: 1, timeoutMs: TIMEOUT_MS });
    return { perSecond: (1_000 * items) / (performance.now() - startedAt) };
  };
}
