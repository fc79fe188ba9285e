import { HttpTestServer } from '../../support/api-servers';
import { SingleNodePort } from '../../support/single-node-port';

const [PAID, HELD, NEW] = [...'abc'].map((digit) => digit.repeat(32));
const PAYMENT = { from: 'a', to: 'b', amount: '10', ledger: 'USD' };
const SEND = { amount: '10', ledger: 'USD', from: [{ account: 'a' }], to: [{ account: 'b', share: 'remaining' }] };

let port: SingleNodePort;
let server: HttpTestServer;

async function post(path: string, body: object) {
  const response = await fetch(`${server.url}/api/v1${path}`, { method: 'POST', body: JSON.stringify(body) });
  const text = await response.text();
  return { status: response.ok ? response.status : text, text };
}

async function startServer(strictAmounts: boolean): Promise<void> {
  port = new SingleNodePort();
  port.createUsd({ autoOpen: true, noMinimum: true });
  server = await new HttpTestServer(port, { strictAmounts }).listen();
  expect(await post('/transfers', { ...PAYMENT, request_id: PAID })).toMatchObject({
    status: 201,
    text: expect.any(String),
  });
  expect(await post('/transfers', { ...PAYMENT, request_id: HELD, kind: 'pending' })).toMatchObject({
    status: 201,
    text: expect.any(String),
  });
  expect(await post('/transactions', { request_id: 'order', send: SEND })).toMatchObject({
    status: 201,
    text: expect.any(String),
  });
  expect(port.posted('b')).toBe('20.00');
}

afterEach(async () => {
  await server.close();
  expect(server.unexpectedErrors.errors).toEqual([]);
});

const REQUESTS: [field: string, path: string, body: (amount: unknown) => object][] = [
  ['amount', `/transfers/${PAID}/reverse`, (amount) => ({ request_id: NEW, amount })],
  ['amount', `/transfers/${HELD}/post`, (amount) => ({ request_id: NEW, amount })],
  ['amount', '/transfers', (amount) => ({ request_id: NEW, reverses: PAID, amount })],
  ['amount', '/transactions/order/reverse', (amount) => ({ request_id: NEW, amount })],
  ['share', '/transactions/order/reverse', (share) => ({ request_id: NEW, share })],
  [
    'transfers[1].amount',
    '/transactions',
    (amount) => ({ request_id: NEW, transfers: [PAYMENT, { reverses: PAID, amount }] }),
  ],
  [
    'send.from[0].max',
    '/transactions',
    (max) => ({ request_id: NEW, send: { ...SEND, from: [{ account: 'a', max }] } }),
  ],
  [
    'send.from[0].keep',
    '/transactions',
    (keep) => ({ request_id: NEW, send: { ...SEND, from: [{ account: 'a', keep }] } }),
  ],
  [
    'send.to[0].amount',
    '/transactions',
    (amount) => ({ request_id: NEW, send: { ...SEND, to: [{ account: 'c', amount, max: '1' }, ...SEND.to] } }),
  ],
  [
    'if[0].posted_lte',
    '/transactions',
    (posted_lte) => ({ request_id: NEW, send: SEND, if: [{ account: 'b', posted_gte: '0', posted_lte }] }),
  ],
  [
    'spending_limits[0].amount',
    '/accounts',
    (amount) => ({ name: 'c', ledger: 'USD', spending_limits: [{ amount, count: 3, per: 'day' }] }),
  ],
];

test.each(REQUESTS)('the strict setting refuses a null or empty %s of %s', async (field, path, bodyOf) => {
  await startServer(true);
  const { offset } = port.position();
  for (const [amount, word] of [
    [NaN, 'null'],
    ['', 'empty'],
  ])
    expect((await post(path, bodyOf(amount))).text).toContain(`${field} is ${word}, so nothing was done`);
  expect(port.position().offset).toBe(offset);
  expect(await post(path, bodyOf(undefined))).toMatchObject({ status: 201 });
});

test.each(REQUESTS)('by default, a null %s of %s is absent', async (_, path, bodyOf) => {
  await startServer(false);
  expect(await post(path, bodyOf(null))).toMatchObject({ status: 201 });
});

test('the strict setting refuses a null amount in the spending limits of a chart or an update', async () => {
  await startServer(true);
  const spending_limits = [{ amount: NaN, count: 3, per: 'day' }];
  const chart = await post('/ledgers/USD/chart', { accounts: [{ pattern: 'cards:*', spending_limits }] });
  expect(chart.text).toContain('accounts[0].spending_limits[0].amount is null');
  const body = JSON.stringify({ spending_limits });
  const update = await fetch(`${server.url}/api/v1/accounts/b`, { method: 'PATCH', body });
  expect(await update.text()).toContain('spending_limits[0].amount is null');
});

test('the strict setting still lets null remove a limit', async () => {
  await startServer(true);
  expect(await post('/accounts', { name: 'c', ledger: 'USD', min_balance: null })).toMatchObject({ status: 201 });
});
