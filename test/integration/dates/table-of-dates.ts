/**
 * Runs test/languages/times.json against HTTP, the TypeScript client, the command and SQL. The tests of the Python and Go
 * clients read the same file. Each row has a zone, a day or local time, and the moment that it means, as a statement
 * shows it.
 *
 * Each row gets a ledger with a sale of 1 just before that moment and a sale of 20 at it, so a read that is off by a
 * microsecond has another total.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { CLEAR_ZONE_NAMES } from '../../../src/projection/schema/migrations/ambiguous-zones';
import { Calendar } from '../../../src/text/calendar';
import { ledger as runCommand } from '../../cli/ledger/run-command';
import { client, cluster } from './embedded-node';

const TABLE: Record<string, [string, string, string]> = JSON.parse(
  readFileSync(join(__dirname, '../../languages/times.json'), 'utf8'),
);
const ROWS = Object.entries(TABLE).map(([name, [timeZone, local, moment]], i) => ({
  name,
  timeZone,
  local,
  micros: Date.parse(moment) * 1000,
  shown: moment.replace(/(?<=T\d\d:\d\d:\d\d)/, '.000000'),
  inUtc: new Date(moment).toISOString().replace('Z', '000Z'),
  ledger: `L${i}`,
  account: `L${i}:sales`,
}));

beforeAll(async () => {
  const codes = ['WRITES', ...ROWS.map(({ ledger }) => ledger)];
  await client.createLedgers(codes.map((code) => ({ code, scale: 0, autoOpen: true, defaultMinBalance: null })));
  for (const { ledger, account, micros } of ROWS) {
    const sale = { ledger, debitAccount: `${ledger}:bank`, creditAccount: account };
    await client.transfer({ ...sale, amount: '1', effectiveTime: micros - 1 });
    await client.transfer({ ...sale, amount: '20', effectiveTime: micros });
  }
});

function request(path: string, query: Record<string, string>, body?: object): Promise<Response> {
  const url = `http://${cluster.node(0).addresses.http}/api/v1/${path}?${String(new URLSearchParams(query))}`;
  return fetch(url, body && { method: 'POST', body: JSON.stringify(body) });
}

async function http(...parameters: Parameters<typeof request>): Promise<any> {
  return (await request(...parameters)).json();
}

const run = (words: string, ...more: string[]) =>
  runCommand(['--addr', cluster.addresses.join(), '--timeout', '120s', ...words.split(' '), ...more]);

const salesIn = ({ rows }: { rows: readonly { name: string; credits: string }[] }): string | undefined =>
  rows.find(({ name }) => name.endsWith(':sales'))?.credits;

describe.each(ROWS)('$name', ({ timeZone, local, micros, shown, inUtc, ledger, account }) => {
  const zoneFlag = `--time-zone=${timeZone}`;

  test('is written with the same time', async () => {
    const payment = { amount: '1', ledger: 'WRITES' };
    const [overHttp, inClient, inCommand] = [`${ledger}-http`, `${ledger}-client`, `${ledger}-command`];
    await http(
      'transfers',
      {},
      { ...payment, id: overHttp, from: 'a', to: 'b', effective_time: local, time_zone: timeZone },
    );
    await client.transfer({
      ...payment,
      id: inClient,
      debitAccount: 'a',
      creditAccount: 'b',
      effectiveTime: local,
      timeZone,
    });
    await run(`transfer a b 1 --ledger WRITES --id ${inCommand} ${zoneFlag} --effective-time`, local);
    for (const id of [overHttp, inClient, inCommand])
      expect(await client.getTransfer(id)).toMatchObject({ id, effectiveTime: micros });
  });

  test('is read by the TypeScript client', async () => {
    const { accounting } = client;
    const before = { time: local, by: 'effective' } as const;
    const range = { fromTime: local, by: 'effective', timeZone } as const;
    expect(salesIn(await accounting.trialBalance(ledger, { from: local, timeZone }))).toBe('20');
    expect(salesIn(await accounting.trialBalance(ledger, { to: local, timeZone }))).toBe('1');
    expect(await client.balance(account, { before, timeZone })).toMatchObject({ posted: '1' });
    expect(
      await accounting.totals(ledger, account, {
        at: { ...before, time: local.includes(':') ? local : `${local} 00:00` },
        timeZone,
      }),
    ).toMatchObject({ posted: '21' });
    expect((await accounting.statement(account, range)).rows).toMatchObject([{ change: '20' }]);
    expect((await client.listTransfers({ ...range, account })).transfers).toMatchObject([{ amount: '20' }]);
  });

  test('is read over HTTP', async () => {
    const query = { by: 'effective', time_zone: timeZone };
    expect(salesIn(await http('reports/trial-balance', { ...query, ledger, from: local }))).toBe('20');
    expect(await http(`accounts/${account}/balance`, { ...query, before: local })).toMatchObject({ posted: '1' });
    const csv = async (more: Record<string, string>) =>
      (await request(`accounts/${account}/statement`, { ...query, from: local, format: 'csv', ...more })).text();
    expect(await csv({ local_times: 'false' })).toContain(`,${inUtc},`);
    expect(await csv({})).toContain(`,${shown},`);
  });

  test('is read by the command', async () => {
    const statement = `statement ${account} --by effective ${zoneFlag} --output csv --from`;
    const [, opening, row] = (await run(statement, local)).stdout.split('\r\n');
    expect([opening, row]).toEqual([',,,,opening,,,,,1,,', expect.stringContaining(`,${shown},`)]);
  });

  test('is read in SQL', async () => {
    const balance = async (sql: string, ...parameters: string[]) => (await client.sql(sql, { parameters })).rows;
    const before = "SELECT ledger.effective_balance_before($1, t) || '/' || ledger.effective_balance($1, t) AS posted";
    expect(await balance(`${before} FROM ledger.time_in_zone($2, $3) t`, account, local, timeZone)).toEqual([['1/21']]);
    const withOffset = `${before} FROM ledger.time_in_zone($2, 'Asia/Tokyo') t`;
    for (const moment of [shown, inUtc]) expect(await balance(withOffset, account, moment)).toEqual([['1/21']]);
    if (local.includes(':')) return;
    const dayBefore = `SELECT posted FROM ledger.daily_balances($1, $2::date - 1, $2::date, $3, 'effective')`;
    expect(await balance(dayBefore, account, local, timeZone)).toEqual([['1']]);
  });
});

describe('in Berlin', () => {
  const { timeZone, local, shown, inUtc, ledger, account } = ROWS[1]!;

  test('a report without a zone stays in UTC, and an unknown zone is refused', async () => {
    expect(salesIn(await client.accounting.trialBalance(ledger, { to: local }))).toBe('21');
    const unknown = client.accounting.incomeStatement(ledger, { to: local, timeZone: 'Mars' });
    await expect(unknown).rejects.toMatchObject({ code: 'INVALID_ARGUMENT', message: expect.stringContaining('zone') });
  });

  test('SQL takes a date or a timestamp, and does not guess the order of day and month', async () => {
    const isSame = (value: string) =>
      client.sql(`SELECT (ledger.time_in_zone(${value}, '${timeZone}') = '${inUtc}')::text`);
    for (const type of ['', 'date', 'timestamp']) expect((await isSame(`${type} '${local}'`)).rows).toEqual([['true']]);
    await expect(isSame(`'01/06/2025'`)).rejects.toThrow('the time "01/06/2025" is invalid');
  });

  test('SQL reads a name without a slash as the APIs do, including its summer time', async () => {
    const sql = 'SELECT (extract(epoch FROM ledger.time_in_zone($1, $2)) * 1000000)::bigint::text';
    for (const zone of [...Object.keys(CLEAR_ZONE_NAMES), 'cet', 'europe/berlin'])
      for (const day of ['2024-01-15', '2024-07-15']) {
        const { rows } = await client.sql(sql, { parameters: [day, zone] });
        expect([zone, rows]).toEqual([zone, [[String(new Calendar(zone).readTime(day))]]]);
      }
    for (const zone of ['BST', 'IST', 'EST'])
      await expect(client.sql(sql, { parameters: [local, zone] })).rejects.toThrow('is unknown or ambiguous');
    const dayBefore = `SELECT posted FROM ledger.daily_balances($1, $2::date - 1, $2::date, 'CET', 'effective')`;
    expect((await client.sql(dayBefore, { parameters: [account, local] })).rows).toEqual([['1']]);
  });

  test('a journal begins with the day of its zone', async () => {
    let text = '';
    for await (const part of client.accounting.journal(ledger, 'hledger', { from: local, timeZone })) text += part;
    const exported = await run(`export --format hledger --ledger ${ledger} --from ${local} --time-zone ${timeZone}`);
    expect(text).toBe(exported.stdout);
  });

  test('tables and CSV show their times in the zone that is given', async () => {
    const statements = ['transfer', 'transaction'].map(
      (group) => `statement ${account} --group ${group} --by effective`,
    );
    const tables = [...statements, `transfers --account ${account}`];
    for (const command of [...tables, ...statements.map((statement) => `${statement} --output csv`)]) {
      expect((await run(command)).stdout).toContain(inUtc);
      expect((await run(`${command} --time-zone ${timeZone}`)).stdout).toContain(shown);
    }
    expect(await run(`transfers --time-zone ${timeZone} --local-times --output csv`)).toMatchObject({ exitCode: 2 });
  });

  test('local times are refused for JSON', async () => {
    const command = `statement ${account} --local-times --output json --time-zone ${timeZone}`;
    expect(await run(command)).toMatchObject({ exitCode: 2 });
    expect((await request(`accounts/${account}/statement`, { time_zone: timeZone, local_times: 'true' })).status).toBe(
      400,
    );
  });
});
