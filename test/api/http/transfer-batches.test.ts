/** Sends batches to three nodes with four partitions, under a policy with two tenants. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient, partitionOfKey } from '../../../src/client';
import { ledger } from '../../cli/ledger/run-command';
import { ClusterInProcess, STEADY } from '../../support/cluster-process';
import { fetch } from './documented-fetch';

const PARTITIONS = 4;
const POLICY = [
  ...['admin', 'open', 'read', 'transfer'].map((action) => `p, root, *, ${action}`),
  'p, shop, debit/USD/shop:*, transfer',
  'p, shop, credit/USD/shop:*, transfer',
  'p, rival, debit/USD/rival:*, transfer',
  'p, rival, credit/USD/rival:*, transfer',
];
/** One account of the shop in each partition. */
const TILLS = Array.from({ length: PARTITIONS }, (_, partition) => {
  const names = Array.from({ length: 100 }, (__, i) => `shop:till-${i}`);
  return names.find((name) => partitionOfKey(name, PARTITIONS) === partition)!;
});

let cluster: ClusterInProcess;
let root: LedgerClient<'return'>;
const keys: Record<string, string> = {};

beforeAll(async () => {
  cluster = await ClusterInProcess.start({ nodes: 3, flags: [...STEADY, '--partitions', String(PARTITIONS)] });
  const connect = (accessToken?: string) =>
    LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000, accessToken, refusals: 'return' });
  const anonymous = await connect();
  keys.root = await anonymous.createAccessKey('root');
  await anonymous.close();
  root = await connect(keys.root);
  const file = join(cluster.folder, 'policy.csv');
  writeFileSync(file, POLICY.join('\n'));
  const setPolicy = ['--addr', cluster.addresses.join(','), '--timeout', '60s', 'policy', 'set', file];
  expect(await ledger(setPolicy, { environment: { LEDGER_ACCESS_TOKEN: keys.root } })).toMatchObject({ exitCode: 0 });
  for (const name of ['shop', 'rival']) keys[name] = await root.createAccessKey(name);
  const accounts = [...TILLS, 'shop:empty', 'rival:a', 'rival:b'].map((name) => ({ name, ledger: 'USD' }));
  await root.openAccounts([...accounts, { name: 'shop:bank', ledger: 'USD', minBalance: '-1000' }]);
  for (const [i, node] of cluster.nodes.entries()) {
    await node.until('the last key', 120_000, async () => (await send([], 'rival', i)).status === 400);
  }
});

afterAll(async () => {
  await root?.close();
  await cluster?.close();
});

async function send(transfers: unknown[], caller = 'shop', node = 0): Promise<{ status: number; body: any }> {
  const response = await fetch(`http://${cluster.node(node).addresses.http}/api/v1/transfer-batches`, {
    method: 'POST',
    headers: { authorization: `Bearer ${keys[caller]}` },
    body: JSON.stringify({ transfers }),
  });
  return { status: response.status, body: await response.json() };
}

const pay = (id: string, to: string, fields: object = {}) => ({
  request_id: id,
  from: 'shop:bank',
  to,
  amount: '1',
  ...fields,
});

test('each transfer has its own result, and a retry through any node moves nothing', async () => {
  const batch = [
    pay('refused', 'shop:bank', { from: 'shop:empty' }),
    ...TILLS.map((till, i) => pay(`fill-${i}`, till)),
    pay('invalid', TILLS[0]!, { amount: 'much' }),
    pay('hold', TILLS[1]!, { kind: 'pending', amount: '2.5' }),
  ];
  const first = await send(batch);
  const paid = { result: 'ok', message: '', status: 201, replayed: false, amount_moved: '1.00', amount_held: '0.00' };
  expect(first).toMatchObject({ status: 200 });
  expect(first.body.results).toMatchObject([
    { request_id: 'refused', result: 'insufficient_funds', status: 422, amount_moved: '0.00' },
    ...TILLS.map((_, i) => ({ ...paid, request_id: `fill-${i}` })),
    { request_id: 'invalid', result: 'amount_invalid', status: 400, amount_moved: null },
    { ...paid, request_id: 'hold', amount_moved: '0.00', amount_held: '2.50' },
  ]);
  const repeated = first.body.results.map((result) => ({ ...result, replayed: result.status !== 400 }));
  for (const node of [0, 1, 2]) expect((await send(batch, 'shop', node)).body.results).toEqual(repeated);
  for (const till of TILLS) {
    const url = `http://${cluster.node(2).addresses.http}/api/v1/accounts/${till}/balance?token=${first.body.token}`;
    const response = await fetch(url, { headers: { authorization: `Bearer ${keys.root}` } });
    expect(await response.json()).toMatchObject({ posted: '1.00' });
  }
});

test.each<[string, unknown, object]>([
  ['an unknown field', pay('x', 'shop:empty', { amout: '1' }), { status: 400, body: { code: 'field_unknown' } }],
  [
    'a field of the wrong type',
    pay('x', 'shop:empty', { amount: 1 }),
    { status: 400, body: { detail: 'transfers[1]: amount must be text, such as "0.50"' } },
  ],
  ["another tenant's account", pay('x', 'shop:empty', { from: 'rival:a' }), { status: 403 }],
])('a transfer with %s refuses the whole batch', async (_, bad, refusal) => {
  expect(await send([pay('never', 'shop:empty'), bad], 'shop', 1)).toMatchObject(refusal);
  expect((await root.balance('shop:empty')).posted).toBe('0.00');
});

test("the result for the id of another tenant's transfer does not show its amount", async () => {
  await send([pay('secret', 'shop:other', { amount: '7.77', ledger: 'USD' })], 'root');
  const { body } = await send([pay('secret', 'rival:b', { from: 'rival:a' })], 'rival', 2);
  expect(body.results[0].result).not.toBe('ok');
  expect(JSON.stringify(body)).not.toMatch(/7\.77|shop:/);
});

test('a batch has 1 to 8,190 transfers', async () => {
  expect(await send([])).toMatchObject({ status: 400, body: { code: 'batch_empty' } });
  expect(await send(Array(8191).fill({}))).toMatchObject({ status: 400, body: { code: 'batch_too_large' } });
  expect((await send(Array(8190).fill({}))).body.results).toHaveLength(8190);
});
