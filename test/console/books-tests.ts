/** Accounts, reconciliation and the end of a month in the console. The tests build on each other. */
import { accessibilityViolations, rightEdge } from './browser';
import { activate, enter, untilFocused } from './keyboard';
import { checkDialog } from './keyboard-tests';
import {
  button,
  client,
  closeLastMonth,
  download,
  field,
  heading,
  link,
  MARKUP,
  page,
  posted,
  table,
  visit,
} from './session';

const ACCOUNT = 'sellers:savings:payable';
const TODAY = new Date().toISOString().slice(0, 10);
const STATEMENT = `Date,Description,Amount,Balance
${TODAY},Invoice inv-7001,1200.00,1200.00
${TODAY},Card payment,80.00,1280.00
${TODAY},${MARKUP},-4.50,1275.50
`;

const rowsOf = (name: string): Promise<string[]> => table(name).locator('tbody tr').allInnerTexts();

async function compare(content: string): Promise<void> {
  const [chooser] = await Promise.all([page.waitForEvent('filechooser'), activate(field('Statement file'), 'Space')]);
  await chooser.setFiles({ name: 'statement.csv', mimeType: 'text/csv', buffer: Buffer.from(content) });
  await activate(button('Compare'));
}

function administration(): void {
  beforeAll(closeLastMonth);

  test('an account is opened, given a limit and closed', async () => {
    await visit('accounts');
    await activate(button('Open account'));
    await enter(field('Name'), 'customers:c121:cash');
    await activate(button('Open'));
    await activate(button('Change limits'));
    await enter(field('Maximum balance'), '1500');
    await activate(button('Save'));
    await page.getByText('1,500.00 EUR').waitFor();
    await activate(button('Close account'));
    await activate(button('Close'));
    await heading('customers:c121:cash Closed');
    await untilFocused(button('Reopen account'));
    await visit('accounts');
    for (const branch of ['customers', 'customers:c101']) await activate(button(branch));
    await link('customers:c101:cash').waitFor();
    await link('customers:c121:cash').waitFor();
  });
}

function reconciliation(): void {
  test('a statement whose balances do not add up is refused with its line', async () => {
    await client.openAccounts([{ name: ACCOUNT, ledger: 'EUR' }]);
    for (const [id, amount] of Object.entries({ 'inv-7001': '1200', 'card-1': '80', 'cheque-1': '33' }))
      await client.transfer({ id, debitAccount: 'bank:eur', creditAccount: ACCOUNT, amount });
    await visit(`accounts/${ACCOUNT}`);
    await activate(link('Reconcile'));
    await compare(STATEMENT.replace('1280.00', '1290.00'));
    await page.getByRole('alert').filter({ hasText: 'line 3' }).waitFor();
  });

  test('the options tell the node how to read an unusual file', async () => {
    await activate(page.getByText('Options for reading'));
    await enter(field('Order in dates'), 'Day');
    await enter(field('Decimal mark'), 'Comma');
    await enter(field('Meaning of columns'), 'effective_time=When, amount=Sum');
    await enter(field('Unused columns'), 'Branch');
    await compare('When;Branch;Sum\n01/02/2020;North;1.500\n');
    await page.getByText('0 of 1 line matched.').waitFor();
    expect(await rowsOf('Only at the bank')).toEqual([expect.stringMatching(/1 Feb 2020[^]*\+1,500.00 EUR/)]);
    await page.reload();
  });

  test('a statement is compared with an account, and the difference is explained', async () => {
    await compare(STATEMENT);
    await untilFocused(page.getByRole('status').filter({ hasText: '2 of 3 lines matched. Nothing was changed.' }));
    expect(await rowsOf('Matched')).toEqual([
      expect.stringMatching(/inv-7001\s+By reference\s+\+1,200.00 EUR/),
      expect.stringMatching(/card-1\s+By amount and date\s+\+80.00 EUR/),
    ]);
    expect(await rowsOf('Only at the bank')).toEqual([expect.stringContaining(MARKUP)]);
    expect(await rowsOf('Only in the ledger')).toEqual([expect.stringMatching(/^cheque-1[^]*\+33.00 EUR/)]);
    expect(await page.locator('.stats dd, .amounts dd').allTextContents()).toEqual(
      '1,275.50 1,313.00 −37.50 0.00 1,275.50 33.00 0.00 1,308.50 1,313.00 −4.50 0.00 1,308.50'
        .split(' ')
        .map((one) => `${one} EUR`),
    );
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.setViewportSize({ width: 360, height: 640 });
    await page.emulateMedia({ colorScheme: 'dark' });
    expect([await accessibilityViolations(page), await rightEdge(page)]).toEqual([[], 360]);
    await page.setViewportSize({ width: 1280, height: 800 });
    await checkDialog('Apply', 'book');
  });

  test('the rest is booked after a preview, and once after a lost answer and a double click', async () => {
    await activate(button('Apply'));
    await enter(page.getByLabel('Book 1 line'), 'income:fees\n');
    await page.getByText('marks 2 transfers as reconciled, and books 1 line').waitFor();
    expect(await rowsOf('New transfers')).toEqual([expect.stringMatching(`4.50 EUR\\s+${ACCOUNT} → income:fees`)]);
    expect(await posted(ACCOUNT)).toBe('1313.00');
    await page.route(/apply=true/, (route) => route.fetch({ postData: STATEMENT }).then(() => route.abort()), {
      times: 1,
    });
    await activate(button('Confirm'));
    await page.getByText('no line is booked twice').waitFor();
    await button('Confirm').dblclick();
    await page.getByText('3 of 3 lines matched.').waitFor();
    expect(await posted(ACCOUNT)).toBe('1308.50');
    expect(await rowsOf('Matched')).toEqual(Array(3).fill(expect.stringContaining('Reconciled')));
    expect(await button('Apply').count()).toBe(0);
  });
}

function monthEnd(): void {
  test('a person undoes a match, is told about a wrong one, and makes the right one', async () => {
    for (const name of ['Decide line 3', 'Save']) await activate(button(name));
    await page.getByText('2 of 3 lines matched.').waitFor();
    await checkDialog('Decide line 3', 'transfer card-1');
    await activate(button('Decide line 3'));
    await page.getByRole('checkbox', { name: 'cheque-1' }).check();
    await activate(button('Save'));
    await page.getByText('Line 3 has 80.00, but the transfers have 33.00.').waitFor();
    await page.getByRole('checkbox', { name: 'cheque-1' }).uncheck();
    await page.getByRole('checkbox', { name: 'card-1' }).check();
    await activate(button('Save'));
    await page.getByText('3 of 3 lines matched.').waitFor();
  });

  test('a person confirms one match, and books a line that is in doubt', async () => {
    await compare(`Date,Description,Amount\n${TODAY},Cheque,33.00\n${TODAY},Gift,81.00\n`);
    await page.getByText('1 of 2 lines matched.').waitFor();
    for (const name of ['Decide line 2', 'Save']) await activate(button(name));
    await untilFocused(page.getByRole('status').filter({ hasText: 'Changed the matches of 1 transfer' }));
    await activate(button('Decide line 3'));
    await enter(page.getByLabel('Or book the line'), 'bank:eur\n');
    await page.getByText('2 of 2 lines matched.').waitFor();
    expect(await posted(ACCOUNT)).toBe('1389.50');
  });

  test('an export keeps the description of a booked line from being read as a formula', async () => {
    await visit('transactions');
    const lines = (await download('Export CSV')).split('\n');
    expect(lines.filter((line) => line.includes(`,'${MARKUP},`))).toHaveLength(1);
  });

  test('a report has labels, journals and statements follow the chosen time zone, and a close has a dry run', async () => {
    await client.updateAccounts([{ account: ACCOUNT, labels: { branch: 'north' } }]);
    const effectiveTime = Date.parse('2099-01-01T23:00Z') * 1000;
    await client.transfer({
      id: 'night',
      debitAccount: 'bank:eur',
      creditAccount: ACCOUNT,
      amount: '1',
      effectiveTime,
    });
    await visit('books/trial-balance?ledger=EUR');
    expect(await download('CSV with labels')).toMatch(new RegExp(`${ACCOUNT},.*north`));
    await visit('books/periods?ledger=EUR');
    // Last month is closed in UTC, so the earlier end of that month in Tokyo has no dry run.
    for (const name of ['Close a period', 'Review']) await activate(button(name));
    await page.getByText('The totals are credits minus debits.').waitFor();
    await page.keyboard.press('Escape');
    await chooseZone('UTC', 'Asia/Tokyo');
    await activate(button('Export the journal'));
    expect(await download('Download')).toContain('2099-01-02 night');
    await activate(button('Close a period'));
    await page.getByText('The day ends at midnight in Asia/Tokyo.').waitFor();
    await page.keyboard.press('Escape');
    await visit(`accounts/${ACCOUNT}?from=2099-01-02&to=2099-01-02`);
    await page.locator('time:visible', { hasText: '2 Jan 2099, 08:00 GMT+9' }).waitFor();
    await chooseZone('Tokyo', 'UTC');
  });
}

async function chooseZone(current: string, next: string): Promise<void> {
  await activate(button(`Times in ${current}`));
  await page.getByRole('dialog').getByRole('combobox').selectOption(next);
  await Promise.all([page.waitForEvent('load'), button('Use this zone').click()]);
}

export const BOOKS = [administration, reconciliation, monthEnd];
