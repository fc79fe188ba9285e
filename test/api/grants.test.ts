/** What the node adds to the rules of grants: the list of grants, the defaults of follow-ups, and `spendable`. */
import { systemClock } from '../../src/platform/environment';
import { type Answer, sendTogether } from '../support/service-calls';
import { CreditShop, DAY_MS, JUNE, MAY, OWNER, paidBy, SHAPES, spendableIn } from './credit-shop';

let credits: CreditShop;

const follow = (action: string, id: string, fields: object) =>
  credits.call(`${action}Transaction`, { id, transaction: 'job', ...fields });
const ownerBalance = () => credits.call('GetBalance', { account: OWNER, grants: true });
const amountsOf = ({ transfers }) => transfers.map(({ result }) => result.amount_moved);

async function state(): Promise<string> {
  const { balances } = await credits.call('GetBalances', { accounts: [MAY, JUNE, OWNER] });
  return [...balances.map(({ posted }) => posted), (await ownerBalance()).balance.spendable].join(' ');
}

afterEach(() => credits.finish());

describe.each(SHAPES)('sends with $partitions partitions', (shape) => {
  beforeEach(async () => void (credits = await CreditShop.open(shape)));

  test("give the amounts of the manual's table", async () => {
    expect(await state()).toBe('100 50 500 650');
    expect(paidBy(await credits.spend(120, { id: 'job', pending: true }))).toEqual([`${MAY} 100`, `${JUNE} 20`]);
    expect(await state()).toBe('100 50 500 530');
    await credits.shop.expireAfter(DAY_MS);
    await follow('Post', 'capture', { amount: '110' });
    expect(await state()).toBe('0 40 500 540');
    await follow('Reverse', 'refund', { amount: '30' });
    expect(await state()).toBe('20 50 500 550');
    await credits.spend(560, { force: true });
    expect(await state()).toBe('20 0 -10 0');
    const to = [
      { account: OWNER, up_to: '0' },
      { account: JUNE, share: 'remaining' },
    ];
    await credits.spend(100, { from: [{ account: 'mint' }], to });
    expect(await state()).toBe('20 90 0 90');
  });

  test('get their first answer after an expiry and a new grant, also in a dry run and among other calls', async () => {
    const [paid, refused] = [credits.spending(120, { return_balances: true }), credits.spending(531)];
    const first = await credits.call('Send', paid);
    expect([spendableIn(first), paidBy(await credits.call('Send', refused))]).toEqual([
      { [OWNER]: '530' },
      'insufficient_funds',
    ]);
    await credits.shop.expireAfter(DAY_MS);
    await credits.grant('{c7}:promo', 900, 5, 1);
    const again = await credits.call('Send', paid);
    expect(again).toMatchObject({ result: { replayed: true }, balances: first.balances });
    expect(again.transfers.map(({ id }) => id)).toEqual(first.transfers.map(({ id }) => id));
    const dryRun = await credits.call('Send', { ...paid, dry_run: true });
    for (const answer of [again, dryRun]) expect(paidBy(answer)).toEqual([`${MAY} 100`, `${JUNE} 20`]);
    expect(paidBy(await credits.call('Send', refused))).toBe('insufficient_funds');
    expect(paidBy(await credits.call('Send', { ...paid, from: [{ account: OWNER }] }))).toBe(
      'exists_with_different_transfers',
    );
  });

  test('that are combined list their grants again one by one', async () => {
    await credits.shop.openAccounts(['{c7}:used']);
    const local = (amount: number) => credits.spending(amount, { ledger: 'L', to: [{ account: '{c7}:used' }] });
    const old = local(120);
    await credits.call('Send', old);
    await credits.shop.expireAfter(DAY_MS);
    await credits.fund(OWNER, 1);
    const answers = await Promise.all(await sendTogether(credits.shop.ledger, [local(10), old, local(25)]));
    expect(answers.map(paidBy)).toEqual([[`${JUNE} 10`], [`${MAY} 100`, `${JUNE} 20`], [`${JUNE} 20`, `${OWNER} 5`]]);
    expect(await state()).toBe('0 0 496 496');
  });
});

describe.each(SHAPES)('a send whose list of grants is outdated, with $partitions partitions', (shape) => {
  const send = () => credits.spend(10, { id: '{c7} job', to: [{ account: '{c7}:used' }] });

  async function sendCombined(): Promise<Answer[]> {
    const local = { ledger: 'L', to: [{ account: '{c7}:used' }] };
    const sends = [credits.spending(10, local), credits.spending(1, { ...local, from: [{ account: OWNER }] })];
    return Promise.all(await sendTogether(credits.shop.ledger, sends));
  }

  beforeEach(async () => {
    credits = await CreditShop.open(shape);
    await credits.shop.openAccounts(['{c7}:used']);
  });

  test('spends the grants that were opened meanwhile', async () => {
    credits.openGrantsBeforeCommits(2);
    expect(paidBy(await send())).toEqual(['{c7}:promo-2 7', '{c7}:promo-1 3']);
  });

  test('is committed with the new list if it was combined with other calls', async () => {
    credits.openGrantsBeforeCommits(1);
    const answers = await sendCombined();
    expect(answers.map(paidBy)).toEqual([['{c7}:promo-1 7', `${MAY} 3`], ['{c7} 1']]);
    expect(answers.map(({ result }) => result.replayed)).toEqual([false, false]);
    expect(await state()).toBe('97 50 499 646');
  });

  test('fails alone if it was combined with other calls and gives up', async () => {
    credits.openGrantsBeforeCommits(33);
    const [spent, other] = await sendCombined();
    expect([spent.reason, paidBy(other)]).toEqual(['OVERLOADED', ['{c7} 1']]);
  });

  test('gives up after many attempts, and leaves its id unused', async () => {
    credits.openGrantsBeforeCommits(33);
    expect(paidBy(await send())).toBe('OVERLOADED');
    expect(paidBy(await send())).toEqual(['{c7}:promo-33 7', '{c7}:promo-32 3']);
  });
});

describe.each(SHAPES)('balances and follow-ups with $partitions partitions', (shape) => {
  beforeEach(async () => void (credits = await CreditShop.open(shape)));

  test('a balance lists the unexpired grants in order, even if nothing was written since an expiry', async () => {
    await credits.spend(30, { pending: true });
    expect((await ownerBalance()).grants).toMatchObject([
      { account: MAY, priority: 50, posted: '100', spendable: '70' },
      { account: JUNE, priority: 50, posted: '50', spendable: '50' },
    ]);
    const isExpired = async (name: string) => (await credits.call('GetAccount', { name })).account.grant_expired;
    await credits.shop.expireAfter(DAY_MS);
    expect(await ownerBalance()).toMatchObject({ balance: { spendable: '550' }, grants: [{ account: JUNE }] });
    expect([await isExpired(MAY), await isExpired(JUNE), await isExpired(OWNER)]).toEqual([true, undefined, undefined]);
    const { expires_at } = (await credits.call('GetAccount', { name: JUNE })).account.grant;
    for (const time of [expires_at - 1, expires_at]) {
      jest.spyOn(systemClock, 'wallMicros').mockReturnValue(time);
      expect([await isExpired(JUNE), (await ownerBalance()).grants.length]).toEqual(
        time < expires_at ? [undefined, 1] : [true, 0],
      );
    }
    expect(await credits.call('GetBalance', { account: OWNER })).not.toHaveProperty('balance.spendable');
    expect(await credits.call('GetBalance', { account: OWNER, grants: true, at: { offset: 1 } })).toMatchObject({
      error: 'QUERY_INVALID',
    });
  });

  test.each([
    [30, '620'],
    [200, '450'],
    ['all', '0'],
  ] as const)('a send of %s and its dry run both leave %s spendable', async (amount, left) => {
    for (const dry_run of [true, false])
      expect(spendableIn(await credits.spend(amount, { dry_run, return_balances: true }))).toEqual({ [OWNER]: left });
    expect(spendableIn(await credits.spend('all', { dry_run: true }))).toEqual({});
    expect(spendableIn(await credits.spend('all', { return_balances: true }))).toEqual({ [OWNER]: '0' });
  });

  test('a follow-up divides in order unless it says otherwise, and a forced post is refused', async () => {
    await credits.spend(200, { id: 'job', pending: true });
    const part = { amount: '40', keep_rest: true, dry_run: true };
    expect(amountsOf(await follow('Post', 'a', part))).toEqual(['40']);
    expect(amountsOf(await follow('Post', 'a', { ...part, divide: 'proportional' }))).toEqual(['20', '10', '10']);
    expect(paidBy(await follow('Post', 'a', { force: true }))).toBe('FLAGS_INVALID');
    expect(paidBy(await follow('Post', 'a', {}))).toHaveLength(3);
    const refund = await follow('Reverse', 'b', { amount: '60', force: true });
    expect(Object.fromEntries(refund.transfers.map((leg) => [leg.credit_account, leg.result.amount_moved]))).toEqual({
      [OWNER]: '50',
      [JUNE]: '10',
    });
  });

  test('partial captures and refunds keep the shares of the destinations, and the order of the grants', async () => {
    await credits.shop.openAccounts(['seller-8', 'platform-8']);
    const to = [
      { account: 'seller-8', share: '80%' },
      { account: 'platform-8', share: 'remaining' },
    ];
    const received = async () =>
      (await credits.call('GetBalances', { accounts: to.map(({ account }) => account) })).balances.map(
        ({ posted }) => posted,
      );
    await credits.spend(200, { id: 'job', pending: true, to });
    await follow('Post', 'a', { amount: '125', keep_rest: true });
    expect([await received(), await state()]).toEqual([['100', '25'], '0 25 500 450']);
    await follow('Post', 'b', { amount: '50' });
    expect([await received(), await state()]).toEqual([['140', '35'], '0 0 475 475']);
    await follow('Reverse', 'c', { amount: '50' });
    expect([await received(), await state()]).toEqual([['100', '25'], '0 25 500 525']);
  });

  test('a send in which no grant has paid keeps the usual follow-ups', async () => {
    await credits.shop.expireAfter(2 * DAY_MS);
    await credits.spend(200, { id: 'job', pending: true });
    expect(paidBy(await follow('Post', 'a', { amount: '600', force: true }))).toEqual([`${OWNER} 600`]);
  });
});
