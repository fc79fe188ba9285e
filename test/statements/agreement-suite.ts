/** Every way to read a past figure gives the same one, at the midnights of two weeks in which summer time ends. */
import { Calendar } from '../../src/text/calendar';
import { fetch } from '../api/http/documented-fetch';
import { ledger } from '../cli/ledger/run-command';
import { SeededRandom } from '../support/seeded-random';
import { testSize } from '../support/test-size';
import { keys, node, root } from './statements-node';

const MINUTES = 300_000;
const HOUR_MS = 3_600_000;
const FIRST_MS = Date.UTC(new Date().getUTCFullYear() + 1, 9, 24);
const DAYS = Array.from({ length: 17 }, (_, i) => new Date(FIRST_MS + i * 24 * HOUR_MS).toISOString().slice(0, 10));
const [FROM, TO] = [DAYS[0]!, DAYS.at(-1)!];
/** Havana repeats midnight when its summer time ends. */
const ZONES = ['Europe/Berlin', 'America/Havana', ...(testSize(0, 1) ? ['+05:30'] : [])];
const WALLETS = ['a:1', 'a:2', 'a:3'];
const SHARES = [
  { account: 'b:seller', share: '85%' },
  { account: 'b:fees', share: '12%' },
  { account: 'b:tax', share: 'remaining' },
];

const cents = (amount: string): bigint => BigInt(amount.replace('.', ''));

async function get(who: string, path: string, query: Record<string, string>): Promise<any> {
  const url = `${node.url}/api/v1/${path}?${new URLSearchParams(query).toString()}`;
  const response = await fetch(url, { headers: { authorization: `Bearer ${keys[who]}` } });
  if (!response.ok) throw new Error(`${url}: ${await response.text()}`);
  return response.json();
}

async function all(who: string, path: string, field: string, query: Record<string, string>): Promise<any[]> {
  const items = [];
  for (let page_token = ''; ;) {
    const page = await get(who, path, { ...query, page_token });
    items.push(...page[field]);
    if ((page_token = page.next_page_token) === '') return items;
  }
}

const entriesOf = (who: string, account: string, query: Record<string, string>): Promise<any[]> =>
  all(who, `accounts/${account}/statement`, 'entries', query);

async function writeRandomRequest(random: SeededRandom, id: string): Promise<void> {
  const { client } = node;
  const midnight = new Calendar(random.pick(ZONES)).readTime(random.pick(DAYS)) as number;
  const dated = random.chance(0.4) ? { effectiveTime: midnight - random.below(2) } : {};
  const [payer, amount] = [random.pick(WALLETS), `${1 + random.below(99)}.90`];
  const order = { id, ledger: 'EUR', amount, labels: { order: id }, from: [{ account: payer }], to: SHARES };
  const kind = random.below(6);
  if (kind === 0)
    return void (await client.transfer({ id, debitAccount: 'bank', creditAccount: payer, amount, ...dated }));
  const isHeld = kind === 1 || kind === 2;
  expect((await client.send({ ...order, ...(isHeld ? { pending: true, timeoutMs: HOUR_MS } : dated) })).result).toBe(
    'ok',
  );
  if (kind === 1) await client.postTransaction(id, { id: `capture-${id}`, amount: '1.50' });
  if (kind === 3) await client.reverseTransaction(id, { id: `refund-${id}`, ...dated });
}

export async function writeOrders(seed: number): Promise<void> {
  const { client } = node;
  const random = new SeededRandom(seed);
  const names = ['bank', 'a:frozen', ...WALLETS, ...SHARES.map(({ account }) => account)];
  await client.openAccounts(names.map((name) => ({ name, ledger: 'EUR', minBalance: null })));
  await client.updateAccounts([{ account: 'a:frozen', frozen: 'debits' }]);
  const order = { ledger: 'EUR', amount: '49.90', to: SHARES };
  await client.send({ ...order, id: 'declined', from: [{ account: 'a:frozen' }] });
  await client.send({ ...order, id: 'backdated', from: [{ account: 'a:1' }], effectiveTime: '2024-05-25' });
  await client.labelTransfer((await client.getTransaction('backdated')).transfers[1]!.id, { invoice: '7' });
  await client.post('no-such-hold', { id: 'refused-post' });
  for (let ms = FIRST_MS, n = 0; ms < Date.parse(TO); ms += (1 + random.below(20)) * HOUR_MS) {
    await node.advanceClock(new Date(ms));
    await Promise.all(Array.from({ length: testSize(2, 8) }, () => writeRandomRequest(random, `order-${n++}`)));
  }
  await node.advanceClock(48 * HOUR_MS);
}

/** By day, the figures that need a request each are read on every fifth day, and around the end of summer time. */
function isReadSingly(i: number, zone: Calendar): boolean {
  const hoursBetween = (from: string, to: string): number =>
    ((zone.readTime(to) as number) - (zone.readTime(from) as number)) / 1000 / HOUR_MS;
  return i % testSize(5, 1) === 0 || hoursBetween(DAYS[i]!, DAYS[i + 2] ?? TO) % 24 !== 0;
}

async function expectAgreement(account: string, by: string, time_zone: string): Promise<void> {
  const [who, zone, range] = [account[0]!, new Calendar(time_zone), { from: FROM, to: TO, by, time_zone }];
  const days = await all(who, 'daily-balances', 'days', { ...range, account, page_size: '7' });
  expect(days.map(({ day }) => day)).toEqual(DAYS.slice(0, -1));
  const parameters = [account, FROM, TO, time_zone, by];
  const { rows } = await root.sql('SELECT posted FROM ledger.daily_balances($1, $2, $3, $4, $5)', { parameters });
  expect(rows.flat()).toEqual(days.map(({ posted }) => posted));
  const single = await entriesOf(who, account, { by });
  const grouped = await entriesOf(who, account, { by, group: 'transaction' });
  for (const [i, { day, posted }] of days.entries()) {
    const end = zone.readTime(DAYS[i + 1]!) as number;
    const before = (entries: any[]): any[] =>
      entries.filter((row) => row[by === 'posting' ? 'timestamp' : 'effective_time'] < end);
    const past = { by, time_zone, before: DAYS[i + 1]! };
    const oneDay = { by, time_zone, from: day, to: past.before };
    const sql =
      by === 'posting'
        ? 'posted FROM ledger.posting_balance_before($1, $2)'
        : 'ledger.effective_balance_before($1, $2)';
    const figures = [before(single).at(-1)?.balance ?? '0.00', before(grouped).at(-1)?.balance ?? '0.00'];
    if (isReadSingly(i, zone))
      figures.push(
        (await get(who, `accounts/${account}/balance`, past)).posted,
        (await get(who, `accounts/${account}/statement`, { ...oneDay, group: 'transaction' })).closing.posted,
        (await root.sql(`SELECT round((SELECT ${sql}), 2)`, { parameters: [account, new Date(end / 1000)] }))
          .rows[0]![0],
      );
    expect([day, ...figures]).toEqual([day, ...figures.map(() => posted)]);
    expect(before(grouped).reduce((sum, { change }) => sum + cents(change), 0n)).toBe(cents(posted));
  }
}

export function agreementTests(partitions: number): void {
  // The code for time zones is the same in both layouts, so by day they share the cases.
  const cases = ZONES.flatMap((zone) => ['posting', 'effective'].map((by) => [by, zone]));
  describe.each(testSize(0, 1) ? cases : partitions === 1 ? [cases[1]!] : cases.slice(2))(
    'by %s time in %s',
    (by, time_zone) => {
      test.each(['a:1', 'b:fees'])(
        'all figures of %s agree',
        (account) => expectAgreement(account, by, time_zone),
        MINUTES,
      );
      test('all figures of a pattern agree', () => expectPatternAgreement(by, time_zone), MINUTES);
    },
  );

  describe('a grouped statement', groupedStatements);
  describe('refusals and the command', refusalsAndCommand);
}

async function expectPatternAgreement(by: string, time_zone: string): Promise<void> {
  const accounts = { ledger: 'EUR', pattern: 'b:*', by, time_zone };
  const days = await all('b', 'daily-balances', 'days', { ...accounts, from: FROM, to: TO, page_size: '9' });
  const parameters = ['b:*', FROM, TO, time_zone, by];
  const { rows } = await root.sql('SELECT day::text, posted FROM ledger.daily_balances($1, $2, $3, $4, $5)', {
    parameters,
  });
  expect(rows).toEqual(days.map(({ day, posted }) => [day, posted]));
  for (const [i, { posted }] of days.entries()) {
    if (!isReadSingly(i, new Calendar(time_zone))) continue;
    const report = await get('b', 'reports/trial-balance', {
      ledger: 'EUR',
      prefix: 'b:',
      by,
      time_zone,
      // The same history is read in every zone.
      accept: 'divided_day',
      to: DAYS[i + 1]!,
    });
    expect(report.total.closing).toBe(posted);
  }
  expect((await get('b', 'totals', { ...accounts, before: TO })).posted).toBe(days.at(-1).posted);
  await expect(get('a', 'daily-balances', { ...accounts, from: FROM })).rejects.toThrow('not_permitted');
}

function groupedStatements(): void {
  test.each(['posting', 'effective'])(
    'has each request once, with any page size and order, by %s time',
    async (by) => {
      const query = { by, group: 'transaction' };
      const rows = await entriesOf('a', 'a:1', query);
      const keyOf = (row: any): string => `${row.kind} ${row.transaction ?? row.request_id}`;
      expect(new Set(rows.map(keyOf)).size).toBe(rows.length);
      const legs = (await entriesOf('a', 'a:1', { by })).filter(({ kind }) => kind !== 'expiry');
      const ids = rows.flatMap(({ request_id: id }) => id ?? []);
      expect(ids).toEqual([...new Set(legs.map((leg) => leg.transaction ?? leg.request_id))]);
      expect(rows.reduce((held, row) => held + cents(row.pending_change), 0n)).toBe(0n);
      for (const page_size of ['1', '4']) {
        expect(await entriesOf('a', 'a:1', { ...query, page_size })).toEqual(rows);
        expect(await entriesOf('a', 'a:1', { ...query, page_size, newest_first: 'true' })).toEqual(rows.toReversed());
      }
    },
    MINUTES,
  );

  test(
    'adds up all transfers of an order, and names only readable accounts',
    async () => {
      const query = { group: 'transaction', label: 'invoice=7' };
      const order = { request_id: 'backdated', change: '-49.90', balance: '-49.90', labels: { invoice: '7' } };
      expect(await entriesOf('a', 'a:1', query)).toMatchObject([{ ...order, other_account: '', other_accounts: [] }]);
      const { rows } = await root.accounting.statement('a:1', { group: 'transaction', pageSize: 1 });
      expect(rows).toMatchObject([
        { id: 'backdated', change: '-49.90', otherAccounts: ['b:seller', 'b:fees', 'b:tax'] },
      ]);
      await expect(entriesOf('b', 'a:1', query)).rejects.toThrow('not_permitted');
    },
    MINUTES,
  );
}

function refusalsAndCommand(): void {
  const run = (line: string) =>
    ledger(['--addr', node.address, '--timeout', '60s', ...line.split(' ')], {
      environment: { LEDGER_ACCESS_TOKEN: keys['root']! },
    });

  test(
    'a declined order is listed at the scale of its ledger',
    async () => {
      const refused = await all('root', 'transfers', 'transfers', { result: 'refused' });
      const amounts = refused.filter(({ transaction }) => transaction === 'declined').map(({ amount }) => amount);
      expect(amounts.toSorted()).toEqual(['1.49', '42.42', '5.99']);
      expect(refused.find(({ id }) => id === 'refused-post').amount).toBe('');
      const { rows } = await root.sql(`SELECT sum(amount) FROM ledger.transfer_history WHERE group_id = 'declined'`);
      expect(rows).toEqual([['49.90']]);
      const events = [];
      // On a busy machine, a page can end before its first event.
      for (let page: any; page?.has_more !== false; events.push(...page.events))
        page = await get('root', 'events', { type: 'transaction.refused', ...(page && { after: page.next_cursor }) });
      expect(JSON.stringify(events)).toMatch(/"requested":\{[^}]*"amount":"49.90"/);
    },
    MINUTES,
  );

  test(
    'the command reads May, which is empty only by posting time',
    async () => {
      const may = 'statement a:1 --from 2024-05-01 --to 2024-06-01';
      expect((await run(may)).stdout).toMatch(/closing +-49.90/);
      expect(JSON.parse((await run(`${may} --by posting --output json`)).stdout).entries).toEqual([]);
      const csv = (await run(`${may} --group transaction --output csv`)).stdout;
      expect(csv).toContain(',backdated,plain,debit,b:seller; b:fees; b:tax,-49.90,0.00,-49.90,');
      const url = `${node.url}/api/v1/accounts/a:1/statement?from=2024-05-01&to=2024-06-01&group=transaction&format=csv`;
      expect(await (await fetch(url, { headers: { authorization: `Bearer ${keys['root']}` } })).text()).toBe(csv);
      const posted = async (flags: string) =>
        JSON.parse((await run(`balance a:1 --output json ${flags}`)).stdout).posted;
      expect(await posted('--at 2024-05-25T00:00')).toBe('-49.90');
      expect(await posted('--before 2024-05-25')).toBe('0.00');
      expect(await posted('--before 2024-05-25 --time-zone America/Havana')).toBe('-49.90');
      const days = await run('daily-balances a:* --ledger EUR --from 2024-05-24 --to 2024-05-26 --output csv');
      expect(days.stdout).toBe('day,posted,debits,credits\n2024-05-24,0.00,0.00,0.00\n2024-05-25,-49.90,49.90,0.00\n');
    },
    MINUTES,
  );
}
