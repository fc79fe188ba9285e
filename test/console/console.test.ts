import { readFileSync } from 'node:fs';
import { LedgerClient, parseKeys, parseProof, verifyProof } from '../../src/client';
import { ledger } from '../cli/ledger/run-command';
import { ClusterProcess, STEADY } from '../support/cluster-process';
import { start as startPostgres } from '../support/postgres';
import { sayNotRun } from '../support/small-disk';
import { CHROMIUM, openBrowser } from './browser';

const ID = 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11';

let postgres, cluster, browser, page, url, keys;
const errors = [];

async function startCluster() {
  // One node with a projection is enough for statements, and the cluster starts faster.
  postgres = await startPostgres();
  cluster = await ClusterProcess.start({ nodes: 3, databases: [postgres.url, 'off', 'off'], flags: STEADY });
  const client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000 });
  await client.openAccounts([
    { name: 'bank', ledger: 'USD', minBalance: null },
    { name: 'Alice', ledger: 'USD' },
    { name: 'Bob', ledger: 'USD' },
  ]);
  await client.transfer({ debitAccount: 'bank', creditAccount: 'Alice', amount: '10' });
  await client.transfer({ id: ID, debitAccount: 'Alice', creditAccount: 'Bob', amount: '0.50' });
  await client.hold({ id: 'hold-1', debitAccount: 'Alice', creditAccount: 'Bob', amount: '2' });
  const both = ['rent', 'deposit'].map((id) => ({ id, debitAccount: 'bank', creditAccount: 'Bob', amount: '3' }));
  await client.transaction({ id: 'flat', transfers: both });
  // Wait for the database, because a page does not retry if it is not ready yet.
  await client.listTransfers({ account: 'Alice', timeoutMs: 240_000 });
  await client.close();
  keys = parseKeys((await ledger(['--addr', cluster.addresses.join(','), '--timeout', '60s', 'keys'])).stdout);
  url = `http://${cluster.node(0).addresses.http}/`;
}

async function openPage() {
  browser = await openBrowser();
  page = await browser.newPage();
  page.setDefaultTimeout(120_000);
  page.on('pageerror', (error) => errors.push(error.message));
  page.on('dialog', (dialog) => void dialog.accept());
}

async function closePage() {
  await browser?.close();
  expect(errors).toEqual([]);
}

beforeAll(startCluster);

afterAll(async () => {
  await cluster?.close();
  await postgres?.stop();
});

test('every node serves the page with its script and its styles', async () => {
  for (const { addresses } of cluster.nodes) {
    const html = await (await fetch(`http://${addresses.http}/`)).text();
    const files = html.match(/\/assets\/[^"]+/g).map((path) => fetch(`http://${addresses.http}${path}`));
    const types = (await Promise.all(files)).map(({ headers }) => headers.get('content-type').split(';')[0]);
    expect(types).toEqual(['text/javascript', 'text/css']);
  }
});

function testsOfWork() {
  test('a transfer is found by its id, with a proof that holds', async () => {
    await page.goto(url);
    await page.getByText(/node-\d leads; this page is from node-1/).waitFor();
    await page.getByRole('searchbox').fill(ID);
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { name: `Transfer ${ID}` }).waitFor();
    await page.getByRole('link', { name: 'Proof' }).click();
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('button', { name: 'Download the proof' }).click(),
    ]);
    const proof = parseProof(readFileSync(await download.path(), 'utf8'));
    expect(verifyProof(proof, keys)).toMatchObject({ id: ID, result: 'ok', amount: '0.50' });
  });

  test('a hold is posted, and the log shows it', async () => {
    await page.goto(`${url}#/transfers/hold-1`);
    await page.getByRole('button', { name: 'Post' }).click();
    await page.getByText(/, posted/).waitFor();
    await page.getByRole('link', { name: 'Log' }).click();
    await page
      .getByRole('cell', { name: /hold-1/ })
      .first()
      .waitFor();
  });

  test('an account has its statement, for some days too, and exports all of it', async () => {
    await page.goto(`${url}#/accounts/Alice`);
    await page.getByRole('img', { name: /Balance, now/ }).waitFor();
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('button', { name: 'Export as CSV' }).click(),
    ]);
    expect(readFileSync(await download.path(), 'utf8')).toMatch(/^offset,time,[^]*,bank,10\.00,[^]*-2\.00/);
    await page.getByLabel('to', { exact: true }).fill('2001-01-01');
    await page.getByText('Nothing yet.').waitFor();
    await page.getByRole('link', { name: 'Transfers' }).click();
    await page.getByRole('combobox').selectOption('refused for lack of money');
    await page.getByText('Nothing yet.').waitFor();
  });

  test('the transfers of a transaction are shown together', async () => {
    await page.goto(`${url}#/transfers/rent`);
    const table = page.getByRole('table', { name: 'Transaction flat: all or none' });
    await table.getByRole('link', { name: 'deposit' }).click();
    await page.getByRole('heading', { name: 'Transfer deposit' }).waitFor();
  });

  test('an operator lets another node lead, and takes a snapshot', async () => {
    await page.getByRole('link', { name: 'Cluster' }).click();
    await page.getByRole('button', { name: 'Take a snapshot on node-1' }).click();
    await page.getByRole('row', { name: /^node-1 .* (KiB|MiB) \d+$/ }).waitFor();
    const button = page.getByRole('button', { name: /Let node-\d lead/ }).first();
    const next = /node-\d/.exec(await button.textContent())[0];
    await button.click();
    await page
      .getByRole('status')
      .filter({ hasText: `${next} leads since` })
      .waitFor();
  });
}

function testsOfPage() {
  test('the keyboard leads to the search, and a link can be shared', async () => {
    await page.goto(`${url}#/accounts`);
    await page.getByRole('link', { name: 'Alice' }).waitFor();
    await page.keyboard.press('/');
    await page.keyboard.type('ba');
    await page.getByRole('link', { name: 'Alice' }).waitFor({ state: 'detached' });
    await page.getByRole('link', { name: 'bank' }).waitFor();
  });

  test.each(['', 'accounts', 'accounts/Alice', 'transfers', `transfers/${ID}`, 'log', 'streams', 'cluster'])(
    'the page "%s" fits on a phone, and everything in it has a name',
    async (place) => {
      await page.setViewportSize({ width: 360, height: 640 });
      await page.goto(`${url}#/${place}`);
      await page.getByRole('heading', { level: 1 }).waitFor();
      await page.getByText('Loading…').first().waitFor({ state: 'detached' });
      expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(360);
      const tree = await page.locator('body').ariaSnapshot();
      expect(tree).toMatch(/navigation "Pages"/);
      expect(tree.match(/- (button|link|img|textbox|searchbox|combobox|table)(:.*)?$/gm)).toBeNull();
    },
  );

  test('says when the leader is gone, and goes on at another node if that had served the page', async () => {
    const leader = await cluster.leader();
    const name = `node-${leader + 1}`;
    const home = `http://${cluster.node(leader).addresses.http}/`;
    // As if the page had been loaded before the other nodes joined.
    await page.route(home, async (route) => {
      const response = await route.fetch();
      const { 'content-security-policy': policy, ...headers } = response.headers();
      const alone = policy.replace(/connect-src .*$/, "connect-src 'self'");
      await route.fulfill({ response, headers: { ...headers, 'content-security-policy': alone } });
    });
    await page.goto(home);
    await page.getByText(`${name} leads; this page is from ${name}`).waitFor();
    await page.getByRole('img', { name: /Records a second, now \d/ }).waitFor();
    await cluster.kill9(leader);
    await page
      .getByRole('alert')
      .filter({ hasText: `${name} does not answer any more` })
      .waitFor();
    await page
      .getByRole('status')
      .filter({ hasText: `instead of ${name}` })
      .waitFor();
    await page.getByRole('img', { name: /Records a second, now \d+, interrupted/ }).waitFor();
    await page.getByRole('link', { name: 'Accounts' }).click();
    await page.getByRole('link', { name: 'Bob' }).click();
    await page.getByText(/USD$/).first().waitFor();
    await cluster.restart(leader);
    await page.getByText('does not answer any more').waitFor({ state: 'detached' });
  });
}

function browserTests() {
  beforeAll(openPage);
  afterAll(closePage);
  testsOfWork();
  testsOfPage();
}

if (CHROMIUM === undefined) sayNotRun('the console in a browser', 'there is no Chromium on PATH');
else describe('the console in a browser', browserTests);
