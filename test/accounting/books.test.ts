/** Charts, totals, reports, journals, closes and reconciliation on real nodes. The tests of one cluster build on each other. */
import { setTimeout as pause } from 'node:timers/promises';
import { LedgerClient } from '../../src/client';
import { runOffline } from '../offline/run-offline';
import { fetchHistory } from '../support/fetch-history';
import { missingProgram, testUnless } from '../support/optional-tests';
import { runProgram } from '../support/run-program';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';
import { SITES } from './books-layouts';
import { ACCOUNTS, CHART, day, decimal, RandomBooks } from './random-books';
// Its tests run first, because those of this file end by requiring keys and stopping the node.
import './reconciliation-suite';

const seed = testSeed('BOOKS_SEED');
process.stderr.write(`to repeat: BOOKS_SEED=${seed} ./scripts/test test/accounting/books.test.ts\n`);
const [JANUARY, FEBRUARY, MARCH, APRIL] = [day('2024-01-01'), day('2024-02-01'), day('2024-03-01'), day('2024-04-01')];

describe.each(SITES)('with $partitions partitions', (site) => {
  const { run, file, http } = site;
  let client: LedgerClient<'return'>;
  let books: RandomBooks;

  beforeAll(async () => {
    client = site.client;
    await client.accounting.setChart('EUR', CHART);
    books = new RandomBooks(client, new SeededRandom(seed));
    for (let round = 0; round < 10; round++) {
      const results = await Promise.all(Array.from({ length: 20 }, () => books.pay(JANUARY, APRIL)));
      expect(new Set(results)).toEqual(new Set(['ok']));
    }
    await client.accounting.trialBalance('EUR');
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
    const past = await client.accounting.totals('EUR', 'sellers:*:payable', { at: { time: MARCH } });
    expect(past.posted).toBe(decimal(books.sum(payable, 0, MARCH + 1)));
    expect(await client.accounting.totals('EUR', 'sellers:a_b:*')).toMatchObject({ accounts: 2 });
    expect(await client.accounting.totals('EUR', 'sellers:*', { at: { time: MARCH, by: 'posting' } })).toMatchObject({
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

  // By day, year-end.test.ts gives these programs the journals of four partitions.
  if (site.partitions <= testSize(1, 4)) {
    testUnless(
      missingProgram('hledger'),
      "hledger accepts the journal, and its balances are the trial balance's",
      async () => {
        for (const range of [[], ['--from=2024-02-01'], ['--from=2024-02-01', '--fiscal-year-start=02-01']]) {
          const exported = await run('export', '--format=hledger', '--ledger=EUR', ...range);
          expect(exported).toMatchObject({ exitCode: 0, stderr: '' });
          const hledger = (...args: string[]) =>
            runProgram('hledger', ['-f', file('books.journal', exported.stdout), ...args], {
              env: { ...process.env, LANG: 'C.UTF-8', LC_ALL: 'C.UTF-8' },
            });
          await hledger('check', '--strict');
          const lines = (await hledger('balance', '--flat', '--no-total', '--format', '%(total)|%(account)'))
            .trim()
            .split('\n');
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
        runProgram('sh', ['-c', 'bean-check --no-cache "$0" 2>&1; echo "status $?"', file('books.beancount', text)]);
      expect(await check(stdout)).toBe('status 0\n');
      expect(await check(stdout.replace(/(balance Assets:Bank:Eur {2}-?)/, '$11'))).toMatch(/status 1\n$/);
    });
  }

  test('HTTP and the client export the same journal, and refuse an unknown format before any text', async () => {
    const url = `http://${site.node.addresses.http}/api/v1/ledgers/EUR/journal?to=2024-03-01&format=`;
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
      for (let i = 0, refusals = 0; i < 5000 && !isClosed; i++) {
        if ((await books.pay(JANUARY, APRIL)) === 'period_closed') refusals++;
        // The race with the close is over after some refusals, so by day the load is slower while the seal is built.
        if (refusals > testSize(10, Infinity)) await pause(100);
      }
    });
    const closed = await http('ledgers/EUR/close', {
      before: '2024-03-01T00:00:00Z',
      accept: ['uncovered_accounts'],
    }).finally(() => (isClosed = true));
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

  test('a tenant gets sums and proofs of its own accounts only, and cannot change the books', async () => {
    const root = await client.createAccessKey('root');
    const admin = await LedgerClient.connect({
      addresses: site.cluster.addresses,
      accessToken: root,
      timeoutMs: 120_000,
      refusals: 'return',
    });
    const key = await admin.createAccessKey('one');
    await admin.setAccessPolicy(
      'p, root, *, admin\np, one, account/EUR/sellers:1:*, read\np, one, account/EUR/sellers:1:*, open\n',
    );
    await admin.close();
    const statusOf = async (path: string, body?: object) => (await http(path, body, key)).status;
    await site.node.until('the policy', 120_000, async () => (await statusOf('ledgers/EUR/chart')) === 403);
    const own = [
      'totals?ledger=EUR&pattern=sellers:1:*',
      'reports/income?ledger=EUR&prefix=sellers:1:&accept=uncovered_accounts',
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
    await site.cluster.stop(0);
    const verified = await runOffline(['verify', '--data-dir', site.cluster.node(0).dataDir]);
    expect([verified.code, verified.stdout + verified.stderr]).toEqual([0, expect.not.stringContaining('seal')]);
  });
});
