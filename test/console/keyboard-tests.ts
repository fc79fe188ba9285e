/** Tests of the order, the return and the visibility of the focus. */
import { accessibilityViolations } from './browser';
import { activate, enter, tabTo, untilFocused } from './keyboard';
import { BANK_PAGE, button, field, link, page, table, visit } from './session';

const DIALOGS = [
  ['accounts', 'Open account', 'name'],
  [BANK_PAGE, 'New payment', 'amount'],
  [BANK_PAGE, 'Change limits', 'min'],
  [BANK_PAGE, 'Limit spending', 'amount-1'],
  [BANK_PAGE, 'Freeze', 'frozen'],
  [BANK_PAGE, 'Close account', 'H2'],
  ['transactions/order-1002', 'Refund', 'amount'],
  ['transactions/order-1002', 'Change labels', 'labels'],
  ['books/periods', 'Close a period', 'day'],
];

/** Opens a dialog and closes it with Escape. `first` is the name of the field, or the tag, that gets the focus. */
export async function checkDialog(label: string, first: string): Promise<void> {
  const opener = button(label);
  await activate(opener);
  await page.getByRole('dialog').waitFor();
  expect(await page.locator('dialog :focus').evaluate((one) => one.name ?? one.tagName)).toBe(first);
  expect(await accessibilityViolations(page, 'dialog')).toEqual([]);
  for (const control of await page.locator('dialog :is(input, select, button)').all()) await tabTo(control);
  await page.keyboard.press('Escape');
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  await untilFocused(opener);
}

export function keyboard(): void {
  test('the focus goes through a page in reading order, and the first link skips the navigation', async () => {
    await visit('');
    await page.reload();
    await button('New payment').waitFor();
    const order = [];
    for (let count = 0; count < 16; count++) {
      await page.keyboard.press('Tab');
      order.push(await page.evaluate('document.activeElement.ariaLabel ?? document.activeElement.textContent'));
    }
    const pages = ['Home', 'Transactions', 'Accounts', 'Books', 'Events', 'Cluster', 'Streams', 'Webhooks', 'Log'];
    const health = expect.any(String);
    expect(order).toEqual([
      'Skip to the content',
      ...pages,
      'Times in UTC',
      'OpenAPI document',
      'Search',
      'Ledger',
      'New payment',
      health,
    ]);
    await activate(link('Skip to the content'));
    await untilFocused(page.getByRole('main'));
  });

  test.each(DIALOGS)('on "%s", the dialog "%s" takes the focus, and Escape returns it', async (route, label, first) => {
    await visit(route);
    await checkDialog(label, first);
  });

  test('the arrow keys read the values of a chart, and choose among the matches of a search', async () => {
    await visit('');
    const today = await page.locator('figcaption .when').textContent();
    await activate(page.getByRole('img', { name: 'Volume by day' }), 'ArrowLeft');
    await page.locator('figcaption .when', { hasNotText: today! }).waitFor();
    await page.keyboard.press('Control+k');
    await page.keyboard.type('customers:c101');
    await page.getByRole('option', { name: /bonus/ }).waitFor();
    for (const key of ['ArrowDown', 'ArrowDown', 'Enter']) await page.keyboard.press(key);
    await page.waitForURL(/c101%3Abonus$/);
    await untilFocused(page.getByRole('main'));
  });

  test('a date is typed into a filter, and the focus moves to the rows that were loaded last', async () => {
    await visit('transactions');
    // The day equals the month, so the order of the browser's locale does not matter.
    await enter(field('From date (UTC)'), '0202202');
    expect(page.url()).not.toContain('from=');
    await page.keyboard.type('0');
    await page.waitForURL(/from=2020-02-02$/);
    await button('Load more').waitFor();
    const shown = await page.getByRole('row').count();
    await button('Load more').press('Enter');
    await untilFocused(table('Transactions').getByRole('row').nth(shown).getByRole('link').first());
  });
}
