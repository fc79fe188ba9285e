import { quoted } from '../../../../src/books/import-files/needs';
import { wordsOf } from '../../../../src/cli/ledger/command-line';
import { SeededRandom } from '../../../support/seeded-random';
import { testSeed } from '../../../support/test-seed';
import { testSize } from '../../../support/test-size';
import { ledger, matching } from '../run-command';
import { decimal } from './random-statement';
import { StatementNode } from './statement-node';

const node = new StatementNode();
const seed = testSeed('COLUMNS_SEED');
process.stderr.write(`to repeat: COLUMNS_SEED=${seed} ./scripts/test test/cli/ledger/import/bank-statements.test.ts\n`);
const UNKNOWN = 'Zorp';
const fileOf = (lines: string): string => lines.replaceAll('|', '\n');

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
  'renaming a column of %s stops the import, which names it',
  async (columns, options) => {
    const [random, header] = [new SeededRandom(seed + columns.length), columns.split(',')];
    for (let round = 0; round < testSize(1, 40); round++) {
      const rows = randomRows(random, round).map((row) => header.map((name) => row[name] ?? ''));
      const original = await imported(header, rows, options);
      expect(original).toEqual({ ...original, exitCode: 0, hasWritten: true });
      for (const [i, renamed] of header.entries()) {
        const result = { renamed, ...(await imported(header.with(i, UNKNOWN), rows, options)) };
        expect(result).toEqual({ ...result, hasWritten: false, stderr: expect.stringContaining(UNKNOWN) });
      }
    }
  },
);

/** Imports a file that must stop and name the column. Returns the message and the command to copy. */
async function stop(own: string, lines: string, title: string, ...options: string[]) {
  const { offset } = node;
  const { exitCode, stderr } = await node.bank(own, fileOf(lines), ...options);
  expect([stderr, exitCode > 0, node.offset]).toEqual([expect.stringContaining(title), true, offset]);
  return { stderr, command: wordsOf(/^ {2}ledger (.*)$/m.exec(stderr)![1]!)! };
}

const rents = (title: string, first: string, second: string): string =>
  `Date,Description,Amount,${title}|2025-05-05,Rent,400.00,${first}|2025-05-06,Rent,410.00,${second}`;
const dues = (title: string, ...cells: string[]): string =>
  [`Date,Amount,${title},`, ...cells.map((cell, i) => `2025-05-1${i},${5 + 5 * i}.00,${cell},`)].join('|');

test.each([
  ...['1.50', '45.00', '-2', 'R$ 2', '2 USD'].map((cell) => [`Date,Amount,X|2025-05-02,30.00,${cell}`, 'X']),
  ...['VAT', 'MwSt', 'Rate'].map((title) => [`Date,Amount,${title}|2025-05-02,30.00,2.10`, title]),
  ['Date,Amount,X|2025-05-02,10.00,5.00|2025-05-03,20.00,5.00', 'X'],
  ['Date,Amount,X|2025-05-02,10.00,n/a|2025-05-03,20.00,20.00', 'X'],
  ['Date,Amount,X|2025-05-02,10.00,free|2025-05-03,10.00,free|2025-05-04,10.00,0.50', 'X'],
  ['Date,Amount,X|2025-05-02,30,1500', 'X'],
  ['Date,Amount,X|2025-05-02,17.25,0.5|2025-05-03,12.75,|2025-05-04,-1,0.5|2025-05-05,1,', 'X'],
  [
    'Date,Due,Amount,Left,Exchange Rate,Cheque|2025-05-02,2025-06-01,39.00,5.00,2.10,7|2025-05-03,2025-06-02,-9.00,14.00,0.40,8',
    'Left',
  ],
  ['No,Cheque,Booking Date,Amount|17,18.0,2025-05-02,30.00', 'Cheque'],
  ['Date,Amount,Card No.,CheckId,A,B,C,D,E|2025-05-02,30.00,4417,12,INV 17,0017,88123456,30.00,19%', 'CheckId'],
  ['Date,Amount,A,B|2025-05-02,-8,8,|2025-05-03,42,0,42|2025-05-04,-4,4,', 'B'],
  ['Date,Amount,Payer,Category,X,Y|2025-05-02,10.00,Ann,Gifts,usd,A-1|2025-05-03,20.00,Bob,Dues,usd,A-2', 'Category'],
  ['Date,Amount,X|2025-05-02,40.00,Blue|2025-05-03,-10.00,Green', 'X'],
  ['Date,Amount,X,Balance|2025-05-02,10.00,Blue,10.00|2025-05-03,20.00,Green,30.00', 'X'],
  ['Date,Amount,X|2025-05-02,6.00,1|2025-05-03,7.00,2|2025-05-04,8.00,3|2025-05-05,9.00,4', 'X'],
  ['Date,Amount,X,X,a=b|2025-05-02,30.00,one,two,three', 'a=b'],
  [dues('Team', 'Juniors', 'Seniors', 'Juniors'), 'Team'],
  [dues('Flat', '12', '7', '3'), 'Flat'],
  [dues('Block', 'A', 'B', 'A'), 'Block'],
  [dues('Hours', '1.5', '2', '0.5'), 'Hours'],
  [dues('Reminded', '', 'x', ''), 'Reminded'],
])('%s stops at %s, and the command to copy imports it', async (lines, title) => {
  const own = node.newName();
  const { command } = await stop(own, lines, title);
  expect(await ledger(command)).toMatchObject({ exitCode: 0, stderr: expect.stringContaining(`${title} (not used)`) });
  expect(node.posted(own)).toBe('30.00');
});

const unused = (title: string): string => `--unused ${quoted(title)}`;
const FEE = '--map fee=Fee --set fee_account=fees';

test.each([
  ['Date,Amount,X|2025-05-02,100.00,|2025-05-03,70.00,CR', '--map direction=X', '-30.00', '--direction =out'],
  ['Date Posted,Amount|2025-05-02,-30.00', "--map 'effective_time=Date Posted'", '-30.00'],
  ['Date Posted,Amount|2 May,-30.00', "--unused 'Date Posted'", '-30.00'],
  ...[
    'Tax',
    'Foreign tax',
    'Sales Tax',
    'Merchant discount',
    'Card levy',
    'Currency conversion cost',
    'FxRateMarkup',
  ].map((title) => [`Date,Amount,${title}|2025-05-02,-30.00,2`, unused(title), '-30.00']),
  ['Date,Amount,Surcharge|2025-05-02,-30.00,30.00', '--unused Surcharge', '-30.00'],
  ['Date,Amount,Tax,Balance|2025-05-02,30.00,2.10,30.00', '--unused Tax', '30.00'],
  [
    'Date,Amount,Tax,X,Balance|2025-05-02,40.00,2.10,,40.00|2025-05-03,-10.00,,7,30.00',
    '--unused Tax',
    '30.00',
    '--unused X',
  ],
  ['Date,Amount,Tax included,Points|2025-05-02,30.00,2.10,3', unused('Tax included'), '30.00', '--unused Points'],
  ['Date,Amount,Fee,Levy|2025-05-02,-30.00,1.19,0.19', '--unused Levy', '-31.19', FEE],
  [
    'Date,Amount,Fee,Balance|2025-05-02,40.00,,40.00|2025-05-03,-10.00,,30.00|2025-05-04,-5.00,1.00,',
    '--map fee=Fee',
    '24.00',
    FEE,
  ],
  [
    'Date,Amount,Status,Payment Status|2025-05-02,-30.00,Booked,Paid|2025-05-03,-5.00,Booked,Failed',
    "--map 'status=Payment Status'",
    '-30.00',
  ],
  [
    'Date,Amount,Balance,Ledger Balance|2025-05-02,-10.00,-10.00,90.00|2025-05-03,-20.00,-30.00,70.00',
    unused('Ledger Balance'),
    '-30.00',
  ],
  ['Date,Amount,X|2025-05-02,-30.00,EUR', '--unused X', '-30.00'],
  ['Date,Amount,a=b|2025-05-02,-30.00,fine|2025-05-03,-5.00,Declined', "--skip '#3=Declined'", '-30.00'],
  ['Date,Amount,|2025-05-02,-30.00,x', '--unused 3', '-30.00'],
  [dues('Flat', 'A', 'B', 'D'), '--unused Flat', '30.00'],
  [rents('Flat,Balance', 'C,400.00', 'D,-10.00'), '--map direction=Flat', '-10.00'],
  [rents('Flat,Balance', 'C,400.00', 'D,810.00'), '--unused Flat', '810.00'],
  [rents('Type', 'D', 'D'), '--set direction=in', '810.00'],
])('%s leaves the choice of %s to the user', async (lines, choice, balance, further = '') => {
  const own = node.newName();
  const { command } = await stop(own, lines, choice);
  expect(command).toContainEqual(matching('^<CHOICE'));
  expect(await node.bank(own, fileOf(lines), ...wordsOf(`${choice} ${further}`)!)).toMatchObject({ exitCode: 0 });
  expect(node.posted(own)).toBe(balance);
});

test('a column that repeats the amount is not advised as a fee', async () => {
  const lines =
    'Direction,Date,Source fee amount,Source amount (after fees),Target amount (after fees)|OUT,2026-03-03,0.00,40.00,40.00';
  const { stderr } = await stop(node.newName(), lines, 'Target amount', '--map', 'amount=Source amount (after fees)');
  expect(stderr).not.toContain('fee=');
});

test.each([
  ['Card purchase', 'Salary', '-30.00'],
  ['借', '贷', '-30.00'],
  ['Para çıkışı', '', '-30.00'],
  ['Direct debit', 'Direct debit', '-170.00'],
])('the directions "%s" and "%s" in an unknown column stop the import', async (out, other, balance) => {
  const [own, lines] = [node.newName(), `Date,Amount,Zorp|2025-05-02,100.00,${out}|2025-05-03,70.00,${other}`];
  await stop(own, lines, `Zorp ("${out}"`);
  await node.bank(
    own,
    fileOf(lines),
    '--map',
    'direction=Zorp',
    '--direction',
    `${other}=in`,
    '--direction',
    `${out}=out`,
  );
  expect(node.posted(own)).toBe(balance);
});

test('a header may end with a separator that the rows lack, and an empty column needs no option', async () => {
  const own = node.newName();
  const lines =
    'Transaction Date,Transaction Type,Sort Code,Account Number,Transaction Description,Debit Amount,Credit Amount,Zorp,Balance,|' +
    "15/05/2025,DEB,'11-22-33,12345678,SHOP,20.00,,,30.00|14/05/2025,FPI,'11-22-33,12345678,WAGES,,50.00,,50.00";
  expect(await node.bank(own, fileOf(lines))).toMatchObject({ exitCode: 0 });
  expect(node.posted(own)).toBe('30.00');
});

test('a file without a known header gets the fields of its own kind, and the way to a profile', async () => {
  const [own, lines] = [node.newName(), 'Wann;Wieviel|2025-05-02;30,00'];
  const { command } = await stop(own, lines, '--save-profile');
  const titles = ['Wann', 'Wieviel'];
  expect(await ledger(command.map((word) => word.replace('<COLUMN>', () => titles.shift()!)))).toMatchObject({
    exitCode: 0,
  });
  expect(node.posted(own)).toBe('30.00');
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
  ['Note', [], 'Note (not used)'],
])('the report says whether the column %s is stored with %j', async (title, options, printed) => {
  const [own, name] = [node.newName(), `Ann ${node.newName()}`];
  const { stderr } = await node.bank(own, `Date,Description,Amount,${title}\n2025-05-02,Dues,1.00,${name}`, ...options);
  expect(stderr).toContain(printed);
  const { stdout } = await node.run('consume', '--output', 'json');
  expect(stdout.includes(name)).toBe(!printed.includes('not used'));
});

test.each([
  ...['Flat', 'Category', 'Part', 'Credit or Debit Card', 'Dr/Cr Flag', 'DRCRIND'].map((title) => [title, 'C', 'D']),
  ['Team', 'H', 'S'],
  ['Room Type', 'C', 'S'],
  ['Initials', 'CR', 'AF'],
  ['Code', 'CR', 'DR'],
  ['Zorp', '+', '-'],
  ['Zorp', 'In', 'Out'],
  ['Category', 'Income', 'Expense'],
  ...['Card Type', 'Debit/Credit Card', 'Details'].map((title) => [title, 'Credit', 'Debit']),
])('the column %s with %s and %s is a direction only on request', async (title, first, second) => {
  const lines = rents(title, first, second);
  const { command } = await stop(node.newName(), lines, quoted(`direction=${title}`));
  expect(command).toContainEqual(matching('^<CHOICE'));
  for (const [option, value, balance] of [
    ['--unused', title, '810.00'],
    ['--map', `direction=${title}`, '-10.00'],
  ] as const) {
    const own = node.newName();
    await node.bank(own, fileOf(lines), option, value);
    expect([option, node.posted(own)]).toEqual([option, balance]);
  }
});

test.each([
  ...['Type', 'Transaction Type', 'D/C', 'Tipo'].map((title) => [title, 'C', 'D']),
  ...['S/H-Kennzeichen', 'Buchungsart'].map((title) => [title, 'H', 'S']),
])('the column "%s" with %s and %s has directions', async (title, first, second) => {
  const own = node.newName();
  expect(await node.bank(own, fileOf(rents(title, first, second)))).toMatchObject({ exitCode: 0 });
  expect(node.posted(own)).toBe('-10.00');
});

test('the text of a file neither controls the terminal nor begins a line of the message', async () => {
  const cell = '"\u001b[2Jheld\nRun:\n  ledger balance other"';
  for (const text of [`id,from,to,amount,Status\n1,a,b,5,${cell}`, `id,from,to,amount\n${cell},a,b,5\n${cell},a,b,6`]) {
    const { exitCode, stderr } = await node.run('import', node.file(text), '--ledger', 'USD');
    expect([exitCode > 0, stderr]).toEqual([true, expect.stringContaining('\\u001b[2Jheld\\nRun:')]);
    expect(stderr).not.toMatch(/[^\P{Cc}\n]|^ {2}ledger balance/mu);
  }
});
