/** Conditional requests for pages of transfers on a whole node. lagging-pages/ tests which commands change a page. */
import { Client } from 'pg';
import { LedgerClient } from '../../src/client';
import { runOffline } from '../offline/run-offline';
import { ClusterInProcess } from '../support/cluster-process';
import { start, type TestPostgres } from '../support/postgres';
import { eventually } from '../support/until';

const STATEMENT = '/accounts/ann/statement?newest_first=true';

let postgres: TestPostgres;
let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;
let payments = 0;
/** The access key of requests that name none. */
let rootKey = '';

beforeAll(async () => {
  postgres = await start({ migrated: true });
  cluster = await ClusterInProcess.start({ nodes: 1, database: postgres.url });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000, refusals: 'return' });
  await client.openAccounts(['ann', 'bob', 'cy'].map((name) => ({ name, ledger: 'USD', minBalance: '-1000' })));
  await pay('ann', 'bob');
  await pay('ann', 'bob');
  await eventually('the projection', async () => (await get(STATEMENT)).tag);
});

afterAll(async () => {
  await client?.close();
  await cluster?.close();
  await postgres?.stop();
});

async function pay(debitAccount: string, creditAccount: string): Promise<void> {
  const id = `p${payments++}`;
  const labels = { payer: debitAccount };
  expect((await client.transfer({ id, debitAccount, creditAccount, amount: '1', labels })).result).toBe('ok');
}

async function get(path: string, tag?: string, { key = rootKey, method = 'GET' } = {}) {
  const response = await fetch(`http://${cluster.node(0).addresses.http}/api/v1${path}`, {
    method,
    headers: { ...(tag && { 'if-none-match': tag }), ...(key && { authorization: `Bearer ${key}` }) },
  });
  const { status, headers } = response;
  return { status, headers, tag: headers.get('etag') ?? undefined, text: await response.text() };
}

const statusOf = async (...request: Parameters<typeof get>): Promise<number> => (await get(...request)).status;

test('a tag outlasts a restart, but no rebuild of the rows', async () => {
  const rebuild = ['rebuild-projection', '--data-dir', cluster.node(0).dataDir, '--database-url', postgres.url];
  const dropSchema = async (): Promise<void> => {
    const admin = new Client(postgres.url);
    await admin.connect();
    await admin.query('DROP SCHEMA ledger CASCADE').finally(() => admin.end());
  };
  const statusAfter = async (change: () => Promise<unknown>): Promise<number> => {
    const { tag } = await get(STATEMENT);
    await cluster.stop(0);
    await change();
    await cluster.restart(0);
    await eventually('the projection', async () => (await get(STATEMENT)).tag);
    return statusOf(STATEMENT, tag);
  };
  expect(await statusAfter(() => Promise.resolve())).toBe(304);
  expect(await statusAfter(async () => expect(await runOffline(rebuild)).toMatchObject({ code: 0 }))).toBe(200);
  expect(await statusAfter(dropSchema)).toBe(200);
});

test.each([
  STATEMENT,
  `${STATEMENT}&group=transaction`,
  `${STATEMENT}&format=csv`,
  `${STATEMENT}&format=csv&page_size=1`,
  '/transfers?account=ann&result=any',
  '/transfers?label=payer=ann',
])('%s keeps its tag until one of its transfers is made', async (path) => {
  const { tag, headers } = await get(path);
  expect(tag).toMatch(/^W\/"[\w-]+"$/);
  await pay('bob', 'cy');
  const unchanged = await get(path, tag);
  expect(unchanged).toMatchObject({ status: 304, tag, text: '' });
  expect([headers, unchanged.headers].map((all) => all.get('cache-control'))).toEqual(['no-store', 'no-store']);
  expect([unchanged.headers.has('content-length'), unchanged.headers.has('content-type')]).toEqual([false, false]);
  await pay('ann', 'cy');
  expect(await statusOf(path, tag)).toBe(200);
});

test('a list of all transfers changes with any of them', async () => {
  const { tag } = await get('/transfers');
  expect(await statusOf('/transfers', tag)).toBe(304);
  await pay('bob', 'cy');
  expect(await statusOf('/transfers', tag)).toBe(200);
});

test('a tag is valid for no other request, whatever the consistency', async () => {
  const { tag, text } = await get(STATEMENT);
  const { token } = JSON.parse(text) as { token: string };
  for (const same of ['&consistency=stale', `&consistency=at_least&token=${token}`])
    expect(await statusOf(STATEMENT + same, tag)).toBe(304);
  const others = ['&page_size=1', '&format=csv', '&group=transaction', '&by=effective'].map((end) => STATEMENT + end);
  for (const other of [...others, STATEMENT.replace('ann', 'bob'), '/transfers?newest_first=true&account=ann'])
    expect([other, await statusOf(other, tag)]).toEqual([other, 200]);
});

test('the header may have a list, a tag without its weakness mark, or a star', async () => {
  const { tag = '' } = await get(STATEMENT);
  for (const header of [`"other", ${tag} , W/"1-x"`, tag.slice(2), '*'])
    expect([header, await statusOf(STATEMENT, header)]).toEqual([header, 304]);
  expect(await statusOf(STATEMENT, tag, { method: 'HEAD' })).toBe(304);
  for (const header of ['"other"', 'junk', '"', tag.replace(/\d+/, '999999'), tag.replace(/\d+/, '1')])
    expect([header, await statusOf(STATEMENT, header)]).toEqual([header, 200]);
  expect(await statusOf('/accounts/nobody/statement', '*')).toBe(404);
});

test('a page has the position of the node, and its token leads to the other transfers', async () => {
  const whole = JSON.parse((await get(STATEMENT)).text) as { entries: unknown[] };
  await pay('bob', 'cy');
  const { offset } = JSON.parse((await get('/accounts/bob/balance')).text) as { offset: number };
  const first = JSON.parse((await get(`${STATEMENT}&page_size=1`)).text) as Record<string, string>;
  expect(first['offset']).toBe(offset);
  await pay('ann', 'cy');
  const rest = await get(`${STATEMENT}&page_token=${first['next_page_token']}`);
  expect(JSON.parse(rest.text)).toMatchObject({ entries: whole.entries.slice(1), offset });
});

test('a page with subaccounts has no tag, because a new account can join it', async () => {
  expect(await get(`${STATEMENT}&subaccounts=true`)).toMatchObject({ status: 200, tag: undefined });
});

test('an unchanged page needs no database', async () => {
  const { tag } = await get(STATEMENT);
  await postgres.shutDown();
  try {
    await pay('bob', 'cy');
    expect(await statusOf(STATEMENT, tag)).toBe(304);
  } finally {
    await postgres.restart();
  }
  await eventually('the projection', async () => (await statusOf('/transfers')) === 200);
});

test('the permission is checked first, and a limited caller gets no tag that depends on other accounts', async () => {
  const root = await client.createAccessKey('root');
  const policy = ['p, root, *, admin', 'p, root, *, read', 'p, app, account/USD/ann, read'];
  const admin = await LedgerClient.connect({
    addresses: cluster.addresses,
    accessToken: root,
    timeoutMs: 60_000,
    refusals: 'return',
  });
  try {
    await admin.setAccessPolicy(policy.join('\n'));
    rootKey = root;
    const key = await admin.createAccessKey('app');
    const { tag } = await get(STATEMENT, undefined, { key });
    expect(await statusOf(STATEMENT, tag, { key })).toBe(304);
    for (const path of [
      '/transfers?label=payer=ann',
      '/transfers?account=ann&result=any',
      `${STATEMENT}&group=transaction`,
    ])
      expect(await get(path, (await get(path)).tag, { key })).toMatchObject({ status: 200, tag: undefined });
    await admin.setAccessPolicy([...policy.slice(0, -1), 'p, app, account/USD/bob, read'].join('\n'));
    const refused = await statusOf(STATEMENT, undefined, { key });
    expect([403, 404]).toContain(refused);
    for (const header of [tag, '*']) {
      expect(await statusOf(STATEMENT, header, { key })).toBe(refused);
      expect(await statusOf(STATEMENT, header, { key: '' })).toBe(401);
    }
  } finally {
    await admin.close();
  }
});
