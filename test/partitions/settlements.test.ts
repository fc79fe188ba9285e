/** The table in docs/rules-of-money.md, "Settlements", through the service. */
import { formatId, normaliseId } from '../../src/ledger/commands/identifiers';
import { settlementIdOf } from '../../src/ledger/commands/settlement-ids';
import { TransferKind } from '../../src/proto/generated/ledger-v1';
import { Policy } from '../../src/security/permissions/policy';
import { RefusedError } from '../../src/security/refused';
import { accessUnder } from '../support/policy-access';
import { type Answer, serviceOf } from '../support/service-calls';
import { Shop } from './shop';

const [HOUR_MS, DAY_MS] = [3_600_000, 86_400_000];

let shop: Shop;
let number = 0;
let [owner, grant, card, seller, platform, job] = ['', '', '', '', '', ''];

const parties = () => ({ from: [{ account: owner, grants: true }], to: [{ account: seller }] });
const labelsOf = (labels: Record<string, string>) => Object.entries(labels).map(([key, value]) => ({ key, value }));
const fund = (credit_account: string, amount: string) => shop.pay([{ debit_account: 'mint', credit_account, amount }]);
const close = (account: string, closed: boolean) => shop.call('UpdateAccounts', { accounts: [{ account, closed }] });
const request = (cost: string, fields: object = {}) => ({ reservation: job, cost, ...parties(), ...fields });
const commits = (): number => shop.groups.reduce((sum, { batches }) => sum + batches.length, 0);

function summaryOf({ error, result, posted, sent }: Answer): string {
  return error ?? `${result.result === 'ok' ? `${posted} + ${sent}` : result.result}${result.replayed ? ' again' : ''}`;
}

/** Returns `posted + sent`, or the refusal. A repeat ends with `again`. */
async function settle(cost: string, fields: object = {}): Promise<string> {
  return summaryOf(await shop.call('Settle', request(cost, fields)));
}

async function reserve(amount: string, fields: object = {}): Promise<string[]> {
  const send = { id: job, amount, ...parties(), pending: true, timeout_ms: DAY_MS, ...fields };
  return (await shop.call('Send', send)).transfers.map(({ id }: Answer) => id);
}

/** Returns the posted balances of the grant, the owner and the seller, and checks that nothing is on hold. */
async function balances(names = [grant, owner, seller]): Promise<number[]> {
  const found = await shop.balances(...names);
  expect(found.filter((one) => !one.endsWith('/0/0'))).toEqual([]);
  return found.map((one) => parseInt(one));
}

async function expectOnce(cost: string, parts: string, fields: object = {}): Promise<void> {
  expect([await settle(cost, fields), await settle(cost, fields)]).toEqual([parts, `${parts} again`]);
  expect(await settle(`${Number(cost) + 1}`, fields)).toBe('exists_with_different_transfers');
}

async function expire(): Promise<void> {
  await shop.expireAfter(2 * DAY_MS);
  await shop.untilIdle();
}

describe.each([1, 4])('with %i partitions', (partitions) => {
  beforeAll(async () => {
    shop = await Shop.open({ partitions, hasKeys: partitions > 1 });
  });

  afterAll(() => shop.finish());

  beforeEach(async () => {
    number++;
    [owner, card, seller, platform] = ['c', 'card', 'seller', 'platform'].map((name) => `{${name}${number}}`) as [
      string,
      string,
      string,
      string,
    ];
    [grant, job] = [`${owner}:may`, `job-${number}`];
    await shop.openAccounts([owner, card, seller, platform]);
    await shop.openAccounts([grant], { grant: { of: owner } });
    await Promise.all([fund(grant, '100'), fund(owner, '500'), fund(card, '500')]);
  });

  test.each([
    ['0', '0 + 0', [100, 500, 0]],
    ['40', '40 + 0', [60, 500, 40]],
    ['80', '80 + 0', [20, 500, 80]],
    ['150', '80 + 70', [0, 450, 150]],
    ['700', '80 + 620', [0, -100, 700]],
  ])('a cost of %s is paid as %s', async (cost, parts, expected) => {
    await reserve('80');
    await expectOnce(cost, parts);
    expect(await balances()).toEqual(expected);
  });

  test('a settlement is one transaction, and refunds of the reservation return its whole cost', async () => {
    await reserve('100');
    await shop.untilIdle();
    const before = commits();
    const { transactions } = await shop.call('Settle', request('150'));
    if (partitions === 1) expect(commits()).toBe(before + 1);
    expect(transactions.map(({ transfers }: Answer) => transfers.length)).toEqual([2]);
    expect(await balances()).toEqual([0, 450, 150]);
    for (let i = 0; i < 2; i++)
      expect(await shop.follow('Reverse', job, { id: `${job} refund`, amount: '120' })).toBe('ok');
    expect(await balances()).toEqual([70, 500, 30]);
    // The totals are those of the reservation's own transfers.
    expect((await shop.call('GetTransaction', { id: job })).totals.posted).toBe('100');
    expect(await shop.follow('Reverse', job)).toBe('ok');
    expect(await balances()).toEqual([100, 500, 0]);
    expect(await shop.follow('Reverse', transactions[0].id)).toBe('reversed_transfer_amount_exceeded');
  });

  test.each(['expired', 'used up', 'empty'])(
    'the cost is sent, and can be refunded, if the reservation is %s',
    async (state) => {
      if (state === 'empty') await reserve('all', { from: [{ account: platform }] });
      else await reserve('120');
      if (state === 'expired') await expire();
      if (state === 'used up')
        for (const amount of ['110', '10']) await shop.follow('Post', job, { amount, keep_rest: true });
      await expectOnce('130', '0 + 130');
      expect(await balances()).toEqual(state === 'used up' ? [0, 350, 250] : [0, 470, 130]);
      expect(await shop.follow('Reverse', job)).toBe('ok');
      expect(await balances()).toEqual([100, 500, 0]);
    },
  );

  test('a refund of the reservation ignores a payment that has taken the id of its settlement', async () => {
    await reserve('100');
    await shop.follow('Post', job, { amount: '30', keep_rest: true });
    await expire();
    const id = formatId(settlementIdOf(normaliseId(job)!));
    const labels = labelsOf({ settles: job, settled_cost: '9' });
    await shop.call('Send', {
      id,
      amount: '9',
      from: [{ account: card }],
      to: [{ account: seller }],
      force: true,
      labels,
    });
    expect(await settle('9')).toBe('exists_with_different_transfers');
    expect(await shop.follow('Reverse', job)).toBe('ok');
    expect(await balances()).toEqual([100, 500, 9]);
  });

  test.each(['reservation', 'settlement'])(
    'a refund of the %s returns the money of the owner first, although a grant paid later',
    async (target) => {
      await shop.call('Send', { id: `${job} other`, amount: '100', ...parties(), pending: true });
      await reserve('50');
      await shop.follow('Void', `${job} other`);
      const { transactions } = await shop.call('Settle', request('80'));
      expect(await balances()).toEqual([70, 450, 80]);
      expect(await shop.follow('Reverse', target === 'reservation' ? job : transactions[0].id, { amount: '60' })).toBe(
        'ok',
      );
      expect(await balances()).toEqual([80, 500, 20]);
    },
  );

  test('a refund gets its first answer after a grant has paid in the settlement', async () => {
    await reserve('50', { from: [{ account: owner }] });
    await shop.follow('Post', job, { amount: '20', keep_rest: true });
    const refund = (amount: string) => shop.follow('Reverse', job, { id: `${job} refund`, amount });
    expect(await refund('5')).toBe('ok');
    expect(await settle('40')).toBe('30 + 10');
    expect([await refund('5'), await refund('6')]).toEqual(['ok', 'exists_with_different_transfers']);
    expect(await balances()).toEqual([90, 455, 55]);
  });

  test('a refund returns the settlement of an expired reservation, and a forced post after it', async () => {
    const from = [{ account: owner }];
    await reserve('100', { from });
    await expire();
    expect(await settle('60', { from })).toBe('0 + 60');
    expect(await shop.follow('Post', job, { amount: '7', force: true })).toBe('ok');
    expect(await shop.follow('Reverse', job)).toBe('ok');
    expect(await balances()).toEqual([100, 500, 0]);
  });

  test.each(['send', 'hold'])('an expired send and its hold are not both settled, with the %s first', async (first) => {
    const [hold] = await reserve('100');
    await expire();
    const both = [{}, { reservation: hold, from: [], to: [] }];
    const [earlier, later] = first === 'send' ? both : both.toReversed();
    expect([await settle('50', earlier), await settle('50', later), await settle('50', earlier)]).toEqual([
      '0 + 50',
      'SETTLEMENT_INVALID',
      '0 + 50 again',
    ]);
    expect(await balances()).toEqual([50, 500, 50]);
  });

  test.each(['100', '40'])('a fixed amount or a max does not apply again after a capture of %s', async (amount) => {
    const from = [{ account: card, max: '50' }, { account: owner }];
    const to = [
      { account: platform, amount: '5' },
      { account: seller, share: 'remaining' },
    ];
    await reserve('100', { from, to });
    await shop.follow('Post', job, { amount, keep_rest: true });
    await expire();
    for (const fields of [{ from }, { to }]) expect(await settle('30', fields)).toBe('SETTLEMENT_INVALID');
    await expectOnce('30', '0 + 30');
  });

  test('a cost of zero is remembered after the expiry', async () => {
    await reserve('100');
    await expire();
    await expectOnce('0', '0 + 0');
    expect(await balances()).toEqual([100, 500, 0]);
  });

  test('if one hold has expired, the others are released and pay the send', async () => {
    const [, ofOwner] = await reserve('200');
    await shop.pay([{ kind: TransferKind.ADJUST, pending_id: ofOwner, timeout_ms: 1 }]);
    await shop.expireAfter(HOUR_MS);
    await expectOnce('130', '0 + 130');
    expect(await balances()).toEqual([0, 470, 130]);
  });

  test('it waits for the release of an expired hold, whose money it can then use', async () => {
    await reserve('100');
    for (const group of shop.groups) group['time'] += 2 * DAY_MS * 1000;
    const before = commits();
    const settled = settle('150');
    while (commits() === before) await new Promise(setImmediate);
    await shop.untilIdle();
    await shop.expireAfter(0);
    expect(await settled).toBe('0 + 150');
    expect(await balances()).toEqual([0, 450, 150]);
  });

  test('the overrun uses a grant that has expired since the reservation', async () => {
    const trial = `${owner}:trial`;
    const expires_at = shop.groups[0]!['time'] + HOUR_MS * 1000;
    await shop.openAccounts([trial], { grant: { of: owner, expires_at } });
    await fund(trial, '60');
    await reserve('10');
    await shop.expireAfter(2 * HOUR_MS);
    await expectOnce('70', '10 + 60');
    expect(await balances([trial, grant, owner])).toEqual([0, 90, 500]);
  });

  test('the cost is added to a partial capture, and follows a partial void', async () => {
    await reserve('200');
    await shop.follow('Post', job, { amount: '30', keep_rest: true });
    await shop.follow('Void', job, { amount: '110' });
    await expectOnce('90', '60 + 30');
    expect(await balances()).toEqual([0, 480, 120]);
  });

  test.each([
    ['Void', 'pending_transfer_already_voided', 100],
    ['Post', 'pending_transfer_already_posted', 0],
  ] as const)('nothing is charged after %sTransaction', async (action, result, left) => {
    await reserve('100');
    await shop.follow(action, job);
    expect([await settle('150'), await settle('0')]).toEqual([result, result]);
    expect(await balances()).toEqual([left, 500, 100 - left]);
  });

  describe.each([
    ['a void and then a capture', true],
    ['a capture and then a void', false],
  ])('after %s of two holds', (_, isUsedUp) => {
    const reserveTwo = () => reserve('150', { from: [{ account: owner, max: '100' }, { account: card }] });
    const inOrder = <T>(steps: T[]): T[] => (isUsedUp ? steps : steps.toReversed());
    const expected = isUsedUp ? '0 + 30' : 'pending_transfer_already_posted';

    test.each(['one transaction', 'two requests'])('in %s, the last one decides', async (wrapping) => {
      const [first, second] = await reserveTwo();
      const steps = inOrder<object>([
        { kind: TransferKind.VOID, pending_id: second },
        { kind: TransferKind.POST, pending_id: first, amount: '100', keep_rest: true },
      ]);
      if (wrapping === 'one transaction') expect(await shop.pay(steps, `${job} steps`)).toBe('ok');
      else
        for (const step of steps) {
          expect(await shop.pay([step])).toBe('ok');
          await shop.expireAfter(1_000);
        }
      expect(await settle('30')).toBe(expected);
    });

    test('through the whole transaction, the last one decides', async () => {
      await reserveTwo();
      const steps = inOrder([
        () => shop.follow('Void', job, { amount: '50', divide: 'in_order' }),
        () => shop.follow('Post', job, { amount: '100', divide: 'in_order', keep_rest: true }),
      ]);
      for (const step of steps) expect(await step()).toBe('ok');
      expect(await settle('30')).toBe(expected);
    });
  });

  test.each([
    ['0', '0 + 0'],
    ['40', '40 + 0'],
    ['150', '100 + 50'],
  ])('a single hold is settled between its own accounts for %s', async (cost, parts) => {
    await shop.pay([
      { id: job, kind: TransferKind.PENDING, debit_account: owner, credit_account: seller, amount: '100' },
    ]);
    await expectOnce(cost, parts, { from: [], to: [] });
    expect(await balances()).toEqual([100, 500 - Number(cost), Number(cost)]);
  });

  test('the owner pays what the overrun of a single hold cannot take from its grant', async () => {
    await shop.pay([
      { id: job, kind: TransferKind.PENDING, debit_account: grant, credit_account: seller, amount: '80' },
    ]);
    await expectOnce('150', '80 + 70', { from: [], to: [] });
    expect(await balances()).toEqual([0, 450, 150]);
  });

  test('the cost is what the net payers pay, even if it equals the sum of all holds', async () => {
    await fund(seller, '15');
    const hold = { kind: TransferKind.PENDING };
    const holds = [
      { ...hold, debit_account: owner, credit_account: seller, amount: '100' },
      { ...hold, debit_account: seller, credit_account: platform, amount: '15' },
    ];
    await shop.pay(holds, job);
    await expectOnce('115', '100 + 15');
    expect(await balances([grant, owner, seller, platform])).toEqual([85, 400, 115, 15]);
  });

  test.each([
    [{ share: '80%' }, '100', false, [80, 20]],
    [{ share: '80%' }, '300', false, [240, 60]],
    [{ share: '80%' }, '100', true, [80, 20]],
    [{ share: '80%', up_to: '170' }, '300', false, [170, 130]],
    [{ amount: '150' }, '200', false, [150, 50]],
    [{ amount: '150' }, '0', false, [0, 0]],
    [{ amount: '150' }, '300', true, [150, 150]],
    [{ up_to: '150' }, '100', true, [100, 0]],
    [{ amount: '150' }, '100', false, undefined],
    [{ amount: '150' }, '300', false, undefined],
    [{ share: '80%', max: '170' }, '300', false, undefined],
    [{ up_to: '150' }, '100', false, undefined],
  ])('the destination %j and a cost of %s (expired: %s) give %j', async (first, cost, isExpired, expected) => {
    const to = [
      { account: seller, ...first },
      { account: platform, share: 'remaining' },
    ];
    await reserve('200', { to });
    if (isExpired) await expire();
    const answers = [await settle(cost, { to }), await settle(cost, { to })];
    if (expected === undefined) return expect(answers).toEqual(['SETTLEMENT_INVALID', 'SETTLEMENT_INVALID']);
    expect(answers[1]).toBe(`${answers[0]} again`);
    expect(await balances([seller, platform])).toEqual(expected);
  });

  test('a source does not pay its max twice', async () => {
    const from = [{ account: card, max: '50' }, { account: owner }];
    await reserve('200', { from });
    expect([await settle('300', { from }), await settle('100', { from })]).toEqual(['SETTLEMENT_INVALID', '100 + 0']);
    expect(await balances([card, owner])).toEqual([450, 450]);
  });

  test('a refusal changes nothing, however often it is repeated', async () => {
    await reserve('100');
    await close(owner, true);
    for (let i = 0; i < 2; i++) expect(await settle('150')).toBe('debit_account_closed');
    await close(owner, false);
    expect(await settle('150', { to: [{ account: 'typo' }] })).toBe('credit_account_not_found');
    expect(await shop.balances(grant)).toEqual(['100/100/0']);
    await expectOnce('150', '100 + 50');
  });

  test('every transfer has the labels of the reservation, which may change before a repeat', async () => {
    await reserve('100', { labels: labelsOf({ job: '7', team: 'a' }) });
    const fields = { code: 7, labels: labelsOf({ team: 'b' }), return_balances: true };
    const [{ id, balances: returned }] = (await shop.call('Settle', request('150', fields))).transactions;
    expect(returned).toContainEqual(expect.objectContaining({ account: owner, spendable: '450' }));
    const labels = labelsOf({ job: '7', settled_cost: '150', settles: job, team: 'b' });
    expect((await shop.call('GetTransaction', { id })).transfers).toMatchObject([
      { transfer: { code: 7, labels } },
      { transfer: { code: 7, labels, force: true } },
    ]);
    await shop.call('LabelTransaction', { id: job, labels: labelsOf({ job: '8' }) });
    expect(await settle('150', fields)).toBe('100 + 50 again');
    expect(await settle('150', { ...fields, labels: [] })).toBe('exists_with_different_labels');
  });

  test('of several costs that arrive at once, one is charged', async () => {
    await reserve('100');
    const costs = ['130', '100', '0', '130', '160'];
    const answers = await Promise.all(costs.map((cost) => settle(cost)));
    const winners = costs.filter((_, i) => /^\d+ \+ \d+$/.test(answers[i]!));
    expect(winners).toHaveLength(1);
    expect((await balances())[2]).toBe(Number(winners[0]));
  });

  test('a capture at the same time is charged in addition', async () => {
    await reserve('100');
    const [capture, parts] = await Promise.all([
      shop.follow('Post', job, { amount: '30', keep_rest: true }),
      settle('90'),
    ]);
    expect([parts, (await balances())[2]]).toEqual(capture === 'ok' ? ['70 + 20', 120] : ['90 + 0', 90]);
  });

  test('a dry run changes nothing', async () => {
    await reserve('100');
    expect(await settle('150', { dry_run: true })).toBe('100 + 50');
    await expectOnce('40', '40 + 0');
  });

  test('wrong arguments are refused, and so is whatever is no reservation', async () => {
    await reserve('100');
    await shop.call('Send', { id: `${job} empty`, amount: 'all', from: [{ account: platform }], to: parties().to });
    await shop.call('Send', { id: `${job} refused`, amount: '9999', ...parties(), pending: true });
    await shop.pay([{ id: `${job} paid`, debit_account: card, credit_account: platform, amount: '1' }]);
    for (const reservation of [`${job} empty`, `${job} refused`, `${job} paid`])
      expect(await settle('1', { reservation })).toBe('SETTLEMENT_INVALID');
    for (const fields of [{ labels: labelsOf({ settled_cost: '2' }) }, { to: [] }, { from: [], to: [] }])
      expect(await settle('1', fields)).toBe('SETTLEMENT_INVALID');
    expect(await Promise.all(['1.5', '-1', '', '9'.repeat(39)].map((cost) => settle(cost)))).toEqual([
      'AMOUNT_PRECISION',
      'AMOUNT_INVALID',
      'AMOUNT_INVALID',
      'AMOUNT_TOO_LARGE',
    ]);
    expect(await settle('1', { reservation: 'unknown' })).toBe('TRANSACTION_NOT_FOUND');
    expect(await shop.balances(grant)).toEqual(['100/100/0']);
  });

  describe('a tenant', () => {
    async function as(names: string[], actions: string[], method: string, fields: object): Promise<Answer> {
      const objects = (action: string) => (action === 'transfer' ? ['debit', 'credit'] : ['account']);
      const lines = names.flatMap((name) =>
        actions.flatMap((action) => objects(action).map((kind) => `p, t, ${kind}/L/${name}*, ${action}`)),
      );
      const access = accessUnder(await Policy.read(lines.join('\n')), 't');
      return serviceOf(shop.ledger, queueMicrotask)({ method, request: fields }, 60_000, access).catch(
        (error: unknown) => {
          if (error instanceof RefusedError) return { error: 'NOT_PERMITTED' };
          throw error;
        },
      );
    }
    const ALL = ['transfer', 'read', 'force'];
    const settleAs = async (names: string[], actions: string[], cost: string) =>
      summaryOf(await as(names, actions, 'Settle', request(cost)));

    test('needs force only for an overrun, and cannot settle what belongs to others', async () => {
      await reserve('100');
      expect(await settleAs([card, platform], ALL, '50')).toBe('TRANSACTION_NOT_FOUND');
      expect(await settleAs([seller], ALL, '50')).toBe('NOT_PERMITTED');
      expect(await settleAs([owner, seller], ['transfer', 'read'], '150')).toBe('NOT_PERMITTED');
      expect(await settleAs([owner, seller], ['transfer', 'read'], '50')).toBe('50 + 0');
    });

    test('finds, settles and refunds its reservation that held nothing', async () => {
      await shop.call('Send', { id: `${job} spent`, amount: 'all', ...parties() });
      expect(await reserve('all')).toEqual([]);
      expect(await as([card], ALL, 'GetTransaction', { id: job })).toMatchObject({ error: 'TRANSACTION_NOT_FOUND' });
      expect(await as([owner], ALL, 'GetTransaction', { id: job })).toMatchObject({ result: 'ok' });
      expect(await settleAs([card, seller], ALL, '25')).toBe('TRANSACTION_NOT_FOUND');
      expect(await settleAs([owner, seller], ALL, '25')).toBe('0 + 25');
      const refund = await as([owner, seller], ALL, 'ReverseTransaction', { id: `${job} refund`, transaction: job });
      expect([refund.result.result, await balances()]).toEqual(['ok', [0, 0, 600]]);
    });
  });
});

test('rules version 8 settles nothing, and its reservations are settled after the upgrade', async () => {
  shop = await Shop.open(1, 8);
  [owner, seller, job] = ['c', 'seller', 'job'];
  await shop.openAccounts([owner, seller]);
  expect(await reserve('all')).toEqual([]);
  expect(await settle('25')).toBe('RULES_TOO_OLD');
  shop.upgrade(9);
  await expectOnce('25', '0 + 25');
  await shop.finish();
});

test.each([1, 4])(
  'if an old hold and send have one id, from decides which is settled (%i partitions)',
  async (count) => {
    shop = await Shop.open({ partitions: count, hasKeys: count > 1 }, 9);
    [owner, card, seller, platform, job] = ['{c}', '{card}', '{seller}', '{platform}', 'job'];
    await shop.openAccounts([owner, card, seller, platform]);
    await Promise.all([fund(owner, '500'), fund(card, '500')]);
    await reserve('100');
    await shop.pay([
      { id: job, kind: TransferKind.PENDING, debit_account: card, credit_account: platform, amount: '7' },
    ]);
    shop.upgrade(10);
    expect(await settle('100')).toBe('100 + 0');
    expect(await shop.balances(card)).toEqual(['500/7/0']);
    await shop.finish();
  },
);
