/** The exports of accounting programs, the fate of each row and column, and the checks of the columns that it finds by their titles. */
import { execFileSync } from 'node:child_process';
import { missingProgram, testUnless } from '../../../support/optional-tests';
import { matching } from '../run-command';
import { StatementNode } from './statement-node';

const node = new StatementNode();

/** Books of their own for one test: `@` in a file stands for their name. */
function newBooks() {
  const name = node.newName();
  const run = (text: string, ...options: string[]) => {
    const signs = /,amount\b/i.test(text) && !/from,to|,type\n|Num\./.test(text) ? ['--credits', 'plus'] : [];
    const dates = text.startsWith('txn,') && !text.includes('date') ? ['--yes'] : [];
    const file = node.file(text.replaceAll('@', name));
    return node.run('import', file, '--ledger', 'USD', '--derive-ids', name, ...signs, ...dates, ...options);
  };
  const refuses = async (text: string, message: string | RegExp, ...options: string[]) => {
    const { offset } = node;
    const { exitCode, stderr } = await run(text, ...options);
    // A column that is not read is a mistake of the command, not of the file.
    const status = / is not read|no field reads/.test(stderr) ? 2 : 1;
    expect([exitCode, stderr, node.offset]).toEqual([status, matching(message), offset]);
    return stderr;
  };
  return { name, run, refuses, posted: (...accounts: string[]) => accounts.map((each) => node.posted(name + each)) };
}

const QUICKBOOKS = `,Harbour Bikes,,,,,,,
,Journal,,,,,,,
,,,,,,,,
,Date,Transaction Type,Num,Name,Memo/Description,Account,Debit,Credit
,03/14/2025,Invoice,7,Ann,Repair,@bank,=80.00,
,,,,,Total,@sales,,=80.00
,,,,,,,=80.00,=80.00
,,,,,,,,
,03/14/2025,Expense,,Bob,Oil,@oil,=5.00,
,,,,,Oil,@soap,=1.00,
,,,,,Oil,@bank,,=6.00
,,,,,,,=6.00,=6.00
TOTAL,,,,,,,=86.00,=86.00
"Friday, Mar 14, 2025 06:00:00 AM GMT-8 - Accrual Basis",,,,,,,,`;

describe('each row and column has a fate', () => {
  test('and the counts add up to the file', async () => {
    const { run, posted } = newBooks();
    const others = { all: 14, total: 3, header: 1, text: 3, empty: 2 };
    const first = await run(QUICKBOOKS, '--only', 'Transaction Type=Expense', '--json');
    expect(first.json().at(-1)).toHaveProperty('fileRows', { ...others, booked: 3, filtered: 2 });
    const { stderr } = await run(QUICKBOOKS);
    expect(stderr).toContain('the file has 14 rows: 2 booked, 3 already there, 3 with a total or balance, 1 with');
    expect(stderr).toContain('Name (not used: a description)');
    expect(stderr).not.toContain('warning');
    expect(posted('bank', 'sales', 'oil')).toEqual(['-74.00', '80.00', '-5.00']);
  });

  test('also in a table of transfers', async () => {
    const text = 'Payments\nid,from,to,amount\n@1,a,b,1\n\n@2,a,c,2\n@3,a,b,x\nTotal,,,3';
    const result = await newBooks().run(text, '--skip', 'to=c', '--json');
    const counts = { all: 7, booked: 1, refused: 1, filtered: 1, total: 1, header: 1, text: 1, empty: 1 };
    expect(result.json().at(-1)).toHaveProperty('fileRows', counts);
  });

  const printed = `Trans #,Type,Date,Account,Debit,Credit
1,Sale,2025-01-02,@bank,9,
,,,@sales,,9
2,Memo,2025-01-03,@note,0,
,,,@rent,4,
,,,@bank,,4`;

  test('the rows below a skipped heading are skipped with it', async () => {
    const { run, posted } = newBooks();
    expect(await run(printed, '--skip', 'Type=Memo')).toMatchObject({ exitCode: 0 });
    expect(posted('bank', 'rent')).toEqual(['-9.00', '0.00']);
  });

  test('the rows below a skipped entry keep their transaction and its date', async () => {
    const { name, run } = newBooks();
    expect(await run(printed, '--skip', `Account=${name}note`)).toMatchObject({ exitCode: 0 });
    expect(await run(printed)).toMatchObject({ exitCode: 0, stderr: matching('4 already there') });
  });

  test.each([
    ['a row with another separator', '3;Sale;2025-01-04;@bank;1;', 'line 7: the row has 1 fields'],
    ['a row that was cut off', '3', 'line 7: the row has 1 fields'],
    ['rows below a heading without an id', ',,April,,,\n,,,@a,1,\n,,,@b,,1', 'line 8: the transaction is missing'],
  ])('%s is not taken for a note', (_, rows, message) => newBooks().refuses(`${printed}\n${rows}`, message));

  test('a total that is no sum of the rows stops the import', async () => {
    const { run, refuses } = newBooks();
    await refuses(`${printed}\nTotal,,,,20,20`, 'line 7: the total is not the sum');
    const text = QUICKBOOKS.replaceAll('=86.00', '=99.00');
    await refuses(text, 'line 13: the total is not the sum.*--ignore-balances');
    expect(await run(text, '--ignore-balances')).toMatchObject({ exitCode: 0 });
  });

  test('a row without a date does not join the transaction above its total', () =>
    newBooks().refuses(QUICKBOOKS.replace('03/14/2025,Expense', ',Expense'), 'line 9: the transaction is missing'));
});

describe('the columns that the titles choose are checked against the file', () => {
  const shared = `Journal No.,Date,Account Code,Account Name,Debit,Credit
1,2025-03-03,@61,@Power,12,
1,2025-03-03,@10,@Bank,,12
2,2025-03-04,@71,@Power,4,
2,2025-03-04,@10,@Bank,,4`;

  test('two accounts of one name stay apart', async () => {
    const { run, refuses, posted } = newBooks();
    await refuses(shared, "line 4: .*Power.* in line 2; add --map 'account=Account Code'", '--ignore-columns');
    expect(await run(shared, '--map', 'account=Account Code')).toMatchObject({ exitCode: 0 });
    expect(posted('61', '71')).toEqual(['-12.00', '-4.00']);
  });

  test.each([
    ['--map', 'account=Account Name'],
    ['--unused', 'Account Code'],
  ])('%s %s merges them', async (...args) => {
    const { run, posted } = newBooks();
    expect(await run(shared, ...args)).toMatchObject({ exitCode: 0 });
    expect(posted('Power')).toEqual(['-16.00']);
  });

  test.each([
    ['Code', 'the column Code ('],
    ['GL Code', "add --map 'account=GL Code'"],
    ['Account Type', "add --set 'account={Account Type} {Account Name}'"],
  ])('the column %s tells accounts apart', async (title, advice) => {
    const { run, refuses, posted } = newBooks();
    const text = shared.replace('Account Code', title);
    expect(await refuses(text, 'line 4: | is not read', '--ignore-columns')).toContain(advice);
    expect(await run(text, '--set', `account={${title}} {Account Name}`)).toMatchObject({ exitCode: 0 });
    expect(posted('Power')).toEqual(['0.00']);
  });

  test.each([
    ['documents', ['A', 'A', 'B', 'B']],
    ['items', ['A', '', 'B', '']],
  ])('a column Code that numbers %s does not', async (_, codes) => {
    const { run, posted } = newBooks();
    let row = 0;
    const text = shared.replace('Account Code', 'Code').replace(/@\d+/g, () => codes[row++]!);
    expect(await run(text, '--unused', 'Code')).toMatchObject({ exitCode: 0 });
    expect(posted('Power')).toEqual(['-16.00']);
  });

  test('a numbered account that changes its name needs a decision', async () => {
    const { run, refuses, posted } = newBooks();
    const text = shared.replace('Account Code', 'Account').replace('@71,@Power', '@61,@Energy');
    await refuses(text, '--map account=Account to merge', '--ignore-columns');
    expect(await run(text, '--map', 'account=Account')).toMatchObject({ exitCode: 0 });
    expect(posted('61')).toEqual(['-16.00']);
  });

  test.each([
    ['Voided', 'TRUE', 'FALSE', '--skip', 'Voided=TRUE'],
    ['deleted_at', '2025-04-01', '', '--only', 'deleted_at='],
    ['Status', 'Inactive', 'Reversed', '--status', 'Inactive=skip'],
  ])('a row whose %s is %s needs a decision', async (title, marked, unmarked, ...option) => {
    const { run, refuses, posted } = newBooks();
    const text = `txn,account,amount,${title}\n1,@a,1,${marked}\n1,@b,-1,${marked}\n2,@a,2,${unmarked}\n2,@b,-2,${unmarked}`;
    await refuses(text, marked);
    expect(await run(text, ...option)).toMatchObject({ exitCode: 0 });
    expect(posted('a')).toEqual(['2.00']);
  });

  test('a currency code is compared with the ledger', async () => {
    const { run, refuses } = newBooks();
    const text = 'txn,account,amount,Currency Code\n1,@a,1,EUR\n1,@b,-1,EUR';
    await refuses(text, "EUR.* is not read; add --map 'ledger=Currency Code'", '--ignore-columns');
    expect(await run(text, '--unused', 'Currency Code')).toMatchObject({ exitCode: 0 });
  });

  const day = '2025-03-03';
  test.each([
    [
      `Transaction,Transaction ID,Date,Account,Amount\nSale,1,${day},@a,1\nSale,1,${day},@b,-1\nSale,2,${day},@a,2\nSale,2,${day},@b,-2`,
      "--map 'transaction=Transaction ID'",
    ],
    [`txn,date,account,amount,debit,credit\n1,${day},@a,1,,\n1,${day},@b,-1,,`, '--map amount=amount'],
    [`txn,date,account,amount,type\n1,${day},@a,1,debit\n1,${day},@b,-1,credit`, '--credits minus'],
    [`txn,date,account,Debit (USD),Credit (USD),currency\n1,${day},@a,1,,EUR\n1,${day},@b,,1,EUR`, '--set currency='],
    [`txn,date,account,amount,status\n1,${day},@a,1,Draft\n1,${day},@b,-1,Draft`, '--status Draft=skip'],
  ])('contradiction %# names its option', (text, option) => newBooks().refuses(text, option, '--ignore-columns'));

  test.each([
    'Journal No.,Date,Account,Debit,Credit,Name\n1,2025-03-03,@a,7,,@Ann\n1,2025-03-03,@b,,7,@Bob',
    'Date,Account,Debit,Credit,Name\n2025-03-03,@a,7,,@Ann\n,@b,,7,',
    'date,account,amount,name\n2025-03-03,@a,-7,@Ann\n2025-03-03,@b,7,@Bob',
    'txn,date,account,amount,name\n1,2025-03-03,@a,-7,@Ann\n1,2025-03-03,@b,7,@Bob',
  ])('a journal with names is no list of accounts (%#)', async (text) => {
    const { name, run, posted } = newBooks();
    expect(await run(text, '--ignore-columns')).toMatchObject({ exitCode: 0 });
    expect([posted('b'), await node.client.accountHandles([`${name}Ann`])]).toEqual([['7.00'], []]);
  });

  test('a list of accounts whose dated amounts cancel out is a journal', async () => {
    const { run, posted } = newBooks();
    await run('name,account,date,amount\nCash,@a,2025-01-02,-7\nEquity,@b,2025-01-02,7', '--ignore-columns');
    expect(posted('a', 'b')).toEqual(['-7.00', '7.00']);
  });

  test('a list of accounts stays one if options give its other columns a use', async () => {
    const name = node.newName();
    const text = `name,account,date,amount\n${name}a,1001,2020-01-02,5\n${name}b,1002,2020-01-02,-5`;
    const options = '--ledger USD --map imported_time=date --label number={account} --label opening={amount}';
    expect(await node.run('import', node.file(text), ...options.split(' '))).toMatchObject({ exitCode: 0 });
    expect(await node.client.accountHandles([`${name}a`, `${name}b`])).toHaveLength(2);
  });

  test('a list of accounts with their totals is opened only on request', async () => {
    const { name, run } = newBooks();
    const text = 'Name,Debit,Credit\n@a,7,\n@b,,7';
    expect(await run(text)).toMatchObject({ exitCode: 2, stderr: matching(/^(?!.*ignore-columns).*--kind accounts/s) });
    expect(await run(text, '--kind', 'accounts', '--unused=Debit', '--unused=Credit')).toMatchObject({ exitCode: 0 });
    expect(await node.client.accountHandles([`${name}a`])).toHaveLength(1);
    expect(await run(text, '--ignore-columns')).toMatchObject({ exitCode: 2, stderr: matching('--kind accounts') });
    const statement = await run('Date,Name,Debit,Credit\n2025-03-03,@Ann,7,', '--ignore-columns');
    expect(statement).toMatchObject({ exitCode: 2, stderr: matching('other columns mean payments.*--own-account') });
  });
});

describe('the file is compared with the ledger', () => {
  const sale = (amount: number, memo = 'Sale', day = '03') =>
    `txn,date,account,amount,memo\n@,2025-03-${day},@a,${-amount},${memo}\n@,2025-03-${day},@b,${amount},${memo}`;

  test('a transaction that now moves nothing must be reversed', async () => {
    const { run, refuses } = newBooks();
    await run(sale(5));
    await refuses(sale(5).replace('@b', '@a'), 'line 2: changed: ', '--row-by-row');
    const stderr = await refuses(sale(0), 'line 2: changed: .*5.00 from .*a to');
    await node.client.reverseTransaction(/reverse-transaction (\S+)/.exec(stderr)![1]!);
    expect(await run(sale(0))).toMatchObject({ exitCode: 0 });
  });

  test('only its effect must be the same', async () => {
    const { run, refuses, posted } = newBooks();
    await run(sale(5));
    const edited = await run(sale(5, 'Edited'), '--force', '--label', 'a=b');
    expect(edited).toMatchObject({ exitCode: 0, stderr: matching('2 already there') });
    await refuses(sale(5, 'Sale', '04'), 'line 2: moved: ');
    await refuses(sale(6), 'line 2: changed: ');
    expect(posted('b')).toEqual(['5.00']);
  });

  test('a transaction without an id is known by its place in its day', async () => {
    const { run, refuses } = newBooks();
    await run(QUICKBOOKS);
    const withSale = (amount: number) =>
      QUICKBOOKS.replaceAll('=80.00', `=${amount}`).replaceAll('=86.00', `=${amount + 6}`);
    await refuses(withSale(0), 'missing: .*80.00 from');
    await refuses(withSale(81), 'missing: .*80.00 from');
    const unnamed = await node.run('import', node.file(QUICKBOOKS), '--ledger', 'USD');
    expect(unnamed).toMatchObject({ exitCode: 2, stderr: matching('--derive-ids NAMESPACE') });
  });
});

describe('GnuCash', () => {
  const header =
    'Date,Transaction ID,Description,Commodity/Currency,Void Reason,Full Account Name,Account Name,Amount Num.,Value Num.,Reconcile';
  const text = `${header}
2025-03-03,1,Trip,CURRENCY::USD,,@:Euros,@Euros,-9.00,-10.00,n
2025-03-03,1,Trip,CURRENCY::USD,,@:Travel,@Travel,10.00,10.00,n`;

  test('an account in another currency needs the value to be chosen', async () => {
    const { run, refuses, posted } = newBooks();
    await refuses(text, "add --map 'amount=Value Num.' .*to book");
    await refuses(text, "--map 'account=Full Account Name' .*--credits minus", '--ignore-columns');
    expect(await run(text, '--map', 'amount=Value Num.')).toMatchObject({ exitCode: 0 });
    expect(posted(':Euros', ':Travel')).toEqual(['10.00', '-10.00']);
  });

  test('options that describe the whole file keep their accounts', async () => {
    const { run, posted } = newBooks();
    expect(await run(text, '--map', 'amount=Value Num.', '--ignore-columns', '--credits', 'minus')).toMatchObject({
      exitCode: 0,
    });
    expect(posted('Euros', 'Travel')).toEqual(['10.00', '-10.00']);
  });
});

describe('entries on several days', () => {
  const transfersOf = async (id: string) =>
    (await node.client.getTransaction(id)).transfers.map((one) =>
      `${new Date(one.effectiveTime / 1000).toISOString().slice(0, 10)} ${one.debitAccount} ${one.creditAccount}`.replaceAll(
        `${id}:`,
        '',
      ),
    );
  const cheque = (id: string, comment: string) =>
    node.file(
      `txnidx,date,account,amount,posting-comment\n${id},2024-01-31,${id}:rent,5,\n${id},2024-01-31,${id}:bank,-5,"${comment}"`,
    );

  test.each(['cleared, date:2024-02-03', '[2024/2/3=2024/2/9]', 'date:2/3'])(
    'a posting with %s counts on its own day',
    async (comment) => {
      const id = node.newName();
      const args = ['import', cheque(id, comment), '--ledger', 'USD'];
      const message = matching('a date of its own.*--clearing-account NAME');
      expect(await node.run(...args)).toMatchObject({ exitCode: 2, stderr: message });
      expect(await node.run(...args, '--clearing-account', `${id}:transit`)).toMatchObject({ exitCode: 0 });
      expect(await transfersOf(id)).toEqual(['2024-01-31 rent transit', '2024-02-03 transit bank']);
    },
  );

  test.each([
    ['date:2024-02-03', ['--clearing-account', 'none']],
    ['date:2024-02-03', ['--yes']],
    ['date:2024-01-31', []],
    ['due-date:2024-02-03 date2:2024-02-03 [17]', []],
  ])('a posting with %s and %j counts on the day of its transaction', async (comment, options: string[]) => {
    const id = node.newName();
    expect(await node.run('import', cheque(id, comment), '--ledger', 'USD', ...options)).toMatchObject({ exitCode: 0 });
    expect(await transfersOf(id)).toEqual(['2024-01-31 rent bank']);
  });

  test('the clearing account needs no overdraft', async () => {
    await node.client.openAccounts([{ name: 'strict', ledger: 'USD', minBalance: '0' }]);
    const file = node.file('txn,date,account,amount\nlate,2024-05-31 23:30,payee,5\nlate,2024-06-01 00:30,payer,-5');
    expect(
      await node.run('import', file, '--ledger', 'USD', '--credits', 'plus', '--clearing-account', 'strict'),
    ).toMatchObject({
      exitCode: 0,
    });
    expect(await transfersOf('late')).toEqual(['2024-06-01 payer strict', '2024-05-31 strict payee']);
  });
});

testUnless(
  missingProgram('hledger'),
  "hledger's costs and virtual postings import with the advised options",
  async () => {
    await node.client.createLedgers([{ code: 'CHF', scale: 2, autoOpen: true, defaultMinBalance: null }]);
    const journal = node.file(
      '2024-01-31\n  francs  100 CHF @ 1.10 USD\n  dollars\n\n2024-02-01\n  food  9 USD\n  dollars\n  (budget)  -9 USD\n',
    );
    const run = (exportOptions: string[], ...options: string[]) => {
      const text = execFileSync('hledger', ['-f', journal, 'print', '-O', 'csv', ...exportOptions]);
      return node.run('import', node.file(text), '--derive-ids', 'costs', ...options);
    };
    const advice = matching(/line 2: .*--infer-equity[^]*line 4: .*--skip 'account=\(\*\)'/);
    expect(await run([])).toMatchObject({ exitCode: 1, stderr: advice });
    expect(await run(['--infer-equity'], '--skip', 'account=(*)')).toMatchObject({ exitCode: 0 });
    expect(['francs', 'dollars', 'food'].map((account) => node.posted(account))).toEqual([
      '-100.00',
      '119.00',
      '-9.00',
    ]);
  },
);

test("compare-balances reads QuickBooks' trial balance", async () => {
  const { name, run } = newBooks();
  await run(QUICKBOOKS);
  const text = `Harbour Bikes,,\n,Debit,Credit\n${name}bank,=74.00,\n${name}sales,,=80.00\nTOTAL,=80.00,=80.00\n"Friday - Accrual Basis",,`;
  const result = await node.run('compare-balances', node.file(text), '--only-listed');
  expect(result).toMatchObject({ exitCode: 0, stdout: matching('all 2 accounts') });
});

test('compare-balances does not take the date or the limit of a balance for another balance', async () => {
  const { name, run } = newBooks();
  await run(QUICKBOOKS);
  const file = node.file(`account,amount,balance_date,min_balance\n${name}sales,80,2025-03-31,0`);
  expect(await node.run('compare-balances', file, '--only-listed', '--ignore-columns')).toMatchObject({ exitCode: 0 });
});
