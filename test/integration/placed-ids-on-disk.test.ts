import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient, partitionOfKey } from '../../src/client';
import { ClusterProcess, STEADY } from '../support/cluster-process';
import { testSize } from '../support/test-size';

const keyIn = (partition: number) =>
  Array.from({ length: 100 }, (_, i) => `shop-${i}`).find((key) => partitionOfKey(key, 4) === partition)!;
const [BUSY, OTHER] = [keyIn(1), keyIn(2)];
/** Each node writes and reads its own files of rows, so further nodes mostly repeat the work. */
const NODES = testSize(1, 3);
/** At the default sizes, so much metadata moves the oldest orders out of memory. */
const FILLER = { rounds: 120, transfers: 500, metadata: Buffer.alloc(1_024, 1) };

const order = (shop: string, id: string, buyer = 'buyer') => ({
  id,
  amount: '10',
  from: [{ account: `{${shop}}:${buyer}` }],
  to: [
    { account: `{${shop}}:payable`, share: '90%' },
    { account: `{${shop}}:fees`, share: 'remaining' },
  ],
});

let cluster: ClusterProcess;
let busy: LedgerClient<'return'>;
let other: LedgerClient<'return'>;
const clients: LedgerClient<'return'>[] = [];

async function connect(accessToken?: string) {
  const options = { addresses: cluster.addresses, timeoutMs: 120_000, attemptTimeoutMs: 30_000 };
  clients.push(await LedgerClient.connect({ ...options, accessToken, refusals: 'return' }));
  return clients.at(-1)!;
}

beforeAll(async () => {
  cluster = await ClusterProcess.start({ nodes: NODES, flags: ['--partitions', '4', '--placement-keys', ...STEADY] });
  const anonymous = await connect();
  const root = await connect(await anonymous.createAccessKey('root'));
  await anonymous.close();
  const policy = ['p, root, *, admin'];
  for (const shop of [BUSY, OTHER]) {
    await root.openAccounts([
      { name: `{${shop}}:buyer`, ledger: 'USD', minBalance: null },
      ...['poor', 'payable', 'fees'].map((name) => ({ name: `{${shop}}:${name}`, ledger: 'USD' })),
    ]);
    for (const side of ['debit', 'credit']) policy.push(`p, ${shop}, ${side}/USD/{${shop}}:*, transfer`);
    policy.push(`p, ${shop}, account/USD/{${shop}}:*, read`);
  }
  busy = await connect(await root.createAccessKey(BUSY));
  other = await connect(await root.createAccessKey(OTHER));
  await root.setAccessPolicy(policy.join('\n'));
}, 180_000);

afterAll(async () => {
  for (const client of clients) await client.close();
  await cluster?.close();
});

async function moveToDiskAndRestart() {
  const { rounds, transfers, metadata } = FILLER;
  const transfer = { debitAccount: `{${BUSY}}:buyer`, creditAccount: `{${BUSY}}:poor`, amount: '1', metadata };
  for (let round = 0; round < rounds; round++) {
    const batch = Array.from({ length: transfers }, (_, i) => ({ ...transfer, id: `{${BUSY}}:${round}-${i}` }));
    expect((await busy.transfers(batch)).filter(({ result }) => result !== 'ok')).toEqual([]);
  }
  for (const node of cluster.nodes) {
    const runs = () => readdirSync(join(node.dataDir, 'groups', '1', 'ids')).filter((name) => name.endsWith('.rows'));
    await node.until('three files of rows', 120_000, async () => runs().length >= 3);
  }
  await Promise.all(cluster.nodes.map((node) => node.kill9()));
  await Promise.all(cluster.nodes.map((_, i) => cluster.restart(i)));
}

test('old orders with placed ids are paid once, and another tenant can neither read nor reuse them', async () => {
  const orders = [`{${BUSY}}:order`, 'order without a key', `{${OTHER}}:order`].map((id) => order(BUSY, id));
  const declined = order(BUSY, `{${BUSY}}:declined`, 'poor');
  const refund = (id: string, name: string) => busy.reverseTransaction(id, { id: `${id}:${name}`, amount: '1' });
  const outcomes = await Promise.all(orders.map((request) => busy.send(request)));
  for (const { id } of orders) expect(await refund(id, 'early')).toMatchObject({ result: 'ok' });
  expect(await busy.send(declined)).toMatchObject({ result: 'insufficient_funds' });

  await moveToDiskAndRestart();

  for (const [i, request] of orders.entries()) {
    const transfers = outcomes[i]!.transfers.map(({ id }) => ({ id }));
    expect((await other.send(order(OTHER, request.id))).result).toMatch(/^exists/);
    await expect(other.getTransaction(request.id)).rejects.toMatchObject({ code: 'NOT_FOUND' });
    expect(await busy.send(request)).toMatchObject({ result: 'ok', replayed: true, transfers });
    expect(await refund(request.id, 'early')).toMatchObject({ result: 'ok', replayed: true });
    expect(await refund(request.id, 'late')).toMatchObject({ result: 'ok', replayed: false });
  }
  expect(await busy.send(declined)).toMatchObject({ result: 'insufficient_funds', replayed: true });
  expect(await busy.balance(`{${BUSY}}:payable`)).toMatchObject({ posted: '21.60' });
  expect(await other.balance(`{${OTHER}}:payable`)).toMatchObject({ posted: '0.00' });
}, 480_000);
