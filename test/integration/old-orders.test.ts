import { join } from 'node:path';
import type { LedgerClient } from '../../src/client';
import { Rules } from '../../src/ledger/rules-versions';
import { verifyDirectory } from '../../src/offline/verify';
import { NodeFiles } from '../../src/platform/node-files';
import { expectEventsToGiveBalances } from '../events/event-ledger';
import { NodesInProcess } from '../node/node-in-process';
import { eventually } from '../support/until';
import { unpackOldFolder } from '../old-data/old-folders';

const PARTS = { alone: true, ids: { runRows: 64, keptRows: 0 } };
const ACCOUNTS = ['a', 'b', 'c', 'd'];
const ORDERS = 40;

/** Every second order is held first. */
function send(client: LedgerClient<'return'>, n: number) {
  const to = ACCOUNTS.slice(1).map((account) => ({ account, share: '1/3' }));
  return client.send({
    id: `order-${n}`,
    amount: '9',
    from: [{ account: 'a' }],
    to,
    labels: { n: `${n}` },
    pending: n % 2 === 1,
  });
}

async function trade(client: LedgerClient<'return'>, first: number): Promise<void> {
  const orders = Array.from({ length: ORDERS }, async (_, i) => {
    const n = first + i;
    await send(client, n);
    if (n % 2 === 1) await client.postTransaction(`order-${n}`, { id: `capture-${n}` });
    expect(await client.reverseTransaction(`order-${n}`, { id: `refund-${n}`, amount: '3' })).toMatchObject({
      result: 'ok',
    });
  });
  await Promise.all(orders);
}

async function expectUsable(client: LedgerClient<'return'>, n: number): Promise<void> {
  const id = `order-${n}`;
  expect(await send(client, n)).toMatchObject({ result: 'ok', replayed: true });
  const leg = (await client.getTransaction(id)).transfers[0]!;
  expect((await client.labelTransfer(leg.id, { late: 'yes' })).labels).toEqual({ n: `${n}`, late: 'yes' });
  const refund = async (amount: string) =>
    (await client.reverseTransaction(id, { id: `${amount}-${n}`, amount })).result;
  expect([await refund('6.01'), await refund('6')]).toEqual(['reversed_transfer_amount_exceeded', 'ok']);
}

test.each([1, 4])(
  'orders from before and after an upgrade stay usable on disk, with %i partitions',
  async (partitions) => {
    const nodes = new NodesInProcess({ partitions: `${partitions}` });
    const runNode = async (work: (client: LedgerClient<'return'>, log: () => string) => Promise<void>) => {
      const events = await nodes.start('n', new Rules(), PARTS);
      const client = await nodes.client('n');
      await work(client, () => JSON.stringify(events)).finally(() => client.close());
      await nodes.stop('n');
    };
    try {
      // The directory has the accounts, and the result of `trade(client, 0)` under rules version 4.
      unpackOldFolder(`orders-${partitions}`, join(nodes.folder, 'n'));
      await runNode(async (client, log) => {
        await eventually('the migration', async () => log().split('no longer stay in memory').length > partitions);
        for (const first of [ORDERS, 2 * ORDERS]) await trade(client, first);
        await client.takeSnapshot();
      });
      await runNode(async (client) => {
        for (const n of [0, 1, ORDERS, ORDERS + 1]) await expectUsable(client, n);
        const events = await expectEventsToGiveBalances(client);
        expect(events.filter(({ data }) => 'id' in data && data.id === 'refund-1')).toMatchObject([
          { type: 'transaction.reversed', data: { reverses: 'order-1', labels: { n: '1' } } },
        ]);
      });
      const findings: unknown[] = [];
      const dataDir = join(nodes.folder, 'n');
      await verifyDirectory({
        files: new NodeFiles(),
        dataDir,
        onFinding: (finding) => findings.push(finding),
        onProgress: () => undefined,
      });
      expect(findings).toEqual([]);
    } finally {
      await nodes.close();
    }
  },
  240_000,
);
