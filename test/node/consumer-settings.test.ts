/** The filter and the maximum age of a named consumer, on complete nodes. */
import { join } from 'node:path';
import { type ConsumerView, type LedgerClient } from '../../src/client';
import { Rules, RULES_VERSIONS } from '../../src/ledger/rules-versions';
import { DirectorySource } from '../../src/offline/directory-source';
import { repartition } from '../../src/offline/repartition/repartition';
import { NodeFiles } from '../../src/platform/node-files';
import { eventually } from '../support/until';
import { portOf } from './groups/streams';
import { NodesInProcess } from './node-in-process';

const nodes = new NodesInProcess();
const divided = new NodesInProcess();
let client: LedgerClient<'return'>;

afterAll(async () => {
  await client.close();
  await nodes.close();
  await divided.close();
});

async function connect(cluster: NodesInProcess, name: string, rules = new Rules()): Promise<void> {
  await cluster.start(name, rules);
  await eventually('the node', () => portOf(cluster.node(name)).cluster.readiness().ready);
  client = await cluster.client(name);
}

const mailer = async (): Promise<ConsumerView> => (await client.describeStream()).consumers[0]!;
const SETTINGS = { filter: { types: ['account.*', 'transfer.posted'], accounts: [], ledgers: [] }, maxAgeMs: 60_000 };

test('a consumer of older rules adopts a filter, and its settings survive a restart and a repartition', async () => {
  await connect(nodes, 'a', new Rules(RULES_VERSIONS.slice(0, 9)));
  await client.openAccounts([{ name: 'shop', ledger: 'USD' }]);
  const old = client.events.join('mailer');
  await old.next();
  await old.return();
  expect(await mailer()).not.toHaveProperty('filter');
  await expect(client.stream().updateConsumer('mailer', { maxAgeMs: 0 })).rejects.toMatchObject({
    reason: 'RULES_TOO_OLD',
  });
  await client.close();
  await nodes.stop('a');

  await connect(nodes, 'a');
  await nodes.untilAll('the newest rules', ({ rulesVersion }) => rulesVersion === RULES_VERSIONS.length);
  const member = client.events.join('mailer', { types: ['transfer.posted', 'account.*'] });
  await member.next();
  await expect(client.events.join('mailer', { types: ['transfer.reversed'] }).next()).rejects.toMatchObject({
    reason: 'CONSUMER_FILTER_MISMATCH',
  });
  await client.stream().updateConsumer('mailer', { maxAgeMs: SETTINGS.maxAgeMs });
  expect(await mailer()).toMatchObject({ ...SETTINGS, members: [{ node: 'a', partitions: [0] }] });
  expect((await mailer()).oldestUnprocessedAgeMs).toBeGreaterThan(0);
  await member.return();
  await client.stream().resetConsumer('mailer', 'latest');
  expect(await mailer()).toMatchObject({ ...SETTINGS, members: [], oldestUnprocessedAgeMs: 0 });
  await client.close();
  await nodes.stop('a');

  const files = new NodeFiles();
  const source = await DirectorySource.open(files, join(nodes.folder, 'a'), () => undefined);
  const target = { partitions: 2, nodeName: 'r', dataDir: join(divided.folder, 'r') };
  await repartition({ source, files, ...target, expectedBytes: 0, onProgress: () => undefined });
  await connect(divided, 'r');
  expect(await mailer()).toMatchObject(SETTINGS);
}, 120_000);
