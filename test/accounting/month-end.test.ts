/** A tenant's month end with four partitions, through a follower. */
import { watch } from 'node:fs';
import { Business } from '../books/reconciliation/simulated-business';
import { playThreeMonths } from '../books/reconciliation/three-months';
import { type CommandOptions, matching } from '../cli/ledger/run-command';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { book, cluster, csv, follower, http, LONG_BANK, posted, reconcile, root, run } from './month-end-tenant';
import { runJobsInProcess } from './jobs-in-process';

runJobsInProcess();

test('over three months, nothing is booked twice and every difference is listed', async () => {
  const seed = testSeed('BUSINESS_SEED');
  const random = new SeededRandom(seed);
  const business = new Business(random, 40);
  await book('a:bank:shop', ...business.bookings);
  await playThreeMonths(business, random, async (file, decisions) => {
    const query = new URLSearchParams({
      apply: String(!decisions),
      ...(decisions?.bookLines.length !== 0 && { book: 'a:other' }),
    });
    for (const { line, transfer } of decisions?.match ?? []) query.append('match', `${line}=${transfer}`);
    for (const line of decisions?.bookLines ?? []) query.append('book_lines', line);
    const result = await http('a', `accounts/a:bank:shop/reconcile?${query.toString()}`, file);
    expect(result.message).toBeUndefined();
    return result;
  }).catch((cause: unknown) => {
    throw new Error(`To repeat: BUSINESS_SEED=${seed} ./scripts/test test/accounting/month-end`, { cause });
  });
});

test('transfers and holds of another year are matched, doubted and carried forward', async () => {
  await book(
    'a:bank:old',
    { id: 'capital', cents: 100_000, day: -500 },
    { id: 'cheque-1', cents: -3000, day: -400 },
    { id: 'cheque-2', cents: -4500, day: -300 },
    { id: 'held', cents: -9000, day: -300, isHold: true },
    { id: 'late', cents: 800, day: 400 },
  );
  const file = csv(
    '05-02,cheque-1,-30,970|05-03,Payout,-90,880|05-04,Deposit,8,888|05-05,Bank fee,-2,886',
    'Date,Description,Amount,Balance',
  );
  expect(await reconcile('a:bank:old', file)).toMatchObject({
    applied: { labelled: 1, booked: 1 },
    onlyAtBank: [{ candidates: ['held'] }, { candidates: ['late'] }],
    onlyInLedger: [{ transfer: 'cheque-2' }],
  });
  expect((await run('a', `reconcile ${file} --account a:bank:old`)).stdout).toMatch(
    /payments in transit +-45.00\nbank's adjusted balance +841.00[^]*ledger's adjusted balance +841.00/,
  );
});

const importInto = (bank: string, file: string, flags = '', options?: CommandOptions) =>
  run(
    'a',
    `import ${file} --profile bank --derive-ids x --ledger USD --own-account ${bank} --set counter_account=a:other ${flags}`,
    options,
  );

test('an import uses the sign of a chart that the tenant cannot read, and tells two payers apart', async () => {
  for (const query of ['', '?account=b:bank:1'])
    expect((await http('a', `ledgers/USD/chart${query}`)).status).toBe(403);
  const load = (rows: string, flags?: string) =>
    importInto('a:bank:club', csv(rows, 'Date,Name,Description,Amount'), flags);
  expect(await load('05-04,Ann,Fee,30')).toMatchObject({ exitCode: 0 });
  expect(await load('05-04,Ben,Fee,30|05-05,Shop,Balls,-5')).toMatchObject({
    exitCode: 1,
    stderr: matching(/line 2: .*another name/),
  });
  expect(await posted('a:bank:club')).toBe('-30.00');
  for (const flags of ['--overlap take', '--overlap take', ''])
    expect(await load('05-04,Ben,Fee,30|05-05,Shop,Balls,-5', flags)).toMatchObject({ exitCode: 0 });
  expect(await load('05-04,Ben,Fee,30|05-04,Ann,Fee,30')).toMatchObject({ exitCode: 0 });
  expect(await posted('a:bank:club')).toBe('-55.00');
});

test('a resumed import keeps its side, and still leaves out a reworded row', async () => {
  const [bank, header] = [LONG_BANK, 'Date,Description,Amount,Balance'];
  const first = csv('05-01,Sale,7,107', header);
  expect((await importInto(bank, first)).stderr).toMatch(/opens with 100.00/);
  await importInto(bank, first, '--opening-balance a:other');
  // Long texts divide few rows into several chunks.
  const rows = Array.from({ length: 600 }, (_, i) => `05-09,${i} ${'x'.repeat(1000)},1,${108 + i}`);
  const file = csv(['05-01,Reworded,7,107', ...rows].join('|'), header);
  const stop = new AbortController();
  // The state file appears while the first chunk is being sent.
  const watcher = watch(cluster.folder, (_, name) => name?.endsWith('.import-state') && stop.abort());
  const stopped = await importInto(bank, file, '', { signal: stop.signal });
  watcher.close();
  expect(stopped.stderr).toMatch(/go on with --resume/);
  expect(await posted(bank)).not.toBe('-707.00');
  expect(await importInto(bank, file, '--resume')).toMatchObject({ exitCode: 0 });
  expect(await posted(bank)).toBe('-707.00');
});

test("a closed period's journal keeps its labels, and a report can carry those of the accounts", async () => {
  await book('a:bank:closed', { id: 'in', cents: 100, day: -900 }, { id: 'out', cents: -50, day: -900 });
  await root.labelTransfer('in', { note: 'before' });
  await run('root', 'period close --ledger USD --before 2023-01-01 --accept uncovered_accounts');
  const journal = async (to: string) => (await run('root', `export --format hledger --ledger USD --to ${to}`)).stdout;
  const closed = await journal('2023-01-01');
  expect(closed).toContain('note:before');
  for (const id of ['in', 'out', 'in']) await root.labelTransfer(id, { note: 'after' });
  expect(await journal('2023-01-01')).toBe(closed);
  expect(await journal('2023-01-02')).toContain('note:after');
  await root.updateAccounts([{ account: 'a:bank:closed', labels: { branch: 'north' } }]);
  for (const report of ['trial-balance', 'balance-sheet'])
    expect(
      (await run('a', `--output csv report ${report} --ledger USD --prefix a: --details --accept uncovered_accounts`))
        .stdout,
    ).toMatch(/,description,labels\s[^]*a:bank:closed,.*north/);
});

test('a person matches instalments across statements, confirms a match and undoes it', async () => {
  const bank = 'a:bank:hand';
  await book(bank, { id: 'bill-1', cents: 7000, day: 35 });
  const [april, may] = [csv('04-10,First,30'), csv('05-10,bill-1,40')];
  const untouched = { matched: [], applied: { labelled: 0, booked: 0 } };
  expect(await reconcile(bank, csv('04-06,Refund of bill-1,-70'), '')).toMatchObject({ moneyIn: 'debit', matched: [] });
  expect(await reconcile(bank, april)).toMatchObject(untouched);
  for (const labelled of [1, 0])
    expect(await reconcile(bank, april, '--match 2=bill-1')).toMatchObject({
      applied: { labelled },
      onlyInLedger: [{ amount: '40.00' }],
    });
  expect(await reconcile(bank, may, '--confirm 2')).toMatchObject({ matched: [{ by: 'earlier' }], onlyInLedger: [] });
  expect(await reconcile(bank, csv('06-10,Third,5'), '--match 2=bill-1')).toMatch(
    /no unmatched transfer|matched to another line/,
  );
  expect(await reconcile(bank, may, '--unmatch 2 --confirm 9')).toMatch(/has no line/);
  expect(await http('b', `accounts/${bank}/reconcile?unmatch=2`, 'x')).toMatchObject({ status: 403 });
  expect(await http('a', `accounts/${bank}/reconcile?unmatch=2&apply=true`, 'x')).toMatchObject({
    code: 'match_invalid',
  });
  expect(await reconcile(bank, may, '--unmatch 2')).toMatchObject({
    applied: { labelled: 1 },
    onlyInLedger: [{ amount: '40.00' }],
  });
  expect(await reconcile(bank, may)).toMatchObject(untouched);
  expect(await posted(bank)).toBe('-70.00');
});

test('a late retry of an unmatch does not undo a newer match', async () => {
  const file = 'Date,Description,Amount\n2025-04-10,First,70';
  const decide = (query: string, key?: string) =>
    http('a', `accounts/a:bank:late/reconcile?${query}`, file, follower, key);
  await book('a:bank:late', { id: 'bill-3', cents: 7000, day: 35 });
  for (const [i, query] of ['match=2%3Dbill-3', 'unmatch=2', 'match=2%3Dbill-3'].entries())
    expect(await decide(query, `key-${i}`)).toMatchObject({ applied: { labelled: 1 } });
  expect(await decide('unmatch=2', 'key-1')).toMatchObject({ status: 200 });
  expect(await decide('')).toMatchObject({ matched: [{ by: 'earlier' }] });
});

test('runs and decisions that arrive together at different nodes take turns', async () => {
  const together = (query: string, ...rows: string[]) =>
    Promise.all(
      [follower, cluster.leader].map((node, i) =>
        http('a', `accounts/a:bank:race/reconcile?${query}`, `Date,Description,Amount\n2025-${rows[i]}`, node),
      ),
    );
  const runs = await together('apply=true&book=a:other', '04-02,Gift,9', '04-02,Reworded,9');
  expect(runs.map(({ applied }) => applied.booked).sort()).toEqual([0, 1]);
  await book('a:bank:race', { id: 'bill-2', cents: 7000, day: 35 });
  const decisions = await together('match=2%3Dbill-2', '04-10,First,70', '04-20,Second,70');
  expect(decisions.map(({ code = 'stored' }) => code).sort()).toEqual(['match_invalid', 'stored']);
});
