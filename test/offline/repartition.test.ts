import { join } from 'node:path';
import { type LedgerClient, partitionOfKey } from '../../src/client';
import { Rules, RULES_VERSIONS } from '../../src/ledger/rules-versions';
import { DirectorySource } from '../../src/offline/directory-source';
import { repartition } from '../../src/offline/repartition/repartition';
import { NodeFiles } from '../../src/platform/node-files';
import { portOf } from '../node/groups/streams';
import { NodesInProcess } from '../node/node-in-process';
import { eventually } from '../support/until';

const PARTITIONS = 4;
const NAMES = Array.from({ length: 12 }, (_, i) => `account-${i}`);
const nodes = new NodesInProcess();
const divided = new NodesInProcess();
afterAll(async () => {
  await nodes.close();
  await divided.close();
}, 120_000);

const payments = NAMES.map((name, i) => ({
  id: `payment ${i}`,
  debitAccount: 'bank',
  creditAccount: name,
  amount: String(i + 1),
}));

async function write(client: LedgerClient<'return'>): Promise<void> {
  await client.openAccounts([
    { name: 'bank', ledger: 'USD', minBalance: null },
    ...NAMES.map((name) => ({ name, ledger: 'USD', maxBalance: '100' })),
  ]);
  for (const payment of payments) expect((await client.transfer(payment)).result).toBe('ok');
  expect((await client.transfer({ ...payments[0]!, id: 'too much', amount: '1000' })).result).toBe(
    'exceeds_max_balance',
  );
  await client.produce('a record of the default stream');
}

test('a ledger of the first release is repartitioned without visible changes', async () => {
  await nodes.start('a', new Rules(RULES_VERSIONS.slice(0, 1)));
  const client = await nodes.client('a');
  await write(client);
  await client.close();
  await nodes.stop('a');
  const files = new NodeFiles();
  const source = await DirectorySource.open(files, join(nodes.folder, 'a'), () => undefined);
  const made = await repartition({
    source,
    files,
    partitions: PARTITIONS,
    nodeName: 'r',
    dataDir: join(divided.folder, 'r'),
    expectedBytes: 0,
    onProgress: () => undefined,
  });
  expect(made.ledgers).toEqual([{ ledger: 'USD', accounts: 13, held: '78.00', pending: '0.00' }]);
  await divided.start('r', new Rules());
  const port = portOf(divided.node('r'));
  await eventually('the partitions', () => port.cluster.readiness().ready);
  const there = await divided.client('r');
  expect(new Set(NAMES.map((name) => partitionOfKey(name, PARTITIONS))).size).toBe(PARTITIONS);
  for (const payment of payments) expect(await there.transfer(payment)).toMatchObject({ result: 'ok', replayed: true });
  const refused = await there.transfer({ ...payments[0]!, id: 'too much', amount: '1000' });
  expect(refused).toMatchObject({ result: 'exceeds_max_balance', replayed: true });
  expect((await there.transfer({ ...payments[0]!, id: 'one more' })).result).toBe('ok');
  expect((await there.balance('bank')).posted).toBe('-79.00');
  const values: string[] = [];
  for await (const { type, value } of there.consumeStream(0, { until: (await there.logRange()).nextOffset })) {
    if (type === 0) values.push(value.toString());
  }
  expect(values).toEqual(['a record of the default stream']);
  await there.close();
}, 240_000);
