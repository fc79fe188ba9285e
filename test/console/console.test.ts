/** The console in Chromium, on three nodes with four partitions and the demo data. The tests build on each other. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { type Browser, type Page } from 'playwright-core';
import { writeMarketplaceData } from '../../src/cli/demo/marketplace-data';
import { LedgerClient, parseKeys, parseProof, verifyProof } from '../../src/client';
import { formatAmount, half } from '../../src/console/format/money';
import { ledger } from '../cli/ledger/run-command';
import { ClusterProcess, STEADY } from '../support/cluster-process';
import { start as startPostgres, type TestPostgres } from '../support/postgres';
import { reportSkipped } from '../support/optional-tests';
import { accessibilityViolations, CHROMIUM, openBrowser, untilLoaded } from './browser';

const TIMEOUT_MS = 120_000;
const MARKUP = '=<img src=x onerror=alert(1)>';

let postgres: TestPostgres;
let cluster: ClusterProcess;
let client: LedgerClient;
let browser: Browser;
let page: Page;
const errors: string[] = [];

const urlOf = (node: number): string => `http://${cluster.node(node).addresses.http}/`;
const button = (name: string) => page.getByRole('button', { name, exact: true }).last();
const link = (name: string) => page.getByRole('link', { name, exact: true }).first();
const heading = (name: string | RegExp) => page.getByRole('heading', { level: 1, name }).waitFor();
const row = (name: string | RegExp) => page.getByRole('row', { name }).first();
const posted = async (account: string): Promise<string> => (await client.balance(account)).posted;

async function visit(route: string): Promise<void> {
  await page.goto(`${urlOf(0)}#/${route}`);
  await untilLoaded(page);
}

async function download(label: string): Promise<string> {
  const [file] = await Promise.all([page.waitForEvent('download'), button(label).click()]);
  return readFileSync(await file.path(), 'utf8');
}

async function reviewAndConfirm(): Promise<void> {
  await button('Review').click();
  await button('Confirm').click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
}

async function startAll(): Promise<void> {
  postgres = await startPostgres();
  const flags = [...STEADY, '--partitions', '4'];
  cluster = await ClusterProcess.start({ nodes: 3, databases: [postgres.url, 'off', 'off'], flags });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: TIMEOUT_MS });
  await writeMarketplaceData(client, 36);
  await client.createStream('orders', 2);
  browser = await openBrowser();
  page = await browser.newPage();
  page.setDefaultTimeout(TIMEOUT_MS);
  page.on('pageerror', (error) => errors.push(error.message));
  page.on('dialog', (dialog) => errors.push(`a native dialog: ${dialog.message()}`));
  page.on('console', (message) => message.text().includes('Content Security Policy') && errors.push(message.text()));
}

async function stopAll(): Promise<void> {
  await browser?.close();
  await client?.close();
  await cluster?.close();
  await postgres?.stop();
  expect(errors).toEqual([]);
}

test('the console is smaller than 200 kB when gzipped', () => {
  const folder = join(__dirname, '..', '..', 'dist', 'console', 'assets');
  const sizes = readdirSync(folder).map((name) => gzipSync(readFileSync(join(folder, name))).length);
  expect(sizes).toHaveLength(2);
  expect(sizes[0]! + sizes[1]!).toBeLessThan(200_000);
});

/** Each job starts on Home and takes at most five clicks or entries. */
function jobs(): void {
  test('find order 1234 and refund half of it, by keyboard alone', async () => {
    const amount = half((await client.getTransaction('order-1234')).posted);
    await visit('');
    await page.keyboard.press('/');
    await page.keyboard.type('order-1234\n');
    await button('Refund').press('Enter');
    await page.getByRole('dialog').waitFor();
    await page.keyboard.type(`${amount}\n`);
    await page.getByText('This is a dry run').waitFor();
    expect((await client.getTransaction('order-1234')).reversed).toBe('0.00');
    for (const key of ['Tab', 'Tab', 'Enter']) await page.keyboard.press(key);
    await heading(/Partly refunded/);
    expect((await client.getTransaction('order-1234')).reversed).toBe(amount);
    await button('Refund').waitFor();
  });

  test('see what all sellers were owed at the end of last month', async () => {
    const now = new Date();
    const at = new Date(Date.UTC(now.getUTCFullYear(), now.getUTCMonth(), 1) - 1).toISOString();
    const totals = await fetch(`${urlOf(0)}api/v1/totals?ledger=EUR&pattern=sellers:*:payable&by=effective&at=${at}`);
    const owed = ((await totals.json()) as { posted: string }).posted;
    expect(owed).not.toBe('0.00');
    await visit('');
    await link('Books').click();
    await button('End of last month').click();
    await row(/^sellers/)
      .filter({ hasText: `${formatAmount(owed)} EUR` })
      .waitFor();
  });

  test('find out why a payment was refused', async () => {
    await visit('');
    await link('Insufficient funds').click();
    await heading('Transactions');
    await page
      .getByRole('link', { name: /^withdrawal-/ })
      .first()
      .click();
    await heading('950.00 EUR Refused');
    await page.getByText(/Insufficient funds\..* had [\d.]+ EUR available at that moment/).waitFor();
  });

  test('see which node is behind', async () => {
    const slow = (await cluster.leader()) === 2 ? 1 : 2;
    const name = new RegExp(`^node-${slow + 1}`);
    await visit('');
    await link('Cluster').click();
    await row(name).filter({ hasText: 'Up to date' }).waitFor();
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
        .waitFor();
    } finally {
      cluster.node(slow).resume();
    }
    await row(name).filter({ hasText: 'Up to date' }).waitFor();
  });
}

function actions(): void {
  test('a hold shows its amount, and is captured in part and then voided', async () => {
    await visit('transactions?kind=pending');
    await row(/On hold 129.90 EUR/)
      .getByRole('link')
      .first()
      .click();
    await heading('129.90 EUR On hold');
    await button('Capture').click();
    await page.getByLabel('Amount in EUR').fill('100.00');
    await page.getByLabel('Keep the rest on hold').check();
    await reviewAndConfirm();
    await page.getByText('Still on hold29.90 EUR').waitFor();
    await button('Void').click();
    await reviewAndConfirm();
    await heading('129.90 EUR Partly captured');
    await page.getByText('Net100.00 EUR').waitFor();
  });

  test('a split payment pays once after a lost answer, a reload and a double click', async () => {
    await client.openAccounts(['a', 'b'].map((name) => ({ name: `sellers:${name}:payable`, ledger: 'EUR' })));
    const review = async (): Promise<void> => {
      await button('New payment').click();
      await button('Split with another account').click();
      const values = {
        Amount: '10',
        'To account': 'sellers:a:payable',
        'Share 1': '70%',
        'To account 2': 'sellers:b:payable',
        Labels: `note=${MARKUP}`,
      };
      for (const [label, value] of Object.entries(values)) await page.getByLabel(label, { exact: true }).fill(value);
      await button('Review').dblclick();
      await button('Confirm').waitFor();
    };
    await visit('accounts/bank:eur');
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
    await button('Refund').click();
    await page.getByLabel('Amount in EUR').fill('6');
    await button('Review').click();
    await page.getByText('Nothing was sent').waitFor();
    await button('Back').click();
    await page.getByLabel('Amount in EUR').fill('2');
    await reviewAndConfirm();
    await heading('5.00 EUR Partly refunded');
    expect(await posted('sellers:a:payable')).toBe('10.00');
  });
}

function administration(): void {
  test('an account is opened, given a limit and closed', async () => {
    await visit('accounts');
    await button('Open account').click();
    await page.getByLabel('Name', { exact: true }).fill('customers:zoe:cash');
    await button('Open').click();
    await button('Change limits').click();
    await page.getByLabel('Maximum balance').fill('1500');
    await button('Save').click();
    await page.getByText('1,500.00 EUR').waitFor();
    await button('Close account').click();
    await button('Close').click();
    await heading('customers:zoe:cash Closed');
    await visit('accounts');
    for (const branch of ['customers', 'customers:zoe']) await button(branch).click();
    await link('customers:zoe:cash').waitFor();
  });

  test('a period is closed, and its report leads down to the transfers', async () => {
    await visit('books/periods');
    for (const name of ['Close a period', 'Review', 'Close the period']) await button(name).click();
    await row(/Sealed/)
      .getByRole('link')
      .click();
    await page.getByText('Closed period', { exact: true }).waitFor();
    await button('tax').click();
    await link('tax:payable').click();
    await page
      .getByRole('table', { name: 'Statement' })
      .getByRole('link', { name: /^order-/ })
      .first()
      .click();
    await page.getByRole('heading', { name: 'Where the money went' }).waitFor();
  });

  test('an operator takes a snapshot and changes the leader', async () => {
    await visit('cluster');
    await page.getByRole('img', { name: 'Records per second' }).waitFor();
    for (const name of ['Take a snapshot', 'Take it']) await button(name).click();
    await row(/^node-1 .* (KiB|MiB)/).waitFor();
    await button('Change the leader').click();
    const next = await page.getByLabel('New leader').inputValue();
    await button('Transfer leadership').click();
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
    expect(lines.filter((line) => line.includes(`,'${MARKUP},`))).toHaveLength(2);
    await page.getByLabel('Result').selectOption('Refused');
    await page.getByLabel('Max. amount').fill('5');
    await page.keyboard.press('Enter');
    await page.waitForURL(/result=refused&max=5/);
    await page.reload();
    await row(/bonus-yusuf/).waitFor();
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

  test('a send that was refused as a whole is found by its id', async () => {
    const parties = { from: [{ account: 'sellers:b:payable' }], to: [{ account: 'bank:eur' }] };
    await client.send({ id: 'too-much', amount: '999', ...parties });
    await page.getByRole('combobox', { name: 'Search' }).fill('too-much');
    await page.keyboard.press('Enter');
    await heading('too-much Refused');
    await page.getByText('Insufficient funds.').waitFor();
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
    expect(verifyProof(proof, parseKeys(stdout))).toMatchObject({ id: 'bonus-1', result: 'ok' });
  });
}

const PAGES = [
  '',
  'transactions',
  'transactions/order-1234',
  'transfers/bonus-yusuf',
  'transfers/bonus-1/proof',
  'accounts',
  'accounts?view=list',
  'accounts/customers:chloe:cash',
  'books',
  'books/income',
  'books/trial-balance',
  'books/periods',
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
    const edges = await page
      .locator('.amount:visible, .badge:visible')
      .evaluateAll((all) => all.map((one) => one.getBoundingClientRect().right));
    expect(Math.max(await page.evaluate<number>('document.documentElement.scrollWidth'), ...edges)).toBe(360);
  });

  test('the search results and a dialog are accessible', async () => {
    await visit('transactions/order-1234');
    await page.getByRole('combobox', { name: 'Search' }).fill('ada');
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
    const admin = await LedgerClient.connect({ addresses: cluster.addresses, accessToken, timeoutMs: TIMEOUT_MS });
    const key = await admin.createAccessKey('b');
    await admin.setAccessPolicy('p, root, *, admin\np, b, account/EUR/sellers:b:*, read\n');
    await admin.close();
    const get = (path: string) => fetch(`${urlOf(0)}api/v1/${path}`, { headers: { authorization: `Bearer ${key}` } });
    await cluster
      .node(0)
      .until('the policy', TIMEOUT_MS, async () => (await get('ledgers/EUR/activity')).status === 403);
    expect(await (await get('search?q=sellers')).json()).toMatchObject({ accounts: [{ name: 'sellers:b:payable' }] });
    expect(await (await get('search?q=order-1234')).json()).toEqual({ accounts: [], transfers: [] });
    expect(await (await get('search?q=onerror')).json()).toMatchObject({ transfers: [{ to: 'sellers:b:payable' }] });
    await visit('accounts');
    await button('Sign in').click();
    await page.getByLabel('Access key or JWT').fill(key);
    await page.keyboard.press('Enter');
    await link('sellers:b:payable').click();
    await page.getByRole('table', { name: 'Statement' }).getByRole('link').first().click();
    await heading('3.00 EUR Succeeded');
    await page.getByText('Signed in as b').waitFor();
    expect(await button('Refund').count()).toBe(0);
  });
}

if (CHROMIUM === undefined) reportSkipped('the console in a browser', 'there is no Chromium on PATH');
else {
  describe('the console in a browser', () => {
    beforeAll(startAll);
    afterAll(stopAll);
    for (const define of [jobs, actions, administration, lists, everyPage, failuresAndTenants]) define();
  });
}
