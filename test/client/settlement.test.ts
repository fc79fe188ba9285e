/** What can go wrong between the steps of a settlement. test/languages/credits.test.ts has the results in all clients. */
import { type FlowOutcome, LedgerClient, LedgerError, type SettleInput, uuidV7 } from '../../src/client';
import { type EmbeddedLedger } from '../../src/embedded';
import { derivedId } from '../../src/ledger/commands/derived-id';
import { formatId, normaliseId } from '../../src/ledger/commands/identifiers';
import { startLedger } from '../support/embedded-ledger';

const DAY_MS = 86_400_000;

let ledger: EmbeddedLedger;
let client: LedgerClient;
let number = 0;
let [owner, grant, job] = ['', '', ''];

const connect = () => LedgerClient.connect({ addresses: [ledger.address], timeoutMs: 60_000 });
const parties = () => ({ from: [{ account: owner, grants: true }], to: [{ account: 'used' }] });
const settle = (cost: string, more: Partial<SettleInput> = {}) => client.settle(job, { cost, ...parties(), ...more });
const reserve = (amount: string) => client.send({ id: job, amount, ...parties(), pending: true, timeoutMs: DAY_MS });

/** Returns the posted balances of the grant and its owner, and checks that nothing is on hold. */
async function balances(): Promise<string[]> {
  const found = (await client.balances([grant, owner])).balances;
  expect(found.map(({ debitsPending }) => debitsPending)).toEqual(['0.00', '0.00']);
  return found.map(({ posted }) => posted);
}

/** Makes the holds expire in a millisecond, which has passed when the ledger applies the next request. */
async function expire(count = Infinity): Promise<void> {
  const { transfers } = await client.getTransaction(job);
  for (const { id } of transfers.slice(0, count)) await client.adjust(id, { timeoutMs: 1 });
  const { timestamp } = await client.transfer({ debitAccount: 'issued', creditAccount: 'used', amount: '1' });
  while (Date.now() * 1000 <= timestamp + 2000) await client.balance('used');
}

beforeAll(async () => {
  ledger = await startLedger({ inMemory: true });
  client = await connect();
  await client.openAccounts(['issued', 'used'].map((name) => ({ name, ledger: 'USD', minBalance: null })));
});

beforeEach(async () => {
  [owner, grant, job] = [`c${++number}`, `c${number}:may`, `job-${number}`];
  await client.openAccounts([
    { name: owner, ledger: 'USD' },
    { name: grant, ledger: 'USD', grant: { of: owner } },
  ]);
  await client.transfers([
    { debitAccount: 'issued', creditAccount: grant, amount: '120' },
    { debitAccount: 'issued', creditAccount: owner, amount: '500' },
  ]);
});

afterEach(() => jest.restoreAllMocks());

afterAll(async () => {
  await client.close();
  await ledger.stop();
});

test('a failed send of the rest is not reported as nothing done, and a repeat finishes it', async () => {
  await reserve('100');
  jest.spyOn(client, 'send').mockRejectedValueOnce(new LedgerError('UNAVAILABLE', 'NO_LEADER', 'Nothing was done.'));
  await expect(settle('150')).rejects.toMatchObject({
    outcomeUnknown: true,
    id: job,
    message: expect.stringMatching(/was posted.*NO_LEADER: "Nothing was done.*Call settle again/),
  });
  expect(await settle('100')).toMatchObject({ result: 'exists_with_different_labels', posted: '0.00', sent: '0.00' });
  expect(await settle('150.0')).toMatchObject({ result: 'ok', replayed: false, posted: '100.00', sent: '50.00' });
  expect(await balances()).toEqual(['0.00', '470.00']);
});

test('an expiry between the lookup and the post leads to one send, which can use the reserved grant', async () => {
  await reserve('100');
  const post = client.postTransaction.bind(client);
  jest.spyOn(client, 'postTransaction').mockImplementationOnce((...args) => expire().then(() => post(...args)));
  expect(await settle('150')).toMatchObject({ result: 'ok', posted: '0.00', sent: '150.00' });
  expect(await settle('150')).toMatchObject({ result: 'ok', replayed: true, sent: '150.00' });
  expect(await balances()).toEqual(['0.00', '470.00']);
});

test('a caller that saw the open reservation finds the send that another made after the expiry', async () => {
  await reserve('100');
  const post = client.postTransaction.bind(client);
  jest.spyOn(client, 'postTransaction').mockImplementationOnce(async (...args) => {
    await expire();
    await settle('150');
    return post(...args);
  });
  expect(await settle('150')).toMatchObject({ result: 'ok', replayed: true, sent: '150.00' });
  expect(await balances()).toEqual(['0.00', '470.00']);
});

test('if only one hold has expired, the others are released', async () => {
  await reserve('200');
  await expire(1);
  expect(await settle('130')).toMatchObject({ result: 'ok', posted: '0.00', sent: '130.00' });
  expect(await balances()).toEqual(['0.00', '490.00']);
});

test('a repeat finds what was posted of a reservation that had been reduced', async () => {
  await reserve('200');
  await client.voidTransaction(job, { amount: '110' });
  for (const replayed of [false, true])
    expect(await settle('150')).toMatchObject({ result: 'ok', replayed, posted: '90.00', sent: '60.00' });
  expect(await balances()).toEqual(['0.00', '470.00']);
});

test.each([
  ['voidTransaction', 'pending_transfer_already_voided', '120.00'],
  ['postTransaction', 'pending_transfer_already_posted', '20.00'],
] as const)('nothing is charged after %s', async (method, result, left) => {
  await reserve('100');
  await client[method](job);
  expect(await settle('150')).toMatchObject({ result, posted: '0.00', sent: '0.00' });
  expect(await balances()).toEqual([left, '500.00']);
});

describe('a single hold', () => {
  const hold = (timeoutMs = DAY_MS) =>
    client.hold({ id: job, debitAccount: owner, creditAccount: 'used', amount: '100', timeoutMs });

  test.each([
    ['0', '0.00', '0.00', 1, '500.00'],
    ['40', '40.00', '0.00', 1, '460.00'],
    ['100', '100.00', '0.00', 1, '400.00'],
    ['150', '100.00', '50.00', 2, '350.00'],
  ])('is settled between its own accounts for %s', async (cost, posted, sent, count, left) => {
    await hold();
    for (const replayed of [false, true]) {
      const settlement = await client.settle(job, { cost });
      expect(settlement).toMatchObject({ result: 'ok', message: '', replayed, posted, sent });
      expect(settlement.transactions).toHaveLength(count);
    }
    expect(await balances()).toEqual(['120.00', left]);
  });

  test('is charged with a send after its expiry', async () => {
    const { timestamp } = await hold(1);
    while (Date.now() * 1000 <= timestamp + 2000) await client.balance('used');
    expect(await client.settle(job, { cost: '40' })).toMatchObject({ result: 'ok', posted: '0.00', sent: '40.00' });
    expect(await balances()).toEqual(['120.00', '460.00']);
  });
});

test('a cost of zero uses up the id if a capture has ended one hold and the other has expired', async () => {
  await reserve('200');
  await client.postTransaction(job, { amount: '120', keepRest: true });
  await expire();
  const sends = jest.spyOn(client, 'send');
  expect(await settle('0')).toMatchObject({ result: 'ok', posted: '0.00', sent: '0.00' });
  expect(sends.mock.calls.map(([{ to }]) => to)).toEqual([parties().to]);
  expect((await settle('30')).result).toBe('exists_with_different_transfers');
  expect(await balances()).toEqual(['0.00', '500.00']);
});

test('a cost of zero voids the hold that has not expired, and another cost is then refused', async () => {
  await reserve('200');
  await expire(1);
  while ((await client.getTransaction(job)).held !== '80.00') await client.balance(owner);
  expect((await settle('0')).result).toBe('ok');
  expect((await settle('30')).result).toBe('exists_with_different_transfers');
  expect(await balances()).toEqual(['120.00', '500.00']);
});

test('another cost is refused after a cost of zero, if a capture has used up the first hold', async () => {
  await reserve('200');
  await client.postTransaction(job, { amount: '120', keepRest: true });
  expect((await settle('0')).result).toBe('ok');
  expect((await settle('30')).result).toBe('exists_with_different_transfers');
  expect(await balances()).toEqual(['0.00', '500.00']);
});

test('an open hold stays if another request has used the id of the settlement', async () => {
  await reserve('200');
  await client.postTransaction(job, { amount: '120', keepRest: true });
  await client.send({ id: formatId(derivedId(normaliseId(job)!, 'settle')), amount: '1', ...parties() });
  expect((await settle('30')).result).toBe('exists_with_different_transfers');
  expect((await client.getTransaction(job)).held).toBe('80.00');
});

test('nothing is charged if one transaction has captured one hold and then voided the other', async () => {
  await reserve('200');
  const [first, second] = (await client.getTransaction(job)).transfers.map(({ id }) => id);
  const { result } = await client.transaction({
    transfers: [
      { kind: 'post', pendingId: first!, amount: '120', keepRest: true },
      { kind: 'void', pendingId: second! },
    ],
  });
  expect([result, (await settle('30')).result]).toEqual(['ok', 'pending_transfer_already_posted']);
});

test('captures with labels use up a reservation, in any order of its holds', async () => {
  const from = [{ account: grant, max: '120' }, { account: owner, max: '30' }, { account: 'issued' }];
  await client.send({ id: job, amount: '230', ...parties(), from, pending: true });
  const [first, second, third] = (await client.getTransaction(job)).transfers.map(({ id }) => id);
  await client.post(second!, { amount: '30', keepRest: true, labels: { step: '1' } });
  await client.void(third!);
  await client.post(first!, { amount: '120', keepRest: true, labels: { step: '2' } });
  expect(await settle('20')).toMatchObject({ result: 'ok', sent: '20.00' });
});

test('if a hold and a send have the same id, from decides which is settled', async () => {
  await reserve('100');
  await client.hold({ id: job, debitAccount: owner, creditAccount: 'used', amount: '7' });
  expect(await settle('100')).toMatchObject({ result: 'ok', posted: '100.00' });
  expect((await client.getTransfer(job)).hold?.status).toBe('pending');
});

test.each([
  ['void 80, post 120, post 30', 'ok', '450.00'],
  ['post 120, void 80, post 30', 'ok', '450.00'],
  ['post 120, post 30, void 80', 'pending_transfer_already_posted', '470.00'],
  ['void 80, post 120, void 30', 'pending_transfer_already_posted', '500.00'],
])('the last step of "%s" decides whether the reservation is used up', async (steps, result, left) => {
  const from = [{ account: grant, max: '120' }, { account: owner, max: '30' }, { account: 'issued' }];
  await client.send({ id: job, amount: '230', ...parties(), from, pending: true });
  for (const [action, amount] of steps.split(', ').map((step) => step.split(' ') as [string, string])) {
    const { result: stepResult } = await (action === 'void'
      ? client.voidTransaction(job, { amount, divide: 'in_order' })
      : client.postTransaction(job, { amount, divide: 'in_order', keepRest: true }));
    expect(stepResult).toBe('ok');
  }
  expect((await settle('20')).result).toBe(result);
  expect(await balances()).toEqual(['0.00', left]);
});

test('each repeat after a refusal for a closed account uses one more id, and only one of them pays', async () => {
  await reserve('100');
  await expire();
  while ((await client.getTransaction(job)).held !== '0.00') await client.balance(owner);
  await client.updateAccounts([{ account: owner, closed: true }]);
  const sends = jest.spyOn(client, 'send');
  for (const count of [1, 3]) {
    const refusal = await settle('150');
    expect(refusal).toMatchObject({ result: 'debit_account_closed', replayed: false, sent: '0.00' });
    expect(refusal.message).toBe(refusal.transactions[0]!.message);
    expect(sends).toHaveBeenCalledTimes(count);
  }
  await client.updateAccounts([{ account: owner, closed: false }]);
  for (const replayed of [false, true])
    expect(await settle('150')).toMatchObject({ result: 'ok', replayed, sent: '150.00' });
  expect(await balances()).toEqual(['0.00', '470.00']);
});

test('a settlement tries at most 100 ids', async () => {
  await reserve('100');
  await client.updateAccounts([{ account: owner, closed: true }]);
  const refusal = (await settle('150')).transactions[1] as FlowOutcome;
  const sends = jest.spyOn(client, 'send').mockRejectedValue(new Error('The settlement has tried too many ids.'));
  for (let i = 0; i < 100; i++) sends.mockResolvedValueOnce({ ...refusal, replayed: true });
  expect((await settle('150')).result).toBe('debit_account_closed');
  expect(new Set(sends.mock.calls.map(([{ id }]) => id)).size).toBe(100);
});

describe('a reservation that found nothing to hold', () => {
  test('is charged once with a forced send, which uses credits that have arrived since', async () => {
    await client.send({ amount: 'all', ...parties() });
    expect(await reserve('all')).toMatchObject({ result: 'ok', transfers: [] });
    await client.transfer({ debitAccount: 'issued', creditAccount: grant, amount: '10' });
    for (const empty of [{ from: [] }, { to: [] }])
      await expect(settle('25', empty)).rejects.toThrow('from and to must name accounts');
    for (const replayed of [false, true])
      expect(await settle('25')).toMatchObject({ result: 'ok', replayed, posted: '0.00', sent: '25.00' });
    expect((await settle('0')).result).toBe('exists_with_different_transfers');
    expect(await balances()).toEqual(['0.00', '-15.00']);
  });

  test.each([
    ['0', undefined],
    ['7', '-7'],
  ])('charges %s to an account that the send would open', async (cost, posted) => {
    await client.createLedgers([{ code: 'TOKENS', scale: 0, autoOpen: true }]);
    await client.openAccounts([{ name: 'tokens', ledger: 'TOKENS' }]);
    const sides = { from: [{ account: `new-${owner}` }], to: [{ account: 'tokens' }] };
    await client.send({ id: job, amount: 'all', ...sides, ledger: 'TOKENS', pending: true });
    await expect(settle(cost, { ...sides, to: [{ account: 'typo' }] })).rejects.toMatchObject({
      details: { field: 'input.from' },
    });
    expect(await settle(cost, sides)).toMatchObject({ result: 'ok', posted: '0', sent: cost });
    const [balance] = (await client.balances([`new-${owner}`])).balances;
    expect(balance?.ledger ? balance.posted : undefined).toBe(posted);
  });

  test('differs from one that was refused', async () => {
    expect((await reserve('1000')).result).toBe('insufficient_funds');
    await expect(settle('25')).rejects.toMatchObject({ details: { field: 'reservation' } });
  });
});

describe('with several destinations', () => {
  type To = NonNullable<SettleInput['to']>;
  let [seller, platform] = ['', ''];

  async function reserveFor(
    first: Omit<To[number], 'account'>,
    from: NonNullable<SettleInput['from']> = parties().from,
  ) {
    [seller, platform] = [`seller-${number}`, `platform-${number}`];
    await client.openAccounts([seller, platform].map((name) => ({ name, ledger: 'USD' })));
    const to = [
      { account: seller, ...first },
      { account: platform, share: 'remaining' },
    ];
    await client.send({ id: job, amount: '200', from, to, pending: true, timeoutMs: DAY_MS });
    return { from, to };
  }

  const received = async () => (await client.balances([seller, platform])).balances.map(({ posted }) => Number(posted));

  test.each([
    [{ share: '80%' }, '100', false, [80, 20]],
    [{ share: '80%' }, '200', false, [160, 40]],
    [{ share: '80%' }, '300', false, [240, 60]],
    [{ share: '80%' }, '100', true, [80, 20]],
    [{ share: '80%', upTo: '170' }, '300', false, [170, 130]],
    [{ amount: '150' }, '200', false, [150, 50]],
    [{ amount: '150' }, '0', false, [0, 0]],
    [{ amount: '150' }, '300', true, [150, 150]],
    [{ share: '80%', max: '170' }, '300', true, [170, 130]],
    [{ upTo: '150' }, '100', true, [100, 0]],
  ])('%j gets its part of a cost of %s (expired: %s)', async (first, cost, isExpired, expected) => {
    const sides = await reserveFor(first);
    if (isExpired) await expire();
    while (isExpired && (await client.getTransaction(job)).held !== '0.00') await client.balance(owner);
    for (const replayed of [false, true]) expect(await settle(cost, sides)).toMatchObject({ result: 'ok', replayed });
    expect(await received()).toEqual(expected);
  });

  test.each([
    [{ amount: '150' }, '100'],
    [{ amount: '150' }, '300'],
    [{ share: '80%', max: '170' }, '100'],
    [{ share: '80%', max: '170' }, '300'],
    [{ upTo: '150' }, '100'],
  ])('%j is refused for a cost of %s', async (first, cost) => {
    await expect(settle(cost, await reserveFor(first))).rejects.toMatchObject({ details: { field: 'input.to' } });
    expect((await client.getTransaction(job)).held).toBe('200.00');
  });

  test('a fixed amount applies to the whole cost once one hold has expired', async () => {
    const sides = await reserveFor({ amount: '150' });
    await expire(1);
    while ((await client.getTransaction(job)).held === '200.00') await client.balance(owner);
    expect(await settle('300', sides)).toMatchObject({ result: 'ok', sent: '300.00' });
    expect(await received()).toEqual([150, 150]);
  });

  test('a source with a max that paid nothing of the reservation can pay the rest', async () => {
    const sides = await reserveFor({ share: '80%' }, [{ account: owner }]);
    const from = [{ account: grant, max: '50' }, { account: owner }];
    expect(await settle('300', { ...sides, from })).toMatchObject({ result: 'ok', sent: '100.00' });
    expect(await balances()).toEqual(['70.00', '250.00']);
  });

  test('a source does not pay its max twice', async () => {
    const sides = await reserveFor({ share: '80%' }, [{ account: grant, max: '50' }, { account: owner }]);
    await expect(settle('300', sides)).rejects.toMatchObject({ details: { field: 'input.from' } });
    expect(await settle('100', sides)).toMatchObject({ result: 'ok' });
    expect([await received(), await balances()]).toEqual([
      [80, 20],
      ['70.00', '450.00'],
    ]);
  });
});

describe('the division of the post', () => {
  const [ONE_PAYEE, PASSED_ON] = ['grant>seller 120, owner>seller 80', 'owner>seller 200, seller>platform 40'];
  const [ONE_HOLD_EACH, MIXED] = [
    'owner>seller 160, owner>platform 40',
    'grant>seller 120, owner>seller 40, owner>platform 40',
  ];

  /** Places the holds, and returns a function that settles them and resolves to the posts that it has requested. */
  async function settlerOf(holds: string): Promise<(cost: string) => Promise<string>> {
    const names: Record<string, string> = { owner, grant, seller: `seller-${number}`, platform: `platform-${number}` };
    await client.openAccounts(
      [names.seller!, names.platform!].map((name) => ({ name, ledger: 'USD', minBalance: null })),
    );
    const transfers = holds.split(', ').map((hold) => {
      const [from, to, amount] = hold.split(/[> ]/) as [string, string, string];
      return {
        kind: 'pending',
        debitAccount: names[from]!,
        creditAccount: names[to]!,
        amount,
        timeoutMs: DAY_MS,
      } as const;
    });
    expect(await client.transaction({ id: job, transfers })).toMatchObject({ result: 'ok' });
    const posts = jest.spyOn(client, 'postTransaction');
    return async (cost) => {
      posts.mockClear();
      await settle(cost);
      return posts.mock.calls.map(([, input]) => `${Number(input!.amount)} ${input!.divide}`).join(', ');
    };
  }

  test.each([
    [ONE_PAYEE, '100', '100 in_order'],
    [PASSED_ON, '100', '100 in_order'],
    [ONE_HOLD_EACH, '100', '100 proportional'],
    [MIXED, '200', '200 proportional'],
    [MIXED, '300', '200 proportional'],
  ])('of %s for a cost of %s is %s, which needs no rules version 8', async (holds, cost, expected) => {
    const postsFor = await settlerOf(holds);
    expect([await postsFor(cost), await postsFor(cost)]).toEqual([expected, expected]);
  });

  test('is per_payee for a part of other holds, and only a repeat with the same cost tries both divisions', async () => {
    const postsFor = await settlerOf(MIXED);
    expect([await postsFor('100'), await postsFor('100'), await postsFor('50'), await postsFor('150')]).toEqual([
      '100 per_payee',
      '100 proportional, 100 per_payee',
      '50 proportional',
      '100 proportional',
    ]);
    expect(await balances()).toEqual(['40.00', '480.00']);
  });

  test('needs no rules version 8 after an expiry', async () => {
    const postsFor = await settlerOf(MIXED);
    await expire(1);
    while ((await client.getTransaction(job)).held !== '80.00') await client.balance(owner);
    expect([await postsFor('50'), await postsFor('50')]).toEqual(['50 proportional', '50 proportional']);
  });
});

test('a refusal of the rest says what was posted', async () => {
  await reserve('100');
  await client.updateAccounts([{ account: owner, closed: true }]);
  expect(await settle('150')).toMatchObject({ result: 'debit_account_closed', posted: '100.00', sent: '0.00' });
});

test('the cost is charged in addition to an earlier partial capture, and another cost is explained', async () => {
  await reserve('100');
  await client.postTransaction(job, { amount: '30', keepRest: true });
  for (const replayed of [false, true])
    expect(await settle('90')).toMatchObject({ result: 'ok', replayed, posted: '70.00', sent: '20.00' });
  expect((await settle('120')).message).toContain(`An earlier call to settle ${job} had another cost`);
  expect(await balances()).toEqual(['0.00', '500.00']);
});

test('the cost is sent if partial captures have used up the holds of a grant and of its owner', async () => {
  await reserve('200');
  for (const amount of ['150', '50']) await client.postTransaction(job, { amount, keepRest: true });
  for (const replayed of [false, true])
    expect(await settle('20')).toMatchObject({ result: 'ok', replayed, posted: '0.00', sent: '20.00' });
  expect((await settle('30')).result).toBe('exists_with_different_transfers');
  expect(await balances()).toEqual(['0.00', '400.00']);
});

test('nothing is charged if a last capture follows a partial one', async () => {
  await reserve('200');
  await client.postTransaction(job, { amount: '150', keepRest: true });
  await client.postTransaction(job, { amount: '50' });
  expect(await settle('20')).toMatchObject({ result: 'pending_transfer_already_posted', sent: '0.00' });
  expect(await balances()).toEqual(['0.00', '420.00']);
});

test('both transactions have the details, and ids with the time of the reservation', async () => {
  job = uuidV7();
  await reserve('100');
  const { transactions } = await settle('150', { code: 7, labels: { team: 'a' }, returnBalances: true });
  expect(transactions[1]!.balances).toContainEqual(expect.objectContaining({ account: owner, spendable: '470.00' }));
  for (const { id } of transactions) {
    expect(id.slice(0, 15)).toBe(job.slice(0, 15));
    const labels = { team: 'a', settles: job, settled_cost: '150.00' };
    expect((await client.getTransaction(id)).transfers[0]).toMatchObject({ code: 7, labels });
  }
});

test('wrong arguments are refused before anything is posted', async () => {
  await reserve('100');
  await client.transfer({ id: `${job}-paid`, debitAccount: 'issued', creditAccount: 'used', amount: '1' });
  for (const [call, field] of [
    [() => settle('150.001'), 'input.cost'],
    [() => settle('-1'), 'input.cost'],
    [() => settle('9'.repeat(37)), 'input.cost'],
    [() => settle('1', { labels: { settled_cost: '2' } }), 'input.labels'],
    [() => client.settle(job, { cost: '1' }), 'input.from'],
    [() => client.settle(job, { cost: '1', from: parties().from }), 'input.from'],
    [() => client.settle(`${job}-paid`, { cost: '1' }), 'reservation'],
  ] as const)
    await expect(call()).rejects.toMatchObject({ reason: 'INVALID_ARGUMENT', details: { field } });
  await expect(settle('1,5')).rejects.toThrow('The cost must be a plain decimal');
  await expect(client.settle(job, { cost: '1' })).rejects.toThrow('is a send or a transaction');
  await expect(client.settle('unknown', { cost: '1' })).rejects.toMatchObject({ code: 'NOT_FOUND' });
  expect((await client.getTransaction(job)).held).toBe('100.00');
});

test('closing the client waits for all steps', async () => {
  await reserve('100');
  const other = await connect();
  const settled = other.settle(job, { cost: '150', ...parties() });
  await other.close();
  expect(await settled).toMatchObject({ result: 'ok', sent: '50.00' });
  await expect(other.settle(job, { cost: '150', ...parties() })).rejects.toMatchObject({ reason: 'CLIENT_CLOSED' });
});

test('an account that the client returned can be opened again with its grant', async () => {
  const terms = { of: owner, expiresAt: '2090-06-01', priority: 0 };
  await client.openAccounts([{ name: `${owner}:june`, ledger: 'USD', grant: terms, timeZone: 'Europe/Berlin' }]);
  const { account } = await client.account(`${owner}:june`);
  expect(account.grant).toEqual({ ...terms, expiresAt: Date.parse('2090-05-31T22:00Z') * 1000, expired: false });
  expect(await client.openAccounts([account])).toMatchObject([{ result: 'ok', replayed: true }]);
});
