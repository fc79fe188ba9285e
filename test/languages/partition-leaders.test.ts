/** Every client sends a request to the leader of its partition, with ids that need no claim. */
import { waitForPlacement } from '../../src/bench/spread-cluster';
import { LedgerClient, packTransfers, partitionOfKey } from '../../src/client';
import { Connection } from '../../src/client/transport/connection';
import { ledger } from '../cli/ledger/run-command';
import { ClusterInProcess } from '../support/cluster-process';
import { reportSkipped } from '../support/optional-tests';
import { type Driver, goDriver, pythonDriver } from './driver';
import { MISSING_GO, MISSING_PYTHON } from './toolchains';
import { typescriptDriver } from './typescript-driver';

const NODES = 4;
const TIMEOUT_MS = 240_000;
/** One key for each partition that has accounts. */
const SHOPS = ['shöp-0', 'shöp-1', 'shöp-2', 'shöp-3'];

let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;
let orders = 0;

const drivers: [string, () => Driver | Promise<Driver>][] = [['TypeScript', typescriptDriver]];
if (MISSING_GO) reportSkipped('the routing of the Go client', MISSING_GO);
else drivers.push(['Go', goDriver]);
if (MISSING_PYTHON) reportSkipped('the routing of the Python client', MISSING_PYTHON);
else drivers.push(['Python', () => pythonDriver('asyncio')]);

const accountsOf = (shop: string) => ({ from: `{${shop}}:buyer`, to: `{${shop}}:seller`, fee: `{${shop}}:fees` });
const partitionOf = async (shop: string) => (await client.partitions()).partitions[1 + partitionOfKey(shop, NODES)]!;

beforeAll(async () => {
  const flags = ['--partitions', '5', '--partition-replicas', '3', '--placement-keys', '--election-timeout', '3s-6s'];
  cluster = await ClusterInProcess.start({ nodes: NODES, database: 'off', flags, startTimeoutMs: TIMEOUT_MS });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: TIMEOUT_MS, refusals: 'return' });
  await cluster.node(0).until('each node to lead one partition', TIMEOUT_MS, async () => {
    const partitions = await waitForPlacement(client, NODES, TIMEOUT_MS);
    return new Set(partitions.map(({ leader }) => leader)).size === NODES;
  });
  const names = SHOPS.flatMap((shop) => Object.values(accountsOf(shop)));
  await client.openAccounts(names.map((name) => ({ name, ledger: 'USD', minBalance: null })));
}, 2 * TIMEOUT_MS);

afterAll(async () => {
  await client?.close();
  await cluster?.close();
});

/** Resolves to the number of local requests that the node has routed during the work. */
async function localRequestsOf(name: string, work: () => Promise<void>): Promise<number> {
  const node = cluster.nodes.find((one) => one.name === name)!;
  const count = async () =>
    Number(/^ledger_routed_requests_total\{path="local"\} (\d+)/m.exec(await node.metrics())![1]);
  const before = await count();
  await work();
  return (await count()) - before;
}

function callsOf(shop: string) {
  const [id, payment] = [`{${shop}}:${orders++}`, { ...accountsOf(shop), amount: '10' }];
  return [
    ...['transfer', 'transaction', 'send'].map((call) => ({ call, ...payment })),
    { call: 'send', id, pending: true, ...payment },
    { call: 'postTransaction', of: id },
    { call: 'reverseTransaction', of: id },
    { call: 'labelTransaction', id, labels: { invoice: '7' } },
    { call: 'transfer', id: `${id}:hold`, pending: true, ...payment },
    { call: 'post', of: `${id}:hold`, amount: '5' },
  ];
}

test.each(drivers)(
  'the requests of the %s client are local, and go to their leaders',
  async (_, start) => {
    const driver = await start();
    const make = async (request: { call: string }): Promise<void> => {
      const { error, refused } = await driver.call({ client: 'main', ...request }, () => undefined);
      expect([request, error || refused || 'ok']).toEqual([request, 'ok']);
    };
    try {
      const connect = { call: 'connect', addresses: cluster.addresses, timeoutMs: 60_000, attemptTimeoutMs: 30_000 };
      await make(connect);
      for (const shop of SHOPS)
        // A new client has yet to reach all nodes, and a leader may change.
        await cluster.node(0).until(`the leader of ${shop} to get all its requests`, 60_000, async () => {
          const calls = callsOf(shop);
          const count = await localRequestsOf((await partitionOf(shop)).leader, async () => {
            for (const call of calls) await make(call);
          });
          return count === calls.length;
        });
    } finally {
      await driver.call({ call: 'close', client: 'main' }, () => undefined);
      await driver.stop();
    }
  },
  2 * TIMEOUT_MS,
);

async function rowOf(payerShop: string, payeeShop = payerShop): Promise<Buffer> {
  const [payer, payee] = await client.accountHandles([accountsOf(payerShop).from, accountsOf(payeeShop).to]);
  return packTransfers([{ debitHandle: payer!.handle, creditHandle: payee!.handle, amountMinor: 1n }]);
}

test.each(SHOPS)('packed rows of %s go to the leader of its partition', async (shop) => {
  const opened = jest.spyOn(Connection.prototype, 'openDuplex');
  try {
    // A leader may change between the two calls.
    await cluster.node(0).until('the leader to get the rows', 60_000, async () => {
      const { leader } = await partitionOf(shop);
      const sender = await LedgerClient.connect({
        addresses: cluster.addresses,
        timeoutMs: 60_000,
        refusals: 'return',
      });
      const rows = await rowOf(shop);
      opened.mockClear();
      expect((await sender.submitRows(rows).finally(() => sender.close())).refused).toEqual([]);
      const addresses = opened.mock.contexts.map((connection) => connection.address);
      return addresses.join() === cluster.nodes.find(({ name }) => name === leader)?.addresses.rpc;
    });
  } finally {
    opened.mockRestore();
  }
});

test('batches of packed rows for all partitions share one limit, and closing the client finishes them', async () => {
  const sender = await LedgerClient.connect({
    addresses: cluster.addresses,
    timeoutMs: 60_000,
    rowBatchesInFlight: 1,
    refusals: 'return',
  });
  const local = await Promise.all([...SHOPS, ...SHOPS].map((shop) => rowOf(shop)));
  const mixed = Buffer.concat([await rowOf(SHOPS[0]!, SHOPS[1]), await rowOf(SHOPS[2]!)]);
  const ofNoPartition = packTransfers([{ debitHandle: (40n << 32n) + 1n, creditHandle: 1n, amountMinor: 1n }]);
  const answered: number[] = [];
  const calls = [mixed, ...local, ofNoPartition].map(async (rows, i) => {
    const { refused } = await sender.submitRows(rows);
    answered.push(i);
    return refused.length;
  });
  await sender.close();
  expect(await Promise.all(calls)).toEqual([0, ...local.map(() => 0), 1]);
  expect(answered).toEqual(calls.map((_, i) => i));
});

test('a node that lacks the partition forwards an order and its refund without a claim', async () => {
  const { nodes: holders } = await partitionOf(SHOPS[0]!);
  const node = cluster.nodes.find(({ name }) => !holders.includes(name))!;
  const { from, to } = accountsOf(SHOPS[0]!);
  const post = async (path: string, body: object): Promise<void> => {
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
    const response = await fetch(`http://${node.addresses.http}/api/v1/transactions${path}`, request);
    expect([response.status, await response.text()]).toEqual([201, expect.any(String)]);
  };
  const count = await localRequestsOf(node.name, async () => {
    await post('', { id: `${from}:http`, transfers: [{ from, to, amount: '5' }] });
    await post(`/${encodeURIComponent(`${from}:http`)}/reverse`, { id: `${from}:refund` });
  });
  expect(count).toBe(2);
  expect(await client.getTransaction(`${from}:http`)).toMatchObject({ reversed: '5.00' });
});

test('the ids that the command generates need no claim', async () => {
  const run = async (...args: string[]): Promise<string> => {
    const { stdout, stderr, exitCode } = await ledger([
      '--addr',
      cluster.addresses.join(','),
      '--timeout',
      '60s',
      '--output=json',
      ...args,
    ]);
    expect([exitCode, stderr]).toEqual([0, '']);
    return JSON.parse(stdout).id;
  };
  const { from, to } = accountsOf(SHOPS[1]!);
  const order = await run('send', '5', '--from', from, '--to', to);
  const ids = [order, await run('reverse-transaction', order), await run('transfer', from, to, '1')];
  expect(ids.map((id) => parseInt(id.slice(-2), 16))).toEqual(ids.map(() => 1 + partitionOfKey(SHOPS[1]!, NODES)));
});

test('orders that wait for the coordinator and those in the same batch each get their own answer', async () => {
  const [own, other] = [accountsOf(SHOPS[2]!), accountsOf(SHOPS[3]!)];
  const [locked, free] = [`${own.from}:locked`, `${own.from}:free`];
  await client.openAccounts([locked, free].map((name) => ({ name, ledger: 'USD', minBalance: '-1000' })));
  const pay = async (from: string, to: string, id: string): Promise<void> => {
    const outcome = await client.send({ id, amount: '1', from: [{ account: from }], to: [{ account: to }] });
    expect(outcome).toMatchObject({ id, result: 'ok', transfers: [{ from, to }] });
  };
  const repeat = async (work: (id: string) => Promise<unknown>): Promise<void> => {
    for (let i = 0; i < 20; i++) await work(`${own.from}:${orders++}`);
  };
  await Promise.all([
    repeat((id) => pay(locked, other.to, id)),
    repeat((id) => Promise.all([pay(locked, own.to, `${id}a`), pay(free, own.to, `${id}b`)])),
  ]);
  expect((await client.balances([locked, free])).balances).toMatchObject([{ posted: '-40.00' }, { posted: '-20.00' }]);
});
