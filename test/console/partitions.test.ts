/** The pages of the console that combine what several partitions have recorded. */
import { refusedOrders } from './amounts-tests';
import { balancesOfTenant, byBalance } from './by-balance-tests';
import { loadAllEvents } from './controls-tests';
import { FIGURES, figuresOfTenant } from './figures-tests';
import { checkPage, client, describeConsole, page, row, table, visit } from './session';
import { SUMS_BY_LABEL, sumsOfTenant } from './sums-tests';

function logsAndConsumers(): void {
  test('further pages of events continue where the last one ended', async () => {
    await visit('events?type=account.opened');
    await loadAllEvents();
    const names = await table('Events').getByRole('link').allTextContents();
    const { accounts } = await client.listAccounts({ ledger: 'EUR' });
    const opened = accounts.map(({ account }) => account.name).filter((name) => !name.startsWith('in-transit:'));
    expect(names.length).toBeGreaterThan(50);
    expect(names.sort()).toEqual(opened.sort());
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

  test('the log of each partition is shown without flags or base64', async () => {
    for (const partition of [0, 1, 2, 3]) {
      await visit(`log?partition=${partition}`);
      await row(/OK$/).waitFor();
      expect(await page.getByRole('table').innerText()).not.toMatch(/flags|crossing|[\w+/]{8,}={1,2}(\s|$)/);
    }
  });

  test.each(['streams', 'streams/orders', 'log?partition=1'])(
    'the page "%s" is accessible in light and dark, and fits on a phone',
    checkPage,
  );
}

describeConsole(
  'the console on four partitions',
  {
    'orders and logs': [refusedOrders, logsAndConsumers],
    figures: FIGURES,
    sums: SUMS_BY_LABEL,
    'accounts by balance': [byBalance],
    tenants: [figuresOfTenant, sumsOfTenant, balancesOfTenant],
  },
  { processes: [0], partitions: 4, days: 2, flags: ['--placement-keys'] },
);
