/** What one tenant's transfers, ids, names and labels mean for another tenant, and what a lock leaves to a tenant. */
import { start, type TestPostgres } from '../../support/postgres';
import { testRefusedSends } from './refused-send-tests';
import { linesOfTenant, TenantCluster } from './tenant-cluster';
import { testTransferLists } from './transfer-list-tests';

const POLICY = [
  ...['c', 'p'].flatMap(linesOfTenant),
  'p, a, account/USD/a:*, open',
  ...['debit', 'credit'].map((side) => `p, a, ${side}/F/a:*, transfer`),
  ...['debit', 'credit'].map((side) => `p, e, ${side}/E/*, transfer`),
  ...['read', 'force'].map((action) => `p, e, account/E/*, ${action}`),
];
const POST = 'pending_transfer_has_different_accounts';
const REVERSAL = 'reversed_transfer_has_different_accounts';
const SAME_ID = 'exists_with_different_debit_account';
const REFUSALS = [
  { id: 'x-post-plain', path: 'transfers/x-plain/post', result: POST },
  { id: 'x-post-hold', path: 'transfers/x-hold/post', result: POST },
  { id: 'x-reverse-plain', path: 'transfers/x-plain/reverse', result: REVERSAL },
  { id: 'x-reverse-hold', path: 'transfers/x-hold/reverse', result: REVERSAL },
  { id: 'x-plain', path: 'transfers', result: SAME_ID },
  { id: 'x-hold', path: 'transfers', result: SAME_ID },
  { id: 'post-own', path: 'transfers/own/post', result: 'pending_transfer_not_pending' },
];
const HIDDEN = ['pending_transfer_not_pending', 'reversed_transfer_not_posted', 'exists_with_different_flags'];

const resultsOf = (rows: any[]): object => Object.fromEntries(rows.map(({ id, result }) => [id, result]));

let postgres: TestPostgres;
let cluster: TenantCluster;

async function ask(who: string, path: string, body?: object | string, method = 'POST'): Promise<any> {
  const response = await fetch(`http://${cluster.leader.addresses.http}/api/v1/${path}`, {
    headers: { authorization: `Bearer ${cluster.keys[who]}` },
    ...(body !== undefined && { method, body: typeof body === 'string' ? body : JSON.stringify(body) }),
  });
  return response.json();
}

async function pay(who: string, transfer: object): Promise<void> {
  expect(await ask(who, 'transfers', { amount: '1', ...transfer })).toMatchObject({ result: 'ok' });
}

function testForeignIds(): void {
  beforeAll(async () => {
    await pay('b', { id: 'x-plain', from: 'b:1', to: 'b:2' });
    await pay('b', { id: 'x-hold', from: 'b:1', to: 'b:2', kind: 'pending' });
    await pay('e', { id: 'own', from: 'e:1', to: 'e:2' });
    for (const { id, path, result } of REFUSALS)
      expect(await ask('e', path, { id, from: 'e:1', to: 'e:2', amount: '1' })).toMatchObject({ code: result });
  });

  test.each(['', '&account=e:1', '&account=e:2'])('lists%s show and filter by the answers', async (scope) => {
    const list = (filter: string): Promise<any> => ask('e', `transfers?result=${filter}${scope}`);
    const { transfers } = await list('refused');
    expect(resultsOf(transfers)).toEqual(resultsOf(REFUSALS));
    for (const result of [POST, REVERSAL, SAME_ID, ...HIDDEN]) {
      const expected = REFUSALS.filter((refusal) => refusal.result === result);
      expect(resultsOf((await list(result)).transfers)).toEqual(resultsOf(expected));
    }
    const shapeOf = (id: string): string =>
      JSON.stringify({
        ...transfers.find((row: any) => row.id === id),
        offset: 0,
        timestamp: 0,
        effective_time: 0,
      }).replace(/"x-[\w-]+"/g, 'id');
    for (const id of ['x', 'x-post', 'x-reverse']) expect(shapeOf(`${id}-plain`)).toBe(shapeOf(`${id}-hold`));
    const hasNextPage = async (id: string): Promise<boolean> =>
      Boolean((await list(`pending_transfer_not_pending&page_size=1&id=post-own&id=${id}`)).next_page_token);
    expect(await hasNextPage('x-post-plain')).toBe(await hasNextPage('x-post-hold'));
  });

  test('searches and the activity conceal the results, except from a caller who may read everything', async () => {
    expect(resultsOf((await ask('e', 'search?q=x-')).transfers)).toEqual(resultsOf(REFUSALS.slice(0, -1)));
    const counted = async (who: string): Promise<string[]> =>
      (await ask(who, 'ledgers/E/activity?from=2020-01-01')).refusals.map(({ result }: any) => result).sort();
    expect(await counted('e')).toEqual([SAME_ID, POST, REVERSAL]);
    expect(await counted('root')).toEqual(expect.arrayContaining(HIDDEN));
    const { transfers } = await ask('root', 'transfers?result=refused');
    expect(transfers.map(({ result }: any) => result)).toEqual(expect.arrayContaining(HIDDEN));
  });
}

const sendOf = (id: string, from: string[], to: object[] = [{ account: 'e:2' }]): any => ({
  id,
  return_balances: true,
  send: { amount: '1', ledger: 'E', from: from.map((account) => ({ account })), to },
});

function testTakenNames(): void {
  const unusedPayee = [
    { account: 'e:2', amount: '1' },
    { account: 'payee', share: 'remaining' },
  ];

  test.each([
    ['first', sendOf('s1', ['first', 'e:1'])],
    ['last', sendOf('s2', ['e:1', 'last'])],
    ['payee', sendOf('s3', ['e:1'], unusedPayee)],
    ['forced', { ...sendOf('s4', ['e:1', 'forced']), force: true }],
  ])('only a retry may use the name "%s"', async (name: string, request: any) => {
    const first = await ask('e', 'transactions', request);
    expect(first).toMatchObject({ result: 'ok' });
    expect(await ask('root', 'accounts', { name, ledger: 'USD', min_balance: null })).toMatchObject({ name });
    const transfers = first.transfers.map(({ id, amount_moved }: any) => ({ id, amount_moved }));
    const retry = await ask('e', 'transactions', request);
    expect(retry).toMatchObject({ result: 'ok', transfers, balances: first.balances });
    const overGrpc = { id: request.id, force: request.force, ...request.send };
    expect(await cluster.as('e').must('Send', overGrpc)).toMatchObject({ result: { result: 'ok', replayed: true } });
    expect(await ask('e', 'transactions', { ...request, id: 'new' })).toMatchObject({ code: 'not_permitted' });
    expect(await ask('a', 'transactions', request)).toMatchObject({ code: 'not_permitted' });
    for (const changed of [sendOf(request.id, [name]), sendOf(request.id, ['e:1'], [{ account: name }])]) {
      expect(await ask('e', 'transactions', changed)).toMatchObject({ code: 'exists_with_different_transfers' });
      const answer = await cluster.as('e').must('Send', { id: changed.id, ...changed.send });
      expect(answer.result.result).toBe('exists_with_different_transfers');
    }
    expect((await ask('root', `transfers?result=any&account=${name}`)).transfers).toEqual([]);
    const { events } = await ask('root', `events?account=${name}`);
    expect(events.map(({ type }: any) => type)).toEqual(['account.opened']);
  });
}

function testForeignSends(): void {
  beforeAll(async () => {
    await ask('root', 'ledgers', { code: 'F', scale: 2, auto_open: true });
    for (const name of ['f:1', 'a:f1', 'a:f2']) await ask('root', 'accounts', { name, ledger: 'F', min_balance: null });
    for (const name of ['f:2', 'f:empty']) await ask('root', 'accounts', { name, ledger: 'F' });
  });

  test.each([
    ['1', 'f:1', { result: 'ok' }],
    ['2', 'f:empty', { code: 'insufficient_funds' }],
    ['all', 'f:empty', { result: 'ok' }],
  ])('a taken name reveals nothing about a send of %s from %s', async (amount, payer, answer) => {
    const [id, unused, taken] = [`probed-${amount}`, `unused-${amount}`, `a:taken-${amount}`];
    const send = (who: string, ledger: string, from: string[], to: string): Promise<any> =>
      ask(who, 'transactions', { id, send: { ...sendOf(id, from, [{ account: to }]).send, amount, ledger } });
    expect(await send('root', 'F', [payer, unused], 'f:2')).toMatchObject(answer);
    for (const name of [unused, taken]) await ask('root', 'accounts', { name, ledger: 'E' });
    // The first caller shares the send's ledger, and the second one owns a name in the send.
    expect(await send('a', 'F', [taken, 'a:f1'], 'a:f2')).toMatchObject({ code: 'not_permitted' });
    expect(await send('e', 'E', [payer, unused], 'f:2')).toMatchObject({ code: 'not_permitted' });
  });

  test.each([
    ['b:1', { result: 'ok' }],
    ['b:empty', { code: 'insufficient_funds' }],
  ])("another ledger's send from %s cannot be repeated", async (name, answer) => {
    await ask('root', 'accounts', { name: 'b:empty', ledger: 'USD', min_balance: '0' });
    const request = sendOf(`of-${name}`, [name], [{ account: 'b:2' }]);
    const original = { ...request, send: { ...request.send, ledger: 'USD' } };
    expect(await ask('b', 'transactions', original)).toMatchObject(answer);
    for (const copy of [request, original])
      expect(await ask('e', 'transactions', copy)).toMatchObject({ code: 'not_permitted' });
  });
}

describe.each([1, 4])('with %i partitions', (partitions) => {
  beforeAll(async () => {
    postgres = await start({ migrated: partitions === 1 });
    cluster = new TenantCluster({ partitions, databaseUrl: postgres.url });
    await cluster.start();
    for (const name of ['c', 'e', 'p']) cluster.keys[name] = (await cluster.root.must('CreateAccessKey', { name })).key;
    await cluster.setPolicy(POLICY);
    await ask('root', 'ledgers', { code: 'E', scale: 2, auto_open: true });
    for (const name of ['a:1', 'a:2', 'b:1', 'b:2', 'b:3', 'e:1', 'e:2'])
      await ask('root', 'accounts', { name, ledger: name.startsWith('e') ? 'E' : 'USD', min_balance: null });
    await cluster.leader.until('the projection', 120_000, async () => 'transfers' in (await ask('root', 'transfers')));
  }, 600_000);

  afterAll(async () => {
    await cluster?.close();
    await postgres?.stop();
  });

  describe('the total of a refused send', () => testRefusedSends(() => cluster));
  describe('refusals that concern a foreign id', testForeignIds);
  describe('after another ledger has taken a name that a send left unused', testTakenNames);
  describe('the sends of other callers', testForeignSends);

  test("the turn of an import neither blocks nor shows another tenant's", async () => {
    const turn = async (who: string, step: string, accounts: string[] = [], id = 'same'): Promise<boolean> =>
      (await cluster.as(who).must('ImportTurn', { step, id, accounts, journal: id === 'same' })).granted;
    for (const who of ['e', 'a']) expect(await turn(who, 'take', [`${who}:1`, 'b:1'])).toBe(true);
    expect(await turn('b', 'take', ['b:1', 'b:new', 'a:1', 'e:1'])).toBe(true);
    expect(await turn('a', 'take', ['b:1', 'b:new'], 'probe')).toBe(true);
    for (const who of ['a', 'e']) await turn(who, 'end');
    for (const account of ['b:1', 'b:new'])
      for (const who of ['b', 'root']) expect(await turn(who, 'take', [account], 'other')).toBe(false);
    // Callers with a whole ledger share one turn for its journals.
    expect([await turn('root', 'take', ['e:1']), await turn('e', 'take', ['e:2'])]).toEqual([true, false]);
    for (const who of ['a', 'e'])
      expect(await cluster.as(who).call('ImportTurn', { step: 'add-all', id: 'probe' })).toMatchObject({
        message: expect.stringContaining('Split the file'),
      });
    expect(await turn('root', 'add-all')).toBe(false);
    await turn('b', 'end');
    expect([await turn('root', 'take'), await turn('root', 'add-all')]).toEqual([true, true]);
    expect(await turn('b', 'take', ['b:2'])).toBe(false);
    await turn('root', 'end');
    const tooMany = { step: 'take', id: 'x', accounts: Array(1001).fill('a:1') };
    expect(await cluster.as('a').call('ImportTurn', tooMany)).toMatchObject({ error: 'INVALID_ARGUMENT' });
  });

  test("a payer's labels prevent only one match, and the answer says what to do", async () => {
    const labels = Object.fromEntries(Array.from({ length: 32 }, (_, i) => [`k${i}`, 'v']));
    const payment = { from: 'a:1', to: 'b:3', effective_time: '2025-11-03' };
    await pay('a', { ...payment, id: 'INV-1001', amount: '33', labels });
    await pay('a', { ...payment, id: 'INV-1002', amount: '44' });
    const statement = 'Date,Description,Amount\n2025-11-04,INV-1001,33.00\n2025-11-04,INV-1002,44.00\n';
    const reconcile = (): Promise<any> => ask('b', 'accounts/b:3/reconcile?money_in=credit&apply=true', statement);
    const message = expect.stringMatching(/"INV-1001" has no room.*32 labels.*Remove some/);
    expect((await reconcile()).refused).toEqual([{ line: 2, result: 'labels_too_large', message }]);
    expect((await ask('b', 'transfers/INV-1002')).labels).toHaveProperty('reconciled:b:3');
    await ask('a', 'transfers/INV-1001', { labels: { k0: null, k1: null, k2: null } }, 'PATCH');
    expect((await reconcile()).refused).toEqual([]);
    expect((await ask('b', 'transfers/INV-1001')).labels).toHaveProperty('reconciled:b:3');
  });

  test('a tenant cannot escape a forced charge by closing a locked account', async () => {
    const update = (who: string, change: object): Promise<any> => ask(who, 'accounts/a:2', change, 'PATCH');
    await update('root', { frozen: 'debits', locked: true });
    expect(await update('a', { closed: true })).toMatchObject({ code: 'setting_locked' });
    await pay('root', { id: 'charge', from: 'a:2', to: 'b:1', amount: '1', force: true });
    expect(await update('root', { closed: true })).toMatchObject({ closed: true });
    expect(await update('a', { closed: false })).toMatchObject({ frozen: 'debits', freeze_locked: true });
  });

  describe('the lists of transfers', () => testTransferLists(() => cluster));
});
