/** Moving in from another system: journal entries, history as it was, and the comparison of balances. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { missingProgram, testUnless } from '../../../support/optional-tests';
import { matching } from '../run-command';
import { StatementNode } from './statement-node';

const node = new StatementNode();
function importText(text: string | Buffer, ...options: string[]) {
  const signs = String(text).includes(',from,to,') ? [] : ['--credits', 'plus'];
  return node.run('import', node.file(text), '--ledger', 'USD', ...signs, ...options);
}
const compare = (text: string, ...options: string[]) => node.run('compare-balances', node.file(text), ...options);

const ENTRIES = [
  ['top-up', 'bank', -150_000],
  ['top-up', 'ann', 150_000],
  ['sale', 'ann', -1000],
  ['sale', 'voucher', -250],
  ['sale', 'shop', 1200],
  ['sale', 'tax', 0],
  ['sale', 'shop', -50],
  ['sale', 'fees', 100],
] as const;
const decimal = (cents: number) => (cents / 100).toFixed(2);
const sides = (cents: number) => (cents < 0 ? [decimal(-cents), ''] : ['', decimal(cents)]);
const table = (header: string, row: (txn: string, account: string, cents: number, i: number) => string) =>
  [header, ...ENTRIES.map(([txn, account, cents], i) => row(txn, account, cents, i))].join('\n');
const CLEAN = table('transaction,account,amount,date', (t, a, c) => `${t},${a},${decimal(c)},2024-03-15`);

describe('a journal', () => {
  beforeAll(async () => expect(await importText(CLEAN)).toMatchObject({ exitCode: 0 }));

  test('is paired into transfers whose ids never change', async () => {
    const { transfers } = await node.client.getTransaction('sale');
    expect(transfers.map((one) => `${one.debitAccount} ${one.creditAccount} ${one.amountMoved}`)).toEqual([
      'ann fees 1.00',
      'ann shop 9.00',
      'voucher shop 2.50',
    ]);
    expect(transfers[0]).toMatchObject({
      id: '2d4dabeb-1733-8321-ad0d-8c1dd2f92294',
      effectiveTime: Date.UTC(2024, 2, 15) * 1000,
    });
  });

  test('is refused as JSON, with the advice to use a table', async () => {
    const json = ENTRIES.map(([txn, account, cents]) => JSON.stringify({ txn, account, cents })).join('\n');
    const path = node.file(json);
    expect(await node.run('import', path, '--ledger', 'USD')).toMatchObject({ exitCode: 1 });
    expect(readFileSync(`${path}.refused`, 'utf8').match(/entries must be a table/g)).toHaveLength(ENTRIES.length);
  });

  const [header, ...rows] = CLEAN.split('\n');
  const inCents = table(
    'id,txn,account,cents,created_at',
    (t, a, c, i) => `${i},${t},${a},${c},2024-03-15 00:00:00+00`,
  );
  const german = table(
    'Txn;Account;Debit;Credit;Date',
    (t, a, c) => `${t};${a};${sides(c).join(';').replace('.', ',')};15.03.2024`,
  );
  const printed = table(
    'Journal\n\nTrans #,Date,Account,Debit,Credit',
    (t, a, c, i) => `${i === 0 || i === 2 ? `${t},3/15/2024` : ','},${a},${sides(c).join()}`,
  );
  test.each<[string, string | Buffer, string]>([
    [
      'sorted by account',
      [header, ...rows.toSorted((a, b) => b.split(',')[1]!.localeCompare(a.split(',')[1]!))].join('\n'),
      '',
    ],
    ['in cents', inCents, '--minor-units 2'],
    [
      'with titles in camel case',
      inCents.replace(/.*/, 'id,transactionId,accountName,amountCents,createdAt'),
      '--minor-units 2',
    ],
    [
      'as psql prints it',
      `${inCents.replaceAll(',', ' | ').replace('\n', '\n--+--+--\n')}\n(8 rows)\n`,
      '--minor-units ledger',
    ],
    ['from a German spreadsheet', Buffer.from(`\ufeff${german.replaceAll('\n', '\r\n')}`, 'utf16le'), ''],
    ['as a printed report', `${printed}\nTOTAL,,,1513.00,1513.00`, ''],
    ['with positive debits', table(header!, (t, a, c) => `${t},${a},$${decimal(-c)},20240315`), '--credits minus'],
    [
      'with sides',
      table(`${header},side`, (t, a, c) => `${t},${a},${sides(c).join('')},2024-03-15,${c < 0 ? 'D' : 'credit'}`),
      '',
    ],
    [
      'with two columns id',
      table(`id,id,${header}`, (t, a, c, i) => `${i},7,${t},${a},${decimal(c)},2024-03-15`),
      '--ignore-columns',
    ],
    ['with its number in id', CLEAN.replace('transaction', 'id'), '--map transaction=id'],
    ['without a header', rows.join('\n'), `--columns ${header}`],
    [
      'with other titles',
      ['Beleg,Konto,amount,date', ...rows].join('\n'),
      '--map transaction=Beleg --map account=Konto',
    ],
  ])('%s has the same transfers', async (_, text, options) => {
    const result = await importText(text, '--json', ...options.split(' ').filter(Boolean));
    expect([result.stderr, result.json().at(-1)]).toMatchObject([
      expect.any(String),
      { results: { ok: 4 }, repeats: 4, skipped: 1 },
    ]);
  });

  test.each([
    [
      CLEAN.replace('12.00', '12.01'),
      'line 4: transaction sale does not balance: its credits exceed its debits by 0.01 USD',
    ],
    [CLEAN.replace('12.00', 'twelve'), 'line 6: "twelve" is not an amount'],
    [CLEAN.replace('12.00', '12.0001'), 'more decimal places than the ledger USD'],
    [CLEAN.replace('12.00', '12.00 EUR'), 'amount is in EUR'],
    [CLEAN.replace('sale,fees', ',fees'), 'the transaction is missing'],
    [CLEAN.replace('fees', ''), 'the account is missing'],
    [CLEAN.replace('03-15', '04-01'), 'has entries on 2024-04-01 and 2024-03-15'],
    [CLEAN.replace('date', 'day'), 'the column day ("2024-03-15") is not read'],
    [inCents, '--minor-units 2'],
    [
      'txn,date,account,debit,credit,Transaction Type\nj,2024-03-15,cash,7.00,,Voided\nj,2024-03-15,fees,,7.00,Voided\n',
      'Transaction Type ("Voided")',
    ],
  ])('with mistake %# sends nothing', async (text, message) => {
    const { offset } = node;
    expect((await importText(text, '--row-by-row')).stderr).toContain(message);
    expect(node.offset).toBe(offset);
  });

  test('is compared with expected balances', async () => {
    await node.client.transfer({
      debitAccount: 'in-transit:0:1:USD',
      creditAccount: 'in-transit:1:0:USD',
      amount: '1',
      ledger: 'USD',
    });
    const right = 'account,balance\nbank,-1500\nann,1490\nvoucher,-2.5\nshop,11.50\nfees,1\ntax,0\nTotal,0';
    expect(await compare(right)).toMatchObject({ exitCode: 0, stdout: matching('all 6 accounts') });
    const wrong = await compare(right.replace('1490', '1490.01').replace('fees', 'feez'), '--output', 'csv');
    expect([wrong.exitCode, ...wrong.stdout.trim().split(/\r?\n/).slice(1)]).toEqual([
      1,
      'ann,1490.01,1490.00,-0.01,',
      'feez,1,0,-1,no such account',
      'fees,0.00,1.00,1.00,not in the file',
    ]);
    expect(await compare('account,debit,credit\nvoucher,250,', '--only-listed', '--minor-units', '2')).toMatchObject({
      exitCode: 0,
    });
    expect(await compare('account,balance,currency\nfees,1,EUR', '--only-listed')).toMatchObject({ exitCode: 1 });
    for (const total of ['USD -1.00', '"$1.00, £10.00"'])
      expect(await compare(`account,balance\nfees,1\ntotal,${total}`, '--only-listed')).toMatchObject({ exitCode: 0 });
    for (const text of ['account,balance', `${right}\nann,1`, 'account,balance\nann,'])
      expect(await compare(text)).toMatchObject({ exitCode: 2 });
  });
});

describe('a payment of two entries', () => {
  const journal = (id: string) => `txn,account,amount,date\n${id},x,-5,2024-01-05\n${id},${id},5,2024-01-05`;
  const pay = (id: string) =>
    node.client.transfer({ id, debitAccount: 'x', creditAccount: id, amount: '5', ledger: 'USD' });

  test('is not paid again by a transfer with its id, and is refunded by that id', async () => {
    expect(await importText(journal('retried'))).toMatchObject({ exitCode: 0 });
    expect(await pay('retried')).toMatchObject({ result: matching('^exists_with_different') });
    expect(await node.run('reverse', 'retried', '1')).toMatchObject({ exitCode: 0 });
    expect(await node.run('reverse-transaction', 'retried', '1')).toMatchObject({ exitCode: 0 });
    expect(node.posted('retried')).toBe('3.00');
  });

  test('is not imported if the application has made it as a transfer', async () => {
    await pay('in-both');
    expect(await importText(journal('in-both'))).toMatchObject({ exitCode: 1, stderr: matching('Nothing was done') });
    expect(node.posted('in-both')).toBe('5.00');
  });
});

test('a transaction that passes midnight counts at its earliest time, unless the gap is long', async () => {
  const importUntil = (time: string) =>
    importText(
      `txn,account,amount,date\nnight,night,1,2024-06-01 ${time}-07\nnight,day,-1,2024-05-31 23:59:59.998-07`,
      '--time-zone',
      'America/Los_Angeles',
    );
  expect(await importUntil('00:05:00')).toMatchObject({ exitCode: 1, stderr: matching('give its entries one time') });
  expect(await importUntil('00:00:00.003')).toMatchObject({
    exitCode: 0,
    stderr: matching('transaction night passes midnight'),
  });
  const { transfers } = await node.client.getTransaction('night');
  expect(transfers).toMatchObject([{ effectiveTime: Date.parse('2024-06-01T06:59:59.998Z') * 1000 }]);
});

test("NULL in the output of Postgres' COPY is no account, description or label", async () => {
  const importWith = (account: string) => {
    const rows = [`copied,original,-1`, `copied,${account},1`].map((row) => `${row},2024-01-05,\\N,\\N`);
    const text = ['txn,account,amount,date,memo,order', ...rows].join('\n').replaceAll(',', '\t');
    return importText(text, '--label', 'order={order}');
  };
  expect(await importWith('\\N')).toMatchObject({ exitCode: 1, stderr: matching('the account is missing') });
  expect(await importWith('copied')).toMatchObject({ exitCode: 0 });
  const { labels = {}, transfers } = await node.client.getTransaction('copied');
  expect([labels, transfers[0]?.metadata.length]).toEqual([{}, 0]);
});

test('a historic overdraft stops a journal before it uses an id, and --force imports it', async () => {
  await node.client.openAccounts([{ name: 'tight', ledger: 'USD', minBalance: '0' }]);
  const text = 'txn,account,amount,date,order\nover,tight,-5,2024-01-05,7\nover,other,5,2024-01-05,7';
  const label = ['--label', 'orderId={order}'];
  expect(await importText(text, ...label)).toMatchObject({
    exitCode: 1,
    stderr: matching(/line 2: insufficient_funds.*\(transaction over: 5 from tight to other\)[^]*--force/),
  });
  expect(await importText(text, ...label, '--force')).toMatchObject({ exitCode: 0 });
  expect(node.posted('tight')).toBe('-5.00');
  expect((await node.client.getTransaction('over')).labels).toEqual({ orderId: '7' });
});

test.each([[[]], [['--force']]])(
  'a journal may grow, but a renumbered one sends nothing (%j)',
  async (force: string[]) => {
    const name = `numbered${force.length}`;
    const importAmounts = (...amounts: number[]) => {
      const rows = amounts.map(
        (amount, i) => `${i},${name}:bank,-${amount},2024-01-05\n${i},${name},${amount},2024-01-05`,
      );
      return importText(['txn,account,amount,date', ...rows].join('\n'), '--derive-ids', name, ...force);
    };
    expect(await importAmounts(1)).toMatchObject({ exitCode: 0 });
    expect(await importAmounts(1, 20)).toMatchObject({ exitCode: 0 });
    for (const amounts of [
      [1, 5, 20],
      [5, 1, 20],
    ])
      expect(await importAmounts(...amounts)).toMatchObject({ exitCode: 1, stderr: matching('renumbered') });
    const newestFirst = [20, 5, 1].map(
      (amount, i) => `${2 - i},${name}:bank,-${amount},2024-01-05\n${2 - i},${name},${amount},2024-01-05`,
    );
    const result = await importText(
      ['txn,account,amount,date', ...newestFirst].join('\n'),
      '--derive-ids',
      name,
      ...force,
    );
    expect(result).toMatchObject({ exitCode: 1, stderr: matching('renumbered') });
    expect(node.posted(name)).toBe('21.00');
  },
);

test('a table of transfers can give labels and force, which --ignore-columns does not drop unasked', async () => {
  await node.client.openAccounts([{ name: 'empty', ledger: 'USD', minBalance: '0' }]);
  const text = (id: string) => `id,from,to,amount,labels,force\n${id},empty,other,1,"{""a"":""b""}",t`;
  await importText(text('own'), '--label', 'source=old');
  expect(await node.client.getTransfer('own')).toMatchObject({ result: 'ok', labels: { a: 'b', source: 'old' } });
  expect(await importText(text('foreign'), '--ignore-columns')).toMatchObject({ exitCode: 2 });
  expect(await importText(text('foreign'), '--unused', 'labels', '--unused', 'force')).toMatchObject({ exitCode: 1 });
  expect(await importText(text('forced'), '--unused', 'labels', '--map', 'force=force')).toMatchObject({ exitCode: 0 });
});

test('a wrong code page does not open a second account beside the one that is meant', async () => {
  await node.client.openAccounts([{ name: 'Müller', ledger: 'USD' }]);
  const run = (encoding: string) =>
    importText(Buffer.from('id,from,to,amount\npage,a,Müller,1', 'latin1'), '--encoding', encoding);
  expect(await run('windows-1251')).toMatchObject({ exitCode: 1, stderr: matching('line 2: .*Mьller is Müller') });
  expect(await run('windows-1252')).toMatchObject({ exitCode: 0 });
  expect(node.posted('Müller')).toBe('1.00');
});

test('a dry run shows the range of days in the chosen zone', async () => {
  const text = 'id,from,to,amount,effective_time\nd-1,a,b,1,2024-06-01T01:00Z\nd-2,a,b,1,2024-01-01';
  const { stderr } = await importText(text, '--dry-run', '--time-zone', 'America/New_York');
  expect(stderr).toContain('The rows will count from 2024-01-01 to 2024-05-31.');
});

test('transactions share a call, with the results that they have in sequence', async () => {
  await node.client.openAccounts([{ name: 'purse', ledger: 'USD', minBalance: '0' }]);
  const rows = [
    '1,,a,purse,3',
    '2,t1,purse,b,1',
    '3,t1,purse,c,1',
    '4,t2,purse,b,1',
    '5,t2,purse,c,1',
    '6,t3,purse,b,1',
  ];
  const batch = jest.spyOn(Object.getPrototypeOf(node.client), 'batch');
  const result = await importText(['id,transaction,from,to,amount', ...rows].join('\n'), '--json');
  expect(result.json().at(-1)).toMatchObject({ results: { ok: 4, insufficient_funds: 1, linked_transfer_failed: 1 } });
  expect(batch).toHaveBeenCalledTimes(1);
  batch.mockRestore();
  const withInvalid = `id,transaction,from,to,amount,metadata_text\n7,t4,a,b,1,\n8,t5,a,b,1,${'x'.repeat(2000)}\n9,t6,a,b,1,`;
  expect((await importText(withInvalid, '--json')).json().at(-1)).toMatchObject({ results: { ok: 2 }, refused: 1 });
});

testUnless(missingProgram('hledger'), "hledger's postings import to hledger's balances", async () => {
  const journal = node.file(`2024-01-31 * (17) Pay, January ; a comment
  assets:bank  $2,400.50
  expenses:tax  $599.50
  income:salary

2024-02-01 Rent
  expenses:rent  $900
  expenses:tips  0
  assets:bank
  [budget:rent]  $-900
  [budget:spent]  $900
`);
  const hledger = (command: string) =>
    execFileSync('hledger', ['-f', journal, command, '-O', 'csv'], { encoding: 'utf8' });
  for (const command of ['print', 'register']) {
    expect(await node.run('import', node.file(hledger(command)), '--derive-ids', 'books')).toMatchObject({
      exitCode: 0,
    });
    expect(await compare(hledger('balance'), '--credits', 'minus', '--only-listed')).toMatchObject({ exitCode: 0 });
  }
  expect(node.posted('income:salary')).toBe('3000.00');
});

describe('a journal that has a transaction twice', () => {
  const journal = (name: string, header: string, rows: string[]) =>
    [`${header},txn,account,amount,date`, ...rows.map((row) => `${row.replaceAll('@', name)},2024-01-05`)].join('\n');
  const first = ['1,@-1,@:bank,-5', '2,@-1,@,5'];
  const second = ['3,@-2,@:bank,-1', '4,@-2,@,1'];

  test.each([
    ['joined', [...first, ...second, ...first], '6.00'],
    ['adjacent', [...first, ...first, ...second], '6.00'],
    ['cut', [first[0]!, ...second, ...first], '6.00'],
    ['distinct', [...first, ...second, '5,@-1,@:bank,-5', '6,@-1,@,5'], '11.00'],
  ])('counts each entry once (%s)', async (name, rows, posted) => {
    expect(await importText(journal(name, 'id', rows))).toMatchObject({ exitCode: 0 });
    expect(node.posted(name)).toBe(posted);
  });

  test.each([
    ['repeated', ['7,@-1,@:bank,-5', '7,@-1,@,5', '7,@-1,@:bank,-5', '7,@-1,@,5']],
    ['sorted', [',@-1,@:bank,-5', ',@-1,@:bank,-5', ',@-1,@,5', ',@-1,@,5']],
  ])('needs --copies if the copies are adjacent (%s)', async (name, rows) => {
    const stopped = await importText(journal(name, 'id', rows));
    expect(stopped).toMatchObject({ exitCode: 1, stderr: matching('appears again.*--copies skip') });
    for (const choice of ['skip', 'take']) await importText(journal(name + choice, 'id', rows), '--copies', choice);
    expect([name, `${name}skip`, `${name}take`].map((each) => node.posted(each))).toEqual(['0.00', '5.00', '10.00']);
  });

  test('adds up equal entries that some cell tells apart', async () => {
    const rows = ['a,@-1,@:bank,-5', 'a,@-1,@,5', 'b,@-1,@:bank,-5', 'b,@-1,@,5'];
    expect(await importText(journal('items', 'memo', rows))).toMatchObject({ exitCode: 0 });
    expect(node.posted('items')).toBe('10.00');
  });

  test.each([
    ['note', '--ignore-columns'],
    ['id', '--unused=id'],
  ])('sends nothing if the entries have no ids (%s)', async (title, option) => {
    const { offset } = node;
    const result = await importText(journal('twice', title, [...first, ...second, ...first]), option);
    expect(result).toMatchObject({
      exitCode: 1,
      stderr: matching('line 2: transaction twice-1 appears again in line 6'),
    });
    expect(node.offset).toBe(offset);
  });
});

test.each([
  ['plain', []],
  ['prefixed', ['--derive-ids', 'old']],
])("the case of a transaction's UUID does not matter (%s)", async (name, options: string[]) => {
  const uuid = 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11';
  for (const id of [uuid, uuid.toUpperCase()]) {
    const text = `txn,account,amount,date\n${id},${name}:bank,-1,2024-01-05\n${id},${name},1,2024-01-05`;
    expect(await importText(text, ...options)).toMatchObject({ exitCode: 0 });
  }
  expect(node.posted(name)).toBe('1.00');
});
