/** What a bookkeeper meets each month between the export of the old books and the reconciliation, on a real node. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient } from '../../../../src/client';
import { ClusterInProcess, STEADY } from '../../../support/cluster-process';
import { start, type TestPostgres } from '../../../support/postgres';
import { type CommandResult, ledger, matching } from '../run-command';

let postgres: TestPostgres;
let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;
let files = 0;

function file(...lines: string[]): string {
  const path = join(cluster.folder, `file-${++files}`);
  writeFileSync(path, lines.join('\n'));
  return path;
}

const run = (...args: string[]): Promise<CommandResult> =>
  ledger(['--addr', cluster.addresses.join(), '--timeout', '120s', ...args]);
const posted = async (account: string): Promise<string> => (await client.balance(account)).posted;
const micros = (time: string): number => Date.parse(time) * 1000;
const reconcile = (account: string, rows: string[], ...options: string[]): Promise<CommandResult> =>
  run('reconcile', file('Date,Description,Amount', ...rows), '--account', account, '--money-in', 'credit', ...options);

async function pay(id: string, from: string, amount: string, time: string, code = 'CAD'): Promise<void> {
  const payment = { id, debitAccount: from, creditAccount: `costs:${code}`, amount, ledger: code };
  expect((await client.transfer({ ...payment, effectiveTime: micros(time) })).result).toBe('ok');
}

describe('the monthly routine', () => {
  beforeAll(async () => {
    postgres = await start({ migrated: true });
    cluster = await ClusterInProcess.start({ nodes: 1, flags: STEADY, database: postgres.url });
    client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' });
    await client.createLedgers(
      ['CAD', 'CHF', 'EUR', 'GBP', 'NOK', 'SEK'].map((code) => ({
        code,
        scale: 2,
        autoOpen: true,
        defaultMinBalance: null,
      })),
    );
  });
  afterAll(async () => {
    await client?.close();
    await cluster?.close();
    await postgres?.stop();
  });

  test('a name that a strict chart lacks is named, although only the options have it', async () => {
    await client.openAccounts([{ name: 'older', ledger: 'CHF', minBalance: null }]);
    const accounts = [{ pattern: 'known:*', type: 'asset', autoOpen: true, minBalance: null } as const];
    await client.accounting.setChart('CHF', { strict: true, accounts });
    const rows = file('id,from,amount', 'chart-1,older,1', 'chart-2,known:a,1', 'chart-3,other,1');
    const { stdout } = await run('import', rows, '--ledger', 'CHF', '--set', 'to=fees', '--dry-run');
    expect(stdout.match(/Add .* to the chart/g)).toEqual(
      ['fees', 'fees', 'other and fees'].map((names) => `Add ${names} to the chart`),
    );
  });

  test('the matches of a run that books are told apart from earlier ones', async () => {
    await pay('first', 'giro', '100', '2025-05-02');
    await pay('second', 'giro', '200', '2025-05-03');
    const rows = ['2025-05-02,Shop,-100', '2025-05-03,Shop,-200', '2025-05-04,Deposit,7'];
    await reconcile('giro', rows.slice(0, 1), '--apply');
    const { stdout } = await reconcile('giro', rows, '--apply', '--book', 'costs:CAD');
    expect(stdout).toMatch(/first +earlier *\n.*second +amount, this run *\n.*Deposit.* this run *\n/);
    expect(await posted('giro')).toBe('-293.00');
  });

  test('--days counts calendar days, whatever the time of day', async () => {
    await pay('friday', 'noon', '100', '2025-05-02');
    await pay('too-early', 'noon', '30', '2025-05-01T23:00Z');
    const { stdout, stderr } = await reconcile('noon', ['2025-05-05 12:00,Shop,-100', '2025-05-05 12:00,Shop,-30']);
    expect(stdout).toMatch(/^matched: 1\n.*\n.*friday +amount/);
    expect(stderr).toContain('unmatched transfers before the statement: 1');
  });

  test.each([
    ['code', 'txnidx,date,code,account,amount', '1,2025-05-02,1042,BANK,50', '1,2025-05-02,1042,costs:CAD,-50'],
    ['Num', 'Date,Num,Account,Debit,Credit', '2025-05-02,1042,costs:CAD,,50', ',,BANK,50,'],
  ])('a label keeps the cheque numbers of the column %s', async (column, ...rows) => {
    const bank = `bank:${column}`;
    const command = [
      'import',
      file(...rows.map((row) => row.replace('BANK', bank))),
      '--ledger',
      'CAD',
      '--trial-balance=none',
    ];
    const label = `check={${column}}`;
    expect(await run(...command, '--derive-ids', column, '--label', label)).toMatchObject({ exitCode: 0 });
    expect((await reconcile(bank, ['2025-05-28,CHECK 1042,-50'])).stdout).toMatch(/CHECK 1042.* reference/);
  });

  test('a cheque whose number is on only one transfer of its transaction is matched by its sum', async () => {
    const rows = ['2025-05-02,1077,supplies,,30', ',,tax,,20', ',,split,50,'];
    const options = ['--ledger', 'CAD', '--derive-ids', 'split', '--label', 'check={Num}'];
    expect(await run('import', file('Date,Num,Account,Debit,Credit', ...rows), ...options)).toMatchObject({
      exitCode: 0,
    });
    expect((await reconcile('split', ['2025-05-03,CHECK 1077,-50'])).stdout).toMatch(/^matched: 2/);
  });

  test('a line that the bank has corrected is not booked beside the old one', async () => {
    await client.openAccounts([{ name: 'corrected', ledger: 'CAD' }]);
    const book = (...rows: string[]) => reconcile('corrected', rows, '--apply', '--book', 'costs:CAD');
    const [first, hotel, corrected] = ['2025-06-01,Wages,900', '2025-06-10,Hotel,-80', '2025-06-10,Hotel,-95'];
    await book(first, hotel);
    for (const rows of [[corrected], [first, '2025-06-12,HOTEL OSLO,-95']]) {
      expect((await book(...rows)).stdout).toMatch(/-95.00 .* amount_differs/);
      expect(await posted('corrected')).toBe('820.00');
    }
    const { transfers } = await client.listTransfers({ account: 'corrected' });
    const { id } = transfers.find(({ amountMoved }) => amountMoved === '80.00')!;
    expect(await run('reverse', id, '--effective-time', '2025-06-10')).toMatchObject({ exitCode: 0 });
    await book(first, corrected);
    expect(await posted('corrected')).toBe('805.00');
  });

  test("the last events of a provider's previous report are not in transit", async () => {
    await client.openAccounts([{ name: 'provider', ledger: 'CAD' }]);
    const report = (id: string, time: string) =>
      run(
        'reconcile',
        file(
          'balance_transaction_id,created_utc,currency,gross,fee,net,reporting_category,source_id',
          `txn_${id},${time},cad,50.00,0.00,50.00,charge,ch_${id}`,
        ),
        ...'--profile stripe --account provider --money-in credit --apply --book costs:CAD'.split(' '),
      );
    await report('1A', '2025-10-01 02:00:00');
    expect((await report('2B', '2025-10-01 09:00:00')).stdout).toMatch(/only in the ledger: 0\n/);
    expect(await posted('provider')).toBe('100.00');
  });

  test('rows of a statement in a closed month are booked once, in the open one', async () => {
    const options = '--profile bank --own-account card --set counter_account=spent --ledger SEK --derive-ids card';
    const importRows = (rows: string[], closing: number, ...further: string[]) =>
      run(
        'import',
        file('Date,Description,Amount', ...rows),
        ...options.split(' '),
        `--closing-balance=${closing}`,
        ...further,
      );
    const succeeds = async (
      rows: string[],
      closing: number,
      balance: number,
      ...further: string[]
    ): Promise<string> => {
      const { exitCode, stdout, stderr } = await importRows(rows, closing, ...further);
      expect([exitCode, stderr, Number(await posted('card'))]).toEqual([0, stderr, balance]);
      return stdout;
    };
    const [shop, hotel, taxi, bus] = ['03-03,Shop,-10', '03-08,Hotel,-100', '03-12,Taxi,-33', '04-20,Bus,-2'].map(
      (row) => `2025-${row}`,
    ) as [string, string, string, string];
    await succeeds([shop, hotel], -110, -110);
    await client.accounting.closePeriod('SEK', micros('2025-04-01'), { accept: ['uncovered_accounts'] });
    expect(await importRows([taxi, bus], -145)).toMatchObject({
      exitCode: 1,
      stderr: matching(/period_closed[^]*--book-late/),
    });
    expect(await succeeds([taxi, bus], -145, -145, '--book-late')).toMatch(/-145.00 +closing balance/);
    await succeeds([taxi, bus], -145, -145);
    await succeeds([shop, hotel, taxi], -143, -145, '--book-late');
    await succeeds([shop, hotel, taxi.replace('Taxi', 'TAXI 4711')], -143, -145, '--book-late');

    expect((await importRows(['2025-05-02,Books,-7'], -172)).stderr).toMatch(/export that also has the earlier days/);
    const corrected = [shop, hotel.replace('-100', '-120'), taxi];
    const [, undo] = /undo it: ledger (.*)/.exec((await importRows(corrected, -163, '--book-late')).stderr)!;
    expect(await run(...undo!.split(' '))).toMatchObject({ exitCode: 0 });
    for (let i = 0; i < 2; i++) await succeeds(corrected, -163, -165, '--book-late');
    await succeeds(['2025-05-02,Books,-7'], -172, -172);
    const before = { time: '2025-04-01', by: 'effective' } as const;
    expect((await client.balance('card', { before })).posted).toBe('-110.00');
  });

  test('a trial balance may begin its income and expenses anew with the fiscal year', async () => {
    const types = { 'fy:bank': 'asset', 'fy:*': 'expense' } as const;
    await client.accounting.setChart('NOK', {
      accounts: Object.entries(types).map(([pattern, type]) => ({ pattern, type })),
    });
    const importBooks = (payments: string[], balances: string, ...options: string[]) => {
      const rows = payments.flatMap((payment) => {
        const [id, day, account, amount] = payment.split(' ');
        return [`${id},2025-${day},fy:${account},${amount},`, `${id},2025-${day},fy:bank,,${amount}`];
      });
      const trialBalance = ['--trial-balance', file('account,balance', ...balances.split(';'))];
      const journal = file('txn,date,account,debit,credit', ...rows);
      return run('import', journal, '--ledger', 'NOK', '--derive-ids', 'fy', ...trialBalance, ...options);
    };
    const june = ['1 06-01 rent 800', '2 06-20 paper 45'];
    expect(await importBooks(june, 'fy:bank,845;fy:rent,-800;fy:paper,-45')).toMatchObject({ exitCode: 0 });
    await client.accounting.closePeriod('NOK', micros('2025-07-01'));
    const july = ['3 07-01 rent 800', '4 07-09 paper 5'];
    expect(await importBooks(july, 'fy:bank,1650;fy:rent,-795;fy:paper,-10;Retained Earnings,-845')).toMatchObject({
      exitCode: 1,
      stderr: matching(/: \n {2}fy:rent would hold -800.00.*\n {2}fy:paper would hold -5.00.*\nNothing/),
    });
    expect(await importBooks(july, 'fy:bank,1650;fy:rent,-800;fy:paper,-5;Retained Earnings,-845')).toMatchObject({
      exitCode: 0,
    });

    await client.reverseTransaction('fy:2', { effectiveTime: '2025-07-01' });
    const corrected = ['1 06-01 rent 800', '2 06-20 paper 54', ...july];
    const [balances, later] = ['fy:rent,-800;Retained Earnings,-854', ['5 08-02 paper 1']];
    expect(await importBooks(corrected, `fy:bank,1659;fy:paper,-5;${balances}`, '--book-late')).toMatchObject({
      exitCode: 0,
    });
    expect(await importBooks(later, `fy:bank,1660;fy:paper,-6;${balances}`)).toMatchObject({ exitCode: 0 });
    expect(await posted('fy:paper')).toBe('-60.00');
  });

  describe.each([
    ['with ids', 'EUR', 'txn,'],
    ['without ids', 'GBP', ''],
  ])('a late entry of a closed month in a journal %s', (_, code, idTitle) => {
    const [bank, costs] = [`bank:${code}`, `costs:${code}`];
    const journal = (...transactions: string[]): string =>
      file(
        `${idTitle}date,account,debit,credit`,
        ...transactions.flatMap((transaction) => {
          const [id, day, amount] = transaction.split(' ');
          const start = `${idTitle && `${id},`}2025-${day}`;
          return [`${start},${bank},${amount},`, `${start},${costs},,${amount}`];
        }),
      );
    const importFile = (path: string, ...options: string[]): Promise<CommandResult> =>
      run('import', path, '--ledger', code, '--derive-ids', code, ...options);
    const BOOKS = ['1 03-10 1', '2 03-21 2', '3 04-01 4', '4 04-05 8'];
    const LATE = ['5 03-21 16', '6 03-25 32'];

    test('is booked once in the open month, and later exports go on', async () => {
      expect(await importFile(journal(...BOOKS))).toMatchObject({ exitCode: 0 });
      await client.accounting.closePeriod(code, micros('2025-04-01'), { accept: ['uncovered_accounts'] });
      const second = journal(...BOOKS, ...LATE);
      expect(await importFile(second)).toMatchObject({ exitCode: 1, stderr: matching(/period_closed[^]*--book-late/) });
      for (let i = 0; i < 2; i++) {
        expect(await importFile(second, '--book-late')).toMatchObject({ exitCode: 0 });
        expect(await posted(bank)).toBe('-63.00');
      }
      expect(await importFile(journal(...BOOKS, ...LATE, '7 04-09 64'))).toMatchObject({ exitCode: 0 });
      expect(await posted(bank)).toBe('-127.00');
      const balances = ['--trial-balance', file('account,balance', `${bank},-255`, `${costs},255`)];
      const april = journal(...BOOKS.slice(2), '7 04-09 64', '8 04-10 128');
      expect(await importFile(april, ...balances)).toMatchObject({ exitCode: 0 });
      expect(await posted(bank)).toBe('-255.00');
      expect(
        (await client.accounting.totals(code, bank, { before: { time: '2025-04-01', by: 'effective' } })).posted,
      ).toBe('-3.00');
    });

    if (idTitle === '') return;
    test('may be booked by hand, but is not accepted with another amount or from an open day', async () => {
      await pay(`${code}:9`, bank, '5', '2025-04-20', code);
      for (const [transaction, exitCode] of Object.entries({ '9 03-02 6': 1, '9 04-02 5': 1, '9 03-02 5': 0 }))
        expect(await importFile(journal(transaction), '--trial-balance=none')).toMatchObject({ exitCode });
      expect(await posted(bank)).toBe('-260.00');
    });

    test('is not booked again under a new namespace, unless it is declared to be another payment', async () => {
      const bookLate = (transaction: string, ...options: string[]): Promise<CommandResult> =>
        run(
          'import',
          journal(transaction),
          '--ledger',
          code,
          '--derive-ids',
          `new-${files}`,
          '--book-late',
          '--trial-balance=none',
          ...options,
        );
      expect(await bookLate('5 03-21 16')).toMatchObject({ exitCode: 1, stderr: matching(/EUR:5 [^]*--overlap take/) });
      expect(await posted(bank)).toBe('-260.00');
      expect(await bookLate('5 03-21 17')).toMatchObject({ exitCode: 0 });
      expect(await bookLate('5 03-21 16', '--overlap', 'take')).toMatchObject({ exitCode: 0 });
      expect(await posted(bank)).toBe('-293.00');
    });
  });

  describe('the advice of a statement can be followed', () => {
    const load = (account: string, rows: string[], options: string, code = 'CAD'): Promise<CommandResult> => {
      const flags = `--profile bank --own-account ${account} --set counter_account=${account}:other --ledger ${code}`;
      const args = `${flags} --derive-ids ${account} ${options}`.trim().split(' ');
      return run('import', file('Date,Description,Amount', ...rows), ...args);
    };

    test('to keep a transfer that it lacks', async () => {
      await load('kept', ['2025-05-10,Cash,5'], '');
      const rows = ['2025-05-01,Sale,10', '2025-05-20,Sale,20'];
      const keep = '--overlap take --opening-balance none';
      expect((await load('kept', rows, `${keep} --closing-balance 30`)).stderr).toContain(
        `${keep} instead of --closing-balance,`,
      );
      expect([(await load('kept', rows, keep)).exitCode, await posted('kept')]).toEqual([0, '35.00']);
    });

    test('to give the closing balance', async () => {
      await load('rent', ['2025-05-01,Rent,800'], '');
      const { stderr } = await load('rent', ['2025-06-01,Rent,800'], '--closing-balance none');
      expect(stderr).toMatch(/--derive-ids rent --closing-balance '<AMOUNT>'$/m);
    });

    test('to open its accounts', async () => {
      await client.createLedgers([{ code: 'DKK', scale: 2 }]);
      const { stderr } = await load('unopened', ['2025-05-01,Sale,10'], '', 'DKK');
      expect(stderr).toMatch(/first open each missing account with ledger account open/);
    });
  });
});
