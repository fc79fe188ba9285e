/** The history of an account with its subaccounts is the sum of the histories of the single accounts. */
import { LedgerClient } from '../../src/client';
import { ledger } from '../cli/ledger/run-command';
import { TenantCluster } from '../security/tenants/tenant-cluster';
import { start, type TestPostgres } from '../support/postgres';
import { testSize } from '../support/test-size';

jest.setTimeout(240_000);

const BELOW = [':may', ':june', ':cards:1', ':cards:2', ':bonus'];
/** With several partitions, the accounts of the first customer are spread, and those of the second stay together. */
const CUSTOMERS = ['a:c7', 'a:{c8}'];
const LARGE = Array.from({ length: 40 }, (_, i) => `a:large:${i}`);
/** The embedded Postgres runs the same SQL as a server, at a much higher cost. */
const ONE_PARTITION_DATABASE = ['server', 'embedded'][testSize(0, 1)]!;
const MAY = 'from=2024-05-02&to=2024-05-05&time_zone=America/New_York';

const cents = (amount: string): number => Math.round(Number(amount) * 100);
const sumOf = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0);
const membersOf = (customer: string): string[] => [customer, ...BELOW.map((suffix) => customer + suffix)];

let postgres: TestPostgres | undefined;
let cluster: TenantCluster;
let client: LedgerClient<'return'>;
let middle = '';

function expectOk(outcomes: readonly { result: string }[]): void {
  expect(outcomes.filter(({ result }) => result !== 'ok')).toEqual([]);
}

async function writeHistory(customer: string, names: readonly string[], round: number): Promise<void> {
  const at = (i: number): string => names[(i + round) % names.length]!;
  const id = (name: string): string => `${name} ${customer} ${round}`;
  const pay = (name: string, debitAccount: string, creditAccount: string, amount: string) => ({
    id: id(name),
    debitAccount,
    creditAccount,
    amount,
    labels: { round: String(round % 2) },
    ...(round % 3 > 0 && { effectiveTime: new Date(Date.UTC(2024, 4, 1 + ((round * 5) % 6), 3)) }),
  });
  const legs = [pay('leg 1', at(0), 'shop', '1'), pay('leg 2', at(1), at(2), '2'), pay('leg 3', at(3), 'shop', '0.25')];
  expectOk([
    await client.transfer(pay('fund', 'bank', at(0), '100')),
    await client.transfer(pay('move', at(0), at(1), '30')),
    await client.transfer(pay('unrelated', 'bank', `${customer}0`, '7')),
    await client.transaction({ id: id('order'), transfers: legs }),
    await client.hold(pay('hold', at(1), at(2), '9')),
    await client.post(id('hold'), { id: id('capture'), amount: '4' }),
    await client.hold(pay('open', at(round), round % 2 ? at(round + 1) : 'shop', '3')),
    await client.hold({ ...pay('expiring', at(2), at(3), '5'), timeoutMs: 1 }),
    await client.reverse(id('move'), { id: id('back'), amount: '10' }),
  ]);
  for (const refused of [pay('too much', at(0), at(1), '99999'), pay('unpaid', 'empty', at(2), '1')])
    expect((await client.transfer(refused)).result).toBe('insufficient_funds');
}

async function startCluster(partitions: number, database: string): Promise<void> {
  postgres = database === 'server' ? await start({ migrated: partitions === 1 }) : undefined;
  cluster = new TenantCluster({ partitions, databaseUrl: postgres?.url ?? 'embedded', hasKeys: partitions > 1 });
  await cluster.start();
  client = await LedgerClient.connect({
    addresses: [cluster.leader.addresses.rpc],
    accessToken: cluster.keys['root']!,
    timeoutMs: 120_000,
    refusals: 'return',
  });
  expectOk(await client.createLedgers([{ code: 'PTS', scale: 0 }]));
  const names = [
    'bank',
    'shop',
    'a:large0',
    ...LARGE,
    ...CUSTOMERS.flatMap((name) => [...membersOf(name), `${name}0`]),
  ];
  expectOk(await client.openAccounts(names.map((name) => ({ name, ledger: 'USD', minBalance: '-9999' }))));
  expectOk(
    await client.openAccounts([
      { name: 'empty', ledger: 'USD' },
      { name: 'a:c7:points', ledger: 'PTS' },
    ]),
  );
  for (let round = 0; round < 6; round++) {
    if (round === 3) middle = new Date().toISOString();
    await Promise.all(CUSTOMERS.map((customer) => writeHistory(customer, membersOf(customer), round)));
    await writeHistory('a:large', LARGE.slice(5 * round), round);
  }
  const expiries = async (): Promise<number> => (await client.listTransfers({ kinds: ['expiry'] })).transfers.length;
  await cluster.leader.until('the holds to expire', 120_000, async () => (await expiries()) === 18);
  // The partition of a payee learns of an expiry later. Its balances allow for that, but its history does not.
  await cluster.leader.until('the payees to see that', 120_000, async () => {
    let unmatched = 0;
    for (const name of names) {
      const { closing } = await get(`accounts/${encodeURIComponent(name)}/statement?newest_first=true&page_size=1`);
      unmatched += cents(closing.credits_pending) - cents(closing.debits_pending);
    }
    return unmatched === 0;
  });
}

async function get(path: string, who = 'root'): Promise<any> {
  const { status, text } = await cluster.as(who).http('GET', `/api/v1/${path}`);
  return status === 200 ? JSON.parse(text) : { status, text };
}

async function list(path: string, between = async (): Promise<unknown> => undefined) {
  const pages = [await get(path)];
  for (let token = pages[0].next_page_token; token; token = pages.at(-1).next_page_token) {
    await between();
    pages.push(await get(`${path}&page_token=${token}`));
  }
  expect(pages.filter(({ status }) => status)).toEqual([]);
  for (const { opening, closing } of pages) expect([opening, closing]).toEqual([pages[0].opening, pages[0].closing]);
  return { ...pages[0], rows: pages.flatMap<any>((page) => page.entries ?? page.transfers) };
}

function statement(name: string, query: string, between?: () => Promise<unknown>) {
  return list(`accounts/${encodeURIComponent(name)}/statement?${query}`, between);
}

function expectToAddUp({ opening, closing, rows }: any, newestFirst: boolean): void {
  let balance = cents(opening.posted);
  for (const row of newestFirst ? rows.toReversed() : rows) {
    balance += cents(row.change);
    expect(cents(row.balance)).toBe(balance);
  }
  expect(balance).toBe(cents(closing.posted));
}

/** Returns the sorted requests with their net changes. Each expiry is counted once, under its amount. */
function changesOf(rows: readonly any[], isNetted: boolean): string[] {
  const changes = new Map<string, number>();
  rows.forEach(({ request_id: id, kind, change }, i) => {
    const key = isNetted || kind === 'expiry' ? id : `${id}${changes.has(id) ? ` again ${i}` : ''}`;
    if (kind !== 'expiry') changes.set(key, (changes.get(key) ?? 0) + cents(change));
  });
  return [...changes].map((entry) => entry.join(': ')).sort();
}

async function expectSumOfSingles(name: string, members: readonly string[], query: string): Promise<void> {
  const singles = await Promise.all(members.map((member) => statement(member, query)));
  const expected = changesOf(
    singles.flatMap(({ rows }) => rows),
    true,
  );
  expect(expected.length).toBeGreaterThan(2);
  for (const [newestFirst, size] of [
    [false, 17],
    [true, 7],
  ] as const) {
    const whole = await statement(
      name,
      `${query}&subaccounts=true&ledger=USD&newest_first=${newestFirst}&page_size=${size}`,
    );
    expect(whole).toMatchObject({ account: name, ledger: 'USD', accounts: members.length });
    expect(changesOf(whole.rows, false)).toEqual(expected);
    if (query.includes('label')) continue;
    expectToAddUp(whole, newestFirst);
    const times = whole.rows.map((row: any) => (query.includes('effective') ? row.effective_time : row.timestamp));
    expect(times).toEqual(times.toSorted((a: number, b: number) => (newestFirst ? b - a : a - b)));
    for (const end of ['opening', 'closing'])
      for (const total of ['posted', 'debits_posted', 'debits_pending', 'credits_pending'])
        expect(cents(whole[end][total])).toBe(sumOf(singles.map((single) => cents(single[end][total]))));
  }
}

describe.each([
  [1, ONE_PARTITION_DATABASE],
  [4, 'server'],
])('with %i partitions and the %s Postgres', (partitions, database) => {
  beforeAll(() => startCluster(partitions, database));

  afterAll(async () => {
    await client?.close();
    await cluster?.close();
    await postgres?.stop();
  });

  const QUERIES = ['', 'group=transaction', 'by=effective', `by=effective&group=transaction&${MAY}`, 'label=round=1'];

  test.each([...QUERIES, 'group=transaction&label=round=0', 'from=', 'to='])('the statement ?%s', async (query) => {
    const range = query.endsWith('=') ? `by=posting&${query}${middle}` : query;
    for (const customer of CUSTOMERS) await expectSumOfSingles(customer, membersOf(customer), range);
  });

  test.each(['', `by=effective&${MAY}`])('the statement ?%s of many accounts without a parent', (query) =>
    expectSumOfSingles('a:large', LARGE, query),
  );

  test.each(CUSTOMERS)('a list of %s has each transfer once', expectFilteredLists);
  test.each(CUSTOMERS)('the totals, holds and CSV of %s agree with its statement', expectOtherReadsToAgree);
  test('the client and the command give the same answers', expectClientToAgree);
  test('each account needs the permission to read it', expectPermissions);
  test('unusable requests are refused', () => expectRefusals(partitions));

  test('pages add up while money moves among the accounts', async () => {
    const names = membersOf('a:c7');
    const move = (i: number) =>
      client.transfer({ debitAccount: names[i % 6]!, creditAccount: names[(i + 1) % 6]!, amount: '0.01' });
    const moveSome = () => Promise.all(Array.from({ length: 6 }, (_, i) => move(i)));
    for (const newestFirst of [false, true, true]) {
      const query = `subaccounts=true&page_size=30&newest_first=${newestFirst}`;
      const [whole] = await Promise.all([statement('a:c7', query, moveSome), moveSome()]);
      expectToAddUp(whole, newestFirst);
    }
  });
});

async function expectFilteredLists(customer: string): Promise<void> {
  const members = membersOf(customer);
  const all = (await list('transfers?result=any&page_size=1000')).rows;
  const keyOf = ({ id, pending_id, kind }: any): string => `${kind} ${id || pending_id}`;
  for (const newestFirst of [false, true]) {
    const whole = await list(`transfers?account=${customer}&subaccounts=true&page_size=25&newest_first=${newestFirst}`);
    expectToAddUp({ ...whole, rows: whole.rows.map(({ entry }: any) => entry) }, newestFirst);
  }
  const filters: [string, (row: any) => boolean][] = [
    ['result=any', () => true],
    ['result=refused', ({ result }) => result !== 'ok'],
    ['side=debit', ({ result, from }) => result === 'ok' && members.includes(from)],
    ['side=credit&result=any', ({ to }) => members.includes(to)],
    ['kind=expiry&kind=post', ({ kind }) => kind === 'expiry' || kind === 'post'],
    ['min_amount=30&by=effective', ({ result, amount }) => result === 'ok' && Number(amount) >= 30],
    [`id=move+${customer}+1&id=unrelated+${customer}+1`, ({ id }) => id === `move ${customer} 1`],
  ];
  for (const [filter, matches] of filters) {
    const { rows } = await list(`transfers?account=${customer}&subaccounts=true&page_size=9&${filter}`);
    const expected = all.filter((row: any) => (members.includes(row.from) || members.includes(row.to)) && matches(row));
    expect([filter, rows.map(keyOf).sort()]).toEqual([filter, expected.map(keyOf).sort()]);
    for (const { from, to, entry, result } of rows.filter((row: any) => row.result === 'ok')) {
      expect(entry.accounts.toSorted()).toEqual([from, to].filter((name) => members.includes(name)).sort());
      if (entry.accounts.length === 2) expect([result, entry.change]).toEqual(['ok', '0.00']);
    }
  }
}

async function expectOtherReadsToAgree(customer: string): Promise<void> {
  const path = `accounts/${encodeURIComponent(customer)}`;
  for (const [range, point] of [
    ['', ''],
    [`to=${middle}`, `before=${middle}`],
    [`by=effective&${MAY}`, 'by=effective&before=2024-05-05&time_zone=America/New_York'],
  ]) {
    const { closing } = await statement(customer, `subaccounts=true&${range}`);
    const { posted, debits_posted } = closing;
    const totals = await get(`totals?ledger=USD&pattern=${customer}&subaccounts=true&${point}`);
    expect(totals).toMatchObject({ accounts: 6, posted, debits_posted });
  }
  const { rows, closing } = await statement(customer, 'subaccounts=true');
  const { text } = await cluster.root.http('GET', `/api/v1/${path}/statement?subaccounts=true&format=csv`);
  const [header, , ...lines] = text
    .trim()
    .split('\r\n')
    .map((line) => line.split(','));
  const column = (name: string): string[] => lines.map((cells) => cells[header!.indexOf(name)]!);
  expect(column('balance')).toEqual([...rows.map((row: any) => row.balance), closing.posted]);
  expect(column('accounts')).toEqual([...rows.map((row: any) => row.accounts.join('; ')), '']);
  expect(sumOf(column('pending_change').map(cents))).toBe(
    cents(closing.debits_pending) + cents(closing.credits_pending),
  );
  const open = Array.from({ length: 6 }, (_, round) => `open ${customer} ${round}`);
  for (const [side, expected] of [
    ['', open],
    ['&side=debit', open],
    ['&side=credit', open.filter((_, round) => round % 2)],
  ] as const) {
    const holds = await list(`${path}/holds?subaccounts=true&page_size=2${side}`);
    expect(holds.rows.map(({ id }: any) => id).sort()).toEqual(expected);
  }
}

async function expectClientToAgree(): Promise<void> {
  const { rows, closing } = await statement('a:c7', 'subaccounts=true');
  const expected = rows.map(({ change, balance, accounts }: any) => ({ change, balance, accounts }));
  const options = { subaccounts: true, pageSize: 1_000 };
  const summary = { accounts: 6, closing: { posted: closing.posted } };
  expect(await client.accounting.statement('a:c7', options)).toMatchObject({ ...summary, rows: expected });
  const transfers = expected.map((entry: object) => ({ entry }));
  expect(await client.listTransfers({ account: 'a:c7', ...options })).toMatchObject({ ...summary, transfers });
  expect((await client.listHolds('a:large', { ...options, ledger: 'USD' })).transfers).toHaveLength(6);
  expect(await client.accounting.totals('USD', 'a:c7', { subaccounts: true })).toMatchObject({
    accounts: 6,
    posted: closing.posted,
  });
  const both = await cluster.root.call('ListHolds', { account: 'a:c7', parent_account: 'a:c7' });
  expect(both.reason).toBe('FILTER_INVALID');
  const run = async (...args: string[]): Promise<string> => {
    const result = await ledger([...args, '--subaccounts', '--addr', cluster.leader.addresses.rpc], {
      environment: { LEDGER_ACCESS_TOKEN: cluster.keys['root']! },
    });
    expect(result).toMatchObject({ exitCode: 0 });
    return result.stdout;
  };
  for (const group of ['transfer', 'transaction']) {
    const csv = await cluster.root.http(
      'GET',
      `/api/v1/accounts/a:c7/statement?subaccounts=true&format=csv&group=${group}`,
    );
    expect(await run('statement', 'a:c7', '--group', group, '--output', 'csv')).toBe(csv.text);
    expect(await run('statement', 'a:c7', '--group', group)).toContain('a:c7:cards:2');
  }
  expect(await run('totals', 'a:c7', '--ledger', 'USD')).toContain(closing.posted);
  expect(await run('holds', 'a:c7')).toContain('open a:c7 1');
  expect(await run('transfers', '--account', 'a:c7')).toContain('fund a:c7 1');
}

async function expectPermissions(): Promise<void> {
  const paths = [
    'accounts/a:c7/statement?subaccounts=true',
    'transfers?account=a:c7&subaccounts=true&result=any',
    'totals?ledger=USD&pattern=a:c7&subaccounts=true',
    'accounts/a:c7/holds?subaccounts=true',
  ];
  const expectStatus = async (who: string, status: number | undefined): Promise<void> => {
    for (const path of paths) {
      const response = await get(path, who);
      expect([path, response.status]).toEqual([path, status]);
      expect(response.text ?? '').not.toContain('bonus');
    }
  };
  const lines = membersOf('a:c7').map((name) => `p, b, account/USD/${name}, read`);
  await expectStatus('a', undefined);
  await expectStatus('b', 403);
  await cluster.setPolicy(lines.slice(0, -1));
  await expectStatus('b', 403);
  await cluster.setPolicy(lines);
  await expectStatus('b', undefined);
  for (const name of ['a:large', 'a:nobody'])
    expect((await get(`accounts/${name}/statement?subaccounts=true&ledger=USD`, 'b')).status).toBe(403);
}

async function expectRefusals(partitions: number): Promise<void> {
  const crowd = Array.from({ length: 1_001 }, (_, i) => ({ name: `crowd:${i}`, ledger: 'USD' }));
  expectOk(await client.openAccounts(crowd.slice(1)));
  expect((await get('accounts/crowd/statement?subaccounts=true&ledger=USD')).accounts).toBe(1_000);
  expectOk(await client.openAccounts(crowd.slice(0, 1)));
  const { next_page_token: token } = await get('transfers?account=a:c7&page_size=1');
  for (const [path, status, text] of [
    ['accounts/crowd/statement?subaccounts=true&ledger=USD', 400, 'at most 1000 accounts'],
    ['totals?pattern=crowd&subaccounts=true&ledger=USD', 400, 'at most 1000 accounts'],
    ['totals?pattern=a:*&subaccounts=true&ledger=USD', 400, 'one account'],
    ['accounts/a:large/statement?subaccounts=true', 404, 'give their ledger'],
    ['accounts/a:nobody/statement?subaccounts=true&ledger=USD', 404, 'none below'],
    ['accounts/a:c7/statement?ledger=USD', 400, 'with subaccounts'],
    ['transfers?subaccounts=true', 400, 'requires an account'],
    [`transfers?account=a:c7&subaccounts=true&page_token=${token}`, 400, 'page token'],
  ] as const)
    expect(await get(path)).toEqual({ status, text: expect.stringContaining(text) });
  expect((await get('accounts/a:c7/statement?subaccounts=true&from=5')).status).toBe(partitions > 1 ? 400 : undefined);
  const byTwoLabels = (name: string, group: string): ReturnType<typeof get> =>
    get(`accounts/${name}/statement?subaccounts=true&group=${group}&label=round=0&label=other=1`);
  expect(await byTwoLabels('a:c7', 'transaction')).toMatchObject(
    partitions > 1 ? { status: 400, text: expect.stringContaining('only one label') } : { entries: [] },
  );
  expect(await byTwoLabels('a:c7', 'transfer')).toMatchObject({ entries: [] });
  expect(await byTwoLabels('a:{c8}', 'transaction')).toMatchObject({ entries: [] });
  expectToAddUp(await statement('a:{c8}', 'subaccounts=true&from=25&to=60&page_size=3'), false);
  expect(await get('accounts/a:c7/statement?subaccounts=true&ledger=PTS')).toMatchObject({ accounts: 1, entries: [] });
}
