/** The list of accounts by balance, on four partitions. The tests build on each other. */
import { LedgerClient } from '../../src/client';
import { rightEdge } from './browser';
import {
  button,
  checkPage,
  client,
  cluster,
  describeConsole,
  field,
  page,
  row,
  table,
  TIMEOUT_MS,
  visit,
} from './session';

const ROUTE = 'accounts?ledger=GBP&view=balances';
const oneLine = (text: string): string => text.replaceAll(/\s+/g, ' ').trim();
const rows = async () => (await table('Accounts by balance').locator('tbody tr').allInnerTexts()).map(oneLine);
const move = (debitAccount: string, creditAccount: string, amount: string) => ({ debitAccount, creditAccount, amount });

async function filter(label: string, value: string): Promise<void> {
  await field(label).fill(value);
  await field(label).press('Enter');
}

/** With CONSOLE_PICTURES=FOLDER, saves a screenshot. */
async function picture(name: string): Promise<void> {
  const folder = process.env['CONSOLE_PICTURES'];
  if (folder) await page.screenshot({ path: `${folder}/${name}.png`, fullPage: true });
}

function byBalance(): void {
  beforeAll(async () => {
    const sellers = Array.from({ length: 102 }, (_, i) => `s:${i + 1}`);
    await client.createLedgers([{ code: 'GBP', scale: 2, defaultMinBalance: '-500' }]);
    await client.openAccounts([...sellers, 's:owing'].map((name) => ({ name, ledger: 'GBP' })));
    await client.openAccounts([{ name: 'till', ledger: 'GBP', minBalance: null }]);
    await client.transfers([...sellers.map((name) => move('till', name, name.slice(2))), move('s:owing', 'till', '3')]);
    await client.hold(move('s:102', 'till', '1.50'));
  });

  test('thresholds and the order refer to own money, and the totals have the holds', async () => {
    await visit('accounts?ledger=GBP');
    await button('By balance').click();
    await filter('Pattern', 's:*');
    await row(/s:100 /).waitFor();
    await filter('Available at least', '100.01');
    await row(/s:100 /).waitFor({ state: 'detached' });
    await row(/s:101 /).waitFor();
    await page.locator('dl.amounts').waitFor();
    expect(await rows()).toEqual(['s:101 101.00 GBP 101.00 GBP', 's:102 102.00 GBP 100.50 GBP']);
    expect(oneLine(await page.locator('dl.amounts').innerText())).toBe(
      'Balance 5,250.00 GBP Outgoing holds 1.50 GBP Available 5,248.50 GBP Incoming holds 0.00 GBP',
    );
    await picture('by-balance');
    await filter('Available at least', '1,50');
    await page.locator('.failure', { hasText: 'must be a decimal' }).waitFor();
    await filter('Available at least', '');
    await field('First').selectOption('Lowest balance');
    await row(/s:1 /).waitFor();
    await filter('Balance at most', '-0.01');
    await row(/s:1 /).waitFor({ state: 'detached' });
    await row(/s:owing/).waitFor();
    expect(await rows()).toEqual([expect.stringMatching(/^s:owing .3.00 GBP .3.00 GBP$/)]);
  });

  test('the next page has each remaining account once, although balances have changed', async () => {
    await visit(`${ROUTE}&pattern=s:*`);
    await row(/s:101 /).waitFor();
    await client.transfers([move('s:101', 'till', '101'), move('till', 's:1', '999')]);
    await button('Load more').click();
    await row(/s:owing/).waitFor();
    const names = (await rows()).map((text) => text.split(' ')[0]);
    expect([names.length, new Set(names).size]).toEqual([103, 103]);
  });

  test('the page is accessible and fits on a phone', async () => {
    await checkPage(`${ROUTE}&pattern=s:*&min=99`);
    await picture('by-balance-phone');
  });

  test('a tenant on a phone sees its own accounts, and no totals of others', async () => {
    const accessToken = await client.createAccessKey('root');
    const admin = await LedgerClient.connect({ addresses: cluster.addresses, accessToken, timeoutMs: TIMEOUT_MS });
    const key = await admin.createAccessKey('seller');
    await admin.setAccessPolicy('p, root, *, admin\np, seller, account/GBP/s:10*, read\n').finally(() => admin.close());
    await page.evaluate(`sessionStorage.setItem('token', ${JSON.stringify(key)})`);
    await visit(`${ROUTE}&pattern=s:*&min=1`);
    await page.reload();
    await page.getByText('There are no totals for this pattern.').waitFor();
    expect(await rows()).toEqual(['s:102 100.50 GBP', 's:100 100.00 GBP', 's:10 10.00 GBP']);
    expect(await rightEdge(page)).toBe(360);
  });
}

describeConsole('accounts by balance in the console', [byBalance], { partitions: 4, days: 1 });
