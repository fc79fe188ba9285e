/** Lists, searches, reports and links in the console, with over a month of data. The tests build on each other. */
import { type Locator } from 'playwright-core';
import { formatAmount } from '../../src/console/format/money';
import { untilLoaded } from './browser';
import { activate, enter, untilFocused } from './keyboard';
import { LISTS } from './lists-tests';
import {
  button,
  client,
  describeConsole,
  download,
  field,
  heading,
  link,
  page,
  row,
  table,
  urlOf,
  visit,
} from './session';

const INPUTS: [string, (target: Locator) => Promise<void>][] = [
  ['mouse', (target) => target.click()],
  ['keyboard', activate],
];

/** Each job starts on Home and takes at most five clicks or entries. */
function jobs(): void {
  test('find order 1234 and refund a part of it, by keyboard alone', async () => {
    const amount = '1.00';
    await visit('');
    await page.keyboard.press('/');
    await page.keyboard.type('order-1234\n');
    await activate(button('Refund'));
    await page.getByRole('dialog').waitFor();
    await page.keyboard.type(`${amount}\n`);
    await page.getByText('This is a dry run').waitFor();
    expect((await client.getTransaction('order-1234')).reversed).toBe('0.00');
    for (const key of ['Tab', 'Tab', 'Enter']) await page.keyboard.press(key);
    await heading(/Partly refunded/);
    expect((await client.getTransaction('order-1234')).reversed).toBe(amount);
    await untilFocused(button('Refund'));
  });

  test.each(INPUTS)('see what all sellers were owed at the end of last month, by %s', async (_, choose) => {
    const now = new Date();
    const at = new Date(Date.UTC(now.getUTCFullYear(), now.getUTCMonth(), 1) - 1).toISOString();
    const totals = await fetch(`${urlOf(0)}api/v1/totals?ledger=EUR&pattern=sellers:*:payable&by=effective&at=${at}`);
    const owed = ((await totals.json()) as { posted: string }).posted;
    expect(owed).not.toBe('0.00');
    await visit('');
    await choose(link('Books'));
    await choose(button('End of last month'));
    await row(/^sellers/)
      .filter({ hasText: `${formatAmount(owed)} EUR` })
      .waitFor();
  });

  test.each(INPUTS)('find out why a payment was refused, by %s', async (_, choose) => {
    await visit('');
    await choose(link('Insufficient funds'));
    await heading('Transactions');
    await choose(link(/^withdrawal-/));
    await heading('950.00 EUR Refused');
    await page.getByText(/Insufficient funds\..* had [\d.]+ EUR available at that moment/).waitFor();
  });
}

function closedPeriod(): void {
  test('a period is closed, and its report leads down to the transfers', async () => {
    await visit('books/periods');
    for (const name of ['Close a period', 'Review', 'Close the period']) await activate(button(name));
    await activate(row(/Sealed/).getByRole('link'));
    await page.getByText('Closed period', { exact: true }).waitFor();
    await activate(link('tax:payable'));
    await activate(
      table('Statement')
        .getByRole('link', { name: /^order-/ })
        .first(),
    );
    await page.getByRole('heading', { name: 'Where the money went' }).waitFor();
  });
}

function navigation(): void {
  test('a statement and its export cover the chosen days, the last one included', async () => {
    const account = 'sellers:dated:payable';
    await client.openAccounts([{ name: account, ledger: 'EUR' }]);
    await client.transfer({ id: 'dated-1', debitAccount: 'bank:eur', creditAccount: account, amount: '9' });
    const day = (fromToday: number): string => new Date(Date.now() + fromToday * 86_400_000).toISOString().slice(0, 10);
    await visit(`accounts/${account}?from=${day(0)}&to=${day(0)}`);
    await page.getByText('Opening 0.00 EUR · Closing 9.00 EUR').waitFor();
    await row(/^dated-1/).waitFor();
    await visit(`accounts/tax:payable`);
    for (const name of ['From date (UTC)', 'To date (UTC)']) await field(name).fill(day(-10));
    await untilLoaded(page);
    const times = await table('Statement')
      .locator('time:visible')
      .evaluateAll((all) => all.map((one) => one.dateTime));
    expect(new Set(times.map((time) => time.slice(0, 10)))).toEqual(new Set([day(-10)]));
    // The file also has a header, and lines for the opening and the closing balance.
    expect((await download('Export CSV')).trimEnd().split('\n')).toHaveLength(times.length + 3);
    await visit(`accounts/${account}?from=${day(-9)}&to=${day(-2)}`);
    await page.getByText('No entries in this period').waitFor();
  });

  test('links lead from a transaction to its transfers and its refund, and back', async () => {
    await visit('transactions/order-1234');
    const leg = table('Transfers').getByRole('row', { name: /income:fees/ });
    const amount = await leg.getByRole('cell').last().innerText();
    await activate(leg.getByRole('link').first());
    await heading(`${amount} Partly refunded`);
    await activate(link('order-1234'));
    await table('Transfers').waitFor();
    await activate(page.locator('.timeline').getByRole('link'));
    await page.getByText('Refund oforder-1234').waitFor();
    await activate(link('order-1234'));
    await page.waitForURL(/transactions\/order-1234$/);
  });

  test('the names of accounts are suggested, and a click on a row opens its transaction', async () => {
    await visit('transactions');
    await enter(field('Account'), 'expenses:b');
    await page.locator('datalist option[value="expenses:bonuses"]').waitFor({ state: 'attached' });
    await page.keyboard.type('onuses\n');
    await row(/^bonus-c120/)
      .getByRole('cell')
      .last()
      .click();
    await heading('5.00 EUR Refused');
  });
}

// This many days reach into last month, include order 1234, and have more than a thousand transfers.
describeConsole(
  'the history in the console',
  { lists: LISTS, 'searches and reports': [jobs, closedPeriod, navigation] },
  { days: 36 },
);
