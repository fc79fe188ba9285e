/** Dialogs, payments and their amounts in the console. The tests build on each other. */
import { sum } from '../../src/console/format/money';
import { printedAmounts } from './amounts-tests';
import { activate, enter, untilFocused } from './keyboard';
import { checkDialog, keyboard } from './keyboard-tests';
import { button, client, field, heading, link, page, posted, reviewAndConfirm, row, table, visit } from './session';

function actions(): void {
  test('a hold shows its amount, and is captured in part and then voided', async () => {
    await visit('');
    await activate(link('View holds'));
    await heading('Transactions');
    await row(/On hold 129.90 EUR/).waitFor();
    expect(await table('Transactions').locator('.badge:visible').allTextContents()).toEqual(['On hold', 'On hold']);
    await activate(
      row(/On hold 129.90 EUR/)
        .getByRole('link')
        .first(),
    );
    await heading('129.90 EUR On hold');
    await checkDialog('Capture', 'amount');
    await checkDialog('Void', 'H2');
    await activate(button('Capture'));
    await enter(field('Amount in EUR'), '100.00');
    await activate(field('Keep the rest on hold'), 'Space');
    await reviewAndConfirm();
    await page.getByText('Still on hold29.90 EUR').waitFor();
    await activate(button('Void'));
    await reviewAndConfirm();
    await heading('129.90 EUR Partly captured');
    await page.getByText('Net100.00 EUR').waitFor();
    await untilFocused(page.getByRole('main'));
  });

  test('a payment is made once, however often Enter is pressed', async () => {
    const before = await posted('customers:c101:bonus');
    await visit('accounts/expenses:bonuses');
    await activate(button('New payment'));
    await page.keyboard.type('2.50');
    await enter(field('To account'), 'customers:c101:bonus\n');
    await untilFocused(page.getByRole('heading', { name: 'New payment' }));
    await page.keyboard.press('Enter');
    expect(await posted('customers:c101:bonus')).toBe(before);
    await activate(button('Confirm'));
    await page.keyboard.press('Enter');
    await heading('2.50 EUR Succeeded');
    expect(await posted('customers:c101:bonus')).toBe(sum([before, '2.50']));
  });
}

function manyRefunds(): void {
  test('the totals of a transfer include the refunds of every page', async () => {
    await client.transfer({ id: 'paged', debitAccount: 'bank:eur', creditAccount: 'income:fees', amount: '12' });
    for (let i = 0; i < 12; i++) await client.transfer({ reverses: 'paged', amount: '1' });
    expect((await client.getTransfer('paged')).reversedBy).toHaveLength(12);
    await visit('transfers/paged');
    await heading('12.00 EUR Refunded');
  });
}

export const PAYMENTS = [keyboard, actions, manyRefunds, printedAmounts];
