/** The program of `./scripts/console-pictures`: takes the screenshots in docs/pictures. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { ClusterProcess } from '../../src/bench/cluster-process';
import { LedgerClient } from '../../src/client';
import { openBrowser } from './browser';

const FOLDER = join(__dirname, '..', '..', 'docs', 'pictures');
const SIZE = { width: 1100, height: 700 };
/** How long traffic runs to fill the overview's charts, in seconds. */
const TRAFFIC_SECONDS = 20;

/** Makes some sample payments to a shop, so that the screenshots have content. */
async function pay(client) {
  const names = ['bank', 'shop:sales', 'wallets:alice', 'wallets:bob'];
  await client.openAccounts(
    names.map((name) => ({ name, ledger: 'USD', ...(name === 'bank' && { minBalance: null }) })),
  );
  const move = (debitAccount, creditAccount, amount) => client.transfer({ debitAccount, creditAccount, amount });
  await move('bank', 'wallets:alice', '100.00');
  for (const amount of ['12.50', '3.20', '25.00', '8.75']) {
    await move('wallets:alice', 'shop:sales', amount);
    await pause(700);
  }
  await move('shop:sales', 'wallets:alice', '8.75');
}

export async function main() {
  mkdirSync(FOLDER, { recursive: true });
  const cluster = await ClusterProcess.start({ nodes: 3, database: 'embedded' });
  const browser = await openBrowser();
  try {
    const client = await LedgerClient.connect({ addresses: cluster.addresses });
    await pay(client);
    const page = await browser.newPage({ viewport: SIZE });
    const url = `http://${cluster.node(0).addresses.http}/`;
    await page.goto(`${url}#/accounts/${encodeURIComponent('wallets:alice')}`);
    await page.getByRole('button', { name: 'Export as CSV' }).waitFor({ timeout: 60_000 });
    await page.screenshot({ path: join(FOLDER, 'account.png') });
    await page.goto(url);
    for (const end = Date.now() + TRAFFIC_SECONDS * 1_000; Date.now() < end;) {
      const count = 20 + Math.round(Math.random() * 60);
      await Promise.all(
        Array.from({ length: count }, () =>
          client.transfer({ debitAccount: 'bank', creditAccount: 'wallets:bob', amount: '0.01' }),
        ),
      );
      await pause(200);
    }
    await page.screenshot({ path: join(FOLDER, 'overview.png') });
    await client.close();
    return 0;
  } finally {
    await browser.close();
    await cluster.close();
  }
}
