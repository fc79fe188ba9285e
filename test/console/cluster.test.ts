/** The console on three nodes, of which only the first has a projection. The tests build on each other. */
import { untilLoaded } from './browser';
import { amountsIn, declineOrder } from './amounts-tests';
import { FAILOVER_AND_TENANTS } from './failover-tests';
import { activate } from './keyboard';
import { checkDialog } from './keyboard-tests';
import {
  button,
  checkPage,
  client,
  cluster,
  describeConsole,
  heading,
  link,
  page,
  row,
  table,
  TIMEOUT_MS,
  urlOf,
  visit,
} from './session';

async function samplesOf(node: number): Promise<unknown[]> {
  return ((await (await fetch(`${urlOf(node)}api/v1/cluster/history`)).json()) as { samples: unknown[] }).samples;
}

function laggingNode(): void {
  test('see which node is behind, by keyboard, and the gap that it leaves in the charts', async () => {
    const slow = (await cluster.leader()) === 2 ? 1 : 2;
    const name = new RegExp(`^node-${slow + 1}`);
    await visit('');
    await activate(link('Cluster'));
    await row(name).filter({ hasText: 'Up to date' }).waitFor();
    await cluster.node(slow).until('a sample', TIMEOUT_MS, async () => (await samplesOf(slow)).length > 0);
    cluster.node(slow).suspend();
    try {
      await row(name)
        .filter({ hasText: /Not responding|Down/ })
        .waitFor();
      const body = JSON.stringify({ code: 'CHF', scale: 2 });
      // The write reaches the first partition even if the stopped node leads another one.
      await fetch(`${urlOf(0)}api/v1/ledgers`, { method: 'POST', body });
      await row(name)
        .getByRole('cell', { name: /^[1-9]\d*$/ })
        .and(page.locator(':last-child'))
        .waitFor();
      const end = (await samplesOf(0)).length + 3;
      await cluster.node(0).until('three more samples', TIMEOUT_MS, async () => (await samplesOf(0)).length >= end);
    } finally {
      cluster.node(slow).resume();
    }
    await row(name).filter({ hasText: 'Up to date' }).waitFor();
    await page.getByRole('img', { name: /^Records per second, with \d+ gaps?/ }).waitFor();
  });
}

function clusterPage(): void {
  test('the cluster page shows the nodes of each partition, and the archive', async () => {
    await visit('cluster');
    for (const partition of [0, 1]) {
      const name = new RegExp(`^${partition} node-\\d node-1 node-2 node-3 [1-9]`);
      await table('Partitions').getByRole('row', { name }).waitFor();
    }
    await table('Storage')
      .getByRole('row', { name: /^node-2 Running \d+ s behind Off/ })
      .waitFor();
  });

  test.each([
    ['Take a snapshot', 'H2'],
    ['Change the leader', 'node'],
  ])('the dialog "%s" takes the focus, and Escape returns it', async (label, first) => {
    await visit('cluster');
    await checkDialog(label, first);
  });

  test('an operator takes a snapshot and changes the leader', async () => {
    await visit('cluster');
    await page.getByRole('img', { name: 'Records per second' }).waitFor();
    for (const name of ['Take a snapshot', 'Take it']) await activate(button(name));
    await table('Storage')
      .getByRole('row', { name: /^node-1 .* UTC [\d.]+ (KiB|MiB)/ })
      .waitFor();
    await activate(button('Change the leader'));
    const next = await page.getByLabel('New leader').inputValue();
    await activate(button('Transfer leadership'));
    await page.getByText(`${next} took over from`).waitFor();
  });

  test('the cluster page is accessible in light and dark, and fits on a phone', async () => {
    await checkPage('cluster');
    await page.setViewportSize({ width: 1280, height: 800 });
  });
}

function otherNodes(): void {
  test('every node serves the page, its script and its styles with their content types', async () => {
    for (const node of cluster.nodes.keys()) {
      const paths = (await (await fetch(urlOf(node))).text()).match(/assets\/[^"]+/g)!;
      const responses = await Promise.all(['', ...paths].map((path) => fetch(urlOf(node) + path)));
      const types = responses.map(({ headers }) => headers.get('content-type'));
      expect(types).toEqual(['html', 'javascript', 'css'].map((type) => `text/${type}; charset=utf-8`));
    }
  });

  test('without a projection, a part of a declined order is not shown as its total', async () => {
    await declineOrder();
    await page.goto(`${urlOf(1)}#/transactions/declined`);
    await heading(/Refused/);
    expect(await amountsIn('h1')).not.toContain('5.99 EUR');
  });

  test('without a projection, an account shows its current balance, and each page says why it has no history', async () => {
    const payer = 'bank:eur';
    await client.openAccounts([{ name: 'sellers:plain:payable', ledger: 'EUR' }]);
    for (const route of ['', 'transactions', 'books', 'accounts/sellers:plain:payable']) {
      await page.goto(`${urlOf(1)}#/${route}`);
      await untilLoaded(page);
      expect(new Set(await page.locator('.failure strong').allTextContents())).toEqual(
        new Set(['This node keeps no history']),
      );
    }
    await client.transfer({ debitAccount: payer, creditAccount: 'sellers:plain:payable', amount: '7' });
    await page.getByText('Balance7.00 EUR').waitFor();
  });
}

describeConsole(
  'the console on a cluster',
  { nodes: [laggingNode, clusterPage, otherNodes], 'failover and tenants': FAILOVER_AND_TENANTS },
  {
    nodes: 3,
    processes: [1, 2],
    partitions: 2,
    days: 2,
  },
);
