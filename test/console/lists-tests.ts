/** Repeated payments in the console, and the lists and exports that show them. The tests build on each other. */
import { parseKeys, parseProof, verifyProof } from '../../src/client';
import { ledger } from '../cli/ledger/run-command';
import { accessibilityViolations } from './browser';
import { activate, enter, untilFocused } from './keyboard';
import {
  BANK_PAGE,
  button,
  client,
  cluster,
  download,
  field,
  heading,
  link,
  MARKUP,
  page,
  posted,
  reviewAndConfirm,
  row,
  visit,
} from './session';

function repeatedActions(): void {
  test('a split payment pays once after a lost answer, a reload and a double click', async () => {
    await client.openAccounts(['a', 'b'].map((name) => ({ name: `sellers:${name}:payable`, ledger: 'EUR' })));
    const review = async (): Promise<void> => {
      await activate(button('New payment'));
      await activate(button('Split with another account'));
      await untilFocused(field('To account 2'));
      const values = {
        Amount: '10',
        'To account': 'sellers:a:payable',
        'Share 1': '70%',
        'To account 2': 'sellers:b:payable',
        Labels: `note=${MARKUP}`,
      };
      for (const [label, value] of Object.entries(values)) await enter(field(label), value);
      await button('Review').dblclick();
      await button('Confirm').waitFor();
    };
    await visit(BANK_PAGE);
    await review();
    expect(await posted('sellers:a:payable')).toBe('0.00');
    await page.route('**/api/v1/transactions', (route) => route.fetch().then(() => route.abort()), { times: 1 });
    await button('Confirm').click();
    await page.getByText('may have been applied').waitFor();
    await page.reload();
    await review();
    await button('Confirm').dblclick();
    await heading('10.00 EUR Succeeded');
    await link(`note ${MARKUP}`).waitFor();
    expect([await posted('sellers:a:payable'), await posted('sellers:b:payable')]).toEqual(['7.00', '3.00']);
  });

  test('a single transfer is refunded in part, and a dry run stops too large a refund', async () => {
    await client.transfer({ id: MARKUP, debitAccount: 'bank:eur', creditAccount: 'sellers:a:payable', amount: '5' });
    await visit(`transfers/${encodeURIComponent(MARKUP)}`);
    await activate(button('Refund'));
    await enter(field('Amount in EUR'), '6\n');
    await page.getByText('Nothing was sent').waitFor();
    await activate(button('Back'));
    await untilFocused(field('Amount in EUR'));
    await page.keyboard.type('2');
    await reviewAndConfirm();
    await heading('5.00 EUR Partly refunded');
    expect(await posted('sellers:a:payable')).toBe('10.00');
  });
}

function lists(): void {
  test('filters are kept in the URL, and the export has every page', async () => {
    await visit('transactions');
    await row(/withdrawal-.*Insufficient funds/).waitFor();
    const lines = (await download('Export CSV')).trimEnd().split('\n');
    expect(lines.length).toBeGreaterThan(1_001);
    expect(lines.filter((line) => line.includes(',bonus-'))).toHaveLength(21);
    // The text is an id, and the id that a refund refers to.
    expect(lines.filter((line) => line.includes(`,'${MARKUP},`))).toHaveLength(2);
    await page.getByLabel('Result').selectOption('Refused');
    await page.getByLabel('Max. amount').fill('5');
    await page.keyboard.press('Enter');
    await page.waitForURL(/result=refused&max=5/);
    await page.reload();
    await row(/bonus-c120/).waitFor();
    expect(await page.getByRole('row').count()).toBe(2);
  });

  test('a further page that fails to load says so, and can be loaded again', async () => {
    await visit('transactions');
    const shown = await page.getByRole('row').count();
    await page.route(/page_token/, (route) => route.abort(), { times: 1 });
    await button('Load more').click();
    await page.getByRole('alert').filter({ hasText: 'does not answer' }).waitFor();
    await button('Load more').click();
    await page
      .getByRole('row')
      .nth(shown + 5)
      .waitFor();
  });

  test('a split payment that was refused as a whole is listed, found by its id and explained', async () => {
    const to = ['bank:eur', 'income:fees'].map((account) => ({ account, share: '50%' }));
    await client.send({ id: 'too-much', amount: '999', from: [{ account: 'sellers:b:payable' }], to });
    await visit('transactions?result=refused');
    await row(/^too-much.*Insufficient funds sellers:b:payable Not recorded/).waitFor();
    await page.getByRole('combobox', { name: 'Search' }).fill('too-much');
    await page.keyboard.press('Enter');
    await heading('999.00 EUR Refused');
    await page.getByText('had 3.00 EUR available').waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
  });

  test('an account is found by a part of its name, and exports its statement', async () => {
    await page.getByRole('combobox', { name: 'Search' }).fill('A:PAY');
    await page.getByRole('option', { name: /sellers:a:payable/ }).click();
    await page.getByRole('img', { name: 'Balance over time' }).waitFor();
    expect(await download('Export CSV')).toMatch(/^offset,time,[^]*,bank:eur,7\.00,[^]*-2\.00/);
  });

  test('the proof of a transfer can be downloaded and verified', async () => {
    await visit('transfers/bonus-1');
    await link('View proof').click();
    const proof = parseProof(await download('Download the proof'));
    const { stdout } = await ledger(['--addr', cluster.addresses.join(','), '--timeout', '60s', 'keys']);
    expect(verifyProof(proof, parseKeys(stdout))).toMatchObject({ kind: 'excerpt', id: 'bonus-1', result: 'ok' });
    await page.getByLabel('Include the whole batch').check();
    await page.getByText('all other records of its batch').waitFor();
    const batch = parseProof(await download('Download the proof'));
    expect(verifyProof(batch, parseKeys(stdout))).toMatchObject({ kind: 'batch', id: 'bonus-1' });
  });
}

export const LISTS = [repeatedActions, lists];
