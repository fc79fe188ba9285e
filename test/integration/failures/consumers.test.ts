import { LedgerClient } from '../../../src/client';
import { ClusterInProcess } from '../../support/cluster-process';
import { HttpReceiver } from '../../support/http-receiver';
import { command, eventually, failureTable, health } from './failure-table';

let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;
let receiverStatus = 200;
let waitingOffset: number;
const delivered: number[] = [];
const receiver = new HttpReceiver(({ body }) => {
  if (receiverStatus === 200) delivered.push((JSON.parse(body) as { offset: number }).offset);
  return receiverStatus;
});

const pay = async () =>
  (await client.transfer({ debitAccount: 'a', creditAccount: 'b', ledger: 'EUR', amount: '1' })).offset;
const untilDelivered = (offset: number) => eventually(async () => expect(delivered).toContain(offset));

async function writeUntilDeleted(offset: number, stream?: string) {
  const log = client.stream(stream);
  for (let i = 0; i < 200 && (await log.range()).firstOffset <= offset; i++) await log.produce(Buffer.alloc(500_000));
}

/** Runs the commands that `ledger health` quotes in its advice, resets first. */
async function followAdvice() {
  const quoted = (await health(cluster)).problems.flatMap(({ advice }) => /"ledger (.*)"/.exec(advice)?.[1] ?? []);
  for (const line of quoted.sort()) await command(cluster, ...line.split(' '));
  expect(quoted).toEqual([]);
}

failureTable('a node that trims its log', {
  async start() {
    await receiver.listen();
    const sizes = ['segment', 'snapshot', 'retention'].flatMap((name) => [`--${name}-bytes`, '1MiB']);
    cluster = await ClusterInProcess.start({ nodes: 1, flags: [...sizes, '--webhook-allow', '127.0.0.1'] });
    client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' });
    await client.createLedgers([{ code: 'EUR', scale: 2, autoOpen: true, defaultMinBalance: null }]);
    const url = receiver.url();
    await client.createWebhook('shop', url, { filter: { commands: ['transfer'] } });
    return cluster;
  },
  async stop() {
    await client?.close();
    await cluster?.close();
    receiver.close();
  },
  rows: [
    {
      failure: 'the receiver of a webhook fails',
      async inject() {
        receiverStatus = 500;
        waitingOffset = await pay();
      },
      reported: { cause: 'webhook_failing', message: /"shop".*500/, alert: 'LedgerConsumerIsStuck' },
      async repair() {
        receiverStatus = 200;
        await untilDelivered(waitingOffset);
      },
    },
    {
      failure: 'retention deletes a payment that a webhook has not delivered',
      async inject() {
        await client.pauseWebhook('shop');
        // A reset waits until the delivery has stopped.
        await client.stream().resetConsumer('webhook.shop', 'latest');
        await writeUntilDeleted(await pay());
        await client.resumeWebhook('shop');
        waitingOffset = await pay();
      },
      reported: { cause: 'webhook_paused', message: /Retention deleted/, alert: 'LedgerConsumerIsStuck' },
      meanwhile: () => expect(delivered).not.toContain(waitingOffset),
      repair: () => eventually(followAdvice).then(() => untilDelivered(waitingOffset)),
    },
    {
      failure: 'retention deletes records that a consumer has not processed',
      async inject() {
        await client.createStream('orders');
        await client.stream('orders').produce('first');
        const records = client.stream('orders').join('billing');
        await records.next();
        await records.return();
        await writeUntilDeleted(0, 'orders');
      },
      reported: { cause: 'records_lost', message: /"orders" that "billing"/, alert: 'LedgerConsumerIsStuck' },
      async meanwhile() {
        const { partitions, positions } = await client.describeStream('orders');
        const lag = partitions[0]!.nextOffset;
        expect(positions).toMatchObject([{ lag }]);
        expect(await cluster.node(0).metrics()).toContain(`{stream="orders",consumer="billing"} ${lag}\n`);
      },
      async repair() {
        await eventually(followAdvice);
        // The oldest retained records are the next to go, so health warns until they are processed.
        expect((await health(cluster)).problems).toMatchObject([{ cause: 'records_expiring' }]);
        await client.stream('orders').resetConsumer('billing', 'latest');
      },
    },
  ],
});
