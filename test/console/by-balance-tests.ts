/** The list of accounts by balance. The tests build on each other. */
import { rightEdge } from './browser';
import { button, checkPage, client, field, oneLine, page, picture, row, table, visit, visitAsTenant } from './session';

const ROUTE = 'accounts?ledger=SEK&view=balances';
const rows = async () => (await table('Accounts by balance').locator('tbody tr').allInnerTexts()).map(oneLine);
const move = (debitAccount: string, creditAccount: string, amount: string) => ({ debitAccount, creditAccount, amount });

async function filter(label: string, value: string): Promise<void> {
  await field(label).fill(value);
  await field(label).press('Enter');
}

export function byBalance(): void {
  beforeAll(async () => {
    const sellers = Array.from({ length: 102 }, (_, i) => `s:${i + 1}`);
    await client.createLedgers([{ code: 'SEK', scale: 2, defaultMinBalance: '-500' }]);
    await client.openAccounts([...sellers, 's:owing'].map((name) => ({ name, ledger: 'SEK' })));
    await client.openAccounts([{ name: 'till', ledger: 'SEK', minBalance: null }]);
    await client.transfers([...sellers.map((name) => move('till', name, name.slice(2))), move('s:owing', 'till', '3')]);
    await client.hold(move('s:102', 'till', '1.50'));
  });

  test('thresholds and the order refer to own money, and the totals have the holds', async () => {
    await visit('accounts?ledger=SEK');
    await button('By balance').click();
    await filter('Pattern', 's:*');
    await row(/s:100 /).waitFor();
    await filter('Available at least', '100.01');
    await row(/s:100 /).waitFor({ state: 'detached' });
    await row(/s:101 /).waitFor();
    await page.locator('dl.amounts').waitFor();
    expect(await rows()).toEqual(['s:101 101.00 SEK 101.00 SEK', 's:102 102.00 SEK 100.50 SEK']);
    expect(oneLine(await page.locator('dl.amounts').innerText())).toBe(
      'Balance 5,250.00 SEK Outgoing holds 1.50 SEK Available 5,248.50 SEK Incoming holds 0.00 SEK',
    );
    await picture('by-balance', true);
    await filter('Available at least', '1,50');
    await page.locator('.failure', { hasText: 'must be a decimal' }).waitFor();
    await filter('Available at least', '');
    await field('First').selectOption('Lowest balance');
    await row(/s:1 /).waitFor();
    await filter('Balance at most', '-0.01');
    await row(/s:1 /).waitFor({ state: 'detached' });
    await row(/s:owing/).waitFor();
    expect(await rows()).toEqual([expect.stringMatching(/^s:owing .3.00 SEK .3.00 SEK$/)]);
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
    await picture('by-balance-phone', true);
  });
}

export function balancesOfTenant(): void {
  test('a tenant on a phone sees its own accounts, and no totals of others', async () => {
    await page.setViewportSize({ width: 360, height: 640 });
    await visitAsTenant('stall', ['SEK/s:10*'], `${ROUTE}&pattern=s:*&min=1`);
    await page.getByText('There are no totals for this pattern.').waitFor();
    expect(await rows()).toEqual(['s:102 100.50 SEK', 's:100 100.00 SEK', 's:10 10.00 SEK']);
    expect(await rightEdge(page)).toBe(360);
  });
}
