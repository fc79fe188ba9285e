/** A ledger's own time zone decides every day that is given without one, and setting it moves nothing. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ledger as runCommand } from '../../cli/ledger/run-command';
import { testSize } from '../../support/test-size';
import { client, cluster } from './embedded-node';

const NEW_YORK = 'America/New_York';
const micros = (text: string): number => Date.parse(text) * 1000;
const folder = mkdtempSync(join(tmpdir(), 'ledger-zones-'));

afterAll(() => rmSync(folder, { recursive: true }));

async function http(path: string, body?: object, method = 'POST'): Promise<any> {
  const url = `http://${cluster.node(0).addresses.http}/api/v1/${path}`;
  const response = await fetch(url, body && { method, body: JSON.stringify(body) });
  const text = await response.text();
  return { http: response.status, ...(text.startsWith('{') ? JSON.parse(text) : { text }) };
}

const run = (words: string, ...more: string[]) =>
  runCommand(['--addr', cluster.addresses.join(), '--timeout', '120s', ...words.split(' '), ...more]);

function fileOf(name: string, lines: readonly string[]): string {
  writeFileSync(join(folder, name), `${lines.join('\n')}\n`);
  return join(folder, name);
}

async function openBooks(code: string, timeZone?: string): Promise<void> {
  await client.createLedgers([
    { code, scale: 0, autoOpen: true, defaultMinBalance: null, ...(timeZone && { timeZone }) },
  ]);
  const types = { bank: 'asset', sales: 'income', rent: 'expense' } as const;
  const accounts = Object.entries(types).map(([name, type]) => ({ pattern: `${code}:${name}`, type }));
  await client.accounting.setChart(code, { accounts });
}

const sale = (code: string) => ({ debitAccount: `${code}:bank`, creditAccount: `${code}:sales`, amount: '1' });
const timeOf = async (id: string) => (await client.getTransfer(id)).effectiveTime;
const postedOf = async (name: string) => (await client.balance(name)).posted;
const journalOf = (code: string): string =>
  fileOf(`${code}.csv`, [
    'txn,account,debit,credit,date',
    `${code}-1,${code}:bank,1000,,2025-05-10`,
    `${code}-1,${code}:sales,,1000,2025-05-10`,
    `${code}-2,${code}:rent,400,,2025-06-01`,
    `${code}-2,${code}:bank,,400,2025-06-01`,
  ]);

describe.each([
  ['WEST', NEW_YORK, '2025-06-01T04:00Z'],
  ['EAST', 'Asia/Tokyo', '2025-05-31T15:00Z'],
  ['FIXED', '+05:30', '2025-05-31T18:30Z'],
])('the ledger %s in %s', (code, timeZone, moment) => {
  const [june, account] = [micros(moment), `${code}:sales`];

  beforeAll(async () => {
    await openBooks(code, timeZone);
    await client.transfer({ ...sale(code), ledger: code, effectiveTime: june - 1 });
    await client.transfer({ ...sale(code), amount: '20', effectiveTime: june });
  });

  test('gives its zone to the days of every kind of write', async () => {
    const [from, to] = [`${code}:bank`, `${code}:rent`];
    const dated = (id: string) => ({ id: `${code}-${id}`, effective_time: '2025-06-01' });
    const payment = { from, to, amount: '1' };
    await http('transfers', { ...dated('named'), ...payment, ledger: code });
    await http('transfers', { ...dated('unnamed'), ...payment });
    await http(`transfers/${code}-named/reverse`, dated('refund'));
    await http('transfer-batches', { transfers: [{ ...dated('item'), ...payment }] });
    await http('transactions', { id: `${code}-order`, transfers: [{ ...dated('member'), ...payment }] });
    await http(`transactions/${code}-order/reverse`, dated('undo'));
    const send = { amount: '1', from: [{ account: from }], to: [{ account: to }] };
    await http('transactions', { ...dated('send'), send });
    const [effectiveTime, parties] = ['2025-06-01', { debitAccount: from, creditAccount: to, amount: '1' }];
    await client.transfer({ ...parties, id: `${code}-client`, effectiveTime });
    await client.reverse(`${code}-client`, { effectiveTime });
    await client.send({ ...send, id: `${code}-flow`, effectiveTime });
    await client.reverseTransaction(`${code}-flow`, { effectiveTime });
    await client.transaction({ transfers: [{ ...parties, effectiveTime }] });
    await run(`transfer ${from} ${to} 1 --effective-time 2025-06-01`);
    const { transfers } = await client.listTransfers({ account: to });
    expect(transfers.map((transfer) => transfer.effectiveTime)).toEqual(Array(13).fill(june));

    const grant = { of: to, expiresAt: '2025-06-01' };
    await client.openAccounts([{ name: `${to}:a`, ledger: code, grant }]);
    await http('accounts', { name: `${to}:b`, ledger: code, grant: { of: to, expires_at: '2025-06-01' } });
    for (const name of ['a', 'b']) expect((await client.account(`${to}:${name}`)).account.grant?.expiresAt).toBe(june);
  });

  test('ends May at the same moment in every read', async () => {
    const may = 'from=2025-05-01&to=2025-06-01';
    const range = { from: '2025-05-01', to: '2025-06-01' };
    const sql = async (statement: string) => (await client.sql(statement)).rows[0]?.[0];
    const figures = {
      statement: (await http(`accounts/${account}/statement?${may}`)).closing.posted,
      balance: (await http(`accounts/${account}/balance?before=2025-06-01`)).posted,
      totals: (await http(`totals?ledger=${code}&pattern=${account}&before=2025-06-01`)).posted,
      report: (await http(`reports/income?ledger=${code}&${may}`)).net_income,
      sums: (await http(`sums?ledger=${code}&pattern=${account}&sum_by=month`)).rows[0].change,
      days: (await http(`daily-balances?account=${account}&from=2025-05-31&to=2025-06-01`)).days[0].posted,
      clientBalance: (await client.balance(account, { before: { time: range.to } })).posted,
      clientReport: (await client.accounting.incomeStatement(code, range)).netIncome,
      clientStatement: (await client.accounting.statement(account, { toTime: range.to })).closing?.posted,
      command: JSON.parse((await run(`balance ${account} --before 2025-06-01 --output json`)).stdout).posted,
      sqlText: await sql(`SELECT ledger.effective_balance_before('${account}', '2025-06-01')`),
      sqlDate: await sql(`SELECT ledger.effective_balance_before('${account}', date '2025-06-01')`),
      sqlLocal: await sql(
        `SELECT ledger.effective_balance_before('${account}', date '2025-05-01' + interval '1 month')`,
      ),
      sqlDays: await sql(
        `SELECT posted FROM ledger.daily_balances('${account}', '2025-05-31', '2025-06-01', by_time => 'effective')`,
      ),
    };
    expect(Object.entries(figures).filter(([, figure]) => figure !== '1')).toEqual([]);
    expect((await http(`ledgers/${code}/journal?format=hledger`)).text).toMatch(/^2025-05-31 [^]*^2025-06-01 /m);
    expect((await http(`accounts/${account}/statement?format=csv`)).text).toContain('2025-06-01T00:00:00.000000');
    expect((await run(`statement ${account} --from 2025-06-01`)).stdout).toContain('2025-06-01T00:00:00.000000');
    expect((await http(`ledgers/${code}/activity?from=2025-05-31`)).days).toMatchObject([
      { day: '2025-05-31', amount: '1' },
      { day: '2025-06-01' },
    ]);
    expect(await http(`ledgers/${code}/close`, { before: '2025-06-01', dry_run: true })).toMatchObject({
      before: june,
    });
  });

  test('gives its zone to new spending limits', async () => {
    await client.openAccounts([{ name: `${code}:card`, ledger: code, spendingLimits: [{ per: 'day', amount: '5' }] }]);
    const [limit] = (await client.account(`${code}:card`)).account.spendingLimits ?? [];
    expect(limit?.timeZone).toBe(timeZone.replace('+05:30', 'UTC+0530'));
  });
});

test('a given zone comes before that of the ledger', async () => {
  expect(await http('accounts/WEST:sales/balance?before=2025-06-01&time_zone=UTC')).toMatchObject({ posted: '0' });
  const statement = `SELECT ledger.effective_balance_before('WEST:sales', '2025-06-01')`;
  expect((await client.sql(statement, { timeZone: 'UTC' })).rows).toEqual([['0']]);
});

test('a day is refused in a request over ledgers with different zones, and a moment is not', async () => {
  const refusal = { message: expect.stringContaining('different time zones') };
  const report = 'reports/income?base=WEST&ledgers=WEST,EAST&rates=EAST:2';
  for (const path of ['transfers?from=2025-06-01', `${report}&to=2025-06-01`])
    expect(JSON.stringify(await http(path))).toContain('different time zones');
  expect(await http(`${report}&to=2025-06-01T00:00Z`)).toMatchObject({ http: 200 });
  await expect(client.listTransfers({ fromTime: '2025-06-01' })).rejects.toMatchObject(refusal);
  await expect(client.sql(`SELECT count(*) FROM ledger.accounts WHERE opened_at > '2025-06-01'`)).rejects.toMatchObject(
    refusal,
  );
  const rows = [
    'id,from,to,amount,effective_time',
    'both-1,WEST:bank,WEST:sales,1,2025-07-01',
    'both-2,EAST:bank,EAST:sales,1,2025-07-01',
  ];
  expect((await run('import', fileOf('both.csv', rows))).stderr).toContain(`${NEW_YORK} and Asia/Tokyo`);
  const moments = rows.map((row) => row.replace(/07-01$/, '07-01T00:00Z'));
  expect(await run('import', fileOf('moments.csv', moments))).toMatchObject({ exitCode: 0 });
});

test('a write that waits for its zone is not overtaken by a later one', async () => {
  await client.openAccounts([{ name: 'WEST:wallet', ledger: 'WEST', minBalance: '0' }]);
  const outcomes = await Promise.all([
    client.transfer({
      debitAccount: 'WEST:bank',
      creditAccount: 'WEST:wallet',
      amount: '5',
      effectiveTime: '2025-07-01',
    }),
    client.transfer({ debitAccount: 'WEST:wallet', creditAccount: 'WEST:bank', amount: '5' }),
  ]);
  expect(outcomes).toMatchObject([{ result: 'ok' }, { result: 'ok' }]);
});

describe('setting the zone later', () => {
  const payment = {
    id: 'late-1',
    from: 'LATE:bank',
    to: 'LATE:sales',
    amount: '1',
    ledger: 'LATE',
    effective_time: '2025-06-01',
  };
  const card = { name: 'LATE:card', ledger: 'LATE', spendingLimits: [{ per: 'day', amount: '5' }] } as const;
  const spend = (amount: string) => client.transfer({ debitAccount: card.name, creditAccount: 'LATE:bank', amount });
  const lines = ['Date,Description,Amount', '2025-06-01,Coffee,-3', '2025-06-02,Coffee,-3'];
  const importStatement = (name: string, rows: readonly string[]) =>
    run(
      'import --profile bank --own-account LATE:giro --ledger LATE --money-in credit --set counter_account=LATE:sales --derive-ids giro',
      fileOf(name, rows),
    );

  beforeAll(async () => {
    await openBooks('LATE');
    await http('transfers', payment);
    await client.openAccounts([card]);
    await spend('4');
    expect(await run('import --ledger LATE', journalOf('LATE'))).toMatchObject({ exitCode: 0 });
    expect(await importStatement('first.csv', lines)).toMatchObject({ exitCode: 0 });
    await client.accounting.closePeriod('LATE', '2025-05-01');
    expect(await run('set-time-zone LATE america/new_york')).toMatchObject({
      stdout: expect.stringContaining(NEW_YORK),
    });
  });

  test('moves no stored time and no close, and keeps the usage of limits', async () => {
    expect(await timeOf('late-1')).toBe(micros('2025-06-01'));
    const listed = (await client.accounting.ledgers()).find(({ code }) => code === 'LATE');
    expect(listed).toMatchObject({ timeZone: NEW_YORK, closedBefore: micros('2025-05-01') });
    expect((await client.account(card.name)).account.spendingLimits).toMatchObject([{ timeZone: 'UTC' }]);
    expect(await spend('6')).toMatchObject({ result: 'spending_limit_exceeded' });
  });

  test('lets earlier requests be repeated', async () => {
    expect(await http('transfers', payment)).toMatchObject({ http: 201, result: 'ok' });
    const again = { ...sale('LATE'), id: 'late-1', ledger: 'LATE', effectiveTime: '2025-06-01' };
    expect(await client.transfer(again)).toMatchObject({ result: 'ok', replayed: true });
    expect(await client.openAccounts([card])).toMatchObject([{ result: 'ok', replayed: true }]);
    await openBooks('LATE');
    await client.transfer({ ...again, id: 'late-2' });
    expect(await timeOf('late-2')).toBe(micros('2025-06-01T04:00Z'));
  });

  test('books no row of an import again', async () => {
    expect(await run('import --ledger LATE', journalOf('LATE'))).toMatchObject({ exitCode: 0 });
    expect(await importStatement('again.csv', lines)).toMatchObject({ exitCode: 0 });
    expect([await postedOf('LATE:rent'), await postedOf('LATE:giro')]).toEqual(['-400', '-6']);
    // Read in New York, the rows that were booked in UTC seem to have moved, so the user has to decide about them.
    expect((await importStatement('longer.csv', [...lines, '2025-06-03,Cake,-10'])).stderr).toContain('--overlap');
    expect(await postedOf('LATE:giro')).toBe('-6');
  });

  test('refuses an unknown zone or ledger, and another zone for an existing ledger', async () => {
    for (const time_zone of ['', 'Mars', 'EST'])
      expect(await http('ledgers/LATE', { time_zone }, 'PATCH')).toMatchObject({ http: 400 });
    expect(await http('ledgers/NONE', { time_zone: 'UTC' }, 'PATCH')).toMatchObject({ http: 404 });
    const ledger = { code: 'LATE', scale: 0, auto_open: true, default_no_min_balance: true };
    expect(await http('ledgers', { ...ledger, time_zone: 'Asia/Tokyo' })).toMatchObject({ http: 409 });
    expect(await http('ledgers/USD', { time_zone: 'UTC+2' }, 'PATCH')).toMatchObject({ time_zone: '+02:00' });
    expect(await client.accounting.setTimeZone('USD', 'UTC')).toBe('UTC');
  });
});

describe.each([
  ['MOVED', undefined, NEW_YORK],
  ...(testSize(0, 1) ? [['FLOWN', 'Asia/Tokyo', '-08:00'] as const] : []),
])('the days that %s got in %s, before its zone %s', (code, earlier, present) => {
  const [account, zone] = [`${code}:rent`, earlier ?? 'UTC'];
  const may = 'from=2025-05-01&to=2025-06-01';
  const paths = [
    `accounts/${account}/statement?${may}`,
    `accounts/${account}/statement?${may}&format=csv`,
    `accounts/${code}/statement?${may}&subaccounts=true&ledger=${code}`,
    `accounts/${account}/balance?before=2025-06-01`,
    `accounts/${account}/balance?at=2025-05-31T23:59:59`,
    `transfers?ledger=${code}&from=2025-06-01`,
    `totals?ledger=${code}&pattern=${code}:*&before=2025-06-01`,
    `sums?ledger=${code}&pattern=${account}&sum_by=month`,
    `sums/entries?ledger=${code}&pattern=${account}&sum_by=month&values=["2025-06"]`,
    `daily-balances?account=${account}&from=2025-05-20&to=2025-06-10`,
    `reports/income?ledger=${code}&${may}`,
    `ledgers/${code}/journal?format=hledger`,
  ];
  const rent = (amount: string, effectiveTime: string) =>
    client.transfer({ debitAccount: account, creditAccount: `${code}:bank`, amount, ledger: code, effectiveTime });

  beforeAll(async () => {
    await openBooks(code, earlier);
    await run(`import --ledger ${code}`, journalOf(code));
    await rent('7', '2026-01-01');
    await rent('9', '2200-03-01');
    await client.accounting.setTimeZone(code, present);
    await client.transfer({ ...sale(code), effectiveTime: '2025-08-01', timeZone: zone });
  });

  test.each(paths)('stop %s, until it names that zone', async (path) => {
    const refusal = await http(path);
    expect(refusal).toMatchObject({ code: 'books_incomplete', message: expect.stringContaining(`zone ${zone},`) });
    expect(await http(`${path}&time_zone=${zone}`)).toMatchObject({ http: 200 });
  });

  test('stop SQL, the command and the dry run of a close', async () => {
    for (const call of [
      `balance_before('${account}', '2025-06-01')`,
      `effective_balance('${account}', '2025-05-31 23:59:59')`,
      `effective_balance_before('${account}', date '2200-03-01')`,
      `daily_balances('${code}:*', '2025-05-31', '2025-06-01')`,
    ])
      await expect(client.sql(`SELECT * FROM ledger.${call}`)).rejects.toThrow('divided_day');
    const inZone = await client.sql(`SELECT effective_balance_before('${account}', '2025-06-01')`, { timeZone: zone });
    expect(inZone.rows).toEqual([['0']]);
    expect((await run(`statement ${account} --to 2200-03-01`)).stderr).toContain(`--time-zone ${zone}`);
    expect(await client.accounting.previewClose(code, '2025-06-01')).toMatchObject({ dividedDay: 1 });
    expect(await client.accounting.previewClose(code, '2025-07-01')).not.toHaveProperty('dividedDay');
  });

  test('stop no other end, account or kind of time', async () => {
    for (const [query, posted] of [
      [`${account}/balance?before=2025-07-01`, '-400'],
      [`${code}:sales/balance?before=2025-06-01`, '1000'],
      [`${code}:sales/balance?before=2025-08-01`, '1001'],
      [`${account}/balance?before=2200-03-01&by=posting`, '-416'],
    ])
      expect([query, await http(`accounts/${query}`)]).toMatchObject([query, { posted }]);
    const sql = `SELECT effective_balance_before('${code}:sales', '2025-06-01')`;
    expect((await client.sql(sql)).rows).toEqual([['1000']]);
  });

  test('count on their own days in the activity and in the fiscal year', async () => {
    const { days } = await http(`ledgers/${code}/activity?from=2025-06-01`);
    expect(days[0]).toMatchObject({ day: '2025-06-01', amount: '400' });
    const { earnings } = await client.accounting.balanceSheet(code, { to: '2026-02-01' });
    expect(earnings).toMatchObject({ retained: '601', currentYear: '-7' });
  });
});

test('an export gives its zone to the copy, after the transfers', async () => {
  await openBooks('COPY');
  const exported = async (words: string) =>
    (await run(`--output csv ${words} --ledger MOVED`)).stdout.replaceAll('MOVED', 'COPY').trimEnd().split(/\r?\n/);
  const accounts = await exported('account list');
  const transfers = (await exported('transfers')).map((row) => row.replace(/^(\d+,[^,]*,)/, '$1c'));
  const files = [fileOf('accounts.csv', accounts), fileOf('transfers.csv', transfers)];
  for (const file of [...files, files[1]!]) expect(await run('import --yes', file)).toMatchObject({ exitCode: 0 });
  rmSync(files[0]!);
  expect((await client.accounting.ledgers()).find(({ code }) => code === 'COPY')?.timeZone).toBe(NEW_YORK);
  expect(await http('accounts/COPY:rent/balance?before=2025-06-01')).toMatchObject({ code: 'books_incomplete' });
});

test('SQL refuses a bare day as a moment, and a day that it would make in no ledger’s zone', async () => {
  for (const name of ['balance_at', 'posting_balance_at', 'effective_balance'])
    for (const day of [`'2025-05-31'`, `date '2025-05-31'`])
      await expect(client.sql(`SELECT * FROM ${name}('WEST:sales', ${day})`)).rejects.toThrow(`with '2025-06-01'`);
  expect((await client.sql(`SELECT effective_balance('WEST:sales', '2025-06-01 00:00')`)).rows).toEqual([['21']]);
  const select = (value: string) => client.sql(`SELECT ${value} FROM transfers WHERE id = 'WEST-named'`);
  for (const value of [`date_trunc('month', time)`, `to_char(time, 'YYYY-MM')`, 'time::date', 'extract(day FROM time)'])
    await expect(select(value)).rejects.toThrow('different time zones');
  const clear = `to_char(effective_time AT TIME ZONE 'Asia/Tokyo', 'HH24'), to_char(amount, 'FM990'),
    date_trunc('day', effective_time, 'UTC') < effective_time, extract(epoch FROM time) > 0`;
  expect((await select(clear)).rows).toEqual([['13', '1', 't', 't']]);
});

describe('the rent of 1 June', () => {
  test('stops a close and a report in New York if it was dated in UTC', async () => {
    await openBooks('WRONG');
    await run('import --ledger WRONG', journalOf('WRONG'));
    const refusal = { reason: 'BOOKS_INCOMPLETE', message: expect.stringContaining('2025-06-01 in the time zone UTC') };
    const { accounting } = client;
    await expect(accounting.closePeriod('WRONG', '2025-06-01', { timeZone: NEW_YORK })).rejects.toMatchObject(refusal);
    await accounting.setTimeZone('WRONG', NEW_YORK);
    await expect(accounting.incomeStatement('WRONG', { to: '2025-06-01' })).rejects.toMatchObject(refusal);
    expect(await accounting.incomeStatement('WRONG', { to: '2025-06-01', timeZone: 'UTC' })).toMatchObject({
      netIncome: '1000',
    });
    expect(await accounting.closePeriod('WRONG', '2025-06-01', { accept: ['divided_day'] })).toMatchObject({
      before: micros('2025-06-01T04:00Z'),
    });
  });

  test('stops a close in UTC if it was dated in Tokyo', async () => {
    await openBooks('EARLY');
    await run('import --ledger EARLY --time-zone Asia/Tokyo', journalOf('EARLY'));
    const busy = Array.from({ length: 300 }, (_, i) => micros('2025-05-31T20:01Z') + i);
    await client.transfers(busy.map((effectiveTime) => ({ ...sale('EARLY'), ledger: 'EARLY', effectiveTime })));
    await expect(client.accounting.closePeriod('EARLY', '2025-06-01')).rejects.toThrow('dated at 15:00 UTC');
    await expect(client.accounting.incomeStatement('EARLY', { to: '2025-06-01' })).rejects.toThrow('at 15:00 UTC');
  });

  test('stays out of May if the ledger has a zone', async () => {
    await openBooks('RENT', NEW_YORK);
    expect(await run('import --ledger RENT', journalOf('RENT'))).toMatchObject({ exitCode: 0 });
    expect(await run('period close --ledger RENT --before 2025-06-01 --yes')).toMatchObject({ exitCode: 0 });
    const report = await http('reports/income?ledger=RENT&from=2025-05-01&to=2025-06-01');
    expect(report).toMatchObject({ net_income: '1000', closed: true });
    const statement = 'Date,Description,Amount\n2025-06-01,Rent,-400\n';
    expect((await client.accounting.reconcile('RENT:bank', statement, { days: 0 })).matched).toHaveLength(1);
  });
});

test('a bare day is refused as a moment, and the error names the next day', async () => {
  expect(JSON.stringify(await http('accounts/WEST:sales/balance?at=2025-06-30'))).toContain('before=2025-07-01');
  expect((await run('balance WEST:sales --at 2025-06-30')).stderr).toContain('--before 2025-07-01');
  await expect(client.balance('WEST:sales', { at: { time: '2025-06-30' } })).rejects.toThrow('2025-07-01');
});

test('SQL gives the same balance with an offset as its zone', async () => {
  const statement = `SELECT ledger.effective_balance_before('WEST:sales', '2025-06-02T05:00Z'), now()::text ~ '[+]02$'`;
  expect((await client.sql(statement, { timeZone: 'UTC+2' })).rows).toEqual([['21', 't']]);
  const inPosixZone = `SELECT ledger.effective_balance_before('EAST:sales', timestamptz '2025-05-31T23:00Z')
    FROM (SELECT set_config('TimeZone', 'UTC-2', true) OFFSET 0) s`;
  expect((await client.sql(inPosixZone)).rows).toEqual([['21']]);
});

describe('sums', () => {
  const sumsBy = (key: string) => client.accounting.sums('SUMS', 'SUMS:sales', { sumBy: [key] });

  beforeAll(async () => {
    await openBooks('SUMS', NEW_YORK);
    for (const effectiveTime of ['2024-12-29 23:00', '2024-12-31 23:00', '2025-01-01', '2025-04-01'])
      await client.transfer({ ...sale('SUMS'), ledger: 'SUMS', effectiveTime, labels: { year: 'total' } });
  });

  test.each([
    ['week', { '2024-W52': '1', '2025-W01': '2', '2025-W14': '1' }],
    ['quarter', { '2024-Q4': '2', '2025-Q1': '1', '2025-Q2': '1' }],
    ['year', { 2024: '2', 2025: '2' }],
    ['label.year', { total: '4' }],
  ])('are grouped by %s', async (key, expected) => {
    const { rows } = await sumsBy(key);
    expect(Object.fromEntries(rows.map(({ values, change }) => [values[0], change]))).toEqual(expected);
  });

  test.each(['hour', 'weeks', 'Monthly'])('are not grouped by %s as if it were a label', async (key) => {
    await expect(sumsBy(key)).rejects.toThrow(`label.${key}`);
  });

  test('mark a label that looks like the row of the total', async () => {
    expect((await run('totals SUMS:sales --ledger SUMS --sum-by label.year')).stdout).toMatch(/^'total .*\ntotal /m);
  });

  test('list the entries of a row with a long label', async () => {
    const note = '"'.repeat(2_000);
    await client.transfer({ ...sale('SUMS'), labels: { note } });
    const values = encodeURIComponent(JSON.stringify([note]));
    const page = await http(`sums/entries?ledger=SUMS&pattern=SUMS:sales&sum_by=note&values=${values}`);
    expect(page).toMatchObject({ entries: [{ amount: '1' }] });
  });
});

test('SQL in the one zone of all ledgers refuses to count the days of an earlier zone', async () => {
  for (const { code } of await client.accounting.ledgers()) await client.accounting.setTimeZone(code, NEW_YORK);
  const sql = (rest: string, options = {}) => client.sql(`SELECT ${rest}`, options);
  const since = (day: string) =>
    `count(*) FROM account_statement WHERE account = 'MOVED:rent' AND effective_time >= '${day}'`;
  await expect(sql(since('2025-06-01'))).rejects.toThrow('divided_day');
  expect((await sql(since('2025-12-03'))).rows).toEqual([['2']]);
  const month = `to_char(min(effective_time), 'YYYY-MM') FROM account_statement WHERE account = 'MOVED:rent'`;
  await expect(sql(month)).rejects.toThrow('divided_day');
  expect((await sql(month, { timeZone: 'UTC' })).rows).toEqual([['2025-06']]);
  expect((await sql(`to_char(timestamptz '2025-06-01T00:00Z', 'MM-DD')`)).rows).toEqual([['05-31']]);
});
