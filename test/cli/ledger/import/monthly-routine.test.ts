/** What a bookkeeper meets each month between the export of the old books and the reconciliation, on a real node. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient } from '../../../../src/client';
import { ClusterInProcess, STEADY } from '../../../support/cluster-process';
import { start, type TestPostgres } from '../../../support/postgres';
import { type CommandResult, ledger, matching } from '../run-command';

let postgres: TestPostgres;
let cluster: ClusterInProcess;
let client: LedgerClient;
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

beforeAll(async () => {
  postgres = await start();
  cluster = await ClusterInProcess.start({ nodes: 1, flags: STEADY, database: postgres.url });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000 });
  await client.createLedgers(
    ['CAD', 'CHF', 'EUR', 'GBP'].map((code) => ({ code, scale: 2, autoOpen: true, defaultMinBalance: null })),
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
])('the import names the option that keeps the cheque numbers of the column %s', async (column, ...rows) => {
  const bank = `bank:${column}`;
  const command = [
    'import',
    file(...rows.map((row) => row.replace('BANK', bank))),
    '--ledger',
    'CAD',
    '--trial-balance=none',
  ];
  const label = `check={${column}}`;
  expect((await run(...command, '--derive-ids', column, '--dry-run')).stderr).toContain(`add --label '${label}'`);
  const { exitCode, stderr } = await run(...command, '--derive-ids', column, '--label', label);
  expect([exitCode, stderr]).toEqual([0, expect.not.stringContaining('cheque')]);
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
