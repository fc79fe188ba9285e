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

beforeEach(async () => {
  port = new SingleNodePort();
  port.createUsd({ autoOpen: true, noMinimum: true });
  server = await new HttpTestServer(port).listen();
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
});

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

test.each(REQUESTS)('a null or empty %s of %s is refused, except in a repeat', async (field, path, bodyOf) => {
  const { offset } = port.position();
  for (const [amount, word] of [
    [NaN, 'null'],
    ['', 'empty'],
  ])
    expect((await post(path, bodyOf(amount))).text).toContain(`${field} is ${word}, so nothing was done`);
  expect(port.position().offset).toBe(offset);
  // Earlier releases stored the request in this form.
  const first = await post(path, bodyOf(undefined));
  expect(first.status).toBe(201);
  const posted = port.posted('b');
  expect(await post(path, bodyOf(null))).toMatchObject({ status: 201 });
  expect(port.posted('b')).toBe(posted);
});

test.each([
  ['if', null],
  ['if[0].version', [{ account: 'b', posted_gte: '0', version: null }]],
])('a null %s is refused', async (field, conditions) => {
  const { text } = await post('/transfers', { ...PAYMENT, id: NEW, if: conditions });
  expect(JSON.parse(text)).toMatchObject({
    code: 'condition_invalid',
    message: expect.stringContaining(`${field} is null`),
  });
});

test('a batch refuses only the new transfers that have a null amount', async () => {
  await post(`/transfers/${PAID}/reverse`, { id: 'stored' });
  const transfers = [
    { id: 'stored', reverses: PAID, amount: null },
    { id: 'capture', kind: 'post', pending_id: HELD, amount: null },
    { ...PAYMENT, id: 'plain' },
  ];
  expect(JSON.parse((await post('/transfer-batches', { transfers })).text).results).toMatchObject([
    { result: 'ok', replayed: true },
    { result: 'amount_invalid', status: 400 },
    { result: 'ok', replayed: false },
  ]);
});

test.each([
  ['/transfers', { ...PAYMENT, id: NEW, effective_time: '2020-06-01' }],
  ['/transactions', { id: NEW, send: SEND, effective_time: '2020-06-01' }],
  ['/transactions/order/reverse', { id: NEW, effective_time: '2020-06-01' }],
  ['/transfer-batches', { transfers: [{ ...PAYMENT, id: NEW, effective_time: '2020-06-01' }] }],
  ['/accounts', { name: 'c', imported_time: '2020-06-01' }],
])('%s refuses the zone IST, except in the repeat of a request that was stored with it', async (path, body) => {
  expect(JSON.parse((await post(path, { ...body, time_zone: 'IST' })).text)).toMatchObject({
    code: 'filter_invalid',
    message: expect.stringContaining('Europe/Dublin'),
  });
  const { status } = await post(path, { ...body, time_zone: 'Asia/Kolkata' });
  const repeat = await post(path, { ...body, time_zone: 'IST' });
  expect([status, repeat.status]).toEqual(Array(2).fill(path === '/transfer-batches' ? 200 : 201));
  expect(repeat.text).not.toContain('exists_with');
});

test('a new account needs its ledger once there are several', async () => {
  expect(await post('/accounts', { name: 'early' })).toMatchObject({ status: 201 });
  await post('/ledgers', { code: 'EUR', scale: 2 });
  expect((await post('/accounts', { name: 'late' })).text).toContain('There are several ledgers');
  for (const body of [{ name: 'early' }, { name: 'late', ledger: 'EUR' }])
    expect(await post('/accounts', body)).toMatchObject({ status: 201 });
});

test('a null amount in the spending limits of a chart or an update is refused', async () => {
  const spending_limits = [{ amount: NaN, count: 3, per: 'day' }];
  const chart = await post('/ledgers/USD/chart', { accounts: [{ pattern: 'cards:*', spending_limits }] });
  expect(chart.text).toContain('accounts[0].spending_limits[0].amount is null');
  const body = JSON.stringify({ spending_limits });
  const update = await fetch(`${server.url}/api/v1/accounts/b`, { method: 'PATCH', body });
  expect(await update.text()).toContain('spending_limits[0].amount is null');
});

test('a null dry_run does not pay', async () => {
  const send = { amount: '1', ledger: 'USD', from: [{ account: 'a' }], to: [{ account: 'b' }] };
  expect((await post('/transactions', { id: 'trial', send, dry_run: null })).text).toContain(
    'dry_run must be true or false',
  );
});

test('null still means no minimum, no time and no timeout', async () => {
  expect(await post('/accounts', { name: 'c', ledger: 'USD', min_balance: null })).toMatchObject({ status: 201 });
  const hold = { ...PAYMENT, id: NEW, kind: 'pending', effective_time: null, timeout_ms: null };
  expect(await post('/transfers', hold)).toMatchObject({ status: 201 });
});
