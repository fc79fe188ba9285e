/**
 * Sends, refunds, labels, accounting and reconciliation with two tenants and four partitions, through a follower that
 * lags or is starting. The tests build on each other.
 */
import { randomUUID } from 'node:crypto';
import { type NodeProcess } from '../../src/bench/node-process';
import { partitionOfKey } from '../../src/client';
import { START_TIMEOUT_MS, type Tenant, TenantCluster, TENANTS } from '../security/tenants/tenant-cluster';
import { start, type TestPostgres } from '../support/postgres';

let postgres: TestPostgres;
let cluster: TenantCluster;
let follower: NodeProcess;

const nameIn = (partition: number, prefix: string): string =>
  Array.from({ length: 100 }, (_, i) => `${prefix}:${i}`).find((name) => partitionOfKey(name, 4) === partition)!;
const accountsOf = (tenant: Tenant) => ({
  bank: nameIn(1, `${tenant}:bank`),
  cash: nameIn(2, `${tenant}:cash`),
  seller: nameIn(3, `${tenant}:seller`),
  fees: nameIn(0, `${tenant}:fees`),
});
const SINGLE = randomUUID();
const [a, b] = [accountsOf('a'), accountsOf('b')];

/** The status is 0 if the node is not listening. */
async function request(who: string, call: string, body?: object | string, node = follower) {
  const [method, path] = call.split(' ') as [string, string];
  const response = await fetch(`http://${node.addresses.http}/api/v1/${path}`, {
    method,
    headers: { authorization: `Bearer ${cluster.keys[who]}` },
    body: typeof body === 'object' ? JSON.stringify(body) : body,
  }).catch((error: any) => {
    if (error.cause?.code !== 'ECONNREFUSED') throw error;
    return undefined;
  });
  const text = (await response?.text()) ?? '';
  return { ...(text.startsWith('{') ? JSON.parse(text) : { text }), status: response?.status ?? 0 };
}

/** Repeats a request while the node asks for that, as a client would. Any other response is final. */
async function ask(who: string, call: string, body?: object | string, node = follower) {
  let response: any;
  await node.until(call, START_TIMEOUT_MS, async () => {
    response = await request(who, call, body, node);
    return ![0, 429, 503].includes(response.status);
  });
  return response;
}

async function atLeader(call: string, body: object): Promise<any> {
  const response = await ask('root', call, body, cluster.leader);
  expect([call, response.status < 300 || response]).toEqual([call, true]);
  return response;
}

/** The follower misses `writes`, and finds the request waiting when it continues. */
async function lagging(writes: () => Promise<unknown>, who: string, call: string, body?: object | string) {
  follower.suspend();
  try {
    await writes();
    return ask(who, call, body);
  } finally {
    setImmediate(() => follower.resume());
  }
}

const open = (name: string, ledger = 'USD') => atLeader('POST accounts', { name, ledger, min_balance: null });
const order = (id: string, from: string, seller: string, fees: string) => ({
  id,
  labels: { order: id },
  send: {
    amount: '10.00',
    from: [{ account: from }],
    to: [
      { account: seller, share: '90%' },
      { account: fees, share: 'remaining' },
    ],
  },
});
const moved = (response: any): string[] => response.transfers.map((one: any) => one.amount_moved);

beforeAll(async () => {
  postgres = await start();
  cluster = new TenantCluster({ partitions: 4, databaseUrl: postgres.url, processes: 'members' });
  await cluster.start();
  follower = await cluster.launch(postgres.url);
  await follower.untilReady(START_TIMEOUT_MS);
  for (const name of Object.values(b)) await open(name);
}, 600_000);

afterAll(async () => {
  await cluster?.close();
  await postgres?.stop();
});

describe('a follower that lags', () => {
  test('sends between accounts, and refunds and labels a transaction, that it does not have yet', async () => {
    const openAll = () => Promise.all(Object.values(a).map((name) => open(name)));
    expect(moved(await lagging(openAll, 'a', 'POST transactions', order('a-1', a.cash, a.seller, a.fees)))).toEqual([
      '9.00',
      '1.00',
    ]);
    const pay = (id: string) => () => atLeader('POST transactions', order(id, a.cash, a.seller, a.fees));
    const refund = { request_id: 'a-refund', amount: '5.00' };
    expect(moved(await lagging(pay('a-2'), 'a', 'POST transactions/a-2/reverse', refund))).toEqual(['4.50', '0.50']);
    const single = () => atLeader('POST transfers', { request_id: SINGLE, from: a.cash, to: a.fees, amount: '1' });
    const labels = { order: 'late' };
    expect(await lagging(single, 'a', `PATCH transfers/${SINGLE}`, { labels })).toMatchObject({ status: 200, labels });
    expect((await lagging(pay('a-4'), 'a', 'GET transfers?label.order=a-4')).transfers).toHaveLength(2);
  });

  test('sets the chart of a new ledger, and sums and closes what it does not have yet', async () => {
    const create = () => atLeader('POST ledgers', { code: 'EUR', scale: 2 });
    const accounts = [{ pattern: 'e:*', type: 'asset', min_balance: 'none', auto_open: true }];
    expect(await lagging(create, 'root', 'POST ledgers/EUR/chart', { accounts })).toMatchObject({ status: 200 });
    const pay = (id: string) => () =>
      atLeader('POST transfers', {
        request_id: randomUUID(),
        from: 'e:1',
        to: `e:${id}`,
        amount: '2',
        ledger: 'EUR',
        effective_time: 1.7e15,
      });
    expect(await lagging(pay('x'), 'root', 'GET totals?ledger=EUR&pattern=e:x')).toMatchObject({ posted: '2.00' });
    const journal = await lagging(pay('y'), 'root', 'GET ledgers/EUR/journal?format=hledger');
    expect(journal.text).toContain('e:1  0.00 EUR = 4.00 EUR');
    const closed = await lagging(pay('z'), 'root', 'POST ledgers/EUR/close', { before: '2024-01-01' });
    expect(closed).toMatchObject({ status: 201, seal: { accounts: 4 } });
  });
});

describe('a tenant', () => {
  test("cannot send from, refund, see or label what is another tenant's", async () => {
    const mixed = order('b-1', b.cash, b.seller, b.fees);
    mixed.send.from.push({ account: a.cash });
    expect(await ask('b', 'POST transactions', mixed)).toMatchObject({ status: 403 });
    for (const id of ['a-1', 'absent']) {
      expect(await ask('b', `GET transactions/${id}`)).toMatchObject({ status: 404 });
      expect(await ask('b', `POST transactions/${id}/reverse`, { request_id: 'b-refund' })).toMatchObject({
        status: 404,
      });
    }
    expect(await ask('b', `PATCH transfers/${SINGLE}`, { labels: { order: 'mine' } })).toMatchObject({ status: 404 });
    expect((await ask('b', 'GET transfers?label.order=a-1')).transfers).toEqual([]);
  });

  test('cannot take back what it paid to another tenant, which sees only its own leg', async () => {
    expect(moved(await ask('b', 'POST transactions', order('b-2', b.cash, a.seller, b.fees)))).toEqual([
      '9.00',
      '1.00',
    ]);
    expect(await ask('b', 'POST transactions/b-2/reverse', { request_id: 'b-refund' })).toMatchObject({ status: 403 });
    expect(moved(await ask('a', 'GET transactions/b-2'))).toEqual(['9.00']);
  });

  test('finds its refused send in the history once, and a payee of one share does not', async () => {
    const empty = nameIn(2, 'b:empty');
    await atLeader('POST accounts', { name: empty, ledger: 'USD' });
    for (let attempt = 0; attempt < 2; attempt++) {
      const refusal = await ask('b', 'POST transactions', order('b-3', empty, nameIn(2, 'a:cash'), b.fees));
      expect(refusal).toMatchObject({ code: 'insufficient_funds', transfers: [] });
    }
    const row = {
      request_id: 'b-3',
      transaction: 'b-3',
      from: empty,
      to: '',
      amount: '10.00',
      result: 'insufficient_funds',
    };
    for (const filter of [`account=${empty}`, 'label.order=b-3', 'id=b-3']) {
      expect((await ask('b', `GET transfers?result=refused&${filter}`)).transfers).toMatchObject([row]);
    }
    expect((await ask('a', 'GET transfers?result=any&label.order=b-3')).transfers).toEqual([]);
  });

  test('reconciles only its own account, even if both banks use the same ids', async () => {
    const statement = 'Transaction ID,date,amount\nbank-1,2026-01-05,7.00\nbank-2,2026-01-06,-0.25\n';
    const call = ({ bank }: typeof a, book: string) =>
      `POST accounts/${bank}/reconcile?apply=true&money_in=credit&book=${book}`;
    expect(await ask('b', `POST accounts/${a.bank}/reconcile`, statement)).toMatchObject({ status: 403 });
    expect(await ask('b', call(b, a.fees), statement)).toMatchObject({ status: 403 });
    for (const tenant of TENANTS) {
      const own = accountsOf(tenant);
      const result = await ask(tenant, call(own, own.fees), statement);
      expect(result).toMatchObject({ applied: { booked: 2 }, refused: [], balances: { ledger: '6.75' } });
    }
    const foreign = () =>
      atLeader('POST transfers', {
        request_id: randomUUID(),
        labels: { invoice: 'bank-3' },
        from: a.cash,
        to: b.bank,
        amount: '3',
        effective_time: Date.UTC(2026, 0, 7) * 1000,
      });
    expect(await lagging(foreign, 'b', call(b, b.fees), `${statement}bank-3,2026-01-07,3.00\n`)).toMatchObject({
      applied: { labelled: 1, booked: 0 },
      matched: [{ by: 'earlier' }, { by: 'earlier' }, { by: 'reference' }],
      refused: [],
    });
  });
});

test("a payer cannot change the matches of the payee's account", async () => {
  const key = `reconciled:${b.bank}`;
  const labels = { [key]: 'x' };
  const payment = { request_id: randomUUID(), from: a.cash, to: b.bank, amount: '1' };
  expect(await ask('a', 'POST transfers', { ...payment, labels })).toMatchObject({ status: 403 });
  const send = { ...order('a-labelled', a.cash, b.bank, a.fees), labels };
  expect(await ask('a', 'POST transactions', send)).toMatchObject({ status: 403 });
  expect((await ask('a', 'POST transfers', payment)).status).toBeLessThan(300);
  const change = async (labels: object) => (await ask('a', `PATCH transfers/${payment.request_id}`, { labels })).status;
  for (const one of [labels, { [key]: null }, { [`reconciled-on:${b.bank}`]: '2020-01-01' }, { 'reconciled:': null }])
    expect(await change(one)).toBe(403);
  expect(await change({ [`reconciled:${a.cash}`]: 'x' })).toBe(200);
});

test('the metrics count the newer results of every partition', async () => {
  const late = { from: 'e:1', to: 'e:x', amount: '1', effective_time: 1.7e15 };
  const unmet = { from: a.cash, to: a.seller, amount: '1', if: [{ account: a.cash, version: 1000 }] };
  for (const transfer of [late, unmet]) await ask('root', 'POST transfers', { request_id: randomUUID(), ...transfer });
  const { text } = await cluster.root.http('GET', '/metrics');
  expect(text).toContain('ledger_transfers_total{result="period_closed"} 1\n');
  expect(text).toContain('ledger_transfers_total{result="condition_failed"} 1\n');
});

test('a refund without an id names the missing field', async () => {
  const refusal = await ask('a', 'POST transactions/a-1/reverse', { amount: '1' });
  expect(refusal).toMatchObject({ code: 'id_invalid', message: expect.stringMatching(/^request_id: /) });
});

test('a node that is starting asks for a retry or gives the right answer', async () => {
  await follower.stop();
  await atLeader('POST transactions', order('a-5', a.cash, a.seller, a.fees));
  follower.start();
  const responses = await Promise.all([
    ask('a', 'POST transactions', order('a-6', a.cash, a.seller, a.fees)),
    ask('a', 'POST transactions/a-5/reverse', { request_id: 'a-refund-5' }),
    ask('a', `PATCH transfers/${SINGLE}`, { labels: { seen: 'yes' } }),
    ask('a', `POST accounts/${a.bank}/reconcile`, 'Transaction ID,date,amount\nbank-1,2026-01-05,7.00\n'),
    ask('b', 'GET transactions/a-5'),
    ask('root', 'GET totals?ledger=EUR&pattern=e:1'),
    ask('root', 'GET ledgers/EUR/journal?format=beancount'),
    ask('root', 'POST ledgers/EUR/close', { before: '2024-02-01' }),
  ]);
  expect(responses).toMatchObject([
    { transfers: [{ amount_moved: '9.00' }, { amount_moved: '1.00' }] },
    { transfers: [{ amount_moved: '9.00' }, { amount_moved: '1.00' }] },
    { labels: { order: 'late', seen: 'yes' } },
    { matched: [{ by: 'earlier' }] },
    { status: 404 },
    { posted: '-6.00' },
    { text: expect.stringContaining('balance Assets:E:1  6.00') },
    { seal: { accounts: 4 } },
  ]);
});
