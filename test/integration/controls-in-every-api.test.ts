/** What docs/controls.md promises, through HTTP, the client and the command line of a real node. */
import { LedgerClient, partitionOfKey } from '../../src/client';
import { ACTIONS } from '../../src/security/permissions/objects';
import { ledger } from '../cli/ledger/run-command';
import { ClusterInProcess, STEADY } from '../support/cluster-process';
import { pinnedClient } from '../support/pinned-client';

const POLICY = [
  ...ACTIONS.map((action) => `p, root, *, ${action}`),
  'p, cards, *, transfer',
  'p, cards, account/EUR/wallet:*, force',
  'p, cards, account/EUR/wallet:*, read',
  ...['open', 'read', 'force'].map((action) => `p, other, account/EUR/other:*, ${action}`),
  ...['debit', 'credit'].map((side) => `p, other, ${side}/EUR/other:*, transfer`),
  'p, till, *, transfer',
  'p, till, *, open',
  'p, shop, account/EUR/shop:*, read',
  'p, shop, debit/EUR/wallet:*, transfer',
  'p, shop, credit/EUR/shop:*, transfer',
];
const keys: Record<string, string> = {};
let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;
/** New for each test. The accounts are in different partitions, and the wallet has 50.00. */
let [id, wallet, shop, fees] = ['', '', '', ''];
let tests = 0;

async function http(call: string, body?: object, who = 'root', headers = {}): Promise<any> {
  const [method, path] = call.split(' ') as [string, string];
  const response = await fetch(`http://${cluster.nodes.at(-1)!.addresses.http}/api/v1${path}`, {
    method,
    headers: { authorization: `Bearer ${keys[who]}`, ...headers },
    ...(body && { body: JSON.stringify(body) }),
  });
  return { status: response.status, ...((await response.json()) as object) };
}

async function command(line: string, stdin = ''): Promise<string> {
  const { stdout, stderr } = await ledger(['--addr', cluster.addresses[0]!, ...line.split(' ')], {
    stdin,
    environment: { LEDGER_ACCESS_TOKEN: keys.root! },
  });
  return stdout + stderr;
}

const pay = (amount: string) => ({ debitAccount: wallet, creditAccount: shop, amount });
const payment = (amount: string) => ({ from: wallet, to: shop, amount });
const posted = (response): string[] => response.balances.map((balance) => balance.posted);
const split = (amount: string) => ({
  amount,
  from: [{ account: wallet }],
  to: [
    { account: shop, share: 'remaining' },
    { account: fees, share: '10%', max: '2.50' },
  ],
});

jest.setTimeout(300_000);

// The client and HTTP use the last node.
describe.each([
  ['with one partition, through a follower', ['--partitions', '1']],
  ['with partitions on another node', ['--partitions', '5', '--partition-replicas', '3']],
])('%s', (_, flags) => {
  beforeAll(async () => {
    cluster = await ClusterInProcess.start({ nodes: 2, nonVoters: 1, flags: [...flags, ...STEADY] });
    const options = { addresses: cluster.addresses, timeoutMs: 60_000 };
    const first = await LedgerClient.connect({ ...options, refusals: 'return' });
    keys.root = await first.createAccessKey('root');
    await first.close();
    client = await pinnedClient(cluster.addresses[1]!, { accessToken: keys.root });
    for (const name of ['cards', 'till', 'shop', 'other']) keys[name] = await client.createAccessKey(name);
    await client.setAccessPolicy(POLICY.join('\n'));
    await client.createLedgers([{ code: 'EUR', scale: 2 }]);
    await client.openAccounts([{ name: 'bank', ledger: 'EUR', minBalance: null }]);
  });

  afterAll(async () => {
    await client?.close();
    await cluster?.close();
  });

  beforeEach(async () => {
    id = `t${++tests}`;
    const nameIn = (partition: number, role: string): string =>
      Array.from({ length: 100 }, (_, i) => `${role}:${id}-${i}`).find(
        (name) => partitionOfKey(name, 4) === partition,
      )!;
    [wallet, shop, fees] = [nameIn(1, 'wallet'), nameIn(2, 'shop'), nameIn(3, 'fees')];
    await client.openAccounts([wallet, shop, fees].map((name) => ({ name, ledger: 'EUR' })));
    await client.transfer({ debitAccount: 'bank', creditAccount: wallet, amount: '50' });
  });

  describe('forced requests', forcedRequests);
  describe('the permission force', permission);
  describe('accounts', accounts);
  describe('resulting balances', resultingBalances);
  describe('sends and holds', sendsAndHolds);
  describe('bad input', badInput);
  describe('forms', forms);
});

function forcedRequests(): void {
  test('a tip overdraws the wallet, which is listed until it recovers', async () => {
    await client.hold({ ...pay('50'), id });
    const tip = await http(
      `POST /transfers/${id}/post`,
      { id: `${id}-tip`, amount: '55', force: true, return_balances: true },
      'cards',
    );
    expect(tip.balances).toEqual([{ account: wallet, posted: '-5.00', available: '-5.00' }]);
    expect(await http(`GET /transfers/${id}-tip`)).toMatchObject({ id: `${id}-tip`, force: true });
    expect(await command(`lookup ${id}-tip`)).toMatch(/forced +yes/);
    expect((await http('GET /accounts?overdrawn=true')).accounts).toMatchObject([{ name: wallet }]);
    await client.transfer({ debitAccount: 'bank', creditAccount: wallet, amount: '5' });
    expect(await command('account list --overdrawn')).not.toContain(wallet);
  });

  test('force applies to a whole transaction, or to one of its transfers', async () => {
    const forced = { ...payment('60'), force: true };
    expect(await http('POST /transactions', { id, transfers: [forced, payment('1')] })).toMatchObject({
      code: 'insufficient_funds',
    });
    expect(await http('POST /transactions', { id: `${id}a`, transfers: [payment('1'), forced] })).toMatchObject({
      status: 201,
    });
    expect(await http('POST /transactions', { id: `${id}b`, transfers: [payment('1')], force: true })).toMatchObject({
      status: 201,
    });
    expect(await command('transaction --force --return-balances', JSON.stringify([payment('1')]))).toContain('-13.00');
    await client.send({ amount: 'all', from: [{ account: shop }], to: [{ account: 'bank' }] });
    expect(posted(await client.reverseTransaction(`${id}a`, { force: true, returnBalances: true }))).toEqual([
      '-61.00',
      '48.00',
    ]);
  });
}

function permission(): void {
  test("gives another tenant no access to a wallet's controls", async () => {
    const own = `other:${id}`;
    await client.send({ ...split('60'), id, force: true, pending: true });
    for (const name of [own, `${own}:shop`]) await http('POST /accounts', { name, ledger: 'EUR' }, 'other');
    const forced = { id: `${id}x`, force: true, return_balances: true };
    for (const [status, call, body] of [
      [403, 'POST /transfers', { ...forced, from: wallet, to: own, amount: '1' }],
      [404, `POST /transactions/${id}/post`, forced],
      [404, `PATCH /transactions/${id}`, { labels: { by: 'other' } }],
      [403, `PATCH /accounts/${wallet}`, { frozen: 'all' }],
      [403, `PATCH /accounts/${wallet}`, { spending_limits: [{ per: 'day', amount: '0.001' }] }],
      [403, `GET /accounts/${wallet}/holds`, undefined],
      [201, 'POST /transfers', { ...forced, from: own, to: `${own}:shop`, amount: '1' }],
    ] as const)
      expect([call, (await http(call, body, 'other')).status]).toEqual([call, status]);
    expect((await http('GET /accounts?overdrawn=true', undefined, 'other')).accounts).toMatchObject([{ name: own }]);
  });

  test('is needed for every kind of request', async () => {
    await client.transaction({ id, transfers: [{ ...pay('5'), id: `${id}-leg` }] });
    const requests = [
      ['/transfers', { from: shop, to: wallet, amount: '9' }],
      [`/transfers/${id}-leg/reverse`, {}],
      [`/transactions/${id}/reverse`, {}],
      ['/transactions', { transfers: [payment('1'), { from: shop, to: wallet, amount: '9' }] }],
      ['/transactions', { send: { amount: '9', from: [{ account: shop }], to: [{ account: wallet }] } }],
    ] as const;
    for (const who of ['till', 'cards'])
      for (const [path, body] of requests)
        expect(await http(`POST ${path}`, { ...body, id: `${id}x`, force: true }, who)).toMatchObject({
          status: 403,
          message: expect.stringContaining('to force'),
        });
    expect((await client.balance(shop)).posted).toBe('5.00');
  });

  test.each([{ frozen: 'credits' }, { max_balance: '60' }])(
    'is needed on a payee with %j, except for a retry',
    async (change) => {
      const force = (key: string) => http('POST /transfers', { ...payment('60'), id: key, force: true }, 'cards');
      expect((await force(id)).status).toBe(201);
      await http(`PATCH /accounts/${shop}`, change);
      expect([(await force(`${id}x`)).status, (await force(id)).status]).toEqual([403, 201]);
    },
  );
}

function accounts(): void {
  test('a freeze blocks the chosen side', async () => {
    expect(await http(`PATCH /accounts/${wallet}`, { frozen: 'debits' })).toMatchObject({ frozen: 'debits' });
    expect((await client.transfer(pay('1'))).result).toBe('debit_account_frozen');
    await command(`account unfreeze ${wallet}`);
    await command(`account freeze ${shop} --only credits`);
    expect(await command(`account get ${shop}`)).toMatch(/frozen +credits/);
    expect(await http('POST /transfers', { ...payment('1'), id })).toMatchObject({
      status: 422,
      code: 'credit_account_frozen',
    });
  });

  test('a second freeze adds to the first, also if they overlap, and one side can be lifted', async () => {
    await Promise.all(['debits', 'credits'].map((frozen) => http(`PATCH /accounts/${wallet}`, { frozen })));
    expect(await command(`account freeze ${wallet} --only credits`)).toMatch(/ok +all +all/);
    expect(await command(`account unfreeze ${wallet} --only credits`)).toMatch(/ok +all +debits/);
    expect((await client.transfer(pay('1'))).result).toBe('debit_account_frozen');
    await client.updateAccounts([{ account: wallet, frozen: 'credits', unfreeze: 'debits' }]);
    await command(`account freeze ${wallet} --only debits`);
    const { events } = await http(`GET /events?account=${wallet}&type=account.updated`);
    expect(events.slice(1).map(({ data }) => data.frozen)).toEqual(['all', 'debits', 'credits', 'all']);
    expect((await http(`PATCH /accounts/${wallet}`, { frozen: 'all', unfreeze: 'debits' })).status).toBe(400);
  });

  test('only a caller who may read an account sees what is left of its limits', async () => {
    await command(`account limits ${wallet} --spending-limit amount=30,count=2,per=month,time_zone=Europe/Berlin`);
    expect((await client.transfer(pay('31'))).result).toBe('spending_limit_exceeded');
    const limit = { amount: '30.00', count: 2, per: 'month', time_zone: 'Europe/Berlin' };
    expect((await http(`GET /accounts/${wallet}`)).spending_limits).toEqual([
      { ...limit, amount_left: '30.00', count_left: 2, resets_at: expect.any(Number) },
    ]);
    expect((await http(`PATCH /accounts/${wallet}`, { closed: false }, 'till')).spending_limits).toEqual([limit]);
    expect(await command(`account get ${wallet}`)).toContain('30.00 and 2 debits left until');
  });

  test("an account can leave the chart's limits and return to them", async () => {
    await http('POST /ledgers/EUR/chart', {
      accounts: [{ pattern: wallet, type: 'liability', spending_limits: [{ count: 0, per: 'day' }] }],
    });
    const chart = await command('chart show --ledger EUR');
    expect(await http('POST /ledgers/EUR/chart', { accounts: [{ pattern: wallet, type: 'liability' }] })).toMatchObject(
      { code: 'spending_limit_dropped' },
    );
    await client.accounting.setChart('EUR', { accounts: [], replaceLimits: true });
    await command('chart set -', chart);
    expect(await http(`PATCH /accounts/${wallet}`, { spending_limits: [] })).toMatchObject({
      status: 422,
      code: 'spending_limit_dropped',
    });
    const further = `account limits ${wallet} --spending-limit amount=80,per=transaction`;
    expect(await command(further)).toContain('--replace-limits');
    expect(await command(`${further} --replace-limits`)).toMatch(/ ok/);
    for (const [spending_limits, result] of [
      [[], 'ok'],
      ['default', 'spending_limit_exceeded'],
    ]) {
      await http(`PATCH /accounts/${wallet}`, { spending_limits, replace_limits: true });
      expect((await client.transfer(pay('1'))).result).toBe(result);
    }
    expect((await client.account(wallet)).account).toMatchObject({
      spendingLimitsFromChart: true,
      spendingLimits: [{ count: 0, countLeft: 0 }],
    });
  });
}

function resultingBalances(): void {
  test('overlapping writes each get their own balance, also when retried', async () => {
    const writeAll = () =>
      Promise.all(
        [1, 2, 3].flatMap((i) => [
          client.transfer({ ...pay('2'), id: `${id}a${i}`, returnBalances: true }),
          client.transaction({ id: `${id}b${i}`, transfers: [{ ...pay('1'), returnBalances: true }, pay('1')] }),
          client.send({ ...split('2'), id: `${id}c${i}`, returnBalances: true }),
          http('POST /transactions', { id: `${id}d${i}`, send: split('2'), return_balances: true }),
        ]),
      );
    const first = (await writeAll()).map(posted);
    expect(first.map(([balance]) => balance).sort()).toEqual(Array.from({ length: 12 }, (_, i) => `${26 + 2 * i}.00`));
    expect((await writeAll()).map(posted)).toEqual(first);
  });

  test('a refused transfer has none, and nor has a caller who may not read', async () => {
    const batch = {
      return_balances: true,
      transfers: [
        { ...payment('1'), id },
        { ...payment('99'), id: `${id}x` },
      ],
    };
    const balancesFor = async (who: string) =>
      (await http('POST /transfer-batches', batch, who)).results.map(({ balances }) => balances);
    expect(await balancesFor('shop')).toEqual([[{ account: shop, posted: '1.00', available: '1.00' }], undefined]);
    expect(await balancesFor('till')).toEqual([[], undefined]);
  });
}

function sendsAndHolds(): void {
  test('a payout keeps the overdraft, and its fee is capped', async () => {
    await client.updateAccounts([{ account: wallet, minBalance: '-1000' }]);
    await command(`send all --from ${wallet} --keep 0 --to ${shop}=remaining --to ${fees}=10% --max ${fees}=2.50`);
    expect(posted(await client.balances([wallet, shop, fees]))).toEqual(['0.00', '47.50', '2.50']);
    const send = { ...split('all'), from: [{ account: wallet, keep: '0' }] };
    expect(await http('POST /transactions', { id, send, return_balances: true })).toMatchObject({
      transfers: [],
      balances: [],
    });
    expect((await client.transfer({ ...pay('1'), if: [{ account: wallet, postedLessHoldsGte: '0' }] })).result).toBe(
      'condition_failed',
    );
  });

  test('the labels of a transaction change only for a caller who may make all its transfers', async () => {
    await client.send({ ...split('10'), id, labels: { draft: 'yes' } });
    expect((await http(`PATCH /transactions/${id}`, { labels: { by: 'shop' } }, 'shop')).status).toBe(403);
    expect((await http(`PATCH /transactions/${id}`, { labels: { by: 'till' } }, 'till')).status).toBe(404);
    expect(await command(`label-transaction ${id} status=shipped`)).toContain('status=shipped');
    const changed = await http(`PATCH /transactions/${id}`, { labels: { draft: null } });
    expect([changed, ...changed.transfers].map(({ labels }) => labels)).toEqual(Array(3).fill({ status: 'shipped' }));
  });

  test('open holds are listed in pages, with what partial voids have left', async () => {
    for (const part of 'abc') await client.hold({ ...pay('10'), id: id + part });
    await client.void(`${id}a`, { amount: '1' });
    await client.void(`${id}b`);
    await command(`void ${id}c 3`);
    const page = await http(`GET /accounts/${shop}/holds?page_size=1`, undefined, 'shop');
    expect(page.transfers).toMatchObject([{ id: `${id}a`, hold: { amount: '9.00' } }]);
    expect(await client.listHolds(shop, { pageToken: page.next_page_token })).toMatchObject({
      transfers: [{ hold: { amount: '7.00' } }],
      nextPageToken: '',
    });
    expect(await command(`holds ${wallet} --side debit`)).toContain('7.00');
    expect(await command(`holds ${wallet} --side credit`)).not.toContain('7.00');
    expect((await http(`GET /accounts/${wallet}/holds`, undefined, 'shop')).status).toBe(403);
  });
}

function badInput(): void {
  test('is refused by the name of its field, and nothing is written', async () => {
    const limit = (fields: object) =>
      [`PATCH /accounts/${wallet}`, { spending_limits: [{ per: 'day', ...fields }] }] as const;
    const send = (fields: object) => ['POST /transactions', { id, send: { ...split('1'), ...fields } }] as const;
    const transfer = (fields: object) => ['POST /transfers', { id, ...payment('1'), ...fields }] as const;
    const requests = [
      ['frozen', `PATCH /accounts/${wallet}`, { frozen: 'debit' }],
      [
        'spending_limits: At most 8',
        `PATCH /accounts/${wallet}`,
        { spending_limits: Array(9).fill({ count: 1, per: 'day' }) },
      ],
      ['spending_limits[0]', ...limit({})],
      ['[0].amount', ...limit({ amount: '-1' })],
      ['[0].amount', ...limit({ amount: '1.001' })],
      ['[0]: count', ...limit({ count: 1.5 })],
      ['[0].count', ...limit({ count: 1, per: 'transaction' })],
      ['[0]: per', ...limit({ count: 1, per: 'year' })],
      ['[0].time_zone', ...limit({ count: 1, time_zone: 'Europe/Nowhere' })],
      ['from[0].keep', ...send({ from: [{ account: wallet, keep: '' }] })],
      ['from[0].keep', ...send({ from: [{ account: wallet, keep: '-0.001' }] })],
      ['to[0].max', ...send({ to: [{ account: shop, max: '1' }] })],
      ['to[0].max', ...send({ to: [{ account: shop, share: 'remaining', max: '1' }] })],
      ['force', ...transfer({ force: 'true' })],
      ['id: ', ...transfer({ id: 'x'.repeat(65) })],
      ['id and request_id', ...transfer({ request_id: 'other' })],
      ['effective_time', ...transfer({ effective_time: '2025-02-30' })],
    ] as const;
    const before = await client.account(wallet);
    for (const [field, call, body] of requests) {
      const { status, message, detail = message } = await http(call, body);
      expect([status, detail]).toEqual([400, expect.stringContaining(field)]);
    }
    await expect(client.transfer({ ...pay('1'), effectiveTime: new Date(NaN) })).rejects.toThrow('effectiveTime');
    expect(await command(`account limits ${wallet} --spending-limit amount=5`)).toContain('--spending-limit: per');
    expect(await command(`send all --from ${wallet} --to ${shop} --keep typo=0`)).toContain('--keep: "typo"');
    expect(await client.account(wallet)).toEqual({ ...before, position: expect.anything() });
  });
}

function forms(): void {
  test('a transfer is the same request in every form of its id and time', async () => {
    const time = '2025-05-31T12:00:00+02:00';
    expect(
      await http('POST /transfers', { ...payment('1'), id, effective_time: time }, 'root', { 'Idempotency-Key': id }),
    ).toMatchObject({ status: 201, id });
    for (const effectiveTime of [time, new Date(time), Date.parse(time) * 1000])
      expect(await client.transfer({ ...pay('1'), id, effectiveTime })).toMatchObject({ result: 'ok', replayed: true });
    expect((await http(`GET /accounts/${wallet}/balance`)).version).toBe((await client.balance(wallet)).version);
    expect(await http('POST /ledgers/EUR/close', { before: Date.UTC(2200, 0) * 1000 })).toMatchObject({
      code: 'close_time_in_future',
    });
  });

  test('the server derives the same ids of transfers as the client', async () => {
    const { transfers } = await http('POST /transactions', { request_id: id, transfers: [payment('1'), payment('2')] });
    expect(await client.transaction({ id, transfers: [pay('1'), pay('2')] })).toMatchObject({
      result: 'ok',
      replayed: true,
      transfers: transfers.map((leg) => ({ id: leg.id })),
    });
    expect(await http(`POST /transactions/${id}/reverse`, { id: `${id}-back` })).toMatchObject({
      status: 201,
      id: `${id}-back`,
    });
  });
}
