/** Properties of captures and refunds that a customer can check from the balances alone. */
import { RULES_VERSIONS } from '../../src/ledger/rules-versions';
import { TransferKind } from '../../src/proto/generated/ledger-v1';
import { clusterOfSeed } from '../support/new-cluster';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';
import { Shop } from './shop';

const SEED = testSeed('LEDGER_SEED');
const REPEAT = `LEDGER_SEED=${SEED} npm test -- captures-and-refunds`;
const TIMEOUT_MS = 3_600_000;

type Leg = readonly [payer: string, payee: string, amount: number];

let shop: Shop;

afterEach(() => shop.finish());

const transferOf = ([debit_account, credit_account, amount]: Leg, fields: object = {}) => ({
  debit_account,
  credit_account,
  amount: String(amount),
  ...fields,
});

/** Returns each account's balance after each leg. */
function balancesOf(name: string, legs: readonly Leg[]): number[] {
  let balance = 0;
  return [0, ...legs.map(([from, to, amount]) => (balance += to === name ? amount : from === name ? -amount : 0))];
}

/** Opens accounts with just enough money for the legs, and makes them. With `areHeld`, it captures them in parts. */
async function sell(
  random: SeededRandom,
  order: string,
  names: string[],
  legs: Leg[],
  areHeld: boolean,
): Promise<string[]> {
  for (const name of names) {
    const balances = balancesOf(name, legs);
    const debits = legs.reduce((sum, [from, , amount]) => sum + (from === name ? amount : 0), 0);
    const funds = areHeld ? debits : -Math.min(...balances);
    await shop.openAccounts([name], areHeld ? {} : { max_balance: String(funds + Math.max(...balances)) });
    if (funds > 0) await shop.pay([transferOf(['mint', name, funds])]);
  }
  const before = await shop.balances(...names);
  const kind = areHeld ? { kind: TransferKind.PENDING } : {};
  expect(
    await shop.pay(
      legs.map((leg) => transferOf(leg, kind)),
      order,
    ),
  ).toBe('ok');
  if (areHeld) await takeApart(random, 'Post', order, legs);
  return before;
}

async function takeApart(random: SeededRandom, action: 'Post' | 'Reverse', order: string, legs: Leg[]): Promise<void> {
  const names = [...new Set(legs.map(([from]) => from))];
  let left = names.reduce((sum, name) => sum - Math.min(0, balancesOf(name, legs).at(-1)!), 0);
  for (let step = 0; step < 4 && left > 1; step++) {
    const amount = 1 + random.below(left - 1);
    const result = await shop.follow(action, order, { amount: String(amount), keep_rest: action === 'Post' });
    expect({ action, legs, step, amount, result }).toMatchObject({ result: 'ok' });
    left -= amount;
  }
  expect({ action, legs, result: await shop.follow(action, order) }).toMatchObject({ result: 'ok' });
}

function drawLegs(random: SeededRandom, names: string[]): Leg[] {
  const amount = (): number => 1 + random.below(random.chance(0.3) ? 5 : 1_000);
  if (random.chance(0.5)) {
    // A basket whose items pass through the second account.
    const [buyer, clearing, ...payees] = names as [string, string];
    return Array.from({ length: 2 + random.below(3) }, (): Leg[] => {
      const shares = payees.map((payee): Leg => [clearing, payee, amount()]);
      return [[buyer, clearing, shares.reduce((sum, leg) => sum + leg[2], 0)], ...shares];
    }).flat();
  }
  return Array.from({ length: 2 + random.below(8) }, () => {
    const from = random.below(names.length);
    return [names[from]!, names[(from + 1 + random.below(names.length - 1)) % names.length]!, amount()];
  });
}

test.each([1, 4])(
  `with %i partitions, all parts of a flow without slack succeed and end at zero: ${REPEAT}`,
  async (count) => {
    const random = new SeededRandom(SEED + count);
    shop = await Shop.open(clusterOfSeed(count, SEED));
    for (let number = 0; number < testSize(count === 1 ? 80 : 15, 2_000); number++) {
      const names = Array.from({ length: 3 + random.below(2) }, (_, i) => `${number}-${i}`);
      const legs = drawLegs(random, names);
      const before = await sell(random, `order ${number}`, names, legs, random.chance(0.3));
      await takeApart(random, 'Reverse', `order ${number}`, legs);
      expect(await shop.balances(...names)).toEqual(before);
    }
  },
);

interface Step {
  readonly action: 'Post' | 'Void' | 'expire';
  readonly amount?: string | undefined;
  readonly keep_rest?: boolean;
  readonly force?: boolean;
}

/** A hold of 50 and a transaction of one such hold, each between two accounts of its own. */
class Twins {
  static async open(name: string): Promise<Twins> {
    const twins = new Twins(name);
    await shop.openAccounts([...twins.accountsOf('hold'), ...twins.accountsOf('order')], { no_min_balance: true });
    const hold = (kind: string) =>
      transferOf([...twins.accountsOf(kind), 50], { kind: TransferKind.PENDING, timeout_ms: TIMEOUT_MS });
    await shop.pay([{ ...hold('hold'), id: `hold ${name}` }]);
    await shop.pay([hold('order')], `order ${name}`);
    return twins;
  }

  constructor(private readonly name: string) {}

  /** Takes the step on both, expects the same balances, and returns the two results and what each payer has paid. */
  async take({ action, ...fields }: Step): Promise<[string, string, number]> {
    const results: [string, string] = ['ok', 'ok'];
    if (action === 'expire') await shop.expireAfter(2 * TIMEOUT_MS);
    else {
      const [kind, keepsRest] =
        action === 'Post' ? [TransferKind.POST, fields.keep_rest] : [TransferKind.VOID, !!fields.amount];
      results[0] = await shop.pay([{ ...fields, kind, keep_rest: keepsRest, pending_id: `hold ${this.name}` }]);
      results[1] = await shop.follow(action, `order ${this.name}`, fields);
    }
    await shop.untilIdle();
    const [single, whole] = [
      await shop.balances(...this.accountsOf('hold')),
      await shop.balances(...this.accountsOf('order')),
    ];
    expect({ action, fields, results, balances: whole }).toMatchObject({ balances: single });
    return [...results, parseInt(single[1]!)];
  }

  private accountsOf(kind: string): [string, string] {
    return [`buyer of ${kind} ${this.name}`, `seller of ${kind} ${this.name}`];
  }
}

function drawStep(random: SeededRandom): Step {
  const action = (['Post', 'Post', 'Post', 'Void', 'Void', 'expire'] as const)[random.below(6)]!;
  const amount = random.chance(0.6) ? String([1, 10, 20, 30, 50, 55][random.below(6)]) : undefined;
  return action === 'Post'
    ? { action, amount, keep_rest: !!amount && random.chance(0.7), force: random.chance(0.6) }
    : { action, amount };
}

describe.each([1, 4])('with %i partitions', (count) => {
  const [CAPTURE, VOID, FORCE] = [
    { action: 'Post', amount: '20', keep_rest: true },
    { action: 'Void' },
    { action: 'Post', force: true },
  ] as const;
  const [POSTED, VOIDED] = ['pending_transfer_already_posted', 'pending_transfer_already_voided'];

  test(`a hold and a transaction of one hold give the same balances: ${REPEAT}`, async () => {
    const random = new SeededRandom(SEED + count);
    shop = await Shop.open(clusterOfSeed(count, SEED + 1));
    for (let number = 0; number < testSize(count === 1 ? 60 : 12, 2_000); number++) {
      const twins = await Twins.open(String(number));
      for (let steps = 0; steps < 5; steps++) {
        const step = drawStep(random);
        const [[, , before], [, , after]] = [
          await twins.take({ action: 'Void', amount: '99' }),
          await twins.take(step),
        ];
        if (step.amount === undefined) expect(after).toBeLessThanOrEqual(Math.max(50, before));
      }
    }
  });

  test.each([VOID, { action: 'expire' } as const])(
    'a forced post takes what was not captured, once, after %j',
    async (end) => {
      shop = await Shop.open(count);
      const twins = await Twins.open('twins');
      for (const step of [CAPTURE, end]) await twins.take(step);
      expect([await twins.take(FORCE), await twins.take(FORCE)]).toEqual([
        ['ok', 'ok', 50],
        [POSTED, POSTED, 50],
      ]);
    },
  );

  test.each([
    [true, { share: '50%' }, ['-20/0/0', '-15/0/0']],
    [true, {}, ['-20/0/0', '-30/0/0']],
    [false, {}, ['-20/0/0', '0/0/0']],
  ])(
    'after a capture has used up one payer, with keep_rest %s, a forced post of %j gives %j',
    async (keep_rest, part, balances) => {
      shop = await Shop.open(count);
      await shop.openAccounts(['gift card', 'card', 'shop'], { no_min_balance: true });
      const legs: Leg[] = [
        ['gift card', 'shop', 20],
        ['card', 'shop', 30],
      ];
      await shop.pay(
        legs.map((leg) => transferOf(leg, { kind: TransferKind.PENDING })),
        'order',
      );
      await shop.follow('Post', 'order', { amount: '20', keep_rest, divide: 'in_order' });
      await shop.follow('Void', 'order');
      await shop.follow('Post', 'order', { ...part, force: true });
      expect(await shop.balances('gift card', 'card')).toEqual(balances);
    },
  );

  test.each([
    [[{ amount: '35' }, {}], '15/0/0'],
    [[{ amount: '35' }, { amount: '15' }], '15/0/0'],
    [[{ amount: '30' }, { share: '100%' }], '20/0/0'],
    [[{ amount: '50' }], '50/0/0'],
  ])('after the voids %j, a forced post takes only what the last one has released', async (voids, balance) => {
    shop = await Shop.open(count);
    await shop.openAccounts(['gift card', 'card', 'shop'], { no_min_balance: true });
    const hold = (payer: string, amount: number) => transferOf([payer, 'shop', amount], { kind: TransferKind.PENDING });
    await shop.pay([hold('gift card', 20), hold('card', 30)], 'order');
    for (const part of voids) {
      const fields = Object.keys(part).length === 0 ? part : { ...part, divide: 'in_order' };
      expect(await shop.follow('Void', 'order', fields)).toBe('ok');
    }
    expect(await shop.follow('Post', 'order', { force: true })).toBe('ok');
    expect(await shop.balances('shop')).toEqual([balance]);
  });

  test.each<[Step, Step, string]>([
    [VOID, { ...FORCE, amount: '50' }, VOIDED],
    [VOID, FORCE, VOIDED],
    [{ action: 'Post' }, { ...FORCE, amount: '5' }, POSTED],
    [{ action: 'expire' }, { ...CAPTURE, force: true }, 'pending_transfer_expired'],
  ])('after %j under rules version 5, %j keeps its refusal', async (end, post, refusal) => {
    shop = await Shop.open(count, 5);
    const old = await Twins.open('old');
    await old.take(end);
    const [open, answer] = [await Twins.open('open'), await old.take(post)];
    shop.upgrade(RULES_VERSIONS.length);
    expect([answer.slice(0, 2), await old.take(post)]).toEqual([[refusal, refusal], answer]);
    await open.take(end);
    expect((await open.take(post)).slice(0, 2)).toEqual(['ok', 'ok']);
  });

  test.each([
    [7, { amount: '10' }, 'pending_transfer_expired', '100/0/0'],
    [7, { amount: '30', divide: 'in_order' }, 'ok', '100/0/0'],
    [6, { amount: '10' }, 'ok', '73/0/0'],
  ])(
    'under rules %i, a post after the late capture %j of one expired hold is %s',
    async (rules, part, result, paid) => {
      shop = await Shop.open(count, rules);
      await shop.openAccounts(['gift card', 'card', 'shop'], { no_min_balance: true });
      const kind = TransferKind.PENDING;
      const expiring = transferOf(['gift card', 'shop', 30], { kind, timeout_ms: TIMEOUT_MS });
      await shop.pay([expiring, transferOf(['card', 'shop', 70], { kind })], 'order');
      await shop.expireAfter(2 * TIMEOUT_MS);
      expect(await shop.follow('Post', 'order', { ...part, force: true, keep_rest: true })).toBe('ok');
      expect(await shop.follow('Post', 'order')).toBe(result);
      expect(await shop.follow('Post', 'order', { force: true })).toBe(result === 'ok' ? POSTED : 'ok');
      expect(await shop.balances('shop')).toEqual([paid]);
    },
  );

  test('a forced post of a hold that rules version 5 has refused keeps its refusal', async () => {
    shop = await Shop.open(count, 5);
    await shop.openAccounts(['card', 'scheme']);
    const payment = transferOf(['card', 'scheme', 50]);
    const authorize = (id: string) => shop.pay([{ ...payment, id, kind: TransferKind.PENDING }]);
    const clear = (pending_id: string) => shop.pay([{ ...payment, pending_id, kind: TransferKind.POST, force: true }]);
    expect([await authorize('old'), await clear('old')]).toEqual(['insufficient_funds', 'pending_transfer_not_found']);
    shop.upgrade(RULES_VERSIONS.length);
    await authorize('new');
    expect([await clear('old'), await clear('new')]).toEqual(['pending_transfer_not_found', 'ok']);
  });
});
