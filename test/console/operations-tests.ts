/** The part of console.test.ts about partitions, the archive, consumers, webhooks and the log. */
import { HttpReceiver } from '../support/http-receiver';
import { client, page, row, table, visit } from './session';

export function operations(): void {
  test('the cluster page shows the nodes of each partition, and the archive', async () => {
    await visit('cluster');
    for (const partition of [0, 1, 2, 3]) {
      const name = new RegExp(`^${partition} node-\\d node-1 node-2 node-3 [1-9]`);
      await table('Partitions').getByRole('row', { name }).waitFor();
    }
    await table('Storage')
      .getByRole('row', { name: /^node-2 Running \d+ s behind Off/ })
      .waitFor();
  });

  test('a consumer is shown once, with its lag in all partitions', async () => {
    const orders = client.stream('orders');
    const produce = (count: number) =>
      Promise.all(Array.from({ length: count }, (_, i) => orders.produce('paid', { key: `${i}` })));
    await produce(12);
    let received = 0;
    for await (const _ of orders.join('billing')) if (++received === 3) break;
    const { positions } = await client.describeStream('orders');
    const lag = positions.reduce((total, position) => total + position.lag, 0);
    expect(lag).toBeGreaterThan(0);
    await visit('streams/orders');
    await row(new RegExp(`^billing Behind Partition \\d, by \\d+ ${lag}$`)).waitFor();
    expect(await table('Consumers').getByRole('row').count()).toBe(2);
  });

  test('a failing webhook is shown with the reason and its lag', async () => {
    const receiver = new HttpReceiver(() => 503);
    await receiver.listen();
    try {
      await client.createWebhook('shop', receiver.url());
      await client.transfer({
        id: 'for-the-shop',
        debitAccount: 'bank:eur',
        creditAccount: 'income:fees',
        amount: '1234.5',
      });
      await visit('webhooks');
      await row(/^shop .* Failing .*503.* [1-9]\d* Edit$/).waitFor();
    } finally {
      // A paused webhook sends nothing to the port after the receiver has given it up.
      await client.pauseWebhook('shop');
      receiver.close();
    }
    await row(/^shop .* Paused/).waitFor();
  });

  test('a webhook is edited, and keeps what was not changed', async () => {
    const [before] = await client.webhooks();
    await row(/^shop /)
      .getByRole('button', { name: 'Edit' })
      .click();
    await page.getByLabel('Accounts').fill('income:fees, "Smith, Bob"');
    await page.getByLabel('Batch size').fill('50');
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    expect(await client.webhooks()).toMatchObject([
      { url: before!.url, state: 'paused', batchSize: 50, filter: { accounts: ['income:fees', 'Smith, Bob'] } },
    ]);
  });

  test('the log of each partition is shown without flags or base64', async () => {
    for (const partition of [0, 1, 2, 3]) {
      await visit(`log?partition=${partition}`);
      await row(/OK$/).waitFor();
      expect(await page.getByRole('table').innerText()).not.toMatch(/flags|crossing|[\w+/]{8,}={1,2}(\s|$)/);
    }
  });
}
