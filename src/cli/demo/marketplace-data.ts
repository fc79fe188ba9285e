/** Generates three months of marketplace data for `ledger-node --dev --demo`, modelled on examples/marketplace. */
import { setTimeout as pause } from 'node:timers/promises';
import { type LedgerClient } from '../../client';
import { formatMinor } from '../../ledger/commands/amounts';

const LEDGER = 'EUR';
export const BANK_ACCOUNT = 'bank:eur';
const DAYS = 91;
const DAY_MS = 86_400_000;
const MAX_WRITE_MS = 120_000;
const RETRY_MS = 100;
const FIRST_ORDER_NUMBER = 1_001;
const BONUS_CENTS = 1_000;
const CUSTOMERS = Array.from({ length: 20 }, (_, i) => `c${101 + i}`);
const SELLERS = ['bikes', 'books', 'ceramics', 'coffee', 'plants', 'prints', 'records', 'toys'];

const CHART = [
  { pattern: BANK_ACCOUNT, type: 'asset', minBalance: null },
  { pattern: 'customers:*:cash', type: 'liability' },
  { pattern: 'customers:*:bonus', type: 'liability' },
  { pattern: 'sellers:*:payable', type: 'liability' },
  { pattern: 'tax:payable', type: 'liability' },
  { pattern: 'income:fees', type: 'income' },
  { pattern: 'expenses:bonuses', type: 'expense', minBalance: null },
] as const;

const toMicros = (ms: number): number => ms * 1_000;
const formatEuros = (cents: number): string => formatMinor(BigInt(cents), 2);
const cashAccountOf = (customer: string): string => `customers:${customer}:cash`;
const bonusAccountOf = (customer: string): string => `customers:${customer}:bonus`;
const payableAccountOf = (seller: string): string => `sellers:${seller}:payable`;

interface Outcome {
  readonly result: string;
  readonly message: string;
}

/** Retries a write for as long as it is in progress between partitions. The write has an id, so retrying is safe. */
export async function retryUntilComplete(write: () => Promise<Outcome>): Promise<void> {
  const deadline = performance.now() + MAX_WRITE_MS;
  let outcome = await write();
  while (['transfer_under_way', 'partition_unavailable'].includes(outcome.result) && performance.now() < deadline) {
    await pause(RETRY_MS);
    outcome = await write();
  }
  assertSucceeded(outcome);
}

export function assertSucceeded(outcome: Outcome): void {
  if (outcome.result !== 'ok') throw new Error(`The demo data was refused with ${outcome.result}: ${outcome.message}`);
}

/** The writes of a step may depend on those of earlier steps, but not on each other. */
const STEPS = ['payments', 'orders', 'afterOrders'] as const;

class Marketplace {
  private seed = 20_240_229;
  private nextOrderNumber = FIRST_ORDER_NUMBER;
  private nextPaymentNumber = 1;
  /** What each customer can spend, in cents. */
  private readonly centsByCustomer = new Map<string, number>();
  private readonly queue: { readonly step: (typeof STEPS)[number]; readonly write: () => Promise<unknown> }[] = [];

  constructor(private readonly client: LedgerClient<'return'>) {}

  async open(startMs: number): Promise<void> {
    (await this.client.createLedgers([{ code: LEDGER, scale: 2 }])).forEach(assertSucceeded);
    await this.client.accounting.setChart(LEDGER, { strict: true, accounts: [...CHART] });
    const houseAccounts = [BANK_ACCOUNT, 'tax:payable', 'income:fees', 'expenses:bonuses'];
    const names = [
      ...houseAccounts,
      ...SELLERS.map(payableAccountOf),
      ...CUSTOMERS.flatMap((name) => [cashAccountOf(name), bonusAccountOf(name)]),
    ];
    (
      await this.client.openAccounts(names.map((name) => ({ name, ledger: LEDGER, importedTime: toMicros(startMs) })))
    ).forEach(assertSucceeded);
    for (const name of CUSTOMERS)
      this.pay('bonus', 'expenses:bonuses', bonusAccountOf(name), formatEuros(BONUS_CENTS), startMs);
    await this.flush();
  }

  /**
   * Queues one day of business. Orders are more frequent at the end of each week, and grow over time. Sellers are paid
   * once a week.
   */
  async trade(day: number, startMs: number): Promise<void> {
    const count = 5 + Math.floor(day / 10) + (day % 7 >= 5 ? 5 : 0) + this.random(4);
    const orders = Array.from({ length: count }, (_, i) => ({
      customer: this.pick(CUSTOMERS),
      cents: 490 + 100 * this.random(4 + this.random(180)),
      ms: startMs + Math.floor((DAY_MS * (i + 1)) / (count + 2)) + this.random(1_800_000),
    }));
    if (day % 7 === 6) {
      await this.flush();
      await Promise.all(SELLERS.map((seller) => this.payOut(seller, startMs)));
    }
    for (const { customer, cents, ms } of orders) this.topUp(customer, cents, ms - 120_000);
    const firstOrderNumber = this.nextOrderNumber;
    for (const { customer, cents, ms } of orders) this.order(customer, cents, ms);
    if (day % 4 === 3) {
      const refund = {
        id: `refund-${firstOrderNumber}`,
        effectiveTime: toMicros(startMs + DAY_MS - 600_000),
        ...(day % 8 === 3 && { amount: '3.00' }),
      };
      this.enqueue('afterOrders', () => this.client.reverseTransaction(`order-${firstOrderNumber}`, refund));
    }
    const redeemer = CUSTOMERS[day / 6];
    if (redeemer)
      this.pay('redemption', bonusAccountOf(redeemer), cashAccountOf(redeemer), formatEuros(BONUS_CENTS), startMs);
    if (day % 5 === 0) this.overdraw(startMs + DAY_MS / 2);
  }

  /**
   * Adds a hold in each possible state and some refused transfers, so that these appear among the newest transactions.
   */
  async finish(): Promise<void> {
    const { client } = this;
    this.overdraw(Date.now());
    await this.flush();
    (await client.updateAccounts([{ account: bonusAccountOf('c120'), closed: true }])).forEach(assertSucceeded);
    await client.transfer({
      id: 'bonus-c120',
      debitAccount: 'expenses:bonuses',
      creditAccount: bonusAccountOf('c120'),
      amount: '5.00',
    });
    const firstOrderNumber = this.nextOrderNumber;
    for (const [customer, cents] of [
      ['c101', 4_990],
      ['c102', 8_450],
      ['c103', 21_500],
      ['c104', 12_990],
    ] as const) {
      this.topUp(customer, cents, Date.now());
      this.order(customer, cents, undefined);
    }
    await this.flush();
    await retryUntilComplete(() =>
      client.voidTransaction(`order-${firstOrderNumber}`, { id: `void-${firstOrderNumber}` }),
    );
    await retryUntilComplete(() =>
      client.postTransaction(`order-${firstOrderNumber + 1}`, { id: `capture-${firstOrderNumber + 1}` }),
    );
  }

  private enqueue(step: (typeof STEPS)[number], write: () => Promise<Outcome>): void {
    this.queue.push({ step, write: () => retryUntilComplete(write) });
  }

  /** Sends the queued writes, so that up to a week of business shares a few commits. */
  private async flush(): Promise<void> {
    const queued = this.queue.splice(0);
    for (const step of STEPS) await Promise.all(queued.filter((one) => one.step === step).map(({ write }) => write()));
  }

  /** Places an order. If `ms` is undefined, the order has not been shipped yet, so its money is only put on hold. */
  private order(customer: string, cents: number, ms: number | undefined): void {
    const order = String(this.nextOrderNumber++);
    const seller = this.pick(SELLERS);
    this.enqueue('orders', () =>
      this.client.send({
        id: `order-${order}`,
        amount: formatEuros(cents),
        from: [{ account: cashAccountOf(customer) }],
        to: [
          { account: payableAccountOf(seller), share: '85%' },
          { account: 'income:fees', share: '12%' },
          { account: 'tax:payable', share: '3%' },
        ],
        labels: { order, seller },
        ...(ms === undefined ? { pending: true, timeoutMs: 7 * DAY_MS } : { effectiveTime: toMicros(ms) }),
      }),
    );
  }

  /** Deducts an order's price from the customer's tracked funds. If the funds are too low, makes a deposit first. */
  private topUp(customer: string, cents: number, ms: number): void {
    const remainingCents = (this.centsByCustomer.get(customer) ?? 0) - cents;
    const deposit = remainingCents < 0 ? 25_000 + 5_000 * this.random(4) : 0;
    this.centsByCustomer.set(customer, remainingCents + deposit);
    if (deposit > 0) this.pay('deposit', BANK_ACCOUNT, cashAccountOf(customer), formatEuros(deposit), ms);
  }

  private async payOut(seller: string, ms: number): Promise<void> {
    const { posted } = await this.client.balance(payableAccountOf(seller));
    // Pay out only part of the balance, so that a reserve for refunds stays in the account.
    const cents = Math.floor(Number(posted.replace('.', '')) / 10_000) * 7_500;
    if (cents > 0) this.pay('payout', payableAccountOf(seller), BANK_ACCOUNT, formatEuros(cents), ms);
  }

  /** Makes a customer try to withdraw more money than any customer has. The ledger refuses the withdrawal. */
  private overdraw(ms: number): void {
    const withdrawal = {
      id: `withdrawal-${this.nextPaymentNumber++}`,
      debitAccount: cashAccountOf(this.pick(CUSTOMERS)),
      creditAccount: BANK_ACCOUNT,
      amount: '950.00',
      effectiveTime: toMicros(ms),
    };
    this.queue.push({ step: 'afterOrders', write: () => this.client.transfer(withdrawal) });
  }

  private pay(purpose: string, debitAccount: string, creditAccount: string, amount: string, ms: number): void {
    const id = `${purpose}-${this.nextPaymentNumber++}`;
    this.enqueue('payments', () =>
      this.client.transfer({ id, debitAccount, creditAccount, amount, effectiveTime: toMicros(ms) }),
    );
  }

  private pick(names: readonly string[]): string {
    return names[this.random(names.length)] ?? '';
  }

  /** Returns a random number from a Lehmer generator with a fixed seed, so that every demo has the same orders. */
  private random(limit: number): number {
    this.seed = (this.seed * 48_271) % 2_147_483_647;
    return this.seed % limit;
  }
}

export async function writeMarketplaceData(client: LedgerClient<'return'>, days = DAYS): Promise<void> {
  const startMs = Date.now() - days * DAY_MS;
  const marketplace = new Marketplace(client);
  await marketplace.open(startMs);
  for (let day = 0; day < days; day++) await marketplace.trade(day, startMs + day * DAY_MS);
  await marketplace.finish();
}

/** Freezes one customer, limits another who then withdraws money, and overdraws a third with a chargeback. */
export async function addControls(client: LedgerClient<'return'>): Promise<void> {
  const [frozen, limited, overdrawn] = [cashAccountOf('c106'), cashAccountOf('c107'), cashAccountOf('c108')];
  const updates = await client.updateAccounts([
    { account: frozen, frozen: 'debits' },
    { account: limited, spendingLimits: [{ per: 'day', amount: '200.00', count: 10 }] },
  ]);
  updates.forEach(assertSucceeded);
  const { posted } = await client.balance(overdrawn);
  const chargeback = formatMinor(BigInt(posted.replace('.', '')) + 4_000n, 2);
  for (const transfer of [
    { id: 'chargeback-c108', debitAccount: overdrawn, creditAccount: BANK_ACCOUNT, amount: chargeback, force: true },
    { id: 'deposit-c107', debitAccount: BANK_ACCOUNT, creditAccount: limited, amount: '100.00' },
    { id: 'withdrawal-c107', debitAccount: limited, creditAccount: BANK_ACCOUNT, amount: '60.00' },
  ])
    await retryUntilComplete(() => client.transfer(transfer));
}

/** Adds a stream that announces the shipments of the first orders. */
export async function addShipments(client: LedgerClient<'return'>): Promise<void> {
  await client.createStream('shipments', 2);
  const orders = Array.from({ length: 20 }, (_, i) => `order-${FIRST_ORDER_NUMBER + i}`);
  await Promise.all(orders.map((key) => client.stream('shipments').produce('shipped', { key, idempotencyKey: key })));
}
