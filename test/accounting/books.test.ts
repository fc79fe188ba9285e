/**
 * Charts, totals, reports, journals, closes and reconciliation on real nodes. The tests of one cluster build on each
 * other.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { LedgerClient } from '../../src/client';
import { ledger } from '../cli/ledger/run-command';
import { ClusterProcess, STEADY } from '../support/cluster-process';
import { fetchHistory } from '../support/fetch-history';
import { missingProgram, testUnless } from '../support/optional-tests';
import { start, type TestPostgres } from '../support/postgres';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { ACCOUNTS, CHART, day, decimal, RandomBooks } from './random-books';

const seed = testSeed('BOOKS_SEED');
process.stderr.write(`to repeat: BOOKS_SEED=${seed} ./scripts/test test/accounting/books.test.ts\n`);
const [JANUARY, FEBRUARY, MARCH, APRIL] = [day('2024-01-01'), day('2024-02-01'), day('2024-03-01'), day('2024-04-01')];
const PROGRAM = join(__dirname, '..', '..', 'dist', 'cli', 'ledger-node.js');

describe.each([
  { partitions: 1, nodes: 1 },
  { partitions: 4, nodes: 2 },
])('with $partitions partitions', ({ partitions, nodes }) => {
  let postgres: TestPostgres | undefined;
  let cluster: ClusterProcess;
  let client: LedgerClient;
  let books: RandomBooks;

  const run = (...args: string[]) => ledger(['--addr', cluster.addresses.join(','), '--timeout', '120s', ...args]);
  const file = (name: string, text: string): string => {
    writeFileSync(join(cluster.folder, name), text);
    return join(cluster.folder, name);
  };
  /** The last node is a follower, if there is one. */
  const http = async (path: string, body?: object, key?: string) => {
    const response = await fetchHistory(`http://${cluster.node(nodes - 1).addresses.http}/api/v1/${path}`, {
      ...(body && { method: 'POST', body: JSON.stringify(body) }),
      headers: key ? { authorization: `Bearer ${key}` } : {},
    });
    return { status: response.status, ...((await response.json()) as any) };
  };

  const upload = async (path: string, body: string | Buffer) => {
    const url = `http://${cluster.node(nodes - 1).addresses.http}/api/v1/accounts/${path}`;
    const response = await fetchHistory(url, { method: 'POST', body: new Uint8Array(Buffer.from(body)) });
    return { status: response.status, ...((await response.json()) as any) };
  };

  beforeAll(async () => {
    postgres = partitions > 1 ? await start() : undefined;
    const flags = [...STEADY, '--partitions', String(partitions)];
    cluster = await ClusterProcess.start({ nodes, flags, database: postgres?.url ?? 'embedded' });
    client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000 });
    await client.createLedgers([{ code: 'EUR', scale: 2 }]);
    await client.accounting.setChart('EUR', CHART);
    books = new RandomBooks(client, new SeededRandom(seed));
    for (let round = 0; round < 10; round++) {
      const results = await Promise.all(Array.from({ length: 20 }, () => books.pay(JANUARY, APRIL)));
      expect(new Set(results)).toEqual(new Set(['ok']));
    }
    await client.accounting.trialBalance('EUR');
  });
  afterAll(async () => {
    await client?.close();
    await cluster?.close();
    await postgres?.stop();
  });

  test('every partition applies the chart, and the projection has its limits', async () => {
    for (let i = 0; i < 6; i++) {
      const pay = async (creditAccount: string, amount: string) =>
        (
          await client.transfer({
            debitAccount: 'bank:eur',
            creditAccount,
            amount,
            ledger: 'EUR',
            effectiveTime: MARCH,
          })
        ).result;
      expect([await pay(`gifts:${i}`, '1'), await pay(`gift:${i}`, '50.01'), await pay(`gift:${i}`, '50')]).toEqual([
        'account_not_in_chart',
        'exceeds_max_balance',
        'ok',
      ]);
      books.record('bank:eur', `gift:${i}`, 5000, MARCH);
    }
    const { rows } = await client.sql(`select distinct max_balance from ledger.accounts where name like 'gift:%'`);
    expect(rows).toEqual([['50.00']]);
  });

  test('the command sets a chart from YAML, and names what is wrong with one', async () => {
    const shown = await run('chart', 'show', '--ledger', 'EUR');
    expect(
      await run(
        'chart',
        'set',
        file('chart.yaml', `\ufeff${shown.stdout.replace('\n', '\r').replaceAll('\n', '\r\n')}`),
      ),
    ).toMatchObject({ exitCode: 0 });
    expect((await run('chart', 'show', '--ledger', 'EUR')).stdout).toBe(shown.stdout);
    for (const [entries, message] of [
      ['{pattern: a, type: assets}', 'accounts[0].type'],
      ['{pattern: a, type: asset, min: 0}', '"min"'],
      ['{pattern:\u00a0"a", type: asset', 'no-break spaces'],
      ['{pattern: a*, type: asset}', 'accounts[0].pattern'],
      ['{pattern: a, type: asset, max_balance: 0.001}', 'accounts[0].max_balance'],
      ['{pattern: "a:*", type: asset}, {pattern: "a:b", type: income}', 'would never apply'],
    ]) {
      const { exitCode, stderr } = await run('chart', 'set', file('bad.yaml', `{ledger: EUR, accounts: [${entries}]}`));
      expect([exitCode > 0, stderr]).toEqual([true, expect.stringContaining(message!)]);
    }
  });

  test('totals and the trial balance equal those of the model', async () => {
    for (const depth of [1, 2, 3]) {
      const report = await http(`reports/trial-balance?ledger=EUR&from=2024-02-01&to=2024-03-01&depth=${depth}`);
      expect(report).toMatchObject({
        rows: books.trialBalance(FEBRUARY, MARCH, depth),
        total: { opening: '0.00', closing: '0.00' },
      });
    }
    expect((await client.accounting.trialBalance('EUR')).rows).toMatchObject(books.trialBalance(0, Infinity));
    expect((await client.accounting.trialBalance('EUR', { to: APRIL, by: 'posting' })).rows).toEqual([]);
    const payable = /^sellers:[^:]+:payable$/;
    expect(await http('totals?ledger=EUR&pattern=sellers:*:payable')).toMatchObject({
      posted: decimal(books.sum(payable, 0, Infinity)),
      accounts: 8,
    });
    const past = await client.accounting.totals('EUR', 'sellers:*:payable', { at: { time: MARCH, by: 'effective' } });
    expect(past.posted).toBe(decimal(books.sum(payable, 0, MARCH + 1)));
    expect(await client.accounting.totals('EUR', 'sellers:a_b:*')).toMatchObject({ accounts: 2 });
    expect(await client.accounting.totals('EUR', 'sellers:*', { at: { time: MARCH } })).toMatchObject({
      accounts: 0,
      posted: '0.00',
    });
    expect(await http('totals?ledger=EUR&pattern=sell*')).toMatchObject({ status: 400, code: 'pattern_invalid' });
    expect(await http('totals?ledger=CHF&pattern=a')).toMatchObject({ status: 404, code: 'ledger_not_found' });
  });

  test('the balance sheet balances, and the income statement covers its range', async () => {
    const sheet = await client.accounting.balanceSheet('EUR', { to: MARCH, depth: 1 });
    const cents = (type: string): number =>
      Math.round(100 * Number(sheet.types.find((row) => row.type === type)?.amount ?? 0));
    expect(decimal(cents('asset'))).toBe(decimal(-books.sum(/^bank/, 0, MARCH)));
    expect(decimal(cents('asset') - cents('liability') - cents('equity'))).toBe(sheet.netIncome);
    const csv = await run(
      'report',
      'income',
      '--ledger=EUR',
      '--from=2024-02-01',
      '--to=2024-04-01',
      '--depth=1',
      '--output=csv',
    );
    const [income, costs] = [books.sum(/:fees$/, FEBRUARY, APRIL), -books.sum(/^costs$/, FEBRUARY, APRIL)].map(decimal);
    expect(csv.stdout).toBe(`type,account,amount\nincome,sellers,${income}\nexpense,costs,${costs}\n`);
  });

  testUnless(
    missingProgram('hledger'),
    "hledger accepts the journal, and its balances are the trial balance's",
    async () => {
      for (const range of [[], ['--from=2024-02-01'], ['--from=2024-02-01', '--fiscal-year-start=02-01']]) {
        const exported = await run('export', '--format=hledger', '--ledger=EUR', ...range);
        expect(exported).toMatchObject({ exitCode: 0, stderr: '' });
        const hledger = (...args: string[]) =>
          execFileSync('hledger', ['-f', file('books.journal', exported.stdout), ...args], {
            encoding: 'utf8',
            env: { ...process.env, LANG: 'C.UTF-8', LC_ALL: 'C.UTF-8' },
          });
        hledger('check', '--strict');
        const lines = hledger('balance', '--flat', '--no-total', '--format', '%(total)|%(account)').trim().split('\n');
        const [earnings, start] = [/:fees$|^costs$/, range.length > 1 ? FEBRUARY : 0];
        const expected = books
          .trialBalance(start, Infinity)
          .map(
            ({ name, opening, closing }) =>
              [name, Number(closing) - (earnings.test(name) ? Number(opening) : 0)] as const,
          )
          .concat([['retained earnings', books.sum(earnings, 0, start) / 100]])
          .filter(([, balance]) => balance !== 0)
          .map(([name, balance]) => `${decimal(Math.round(-100 * balance))} EUR|${name}`);
        expect(lines.map((line) => decodeURIComponent(line.trim())).sort()).toEqual(expected.sort());
      }
    },
  );

  testUnless(missingProgram('bean-check'), 'Beancount accepts the journal, and checks its assertions', async () => {
    const { stdout } = await run('export', '--format=beancount', '--ledger=EUR');
    const check = (text: string) =>
      spawnSync('bean-check', ['--no-cache', file('books.beancount', text)], { encoding: 'utf8' });
    expect(check(stdout)).toMatchObject({ status: 0, stdout: '', stderr: '' });
    expect(check(stdout.replace(/(balance Assets:Bank:Eur {2}-?)/, '$11')).status).toBe(1);
  });

  test('HTTP and the client export the same journal, and refuse an unknown format before any text', async () => {
    const url = `http://${cluster.node(nodes - 1).addresses.http}/api/v1/ledgers/EUR/journal?to=2024-03-01&format=`;
    let text = '';
    for await (const part of client.accounting.journal('EUR', 'hledger', { to: MARCH })) text += part;
    expect(text).toMatch(/^decimal-mark[^]*\n2024-02-\d\d closing balances\n( .* = .*\n)+$/);
    expect(await (await fetchHistory(`${url}hledger`)).text()).toBe(text);
    expect(await http('ledgers/EUR/journal?format=qif')).toMatchObject({ status: 400, code: 'filter_invalid' });
    await expect(client.accounting.journal('CHF', 'hledger').next()).rejects.toMatchObject({
      reason: 'LEDGER_NOT_FOUND',
    });
  });

  test('a period that is closed under load never changes, and its balances can be proven', async () => {
    let isClosed = false;
    const writers = Array.from({ length: 8 }, async () => {
      for (let i = 0; i < 5000 && !isClosed; i++) await books.pay(JANUARY, APRIL);
    });
    const closed = await http('ledgers/EUR/close', { before: '2024-03-01T00:00:00Z' }).finally(() => (isClosed = true));
    const report = await client.accounting.trialBalance('EUR', { to: MARCH });
    await Promise.all(writers);
    expect(closed).toMatchObject({ status: 201, before: MARCH, seal: { accounts: report.rows.length } });
    for (let i = 0; i < 12; i++) expect(await books.pay(JANUARY, MARCH)).toBe('period_closed');
    await client.accounting.setChart('EUR', { accounts: [{ pattern: 'bank:*', type: 'equity' }] });
    expect(await client.accounting.trialBalance('EUR', { to: MARCH })).toEqual(report);
    expect(report).toMatchObject({ closed: true, rows: books.trialBalance(0, MARCH) });
    expect((await client.accounting.closePeriod('EUR', MARCH)).seal!.root.toString('hex')).toBe(closed.seal.root);
    expect(await http('ledgers/EUR/close', { before: '2024-02-01' })).toMatchObject({
      status: 422,
      code: 'period_closed',
    });
    expect(await http('ledgers/EUR/close', { before: '2200-01-01' })).toMatchObject({
      status: 422,
      code: 'close_time_in_future',
    });
    const keys = file('keys.json', (await run('keys')).stdout);
    for (const { name, closing } of report.rows.slice(-3)) {
      const proof = (await run('proof', 'balance', name, '--close', '2024-03-01')).stdout;
      expect(ACCOUNTS.filter((other) => !name.startsWith(other) && proof.includes(other))).toEqual([]);
      const verified = await run('--output=json', 'verify-proof', file('proof.json', proof), '--keys', keys);
      expect(verified.json()).toMatchObject([{ valid: true, account: name, balance: closing, before: MARCH }]);
    }
    expect(await http('accounts/gift:1/balance/proof')).toMatchObject({ status: 404, code: 'balance_not_sealed' });
  });

  test.each(['debit', 'credit'])('reconciles a statement whose money comes in as a %s, once', async (side) => {
    const bank = `checking:${side}`;
    await client.openAccounts([bank, `suspense:${side}`].map((name) => ({ name, ledger: 'EUR', minBalance: null })));
    const moves = {
      'order-7': [40, 9],
      twin1: [5, 11],
      twin2: [5, 12],
      plain: [-12, 10],
      cheque: [-3, 12],
      late: [8, 15],
    } as const;
    for (const [id, [amount, date]] of Object.entries(moves)) {
      const [debitAccount, creditAccount] = amount > 0 === (side === 'debit') ? [bank, 'costs'] : ['costs', bank];
      const labels: Record<string, string> = id === 'order-7' ? { order: 'A-77' } : {};
      const effectiveTime = day(`2024-04-${String(date).padStart(2, '0')}`);
      await client.transfer({
        id: `${id}-${side}`,
        debitAccount,
        creditAccount,
        amount: String(Math.abs(amount)),
        effectiveTime,
        labels,
      });
    }
    const rows = [
      '2024-04-01,Order a77,40.00,40.00',
      '2024-04-10,Rent,-12.00,28.00',
      '2024-04-11,Twin,5.00,33.00',
      '2024-04-13,Fee,-0.50,32.50',
      '2024-04-13,Late,8.00,40.50',
    ];
    const statement = file('statement.csv', ['Date,Description,Amount,Balance', ...rows, ''].join('\n'));
    const reconcile = async (...flags: string[]) => {
      const result = await run('--output=json', 'reconcile', statement, '--account', bank, ...flags);
      expect(result).toMatchObject({ exitCode: 0 });
      return result.json()[0] as any;
    };
    expect(await reconcile()).toMatchObject({
      moneyIn: side,
      matched: [
        { line: 2, by: 'reference' },
        { line: 3, by: 'amount' },
        { line: 6, transfer: `late-${side}` },
      ],
      onlyAtBank: [
        { line: 4, doubt: 'several_candidates' },
        { line: 5, doubt: null },
      ],
      onlyInLedger: ['twin1', 'twin2', 'cheque'].map(() => ({ date: expect.stringMatching(/^2024-04-1[12]$/) })),
      balances: {
        bank: '40.50',
        ledger: '35.00',
        difference: '5.50',
        onlyAtBank: '4.50',
        onlyInLedger: '7.00',
        datedLater: '8.00',
        unexplained: '0.00',
      },
    });
    const apply = () => reconcile('--apply', '--book', `suspense:${side}`);
    expect(await apply()).toMatchObject({ applied: { labelled: 3, booked: 1 }, onlyAtBank: [{ line: 4 }] });
    expect(await apply()).toMatchObject({
      applied: { labelled: 0, booked: 0 },
      balances: { ledger: '34.50', unexplained: '0.00' },
    });
  });

  test('an upload over HTTP is booked once, even after a run whose bookings were refused', async () => {
    await client.openAccounts([
      { name: 'till', ledger: 'EUR', minBalance: null },
      { name: 'float', ledger: 'EUR' },
    ]);
    const rows = Array.from({ length: 1010 }, (_, i) => `02.05.2024;Sale ${i};${i % 2 ? '1,00' : '１，００'}`);
    const statement = gzipSync(['Tag;Text;Betrag', ...rows].join('\n'));
    const options = JSON.stringify({
      dates: 'dmy',
      map: { effective_time: 'Tag', metadata_text: 'Text', amount: 'Betrag' },
    });
    const path = `till/reconcile?apply=true&book=float&money_in=credit&options=${encodeURIComponent(options)}`;
    await client.transfer({ debitAccount: 'costs', creditAccount: 'float', amount: '1008' });
    const first = await upload(path, statement);
    expect(first).toMatchObject({
      status: 200,
      applied: { labelled: 0, booked: 1008 },
      refused: [{ result: 'insufficient_funds' }, { result: 'insufficient_funds' }],
      only_at_bank: [{ date: '2024-05-02', amount: '1.00' }, {}],
      only_in_ledger: [],
    });
    expect(first.matched).toHaveLength(1008);
    await client.transfer({ debitAccount: 'costs', creditAccount: 'float', amount: '10' });
    expect(await upload(path, statement)).toMatchObject({
      applied: { booked: 2 },
      refused: [],
      balances: { ledger: '1010.00' },
    });
  });

  test('a line is not booked if an earlier run matched it to a transfer of a distant date', async () => {
    await client.openAccounts([{ name: 'safe', ledger: 'EUR', minBalance: null }]);
    const effectiveTime = Date.UTC(2024, 3, 15) * 1000;
    await client.transfer({ debitAccount: 'costs', creditAccount: 'safe', amount: '100', effectiveTime });
    const statement = Buffer.from('Date,Description,Amount\n2024-08-01,Late payment,100.00\n');
    expect(await upload('safe/reconcile?apply=true&days=120', statement)).toMatchObject({ applied: { labelled: 1 } });
    expect(await upload('safe/reconcile?apply=true&book=costs&money_in=credit', statement)).toMatchObject({
      applied: { booked: 0 },
      matched: [{ line: 2, by: 'earlier' }],
    });
    expect((await client.balance('safe')).posted).toBe('100.00');
  });

  test('a batch and instalments stay matched, and a line for an open hold is not booked', async () => {
    await client.openAccounts([{ name: 'giro', ledger: 'EUR', minBalance: null }]);
    const common = { debitAccount: 'costs', creditAccount: 'giro', effectiveTime: day('2024-05-02') };
    for (const [id, amount] of Object.entries({ 'INV/1': '10', 'INV/2': '20', 'INV/3': '90' }))
      await client.transfer({ ...common, id, amount });
    await client.transfer({ ...common, id: 'held-1', amount: '7', kind: 'pending' });
    const rows = ['INV/1 INV/2,30', 'Payout,7', 'INV/3,40', 'INV/3,50'].map((row) => `2024-05-20,${row}`);
    const apply = (count: number) =>
      client.accounting.reconcile('giro', ['Date,Description,Amount', ...rows.slice(0, count)].join('\n'), {
        apply: true,
        book: 'costs',
      });
    expect(await apply(4)).toMatchObject({
      applied: { labelled: 3, booked: 0 },
      onlyAtBank: [{ doubt: 'possible_match', candidates: ['held-1'] }],
    });
    expect(await apply(3)).toMatchObject({
      applied: { labelled: 0, booked: 0 },
      matched: ['10.00', '20.00', '40.00'].map((amount) => ({ amount, by: 'earlier' })),
    });
  });

  test('the refund of a reconciled payment is matched to its own line, although it inherits the label', async () => {
    await client.openAccounts([{ name: 'drawer', ledger: 'EUR', minBalance: null }]);
    const may = (day: number) => Date.UTC(2024, 4, day) * 1000;
    const { id } = await client.transfer({
      debitAccount: 'costs',
      creditAccount: 'drawer',
      amount: '40',
      effectiveTime: may(2),
    });
    const path = 'drawer/reconcile?apply=true&book=costs&money_in=credit';
    const paid = 'Date,Description,Amount\n2024-05-02,Payment,40.00\n';
    expect(await upload(path, paid)).toMatchObject({ applied: { labelled: 1, booked: 0 } });
    expect((await client.reverse(id, { effectiveTime: may(9) })).result).toBe('ok');
    const refunded = `${paid}2024-05-09,Refund,-40.00\n`;
    expect(await upload(path, refunded)).toMatchObject({ applied: { labelled: 1, booked: 0 } });
    expect(await upload(path, refunded)).toMatchObject({ matched: [{ by: 'earlier' }, { by: 'earlier' }] });
    expect((await client.balance('drawer')).posted).toBe('0.00');
  });

  if (partitions === 1) {
    test('a caller runs two jobs at once, and a job that is abandoned frees its place', async () => {
      const abandoned = new AbortController();
      const slow = `Date,Amount\n${'2024-05-01,1\n'.repeat(190_000)}`;
      const url = `http://${cluster.node(0).addresses.http}/api/v1/accounts/till/reconcile`;
      const uploads = [1, 2, 3].map(() => fetch(url, { method: 'POST', body: slow, signal: abandoned.signal }));
      expect(await (await Promise.race(uploads)).json()).toMatchObject({ code: 'accounting_busy' });
      abandoned.abort();
      await Promise.allSettled(uploads);
      const small = 'Date,Amount\n2024-05-02,1\n';
      await cluster
        .node(0)
        .until('a free place', 120_000, async () => (await upload('till/reconcile', small)).status === 200);
    });

    test.each([
      ['no bytes', '', () => '', 400, 'statement_unreadable'],
      ['only a header', '', () => 'Date,Amount\n', 400, 'statement_unreadable'],
      ['broken gzip', '', () => gzipSync('Date,Amount\n').subarray(0, 15), 400, 'statement_unreadable'],
      ['broken zip', '', () => 'PK\x03\x04', 400, 'statement_unreadable'],
      ['a path as its profile', `?profile=${__filename}`, () => 'Date,Amount\n', 400, 'statement_unreadable'],
      ['a wrong sum', '', () => 'Date,Amount,Balance\n2024-05-01,1,1\n2024-05-02,1,5\n', 400, 'file_has_mistakes'],
      ['too many rows', '', () => `Date,Amount\n${'2024-05-01,1\n'.repeat(202_000)}`, 400, 'statement_too_large'],
      [
        'too much when unpacked',
        '',
        () => Buffer.concat(Array(129).fill(gzipSync(Buffer.alloc(2 ** 20)))),
        400,
        'statement_too_large',
      ],
      ['too many bytes', '', () => Buffer.alloc(15 * 2 ** 20 + 1), 413, 'body_too_large'],
      ['book without apply', '?book=costs', () => 'Date,Amount\n', 400, 'filter_invalid'],
    ])('an upload with %s is refused', async (_, query, body, status, code) => {
      const refusal = await upload(`till/reconcile${query}`, body());
      expect(refusal).toMatchObject({ status, code, message: expect.not.stringContaining('ledger-job-') });
    });
  }

  test('a tenant gets sums and proofs of its own accounts only, and cannot change the books', async () => {
    const root = await client.createAccessKey('root');
    const admin = await LedgerClient.connect({ addresses: cluster.addresses, accessToken: root, timeoutMs: 120_000 });
    const key = await admin.createAccessKey('one');
    await admin.setAccessPolicy(
      'p, root, *, admin\np, one, account/EUR/sellers:1:*, read\np, one, account/EUR/sellers:1:*, open\n',
    );
    await admin.close();
    const statusOf = async (path: string, body?: object) => (await http(path, body, key)).status;
    await cluster
      .node(nodes - 1)
      .until('the policy', 120_000, async () => (await statusOf('ledgers/EUR/chart')) === 403);
    const own = [
      'totals?ledger=EUR&pattern=sellers:1:*',
      'reports/income?ledger=EUR&prefix=sellers:1:',
      'accounts/sellers:1:fees/balance/proof',
    ];
    for (const path of own) expect([path, await statusOf(path)]).toEqual([path, 200]);
    const foreign = [
      'totals?ledger=EUR&pattern=sellers:*:fees',
      'totals?ledger=EUR&pattern=costs',
      'reports/income?ledger=EUR&prefix=sellers:1',
      'reports/trial-balance?ledger=EUR',
      'ledgers/EUR/periods',
      'ledgers/EUR/journal?format=hledger',
      'accounts/costs/balance/proof',
    ];
    for (const path of foreign) expect([path, await statusOf(path)]).toEqual([path, 403]);
    expect([
      await statusOf('ledgers/EUR/close', { before: '2024-04-01' }),
      await statusOf('ledgers/EUR/chart', { accounts: [] }),
    ]).toEqual([403, 403]);
    expect((await http('ledgers', undefined, key)).ledgers).toMatchObject([{ code: 'EUR', closed_before: MARCH }]);
  });

  test('verify recomputes the seal from the log', async () => {
    await cluster.stop(0);
    const verified = spawnSync(process.execPath, [PROGRAM, 'verify', '--data-dir', cluster.node(0).dataDir], {
      encoding: 'utf8',
    });
    expect([verified.status, verified.stdout + verified.stderr]).toEqual([0, expect.not.stringContaining('seal')]);
  });
});
