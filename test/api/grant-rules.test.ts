/** The tables of docs/rules-of-money.md about `all` and grants, through the service with one and four partitions. */
import { LimitChange, TransferKind } from '../../src/proto/generated/ledger-v1';
import { Policy } from '../../src/security/permissions/policy';
import { recordingOfRules8, upgradedShop } from '../old-data/rules-8';
import { accessUnder } from '../support/policy-access';
import { CreditShop, DAY_MS, JUNE, MAY, OWNER, paidBy, SHAPES, spendableIn } from './credit-shop';

const PACK = `${OWNER}:pack`;
const MONTHLY = { spending_limits: { limits: [{ per: 'month', amount: '130', time_zone: 'UTC' }] } };

let credits: CreditShop;

afterEach(() => credits.finish());

function posted(...names: string[]): number[] {
  const { reader } = credits.shop.ledger;
  return names.map((name) => Number(reader.balance(reader.account(name)!.handle)!.posted));
}

const balanceWithGrants = () => credits.call('GetBalance', { account: OWNER, grants: true });
const update = async (account: string, change: object): Promise<string> =>
  (await credits.call('UpdateAccounts', { accounts: [{ account, ...change }] })).results[0].result;
const open = async (name: string, fields: object = {}): Promise<string> =>
  (await credits.call('OpenAccounts', { accounts: [{ name, ledger: 'L', grant: { of: OWNER }, ...fields }] }))
    .results[0].result.result;

/** Leaves the owner with this much, and with a pack of 50 of which 30 are used. */
async function usePack(own: number): Promise<void> {
  await credits.spend(650 - own);
  await open(PACK);
  await credits.shop.pay([{ id: 'buy', debit_account: 'mint', credit_account: PACK, amount: '50' }], 'purchase');
  await credits.spend(30);
}

describe.each(SHAPES)('with $partitions partitions', (shape) => {
  beforeEach(async () => void (credits = await CreditShop.open(shape)));

  test.each([
    [{ keep: '0' }, 85],
    [{ keep: '-1000' }, 1085],
    [{ max: '100' }, 100],
  ])('all from a seller with an overdraft is refused, and with %j moves %i', async (bound, amount) => {
    await credits.shop.openAccounts(['seller'], { min_balance: '-1000' });
    await credits.fund('seller', 85);
    const payOut = (source: object) => credits.spend('all', { id: 'payout', from: [{ account: 'seller', ...source }] });
    expect(await payOut({})).toMatchObject({
      result: { result: 'source_may_overdraw', message: expect.stringContaining('keep of 0') },
    });
    expect(paidBy(await payOut(bound))).toEqual([`seller ${amount}`]);
  });

  test('keep applies to the owner, and not to its grants', async () => {
    await update(OWNER, { min_change: LimitChange.SET, min_balance: '-9' });
    expect(paidBy(await credits.spend('all'))).toBe('source_may_overdraw');
    const from = [{ account: OWNER, grants: true, keep: '200' }];
    expect(paidBy(await credits.spend('all', { from }))).toEqual([`${MAY} 100`, `${JUNE} 50`, `${OWNER} 300`]);
  });

  describe.each([
    [40, 10, '10'],
    [0, -30, '0'],
  ])('a chargeback of a pack from an owner with %i', (own, left, spendable) => {
    test.each([
      ['Send', { amount: '50', from: [{ account: PACK }], to: [{ account: 'mint' }] }],
      ['ReverseTransaction', { transaction: 'purchase' }],
    ])('by %s takes the rest from the owner, once', async (method, fields) => {
      await usePack(own);
      const single = { id: 'back', reverses: 'buy', force: true };
      expect([await credits.shop.pay([single]), await credits.shop.pay([single])]).toEqual(
        Array(2).fill('grant_overdrawn'),
      );
      const request = { id: 'back', force: true, ...fields };
      for (const dry_run of [true, false, false])
        expect(paidBy(await credits.call(method, { ...request, dry_run }))).toEqual([`${OWNER} 30`, `${PACK} 50`]);
      expect([...posted(PACK, OWNER), (await balanceWithGrants()).balance.spendable]).toEqual([0, left, spendable]);
      expect(await credits.shop.follow('Reverse', 'back')).toBe('ok');
      expect(posted(PACK, OWNER)).toEqual([20, own]);
    });
  });

  test('an owner pays for its grant only if the caller may force it, and never for a hold', async () => {
    await usePack(40);
    const needed = [`debit/L/${OWNER}, transfer`, `credit/L/${PACK}, transfer`, `account/L/${OWNER}, force`];
    const always = [`debit/L/${PACK}, transfer`, 'credit/L/used, transfer', `account/L/${PACK}, force`];
    const take = async (amount: number, lines: string[], fields = {}) => {
      const policy = Policy.parse([...always, ...lines].map((line) => `p, t, ${line}`).join('\n'));
      const request = { force: true, from: [{ account: PACK }], ...fields };
      return paidBy(await credits.spend(amount, request, accessUnder(policy, 't')));
    };
    for (const lacking of needed)
      expect(
        await take(
          21,
          needed.filter((one) => one !== lacking),
        ),
      ).toBe('grant_overdrawn');
    expect(await take(21, needed, { pending: true })).toBe('grant_overdrawn');
    expect([await take(19, []), await take(2, needed)]).toEqual([[`${PACK} 19`], [`${OWNER} 1`, `${PACK} 2`]]);
  });

  test("a grant's minimum is zero, whatever the ledger's default is", async () => {
    await credits.call('CreateLedgers', { ledgers: [{ code: 'FREE', scale: 0, default_no_min_balance: true }] });
    await credits.shop.openAccounts(['{c8}'], { ledger: 'FREE' });
    const terms = { ledger: 'FREE', grant: { of: '{c8}' } };
    expect([
      await open('{c8}:a', { ...terms, no_min_balance: true }),
      await open('{c8}:a', { ...terms, min_balance: '-1' }),
      await open('{c8}:a', terms),
      await open('{c8}:a', terms),
      await update('{c8}:a', { min_change: LimitChange.SET, min_balance: '-1' }),
      await credits.shop.pay([{ debit_account: '{c8}:a', credit_account: '{c8}', amount: '1' }]),
    ]).toEqual(['grant_invalid', 'grant_invalid', 'ok', 'ok', 'grant_invalid', 'insufficient_funds']);
  });

  test.each([
    [false, [40, 500]],
    [true, [0, 440]],
  ])('late usage is paid by the grants of its day, unless they were swept (%s)', async (isSwept, expected) => {
    await credits.fund(JUNE, -50);
    const effective_time = credits.now + 1;
    await credits.shop.expireAfter(DAY_MS);
    await open(PACK);
    const sweep = { debit_account: MAY, credit_account: 'mint', amount: '100', effective_time };
    if (isSwept) expect(await credits.shop.pay([sweep])).toBe('ok');
    const usage = credits.spending(60, { effective_time, return_balances: true });
    const [first, again] = [await credits.call('Send', usage), await credits.call('Send', usage)];
    expect(posted(MAY, OWNER)).toEqual(expected);
    expect([paidBy(again), spendableIn(again)]).toEqual([paidBy(first), { [OWNER]: String(expected[1]) }]);
  });

  test("an owner's spending limit counts what its grants pay and hold", async () => {
    await update(OWNER, MONTHLY);
    const spend = async (amount: number, fields = {}) => (await credits.spend(amount, fields)).result.result;
    expect(await spend(131)).toBe('spending_limit_exceeded');
    const { transfers } = await credits.spend(120, { id: 'job', pending: true });
    const adjust = (amount: string) =>
      credits.shop.pay([{ kind: TransferKind.ADJUST, pending_id: transfers[1].id, amount }]);
    expect([await spend(11), await adjust('31'), await adjust('30')]).toEqual([
      'spending_limit_exceeded',
      'spending_limit_exceeded',
      'ok',
    ]);
    await credits.shop.follow('Post', 'job', { amount: '70' });
    expect([await spend(60, { pending: true, timeout_ms: 5 }), await spend(1)]).toEqual([
      'ok',
      'spending_limit_exceeded',
    ]);
    await credits.shop.expireAfter(1_000);
    expect([await spend(59), await spend(2, { force: true }), await spend(1)]).toEqual([
      'ok',
      'ok',
      'spending_limit_exceeded',
    ]);
  });

  test('closed grants do not count towards the limit of 100', async () => {
    await credits.shop.openAccounts(
      Array.from({ length: 98 }, (_, i) => `${OWNER}:${i}`),
      { grant: { of: OWNER } },
    );
    expect([
      await open(PACK),
      await update(MAY, { closed: true }),
      await open(PACK),
      await update(MAY, { closed: false }),
      await update(PACK, { closed: true }),
      await update(MAY, { closed: false }),
    ]).toEqual(['too_many_grants', 'ok', 'ok', 'too_many_grants', 'ok', 'ok']);
    expect(paidBy(await credits.spend(1))).toEqual([`${MAY} 1`]);
  });

  test('a capture and a refund return what the owner can spend, and so do their retries', async () => {
    await credits.spend(30, { id: 'job', pending: true });
    const follow = async (action: string, amount: string, dry_run = false) => {
      const request = { id: action, transaction: 'job', amount, dry_run, return_balances: true };
      return spendableIn(await credits.call(`${action}Transaction`, request))[OWNER];
    };
    expect([await follow('Post', '20', true), await follow('Post', '20')]).toEqual(['630', '630']);
    expect([await follow('Reverse', '5'), await follow('Post', '20')]).toEqual(['635', '630']);
  });
});

describe.each(SHAPES)('after an upgrade from rules version 8 with $partitions partitions', (shape) => {
  test('a debt of an expired grant is listed, and stored requests get their first answers', async () => {
    // The log has these two sends. `MAY` has then expired, and `PACK` was opened without a minimum.
    credits = new CreditShop(upgradedShop(recordingOfRules8('grants', shape.partitions)));
    expect([
      paidBy(await credits.spend(130, { force: true, from: [{ account: MAY }] })),
      paidBy(await credits.spend('all', { from: [{ account: 'seller' }] })),
    ]).toEqual([[`${MAY} 130`], ['seller 9']]);
    expect(await open(PACK, { no_min_balance: true })).toBe('ok');
    const listed = async () => (await balanceWithGrants()).grants.map((one) => `${one.account} ${one.posted}`);
    expect(await listed()).toEqual([`${MAY} -30`, `${JUNE} 50`, `${PACK} 0`]);
    expect((await credits.call('ListAccounts', { unswept: true })).accounts).toHaveLength(1);
    await credits.spend(30, { force: true, from: [{ account: OWNER }], to: [{ account: MAY }] });
    expect(await listed()).toEqual([`${JUNE} 50`, `${PACK} 0`]);
  });

  test.each([{ no_min_balance: true }, { min_balance: '-9' }])(
    'a grant with %j stays at or above zero',
    async (limit) => {
      credits = await CreditShop.open(shape, 8);
      await open(PACK, limit);
      await credits.fund(PACK, 10);
      credits.shop.upgrade(9);
      const pay = (amount: string, fields = {}) =>
        credits.shop.pay([{ debit_account: PACK, credit_account: 'used', amount, ...fields }]);
      expect([await pay('11'), await pay('11', { force: true }), await pay('1')]).toEqual([
        'insufficient_funds',
        'grant_overdrawn',
        'ok',
      ]);
      expect(paidBy(await credits.spend('all', { from: [{ account: PACK }] }))).toEqual([`${PACK} 9`]);
      await credits.fund(PACK, 3);
      expect([await pay('5', { balancing: true }), ...posted(PACK)]).toEqual(['ok', 0]);
    },
  );
});
