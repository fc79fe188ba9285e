import { setTimeout as pause } from 'node:timers/promises';
import { LedgerClient, partitionOfKey } from '../../src/client';
import { ledger } from '../cli/ledger/run-command';
import { ClusterInProcess } from '../support/cluster-process';
import { HttpReceiver } from '../support/http-receiver';

const PARTITIONS = 2;
const PAYMENTS = 20;

interface Arrived {
  readonly partition: number;
  readonly offset: number;
}

let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;
const arrived: Arrived[] = [];
const receiver = new HttpReceiver(({ body }) => void arrived.push(JSON.parse(body) as Arrived));

/** Two accounts in each partition. */
const [first, second] = [0, 1].map((partition) =>
  Array.from({ length: 50 }, (_, i) => `account-${i}`)
    .filter((name) => partitionOfKey(name, PARTITIONS) === partition)
    .slice(0, 2),
) as [[string, string], [string, string]];

beforeAll(async () => {
  await receiver.listen();
  const flags = ['--partitions', String(PARTITIONS), '--webhook-allow', '127.0.0.1'];
  cluster = await ClusterInProcess.start({ nodes: 1, flags });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000, refusals: 'return' });
  await client.openAccounts([...first, ...second].map((name) => ({ name, ledger: 'USD', minBalance: null })));
});

afterAll(async () => {
  await client?.close();
  await cluster?.close();
  receiver.close();
});

const endsOf = (): Promise<number[]> =>
  Promise.all([0, 1].map(async (partition) => (await client.stream().range(partition)).nextOffset));

test('a webhook posts the records of all partitions, those of each in their order', async () => {
  const begins = await endsOf();
  await client.createWebhook('shop', receiver.url());
  for (let i = 0; i < PAYMENTS; i++) {
    // In one batch they would need the coordinator, whose own records are not delivered.
    for (const [debitAccount, creditAccount] of [first, second, [first[0], second[0]]] as const)
      await client.transfer({ debitAccount, creditAccount, amount: '1' });
  }
  const end = performance.now() + 120_000;
  let [webhook] = await client.webhooks();
  // A cross-partition transfer writes more records after its response.
  let ends = await endsOf();
  while ((webhook?.lag !== 0 || webhook.nextOffsets.join() !== ends.join()) && performance.now() < end) {
    await pause(50);
    [webhook] = await client.webhooks();
    ends = await endsOf();
  }
  expect(webhook).toMatchObject({ state: 'active', lag: 0, nextOffsets: ends });
  for (const [partition, from] of begins.entries()) {
    // A redelivered record keeps the position of its first delivery.
    const all = arrived.filter((record) => record.partition === partition).map(({ offset }) => offset);
    const offsets = [...new Set(all)];
    expect(offsets.length).toBeGreaterThanOrEqual(2 * PAYMENTS);
    expect(offsets).toEqual(offsets.map((_, i) => from + i));
  }
});

test('members of a named consumer share the partitions of the ledger', async () => {
  const consumed = await ledger([
    '--addr',
    cluster.addresses.join(','),
    '--output',
    'json',
    'consume',
    '--group',
    'audit',
  ]);
  const ends = await endsOf();
  expect(consumed.json()).toHaveLength(ends.reduce((sum, end) => sum + end, 0));
  const { http } = cluster.node(0).addresses;
  expect(await (await fetch(`http://${http}/metrics`)).text()).toMatch(
    /^ledger_consumer_lag_records\{stream="",consumer="audit"\} 0$/m,
  );
  const other = await ledger([
    '--addr',
    cluster.addresses.join(','),
    '--output',
    'json',
    'consume',
    '--partition',
    '1',
  ]);
  expect(other.json()).toHaveLength(ends[1]!);
});
