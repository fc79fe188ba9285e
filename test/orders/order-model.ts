/** What the orders are, and the balances that they must leave. This model shares no code with the ledger. */
import { type SeededRandom } from '../support/seeded-random';

const CUSTOMERS = 400;
const SELLERS = 100;
const numbered = (prefix: string, count: number) => Array.from({ length: count }, (_, i) => `${prefix}:${i}`);

export const CARDS = numbered('cards', CUSTOMERS);
export const OTHER_ACCOUNTS = [
  ...numbered('buyers', CUSTOMERS),
  ...numbered('sellers', SELLERS),
  'fees',
  'tax',
  'scheme',
];

/** Amounts are whole units of the currency, so that every percentage of them is a whole number of cents. */
export interface Order {
  readonly number: number;
  readonly kind: 'sale' | 'held sale' | 'card' | 'expiring card';
  readonly amount: number;
  status: 'pending' | 'posted' | 'voided' | 'expired';
  posted: number;
  refunded: number;
  /** The value of the label `step`, which counts the changes of the labels. */
  step: number;
  /** The offset of the order's first record. */
  offset: number;
}

export function drawOrder(number: number, random: SeededRandom): Order {
  const dice = random.below(100);
  const kind = dice < 55 ? 'sale' : dice < 60 ? 'held sale' : dice < 96 ? 'card' : 'expiring card';
  const amount = 2 + random.below(200);
  const status = kind === 'sale' ? 'posted' : kind === 'expiring card' ? 'expired' : 'pending';
  return { number, kind, amount, status, posted: kind === 'sale' ? amount : 0, refunded: 0, step: 0, offset: -1 };
}

export function isCard({ kind }: Order): boolean {
  return kind === 'card' || kind === 'expiring card';
}

export function heldBy({ status, amount }: Order): number {
  return status === 'pending' ? amount : 0;
}

export function payerOf(order: Order): string {
  return `${isCard(order) ? 'cards' : 'buyers'}:${order.number % CUSTOMERS}`;
}

/** Returns the percentage that each payee gets. */
export function sharesOf(order: Order): Record<string, number> {
  return isCard(order) ? { scheme: 100 } : { [`sellers:${order.number % SELLERS}`]: 85, fees: 12, tax: 3 };
}

/** Returns the four totals of each account, in cents. */
export function totalsAfter(orders: readonly Order[]) {
  const zero = { debitsPosted: 0n, creditsPosted: 0n, debitsPending: 0n, creditsPending: 0n };
  const totals = new Map([...CARDS, ...OTHER_ACCOUNTS].map((name) => [name, { ...zero }]));
  for (const order of orders) {
    for (const [name, percent] of Object.entries(sharesOf(order))) {
      const [payer, payee] = [totals.get(payerOf(order))!, totals.get(name)!];
      const cents = (units: number) => BigInt(units * percent);
      payer.debitsPosted += cents(order.posted);
      payee.creditsPosted += cents(order.posted);
      payer.creditsPosted += cents(order.refunded);
      payee.debitsPosted += cents(order.refunded);
      payer.debitsPending += cents(heldBy(order));
      payee.creditsPending += cents(heldBy(order));
    }
  }
  return totals;
}
