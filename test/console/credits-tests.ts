/** Grants, `up_to`, a customer's page and several currencies in the console. */
import { addCredits } from '../../src/cli/demo/credits-data';
import { accessibilityViolations, rightEdge, untilLoaded } from './browser';
import {
  api,
  button,
  client,
  download,
  field,
  oneLine,
  page,
  picture,
  textOf,
  visit as navigate,
  visitAsTenant,
} from './session';

const DESKTOP = { width: 1280, height: 860 };
const PHONE = { width: 375, height: 800 };
const ACME = encodeURIComponent('{acme}');

const rowsOf = async (name: string) =>
  (await page.locator(`table[aria-label="${name}"] tbody tr`).allInnerTexts()).map(oneLine);
const untilHeading = (name: string | RegExp) => page.getByRole('heading', { level: 1, name, exact: true }).waitFor();
const balancesOf = (...names: string[]) => Promise.all(names.map(async (name) => (await client.balance(name)).posted));

async function visit(route: string): Promise<void> {
  await page.goto('about:blank');
  await navigate(route);
}

/** Leaves the current page and its dialog. This costs less than `visit`, which starts the console again. */
async function switchTo(route: string): Promise<void> {
  await navigate('nothing');
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  await navigate(route);
}

async function fill(values: Record<string, string>): Promise<void> {
  for (const [label, value] of Object.entries(values)) await field(label).fill(value);
}

/** The new field takes the focus a moment later, and would get the text that is being typed elsewhere. */
async function addPayee(index: number): Promise<void> {
  await button('Split with another account').click();
  await page.locator(`dialog [name="to-${index}"]:focus`).waitFor();
}

async function review(): Promise<void> {
  await button('Review').click();
  await button('Confirm').waitFor();
}

async function confirm(): Promise<void> {
  await button('Confirm').click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
}

/** Checks accessibility, and the width on a phone. With CONSOLE_PICTURES=FOLDER, also saves both screenshots. */
async function checkLooks(name: string, within = 'html'): Promise<void> {
  expect(await page.locator('.failure').allTextContents()).toEqual([]);
  expect(await accessibilityViolations(page, within)).toEqual([]);
  for (const size of [PHONE, DESKTOP]) {
    await page.setViewportSize(size);
    await picture(`${name}-${size.width}`, within === 'html');
    expect(await rightEdge(page)).toBeLessThanOrEqual(size.width);
  }
}

/** Books an exchange of 98.50 EUR and a fee of 1.50 for 15,894 JPY between new accounts. */
async function exchange(id: string, fields = {}, more: object[] = []): Promise<void> {
  const ledgers = { eur: 'EUR', 'fx:eur': 'EUR', fee: 'EUR', 'fx:jpy': 'JPY', jpy: 'JPY' };
  for (const [name, ledger] of Object.entries(ledgers))
    await api('accounts', { name: `${id}:${name}`, ledger, min_balance: null });
  const leg = (from: string, to: string, amount: string) => ({
    from: `${id}:${from}`,
    to: `${id}:${to}`,
    amount,
    ...fields,
  });
  const transfers = [leg('eur', 'fx:eur', '98.50'), leg('eur', 'fee', '1.50'), leg('fx:jpy', 'jpy', '15894'), ...more];
  await api('transactions', { id, transfers });
}

function customers(): void {
  test('the search leads to a customer, with its balances, grants, holds and history', async () => {
    await visit('');
    await page.getByRole('combobox', { name: 'Search' }).fill('acme');
    await page.getByRole('option', { name: /With subaccounts/ }).click();
    await untilHeading('{acme} With subaccounts');
    await untilLoaded(page);
    expect(await textOf('.stats')).toMatch(/^Spendable 5,550 .*balance 5,910 .*expired 60 .*Outgoing holds 300 /);
    expect(await rowsOf('Grants')).toEqual([
      expect.stringMatching(/^{acme}:promotion .* 10 0 CREDITS 0 CREDITS$/),
      expect.stringMatching(/^{acme}:plan .* 50 550 CREDITS 850 CREDITS$/),
      expect.stringMatching(/^{acme}:trial Expired .* 60 CREDITS$/),
    ]);
    expect(await rowsOf('Open holds')).toEqual([
      expect.stringMatching(/^acme-job-3 Outgoing {acme}:plan credits:used/),
    ]);
    expect((await rowsOf('Statement'))[1]).toMatch(/^acme-job-2 .* −400 CREDITS 5,910 CREDITS$/);
    await checkLooks('customer');
    expect(await download('Export CSV')).toMatch(/acme-trial[^]*acme-purchase/);
  });

  test('an owner shows what it can spend, and a grant its terms and its customer', async () => {
    await visit(`accounts/${ACME}`);
    await page.getByText('Spendable5,550 CREDITS').waitFor();
    await checkLooks('owner');
    await switchTo(`accounts/${ACME}:trial`);
    await untilHeading('{acme}:trial Expired grant');
    expect(await textOf('.card-note')).toMatch(/still has 60 CREDITS.*ledger sweep/);
    await checkLooks('grant');
    await page.getByRole('link', { name: 'All accounts of {acme}' }).click();
    await untilHeading('{acme} With subaccounts');
  });

  test('a name that is no account has a page for each ledger, and a mistyped name has none', async () => {
    await exchange('two');
    await visit('accounts/two:fee');
    await page.getByRole('link', { name: 'All accounts of two' }).click();
    await page.getByText('Between own accounts').last().waitFor();
    expect(await rowsOf('Accounts')).toHaveLength(3);
    await field('Ledger').selectOption('JPY');
    await page.getByRole('row', { name: /^two:jpy.*15,894 JPY/ }).waitFor();
    await visit('accounts/tow/subaccounts');
    await page.getByText('No accounts found').waitFor();
  });

  test('the dry run of a close leads to the grants that are not swept', async () => {
    await visit('books/periods?ledger=CREDITS');
    for (const name of ['Close a period', 'Review']) await button(name).click();
    await page.getByText(/1 expired grant still has money.*ledger sweep/).waitFor();
    await page.getByLabel('Close it even with grants that are not swept').waitFor();
    await checkLooks('close', 'dialog');
    await button('Close the period').click();
    await page.getByText(/The period was not closed/).waitFor();
    await page.getByRole('link', { name: '1 expired grant' }).click();
    await page.getByRole('link', { name: '{acme}:trial' }).waitFor();
    expect(await rowsOf('Accounts')).toHaveLength(1);
    await checkLooks('unswept');
  });
}

function grants(): void {
  test('a grant is opened, funded, spent before its owner, and refunded last', async () => {
    await api('accounts', { name: '{c7}', ledger: 'CREDITS' });
    await api('transfers', { id: 'c7-buy', from: 'credits:sold', to: '{c7}', amount: '500' });
    await visit(`accounts/${encodeURIComponent('{c7}')}`);
    await button('Open a grant').click();
    await fill({ Name: 'may', 'Last day (UTC)': '2020-05-31', Priority: '0' });
    await checkLooks('open-grant', 'dialog');
    await button('Open').click();
    await page.getByText('The last day is already over').waitFor();
    await fill({ 'Last day (UTC)': '2090-05-31' });
    await button('Open').click();
    await untilHeading('{c7}:may Grant');
    const terms = { of: '{c7}', expiresAt: Date.parse('2090-06-01') * 1_000, priority: 0 };
    expect((await client.account('{c7}:may')).account.grant).toMatchObject(terms);
    await button('Fund').click();
    await fill({ 'From account': 'credits:given', Amount: '100' });
    await review();
    await confirm();
    await visit(`accounts/${encodeURIComponent('{c7}')}/subaccounts`);
    await button('New payment').click();
    await fill({ Amount: '120', 'To account': 'credits:used' });
    await review();
    expect(await textOf('dialog')).toContain('Spendable with grants: 480 CREDITS');
    await checkLooks('spend-grants', 'dialog');
    await confirm();
    await button('Refund').click();
    await fill({ 'Amount in CREDITS': '30' });
    expect(await field('Division').inputValue()).toBe('');
    await review();
    await confirm();
    expect(await balancesOf('{c7}:may', '{c7}')).toEqual(['10', '500']);
  });

  test('a hold on a grant offers no force, and a refund to an expired grant comes with a warning', async () => {
    await visit('transactions/acme-job-3');
    await button('Capture').click();
    expect(await page.locator('dialog [name=force]').count()).toBe(0);
    await switchTo('transfers/acme-job-1');
    await button('Refund').click();
    await review();
    expect(await textOf('dialog')).toContain('expired grant, where its owner cannot spend it: {acme}:trial');
  });
}

function repayments(): void {
  test('a delayed sale that a grant has paid is refunded to the owner first', async () => {
    await api('accounts', { name: '{c8}', ledger: 'CREDITS', min_balance: null });
    await api('accounts', { name: '{c8}:may', ledger: 'CREDITS', grant: { of: '{c8}' } });
    await api('transfers', { id: 'c8-may', from: 'credits:given', to: '{c8}:may', amount: '100' });
    const transfers = [
      { from: '{c8}:may', to: 'credits:used', amount: '100' },
      { from: '{c8}', to: 'credits:used', amount: '20' },
      { from: 'credits:used', to: '{c8}', amount: '120', kind: 'pending' },
    ];
    await api('transactions', { id: 'c8-sale', transfers });
    await visit('transactions/c8-sale');
    await button('Refund').click();
    await fill({ 'Amount in CREDITS': '30' });
    await review();
    await confirm();
    expect(await balancesOf('{c8}:may', '{c8}')).toEqual(['10', '0']);
  });

  test('debts are repaid in order, and a payment that finds no debt says that nothing moved', async () => {
    for (const name of ['bank', 'fees', 'interest'])
      await api('accounts', { name: `loan:${name}`, ledger: 'EUR', min_balance: null });
    for (const [name, amount] of Object.entries({ fees: '5', interest: '10' }))
      await api('transfers', { id: `loan-${name}`, from: `loan:${name}`, to: 'loan:bank', amount });
    const repay = async (): Promise<void> => {
      await visit('accounts/loan:bank');
      await button('New payment').click();
      await addPayee(1);
      await field('Fill the payees only up to a balance').check();
      await fill({ Amount: 'all', 'To account': 'loan:fees', 'To account 2': 'loan:interest' });
      await fill({ 'Up to balance 1': '0', 'Up to balance 2': '-3' });
    };
    await repay();
    await checkLooks('up-to', 'dialog');
    await fill({ Amount: '12' });
    await button('Review').click();
    await page.getByText('Add a payee for the rest').waitFor();
    await fill({ Amount: 'all' });
    await review();
    await confirm();
    expect(await balancesOf('loan:fees', 'loan:interest')).toEqual(['0.00', '-3.00']);
    await repay();
    await review();
    expect(await textOf('dialog')).toContain('This moves no money.');
    await confirm();
    await untilHeading(/Nothing moved$/);
  });
}

function currencies(): void {
  const enterAmount = async (action: string, ledger: string, amount: string): Promise<void> => {
    await button(action).click();
    await field('Enter').selectOption(ledger);
    await fill({ [`Amount in ${ledger}`]: amount });
  };

  test('an exchange is refunded by an amount in either currency', async () => {
    await exchange('paid');
    await visit('transactions/paid');
    await enterAmount('Refund', 'EUR', '30.00');
    await checkLooks('refund-in-one-currency', 'dialog');
    await review();
    await confirm();
    await page.getByText('Refunded30.00 EUR4,768 JPY').first().waitFor();
    await enterAmount('Refund', 'JPY', '5000');
    await review();
    await confirm();
    expect(await balancesOf('paid:eur', 'paid:jpy')).toEqual(['-38.55', '6126']);
    await checkLooks('exchange');
  });

  test('an exchange on hold is voided and captured by an amount', async () => {
    await exchange('quoted', { kind: 'pending' });
    await visit('transactions/quoted');
    await enterAmount('Void', 'EUR', '50');
    await review();
    await confirm();
    await page.getByText('Still on hold50.00 EUR7,947 JPY').waitFor();
    await enterAmount('Capture', 'JPY', '5000');
    await review();
    await confirm();
    expect(await balancesOf('quoted:jpy')).toEqual(['5000']);
  });

  test('a delayed exchange is refunded by an amount as the API would divide it', async () => {
    await exchange('late', {}, [{ from: 'late:jpy', to: 'late:fx:jpy', amount: '15894', kind: 'pending' }]);
    await visit('transactions/late');
    await enterAmount('Refund', 'EUR', '30');
    await review();
    await confirm();
    expect(await balancesOf('late:eur', 'late:jpy')).toEqual(['-70.00', '11126']);
  });
}

/** Presses a button, and returns the body of the request that the form sends. */
async function sentBy(name: string): Promise<any> {
  const [request] = await Promise.all([page.waitForRequest((one) => one.method() === 'POST'), button(name).click()]);
  return request.postDataJSON();
}

function sentGrants(): void {
  let number = 0;
  const begin = async (values: Record<string, string>): Promise<void> => {
    await visit(`accounts/${encodeURIComponent('{terms}')}`);
    await button('Open a grant').click();
    await fill({ Name: ` ${++number} `, ...values });
  };
  beforeAll(() => api('accounts', { name: '{terms}', ledger: 'JPY' }));

  test('a grant without a last day never expires, and has a whole priority of at most 100', async () => {
    await begin({});
    for (const Priority of ['', '1.5', '101']) {
      await fill({ Priority });
      await button('Open').click();
      await page.getByText('The priority is a whole number').waitFor();
    }
    await fill({ Priority: '100' });
    const { name, ledger, grant } = await sentBy('Open');
    expect([name, ledger, grant]).toEqual([`{terms}:${number}`, 'JPY', { of: '{terms}', priority: 100 }]);
    await untilHeading(`{terms}:${number} Grant`);
    await untilLoaded(page);
    expect(await button('Open a grant').count()).toBe(0);
  });

  test('the last day of a grant ends in the time zone of the console', async () => {
    await visit('');
    await page.evaluate(`localStorage.setItem('time-zone', 'Asia/Tokyo')`);
    await begin({ 'Last day (Asia/Tokyo)': '2090-05-31' }).finally(() => page.evaluate('localStorage.clear()'));
    expect(await sentBy('Open')).toMatchObject({
      time_zone: 'Asia/Tokyo',
      grant: { expires_at: '2090-06-01', priority: 50 },
    });
  });
}

function sentPayments(): void {
  test('each payee gets its own part and limit, and only an owner of grants spends them', async () => {
    await switchTo('accounts/credits:sold');
    await button('New payment').click();
    await field('Fill the payees only up to a balance').check();
    for (const index of [1, 2, 3]) await addPayee(index);
    await fill({ Amount: '10', 'To account': 'a', 'To account 2': 'b', 'To account 3': 'c', 'To account 4': 'd' });
    await fill({
      'Share 1': '10%',
      'Up to balance 1': '1',
      'Share 2': '2',
      'Up to balance 2': '3',
      'Up to balance 3': '4',
    });
    expect((await sentBy('Review')).send).toEqual({
      amount: '10',
      from: [{ account: 'credits:sold' }],
      to: [
        { account: 'a', share: '10%', up_to: '1' },
        { account: 'b', amount: '2', up_to: '3' },
        { account: 'c', up_to: '4' },
        { account: 'd', share: 'remaining' },
      ],
    });
  });

  test('funding a grant names it only as the first payee, and one limit is enough to need a payee for the rest', async () => {
    await switchTo(`accounts/${ACME}:plan`);
    await button('Fund').click();
    await addPayee(1);
    expect([await field('To account').inputValue(), await field('To account 2').inputValue()]).toEqual([
      '{acme}:plan',
      '',
    ]);
    await field('Fill the payees only up to a balance').check();
    await fill({ 'From account': 'a', Amount: '10', 'To account 2': 'b', 'Up to balance 1': '1', 'Share 2': '5' });
    await button('Review').click();
    await page.getByText('Add a payee for the rest').waitFor();
  });

  test('shares without limits need no payee for the rest', async () => {
    await visit(`accounts/${ACME}`);
    await page.getByText(/^Spendable\d/).waitFor();
    await button('New payment').click();
    await addPayee(1);
    await fill({ Amount: '10', 'To account': 'a', 'To account 2': 'b', 'Share 1': '50%', 'Share 2': '5' });
    expect((await sentBy('Review')).send).toEqual({
      amount: '10',
      from: [{ account: '{acme}', grants: true }],
      to: [
        { account: 'a', share: '50%' },
        { account: 'b', amount: '5' },
      ],
    });
  });
}

async function bookSales(): Promise<void> {
  const pay = (text: string) => {
    const [id, from, to, amount, kind] = text.split(' ');
    return { id, from, to, amount, ...(kind && { kind }) };
  };
  for (const name of ['{c9}', 'card', 'shop']) await api('accounts', { name, ledger: 'CREDITS', min_balance: null });
  await api('accounts', { name: '{c9}:may', ledger: 'CREDITS', grant: { of: '{c9}' } });
  await api('transfers', pay('c9-may credits:given {c9}:may 1000'));
  const sales = {
    granted: ['g1 {c9}:may shop 60', 'g2 {c9} shop 40'],
    plain: ['p1 card shop 60', 'p2 {c9} shop 40'],
  };
  for (const [id, legs] of Object.entries(sales)) await api('transactions', { id, transfers: legs.map(pay) });
  await exchange('sent');
  await exchange('sent-held', { kind: 'pending' });
  await exchange('sent-late', {}, [pay('delay sent-late:jpy sent-late:fx:jpy 15894 pending')]);
}

/** These cases end with the dry run, so they share their transactions. */
function sentFollowUps(): void {
  const begin = async (id: string, action = 'Refund'): Promise<void> => {
    await switchTo(`transactions/${id}`);
    await button(action).click();
  };
  beforeAll(bookSales);

  test('a refund sends the division that was chosen, and otherwise none', async () => {
    await begin('granted');
    expect(Object.keys(await sentBy('Review')).sort()).toEqual(['amount', 'dry_run', 'request_id']);
    await begin('granted');
    await field('Division').selectOption('proportional');
    expect(await sentBy('Review')).toMatchObject({ amount: '100', divide: 'proportional' });
    await begin('plain');
    await field('Pay back the last payer first').check();
    expect(await sentBy('Review')).toMatchObject({ divide: 'in_order' });
  });

  test('the console remembers which payers are grants', async () => {
    await visit('');
    for (const id of ['granted', 'sent', 'granted', 'sent']) {
      await page.evaluate(`location.hash = '#/transactions/${id}'`);
      await page.locator('.above').filter({ hasText: id }).waitFor();
      await untilLoaded(page);
      expect(await page.getByText('Paid by grants').count()).toBe(id === 'granted' ? 1 : 0);
    }
  });

  test.each([
    ['sent', 'Refund'],
    ['sent-held', 'Void'],
    ['sent-held', 'Capture'],
  ])('the amount of %s for %s begins as all that is left in the chosen ledger', async (id, action) => {
    await begin(id, action);
    await field('Enter').selectOption('EUR');
    await fill({ 'Amount in EUR': '1' });
    await field('Enter').selectOption('JPY');
    expect(await sentBy('Review')).toMatchObject({ amount: '15894', ledger: 'JPY' });
  });

  test('a delayed exchange is refunded by an amount in its second ledger', async () => {
    await begin('sent-late');
    await field('Enter').selectOption('JPY');
    await fill({ 'Amount in JPY': '7947' });
    expect(await sentBy('Review')).toMatchObject({ amount: '7947', ledger: 'JPY' });
  });
}

function baseCurrency(): void {
  test('a report in a base currency refuses a missing rate, names its rates, and adds up', async () => {
    for (const [code, amount] of Object.entries({ GBP: '0.01', CHF: '0.01' })) {
      await api('ledgers', { code, scale: 2, auto_open: true, default_min_balance: null });
      const accounts = [
        { pattern: 'cash:*', type: 'asset' },
        { pattern: 'capital:*', type: 'equity' },
      ] as const;
      await client.accounting.setChart(code, { accounts: [...accounts] });
      for (const name of ['a', 'b'])
        await api('transfers', {
          id: code + name,
          from: `cash:${code}-${name}`,
          to: `capital:${code}`,
          amount,
          ledger: code,
        });
    }
    await visit('books/balance-sheet');
    await page.getByLabel(/Include the other ledgers/).check();
    expect(page.url()).toContain(`ledger=${await field('Ledger').inputValue()}`);
    await visit('books/balance-sheet?ledger=GBP&without=EUR,JPY&accept=uncovered_accounts,unswept_grants');
    await field('Include the other ledgers, converted to GBP').check();
    await page
      .getByRole('alert')
      .filter({ hasText: /no rate: CHF, CREDITS/ })
      .waitFor();
    await checkLooks('base-missing-rate');
    await field('Leave out CREDITS').check();
    const enterRate = async (rate: string): Promise<void> => {
      await field('1 CHF in GBP').fill(rate);
      await page.keyboard.press('Enter');
    };
    await enterRate('1,4');
    await page.getByRole('alert').filter({ hasNotText: 'no rate' }).waitFor();
    await enterRate('1.4');
    await page.getByText(/^Converted at 1 CHF = 1.4 GBP. The report leaves out/).waitFor();
    await button('cash').click();
    await page.getByRole('link', { name: 'cash:CHF-a' }).waitFor();
    expect((await rowsOf('Balance sheet')).slice(1, 7)).toEqual([
      'cash4 accounts 0.05 GBP',
      ...['CHF-a', 'CHF-b', 'GBP-a', 'GBP-b', 'Rounding'].map((name) => `${name} 0.01 GBP`),
    ]);
    await checkLooks('base-currency');
    expect(await download('Export CSV')).toContain('cash:CHF-a,asset,0.01,GBP,"CHF:1.4,GBP:1"');
    await field('Ledger').selectOption('CHF');
    await page
      .getByRole('alert')
      .filter({ hasText: /no rate: GBP/ })
      .waitFor();
  });
}

function partialReader(): void {
  test('a caller who may read only some accounts of a customer sees those, and no totals', async () => {
    await visitAsTenant('desk', ['CREDITS/{acme}', 'CREDITS/{acme}:plan'], `accounts/${ACME}/subaccounts`);
    await page.getByText('You may read only 2 accounts of {acme}').waitFor();
    expect(await page.locator('.stats').count()).toBe(0);
    await field('Show the holds and the statement of').selectOption('{acme}:plan');
    await page.getByRole('table', { name: 'Open holds' }).waitFor();
    await untilLoaded(page);
    expect((await rowsOf('Statement'))[1]).toMatch(/^acme-job-2 .* −150 CREDITS 850 CREDITS$/);
    expect(await textOf('main')).not.toMatch(/promotion|trial/);
    await checkLooks('customer-partial');
    await visit(`accounts/${ACME}`);
    await page.getByText('has grants that you may not read').waitFor();
  });
}

function creditsData(): void {
  beforeAll(async () => {
    await addCredits(client);
    // The demo's chart does not know the accounts of the exchanges and loans.
    await client.accounting.setChart('EUR', { strict: false, accounts: [] });
    await api('ledgers', { code: 'JPY', scale: 0 });
    await page.setViewportSize(DESKTOP);
  });
}

function sentRequests(): void {
  describe('what the forms send', () => {
    sentGrants();
    sentPayments();
    sentFollowUps();
  });
}

export const CREDITS = [
  creditsData,
  customers,
  grants,
  repayments,
  currencies,
  sentRequests,
  baseCurrency,
  partialReader,
];
