/** Fiscal years, time zones, closes and exports on real nodes. Each test has its own ledger. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type AccountType, LedgerClient } from '../../src/client';
import { ACCOUNT_TYPES } from '../../src/ledger/accounting/chart';
import { type CommandOptions, ledger } from '../cli/ledger/run-command';
import { ClusterInProcess, STEADY } from '../support/cluster-process';
import { missingProgram, testUnless } from '../support/optional-tests';
import { start, type TestPostgres } from '../support/postgres';
import { runProgram } from '../support/run-program';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';
import { day, decimal } from './random-books';
import { ROOMY_POOL } from './roomy-pool';
import { runJobsInProcess } from './jobs-in-process';

runJobsInProcess();

const seed = testSeed('YEAR_END_SEED');
process.stderr.write(`to repeat: YEAR_END_SEED=${seed} ./scripts/test test/accounting/year-end.test.ts\n`);
const HOUR = 3_600_000_000;

/** Reads the names and amounts in the last two columns of a report, without the zeros. */
function amountsOf(csv: string): Record<string, string> {
  const rows = [...csv.replaceAll('"', '').matchAll(/([^,\n]+),(-?\d+\.\d\d)/g)];
  return Object.fromEntries(
    rows.filter(([, name, amount]) => !/^total/i.test(name!) && amount !== '0.00').map((row) => [row[1]!, row[2]!]),
  );
}

const LAYOUTS = [
  { partitions: 4, nodes: testSize(1, 2) },
  { partitions: 1, nodes: 1 },
];

describe.each(LAYOUTS.slice(0, testSize(1, 2)))('with $partitions partitions', ({ partitions, nodes }) => {
  let postgres: TestPostgres;
  let cluster: ClusterInProcess;
  let client: LedgerClient<'return'>;
  let code = 'L';

  const run = (args: string, options?: CommandOptions) =>
    ledger(['--addr', cluster.addresses.join(','), '--timeout=120s', '--quiet', ...args.split(' ')], options);
  const print = async (args: string): Promise<string> => {
    const result = await run(`${args} --ledger=${code}`);
    expect(result).toMatchObject({ exitCode: 0 });
    return result.stdout;
  };
  const http = (path: string, body?: object, key?: string) =>
    fetch(`http://${cluster.node(nodes - 1).addresses.http}/api/v1/${path}`, {
      ...(body && { method: 'POST', body: JSON.stringify(body) }),
      headers: key ? { authorization: `Bearer ${key}` } : {},
    });
  const hledger = (journal: string, args: string): Promise<string> => {
    const path = join(cluster.folder, 'books.journal');
    writeFileSync(path, journal);
    const env = { ...process.env, LANG: 'C.UTF-8', LC_ALL: 'C.UTF-8' };
    return runProgram('hledger', ['-f', path, ...args.split(' ')], { env });
  };
  const setChart = (typeOfAll?: AccountType) =>
    client.accounting.setChart(code, {
      accounts: ACCOUNT_TYPES.map((type) => ({ pattern: `${code}:${type}:*`, type: typeOfAll ?? type })),
    });
  const leg = (from: string, to: string, amount: string, effectiveTime: number) => ({
    debitAccount: `${code}:${from}`,
    creditAccount: `${code}:${to}`,
    amount,
    effectiveTime,
    ledger: code,
  });
  const earn = async (amount: string, date: string, more: object = {}): Promise<void> => {
    expect(await client.transfer({ ...leg('asset:1', 'income:1', amount, day(date)), ...more })).toMatchObject({
      result: 'ok',
    });
  };

  beforeAll(async () => {
    postgres = await start();
    cluster = await ClusterInProcess.start({
      nodes,
      flags: [...STEADY, ...ROOMY_POOL, '--partitions', String(partitions)],
      database: postgres.url,
    });
    client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' });
  });
  beforeEach(async () => {
    code += 'X';
    await client.createLedgers([{ code, scale: 2, autoOpen: true, defaultMinBalance: null }]);
  });
  afterAll(async () => {
    await client?.close();
    await cluster?.close();
    await postgres?.stop();
  });

  testUnless(
    missingProgram('hledger'),
    "two fiscal years in Auckland have hledger's balance sheets and income statements",
    async () => {
      await setChart();
      const random = new SeededRandom(seed);
      const years = ['2022-04-01', '2023-04-01', '2024-04-01'];
      const account = (side: number): string => `${ACCOUNT_TYPES[random.below(5)]}:${side + random.below(2)}`;
      // These times surround midnight in Auckland, which is 13 hours ahead on these days.
      const times = years.flatMap((date) => [-13 * HOUR - 1, -13 * HOUR, -1, 0].map((shift) => day(date) + shift));
      const sales = times.map((time) => leg('asset:0', 'income:0', decimal(1 + random.below(100_000)), time));
      while (times.length < 20) times.push(day(years[0]!) + random.below(730 * 24) * HOUR);
      for (const { result } of await Promise.all(sales.map((sale) => client.transfer(sale)))) expect(result).toBe('ok');
      // Transactions that share a time are listed partition by partition, with their transfers interleaved.
      for (const time of [...times, ...times.slice(-5)]) {
        const legs = [0, 1, 2].map(() => leg(account(0), account(2), decimal(1 + random.below(100_000)), time));
        expect(await client.transaction({ transfers: legs })).toMatchObject({ result: 'ok' });
      }
      const zone = '--time-zone=Pacific/Auckland';
      // Some of the random transfers take income to equity at the turn of the year.
      const accept = '--accept=closing_entries';
      await print(`period close --before=${years[1]} ${zone} ${accept}`);
      const journal = await print(`export --format=hledger ${zone}`);
      await hledger(journal, 'check --strict ordereddates');
      expect(journal.match(/^\d{4}-\d\d-\d\d (?!closing)/gm)).toHaveLength(sales.length + times.length + 5);
      for (const [from, to] of [years.slice(0, 2), years.slice(1)]) {
        const theirs = async (args: string) => amountsOf(await hledger(journal, `${args} --flat -O csv`));
        const ours = async (args: string) =>
          amountsOf(await print(`report ${args} --to=${to} ${zone} ${accept} --output=csv`));
        const { 'Net:': netIncome, ...income } = await theirs(`incomestatement -b ${from} -e ${to}`);
        expect(income).toHaveProperty([`${code}:income:0`]);
        expect(await ours(`income --from=${from}`)).toEqual(income);
        expect(await ours('balance-sheet --fiscal-year-start=04-01')).toEqual({
          ...(await theirs(`balancesheetequity -e ${to} --no-total`)),
          'retained earnings': (await theirs(`incomestatement -e ${from}`))['Net:'],
          'net income': netIncome,
        });
      }
      const range = `from=${years[1]}&to=${years[2]}&time_zone=Pacific/Auckland`;
      const lastYear = await print(`export --format=hledger --from=${years[1]} --to=${years[2]} ${zone}`);
      expect(await (await http(`ledgers/${code}/journal?format=hledger&${range}`)).text()).toBe(lastYear);
      expect(lastYear).toContain(`${years[1]} opening balances`);
    },
  );

  for (const [zoneName, hoursAhead, firstDay] of [
    ['Asia/Tokyo', 9, '04-01'],
    ['America/Los_Angeles', -8, '01-01'],
  ] as const) {
    testUnless(
      missingProgram('hledger'),
      `the journal of each single year in ${zoneName} has our reports`,
      async () => {
        await setChart();
        const random = new SeededRandom(seed);
        const years = [2021, 2022, 2023, 2024].map((year) => `${year}-${firstDay}`);
        const legs = years
          .flatMap((date) => [-1, 0, random.below(8000) * HOUR].map((shift) => day(date) - hoursAhead * HOUR + shift))
          .flatMap((time) =>
            ACCOUNT_TYPES.map((type) => leg('asset:0', `${type}:1`, decimal(1 + random.below(100_000)), time)),
          );
        for (const { result } of await client.transfers(legs)) expect(result).toBe('ok');
        await print(`period close --before=${years[2]} --time-zone=${zoneName}`);
        for (const [i, from] of years.slice(0, 3).entries()) {
          const end = `--to=${years[i + 1]} --time-zone=${zoneName}`;
          const journal = await print(`export --format=hledger --from=${from} ${end}`);
          expect(journal).not.toContain('Balances changed');
          const theirs = async (args: string) => amountsOf(await hledger(journal, `${args} --strict --flat -O csv`));
          const ours = (args: string) => print(`report ${args} ${end} --output=csv`);
          const { 'Net:': netIncome, ...income } = await theirs('incomestatement');
          expect(amountsOf(await ours(`income --from=${from}`))).toEqual(income);
          expect(amountsOf(await ours(`balance-sheet --fiscal-year-start=${firstDay}`))).toEqual({
            ...(await theirs('balancesheetequity --no-total')),
            'net income': netIncome,
          });
          const closingBalances = (await ours(`trial-balance --fiscal-year-start=${firstDay}`)).replace(/,.*,/g, ',');
          expect(amountsOf(closingBalances)).toEqual(await theirs('balance --invert'));
        }
      },
    );
  }

  testUnless(missingProgram('hledger'), 'the journal of a month continues the income of its fiscal year', async () => {
    await setChart();
    await earn('4000', '2023-06-01');
    await earn('300', '2024-02-01');
    await earn('20', '2024-05-31');
    await earn('1', '2024-06-01');
    const [june, income] = ['export --format=hledger --from=2024-06-01 --to=2024-07-01', `${code}:income:1`];
    for (const [flag, retained, yearToDate] of [
      ['', '4000.00', '321.00'],
      [' --fiscal-year-start=04-01', '4300.00', '21.00'],
      [' --fiscal-year-start=06-01', '4320.00', '1.00'],
    ]) {
      const journal = await print(june + flag);
      expect(journal).not.toContain('Balances changed');
      const theirs = async (args: string) => amountsOf(await hledger(journal, `${args} --strict --flat -O csv`));
      expect(Number((await theirs('incomestatement -p 2024-06'))[income])).toBe(1);
      expect(Number((await theirs('incomestatement'))[income])).toBe(Number(yearToDate));
      expect(Number((await theirs('balancesheetequity'))['retained earnings'])).toBe(Number(retained));
    }
    const path = `ledgers/${code}/journal?format=hledger&from=2024-06-01&to=2024-07-01&fiscal_year_start=`;
    expect(await (await http(`${path}04-01`)).text()).toBe(await print(`${june} --fiscal-year-start=04-01`));
    expect(await (await http(`${path}April`)).json()).toMatchObject({ code: 'filter_invalid' });
  });

  test('a balance sheet separates the years, and leaves out the future as the income statement does', async () => {
    await setChart();
    await earn('400', '2023-06-01');
    await earn('100', '2024-06-01');
    await earn('7', '2200-01-01');
    await earn('1', '2024-06-01', { effectiveTime: undefined });
    expect(await client.accounting.balanceSheet(code)).toMatchObject({
      rows: [{ amount: '501.00' }],
      netIncome: '501.00',
    });
    for (const [range, netIncome] of [
      [{}, '501.00'],
      [{ from: '2024-01-01' }, '101.00'],
      [{ from: '2199-01-01' }, '7.00'],
      [{ to: '2201-01-01' }, '508.00'],
      [{ by: 'posting' }, '508.00'],
    ] as const)
      expect([range, await client.accounting.incomeStatement(code, range)]).toMatchObject([range, { netIncome }]);
    expect(await print('report balance-sheet --to=2025-01-01 --output=csv')).toBe(
      `type,account,amount\nasset,${code}:asset:1,500.00\nequity,retained earnings,400.00\nequity,net income,100.00\n`,
    );
    const path = `reports/balance-sheet?ledger=${code}&to=2025-01-01&fiscal_year_start=06-01&time_zone=`;
    expect(await (await http(`${path}America/New_York`)).json()).toMatchObject({
      earnings: { year_start: day('2024-06-01') + 4 * HOUR, retained: '500.00', current_year: '0.00' },
    });
    expect(await (await http(`${path}Nowhere`)).json()).toMatchObject({ code: 'filter_invalid' });
    const ofAssets = await client.accounting.balanceSheet(code, { prefix: `${code}:asset:` });
    expect(ofAssets.earnings).toMatchObject({ retained: '0.00', currentYear: '0.00' });
  });

  test('a new chart changes no closed period, even one that was closed without a chart', async () => {
    await earn('100', '2024-01-15');
    const read = async (to: string) => [
      await print(`report balance-sheet --to=${to} --output=json`),
      await print(`export --format=beancount --to=${to}`),
    ];
    await print('period close --before=2024-02-01 --accept=uncovered_accounts');
    const january = await read('2024-02-01');
    await setChart();
    await print('period close --before=2024-03-01');
    const february = await read('2024-03-01');
    await setChart('liability');
    expect([await read('2024-02-01'), await read('2024-03-01')]).toEqual([january, february]);
  });

  const book = async (id: string, date: string, ...legs: [string, string, string][]): Promise<void> => {
    const transfers = legs.map(([from, to, amount]) => leg(from, to, amount, day(date)));
    expect(await client.transaction({ id: `${code}-${id}`, transfers })).toMatchObject({ result: 'ok' });
  };

  test.each<[string, string, [string, string, string][]]>([
    [
      'a profit',
      '2024-12-31',
      [
        ['income:1', 'expense:1', '400'],
        ['income:1', 'equity:1', '600'],
      ],
    ],
    [
      'a loss',
      '2024-12-31',
      [
        ['expense:1', 'asset:1', '700'],
        ['income:1', 'expense:1', '1000'],
        ['equity:1', 'expense:1', '100'],
      ],
    ],
    [
      'new sales on its day',
      '2025-01-01',
      [
        ['income:1', 'equity:1', '1000'],
        ['asset:1', 'income:2', '30'],
      ],
    ],
  ])('a closing entry with %s stops the close and the reports until it is reversed', async (_, date, legs) => {
    await setChart();
    // The year before has no closing entry, and an owner's private cost is none either.
    await earn('77', '2023-05-10');
    await earn('1000', '2024-05-10');
    await book('wages', '2024-06-01', ['expense:1', 'asset:1', '450']);
    await book('private', '2024-07-01', ['equity:2', 'expense:1', '50']);
    await book('closing', date, ...legs);
    const refusal = {
      reason: 'BOOKS_INCOMPLETE',
      message: expect.stringContaining(`closing_entries (1: ${code}-closing)`),
    };
    await expect(client.accounting.closePeriod(code, '2025-02-01')).rejects.toMatchObject(refusal);
    await expect(client.accounting.balanceSheet(code)).rejects.toMatchObject(refusal);
    expect(await client.accounting.previewClose(code, '2025-02-01')).toMatchObject({ closingEntries: 1 });
    await client.accounting.incomeStatement(code, { accept: ['closing_entries'] });
    await client.accounting.incomeStatement(code, { to: '2024-12-01' });
    await book('undone', date, ...legs.map(([from, to, amount]): [string, string, string] => [to, from, amount]));
    expect(await client.accounting.incomeStatement(code, { from: '2024-01-01' })).toMatchObject({
      netIncome: '600.00',
    });
    expect(await client.accounting.previewClose(code, '2025-02-01')).not.toHaveProperty('closingEntries');
  });

  test('a closing entry may precede the sales of its day or leave a rest, and a correction is none', async () => {
    await setChart();
    await earn('1000', '2024-05-10');
    await book('correction', '2024-06-10', ['income:1', 'equity:1', '100']);
    await earn('300', '2024-11-30', { effectiveTime: day('2024-11-30') + 15 * HOUR });
    await book('early', '2024-11-30', ['income:1', 'equity:1', '1200']);
    await earn('500', '2024-12-10');
    await book('rest', '2024-12-31', ['income:1', 'equity:1', '200']);
    await book('loss', '2025-03-31', ['income:1', 'expense:1', '100'], ['equity:1', 'expense:1', '50']);
    const ids = ['early', 'rest', 'loss'].map((id) => `${code}-${id}`).join(', ');
    await expect(client.accounting.closePeriod(code, '2025-04-01')).rejects.toThrow(`(3: ${ids})`);
  });

  test('an import stops at a closing entry, unless it is skipped or accepted', async () => {
    await setChart();
    await earn('400', '2024-02-10');
    const entry = (id: string, from: string, to: string, amount: string, date: string): string =>
      `${code}-${id},${code}:${from},${amount},,${date}\n${code}-${id},${code}:${to},,${amount},${date}\n`;
    const file = join(cluster.folder, `${code}.csv`);
    const entries =
      entry('1', 'asset:1', 'income:1', '600', '2024-05-10') + entry('2', 'income:1', 'equity:1', '990', '2024-12-31');
    writeFileSync(file, `txn,account,debit,credit,date\n${entries}`);
    const command = `import ${file} --time-zone=UTC --trial-balance=none`;
    expect(await run(`${command} --ledger=${code}`)).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining(`closing entry ${code}-2 `),
    });
    await print(`${command} --skip=txn=${code}-2`);
    expect(await client.accounting.incomeStatement(code)).toMatchObject({ netIncome: '1000.00' });
    await print(`${command} --accept=closing_entries`);
    await print('period close --before=2025-01-01 --accept=closing_entries');
    expect(await client.accounting.incomeStatement(code, { to: '2025-01-01' })).toMatchObject({ netIncome: '10.00' });
  });

  test('a dry run predicts the seal and the refusals, and reports name the accounts outside the chart', async () => {
    await setChart();
    await earn('100', '2024-01-15');
    await earn('5', '2024-01-16', { creditAccount: 'tips' });
    expect((await run(`report income --ledger=${code} --accept=uncovered_accounts`)).stderr).toContain(
      '(1 in all): tips',
    );
    for (const report of [
      'income?',
      'balance-sheet?',
      'trial-balance?fiscal_year_start=01-01&',
      'trial-balance?fiscal_year_start=01-01&format=csv&',
    ])
      for (const scope of [`ledger=${code}`, `base=${code}&ledgers=${code}`]) {
        const refusal = await http(`reports/${report}${scope}`);
        expect([refusal.status, await refusal.json()]).toMatchObject([422, { code: 'books_incomplete' }]);
        expect(await (await http(`reports/${report}${scope}&accept=uncovered_accounts`)).text()).toContain('100.00');
      }
    await expect(client.accounting.incomeStatement(code)).rejects.toThrow('uncovered_accounts (1: tips)');
    for (const part of [{ prefix: `${code}:` }, { to: '2024-01-16' }])
      expect(await client.accounting.incomeStatement(code, part)).toMatchObject({ netIncome: '100.00' });
    expect((await client.accounting.trialBalance(code)).rows).toHaveLength(3);
    expect((await http(`reports/income?ledger=${code}&accept=`)).status).toBe(400);
    const preview = await client.accounting.previewClose(code, day('2024-02-01'));
    expect(await print('period close --before=2024-02-01 --dry-run')).toMatch(/outside the chart +1/);
    const dryRun = async (before: string) => (await http(`ledgers/${code}/close`, { before, dry_run: true })).json();
    expect(await dryRun('2024-02-01')).toMatchObject({ already_closed: false, totals: preview.totals });
    const refused = await http(`ledgers/${code}/close`, { before: '2024-02-01', accept: ['unswept_grants'] });
    expect([refused.status, await refused.json()]).toMatchObject([422, { code: 'books_incomplete' }]);
    expect((await run(`period close --ledger=${code} --before=2024-02-01`)).stderr).toContain('uncovered_accounts (1)');
    expect(await client.accounting.closedPeriods(code)).toEqual([]);
    // The account outside the chart has no posting before this day.
    await client.accounting.closePeriod(code, day('2024-01-16'));
    const { totals, seal } = await client.accounting.closePeriod(code, day('2024-02-01'), {
      accept: ['uncovered_accounts'],
    });
    await client.accounting.closePeriod(code, day('2024-02-01'));
    expect(preview).toEqual({ alreadyClosed: false, accounts: seal!.accounts, uncoveredAccounts: 1, totals });
    await client.accounting.trialBalance(code);
    expect(await dryRun('2024-02-01')).toMatchObject({ already_closed: true });
    expect(await dryRun('2024-01-01')).toMatchObject({ code: 'period_closed' });
    expect(await dryRun('2200-01-01')).toMatchObject({ code: 'close_time_in_future' });
  });

  test('on a terminal, a close needs the answer "yes" or --yes', async () => {
    const close = async (flags: string, stdin: string) =>
      (await run(`period close --ledger=${code} ${flags}`, { stdin, isTerminal: true })).exitCode;
    for (const answer of ['no\n', '\n', '']) expect(await close('--before=2024-01-01', answer)).toBe(1);
    expect([await close('--before=2024-02-01', 'yes\n'), await close('--before=2024-03-01 --yes', '')]).toEqual([0, 0]);
    expect(await client.accounting.closedPeriods(code)).toHaveLength(2);
  });

  testUnless(
    missingProgram('hledger') ?? missingProgram('bean-check'),
    'journals carry the text and the labels of each transfer',
    async () => {
      const time = day('2024-01-15');
      await client.transaction({
        id: 'rent',
        transfers: [
          { ...leg('a', 'b', '1', time), metadata: Buffer.from('Rent, "May";\n paid'), labels: { order: '7' } },
          { ...leg('c', 'd', '2', time), metadata: Buffer.from([0, 255]), labels: { order: '7', date: 'fee' } },
        ],
      });
      const journal = await print('export --format=hledger');
      expect(await hledger(journal, 'notes tag:label-order=7')).toBe('Rent, "May"%3B paid\n');
      expect(amountsOf(await hledger(journal, 'balance tag:label-date=fee -O csv'))).toEqual({
        [`${code}:c`]: '2.00',
        [`${code}:d`]: '-2.00',
      });
      const [path, text] = [join(cluster.folder, 'books.beancount'), await print('export --format=beancount')];
      expect(text).toContain('* "rent | Rent, \\"May\\"; paid"');
      writeFileSync(path, text);
      await runProgram('bean-check', ['--no-cache', path]);
    },
  );

  test('CSV with --details has descriptions and labels, and can still be imported', async () => {
    await earn('9', '2024-01-15', { metadata: Buffer.from('=Plumber'), labels: { job: '7' } });
    const { stdout } = await run(`statement ${code}:asset:1 --output=csv --details`);
    expect(stdout).toContain(`,'=Plumber,"{""job"":""7""}"\r\n`);
    expect(
      stdout
        .trim()
        .split('\n')
        .map((line) => line.split(',').length),
    ).toEqual([14, 14, 14, 14]);
    expect(await (await http(`accounts/${code}:asset:1/statement?format=csv&details=true`)).text()).toBe(stdout);
    const transfers = await print('transfers --output=csv --details');
    expect(transfers).toMatch(/,description,spending_used,whole_transaction\n.*,'=Plumber,,\n$/);
    const path = join(cluster.folder, 'transfers.csv');
    writeFileSync(path, transfers);
    expect(await run(`import ${path}`)).toMatchObject({ exitCode: 0 });
    expect((await client.balance(`${code}:income:1`)).posted).toBe('9.00');
    await client.openAccounts([{ name: 'till', ledger: code, metadata: Buffer.from('Front desk') }]);
    expect(await print('account list --prefix=till --output=csv --details')).toMatch(
      /,description,locked\n.*,Front desk,\n$/,
    );
  });

  test('a dry run shows no totals to a caller who may close but not read', async () => {
    const root = await client.createAccessKey('root');
    const admin = await LedgerClient.connect({
      addresses: cluster.addresses,
      accessToken: root,
      timeoutMs: 120_000,
      refusals: 'return',
    });
    const key = await admin.createAccessKey('clerk');
    await admin.setAccessPolicy('p, root, *, admin\np, clerk, *, open\n');
    await admin.close();
    const dryRun = () => http(`ledgers/${code}/close`, { before: '2024-02-01', dry_run: true }, key);
    await cluster.node(nodes - 1).until('the key', 120_000, async () => (await dryRun()).status !== 401);
    expect((await dryRun()).status).toBe(403);
  });
});
