/** Partial captures, voids and refunds through the service (docs/rules-of-money.md, "Whole transactions"). */
import { formatId } from '../../src/ledger/commands/identifiers';
import { settlementIdOf } from '../../src/ledger/commands/settlement-ids';
import { TransferKind } from '../../src/proto/generated/ledger-v1';
import { type Access } from '../../src/security/access';
import { Policy } from '../../src/security/permissions/policy';
import { recordingOfRules8, upgradedShop } from '../old-data/rules-8';
import { Shop } from '../partitions/shop';
import { accessUnder } from '../support/policy-access';
import { type Answer, serviceOf } from '../support/service-calls';

const DAY_MS = 86_400_000;

/** Gives each test its own accounts and ids. An account with braces is in the partition of its owner. */
class Books {
  private static count = 0;
  private readonly opened = new Set<string>();
  private ids = 0;
  /** The caller of posts, voids and reversals. */
  private access: Access | undefined;

  constructor(
    private readonly shop: Shop,
    private readonly suffix = `-${Books.count++}`,
  ) {}

  name(short: string): string {
    return short.startsWith('c7') ? short.replace('c7', `{c7${this.suffix}}`) : short + this.suffix;
  }

  /** Opens accounts with a minimum of zero, except for `bank` and for debts. `c7:…` is a grant of `c7`. */
  async open(...names: string[]): Promise<void> {
    for (const short of names.filter((one) => !this.opened.has(one))) {
      this.opened.add(short);
      const grant = short.startsWith('c7:') ? { of: this.name('c7') } : undefined;
      await this.shop.openAccounts([this.name(short)], { grant, no_min_balance: /^(bank|debt)/.test(short) });
    }
  }

  /** Books legs such as `bank>seller 90`. `7d` after the amount makes a forced hold that expires. */
  async book(id: string, legs: string): Promise<void> {
    const parsed = legs.split(', ').map((leg) => leg.split(/[> ]/) as [string, string, string, string?]);
    await this.open(...parsed.flatMap(([from, to]) => [from, to]));
    const transfers = parsed.map(([from, to, amount, days], i) => ({
      id: this.name(`${id}${i}`),
      debit_account: this.name(from),
      credit_account: this.name(to),
      amount,
      ...(days && { kind: TransferKind.PENDING, timeout_ms: parseInt(days) * DAY_MS, force: true }),
    }));
    expect(await this.shop.pay(transfers, this.name(id))).toBe('ok');
  }

  async send(id: string, amount: number, from: string, to: Record<string, object>, fields = {}): Promise<string> {
    await this.open(from, ...Object.keys(to));
    const sources = [{ account: this.name(from), grants: from === 'c7' || undefined }];
    const destinations = Object.entries(to).map(([short, part]) => ({ account: this.name(short), ...part }));
    const request = { id: this.name(id), amount: String(amount), from: sources, to: destinations, ...fields };
    return this.legsOf(await this.shop.call('Send', request));
  }

  /** Resolves to the legs or the refusal. A void has no amount. */
  async follow(action: string, target: string, amount?: number, fields: { id?: string; [key: string]: unknown } = {}) {
    const id = this.name(fields.id ?? `step${this.ids++}`);
    const request = { ...fields, id, transaction: this.idOf(target), amount: amount?.toString() };
    const call = serviceOf(this.shop.ledger, queueMicrotask);
    return this.legsOf(await call({ method: `${action}Transaction`, request }, 60_000, this.access));
  }

  async settle(reservation: string, cost: number, from: string, to: Record<string, object>): Promise<void> {
    const destinations = Object.entries(to).map(([short, part]) => ({ account: this.name(short), ...part }));
    const parties = { from: [{ account: this.name(from) }], to: destinations };
    const { result } = await this.shop.call('Settle', {
      reservation: this.name(reservation),
      cost: String(cost),
      ...parties,
    });
    expect(result.result).toBe('ok');
  }

  /** Limits the caller of `follow` to these debits and credits. */
  allow(debits: string[], credits: string[]): void {
    const lines = (side: string, names: string[]) => names.map((one) => `p, t, ${side}/L/${this.name(one)}, transfer`);
    this.access = accessUnder(Policy.parse([...lines('debit', debits), ...lines('credit', credits)].join('\n')), 't');
  }

  /** Resolves to the posted balances, each followed by what the account has on hold, if anything. */
  async balances(...names: string[]): Promise<string> {
    await this.shop.untilIdle();
    const { reader } = this.shop.ledger;
    const balances = names.map((short) => reader.balance(reader.account(this.name(short))!.handle)!);
    return balances
      .map(({ posted, debitsPending }) => (debitsPending ? `${posted}/${debitsPending}` : posted))
      .join(' ');
  }

  /** `settled:job` is the settlement of `job`. */
  private idOf(short: string): string {
    const [, reservation] = short.split('settled:');
    return reservation ? formatId(settlementIdOf({ kind: 'text', text: this.name(reservation) })) : this.name(short);
  }

  private legsOf({ error, result, transfers }: Answer): string {
    if (error ?? result.result !== 'ok') return error ?? result.result;
    const legs = transfers.map(
      ({ debit_account, credit_account, result: { amount_held, amount_moved } }) =>
        `${debit_account}>${credit_account} ${[amount_held, amount_moved].find(Number) ?? 'void'}`,
    );
    return legs.join(', ').replaceAll(this.suffix, '').replaceAll(/[{}]/g, '');
  }
}

const SHARES = { a: { share: '70%' }, b: { share: '30%' } };
const REPAYMENT = { debtFees: { up_to: '0' }, debtPrincipal: { up_to: '0' }, overpaid: { share: 'remaining' } };
const DEBTS = 'debtFees>bank 5, debtPrincipal>bank 500';
const DELAYED_SALE = 'bank>seller 90, bank>fees 10, seller>bank 9 90d, seller>bank 81 7d';
const [PENDING, KEEP] = [{ pending: true }, { keep_rest: true }];

describe.each([{ partitions: 1 }, { partitions: 4, hasKeys: true }])('with $partitions partitions', (shape) => {
  let shop: Shop;
  let books: Books;
  beforeAll(async () => void (shop = await Shop.open(shape)));
  beforeEach(() => void (books = new Books(shop)));
  afterAll(() => shop.finish());

  test('an amount is what the buyer gets back, and never the sum of the transfers', async () => {
    await books.book('sale', 'bank>shop 100, shop>fees 15');
    for (const amount of [115, 110])
      expect(await books.follow('Reverse', 'sale', amount, { id: 'refund' })).toBe('reversed_transfer_amount_exceeded');
    expect(await books.follow('Reverse', 'sale', 100, { id: 'refund' })).toBe('fees>shop 15, shop>bank 100');
  });

  test('a hundred captures of 3 from a hold that is split 70/30 pay 210 and 90', async () => {
    await books.send('job', 1_000, 'bank', SHARES, PENDING);
    for (let i = 0; i < 100; i++) await books.follow('Post', 'job', 3, KEEP);
    expect(await books.balances('a', 'b')).toBe('210 90');
  });

  test('small captures between small voids keep the shares, and grants pay them first', async () => {
    await books.open('c7');
    await books.book('funds', 'bank>c7 100, bank>c7:may 7');
    await books.send('job', 100, 'c7', SHARES, PENDING);
    for (let i = 0; i < 10; i++) {
      await books.follow('Post', 'job', 1, KEEP);
      await books.follow('Void', 'job', 1);
    }
    expect(await books.balances('a', 'b', 'c7:may', 'c7')).toBe('7 3 0 97/80');
  });

  test('small refunds return the fee that the shop has passed on', async () => {
    await books.book('sale', 'bank>shop 100, shop>fees 15');
    for (let i = 0; i < 20; i++) await books.follow('Reverse', 'sale', 1);
    expect(await books.balances('shop', 'fees')).toBe('68 12');
  });

  test('a small grant does not change which destination gets a leftover unit', async () => {
    const to = { a: { amount: '10' }, b: { amount: '10' }, c: { amount: '80' } };
    await books.open('c7');
    await books.book('funds', 'bank>c7 200, bank>c7:may 3');
    expect(await books.send('job', 100, 'c7', to, PENDING)).toBe('c7:may>a 1, c7:may>c 2, c7>a 9, c7>b 10, c7>c 78');
    await books.send('plain', 100, 'c7', to, PENDING);
    for (const [action, amount] of [
      ['Post', 7],
      ['Reverse', 5],
    ] as const) {
      const received = async (id: string) => (await books.follow(action, id, amount)).replaceAll(/>?c7(:may)?>?/g, '');
      const [withGrant, without] = [await received('job'), await received('plain')];
      expect(withGrant.match(/b \d/g)).toEqual(without.match(/b \d/g));
    }
    expect(await books.balances('a', 'b', 'c')).toBe('0 0 4');
  });

  test('grants pay before their owner beyond 250 pairs, and a send of over 1,000 transfers is refused', async () => {
    const payees = (count: number) =>
      Object.fromEntries(Array.from({ length: count }, (_, i) => [`p${i}`, { amount: '100' }]));
    await books.open('c7');
    await books.book('funds', `bank>c7 30000, ${[...'vwxy'].map((name) => `bank>c7:${name} 510`).join(', ')}`);
    const parties = { from: [{ account: books.name('c7'), grants: true }], id: books.name('job'), amount: '20100' };
    const to = Object.keys(payees(201)).map((short) => ({ account: books.name(short), amount: '100' }));
    expect((await shop.call('Send', { ...parties, to })).result.result).toBe('too_many_transfers');
    const held = await books.send('job', 5_100, 'c7', payees(51), PENDING);
    expect(held.split(', ')).toHaveLength(255);
    await books.follow('Post', 'job', 2_040);
    expect(await books.balances('c7', 'c7:v', 'c7:y', 'p0', 'p50')).toBe('30000 0 0 40 40');
    expect(await books.send('job', 5_100, 'c7', payees(51), PENDING)).toBe(held);
  });

  test('a part of a refund is taken back from the grant first', async () => {
    await books.open('c7');
    await books.book('funds', 'bank>c7 100, bank>c7:may 20');
    await books.send('job', 100, 'c7', SHARES);
    await books.follow('Reverse', 'job', undefined, { id: 'refund' });
    expect(await books.follow('Reverse', 'refund', 30)).toBe('c7:may>a 14, c7:may>b 6, c7>a 7, c7>b 3');
  });

  test('a refund releases the delay that expires first, and a retry gets its answer', async () => {
    await books.book('sale', DELAYED_SALE);
    const steps = [
      [40, 'seller>bank void, seller>bank 36, fees>bank 4', '54/54 6'],
      [undefined, 'seller>bank void, seller>bank void, seller>bank 54, fees>bank 6', '0 0'],
    ] as const;
    for (const [amount, legs, balances] of steps) {
      expect(await books.follow('Reverse', 'sale', amount, { id: `of ${amount}`, dry_run: true })).toBe(legs);
      expect(await books.follow('Reverse', 'sale', amount, { id: `of ${amount}` })).toBe(legs);
      expect(await books.balances('seller', 'fees')).toBe(balances);
      if (amount === undefined) continue;
      const { members } = shop.ledger.reader.transactionById({ kind: 'text', text: books.name('sale') })!;
      expect(members.flatMap(({ transfer }) => transfer.hold?.amount ?? [])).toEqual([9n, 45n]);
    }
    for (const [amount, legs] of steps)
      expect(await books.follow('Reverse', 'sale', amount, { id: `of ${amount}` })).toBe(legs);
  });

  test('the reversal of a single transfer releases as much as it returns', async () => {
    await books.book('sale', DELAYED_SALE);
    expect(await shop.pay([{ reverses: books.name('sale0'), amount: '5', force: true }])).toBe('ok');
    expect(await books.balances('seller')).toBe('85/85');
  });

  test('a hold for a third party shrinks only when the sale no longer covers it', async () => {
    await books.book('sale', 'bank>shop 100, shop>courier 15 7d, bank>courier 5 7d');
    expect(await books.follow('Reverse', 'sale', 85)).toBe('shop>bank 85');
    expect(await books.follow('Reverse', 'sale', 5)).toBe('shop>courier void, shop>bank 5');
    expect(await books.balances('shop', 'bank')).toBe('10/10 -10/5');
  });

  test('a delay goes before a hold for a third party, also through a clearing account, until it expires', async () => {
    await books.book('sale', 'bank>clearing 100, clearing>shop 100, shop>courier 70 1d, shop>bank 30 9d');
    await books.follow('Reverse', 'sale', 20);
    expect(await books.follow('Reverse', 'sale', 20)).toBe(
      'shop>bank void, shop>courier void, shop>clearing 20, clearing>bank 20',
    );
    expect(await books.balances('shop')).toBe('60/60');
    await shop.expireAfter(2 * DAY_MS);
    expect(await books.follow('Reverse', 'sale')).toBe('shop>clearing 60, clearing>bank 60');
  });

  test('a refund leaves a hold that its caller may not void, and a hold of money that is itself on hold', async () => {
    await books.book('order', 'bank>store 100 7d, store>fees 10 7d');
    await books.follow('Post', 'order', 50, KEEP);
    expect(await books.follow('Reverse', 'order', undefined, { force: true })).toBe('fees>store 5, store>bank 50');
    await books.book('sale', 'bank>shop 100, shop>courier 15 7d');
    await books.book('savings', 'bank>shop 15');
    books.allow(['shop', 'courier'], ['bank', 'shop']);
    expect(await books.follow('Reverse', 'sale', 90)).toBe('shop>bank 90');
    books.allow(['shop', 'courier'], ['bank', 'shop', 'courier']);
    expect(await books.follow('Reverse', 'sale')).toBe('shop>courier void, shop>bank 10');
  });

  test('a refund needs no force if a forced hold was listed before its funding', async () => {
    await books.book('sale', 'clearing>shop 100 7d, bank>clearing 100 7d');
    await books.follow('Post', 'sale');
    expect(await books.follow('Reverse', 'sale', 30)).toBe('shop>clearing 30, clearing>bank 30');
  });

  test('a repayment is undone from its end, unless the request names a division', async () => {
    await books.book('loan', DEBTS);
    await books.send('pay', 520, 'bank', REPAYMENT);
    const proportional = await books.follow('Reverse', 'pay', 104, { divide: 'proportional', dry_run: true });
    expect(proportional).toBe('debtFees>bank 1, debtPrincipal>bank 100, overpaid>bank 3');
    const balances = [await books.balances(...Object.keys(REPAYMENT))];
    for (const amount of [10, 20]) {
      await books.follow('Reverse', 'pay', amount);
      balances.push(await books.balances(...Object.keys(REPAYMENT)));
    }
    expect(balances).toEqual(['0 0 15', '0 0 5', '0 -15 0']);
  });

  test('a held repayment is captured from its start, and its shares stay in proportion', async () => {
    await books.book('loan', DEBTS);
    const { debtFees, debtPrincipal } = REPAYMENT;
    await books.send('pay', 605, 'bank', { a: SHARES.a, debtFees, debtPrincipal, b: { share: 'remaining' } }, PENDING);
    expect(await books.follow('Post', 'pay', 15, KEEP)).toBe('bank>debtFees 5, bank>debtPrincipal 10');
    expect(await books.follow('Void', 'pay', 50)).toBe('bank>a void, bank>b void');
    await books.follow('Post', 'pay');
    expect(await books.follow('Reverse', 'pay', 60)).toBe('debtPrincipal>bank 10, a>bank 35, b>bank 15');
  });

  test('the capture of a repayment is undone from its end, and so is the refund of that', async () => {
    await books.book('loan', DEBTS);
    await books.send('pay', 520, 'bank', REPAYMENT, PENDING);
    await books.follow('Post', 'pay', undefined, { id: 'capture' });
    expect(await books.follow('Reverse', 'capture', 30, { id: 'back' })).toBe(
      'debtPrincipal>bank 15, overpaid>bank 15',
    );
    expect(await books.follow('Reverse', 'back', 20)).toBe('bank>debtPrincipal 15, bank>overpaid 5');
  });

  test.each(['pay', 'settled:pay'])('a settled repayment is undone from its end by the id %s', async (id) => {
    await books.book('loan', DEBTS);
    await books.send('pay', 100, 'bank', REPAYMENT, PENDING);
    await books.settle('pay', 520, 'bank', REPAYMENT);
    await books.follow('Reverse', id, 10);
    expect(await books.balances(...Object.keys(REPAYMENT))).toBe('0 0 5');
    await books.follow('Reverse', id, 507);
    expect(await books.balances(...Object.keys(REPAYMENT))).toBe('-2 -500 0');
  });

  test('what a forced post of a repayment takes beyond its holds goes to its end', async () => {
    await books.book('loan', DEBTS);
    await books.send('pay', 520, 'bank', REPAYMENT, PENDING);
    await books.follow('Post', 'pay', 600, { force: true });
    expect(await books.balances(...Object.keys(REPAYMENT))).toBe('0 0 95');
    expect(await books.follow('Post', 'pay', 104, { force: true })).toBe('bank>overpaid 104');
  });

  test.each([
    [[10], '0 20'],
    [[25, 15], '10 40'],
    [[50], '20 40'],
  ])('undoing %j of a chargeback returns what the owner has paid first', async (amounts, balances) => {
    await books.open('c7');
    await books.book('funds', 'bank>c7 40, bank>c7:pack 20');
    expect(await books.send('back', 50, 'c7:pack', { bank: { share: 'remaining' } }, { force: true })).toBe(
      'c7>c7:pack 30, c7:pack>bank 50',
    );
    for (const amount of amounts) await books.follow('Reverse', 'back', amount);
    expect(await books.balances('c7:pack', 'c7')).toBe(balances);
  });

  test('the owner covers what all payments of a forced send together take beyond its grant', async () => {
    await books.open('c7');
    await books.book('funds', 'bank>c7 40, bank>c7:pack 20');
    const payees = { a: { amount: '15' }, b: { share: 'remaining' } };
    expect(await books.send('back', 32, 'c7:pack', payees, { force: true })).toBe(
      'c7>c7:pack 12, c7:pack>a 15, c7:pack>b 17',
    );
  });

  test('a share with a bound is refunded in proportion', async () => {
    await books.book('loan', DEBTS);
    await books.send('sale', 100, 'bank', { debtPrincipal: { share: '20%', up_to: '0' }, a: { share: 'remaining' } });
    expect(await books.follow('Reverse', 'sale', 10)).toBe('debtPrincipal>bank 2, a>bank 8');
  });

  test('requests of rules version 8 get their first answers after the upgrade', async () => {
    // The log has the transactions `sale`, `delayed` and `pay` of the tests above, and these four refunds.
    const older = upgradedShop(recordingOfRules8('refunds', shape.partitions));
    const old = new Books(older, '-old');
    const refunds = [
      await old.follow('Reverse', 'sale', 115, { id: 'gross' }),
      await old.follow('Reverse', 'delayed', 40, { id: 'refused' }),
      await old.follow('Reverse', 'delayed', 40, { id: 'forced', force: true }),
      await old.follow('Reverse', 'pay', 104, { id: 'returned' }),
    ];
    expect(refunds).toEqual([
      'fees>shop 15, shop>bank 100',
      'insufficient_funds',
      'seller>bank 36, fees>bank 4',
      'debtFees>bank 1, debtPrincipal>bank 100, overpaid>bank 3',
    ]);
    expect(await old.balances('seller')).toBe('54/90');
    await older.finish();
  });
});

test('the open holds that a refund may release count towards its 1,000 transfers', async () => {
  const shop = await Shop.open(1);
  const books = new Books(shop);
  await books.book('sale', `${'bank>seller 1, '.repeat(999)}seller>bank 1 1d, seller>bank 1 9d`);
  expect(await books.follow('Reverse', 'sale', 1, { id: 'refund' })).toBe('BATCH_TOO_LARGE');
  await shop.expireAfter(2 * DAY_MS);
  for (const _ of ['first attempt', 'retry'])
    expect(await books.follow('Reverse', 'sale', 1, { id: 'refund' })).toBe('seller>bank void, seller>bank 1');
  await shop.finish();
});
