/** Changes without an id of their own: a late copy has no effect, and a tenant cannot undo what is locked. */
import { Client, credentials, Metadata } from '@grpc/grpc-js';
import { clientDefinition } from '../../../src/proto/load';
import { START_TIMEOUT_MS, TENANT_POLICY, TenantCluster } from './tenant-cluster';

const MAY_OPEN = ['p, a, account/USD/a:*, open', 'p, a, ledger/USD, open'];
const LIMITS = [{ count: 1, per: 'day' }];

let cluster: TenantCluster;

async function http(call: string, body?: object, key?: string, who = 'root'): Promise<any> {
  const [method, path] = call.split(' ');
  const headers = { authorization: `Bearer ${cluster.keys[who]}`, ...(key && { 'idempotency-key': key }) };
  const url = `http://${cluster.leader.addresses.http}/api/v1${path}`;
  const response = await fetch(url, { method, headers, body: body && JSON.stringify(body) });
  return { ...JSON.parse((await response.text()) || '{}'), isOk: response.ok };
}

async function must(...request: Parameters<typeof http>): Promise<any> {
  const response = await http(...request);
  expect(response.isOk || response).toBe(true);
  return response;
}

const asTenant = (call: string, body: object) => http(call, body, undefined, 'a');

function grpc(method: string, request: object, key: string): Promise<unknown> {
  const { path, requestSerialize, responseDeserialize } = clientDefinition('cluster.v1.Cluster')[method];
  const client = new Client(cluster.leader.addresses.rpc, credentials.createInsecure(), {
    'grpc.enable_http_proxy': 0,
  });
  const metadata = Metadata.fromHttp2Headers({
    authorization: `Bearer ${cluster.keys['root']}`,
    'idempotency-key': key,
  });
  return new Promise((resolve, reject) => {
    client.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, metadata, (error, response) =>
      error ? reject(error) : resolve(response),
    );
  }).finally(() => client.close());
}

async function start(partitions: number): Promise<void> {
  cluster = new TenantCluster({ partitions });
  await cluster.start();
  await cluster.setPolicy(MAY_OPEN);
  await must('POST /ledgers', { code: 'USD', scale: 2 });
  const accounts = ['a:1', 'a:2', 'a:3', 'a:4'].map((name) => ({ name, ledger: 'USD', no_min_balance: true }));
  await cluster.root.must('OpenAccounts', { accounts });
  await must('POST /transfers', { id: 't', from: 'a:1', to: 'a:2', amount: '1' });
  await must('POST /transactions', { id: 'g', transfers: [{ from: 'a:1', to: 'a:2', amount: '1' }] });
  await must('POST /streams', { name: 's' });
}

function testLateCopies(): void {
  const labels = [{ labels: { state: 'old' } }, { labels: { state: 'new' } }] as const;
  const chart = (type: string) => ({ accounts: [{ pattern: 'x:*', type }] });

  test.each<[string, object, object]>([
    ['PATCH /accounts/a:1', { frozen: 'none' }, { frozen: 'all' }],
    ['PATCH /accounts/a:2', ...labels],
    ['PATCH /transfers/t', ...labels],
    ['PATCH /transactions/g', ...labels],
    ['POST /ledgers/USD/chart', chart('asset'), chart('income')],
    ['POST /streams/s/retention', { retention_ms: 86_400_000 }, { retention_ms: 172_800_000 }],
  ])('a late copy of %s does not undo a newer change', async (call, older, newer) => {
    await must(call, older, 'older');
    await must(call, newer, 'newer');
    const repeated = await must(call, older, 'older');
    const stored = await must(call.replace(/^\w+/, 'GET').replace('/retention', ''));
    for (const response of [repeated, stored]) expect(response.stream ?? response).toMatchObject(newer);
    expect((await http(call, newer, 'older')).code).toMatch(/exists_with_different_change|idempotency_key_reused/);
  });

  test("a tenant's late copy of a chart shows the stored entries of its own patterns only", async () => {
    const [call, own] = ['POST /ledgers/USD/chart', { pattern: 'a:*', type: 'liability' }];
    await must(call, { accounts: [{ ...own, type: 'asset' }] }, 'own', 'a');
    await must(call, { accounts: [{ pattern: 'secret:*', type: 'income' }, own] });
    expect((await must(call, { accounts: [{ ...own, type: 'asset' }] }, 'own', 'a')).accounts).toMatchObject([own]);
  });

  test('a late copy does not bring back a policy or revoke a new key', async () => {
    await grpc('SetPolicy', { policy: TENANT_POLICY.join('\n') }, 'policy');
    await cluster.setPolicy(MAY_OPEN);
    await grpc('SetPolicy', { policy: TENANT_POLICY.join('\n') }, 'policy');
    expect((await cluster.root.must('GetPolicy')).policy).toContain(MAY_OPEN[0]);
    await grpc('RevokeAccessKey', { name: 'b' }, 'revoke');
    cluster.keys['b'] = (await cluster.root.must('CreateAccessKey', { name: 'b' })).key;
    await grpc('RevokeAccessKey', { name: 'b' }, 'revoke');
    await must('GET /accounts', undefined, undefined, 'b');
  });

  test('a late copy does not rewind a consumer or delete a new stream', async () => {
    const positions = async () => (await cluster.root.must('DescribeStream', { name: 's' })).positions;
    await cluster.root.must('Produce', { stream: 's', record: { value: Buffer.from('x') } });
    const member = cluster.root.stream('JoinConsumer');
    member.call.write({ consumer: 'c', stream: 's', start: 'latest' });
    await member.first(1);
    member.call.end();
    await member.ending();
    await must('POST /streams/s/consumers/c/reset', { to: 'earliest' }, 'rewind');
    const rewound = await positions();
    await must('POST /streams/s/consumers/c/reset', { to: 'latest' });
    const latest = await positions();
    await must('POST /streams/s/consumers/c/reset', { to: 'earliest' }, 'rewind');
    expect(latest).not.toEqual(rewound);
    expect(await positions()).toEqual(latest);
    await must('PATCH /streams/s/consumers/c', { max_age_ms: 0 }, 'off');
    await must('PATCH /streams/s/consumers/c', { max_age_ms: 60_000 });
    await must('PATCH /streams/s/consumers/c', { max_age_ms: 0 }, 'off');
    expect(await must('GET /streams/s')).toMatchObject({ consumers: [{ max_age_ms: 60_000 }] });
    await must('DELETE /streams/s', undefined, 'delete');
    await must('POST /streams', { name: 's' });
    await must('DELETE /streams/s', undefined, 'delete');
    await must('GET /streams/s');
  });
}

function testLocks(): void {
  const LOCKED = { code: 'setting_locked' };

  test('only an administrator changes a locked freeze or locked limits', async () => {
    await must('PATCH /accounts/a:3', { frozen: 'debits', locked: true });
    expect(await asTenant('PATCH /accounts/a:3', { frozen: 'none' })).toMatchObject(LOCKED);
    expect(await asTenant('PATCH /accounts/a:3', { locked: false })).toMatchObject({ code: 'not_permitted' });
    expect(await asTenant('PATCH /accounts/a:3', { spending_limits: [] })).toMatchObject({ isOk: true });
    await must('PATCH /accounts/a:3', { spending_limits: LIMITS, locked: true });
    expect(await must('GET /accounts/a:3')).toMatchObject({ freeze_locked: true, limits_locked: true });
    for (const change of [{ spending_limits: [] }, { min_balance: '-5' }, { closed: true }])
      expect(await asTenant('PATCH /accounts/a:3', change)).toMatchObject(LOCKED);
    await must('PATCH /accounts/a:3', { locked: false });
    expect(await asTenant('PATCH /accounts/a:3', { frozen: 'none', spending_limits: [] })).toMatchObject({
      isOk: true,
    });
  });

  test('a tenant cannot exempt itself from the locked limits of the chart', async () => {
    const entry = { pattern: 'a:*', type: 'liability' };
    await must('POST /ledgers/USD/chart', { accounts: [{ ...entry, spending_limits: LIMITS }] });
    expect(await http('PATCH /accounts/a:4', { locked: true })).toMatchObject(LOCKED);
    await must('POST /ledgers/USD/chart', { accounts: [{ ...entry, spending_limits: LIMITS, locked: true }] });
    expect(await asTenant('PATCH /accounts/a:4', { spending_limits: [] })).toMatchObject(LOCKED);
    expect(await asTenant('POST /accounts', { name: 'a:5', ledger: 'USD', spending_limits: [] })).toMatchObject(LOCKED);
    expect(await asTenant('POST /ledgers/USD/chart', { accounts: [entry] })).toMatchObject(LOCKED);
    expect(await asTenant('POST /accounts', { name: 'a:5', ledger: 'USD' })).toMatchObject({ isOk: true });
    await must('PATCH /accounts/a:4', { spending_limits: [], replace_limits: true });
  });
}

describe.each([1, 4])('with %i partitions', (partitions) => {
  beforeAll(() => start(partitions), START_TIMEOUT_MS);
  afterAll(() => cluster.close());
  testLateCopies();
  testLocks();
});
