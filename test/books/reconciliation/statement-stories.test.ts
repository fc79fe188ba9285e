/** Runs statement files through the reconciliation's readers and matching, without a node. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { Reconciler } from '../../../src/books/reconciliation/reconciler';
import { type Decisions } from '../../../src/books/reconciliation/reconciliation-types';
import { camt, mt940, ofx } from '../../cli/ledger/import/bank-files';

const folder = mkdtempSync(join(tmpdir(), 'ledger-stories-'));
afterAll(() => rmSync(folder, { recursive: true }));

const paid = (id: string, amount: number, day = '05-04', more = {}): any => ({
  id,
  creditAccount: amount > 0 ? 'bank' : 'other',
  moved: `${Math.abs(amount)}.00`,
  effectiveTime: Date.parse(`2025-${day}`) * 1000,
  ...more,
});
const held = (status: string, more = {}) =>
  paid('hold-1', 70, '05-04', { moved: '0.00', hold: { amount: '70.00', status, resolvedBy: 'post' }, ...more });
const csv = (...rows: string[]) => ['Date,Description,Amount', ...rows.map((row) => `2025-05-14,${row}`)].join('\n');
const statement = (text = 'Payment') => ({
  opening: 0,
  closing: 7000,
  payments: [{ id: 'f', day: '2025-05-14', text, gross: 7000, fee: 0, isBooked: true, balance: 0 }],
});

async function reconcile(
  file: string | Buffer,
  transfers: any[] = [],
  balance = 0n,
  options = '',
  match?: Decisions['match'],
) {
  const own = mkdtempSync(join(folder, 'run-'));
  const [reconciler, path] = [new Reconciler(own), join(own, 'upload')];
  writeFileSync(path, file);
  const profile = /^balance_transaction_id/.test(String(file))
    ? 'stripe'
    : /^Date,Time,/.test(String(file))
      ? 'paypal'
      : /^Transaction Date,Type,Order/.test(String(file))
        ? 'shopify'
        : '';
  const reading = { profile, options, format: '', sheet: '', deriveIds: '' };
  await reconciler.read({ path, days: 3, account: { name: 'bank', ledger: 'USD', scale: 2 }, reading });
  reconciler.addTransfers(transfers);
  const { balances, report } = reconciler.compare({ days: 3, sides: ['credit'], balance });
  if (match) reconciler.planDecisions({ match, confirm: [], unmatch: [], bookLines: [] });
  else reconciler.planWrites(true);
  const planned = reconciler.takeWrites(100);
  const labels = planned.flatMap((write) => ('transfer' in write ? write.update.labels : []));
  const writes = planned.map((write) => ('transfer' in write ? write.transfer : write.amount));
  const texts = planned.flatMap((write) => ('text' in write ? write.text : []));
  const lists: Record<string, any[]> = {};
  for (let part; (part = reconciler.nextPart());) lists[part.list] = part.rows;
  return { ...lists, balances, report, writes, labels, texts };
}

test.each([
  ['slashes', 'INV/2025/17', csv('Payment INV/2025/17,70')],
  ['spaces', 'RF18539007547034', csv('ref RF18 5390 0754 7034 thanks,70')],
  ['a prefix', 'INV-17', csv('Ref.INV-17,70')],
  ['a line break', 'INV-20251', mt940(statement('Paid IN\r\nV-20251 today'), true)],
  ['SEPA keywords', 'INV-20251', mt940(statement('EREF+INV-20?21251SVWZ+Thanks'), false)],
  ['its own subfield', 'INV-17', mt940(statement('Invoice?21INV-17?22Thanks'), false)],
  ['InstrId', 'p-17', camt(statement(), 2).replace('<RmtInf>', '<Refs><InstrId>p-17</InstrId></Refs><RmtInf>')],
  ['CHECKNUM', '1017', ofx(statement(), 1).replace('<NAME>', '<CHECKNUM>001017<NAME>')],
])('a reference with %s is found', async (_, id, file) => {
  const others = ['17', 'INV/2025', 'INV-1', '20250514', '7000'].map((other) => paid(other, 70));
  expect((await reconcile(file, [...others, paid(id, 70)])).writes).toEqual([id]);
});

test.each(['hold-1', 'order-9'])('a line that names %s matches the post of that hold', async (name) => {
  const transfers = [held('posted', { group: 'order-9' }), paid('post', 70, '05-25', { refersTo: 'hold-1' })];
  expect((await reconcile(csv(`${name},70`), transfers)).writes).toEqual(['post']);
});

test.each([
  ['their transaction', camt(statement(), 2).replace('<TxDtls>', '<Btch><PmtInfId>run</PmtInfId></Btch><TxDtls>')],
  ['each of them', csv('INV-1 and INV-2,70')],
])('a line matches several transfers if it names %s', async (_, file) => {
  const run = [paid('INV-1', 30, '05-04', { group: 'run' }), paid('INV-2', 40, '05-04', { group: 'run' })];
  expect(await reconcile(file, [...run, paid('other', 70, '05-14')])).toMatchObject({
    writes: ['INV-1', 'INV-2'],
    matched: [{ amount: '30.00' }, { amount: '40.00' }],
  });
});

const web = { labels: { channel: 'web' } };
test.each<[string, string[], any[], string[]]>([
  ['an open hold', ['hold-1,70'], [held('pending'), paid('x', 70, '05-14')], ['hold-1']],
  ['a hold that is posted much later', ['Payout,70'], [held('posted')], ['hold-1']],
  ['a late payment', ['Cheque,70'], [paid('x', 70, '04-02')], ['x']],
  ['a batch', ['Batch,70'], [paid('x', 30), paid('y', 40, '05-09'), paid('z', 11)], ['x', 'y']],
  ['sales less a refund', ['Payout,70'], [paid('x', 90), paid('y', -20, '05-09')], ['x', 'y']],
  ['instalments', ['First,30', 'Second,40'], [paid('x', 70)], ['x']],
  ['one unnamed instalment', ['First,3'], [paid('x', 70)], ['x']],
  ['an instalment that is worded like a bank fee', ['Bank fee,-10'], [paid('x', -120)], ['x']],
  ["a small part of somebody else's fee", ['School fee,-1'], [paid('x', -900)], ['x']],
  ['a small part of a fee', ['Card fee,-1'], [paid('x', -900, '05-04', { creditAccount: 'costs:fees' })], ['x']],
  ['a small part of interest', ['Interest,1'], [paid('loan-interest', 900)], ['loan-interest']],
  ['a batch less a fee', ['Payout,68'], [paid('x', 30), paid('y', 40)], ['x', 'y']],
  ['some instalments', ['INV-1,30', 'INV-1,20'], [paid('INV-1', 70)], ['INV-1']],
  ['a payment less a fee', ['Payout,68'], [paid('x', 70, '05-13')], ['x']],
  ['another invoice', ['INV-2,70'], [paid('INV-1', 70, '05-14'), paid('INV-2', 90)], ['INV-2']],
  ['an unknown invoice', ['INV-102,70'], [paid('INV-101', 70, '05-14')], ['INV-101']],
  ['a shared label', ['web,70'], [paid('x', 70, '04-02', web), paid('y', 5, '04-02', web)], ['x']],
])('a line for %s is neither matched nor booked', async (_, rows, transfers, candidates) => {
  expect(await reconcile(csv(...rows), transfers)).toMatchObject({
    writes: [],
    only_at_bank: rows.map(() => ({ candidates })),
  });
});

test('a line that nothing explains is booked, unless the balance already includes it', async () => {
  const file = camt(statement(), 2);
  expect((await reconcile(file, [held('voided'), paid('x', 30, '05-14')], 3000n)).writes).toEqual([7000n]);
  expect((await reconcile(file, [paid('settled', 70, '04-14')])).writes).toEqual([7000n]);
  const agreed = { writes: [], only_at_bank: [{ doubt: 'balances_agree' }] };
  expect(await reconcile(file, [], 7000n)).toMatchObject(agreed);
  expect(await reconcile(file, [paid('x', 30, '05-14')], 10_000n)).toMatchObject(agreed);
});

test.each(['Account fee May 2025', 'Kontoführungsgebühr'])('"%s" is booked beside a large cheque', async (text) => {
  const cheque = paid('00000fee-0000-4000-8000-000000000000', -900);
  expect((await reconcile(csv(`${text},-5`), [cheque])).writes).toEqual([-500n]);
});

const MAY = '<FrToDt><FrDtTm>2025-05-01T00:00:00+02:00</FrDtTm><ToDtTm>2025-05-31T23:59:59+02:00</ToDtTm></FrToDt>';
test.each([
  ['CAMT.053', camt(statement(), 2).replace('<Acct>', `${MAY}<Acct>`)],
  ['MT940', mt940(statement(), false).replace('250301', '250430').replace('250301', '250531')],
  ['OFX', ofx(statement(), 1).replace('<STMTTRN>', '<DTSTART>20250501<DTEND>20250601<STMTTRN>')],
])('%s covers the period that it states', async (_, file) => {
  const transfers = ['04-30', '05-01', '05-31', '06-01'].map((day) => paid(day, 1, day));
  expect(await reconcile(file, transfers)).toMatchObject({
    only_in_ledger: [{ transfer: '05-01' }, { transfer: '05-31' }],
  });
});

const IDLE = { opening: 7000, closing: 7000, payments: [] };
test.each([
  ['CAMT.053', camt(IDLE, 2).replace('<Acct>', `${MAY}<Acct>`)],
  ['MT940', mt940(IDLE, false).replaceAll('250301', '250531')],
  ['OFX', ofx(IDLE, 1).replace('</LEDGERBAL>', '<DTASOF>20250531</LEDGERBAL>')],
])('%s without lines is compared by its balance', async (_, file) => {
  const transfers = [paid('capital', 70, '04-01'), paid('cheque', -5), paid('later', 1, '06-01')];
  expect(await reconcile(file, transfers, 6500n)).toMatchObject({
    writes: [],
    only_in_ledger: [{ transfer: 'cheque' }],
    balances: { bank: '70.00', unexplained: '0.00' },
  });
  await expect(reconcile(file.replaceAll('USD', 'EUR'))).rejects.toThrow('is in EUR');
});

describe('OFX', () => {
  const entry = (day: string, amount: number, name = 'Shop', id = day, type = 'OTHER') =>
    `<STMTTRN><TRNTYPE>${type}<DTPOSTED>2025${day}<TRNAMT>${amount}<FITID>${id}<NAME>${name}</STMTTRN>\n`;
  const month = (number: string, balance: number, asOf: string, entries = entry(`${number}10`, 10)) =>
    `<STMTRS><CURDEF>USD<ACCTID>1<BANKTRANLIST><DTSTART>2025${number}01<DTEND>2025${number}30\n${entries}` +
    `</BANKTRANLIST><LEDGERBAL><BALAMT>${balance}<DTASOF>2025${asOf}</LEDGERBAL></STMTRS>\n`;
  const read = (...months: string[]) => reconcile(`<OFX>${months.join('')}</OFX>`);

  test.each([
    ['the end of each month', [month('04', 10, '0430'), month('05', 20, '0530')]],
    ['the end of each month, newest first', [month('05', 20, '0530'), month('04', 10, '0430')]],
    ['the day of the download', [month('04', 20, '0615'), month('05', 20, '0615')]],
    ['a day after entries that are not listed', [month('04', 10, '0430'), month('05', 99, '0615')]],
    ['a day before the last entry', [month('05', 10, '0505')]],
  ])('balances as of %s give the closing balance', async (_, months) => {
    expect((await read(...months)).balances.bank).toBe('20.00');
  });

  test('a missing entry and a repeated statement are refused', async () => {
    await expect(read(month('04', 10, '0430'), month('05', 25, '0530'))).rejects.toThrow('does not add up');
    await expect(read(month('04', 10, '0615'), month('04', 10, '0615'))).rejects.toThrow('does not add up');
  });

  test('balances among the entries are not payments', async () => {
    const balances = entry('0501', 7, 'SALDO ANTERIOR') + entry('0502', 7, 'Saldo do dia', '');
    const payments = entry('0503', -1, 'New Balance', '') + entry('0504', 2, 'Final balance');
    expect((await read(month('05', 8, '0530', balances + payments))).writes).toEqual([-100n, 200n]);
  });

  test('a PAYMENT without a sign is refused, except on a card', async () => {
    const unsigned = month('05', 10, '0530', entry('0510', 10, 'Bill', 'a', 'PAYMENT'));
    await expect(read(unsigned)).rejects.toThrow('the type is PAYMENT');
    const withSigned = (type: string) =>
      unsigned
        .replace('<BALAMT>10', '<BALAMT>7')
        .replace('<STMTTRN>', `${entry('0509', -3, 'Shop', 'b', type)}<STMTTRN>`);
    await expect(read(withSigned('POS'))).rejects.toThrow('the type is PAYMENT');
    expect((await read(withSigned('PAYMENT'))).writes).toEqual([-300n, 1000n]);
    expect((await read(unsigned.replaceAll('STMTRS', 'CCSTMTRS'))).writes).toEqual([1000n]);
  });
});

test('zeros that pad a gzip file are ignored', async () => {
  const file = csv('Payment,70.00');
  expect(await reconcile(Buffer.concat([gzipSync(file), Buffer.alloc(1 << 20)]))).toEqual(await reconcile(file));
});

test.each([
  ['coffee', [-500n]],
  ['Pinterest', [-500n]],
  ['recharge', [-500n]],
  ['a7fee3', [-500n]],
  ['wireFee', []],
  ['Mahngebühr', []],
])('only a whole word is taken for a fee: %s', async (note, writes) => {
  expect(await reconcile(csv('Account fee,-5'), [paid('x', -900, '05-04', { labels: { note } })])).toMatchObject({
    writes,
  });
});

test.each(['USD', 'subscription', '2025', '1', '7000', '170', '2025-05-01'])(
  '%s is in a line by chance',
  async (note) => {
    const file =
      'Date,Description,Amount,Currency,Balance\n2025-05-14,Subscription 1 of 2025 from 2025-05-01 70.00 USD,70,USD,170';
    const transfers = [paid('old', 70, '03-25', { labels: { note } }), paid('new', 70, '05-14')];
    expect((await reconcile(file, transfers)).writes).toEqual(['new']);
  },
);

test.each([
  ['Europe/Berlin', '+02:00'],
  ['America/Los_Angeles', '-07:00'],
])('a statement covers whole days in %s', async (zone, offset) => {
  const times = ['13T23:59', '14T00:00', '14T23:59', '15T00:00'];
  const transfers = times.map((time) => paid(time, -30, `05-${time}${offset}`));
  expect(await reconcile(csv('Gift,5'), transfers, 0n, `time-zone: ${zone}`)).toMatchObject({
    report: { first_day: '2025-05-14', last_day: '2025-05-14' },
    only_at_bank: [{ date: '2025-05-14' }],
    only_in_ledger: times.slice(1, 3).map((transfer) => ({ transfer, date: '2025-05-14' })),
  });
});

test.each([
  ['Europe/Berlin', '05-11', { 'reconciled-on:bank': '2025-05-13' }],
  ['Asia/Tokyo', '05-13T10:00Z', {}],
  ['America/Los_Angeles', '05-14T02:00Z', {}],
  ['America/Los_Angeles', '05-11', { 'reconciled-on:bank': '2025-05-15' }],
])('a line that version 0.3 matched in %s to a transfer of %s is not booked again', async (zone, time, days) => {
  const transfer = paid('p', 70, time, { labels: { 'reconciled:bank': 'line-of-another-format', ...days } });
  for (const options of [`time-zone: ${zone}`, ''])
    expect(await reconcile(csv('Payment,70'), [transfer], 7000n, options)).toMatchObject({
      writes: [],
      only_at_bank: [{ doubt: 'several_candidates', candidates: ['p'] }],
    });
});

test('the balance shows that a line is not the one that version 0.3 matched on the day before', async () => {
  const transfer = paid('p', 70, '05-13', { labels: { 'reconciled:bank': 'line' } });
  expect((await reconcile('Date,Amount,Balance\n2025-05-14,70,140', [transfer], 7000n)).writes).toEqual([7000n]);
});

test.each([
  ['05-13T22:00Z', '', []],
  ['05-15T06:47Z', '', []],
  ['05-14', 'time-zone: America/Los_Angeles', []],
  ['05-13', '', [7000n]],
  ['05-12T22:00Z', 'time-zone: Europe/Berlin', [7000n]],
])('a line that was booked at %s is told from that of the next day with "%s"', async (time, options, writes) => {
  const booked = paid('line', 70, time, { labels: { 'reconciled:bank': 'line' } });
  expect((await reconcile(csv('Payment,70'), [booked], 7000n, options)).writes).toEqual(writes);
});

test.each(['Europe/Berlin', 'UTC'])(
  'a match in %s keeps its day, so an equal payment of the next is booked',
  async (name) => {
    const [transfer, zone] = [paid('p', 70, '05-14'), `time-zone: ${name}`];
    const { labels } = await reconcile(csv('Payment,70'), [transfer], 7000n, zone);
    const matched = [{ ...transfer, labels: Object.fromEntries(labels.map(({ key, value }) => [key, value])) }];
    expect((await reconcile(csv('Other words,70'), matched, 7000n, zone)).writes).toEqual([]);
    expect((await reconcile(csv('Payment,70').replace('-14', '-15'), matched, 7000n, zone)).writes).toEqual([7000n]);
  },
);

test.each([
  ['Asia/Shanghai', '2025-01-31'],
  ['Europe/Berlin', '2025-02-01'],
])('an evening in CST belongs, in %s, to %s', async (zone, day) => {
  const { report } = await reconcile('Date,Amount\n2025-01-31 20:00 CST,70', [], 0n, `time-zone: ${zone}`);
  expect(report.last_day).toBe(day);
});

test.each([
  ['Phone company 14.05', '1405'],
  ['14.05.', '1405'],
  ['Card 16. 05.', '1605'],
  ['16. 05.', '1605'],
  ['Card 16.\u00a005. 14:30', '1605'],
  ['Card 16. 5. 2025', '1652025'],
  ['Card 2025. 05. 16.', '20250516'],
  ['Card 16 / 05', '1605'],
  ['Card 16 - 05 - 25', '160525'],
  ['Card 16–05', '1605'],
  ['Card 16 05', '1605'],
  ['Card 16 05 2025 14:30', '16052025'],
  ['Rent 05 / 2025', '052025'],
  ['Hotel 16.05/18.05', '1605'],
  ['Shop at 14 : 05', '1405'],
  ['Card 05/14 shop', '0514'],
  ['Paid 14/05/2025', '1405'],
  ['Paid 14.05.25', '140525'],
  ['Paid 2025-05-14', '20250514'],
  ['Rent 05/2025', '052025'],
  ['Shop at 14:05', '1405'],
  ['Net 58.82', '5882'],
  ['Due 3 May 2031', '2031'],
  ['Paid 14.05.2025', '14.05.2025'],
])('the line "%s" does not name the invoice %s', async (text, invoice) => {
  const transfers = [paid('old', 70, '04-10', { labels: { invoice } }), paid('recent', 70, '05-14')];
  expect((await reconcile(csv(`${text},70`), transfers)).writes).not.toContain('old');
});

test.each([
  ['Invoice 1405 of 14.05', '1405'],
  ['Invoice 1405 May', '1405'],
  ['Card 16. 05. 1605', '1605'],
  ['Invoice 16 05', '1605'],
  ['Invoice 16 / 05', '16/05'],
  ['Paid 12 05 11 07', '12051107'],
  ['Paid 47 11', '4711'],
  ['Order 7 / 14 / 05 / 113', '71405113'],
  ['Invoice 05/25', '05-25'],
  ['INV 14/05', 'INV-1405'],
  ['Order 7/14/05/113', '71405113'],
  ['Fee may-2025', 'MAY-2025'],
])('the line "%s" names the invoice %s', async (text, invoice) => {
  const transfers = [paid('old', 70, '04-10', { labels: { invoice } }), paid('recent', 70, '05-14')];
  expect((await reconcile(csv(`${text},70`), transfers)).writes).toEqual(['old']);
});

describe('a journal entry that the import has divided into two transfers', () => {
  const payroll = (group: string, day: string) => [
    paid(`${group}-tax`, -20, day, { group }),
    paid(`${group}-wages`, -50, day, { group }),
  ];
  const file = csv('Payroll,-70');

  test('matches the line that has their sum', async () => {
    const { writes } = await reconcile(file, [...payroll('april', '04-14'), ...payroll('may', '05-13')]);
    expect(writes).toEqual(['may-tax', 'may-wages']);
  });

  test.each([
    ['another transaction has that sum', file, payroll('other', '05-15')],
    ['another line has that sum', csv('Payroll,-70', 'Rent,-70'), []],
    ['other lines may be one of the transfers', csv('Payroll,-70', 'Tax,-20', 'Fuel,-20'), []],
  ])('is left to a person if %s', async (_, text, others) => {
    expect((await reconcile(text, [...payroll('may', '05-13'), ...others])).writes).toEqual([]);
  });

  test('is the candidate of a late line, unlike that of the month before', async () => {
    expect(await reconcile(file, [...payroll('april', '04-08'), ...payroll('may', '05-08')])).toMatchObject({
      only_at_bank: [{ candidates: ['may-tax', 'may-wages'] }],
    });
  });

  test('can be matched by the id of its transaction', async () => {
    const { writes } = await reconcile(file, payroll('may', '05-08'), 0n, '', [{ line: '2', transfer: 'may' }]);
    expect(writes).toEqual(['may-tax', 'may-wages']);
  });
});

test('a cheque that clears late matches its whole transaction, although only one transfer has its number', async () => {
  const bills = [paid('rent', -20, '04-02', { labels: { check: '1077' } }), paid('tax', -50, '04-02')];
  const transfers = bills.map((bill) => ({ ...bill, group: 'bills' }));
  expect((await reconcile(csv('CHECK 1077,-70'), transfers)).writes).toEqual(['rent', 'tax']);
});

describe('a line with an id of its own', () => {
  const stripe = (...rows: string[]) =>
    ['balance_transaction_id,created_utc,currency,reporting_category,source_id,description,gross,fee,net']
      .concat(rows.map((row) => row.replace(',', ',2025-05-14 15:00:00,usd,')))
      .join('\n');
  const CHARGE = stripe('txn_B,charge,ch_B,Order 7101,49.00,2.00,47.00');
  const WON = 'txn_W,dispute_reversal,du_X,Chargeback reversal for ch_A,80.00,0.00,80.00';
  const NOW = '05-14T15:00:05Z';
  const sale = (group: string, time: string, more = {}) => [
    paid(`${group}/1`, 49, time, { group, ...more }),
    paid(`${group}/2`, -2, time, { group, ...more }),
  ];

  test.each<[string, any[]]>([
    ['its transaction', sale('ch_B', '04-01')],
    ['a label', sale('sale', '04-01', { labels: { charge: 'ch_B' } })],
    ['a longer id', [paid('stripe:ch_B', 49, '04-01'), paid('ch_B-fee', -2, '04-01')]],
    ['several transfers', [...[40, 9, -2].map((amount) => paid(`leg${amount}`, amount, '04-01', { group: 'ch_B' }))]],
  ])('matches by that id in %s, among other sales of its price', async (_, own) => {
    const { writes } = await reconcile(CHARGE, [...sale('ch_A', NOW), ...own]);
    expect(writes.toSorted()).toEqual(own.map(({ id }) => id).toSorted());
  });

  test('a charge is found by its payment intent', async () => {
    const file = CHARGE.replace('net', 'net,payment_intent_id') + ',pi_B';
    expect((await reconcile(file, [...sale('pi_A', NOW), ...sale('pi_B', NOW)])).writes).toEqual(['pi_B/1', 'pi_B/2']);
    expect((await reconcile(file, sale('pi_A', NOW))).writes).toEqual([4900n, -200n]);
  });

  test.each<[string, any[]]>([
    ['another charge', sale('ch_A', NOW)],
    ['a sale with the label of another charge', sale('sale', NOW, { labels: { charge: 'ch_A' } })],
    ['another charge of the same order', sale('ch_A', NOW, { labels: { order: '7101' } })],
    ['an imported row of another export', sale('txn_A', NOW)],
    ['a sale that another export has matched', sale('sale', NOW, { labels: { 'reconciled:bank': 'txn_A' } })],
  ])('is booked beside %s', async (_, transfers) => {
    expect(await reconcile(CHARGE, transfers)).toMatchObject({ matched: [], writes: [4900n, -200n] });
  });

  test.each([
    [NOW, true],
    ['05-14', true],
    ['05-14T20:00Z', false],
    ['05-15', false],
  ])('matches a sale of %s without any of its ids: %s', async (time, isMatched) => {
    expect((await reconcile(CHARGE, sale('sale', time))).writes).toEqual(isMatched ? ['sale/1', 'sale/2'] : []);
  });

  test("the ledger's own numbered ids are not taken for those of other events", async () => {
    expect((await reconcile(CHARGE, sale('txn_17', '05-13'))).writes).toEqual([]);
  });

  test('a won dispute is booked beside its charge', async () => {
    const charge = paid('ch_A', 80, '04-10');
    expect(await reconcile(stripe(WON), [charge])).toMatchObject({ matched: [], writes: [8000n] });
  });

  test.each([
    ['its order', stripe(WON), paid('order', 80, '05-13', { labels: { charge: 'ch_A', dispute: 'du_X' } })],
    ['its charge, in a report without sources', stripe(WON.replace('du_X', '')), paid('ch_A', 80, '05-13')],
    [
      'its charge, which has its id in a label',
      stripe(WON),
      paid('ch_A', 80, '05-14', { labels: { dispute: 'du_X' } }),
    ],
    ['its charge, at a bank', csv('Chargeback reversal INV-17,80'), paid('INV-17', 80, '04-10')],
  ])('a won dispute is not matched to %s', async (_, file, transfer) => {
    expect(await reconcile(file, [transfer])).toMatchObject({ matched: [], writes: [] });
  });

  test('a dispute and a refund match their own transfers', async () => {
    const file = stripe(WON, 'txn_R,refund,re_Y,Refund for ch_A,-30.00,0.00,-30.00');
    const refund = paid('refund', -30, '05-13', { kind: 'reversal', refersTo: 'ch_A' });
    const transfers = [paid('ch_A', 80, '04-10'), paid('du_X-won', 80, '05-12'), refund];
    expect((await reconcile(file, transfers)).writes).toEqual(['du_X-won', 'refund']);
  });

  test.each([
    ['txn_D,dispute,du_X,Chargeback for ch_A', 'refund-7', 'chargeback-7'],
    ['txn_R,refund,re_Y,Refund for ch_A', 'chargeback-7', 'refund-7'],
  ])('%s is left to a person beside %s, and matches %s', async (row, other, own) => {
    const file = stripe(`${row},-30.00,0.00,-30.00`);
    const returned = (id: string) => [paid(id, -30, NOW, { labels: { charge: 'ch_A' } })];
    expect(await reconcile(file, returned(other))).toMatchObject({ matched: [], writes: [] });
    expect((await reconcile(file, returned(own))).writes).toEqual([own]);
  });

  test("an order of Shopify does not match another order's sale of its price", async () => {
    const file =
      'Transaction Date,Type,Order,Amount,Fee,Net,Currency\n2025-05-14 15:00:00 +0000,charge,#1002,70.00,0.00,70.00,USD';
    const order = (number: string) => [paid('sale', 70, NOW, { labels: { order: number } })];
    expect(await reconcile(file, order('#1001'))).toMatchObject({ matched: [], writes: [] });
    expect((await reconcile(file, order('#1002'))).writes).toEqual(['sale']);
  });

  test('is booked without its description on request', async () => {
    expect((await reconcile(CHARGE)).texts).toEqual(['Order 7101', '']);
    expect((await reconcile(CHARGE, [], 0n, 'omit-descriptions: true')).texts).toEqual(['', '']);
  });

  const bank = (id: string) => `Date,Transaction ID,Amount,Balance\n2025-05-14,${id},70,70`;
  const paypal = `Date,Time,TimeZone,Type,Currency,Gross,Fee,Net,Transaction ID,Name
2025-05-14,15:00:00,UTC,Payment,USD,70.00,0.00,70.00,1AB23456CD789012E,`;
  test.each([
    [bank('TX-1002'), paid('TX-1001', 70, '05-14')],
    [bank('1002'), paid('sale', 70, '05-14', { labels: { 'reconciled:bank': '1001' } })],
    [paypal, paid('9ZY87654XW321098V', 70, NOW)],
  ])('is left to a person if the transfer has another id of its series: %#', async (file, transfer) => {
    expect(await reconcile(file, [transfer], 7000n)).toMatchObject({ matched: [], writes: [] });
  });

  test("a bank's id does not keep a line from matching by its amount", async () => {
    expect((await reconcile(bank('TX-1002'), [paid('INV-1001', 70, '05-12')], 7000n)).writes).toEqual(['INV-1001']);
  });
});

test('a statement of several accounts gets only advice that a reconciliation can follow', async () => {
  const file = 'Date,Amount,Account\n2025-05-14,5.00,A\n2025-05-14,7.00,B';
  await expect(reconcile(file)).rejects.toThrow('belongs to A; add --only Account=B');
});
