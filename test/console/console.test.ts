/** The console in Chromium, on three nodes with four partitions and the demo data. The tests build on each other. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { type Locator } from 'playwright-core';
import { LedgerClient, parseKeys, parseProof, verifyProof } from '../../src/client';
import { formatAmount, halveAmount, negate, sum } from '../../src/console/format/money';
import { ledger } from '../cli/ledger/run-command';
import { reportSkipped } from '../support/optional-tests';
import { printedAmounts, refusedOrders } from './amounts-tests';
import { accessibilityViolations, CHROMIUM, rightEdge, untilLoaded } from './browser';
import { accountControls, FORCE, forcedFollowUps, labelsAndEvents, loadAllEvents, WALLET } from './controls-tests';
import { activate, enter, untilFocused } from './keyboard';
import { checkDialog, keyboard } from './keyboard-tests';
import { operations } from './operations-tests';
import { monthEnd, reconciliation } from './reconciliation-tests';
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
  startAll,
  stopAll,
  table,
  TIMEOUT_MS,
  urlOf,
  visit,
} from './session';

const INPUTS: [string, (target: Locator) => Promise<void>][] = [
  ['mouse', (target) => target.click()],
  ['keyboard', activate],
];

test('the console is smaller than 200 kB when gzipped', () => {
  const folder = join(__dirname, '..', '..', 'dist', 'console', 'assets');
  const sizes = readdirSync(folder).map((name) => gzipSync(readFileSync(join(folder, name))).length);
  expect(sizes).toHaveLength(2);
  expect(sizes[0]! + sizes[1]!).toBeLessThan(200_000);
});

/** Each job starts on Home and takes at most five clicks or entries. */
function jobs(): void {
  test('find order 1234 and refund half of it, by keyboard alone', async () => {
    const amount = halveAmount((await client.getTransaction('order-1234')).posted);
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

async function samplesOf(node: number): Promise<unknown[]> {
  return ((await (await fetch(`${urlOf(node)}api/v1/cluster/history`)).json()) as { samples: unknown[] }).samples;
}

function laggingNode(): void {
  test('see which node is behind, by keyboard, and the gap that it leaves in the charts', async () => {
    const slow = (await cluster.leader()) === 2 ? 1 : 2;
    const name = new RegExp(`^node-${slow + 1}`);
    await visit('');
    await activate(link('Cluster'));
    await row(name).filter({ hasText: 'Up to date' }).waitFor();
    await cluster.node(slow).until('a sample', TIMEOUT_MS, async () => (await samplesOf(slow)).length > 0);
    cluster.node(slow).suspend();
    try {
      await row(name)
        .filter({ hasText: /Not responding|Down/ })
        .waitFor();
      const body = JSON.stringify({ code: 'CHF', scale: 2 });
      // The write reaches the first partition even if the stopped node leads another one.
      await fetch(`${urlOf(0)}api/v1/ledgers`, { method: 'POST', body });
      await row(name)
        .getByRole('cell', { name: /^[1-9]\d*$/ })
        .and(page.locator(':last-child'))
        .waitFor();
      const end = (await samplesOf(0)).length + 3;
      await cluster.node(0).until('three more samples', TIMEOUT_MS, async () => (await samplesOf(0)).length >= end);
    } finally {
      cluster.node(slow).resume();
    }
    await row(name).filter({ hasText: 'Up to date' }).waitFor();
    await page.getByRole('img', { name: /^Records per second, with \d+ gaps?/ }).waitFor();
  });
}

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

function administration(): void {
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

  test('an operator takes a snapshot and changes the leader', async () => {
    await visit('cluster');
    await page.getByRole('img', { name: 'Records per second' }).waitFor();
    for (const name of ['Take a snapshot', 'Take it']) await activate(button(name));
    await table('Storage')
      .getByRole('row', { name: /^node-1 .* UTC [\d.]+ (KiB|MiB)/ })
      .waitFor();
    await activate(button('Change the leader'));
    const next = await page.getByLabel('New leader').inputValue();
    await activate(button('Transfer leadership'));
    await page.getByText(`${next} took over from`).waitFor();
  });
}

function lists(): void {
  test('filters are kept in the URL, and the export has every page', async () => {
    await visit('transactions');
    await row(/withdrawal-.*Insufficient funds/).waitFor();
    const lines = (await download('Export CSV')).trimEnd().split('\n');
    expect(lines.length).toBeGreaterThan(1_001);
    expect(lines.filter((line) => line.includes(',bonus-'))).toHaveLength(21);
    // The text is an id, the id that a refund refers to, and the description of a booked line.
    expect(lines.filter((line) => line.includes(`,'${MARKUP},`))).toHaveLength(3);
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

function navigation(): void {
  test('every node serves the page, its script and its styles with their content types', async () => {
    for (const node of cluster.nodes.keys()) {
      const paths = (await (await fetch(urlOf(node))).text()).match(/assets\/[^"]+/g)!;
      const responses = await Promise.all(['', ...paths].map((path) => fetch(urlOf(node) + path)));
      const types = responses.map(({ headers }) => headers.get('content-type'));
      expect(types).toEqual(['html', 'javascript', 'css'].map((type) => `text/${type}; charset=utf-8`));
    }
  });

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

const PAGES = [
  '',
  'transactions',
  'transactions/order-1234',
  'transfers/bonus-c120',
  'transfers/bonus-1/proof',
  'accounts',
  'accounts?view=list',
  'accounts/customers:c103:cash',
  'accounts/customers:c103/subaccounts',
  `accounts/${WALLET}`,
  `events?account=${WALLET}`,
  'books',
  'books/income',
  'books/trial-balance',
  'books/periods',
  'books/reconcile',
  'cluster',
  'streams',
  'streams/orders',
  'webhooks',
  'log?partition=1',
  'nothing',
];

function everyPage(): void {
  test.each(PAGES)('the page "%s" is accessible in light and dark, and fits on a phone', async (route) => {
    await page.setViewportSize({ width: 1280, height: 800 });
    await page.emulateMedia({ colorScheme: 'light' });
    await visit(route);
    if (route.startsWith('log')) await row(/OK$/).waitFor();
    expect(await page.locator('.failure').allTextContents()).toEqual([]);
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.setViewportSize({ width: 360, height: 640 });
    await page.emulateMedia({ colorScheme: 'dark' });
    expect(await accessibilityViolations(page)).toEqual([]);
    expect(await rightEdge(page)).toBe(360);
  });

  test.each([
    ['', 'Latest transactions', 2],
    ['transactions?account=income:fees', 'Transactions', 2],
    ['events?type=transfer.posted', 'Events', 2],
    ['accounts/expenses:bonuses', 'Statement', 1],
  ])('on a phone, the list of "%s" begins on the first screen, with its accounts', async (route, name, accounts) => {
    await page.setViewportSize({ width: 390, height: 760 });
    await visit(route);
    const first = table(name).locator('tbody tr').first();
    expect((await first.boundingBox())!.y).toBeLessThan(720);
    expect(await first.locator('a.account:visible').count()).toBe(accounts);
  });

  test('on a phone, a button names the filters that are set, and opens them', async () => {
    await page.setViewportSize({ width: 360, height: 640 });
    await visit('transactions?account=income:fees');
    await activate(button('Filters: income:fees'));
    await untilFocused(field('Result'));
    expect(await field('Account').isVisible()).toBe(true);
  });

  test('the search results and a dialog are accessible', async () => {
    await visit('transactions/order-1234');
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

function manyRefunds(): void {
  test('the totals of a transfer include the refunds of every page', async () => {
    await client.transfer({ id: 'paged', debitAccount: 'bank:eur', creditAccount: 'income:fees', amount: '12' });
    for (let i = 0; i < 12; i++) await client.transfer({ reverses: 'paged', amount: '1' });
    expect((await client.getTransfer('paged')).reversedBy).toHaveLength(12);
    await visit('transfers/paged');
    await heading('12.00 EUR Refunded');
  });
}

function slowNode(): void {
  test('the console stays on a node that answers late, and leaves it only if that continues', async () => {
    const status = `${urlOf(0)}api/v1/cluster`;
    const notice = page.getByText('node-1 does not answer any more');
    await visit('cluster');
    for (const name of [/^node-2.*Up to date/, /^node-3.*Up to date/]) await row(name).waitFor();
    await visit('');
    let unansweredPolls = 0;
    await page.route(status, () => void unansweredPolls++);
    try {
      await page.waitForRequest((request) => !request.url().startsWith(urlOf(0)) && /transfers/.test(request.url()));
      expect(unansweredPolls).toBeGreaterThan(2);
      await notice.waitFor();
    } finally {
      await page.unroute(status);
    }
    await notice.waitFor({ state: 'detached' });
    await untilLoaded(page);
  });
}

const TENANT_POLICY = 'p, root, *, admin\np, b, account/EUR/sellers:b:*, read\n';
let admin: LedgerClient;

function failuresAndTenants(): void {
  test('the console continues on another node if its own is lost, even without a projection', async () => {
    const home = urlOf(1);
    // As if the page had been loaded before the other nodes joined.
    await page.route(home, async (route) => {
      const response = await route.fetch();
      const policy = response.headers()['content-security-policy']!.replace(/connect-src .*$/, "connect-src 'self'");
      await route.fulfill({ response, headers: { ...response.headers(), 'content-security-policy': policy } });
    });
    await page.goto(`${home}#/cluster`);
    await row(/^node-3.*Up to date/).waitFor();
    await page.getByRole('combobox', { name: 'Search' }).fill('bank:eur');
    await page.getByRole('option', { name: /bank:eur/ }).waitFor();
    await cluster.kill9(1);
    await page.getByRole('alert').filter({ hasText: 'node-2 does not answer any more' }).waitFor();
    await page.goto(`${home}#/accounts/sellers:b:payable`);
    await page.getByText('Balance3.00 EUR').first().waitFor();
    await cluster.restart(1);
    await page.getByText('does not answer any more').waitFor({ state: 'detached' });
  });

  test('a tenant signs in, finds only its own accounts and transfers, and is offered no actions', async () => {
    const accessToken = await client.createAccessKey('root');
    admin = await LedgerClient.connect({ addresses: cluster.addresses, accessToken, timeoutMs: TIMEOUT_MS });
    const key = await admin.createAccessKey('b');
    await admin.setAccessPolicy(TENANT_POLICY);
    const get = (path: string) => fetch(`${urlOf(0)}api/v1/${path}`, { headers: { authorization: `Bearer ${key}` } });
    await cluster
      .node(0)
      .until('the policy', TIMEOUT_MS, async () => (await get('ledgers/EUR/activity')).status === 403);
    expect(await (await get('search?q=sellers')).json()).toMatchObject({ accounts: [{ name: 'sellers:b:payable' }] });
    expect(await (await get('search?q=order-1234')).json()).toEqual({ accounts: [], transfers: [] });
    expect(await (await get('search?q=onerror')).json()).toMatchObject({ transfers: [{ to: 'sellers:b:payable' }] });
    await visit('accounts');
    await checkDialog('Sign in', 'token');
    await activate(button('Sign in'));
    await enter(field('Access key or JWT'), `${key}\n`);
    await link('sellers:b:payable').click();
    await page.getByRole('table', { name: 'Statement' }).getByRole('link').first().click();
    await heading('3.00 EUR Succeeded');
    await page.getByText('Signed in as b').waitFor();
    expect(await page.locator('main button.primary').or(link('Webhooks')).count()).toBe(0);
    await link('Home').click();
    await table('Accounts')
      .getByRole('row', { name: /^sellers:b:payable.* 3.00 EUR/ })
      .waitFor();
    await untilLoaded(page);
    expect(await page.locator('.failure').allTextContents()).toEqual([]);
    expect(await accessibilityViolations(page)).toEqual([]);
    await link('Books').click();
    await page.getByText('You do not have the permission').waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
  });
}

function tenantControls(): void {
  test('a tenant sees only its own events, and is offered only the controls that it may use', async () => {
    const offered = () => page.locator('.page-head .actions button').allTextContents();
    await visit('events?type=transaction.posted');
    await loadAllEvents();
    expect(await page.locator('tbody tr').allInnerTexts()).toEqual([
      expect.stringMatching(/bank:eur\s+sellers:b:payable\s[^+]*3.00 EUR/),
    ]);
    await table('Events').getByRole('link').first().click();
    await heading('3.00 EUR Succeeded');
    expect(await offered()).toEqual([]);
    await admin.setAccessPolicy(`${TENANT_POLICY}p, b, debit/EUR/sellers:b:*, transfer\np, b, credit/*, transfer\n`);
    await visit('accounts/sellers:b:payable');
    await page.reload();
    await button('New payment').waitFor();
    expect(await offered()).toEqual(['New payment']);
    await button('New payment').click();
    await field('Labels').waitFor();
    expect(await field(FORCE).count()).toBe(0);
  });

  test('a tenant who may not read the chart sees an asset with the sign of its type', async () => {
    await admin.setAccessPolicy(`${TENANT_POLICY}p, root, *, read\np, b, account/EUR/bank:eur, read\n`);
    const balance = formatAmount(negate((await admin.balance('bank:eur')).posted));
    await visit('accounts?view=list&ledger=EUR');
    expect(
      await row(/^bank:eur/)
        .getByRole('cell')
        .last()
        .innerText(),
    ).toBe(`${balance} EUR`);
  });
}

if (CHROMIUM === undefined) reportSkipped('the console in a browser', 'there is no Chromium on PATH');
else {
  describe('the console in a browser', () => {
    beforeAll(startAll);
    afterAll(() => admin?.close());
    afterAll(stopAll);
    const work = [jobs, laggingNode, keyboard, actions, repeatedActions, administration, reconciliation, monthEnd];
    const controls = [accountControls, forcedFollowUps, labelsAndEvents];
    const amounts = [manyRefunds, refusedOrders, printedAmounts];
    const failures = [slowNode, failuresAndTenants, tenantControls];
    for (const define of [...work, lists, navigation, operations, ...controls, everyPage, ...amounts, ...failures])
      define();
  });
}
