/** The console when its node fails, and for a tenant. The tests build on each other. */
import { LedgerClient } from '../../src/client';
import { formatAmount, negate } from '../../src/console/format/money';
import { accessibilityViolations, untilLoaded } from './browser';
import { FORCE, loadAllEvents } from './controls-tests';
import { activate, enter } from './keyboard';
import { checkDialog } from './keyboard-tests';
import {
  button,
  client,
  cluster,
  field,
  heading,
  link,
  MARKUP,
  page,
  row,
  table,
  TIMEOUT_MS,
  urlOf,
  visit,
} from './session';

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
let admin: LedgerClient<'return'>;

function failuresAndTenants(): void {
  beforeAll(async () => {
    const to = Object.entries({ a: '70%', b: '30%' }).map(([name, share]) => ({
      account: `sellers:${name}:payable`,
      share,
    }));
    await client.openAccounts(to.map(({ account }) => ({ name: account, ledger: 'EUR' })));
    await client.send({ amount: '10', from: [{ account: 'bank:eur' }], to, labels: { note: MARKUP } });
    expect(await client.getTransaction('order-1001')).toMatchObject({ result: 'ok' });
  });
  afterAll(() => admin?.close());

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
    admin = await LedgerClient.connect({
      addresses: cluster.addresses,
      accessToken,
      timeoutMs: TIMEOUT_MS,
      refusals: 'return',
    });
    const key = await admin.createAccessKey('b');
    await admin.setAccessPolicy(TENANT_POLICY);
    const get = (path: string) => fetch(`${urlOf(0)}api/v1/${path}`, { headers: { authorization: `Bearer ${key}` } });
    await cluster
      .node(0)
      .until('the policy', TIMEOUT_MS, async () => (await get('ledgers/EUR/activity')).status === 403);
    expect(await (await get('search?q=sellers')).json()).toMatchObject({ accounts: [{ name: 'sellers:b:payable' }] });
    expect(await (await get('search?q=order-1001')).json()).toEqual({ accounts: [], transfers: [] });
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

export const FAILOVER_AND_TENANTS = [slowNode, failuresAndTenants, tenantControls];
