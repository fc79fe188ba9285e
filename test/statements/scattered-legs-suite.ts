/** Statements and lists of requests whose legs differ in their partitions, times or labels. */
import { fetch } from '../api/http/documented-fetch';
import { ledger } from '../cli/ledger/run-command';
import { until } from '../support/until';
import { node } from './statements-node';

const HOUR_MS = 3_600_000;
const SOURCES = ['a', 'b', 'c', 'd'];

async function call(path: string, body?: object): Promise<any> {
  return (await fetch(`${node.url}/api/v1/${path}`, body && { method: 'POST', body: JSON.stringify(body) })).json();
}

async function entriesOf(account: string, query: string): Promise<any[]> {
  const entries = [];
  for (let token = ''; ;) {
    const page = await call(`accounts/${account}/statement?${query}&page_token=${token}`);
    expect(page).toHaveProperty('entries');
    entries.push(...page.entries);
    if ((token = page.next_page_token) === '') return entries;
  }
}

/** Also checks that the rows do not depend on the order or the size of the pages. */
async function groupedRows(account: string, filter: string): Promise<any[]> {
  const query = `group=transaction&${filter}`;
  const rows = await entriesOf(account, query);
  for (const size of [1, 4]) {
    expect(await entriesOf(account, `${query}&page_size=${size}`)).toEqual(rows);
    expect(await entriesOf(account, `${query}&page_size=${size}&newest_first=true`)).toEqual(rows.toReversed());
  }
  return rows;
}

const leg = (from: string, to: string, amount: string, rest = {}): object => ({ from, to, amount, ...rest });
const cents = (amount: string): bigint => BigInt(amount.replace('.', ''));
const expiriesIn = (rows: any[]): any[] => rows.filter(({ kind }) => kind === 'expiry');
const sumOf = (rows: any[], field: string): bigint => rows.reduce((sum, row) => sum + cents(row[field]), 0n);

export function scatteredLegTests(): void {
  beforeAll(async () => {
    const names = [...SOURCES, 'shop', 'hotel', 'buyer', 'old:1'];
    await node.client.openAccounts(names.map((name) => ({ name, ledger: 'EUR', minBalance: null })));
    await node.client.openAccounts([{ name: 'poor', ledger: 'EUR' }]);
  });

  describe('a grouped statement', groupedStatements);
  test('a sale with a reserve shows the new hold', saleWithReserve);
  describe('refusals', refusals);
  describe('daily balances', dailyBalances);
}

async function untilExpired(account: string, count: number): Promise<void> {
  await until('the expiries', async () => expiriesIn(await entriesOf(account, 'by=posting')).length === count);
}

async function saleWithReserve(): Promise<void> {
  await node.client.openAccounts(['market', 'seller'].map((name) => ({ name, ledger: 'EUR', minBalance: null })));
  const transfers = [leg('market', 'seller', '90'), leg('seller', 'market', '81', { kind: 'pending' })];
  await call('transactions', { id: 'sale', transfers });
  expect(await groupedRows('seller', 'by=posting')).toMatchObject([
    { change: '90.00', pending_change: '81.00', debits_pending_change: '81.00', credits_pending_change: '0.00' },
  ]);
  expect((await node.client.accounting.statement('market', { group: 'transaction' })).rows).toMatchObject([
    { change: '-90.00', pendingChange: '81.00', debitsPendingChange: '0.00', creditsPendingChange: '81.00' },
  ]);
  const holds = transfers.map((transfer) => ({ ...transfer, kind: 'pending' }));
  await call('transactions', { id: 'held-sale', transfers: holds });
  const words = ['--addr', node.address, '--timeout=60s', 'statement', 'seller', '--group', 'transaction'];
  expect((await ledger(words)).stdout).toContain('90.00 in, 81.00 out');
  const { stdout: csv } = await ledger([...words, '--output=csv']);
  expect(
    csv
      .split('\r\n')
      .slice(2, -2)
      .map((line) => line.split(',')[8]),
  ).toEqual(['81.00', '171.00']);
  expect(await (await fetch(`${node.url}/api/v1/accounts/seller/statement?group=transaction&format=csv`)).text()).toBe(
    csv,
  );
}

function groupedStatements(): void {
  test('has one row for each of several orders that expire together', async () => {
    const from = SOURCES.map((account) => ({ account, max: '10' }));
    const send = { amount: '40', from, to: [{ account: 'shop', share: 'remaining' }] };
    for (let n = 0; n < 6; n++)
      await call('transactions', { id: `held-${n}`, kind: 'pending', timeout_ms: HOUR_MS, send });
    await Promise.all([
      node.advanceClock(2 * HOUR_MS),
      ...SOURCES.map((name) => call('transfers', leg(name, 'shop', '1', { id: `between-${name}` }))),
    ]);
    await untilExpired('shop', 24);
    for (const by of ['posting', 'effective']) {
      const rows = await groupedRows('shop', `by=${by}`);
      expect(expiriesIn(rows).map((row) => [row.pending_change, row.other_accounts.toSorted()])).toEqual(
        Array(6).fill(['-40.00', SOURCES]),
      );
      expect(rows.map(({ balance }) => cents(balance))).toEqual(
        rows.map((_, i) => sumOf(rows.slice(0, i + 1), 'change')),
      );
    }
    const { offset, timestamp } = expiriesIn(await entriesOf('shop', 'by=posting'))[13];
    const time = new Date(Math.floor(timestamp / 1000)).toISOString();
    for (const range of [offset, time, `${time}&by=effective`].flatMap((cut) => [`from=${cut}`, `to=${cut}`]))
      expect(sumOf(await groupedRows('shop', range), 'pending_change')).toBe(
        sumOf(await entriesOf('shop', range), 'pending_change'),
      );
  });

  test('has an expiry for each deadline', async () => {
    const transfers = SOURCES.map((name, i) =>
      leg(name, 'hotel', `${i + 1}`, { kind: 'pending', timeout_ms: (1 + (i % 2)) * HOUR_MS }),
    );
    expect(await call('transactions', { id: 'stay', transfers })).toMatchObject({ result: 'ok' });
    await node.advanceClock(3 * HOUR_MS);
    await untilExpired('hotel', 4);
    const rows = expiriesIn(await groupedRows('hotel', 'by=posting'));
    expect(rows.map((row) => row.pending_change).toSorted()).toEqual(['-4.00', '-6.00']);
  });

  test('finds labels that are on different legs', async () => {
    for (const [n, keys] of ['pq', 'pp', 'qp', 'qq', 'pp', 'pp', 'qq', 'pq', 'qp', 'pq', 'pp'].entries()) {
      const transfers = keys.split('').map((key, i) => leg('buyer', SOURCES[i]!, '1', { labels: { [key]: '1' } }));
      await call('transactions', { id: `basket-${n}`, transfers });
    }
    for (const by of ['posting', 'effective']) {
      const rows = await groupedRows('buyer', `label=p=1&label=q=1&by=${by}`);
      expect(rows.map((row) => [row.request_id, row.change, row.balance])).toEqual(
        [0, 2, 7, 8, 9].map((n) => [`basket-${n}`, '-2.00', by === 'posting' ? `-${2 * n + 2}.00` : null]),
      );
    }
    expect(await groupedRows('buyer', 'label=p=1&label=q=2')).toEqual([]);
  });
}

function refusals(): void {
  test('have the scale of an account or a transfer in any partition', async () => {
    for (const name of SOURCES) {
      await call('transfers', leg(name, 'shop', '9', { id: `paid-${name}` }));
      for (const n of [1, 2]) await call(`transfers/paid-${name}/post`, { id: `post-${name}${n}`, amount: '5' });
    }
    await call('transactions', { id: 'no-payer', transfers: SOURCES.map((name) => leg('nobody', name, '1')) });
    const to = ['a', 'b'].map((account) => ({ account, share: '50%' }));
    await call('transactions', { id: 'no-ledger', send: { amount: '49.9', from: [{ account: 'nobody' }], to } });
    const amounts = [...Array(4).fill('1.00'), '49.9', ...Array(8).fill('5.00')];
    const { transfers } = await call('transfers?result=refused');
    expect(transfers.map(({ amount }: any) => amount).toSorted()).toEqual(amounts);
    const { rows } = await node.client.sql(`SELECT amount FROM ledger.transfer_history WHERE result <> 'ok'`);
    expect(rows.flat().toSorted()).toEqual(amounts);
  });

  test("are in the payer's list with the failed leg, and in its events with the whole order", async () => {
    await call('transactions', { id: 'too-much', transfers: [leg('poor', 'a', '42.4'), leg('poor', 'b', '7.5')] });
    expect((await call('transfers?result=refused&account=poor')).transfers).toMatchObject([{ amount: '42.40' }]);
    const { events } = await call('events?type=transaction.refused&account=poor');
    expect(events).toMatchObject([{ data: { requested: { amount: '49.90', ledger: 'EUR' } } }]);
  });
}

function dailyBalances(): void {
  test('the command uses the effective time, unless it is asked for the posting time', async () => {
    await call('transfers', leg('old:1', 'a', '9', { id: 'early', effective_time: '2024-05-02' }));
    const postedOf = async (words: string): Promise<string[]> => {
      const line = `--addr ${node.address} daily-balances ${words} --from 2024-05-01 --to 2024-05-03 --output json`;
      return JSON.parse((await ledger(line.split(' '))).stdout).days.map(({ posted }) => posted);
    };
    for (const name of ['old:1', 'old:* --ledger EUR']) {
      expect(await postedOf(name)).toEqual(['0.00', '-9.00']);
      expect(await postedOf(`${name} --by posting`)).toEqual(['0.00', '0.00']);
    }
  });

  test('SQL refuses an invalid pattern', async () => {
    const read = (pattern: string) =>
      node.client.sql(`SELECT * FROM ledger.daily_balances($1, '2024-05-01', '2024-05-02')`, { parameters: [pattern] });
    for (const pattern of ['p*', 'a:*b', '**', '', 'x'.repeat(129)])
      await expect(read(pattern)).rejects.toThrow('is invalid');
    expect((await read('*:none:*')).rows).toEqual([]);
  });
}
