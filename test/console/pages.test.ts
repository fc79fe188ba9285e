/** The pages and the forms of the console, on one node with a week of demo data. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { BOOKS } from './books-tests';
import { accessibilityViolations } from './browser';
import { CONTROLS } from './controls-tests';
import { CREDITS } from './credits-tests';
import { activate, untilFocused } from './keyboard';
import { PAYMENTS } from './payments-tests';
import { webhooks } from './webhooks-tests';
import { button, checkPage, client, describeConsole, field, page, visit } from './session';

test('the console is smaller than 200 kB when gzipped', () => {
  const folder = join(__dirname, '..', '..', 'dist', 'console', 'assets');
  const sizes = readdirSync(folder).map((name) => gzipSync(readFileSync(join(folder, name))).length);
  expect(sizes).toHaveLength(2);
  expect(sizes[0]! + sizes[1]!).toBeLessThan(200_000);
});

function refundedOrder(): void {
  beforeAll(async () => {
    expect(await client.reverseTransaction('order-1002', { amount: '1.00' })).toMatchObject({ result: 'ok' });
  });
}

/** controls-tests.ts, partitions.test.ts and cluster.test.ts check the other pages. */
const PAGES = [
  'transactions/order-1002',
  'transfers/bonus-c120',
  'transfers/bonus-1/proof',
  'accounts',
  'accounts?view=list',
  'accounts/customers:c103:cash',
  'accounts/customers:c103/subaccounts',
  'books',
  'books/income',
  'books/trial-balance',
  'books/periods',
  'books/reconcile',
  'webhooks',
  'nothing',
];

function everyPage(): void {
  test.each(PAGES)('the page "%s" is accessible in light and dark, and fits on a phone', checkPage);

  test('on a phone, a button names the filters that are set, and opens them', async () => {
    await page.setViewportSize({ width: 360, height: 640 });
    await visit('transactions?account=income:fees');
    await activate(button('Filters: income:fees'));
    await untilFocused(field('Result'));
    expect(await field('Account').isVisible()).toBe(true);
  });

  test('the search results and a dialog are accessible', async () => {
    await visit('transactions/order-1002');
    await page.getByRole('combobox', { name: 'Search' }).fill('c101');
    await page.getByRole('option').first().waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.keyboard.press('Escape');
    for (const name of ['Refund', 'Review']) await button(name).click();
    await button('Confirm').waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.keyboard.press('Escape');
    await page.setViewportSize({ width: 1280, height: 800 });
  });
}

describeConsole(
  'the console on one node',
  {
    payments: PAYMENTS,
    books: BOOKS,
    controls: CONTROLS,
    pages: [refundedOrder, webhooks, everyPage],
    credits: CREDITS,
  },
  { flags: ['--placement-keys'] },
);
