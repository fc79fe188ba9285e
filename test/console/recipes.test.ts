/** The console's amounts, statuses and actions for the manual's recipes, on one node. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Browser, type Page } from 'playwright-core';
import { formatAmount, isPositive, negate, sum } from '../../src/console/format/money';
import { fences, read } from '../docs/documents';
import { IMPORT_MONTH, pathWithLedger } from '../examples/prepaid-credits';
import { CLIENTS_SCRIPT, MISSING_PYTHON } from '../languages/toolchains';
import { DevNode } from '../support/dev-node';
import { describeUnless, testUnless } from '../support/optional-tests';
import { start as startPostgres, type TestPostgres } from '../support/postgres';
import { runProgram } from '../support/run-program';
import { testSize } from '../support/test-size';
import { accessibilityViolations, CHROMIUM, HEADLESS_SHELL, openBrowser, rightEdge, untilLoaded } from './browser';

const DAY_MS = 86_400_000;
const PHONE = { width: 375, height: 800 };

let postgres: TestPostgres;
let node: DevNode;
let browser: Browser;
let page: Page;
const errors: string[] = [];

async function api(path: string, body?: object): Promise<any> {
  const init = body && { method: 'POST', body: JSON.stringify(body) };
  const response = await fetch(`http://${node.http}/api/v1/${path}`, init);
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  return response.json();
}

const button = (name: string) => page.getByRole('button', { name, exact: true }).last();
const textOf = async (selector: string) => (await page.locator(selector).innerText()).replaceAll(/\s+/g, ' ').trim();
const untilHeading = (name: string) => page.getByRole('heading', { level: 1, name, exact: true }).waitFor();

async function visit(route: string): Promise<void> {
  await page.goto(`http://${node.http}/#/${route}`);
  await untilLoaded(page);
}

/** Returns the buttons that move money. The highlighted one has a star. */
async function actions(): Promise<string[]> {
  const all = await page
    .locator('.page-head .actions > button')
    .evaluateAll((buttons) => buttons.map((one) => `${one.textContent}${one.className === 'primary' ? '*' : ''}`));
  return all.filter((name) => !/label/i.test(name));
}

async function shown(route: string): Promise<string[]> {
  await visit(route);
  return [await textOf('h1'), ...(await actions())];
}

async function confirm(action: string, fields: Record<string, string> = {}): Promise<void> {
  await button(action).click();
  for (const [name, value] of Object.entries(fields)) await page.locator(`dialog [name=${name}]`).fill(value);
  await button('Review').click();
  await button('Confirm').click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
}

type Leg = readonly [from: string, to: string, amount: string, holdDays?: number];

/** Books a sale in GBP between new accounts. Only `bank` may be overdrawn. */
async function sell(id: string, legs: readonly Leg[]): Promise<void> {
  for (const name of new Set(legs.flatMap(([from, to]) => [from, to])))
    await api('accounts', { name: `${id}:${name}`, ledger: 'GBP', ...(name === 'bank' && { min_balance: null }) });
  const transfers = legs.map(([from, to, amount, days], i) => ({
    id: `${id}-${i}`,
    from: `${id}:${from}`,
    to: `${id}:${to}`,
    amount,
    ...(days !== undefined && { kind: 'pending', timeout_ms: days * DAY_MS, force: true }),
  }));
  await api('transactions', { id, transfers });
}

const SALE: readonly Leg[] = [
  ['bank', 'seller', '90'],
  ['bank', 'fees', '10'],
  ['seller', 'bank', '81', 7],
  ['seller', 'bank', '9', 90],
];

async function funds(account: string): Promise<string> {
  const { posted, available } = await api(`accounts/${account}/balance`);
  return `${posted} ${available}`;
}

function delayedSales(): void {
  test('a delayed sale shows its payments and when the money is available, also on a phone', async () => {
    await sell('shown', SALE);
    expect(await shown('transactions/shown')).toEqual(['100.00 GBP Succeeded', 'Release', 'Refund*']);
    expect(await textOf('.stats')).toContain('Not available yet 90.00 GBP');
    expect(await textOf('table[aria-label="Delayed funds"]')).toMatch(/Available on .+ 81.00 .+Available on .+ 9.00/);
    expect(await accessibilityViolations(page)).toEqual([]);
    const wide = page.viewportSize()!;
    await page.setViewportSize(PHONE);
    expect(await rightEdge(page)).toBeLessThanOrEqual(PHONE.width);
    await page.setViewportSize(wide);
    expect(await shown('transfers/shown-0')).toEqual(['90.00 GBP Succeeded', 'Release', 'Refund*']);
    expect(await shown('transfers/shown-1')).toEqual(['10.00 GBP Succeeded', 'Refund*']);
    expect(await shown('transfers/shown-2')).toEqual(['81.00 GBP On hold Forced', 'Release']);
    await visit('transactions?ledger=GBP&min=100&max=100');
    expect(await textOf('tr:has(a[title="shown"])')).toContain('Succeeded 100.00 GBP');
    await visit('accounts/shown:seller');
    expect(await textOf('table[aria-label="Statement"]')).toContain('Payment and hold, with force');
  });

  test('Release frees the money, and leaves the sale paid and its other hold open', async () => {
    await sell('free', [...SALE, ['bank', 'courier', '5', 7]]);
    expect(await shown('transactions/free')).toEqual(['100.00 GBP Succeeded', 'Release', 'Refund*']);
    await confirm('Release');
    await button('Release').waitFor({ state: 'detached' });
    expect([await textOf('h1'), await funds('free:seller')]).toEqual(['100.00 GBP Succeeded', '90.00 90.00']);
    expect(await textOf('.timeline')).toContain('Released');
    expect(await shown('transfers/free-4')).toEqual(['5.00 GBP On hold Forced', 'Settle', 'Void', 'Capture*']);
  });

  test('a sale whose delays have expired is refunded as usual, and cannot be captured late', async () => {
    await sell('old', SALE);
    await sell('less', SALE);
    await api('transactions/less/reverse', { id: 'less-refund', amount: '40' });
    await api('dev/clock', { advance_ms: 91 * DAY_MS });
    await visit('transactions/less');
    expect(await textOf('table[aria-label="Delayed funds"]')).toMatch(/since .+ 45.00 GBP .+ since .+ 9.00 GBP$/);
    expect(await shown('transactions/old')).toEqual(['100.00 GBP Succeeded', 'Refund*']);
    await confirm('Refund', { amount: '50' });
    expect(await funds('old:seller')).toBe('45.00 45.00');
    expect(await shown('transfers/old-2')).toEqual(['81.00 GBP Expired Forced']);
  });
}

function delayedRefunds(): void {
  test('a refund voids what the seller gives back, in one transaction', async () => {
    await sell('half', SALE);
    await visit('transactions/half');
    await confirm('Refund', { amount: '50', reason: 'broken' });
    await untilHeading('100.00 GBP Partly refunded');
    expect([await funds('half:seller'), await funds('half:fees')]).toEqual(['45.00 0.00', '5.00 5.00']);
    const { transfers } = await api('transactions/half');
    expect(transfers.slice(2).map(({ hold }) => hold.amount)).toEqual(['36.00', '9.00']);
    await page.locator('.timeline li', { hasText: 'Refunded' }).getByRole('link').click();
    await untilHeading('50.00 GBP Succeeded');
    expect(await textOf('.facts')).toMatch(/Void, Refund.*broken.*Refund of half/);
    await visit('transactions/half');
    await confirm('Refund');
    await untilHeading('100.00 GBP Refunded');
    expect([await funds('half:seller'), ...(await actions())]).toEqual(['0.00 0.00']);
  });

  test('a refund passes through an empty clearing account, and through a seller who paid the fee', async () => {
    await sell('via', [
      ['bank', 'clearing', '100'],
      ['clearing', 'seller', '100'],
      ['seller', 'fees', '10'],
      ['seller', 'bank', '90', 7],
    ]);
    await visit('transactions/via');
    await confirm('Refund', { amount: '33.33' });
    expect([await funds('via:clearing'), await funds('via:seller')]).toEqual(['0.00 0.00', '60.00 0.00']);
    expect((await api('transactions/via')).net_totals.reversed).toBe('33.33');
  });
}

function failedRefunds(): void {
  test('the refund of a reservation offers the whole cost of its settlement', async () => {
    await sell('job', [['bank', 'seller', '100', 7]]);
    await api('transactions/job/settle', {
      cost: '150',
      from: [{ account: 'job:bank' }],
      to: [{ account: 'job:seller' }],
    });
    await visit('transactions/job');
    await confirm('Refund', {});
    expect(await funds('job:seller')).toBe('0.00 0.00');
  });

  test('a refund whose answer was lost is made once, although it has changed the holds', async () => {
    await sell('lost', SALE);
    await visit('transactions/lost');
    await button('Refund').click();
    await page.locator('dialog [name=amount]').fill('95');
    await button('Review').click();
    await button('Confirm').waitFor();
    await page.route('**/lost/reverse', (route) => route.fetch().then(() => route.abort()), { times: 1 });
    await button('Confirm').click();
    await page.getByText('may have been applied').waitFor();
    await page.reload();
    await untilHeading('100.00 GBP Partly refunded');
    await confirm('Refund', { amount: '95' });
    expect(await funds('lost:seller')).toBe('4.50 0.00');
  });

  test.each([
    ['100.01', 'cannot exceed what it moved'],
    ['1.001', 'decimal places'],
  ])('a refund of %s is refused with its cause', async (amount, message) => {
    await sell(`bad-${amount}`, SALE);
    await visit(`transactions/bad-${amount}`);
    await button('Refund').click();
    await page.locator('dialog [name=amount]').fill(amount);
    await button('Review').click();
    await page.getByRole('alert').filter({ hasText: message }).waitFor();
    await page.keyboard.press('Escape');
  });
}

/** Runs the month of examples/prepaid-credits and then the recipes against the test's node, which must outlive the program. */
async function runRecipes(): Promise<void> {
  const connect = `from ledger_node import Client
node = TemporaryNode.__new__(TemporaryNode)
node.url, node.client = "http://${node.http}", Client("${node.rpc}", timeout=120)
node.stop = node.client.close
${IMPORT_MONTH}
run_month(["${node.rpc}"], node.advance_clock)`;
  const blocks = fences(read('docs/recipes.md')).filter(({ info }) => info === 'python run');
  // The example's customers have credits on the same node, for which the recipes' report has no rate.
  const program = blocks
    .map(({ text }) =>
      text.replace('node = TemporaryNode()', connect).replace('rates={', 'ledgers=["EUR", "MXN"], rates={'),
    )
    .join('\n');
  const cwd = mkdtempSync(join(tmpdir(), 'ledger-recipes-'));
  const env = { ...process.env, PATH: pathWithLedger(cwd) };
  await runProgram(CLIENTS_SCRIPT, ['python', '-c', program], { cwd, env }).finally(() =>
    rmSync(cwd, { recursive: true }),
  );
}

/** The pages of the recipes that have holds or partial refunds. The test derives all other pages from the API. */
const WITH_HOLDS: Readonly<Record<string, readonly string[]>> = {
  'transactions/sale-1': ['100.00 EUR Partly refunded', 'Release', 'Refund*'],
  'transactions/sale-2': ['200.00 EUR Delayed funds captured', 'Refund*'],
  'transactions/job-1': ['150 CREDITS Partly captured', 'Refund*'],
  'transactions/job-2': ['50 CREDITS Partly captured', 'Refund*'],
  'transactions/job-3': ['100 CREDITS Refunded'],
  'transactions/job-4': ['40 CREDITS Settled', 'Refund*'],
  'transactions/job-6': ['30 CREDITS Settled', 'Refund*'],
  'transactions/job-7': ['480 CREDITS Partly captured', 'Refund*'],
  'transactions/quote-1': ['100.00 EUR 2,000.00 MXN Expired', 'Capture late'],
  'transactions/quote-2': ['100.00 EUR 2,000.00 MXN Partly refunded', 'Refund*'],
  'transactions/quote-2-accepted': ['100.00 EUR 2,000.00 MXN Partly refunded', 'Refund*'],
  'transactions/quote-2-refund': ['25.00 EUR 500.00 MXN Succeeded'],
  'transactions/refund-1': ['5.00 EUR Succeeded'],
  'transfers/auth-1': ['50.00 EUR Partly captured'],
  'transfers/auth-2': ['10.00 EUR On hold', 'Settle', 'Void', 'Capture*'],
};

async function expectedPage(route: string): Promise<readonly string[]> {
  const found = await api(route);
  const legs = found.transfers ?? [found];
  const net = found.net_totals;
  const isRefundable = net?.posted && !found.overrun ? isPositive(sum([net.posted, negate(net.reversed)])) : undefined;
  const listed = WITH_HOLDS[route];
  if (listed) {
    const hasOpenHold = legs.some(({ hold }) => hold?.status === 'pending');
    expect(listed.includes('Release') || listed.includes('Void')).toBe(hasOpenHold);
    // The console offers no refund of a refund.
    if (isRefundable !== undefined && !legs.some(({ kind }) => kind === 'reversal'))
      expect([route, listed.includes('Refund*')]).toEqual([route, isRefundable]);
    return listed;
  }
  // The ids of a settlement and its refunds are derived, so they cannot be listed.
  const [[{ kind, ledger }], force] = [legs, legs.some((leg) => leg.force)];
  if (kind === 'reversal') return [`${formatAmount(sum(legs.map((leg) => leg.amount_moved)))} ${ledger} Succeeded`];
  const heading = (status: string): string =>
    `${formatAmount(net?.posted ?? found.amount_moved)} ${ledger} ${status}${force ? ' Forced' : ''}`;
  return isRefundable === false ? [heading('Refunded')] : [heading('Succeeded'), 'Refund*'];
}

async function checkRecipes(): Promise<void> {
  await runRecipes();
  const routes = new Set<string>();
  for (const ledger of ['EUR', 'CREDITS'])
    for (const { kind, transaction, id } of (await api(`transfers?ledger=${ledger}&page_size=1000`)).transfers)
      if (kind !== 'expiry') routes.add(transaction === null ? `transfers/${id}` : `transactions/${transaction}`);
  expect([...routes]).toEqual(expect.arrayContaining(Object.keys(WITH_HOLDS)));
  const [seen, expected] = [{}, {}];
  for (const route of routes) [seen[route], expected[route]] = await Promise.all([shown(route), expectedPage(route)]);
  expect(seen).toEqual(expected);
}

async function checkLocalCsv(): Promise<void> {
  await api('transfers', { id: 'rent', from: 'Alice', to: 'Bob', amount: '1', effective_time: '2026-05-31T22:00:00Z' });
  await visit('accounts/Bob');
  await button('Times in UTC').click();
  await page.getByLabel('Time zone').selectOption('Europe/Berlin');
  await button('Use this zone').click();
  await button('Times in Berlin').waitFor();
  const download = async (name: string): Promise<string> => {
    const [file] = await Promise.all([page.waitForEvent('download'), button(name).click()]);
    return readFileSync(await file.path(), 'utf8');
  };
  expect(await download('Export CSV')).toContain(',2026-06-01T00:00:00.000000+02:00,rent,');
}

describeUnless(CHROMIUM ? undefined : 'there is no Chromium on PATH', 'the recipes in the console', () => {
  beforeAll(async () => {
    postgres = await startPostgres();
    const flags = [`--database-url=${postgres.url}`, '--partitions', String(testSize(1, 4)), '--placement-keys'];
    [node, browser] = await Promise.all([DevNode.start({ hasDatabase: true, flags }), openBrowser([], HEADLESS_SHELL)]);
    await api('dev/clock', { advance_ms: 0 });
    await api('ledgers', { code: 'GBP', scale: 2 });
    page = await browser.newPage({ reducedMotion: 'reduce', locale: 'en-US' });
    page.setDefaultTimeout(60_000);
    page.on('pageerror', (error) => errors.push(error.message));
  });

  afterAll(async () => {
    await browser?.close();
    await node?.stop();
    await postgres?.stop();
    expect(errors).toEqual([]);
  });

  testUnless(MISSING_PYTHON, 'each transaction of the recipes agrees with the API', checkRecipes);
  delayedSales();
  delayedRefunds();
  failedRefunds();
  test('a statement is exported in the chosen zone', checkLocalCsv);
});
