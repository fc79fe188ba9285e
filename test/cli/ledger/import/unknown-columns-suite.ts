import { mapOption, quoted } from '../../../../src/books/import-files/option-text';
import { SeededRandom } from '../../../support/seeded-random';
import { testSeed } from '../../../support/test-seed';
import { testSize } from '../../../support/test-size';
import { decimal } from './random-statement';
import { StatementNode } from './statement-node';

const node = new StatementNode();
const seed = testSeed('COLUMNS_SEED');
process.stderr.write(`to repeat: COLUMNS_SEED=${seed} ./scripts/test test/cli/ledger/import/bank-statements.test.ts\n`);
const UNKNOWN = 'Zorp';

/** Columns, and the options that a statement with them needs. */
const LAYOUTS: [columns: string, ...options: string[]][] = [
  ['Date,Description,Amount,Currency'],
  ['Date,Description,Amount,Balance', '--opening-balance', 'equity'],
  ['Booking Date,Value Date,Description,Debit,Credit'],
  ['Transaction Date,Posting Date,Debit,Credit,Balance', '--opening-balance', 'none'],
  ['Date,Description,Betrag,Direction'],
  ['Date,Description,Betrag,CR/DR', '--direction', '=out'],
  ['Date,Description,Amount,Status'],
  ['Date,Description,Amount,Fee', '--map', 'fee=Fee', '--map', 'fee=', '--set', 'fee_account=fees'],
];

function randomRows(random: SeededRandom, round: number): Record<string, string>[] {
  const dateOf = [
    (day: number) => `2025-05-${day}`,
    (day: number) => `${day}.05.2025`,
    (day: number) => `${day} May 2025`,
  ][random.below(3)]!;
  let balance = random.below(100_000);
  return Array.from({ length: 3 + random.below(4) }, (_, i) => {
    const [size, isIn] = [500 + random.below(90_000), i < 2 ? i === 0 : random.chance(0.5)];
    balance += isIn ? size : -size;
    return {
      ...Object.fromEntries(['Date', 'Booking Date', 'Transaction Date'].map((name) => [name, dateOf(13 + i)])),
      ...Object.fromEntries(['Value Date', 'Posting Date'].map((name) => [name, dateOf(14 + i)])),
      Description: `Shop ${random.below(99)}`,
      Amount: decimal(isIn ? size : -size),
      Betrag: decimal(size),
      [isIn ? 'Credit' : 'Debit']: decimal(size),
      Direction: isIn ? 'C' : 'D',
      'CR/DR': isIn ? 'CR' : '',
      Balance: decimal(balance),
      Currency: 'USD',
      Status: i === 1 ? 'Declined' : 'Completed',
      Fee: [decimal(1 + random.below(300)), `${1 + 2 * random.below(5)}`, decimal(size + 1 + random.below(300))][
        round % 3
      ]!,
    };
  });
}

async function imported(header: string[], rows: string[][], options: string[]) {
  const [own, offset] = [node.newName(), node.offset];
  const lines = [[...header, 'Transaction ID'], ...rows.map((row, i) => [...row, `${own}-${i}`])];
  const { exitCode, stderr } = await node.bank(own, lines.join('\n'), ...options);
  const lookups = await Promise.allSettled(rows.map((_, i) => node.client.getTransfer(`${own}-${i}`)));
  const payments = lookups.map((one) =>
    one.status === 'fulfilled' ? [one.value.amountMoved, one.value.effectiveTime] : one.reason.code,
  );
  return { exitCode, stderr, hasWritten: node.offset !== offset, books: [node.posted(own), ...payments] };
}

test.each(LAYOUTS.map(([columns, ...options]) => [columns, options] as const))(
  'renaming a column of %s changes nothing, or stops the import and is named',
  async (columns, options) => {
    const [random, header] = [new SeededRandom(seed + columns.length), columns.split(',')];
    // Only the fees differ in kind from round to round.
    for (let round = 0; round < testSize(header.includes('Fee') ? 3 : 1, 40); round++) {
      const rows = randomRows(random, round).map((row) => header.map((name) => row[name] ?? ''));
      const original = await imported(header, rows, options);
      expect(original).toEqual({ ...original, exitCode: 0, hasWritten: true });
      for (const [i, renamed] of header.entries()) {
        const result = { renamed, ...(await imported(header.with(i, UNKNOWN), rows, options)) };
        // Whole numbers under an unknown name are no evidence of a fee, so the column is only reported.
        const isReported = renamed === 'Fee' && round % 3 === 1;
        const books = isReported ? {} : { books: original.books };
        const expected = result.exitCode === 0 ? books : { hasWritten: false };
        expect(result).toEqual({ ...result, ...expected, stderr: expect.stringContaining(UNKNOWN) });
      }
    }
  },
);

test.each([
  ['Date,Amount,X|2025-05-02,100.00,|2025-05-03,70.00,CR', '--map direction=X --direction CR=in --direction =out'],
  ['Date Posted,Amount|2025-05-02,-30.00', "--map 'effective_time=Date Posted'"],
  ['Date Posted,Amount|2 May,-30.00', '--set effective_time='],
  ...['1.50', '45.00', '-2', 'R$ 2', '2 USD'].map((fee) => [`Date,Amount,X|2025-05-02,-30.00,${fee}`, '--unused X']),
  ...['Tax', 'Foreign tax', 'Merchant discount', 'Card levy', 'Currency conversion cost', 'FxRateMarkup'].map(
    (name) => [`Date,Amount,${name}|2025-05-02,-30.00,2`, `--unused ${quoted(name)}`],
  ),
  ['Date,Amount,X|2025-05-02,-10.00,5.00|2025-05-03,-20.00,5.00', '--unused X'],
  ['Date,Amount,X|2025-05-02,-10.00,n/a|2025-05-03,-20.00,20.00', '--unused X'],
  ['Date,Amount,X|2025-05-02,-10.00,free|2025-05-03,-10.00,free|2025-05-04,-10.00,0.50', '--unused X'],
  ['Date,Amount,Surcharge|2025-05-02,-30.00,30.00', '--unused Surcharge'],
  ['Date,Amount,X|2025-05-02,-30,1500', '--unused X'],
  ['Date,Amount,X|2025-05-02,-17.25,0.5|2025-05-03,-12.75,|2025-05-04,-1,0.5|2025-05-05,1,', '--unused X'],
  [
    'Date,Amount,Status,Payment Status|2025-05-02,-30.00,Booked,Paid|2025-05-03,-5.00,Booked,Failed',
    "--map 'status=Payment Status'",
  ],
  [
    'Date,Amount,Balance,Ledger Balance|2025-05-02,-10.00,90.00,-10.00|2025-05-03,-20.00,70.00,-30.00',
    "--map 'balance=Ledger Balance'",
  ],
  ['Date,Amount,X|2025-05-02,-30.00,EUR', '--set currency='],
])('%s stops, and the suggested %s settles it', async (lines, advice) => {
  const [own, file] = [node.newName(), lines.replaceAll('|', '\n')];
  expect(await node.bank(own, file)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(advice) });
  const options = advice.match(/'[^']*'|\S+/g)!.map((word) => word.replaceAll("'", ''));
  expect(await node.bank(own, file, ...options)).toMatchObject({ exitCode: 0 });
  expect(node.posted(own)).toBe('-30.00');
});

test('columns that cannot change the result are listed as not used', async () => {
  const file =
    'Date,Due,Amount,Left,Exchange Rate,Cheque\n2025-05-02,2025-06-01,-30.00,5.00,2.10,7\n2025-05-03,2025-06-02,9.00,14.00,0.40,8';
  expect(await node.bank(node.newName(), file)).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining('columns: Date (effective_time), Due (not used), Amount (amount), Left (not used)'),
  });
});

test('a column of numbers has neither dates nor amounts', async () => {
  expect(await node.bank(node.newName(), 'No,Cheque,Booking Date,Amount\n17,18.0,2025-05-02,-30.00')).toMatchObject({
    exitCode: 0,
  });
});

test.each(['VAT', 'MwSt', 'Sales Tax', 'Rate'])('the column %s only describes the payment', async (name) => {
  const own = node.newName();
  expect(await node.bank(own, `Date,Amount,${name}\n2025-05-02,-30.00,2.10`)).toMatchObject({ exitCode: 0 });
  expect(node.posted(own)).toBe('-30.00');
});

test('references, card numbers and a copy of the amounts are not fees', async () => {
  const file = 'Date,Amount,Card No.,CheckId,A,B,C,D,E\n2025-05-02,-30.00,4417,12,INV 17,0017,88123456,30.00,19%';
  expect(await node.bank(node.newName(), file)).toMatchObject({ exitCode: 0 });
});

test('a second column of amounts stops the import, and leaving it out keeps the fee', async () => {
  const [own, file] = [node.newName(), 'Date,Amount,Fee,Levy\n2025-05-02,-30.00,1.19,0.19'];
  const options = ['--map', 'fee=Fee', '--set', 'fee_account=fees'];
  expect(await node.bank(own, file, ...options)).toMatchObject({
    exitCode: 2,
    stderr: expect.stringMatching(/--unused Levy/),
  });
  await node.bank(own, file, ...options, '--unused', 'Levy');
  expect(node.posted(own)).toBe('-31.19');
});

test('columns that repeat only the debits or only the credits are not fees', async () => {
  const file = 'Date,Amount,A,B\n2025-05-02,-30,30,\n2025-05-03,8,0,8\n2025-05-04,-4,4,';
  expect(await node.bank(node.newName(), file)).toMatchObject({ exitCode: 0 });
});

test.each([
  ['Card purchase', 'Salary', '-30.00'],
  ['借', '贷', '-30.00'],
  ['Para çıkışı', '', '-30.00'],
  ['Direct debit', 'Direct debit', '-170.00'],
])('the likely directions "%s" and "%s" in an unknown column stop the import', async (out, other, balance) => {
  const [own, file] = [node.newName(), `Date,Amount,Zorp\n2025-05-02,100.00,${out}\n2025-05-03,70.00,${other}`];
  expect(await node.bank(own, file)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('direction=Zorp') });
  await node.bank(own, file, '--map', 'direction=Zorp', '--direction', `${other}=in`, '--direction', `${out}=out`);
  expect(node.posted(own)).toBe(balance);
});

test.each([
  'Date,Amount,Payer,Category,X,Y|2025-05-02,10.00,Ann,Gifts,usd,A-1|2025-05-03,20.00,Bob,Dues,usd,A-2',
  'Date,Amount,X|2025-05-02,40.00,Blue|2025-05-03,-10.00,Green',
  'Date,Amount,X,Balance|2025-05-02,10.00,Blue,10.00|2025-05-03,20.00,Green,30.00',
  'Date,Amount,Tax,Balance|2025-05-02,30.00,2.10,30.00',
  'Date,Amount,Tax,X,Balance|2025-05-02,40.00,2.10,,40.00|2025-05-03,-10.00,,7,30.00',
  'Date,Amount,Tax included,Points,X|2025-05-02,30.00,2.10,3,4417',
  'Date,Amount,X|2025-05-02,6.00,1|2025-05-03,7.00,2|2025-05-04,8.00,3|2025-05-05,9.00,4',
])('%s needs no option', async (lines) => {
  const own = node.newName();
  expect(await node.bank(own, lines.replaceAll('|', '\n'))).toMatchObject({ exitCode: 0 });
  expect(node.posted(own)).toBe('30.00');
});

test('balances prove nothing about the rows after the last of them', async () => {
  const file = 'Date,Amount,Fee,Balance\n2025-05-02,40.00,,40.00\n2025-05-03,-10.00,,30.00\n2025-05-04,-5.00,1.00,';
  expect(await node.bank(node.newName(), file)).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('fee=Fee'),
  });
});

test.each([
  ['Team', 'Juniors', 'Seniors', 'Juniors'],
  ['Flat', '12', '7', '3'],
  ['Flat', 'A', 'B', 'D'],
  ['Block', 'A', 'B', 'A'],
  ['Hours', '1.5', '2', '0.5'],
  ['Reminded', '', 'x', ''],
])('the column %s with %s, %s and %s cannot change the books', async (title, ...cells) => {
  const own = node.newName();
  const file = [`Date,Amount,${title},`, ...cells.map((cell, i) => `2025-05-1${i},${20 + 10 * i}.00,${cell},`)].join(
    '\n',
  );
  expect(await node.bank(own, file)).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining(`${title} (not used)`),
  });
  expect(node.posted(own)).toBe('90.00');
});

test('--unused refuses a column that is used', async () => {
  expect(await node.bank(node.newName(), 'Date,Amount\n2025-05-02,1.00', '--unused', 'date')).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('Date, which is used as effective_time'),
  });
});

test.each([
  ['Payer', [], 'Payer (label statement:party)'],
  ['Payer', ['--unused', 'Payer'], 'Payer (not used)'],
  ['Payer', ['--set', 'id=paid-{Date}'], 'Payer (not used)'],
  ['Team', [], 'Team (not used)'],
])('the report says whether the column %s is stored with %j', async (title, options, printed) => {
  const [own, name] = [node.newName(), `Ann ${node.newName()}`];
  const { stderr } = await node.bank(own, `Date,Description,Amount,${title}\n2025-05-02,Dues,1.00,${name}`, ...options);
  expect(stderr).toContain(printed);
  const { stdout } = await node.run('consume', '--output', 'json');
  expect(stdout.includes(name)).toBe(!printed.includes('not used'));
});

const rents = (title: string, first: string, second: string): string =>
  `Date,Description,Amount,${title}\n2025-05-05,Rent,400.00,${first}\n2025-05-06,Rent,410.00,${second}`;

test.each([
  ['Flat', 'C', 'D'],
  ['Team', 'H', 'S'],
  ['Category', 'c', 'd'],
  ['Room Type', 'C', 'S'],
  ['Part', 'C', 'D'],
  ['Initials', 'CR', 'AF'],
  ['Label', '+', '-'],
  ['Card Type', 'Credit', 'Debit'],
  ['Debit/Credit Card', 'Credit', 'Debit'],
  ['Credit or Debit Card', 'C', 'D'],
])('the column %s with %s and %s is a direction only on request', async (title, first, second) => {
  const [file, offset] = [rents(title, first, second), node.offset];
  const stopped = { exitCode: 2, stderr: expect.stringContaining(mapOption('direction', title)) };
  expect(await node.bank(node.newName(), file)).toMatchObject(stopped);
  expect(node.offset).toBe(offset);
  for (const [option, value, balance] of [
    ['--set', 'direction=in', '810.00'],
    ['--unused', title, '810.00'],
    ['--map', `direction=${title}`, '-10.00'],
  ] as const) {
    const own = node.newName();
    await node.bank(own, file, option, value);
    expect([option, node.posted(own)]).toEqual([option, balance]);
  }
});

test.each([
  ...['Type', 'Transaction Type', 'D/C', 'Dr/Cr Flag', 'DRCRIND', 'Tipo', ''].map((title) => [title, 'C', 'D']),
  ...['S/H-Kennzeichen', 'Buchungsart'].map((title) => [title, 'H', 'S']),
  ['Code', 'CR', 'DR'],
  ['Zorp', '+', '-'],
  ['Zorp', 'In', 'Out'],
  ['Category', 'Income', 'Expense'],
])('the column "%s" with %s and %s has directions', async (title, first, second) => {
  const own = node.newName();
  expect(await node.bank(own, rents(title, first, second))).toMatchObject({ exitCode: 0 });
  expect(node.posted(own)).toBe('-10.00');
});

test.each([
  ['-10.00', 'Flat (direction)'],
  ['810.00', 'Flat (not used)'],
])('a running balance of %s decides whether C and D are directions', async (balance, printed) => {
  const [header, ...rows] = rents('Flat,Balance', 'C,400.00', `D,${balance}`).split('\n');
  for (const ordered of [rows, rows.toReversed()]) {
    const own = node.newName();
    const result = await node.bank(own, [header, ...ordered].join('\n'));
    expect(result).toMatchObject({ exitCode: 0, stderr: expect.stringContaining(printed) });
    expect(node.posted(own)).toBe(balance);
  }
});
