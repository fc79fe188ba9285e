import { randomUUID } from 'node:crypto';
import { type LedgerClient } from '../../../src/client';
import { guardedCluster, type GuardedCluster } from '../../client/guarded-cluster';
import { HttpTestServer } from '../../support/api-servers';
import { SingleNodePort, backendOf } from '../../support/single-node-port';
import { fetch } from './documented-fetch';

/** A shop that may pay from its own accounts to those of its customers. */
const POLICY = ['p, nobody, debit/BTC/shop:*, transfer', 'p, nobody, credit/BTC/customer:*, transfer'];

let guarded: GuardedCluster;
let client: LedgerClient<'return'>;
let server: HttpTestServer;
/** Until its next read barrier, the node shows a state without the ledger BTC. */
let isLagging = false;

beforeAll(async () => {
  guarded = await guardedCluster(POLICY);
  const { admission, shared } = guarded.apiCluster;
  client = await guarded.apiCluster.connect({ accessToken: guarded.keys.root });
  await client.createLedgers([{ code: 'BTC', scale: 8, defaultMinBalance: null }]);
  const names = ['shop:1', 'customer:José', 'secret'];
  await client.openAccounts([...names.map((name) => ({ name, ledger: 'BTC' })), { name: 'dollars', ledger: 'USD' }]);
  const earlier = new SingleNodePort();
  earlier.createUsd();
  shared.beforeRead = () => void (isLagging = false);
  const follower: SingleNodePort = new Proxy(shared, {
    get: (target, name): unknown => {
      if (name === 'backend') return backendOf(follower);
      const value: unknown = Reflect.get(name === 'reader' && isLagging ? earlier : target, name);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
  server = await new HttpTestServer(follower, { admission }).listen();
});

afterAll(async () => {
  await client.close();
  await server.close();
  await guarded.apiCluster.close();
  expect(server.unexpectedErrors.errors).toEqual([]);
});

async function pay(
  fields: object,
  key = guarded.keys.root,
): Promise<{ status: number; replayed: boolean; text: string }> {
  const payment = { request_id: randomUUID(), from: 'shop:1', to: 'customer:José', amount: '0.00000001', ...fields };
  const request = { method: 'POST', body: JSON.stringify(payment), headers: { authorization: `Bearer ${key}` } };
  const response = await fetch(`${server.url}/api/v1/transfers`, request);
  const replayed = response.headers.has('idempotency-replayed');
  return { status: response.status, replayed, text: await response.text() };
}

test("a payment without a ledger uses its accounts' ledger, also on a lagging node and on retry", async () => {
  const fields = { request_id: randomUUID() };
  isLagging = true;
  const first = await pay(fields, guarded.keys.nobody);
  expect(first).toMatchObject({ status: 201, replayed: false });
  expect(JSON.parse(first.text)).toMatchObject({ amount: '0.00000001' });
  isLagging = true;
  expect(await pay(fields)).toEqual({ ...first, replayed: true });
  expect(await pay({ ...fields, ledger: 'BTC' })).toEqual({ ...first, replayed: true });
  expect((await client.balance('customer:José')).posted).toBe('0.00000001');
});

test('a named ledger is kept, and accounts of two ledgers are refused', async () => {
  expect((await pay({ amount: '1', ledger: 'USD' })).text).toContain('accounts_must_have_the_same_ledger');
  expect((await pay({ amount: '1', to: 'dollars' })).text).toContain('accounts_must_have_the_same_ledger');
});

test('a refusal is repeated although its accounts have been opened since', async () => {
  const port = new SingleNodePort();
  port.createUsd();
  const strict = await new HttpTestServer(port).listen();
  const post = async (path: string, body: object): Promise<string> =>
    (await fetch(`${strict.url}/api/v1/${path}`, { method: 'POST', body: JSON.stringify(body) })).text();
  const payment = { request_id: randomUUID(), from: 'a', to: 'b', amount: '1' };
  const first = await post('transfers', payment);
  await post('ledgers', { code: 'EUR', scale: 3, default_min_balance: null });
  for (const name of ['a', 'b']) await post('accounts', { name, ledger: 'EUR' });
  const [again, fresh] = [
    await post('transfers', payment),
    await post('transfers', { ...payment, request_id: randomUUID() }),
  ];
  await strict.close();
  expect(first).toContain('debit_account_not_found');
  expect(again).toBe(first);
  expect(fresh).toContain('"amount":"1.000"');
});

test.each([
  ['to', 'credit_account_not_found'],
  ['from', 'debit_account_not_found'],
])('a payment whose "%s" is missing is refused in the ledger of its other account', async (side, code) => {
  const fields = { request_id: randomUUID(), amount: '0.001', [side]: `missing:${side}` };
  const first = await pay(fields);
  expect(first).toMatchObject({ status: 422, text: expect.stringContaining(code) });
  const headers = { authorization: `Bearer ${guarded.keys.root}` };
  const stored = await fetch(`${server.url}/api/v1/transfers/${fields.request_id}`, { headers });
  expect(await stored.json()).toMatchObject({ result: code, ledger: 'BTC', amount: '0.00100000' });
  await client.openAccounts([{ name: `missing:${side}`, ledger: 'BTC' }]);
  expect(await pay(fields)).toEqual({ ...first, replayed: true });
});

test('a refusal is repeated although the missing account is now in the default ledger', async () => {
  const unnamed = { request_id: randomUUID(), amount: '1', to: 'later' };
  const first = await pay(unnamed);
  await client.openAccounts([{ name: 'later', ledger: 'USD' }]);
  expect(await pay(unnamed)).toEqual({ ...first, replayed: true });
});

test('outside the default ledger, only a payment that names the ledger opens an account', async () => {
  await client.createLedgers([{ code: 'EUR', scale: 2, autoOpen: true, defaultMinBalance: null }]);
  await client.openAccounts([{ name: 'euros', ledger: 'EUR' }]);
  const fields = { amount: '1', from: 'euros', to: 'unopened' };
  expect(JSON.parse((await pay(fields)).text)).toMatchObject({
    code: 'credit_account_not_found',
    message: expect.stringContaining('must name its ledger'),
  });
  expect((await pay({ ...fields, ledger: 'EUR' })).status).toBe(201);
});

test('a refund that confuses a transfer with a transaction is directed to the other call', async () => {
  const payment = { debitAccount: 'shop:1', creditAccount: 'secret', amount: '1' };
  await client.transfer({ ...payment, id: 'top-up' });
  await client.transaction({ id: 'order', transfers: [payment] });
  expect((await client.reverse('order')).message).toContain('use the call for transactions');
  await expect(client.reverseTransaction('top-up')).rejects.toThrow('use the call for transfers');
});

test.each(['1', '0.001', '0.000000001'])(
  'a payment of %s does not reveal an account that the caller may not use',
  async (amount) => {
    for (const side of ['from', 'to']) {
      const existing = await pay({ amount, [side]: 'secret' }, guarded.keys.nobody);
      const missing = await pay({ amount, [side]: 'absent' }, guarded.keys.nobody);
      expect(existing.status).toBeGreaterThanOrEqual(400);
      expect(existing).toEqual({ ...missing, text: missing.text.replaceAll('absent', 'secret') });
    }
  },
);

test('a prefix is normalized like a name', async () => {
  const { accounts } = await client.listAccounts({ prefix: ' customer:Jose\u0301' });
  expect(accounts.map(({ account }) => account.name)).toEqual(['customer:José']);
});
