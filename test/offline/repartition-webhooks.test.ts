/** One ledger with a webhook is repartitioned again and again. The tests build on each other. */
import { join } from 'node:path';
import { Webhook } from 'standardwebhooks';
import { type LedgerClient } from '../../src/client';
import { Rules } from '../../src/ledger/rules-versions';
import { runOffline } from './run-offline';
import { portOf } from '../node/groups/streams';
import { NodesInProcess } from '../node/node-in-process';
import { HttpReceiver } from '../support/http-receiver';
import { eventually } from '../support/until';

const TIMEOUT_MS = 240_000;
const PAYEES = Array.from({ length: 8 }, (_, i) => `wallets:${i}`);
const clusters: NodesInProcess[] = [];
const paid: string[] = [];
/** The payments by cluster and event, because one cluster may repeat a delivery. */
const received = new Map<string, string>();
let client: LedgerClient<'return'>;
let backup: string;
let secret: string;

const receiver = new HttpReceiver(({ headers, body }) => {
  const event = new Webhook(secret).verify(body, headers as Record<string, string>) as {
    id: string;
    data: { id: string };
  };
  received.set(`${String(headers['ledger-cluster-id'])} ${event.id}`, event.data.id);
  return 204;
});

function newCluster(): NodesInProcess {
  clusters.push(new NodesInProcess({ 'webhook-allow': '127.0.0.1' }));
  return clusters.at(-1)!;
}

async function startNewest(): Promise<void> {
  const nodes = clusters.at(-1)!;
  await nodes.start('a', new Rules());
  await eventually('the partitions', () => portOf(nodes.node('a')).cluster.readiness().ready);
  client = await nodes.client('a');
}

async function pay(): Promise<void> {
  for (const creditAccount of PAYEES) {
    const id = `payment-${paid.length}`;
    paid.push(id);
    expect((await client.transfer({ id, debitAccount: 'bank', creditAccount, amount: '1' })).result).toBe('ok');
  }
}

const untilDelivered = () => eventually('the deliveries', async () => (await client.webhooks())[0]?.lag === 0);

async function backUpAndStop(): Promise<void> {
  const nodes = clusters.at(-1)!;
  backup = join(nodes.folder, 'backup');
  await client.close();
  await nodes.stop('a');
  expect(await runOffline(['backup', '--data-dir', join(nodes.folder, 'a'), '--to', backup])).toMatchObject({
    code: 0,
  });
}

const repartition = (count: string) =>
  runOffline(['repartition', '--from', backup, '--partitions', count, '--data-dir', join(newCluster().folder, 'a')]);

beforeAll(async () => {
  await receiver.listen();
  newCluster();
  await startNewest();
  await client.openAccounts(['bank', ...PAYEES].map((name) => ({ name, ledger: 'USD', minBalance: null })));
  const url = receiver.url();
  secret = await client.createWebhook('shop', url, { format: 'events' });
  await pay();
  await untilDelivered();
}, TIMEOUT_MS);

afterAll(async () => {
  await client.close();
  for (const nodes of clusters.reverse()) await nodes.close();
  receiver.close();
}, TIMEOUT_MS);

test.each(['1', '4', '2'])(
  'with %s partitions, the receiver gets each payment once, with the old secret',
  async (count) => {
    await backUpAndStop();
    expect(await repartition(count)).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/webhook "shop" to .* is paused\n.*ledger webhook resume/),
    });
    await startNewest();
    expect(await client.webhooks()).toMatchObject([{ state: 'paused' }]);
    await client.resumeWebhook('shop');
    await pay();
    await untilDelivered();
    expect([...received.values()].sort()).toEqual([...paid].sort());
  },
  TIMEOUT_MS,
);

test(
  'a webhook that is behind stops the command',
  async () => {
    await client.pauseWebhook('shop');
    receiver.close();
    await pay();
    await backUpAndStop();
    expect(await repartition('1')).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/had not delivered all records.*: shop/),
    });
  },
  TIMEOUT_MS,
);
