import { matching } from '../run-command';
import { StatementNode } from './statement-node';
import { writeWorkbook } from './workbook-file';

const node = new StatementNode();

/** Lines are separated by `|`, and options by spaces. */
type Case<T> = [name: string, lines: string, options: string, expected: T];
const text = (lines: string): string => `${lines.replaceAll('|', '\n')}\n`;
const words = (options: string): string[] => (options === '' ? [] : options.split(' '));

const ROWS = '2025-01-05,Wages,1000.00|2025-01-20,Rent,-400.00';
const PLAIN = `Date,Description,Amount|${ROWS}`;
const RUNNING = 'Date,Description,Amount,Balance|2025-01-05,Wages,1000.00,1000.00|2025-01-20,Rent,-400.00,600.00';
const unsigned = (column: string, into: string, out: string): string =>
  `Date,Description,Amount,${column}|2025-01-05,Wages,1000.00,${into}|2025-01-20,Rent,400.00,${out}`;
const withStatus = (column: string, booked: string, other: string): string =>
  `Date,Description,Amount,${column}|2025-01-05,Wages,600.00,${booked}|2025-01-20,Shop,-7.00,${other}`;
const FEES = 'Date,Description,Amount,Fee|2025-01-05,Wages,1000.00,0.00|2025-01-20,Rent,-398.00,2.00';
const CREDITS = 'Date,Description,Debit,Credit|2025-01-05,Refund,,-1000.00|2025-01-20,Shop,400.00,';

test.each<Case<string>>([
  ['a column of directions', unsigned('Transaction Type', 'credit', 'debit'), '', '600.00'],
  ['Dutch directions', unsigned('Af Bij', 'Bij', 'Af'), '', '600.00'],
  ['own words', unsigned('B/A', 'A', 'B'), '--map direction=B/A --direction A=in --direction B=out', '600.00'],
  ['a direction behind the amount', 'Date,Amount|2025-01-05,1000.00 CR|2025-01-20,400.00 DR', '', '600.00'],
  ['a card, mapped as debits', PLAIN, '--map debit=Amount --charges plus', '-600.00'],
  ['credits with a minus', CREDITS, '--credits minus', '600.00'],
  [
    'a column Transaction',
    'Date,Transaction,Code,Amount|2025-01-05,DEBIT,BA,-5|2025-01-06,CREDIT,GT,605',
    '--unused Code',
    '600.00',
  ],
  ['a declined row', withStatus('State', 'COMPLETED', 'DECLINED'), '--map status=State', '600.00'],
  [
    'a pending row, left out',
    withStatus('Info', 'Umsatz gebucht', 'Umsatz vorgemerkt'),
    '--map status=Info --status *vorgemerkt=skip',
    '600.00',
  ],
  ['a pending row, taken', withStatus('Status', 'Posted', 'Pending'), '--status Pending=take', '593.00'],
  ['a fee, mapped', FEES, '--map fee=Fee --set fee_account=fees', '600.00'],
  [
    'a fee that the balance includes',
    RUNNING.replace('Balance', 'Balance,Fee').replace(/00(?=\||$)/g, '00,2'),
    '--unused Fee',
    '600.00',
  ],
  ['a total', `${PLAIN}|,Total,600.00`, '', '600.00'],
  ['a total without a label', `${PLAIN}|,,600.00`, '', '600.00'],
  ['totals of both directions', `${PLAIN}|Total credits,,1000.00|Total debits,,400.00|End of statement`, '', '600.00'],
  ['subtotals', `${PLAIN}|,Subtotal,600.00|2025-02-01,Shop,-7.00|,Subtotal,-7.00|,Total,593.00`, '', '593.00'],
  ['a payment to Total', `${PLAIN}|2025-01-21,TOTAL,-50.00|2025-01-22,Balance transfer,-50.00`, '', '500.00'],
  [
    'balances as titles',
    `Beginning balance as of 01/01/2025,,50.00|Ending balance,,650.00||${PLAIN}`,
    '--opening-balance equity',
    '650.00',
  ],
  [
    'an opening balance, booked',
    `Date,Memo,Amount|2025-01-01,Opening balance,50.00|${ROWS}`,
    '--opening-balance equity',
    '650.00',
  ],
  [
    'the debt of a card',
    'Date,Debit,Credit,Balance|2025-01-05,80,,80|2025-01-06,,30,50',
    '--map owed=Balance',
    '-50.00',
  ],
  [
    'columns by number',
    '2025-01-05;Wages;1000,00|2025-01-20;Credit;-400,00',
    '--map effective_time=1 --map amount=3 --unused 2',
    '600.00',
  ],
  ['columns by name', ROWS, '--columns Date,Description,Amount', '600.00'],
  ['a currency in the header', 'Datum;Betrag (USD);Saldo (USD)|05.01.2025;1.000,00;1.000,00', '', '1000.00'],
  ['a gap, on request', RUNNING.replace('600.00', '500.00'), '--ignore-balances', '600.00'],
  ['--set twice', PLAIN, '--set counter_account=a --set counter_account=b', '600.00'],
])('%s gives the right balance', async (_, lines, options, balance) => {
  const own = node.newName();
  expect(await node.bank(own, text(lines), ...words(options))).toMatchObject({ exitCode: 0 });
  expect(node.posted(own)).toBe(balance);
});

test.each<Case<RegExp>>([
  ['a running balance', RUNNING.replace('600.00', '500.00'), '', /line 3: the balance is 500.00, but .* make 600.00/],
  ['a closing balance', `${PLAIN}|,Opening balance,0|,Closing balance,601`, '', /line 5: the balance is 601.00/],
  ['a total', `${PLAIN}|,Summe,700.00`, '', /line 4: the total is 700.00, but the rows add up to 600.00/],
  ['a total with a date', `${PLAIN}|2025-01-31,Total,600.00`, '', /line 4: 600.00 is the sum of the rows before/],
  ['a total in an unknown language', `${PLAIN}|,Yhteensä,600.00`, '', /line 4: the row has no date/],
  ['an unreadable amount', `${PLAIN}|2025-01-21,Shop,ten`, '', /line 4: amount "ten" is not an amount/],
  ['too many decimals', `${PLAIN}|2025-01-21,Shop,0.001`, '', /line 4: amount_precision/],
  ['unknown directions', unsigned('Type', 'Transfer', 'Card'), '', /direction "Transfer" is unknown; .*--direction/],
  ['unknown marks', unsigned('X', 'A', 'B'), '', /no field reads X \("A", "B"\)/],
  ['signs against the direction', unsigned('Type', 'Debit', 'Credit').replace('400', '-400'), '', /--map debit=/],
  ['credits with a minus', CREDITS, '', /every credit has a minus.*--credits minus/],
  ['a mark on credits alone', 'Date,Amount|2025-01-05,10.00 CR|2025-01-06,4.00', '', /--set direction=out/],
  ['a pending row', withStatus('Status', 'Posted', 'Pending'), '', /line 3: .*--status Pending=take/],
  ['a flag', withStatus('Reversed', 'no', 'yes'), '', /column Reversed \("no", "yes"\) is not read.*--skip/],
  ['a status as a type', withStatus('Type', 'Credit', 'Declined'), '', /Type \("Declined"\).*--skip Type=Declined/],
  ['a status as a text', withStatus('Buchungstext', 'Lohn', 'vorgemerkt'), '', /--skip Buchungstext=vorgemerkt/],
  ['a status as a note', withStatus('Info', 'Umsatz gebucht', 'Umsatz vorgemerkt'), '', /Info=Umsatz vorgemerkt/],
  ['a shifted row', 'Date,Memo,Amount,|2025-01-05,Pay,5.00|2025-01-06,Shop,-1,200.00', '', /may have shifted the row/],
  ['a fee', FEES, '', /column Fee .* is not read; add --map fee=Fee/],
  ['currencies', withStatus('Ccy', 'USD', 'EUR'), '', /column Ccy .* is not read; add --map currency=Ccy/],
  ['another currency in the header', 'Date,Amount (EUR)|2025-01-05,5', '', /amount is in EUR/],
  ['half a pair of columns', 'Date,Spent,Credit|2025-01-05,0,5|2025-01-06,4,0', '', /--map debit=Spent/],
  [
    'an opening balance like a payment',
    `Date,Memo,Amount|2025-01-01,Opening balance,50.00|${ROWS}`,
    '',
    /--opening-balance/,
  ],
  [
    'another closing balance',
    RUNNING.replace(',1000.00|', ',1050.00|').replace('600', '650'),
    '--check-balance',
    /would hold 600.00/,
  ],
  ['no header', ROWS, '', /no header found.*--columns/],
  ['a zone of America or China', 'Date,Amount|2025-07-01 09:00 CST,5', '', /zone CST.*--time-zone/],
  ['an ambiguous zone', 'Date,Amount|2025-07-01 09:00 BST,5', '', /zone BST.*--time-zone/],
])('%s stops the import', async (_, lines, options, why) => {
  const before = node.offset;
  const done = await node.bank(node.newName(), text(lines), ...words(options));
  expect(done.stderr).toMatch(why);
  expect([done.exitCode > 0, node.offset]).toEqual([true, before]);
});

test('reports the amounts moved, and whether the file could be checked', async () => {
  const own = node.newName();
  expect(await node.bank(own, text(PLAIN))).toMatchObject({
    stdout: matching(new RegExp(`${own} +1000.00 +400.00 +- +600.00 +nothing`)),
    stderr: matching(/the file offers no check/),
  });
  const later = 'Date,Amount,Balance|2025-03-01,-1.00,99.00|2025-03-02,-1.00,98.00';
  const options = ['--json', '--opening-balance', 'none', '--overlap', 'take'];
  expect((await node.bank(own, text(later), ...options)).json().at(-1)).toMatchObject({
    statements: [
      { moneyOut: '2.00', opening: '100.00', closing: '98.00', balance: '598.00', checks: ['running balance'] },
    ],
    notes: [matching(/holds 598.00, but the statement closes at 98.00/)],
  });
});

test('the opening balance can be booked afterwards', async () => {
  const own = node.newName();
  const file = text('Date,Amount,Balance|2025-03-01,-1.00,99.00');
  expect((await node.bank(own, file, '--opening-balance', 'none')).stderr).toMatch(/warning: .*--opening-balance/);
  await node.bank(own, file, '--opening-balance', 'equity');
  expect(node.posted(own)).toBe('99.00');
});

test('the oldest row is paid first, also across the blocks of a large file', async () => {
  const own = node.newName();
  await node.client.openAccounts([{ name: own, ledger: 'USD', minBalance: '0' }]);
  const day = (i: number): string => new Date(Date.UTC(2020, 0, 1 + i)).toISOString().slice(0, 10);
  const rows = Array.from({ length: 301 }, (_, i) => `${day(i)},${i % 2 === 0 ? 5 : -5},${'x'.repeat(2000)}`);
  expect(await node.bank(own, text(['Date,Amount,Note', ...rows.reverse()].join('|')))).toMatchObject({ exitCode: 0 });
  expect(node.posted(own)).toBe('5.00');
});

test('a row that the ledger would refuse stops the statement, and burns no id', async () => {
  const own = node.newName();
  await node.client.openAccounts([{ name: own, ledger: 'USD', minBalance: '0' }]);
  const file = text('Date,Amount,Balance|2025-01-05,10.00,110.00|2025-01-06,-50.00,60.00');
  expect((await node.bank(own, file, '--opening-balance', 'none')).stderr).toMatch(
    /line 3: insufficient_funds.*--opening-balance/,
  );
  for (let i = 0; i < 2; i++) {
    expect(await node.bank(own, file, '--opening-balance', 'equity', '--check-balance')).toMatchObject({ exitCode: 0 });
  }
  expect(node.posted(own)).toBe('60.00');
});

test.each<[string, string, number]>([
  ['23-Jan-25', '', Date.UTC(2025, 0, 23)],
  ['23. März 2025', '', Date.UTC(2025, 2, 23)],
  ['"Thu, Jan 23, 2025"', '', Date.UTC(2025, 0, 23)],
  ['20250123', '', Date.UTC(2025, 0, 23)],
  ['2025-07-01 09:00 America/Los_Angeles', '', Date.UTC(2025, 6, 1, 16)],
  ['2025-07-01 09:00 AEST', '--time-zone Europe/Paris', Date.UTC(2025, 5, 30, 23)],
  ['18/07/2025 09:00:00 BST', '--time-zone Europe/London', Date.UTC(2025, 6, 18, 8)],
])('the date %s', async (date, options, ms) => {
  const own = node.newName();
  await node.bank(own, text(`Transaction ID,Date,Amount|${own},${date},5`), ...words(options));
  expect(await node.client.getTransfer(own)).toMatchObject({ effectiveTime: ms * 1000 });
});

describe('PayPal', () => {
  const paypal = (own: string, lines: string, ...options: string[]): ReturnType<typeof node.run> =>
    node.run(
      'import',
      node.file(text(lines.replaceAll('ID-', own))),
      '--profile',
      'paypal',
      '--own-account',
      own,
      ...options,
    );
  const PENDING =
    'Date,Time,TimeZone,Type,Status,Currency,Gross,Fee,Net,Transaction ID,Balance|' +
    '10/19/2025,09:00:00,PDT,Payment,Completed,USD,-8.00,0.00,-8.00,ID-a,-8.00|' +
    '10/19/2025,09:00:00,PDT,Bank Deposit,Pending,USD,8.00,0.00,8.00,ID-b,0.00|' +
    '10/20/2025,09:00:00,PDT,Authorization,Pending,USD,-3.00,0.00,-3.00,ID-c,0.00|' +
    '10/22/2025,11:00:00,PDT,Payment,Completed,USD,20.00,-1.00,19.00,ID-d,19.00';

  test('the balance says which pending rows count', async () => {
    const own = node.newName();
    expect((await paypal(own, PENDING, '--only', 'Status=Completed')).stderr).toMatch(/line 3: .*balance counts it/);
    expect(await paypal(own, PENDING)).toMatchObject({ exitCode: 0, stderr: matching(/left out: line 4/) });
    expect(node.posted(own)).toBe('19.00');
  });

  describe.each(['oldest', 'newest'])('rows of one second, with the %s first', (order) => {
    const PAYMENT = 'Payment,Completed,USD,8.00,0.00,8.00,ID-a,8.00';
    test.each([
      ['a pending row', [PAYMENT, 'Authorization,Pending,USD,-3.00,0.00,-3.00,ID-b,8.00'], '8.00'],
      ['a denied row', [PAYMENT, 'Payment,Denied,USD,5.00,0.00,5.00,ID-b,8.00'], '8.00'],
      ['a pending row that counts', [PAYMENT, 'Bank Deposit,Pending,USD,5.00,0.00,5.00,ID-b,13.00'], '13.00'],
    ])('the balances give the order if the later one is %s', async (_name, rows, posted) => {
      const own = node.newName();
      const lines = (order === 'newest' ? [...rows].reverse() : rows).map((row) => `10/19/2025,09:00:00,PDT,${row}`);
      const result = await paypal(own, [PENDING.split('|')[0], ...lines].join('|'));
      expect([result.exitCode, /the newest row comes first/.test(result.stderr)]).toEqual([0, order === 'newest']);
      expect(node.posted(own)).toBe(posted);
    });
  });

  test('a German report, with a memo under the id of its payment', async () => {
    const own = node.newName();
    const report =
      'Datum;Uhrzeit;Zeitzone;Typ;Status;Währung;Brutto;Gebühr;Netto;Transaktionscode;Guthaben;Auswirkung auf Guthaben|' +
      '19.10.2025;09:00:00;CEST;Zahlung;Abgeschlossen;USD;1.020,00;-1,00;1.019,00;ID-a;1.019,00;Haben|' +
      '19.10.2025;09:00:00;CEST;Artikel;Abgeschlossen;USD;1.020,00;0,00;1.020,00;ID-a;1.019,00;Memo';
    expect(await paypal(own, report)).toMatchObject({ exitCode: 0 });
    expect(node.posted(own)).toBe('1019.00');
  });
});

describe('total rows below a list', () => {
  test('open no account, unless they are not really totals', async () => {
    const list = (limit: number): string => node.file(text(`name,max_balance|Ann,100|Ben,200|Total,${limit}`));
    expect(await node.run('import', list(300), '--ledger', 'USD')).toMatchObject({
      stdout: matching(/ok +2/),
      stderr: matching(/line 4 is a total/),
    });
    expect(await node.run('import', list(5), '--ledger', 'USD')).toMatchObject({
      stdout: matching(/ok +3/),
      stderr: matching(/named Total/),
    });
  });

  test('are checked against the transfers', async () => {
    const list = (sum: number): string => node.file(text(`id,from,to,amount|t1,a,b,1|t2,a,b,2|Total,,,${sum}`));
    expect((await node.run('import', list(4), '--ledger', 'USD')).stderr).toMatch(/line 4: the total is 4.00/);
    expect(await node.run('import', list(3), '--ledger', 'USD')).toMatchObject({
      exitCode: 0,
      stdout: matching(/ok +2/),
    });
  });
});

test('a workbook with hidden rows or placeholders for formulas is not imported', async () => {
  const cells = (...texts: string[]): string =>
    texts.map((each) => `<c t="inlineStr"><is><t>${each}</t></is></c>`).join('');
  const imported = async (result: number): ReturnType<typeof node.run> => {
    const path = node.file('');
    const rows = `<row>${cells('id', 'from', 'to', 'amount')}</row><row hidden="1">${cells('w', 'a', 'b')}<c><f>5*2</f><v>${result}</v></c></row>`;
    await writeWorkbook(path, { sheets: { May: rows }, calculation: 'fullCalcOnLoad="1"' });
    return node.run('import', path, '--ledger', 'USD');
  };
  expect(await imported(0)).toMatchObject({ exitCode: 2, stderr: matching(/row 2 has not been calculated/) });
  expect(await imported(10)).toMatchObject({ exitCode: 2, stderr: matching(/hides or filters out row 2;/) });
});
