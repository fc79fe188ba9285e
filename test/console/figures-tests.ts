/** The figures of the console agree with each other and with the ledger. The tests build on each other. */
import { addCredits } from '../../src/cli/demo/credits-data';
import { rightEdge } from './browser';
import {
  api,
  button,
  client,
  cluster,
  download,
  field,
  heading,
  link,
  oneLine,
  page,
  picture,
  row,
  table,
  textOf,
  urlOf,
  visit,
  visitAsTenant,
} from './session';

const PHONE = { width: 360, height: 740 };
const DESKTOP = { width: 1280, height: 800 };
const ACME = encodeURIComponent('{acme}');
const LONG_NAME = `people:${'Wolfeschlegelsteinhausen'.repeat(3)}`;

const rowsOf = async (name: string) => (await table(name).locator('tbody tr').allInnerTexts()).map(oneLine);
const pay = (from: string, to: string, amount: string, more = {}) =>
  api('transfers', { id: crypto.randomUUID(), from, to, amount, ledger: 'GBP', ...more });

async function review(action: string, values: Record<string, string> = {}): Promise<string> {
  await button(action).click();
  for (const [label, value] of Object.entries(values)) await field(label).fill(value);
  await button('Review').click();
  await button('Confirm').waitFor();
  return textOf('dialog');
}

async function createLedger(code: string, types: Record<string, 'asset' | 'liability' | 'income' | 'expense'>) {
  await api('ledgers', { code, scale: 2, auto_open: true, default_min_balance: null });
  const accounts = Object.entries(types).map(([pattern, type]) => ({ pattern, type }));
  await client.accounting.setChart(code, { accounts });
}

async function sell(id: string): Promise<void> {
  const [buyer, seller] = [`people:${id}-buyer`, `people:${id}-seller`];
  await api('accounts', { name: seller, ledger: 'GBP', min_balance: '0' });
  const leg = (from: string, to: string, amount: string) => ({ from, to, amount, ledger: 'GBP' });
  const delay = (amount: string, days: number) => ({
    ...leg(seller, buyer, amount),
    kind: 'pending',
    timeout_ms: days * 86_400_000,
  });
  const transfers = [leg(buyer, seller, '90'), leg(buyer, 'people:fees', '10'), delay('81', 7), delay('9', 90)];
  await api('transactions', { id, transfers, labels: { basket: `B-${id.length}77` } });
}

function oneMoment(): void {
  beforeAll(async () => {
    await addCredits(client);
    await createLedger('GBP', { cash: 'asset', 'people:*': 'liability', 'people:*:*': 'liability' });
    await pay('cash', 'people:ann', '58');
    await pay('cash', 'people:ann:savings', '2');
  });

  test.each([
    ['accounts/people:ann', '65.00', '3.00'],
    ['accounts/people:ann/subaccounts', '74.00', '6.00'],
  ])('the whole page %s follows a payment and a hold from elsewhere', async (route, balance, held) => {
    await visit(route);
    await pay('cash', 'people:ann', '7');
    await pay('people:ann', 'cash', '3', { kind: 'pending' });
    await page.getByText(`Outgoing holds${held} GBP`).waitFor();
    expect(await textOf('.stats')).toContain(`alance ${balance} GBP`);
    expect(await textOf('.range')).toBe(`Opening 0.00 GBP · Closing ${balance} GBP`);
    expect(await rowsOf('Open holds')).toHaveLength(Number(held) / 3);
  });

  test('an account that is paid after each read of its statement shows the balance of that statement', async () => {
    await pay('cash', 'people:busy', '1');
    const statement = /busy\/statement/;
    await page.route(statement, async (route) => {
      const response = await route.fetch();
      await pay('cash', 'people:busy', '1');
      await route.fulfill({ response });
    });
    await visit('accounts/people:busy');
    expect(await textOf('main')).toMatch(/Balance (\d+\.00) GBP .* Closing \1 GBP/);
    await page.unrouteAll({ behavior: 'wait' });
  });

  test('a page with further rows keeps its moment, and says when that is outdated', async () => {
    const transfers = Array.from({ length: 101 }, () => ({
      from: 'cash',
      to: 'people:many',
      amount: '1',
      ledger: 'GBP',
    }));
    await api('transactions', { id: 'many', transfers });
    await visit('accounts/people:many?rows=transfers');
    await button('Load more').click();
    await button('Load more').waitFor({ state: 'detached' });
    await pay('cash', 'people:many', '1');
    await button('Show the current state').waitFor();
    expect(await textOf('.stats')).toContain('Balance 101.00 GBP');
    expect(await rowsOf('Statement')).toHaveLength(101);
    await picture('outdated');
    await button('Show the current state').click();
    await page.getByText('Closing 102.00 GBP').waitFor();
  });
}

function reports(): void {
  test.each([
    ['accounts', 'Accounts'],
    ['books/balance-sheet', 'Balance sheet'],
  ])('a branch of %s has a row for its own account, and is still open after going back', async (route, name) => {
    await visit(`${route}?ledger=CREDITS&accept=uncovered_accounts,unswept_grants`);
    await button('{acme}').click();
    await link('{acme}:trial').click();
    await heading(/trial/);
    await page.goBack();
    await link('{acme} itself').waitFor();
    const amounts = (await rowsOf(name)).map((text) => /(\S+) CREDITS$/.exec(text)![1]);
    expect(amounts.join(' ')).toContain('5,910 5,000 850 0 60');
    expect(await textOf('main')).not.toContain('in-transit');
    await picture(`tree-${name}`);
  });

  test('a converted branch has no rounding if its rows add up, and a rate of zero is explained', async () => {
    await createLedger('CHF', { 'shop:till': 'asset', 'shop:sales': 'income', 'shop:rent': 'expense' });
    await pay('shop:till', 'shop:sales', '100.01', { ledger: 'CHF' });
    await pay('shop:rent', 'shop:till', '50', { ledger: 'CHF' });
    const route = 'books/balance-sheet?ledger=GBP&convert=true&without=EUR,CREDITS&open=shop&CHF%2FGBP=';
    await visit(`${route}0.9137`);
    await page.reload();
    await link('shop:till').waitFor();
    const rows = await rowsOf('Balance sheet');
    const at = rows.findIndex((text) => text.startsWith('shop'));
    expect(rows.slice(at, at + 3)).toEqual(['shop 45.69 GBP', 'till 45.69 GBP', expect.stringMatching(/^Liabilities/)]);
    await visit(`${route}0`);
    await page.getByText('The rate of CHF is zero. Type a rate above zero, or leave the ledger out.').waitFor();
  });

  test('a sealed period keeps its end in another zone, and its file names that end and has the totals', async () => {
    await pay('cash', 'people:old', '16275', { effective_time: '2025-12-31T23:00:00Z' });
    await pay('cash', 'people:old', '255', { effective_time: '2026-01-01T02:00:00Z' });
    await client.accounting.closePeriod('GBP', '2026-01-01');
    await page.evaluate(`localStorage.setItem('time-zone', 'America/New_York')`);
    await page.reload();
    await visit('books/periods?ledger=GBP');
    await row(/Sealed/)
      .getByRole('link')
      .click();
    await row('Assets 16,275.00 GBP').waitFor();
    await page.getByText('Up to 31 Dec 2025, 19:00 EST').waitFor();
    await picture('sealed');
    const period = 'GBP,From the beginning to 2026-01-01T00:00:00.000Z';
    expect((await download('Export CSV')).split('\n')).toEqual([
      'name,type,amount,ledger,period,line',
      `cash,asset,16275.00,${period},item`,
      `people:old,liability,16275.00,${period},item`,
      `Total: Assets,asset,16275.00,${period},total`,
      `Total: Liabilities,liability,16275.00,${period},total`,
      `Retained earnings,equity,0.00,${period},item`,
      `Net income of the fiscal year,equity,0.00,${period},item`,
      `"Liabilities, equity and earnings",,16275.00,${period},total`,
      '',
    ]);
    await link('cash').click();
    await page.getByText('Closing 16,275.00 GBP').waitFor();
    await visit('books/trial-balance?ledger=GBP&from=2025-12-01&to=2025-12-31');
    expect(await download('Export CSV')).toContain(
      '\nTotal,,0.00,16530.00,16530.00,0.00,GBP,From 2025-12-01 to the end of 2025-12-31 (America/New_York),total\n',
    );
    await page.evaluate('localStorage.clear()');
    await page.reload();
  });
}

function previews(): void {
  test('a preview tells a dated payment and a hold from a payment of today, and fits on a phone', async () => {
    await pay('people:rich', LONG_NAME, '123456789012345.67');
    await page.setViewportSize(PHONE);
    await visit('accounts/people:rich');
    const payment = { Amount: '12', 'To account': LONG_NAME };
    expect(await review('New payment', { ...payment, 'Date (UTC)': '2090-03-01' })).toMatch(
      /dated 1 Mar 2090 \(UTC\) in statements and reports, but the money moves now.* Moves now 12.00 GBP/,
    );
    await picture('dated-phone');
    expect(await page.locator('dialog').evaluate((one) => one.scrollWidth - one.clientWidth)).toBe(0);
    await button('Back').click();
    await field('Date (UTC)').fill('');
    await field('Put the amount on hold, to capture it later').check();
    await button('Review').click();
    await page.getByText('Only put on hold12.00 GBP').waitFor();
    expect(await textOf('dialog')).not.toMatch(/Moves now|dated/);
    await button('Back').click();
    await field('Date (UTC)').fill('2025-06-01');
    await button('Review').click();
    await page.getByText('GBP is closed before 1 Jan 2026, 00:00 UTC.').waitFor();
  });

  test('a delayed sale says what a refund or a release frees, and is no incoming money of the buyer', async () => {
    await sell('sale');
    await page.setViewportSize(PHONE);
    await visit('accounts/people:sale-buyer');
    expect(await textOf('.stats')).toContain('Incoming holds 0.00 GBP Delayed at payees 90.00 GBP');
    expect(await rowsOf('Open holds')).toEqual(Array(2).fill(expect.stringContaining('Delays the payee’s funds')));
    expect(await rightEdge(page)).toBe(PHONE.width);
    await picture('buyer-phone');
    await visit('transactions/sale');
    expect(await review('Refund', { 'Amount in GBP': '40' })).toContain('Moves now 40.00 GBP Released 36.00 GBP');
    await picture('refund-phone');
    await button('Confirm').click();
    await heading('100.00 GBP Partly refunded');
    await page.setViewportSize(DESKTOP);
    expect(await review('Release')).toMatch(
      /This moves no money.* Released 54.00 GBP .*people:sale-seller 54.00 GBP 54.00/,
    );
    expect(await rowsOf('Releases')).toEqual(['people:sale-seller 45.00 GBP', 'people:sale-seller 9.00 GBP']);
    await picture('release');
    await button('Confirm').click();
    await button('Release').waitFor({ state: 'detached' });
    await row('people:sale-seller Released 45.00 GBP').waitFor();
    expect(await rowsOf('Delayed funds')).toEqual(
      ['45.00', '9.00'].map((one) => `people:sale-seller Released ${one} GBP`),
    );
  });

  test('a refund that the seller cannot pay names that account', async () => {
    await pay('people:sale-seller', 'cash', '54');
    expect(await review('Refund')).toMatch(/Insufficient funds.* The account is people:sale-seller\./);
    await page.keyboard.press('Escape');
  });
}

function otherPages(): void {
  test('the label of a partly refunded order opens the order, however many refunds have shorter ids', async () => {
    await sell('long-order');
    for (let i = 0; i < 6; i++) await api('transactions/long-order/reverse', { id: `r${i}`, amount: '1' });
    await page.getByRole('combobox', { name: 'Search' }).fill('B-1077');
    await page.getByRole('option').first().waitFor();
    const [order, refund] = (await page.getByRole('option').allInnerTexts()).map(oneLine);
    expect([order, refund]).toEqual(['long-order Payment 100.00 GBP', expect.stringMatching(/^r\d Refund 1.00 GBP$/)]);
    await picture('search');
    await page.keyboard.press('Enter');
    await heading('100.00 GBP Partly refunded');
  });

  test('a payment in two currencies is refunded once nothing is left of either', async () => {
    const transfers = [
      { from: 'cash', to: 'people:fx', amount: '10', ledger: 'GBP' },
      { from: 'shop:till', to: 'shop:sales', amount: '11', ledger: 'CHF' },
    ];
    await api('transactions', { id: 'exchange', transfers });
    await api('transactions/exchange/reverse', { id: 'exchange-back' });
    await visit('transactions/exchange');
    expect(await textOf('h1')).toBe('10.00 GBP 11.00 CHF Refunded');
  });

  test('a grant without a name, with too late a day, or outside a strict chart is refused with fitting advice', async () => {
    await client.accounting.setChart('CREDITS', { strict: true, accounts: [{ pattern: '*', type: 'liability' }] });
    await visit(`accounts/${ACME}`);
    await button('Open a grant').click();
    for (const [name, day, message] of [
      [' ', '', 'Type a name'],
      ['gift', '9999-12-31', 'The last day can be 31 Dec 2254 at the latest'],
      ['gift', '2254-12-31', 'add a pattern such as {acme}:*'],
    ] as const) {
      await field('Name').fill(name);
      await field('Last day (UTC)').fill(day);
      await button('Open').click();
      await page.getByRole('alert').filter({ hasText: message }).waitFor();
    }
    await page.keyboard.press('Escape');
  });
}

function restart(): void {
  test('an open page recovers from a restart of its node', async () => {
    await visit('accounts/people:old');
    await cluster.kill9(0);
    await page.locator('.failure').first().waitFor();
    await picture('down');
    await page.goto(`${urlOf(0)}#/books/periods?ledger=GBP`);
    // The page's own heading shows only until the list of ledgers has failed to load.
    await page.getByRole('combobox', { name: 'Ledger', exact: true }).waitFor();
    await page.locator('.failure').first().waitFor();
    await cluster.restart(0);
    await row(/Sealed/).waitFor();
    await page.goBack();
    await client.transfer({ debitAccount: 'cash', creditAccount: 'people:old', amount: '1' });
    await page.getByText('Closing 16,531.00 GBP').waitFor();
    expect(await textOf('.stats')).toContain('Balance 16,531.00 GBP');
    expect(await page.locator('.failure').count()).toBe(0);
  });
}

export function figuresOfTenant(): void {
  test('a tenant on a phone finds its part of a sale, and sees its holds and its statement', async () => {
    await page.setViewportSize(PHONE);
    await visitAsTenant('seller', ['GBP/people:long-order-seller'], 'accounts/people:long-order-seller');
    expect(await textOf('.stats')).toMatch(/^Balance 84.60 GBP Available 0.00 GBP Outgoing holds 84.60 GBP/);
    expect(await rowsOf('Open holds')).toHaveLength(2);
    expect(await rightEdge(page)).toBe(PHONE.width);
    expect(await page.locator('.failure').allTextContents()).toEqual([]);
    expect((await page.getByText('Signed in as seller').boundingBox())!.height).toBeLessThan(30);
    await picture('tenant-account');
    await page.getByRole('combobox', { name: 'Search' }).fill('B-1077');
    await page.getByRole('option', { name: 'long-order Payment 90.00 GBP' }).click();
    await heading('90.00 GBP Partly refunded');
    expect(await textOf('.stats')).toBe('Not available yet 84.60 GBP Paid 90.00 GBP Refunded 5.40 GBP Net 84.60 GBP');
    await picture('tenant-sale');
  });
}

export const FIGURES = [oneMoment, reports, previews, otherPages, restart];
