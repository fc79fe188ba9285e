/** The exports of payment providers. All rows are made up. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { InMemoryCluster } from '../../../client/in-memory-cluster';
import { type CommandResult, ledger, matching } from '../run-command';

const folder = mkdtempSync(join(tmpdir(), 'ledger-providers-'));
let cluster: InMemoryCluster;
let files = 0;

const run = (...args: string[]): Promise<CommandResult> =>
  ledger(['--addr', cluster.addresses.join(','), '--output', 'json', ...args]);
const balances = (...names: string[]) => names.map((name) => cluster.shared.posted(name));
const records = (): number => cluster.shared.position().offset;
const BANK = ['--profile', 'bank', '--own-account', 'own', '--set', 'counter_account=other', '--derive-ids', 'x'];

function file(lines: readonly string[]): string {
  const path = join(folder, `${files++}.csv`);
  writeFileSync(path, `${lines.join('\n')}\n`);
  return path;
}

/** Imports the file twice, and checks that the second import books nothing. */
async function imported(lines: readonly string[], ...options: string[]): Promise<void> {
  expect(await run('import', file(lines), ...options)).toMatchObject({ stderr: '', exitCode: 0 });
  const again = await run('import', file(lines), ...options);
  expect(again).toMatchObject({ stderr: '', exitCode: 0 });
  expect(again.json().at(-1)!['fileRows']).not.toHaveProperty('booked');
}

async function refusal(lines: readonly string[], ...options: string[]): Promise<string> {
  const before = records();
  const { exitCode, stderr } = await run('import', file(lines), ...options);
  expect([exitCode === 0, records()]).toEqual([false, before]);
  return stderr;
}

const timeOf = async (id: string): Promise<unknown> => (await run('lookup', id)).json()[0]!['effectiveTime'];
const micros = (time: string): number => Date.parse(time) * 1000;

describe("providers' reports", () => {
  beforeEach(async () => {
    cluster = await InMemoryCluster.start(1);
    for (const code of ['EUR', 'JPY'])
      await run('create-ledger', code, '--scale', code === 'JPY' ? '0' : '2', '--auto-open', '--min-balance', 'none');
  });
  afterEach(async () => {
    await cluster.close();
    expect(cluster.unexpectedErrors).toEqual([]);
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  describe('Stripe', () => {
    const payout = (suffix: string) => [
      `automatic_payout_id,automatic_payout_effective_at${suffix},balance_transaction_id,created${suffix},available_on${suffix},currency,gross,fee,net,reporting_category,description`,
      'po_1,2026-04-03 00:00:00,txn_1,2026-03-30 12:00:00,2026-04-02 00:00:00,usd,100.00,3.20,96.80,charge,Order 1',
    ];
    test.each([
      ['', '17:00'],
      ['_utc', '12:00'],
    ])('the payout report is dated by created%s', async (suffix, time) => {
      await imported(payout(suffix), '--profile', 'stripe', '--time-zone', 'America/Chicago');
      expect([await timeOf('txn_1'), ...balances('stripe:usd')]).toEqual([micros(`2026-03-30T${time}Z`), '96.80']);
    });

    test('the column created needs the zone of the report', async () => {
      expect(await refusal(payout(''), '--profile', 'stripe')).toContain("--time-zone '<ZONE>'");
    });

    test.each(['', '-'])('the report of payouts takes money out, whose amounts have the sign "%s"', async (sign) => {
      const row = (id: string, category: string, amount: string, status: string): string =>
        `po_${id},2026-04-03 00:00:00,usd,${amount},0.00,${amount},${category},txn_${id},STRIPE PAYOUT,2026-04-03,${status}`;
      const rows = [
        'Payouts',
        'payout_id,effective_at_utc,currency,gross,fee,net,reporting_category,balance_transaction_id,description,payout_expected_arrival_date,payout_status',
        row('2', 'payout', `${sign}96.80`, 'paid'),
        row('3', 'payout', `${sign}40.00`, 'failed'),
        row('4', 'payout_reversal', sign ? '40.00' : '-40.00', 'failed'),
      ];
      expect(await refusal(rows)).toMatch(/ --profile stripe\n$/);
      await imported(rows, '--profile', 'stripe');
      expect([await timeOf('txn_2'), ...balances('stripe:usd')]).toEqual([micros('2026-04-03T00:00Z'), '-96.80']);
    });

    test('the report of payouts is known without its column of ids', async () => {
      const rows = [
        'effective_at_utc,currency,gross,fee,net,reporting_category,balance_transaction_id',
        '2026-04-03 00:00:00,usd,96.80,0.00,96.80,payout,txn_2',
      ];
      await imported(rows, '--profile', 'stripe');
      expect(balances('stripe:usd')).toEqual(['-96.80']);
    });

    test('a column that the profile does not know stops the import', async () => {
      const rows = payout('_utc').map((row, i) => `${row},${i === 0 ? 'Zorp' : '1.50'}`);
      expect(await refusal(rows, '--profile', 'stripe')).toContain('Zorp ("1.50")');
    });

    const api = (...rows: string[]) => [
      'id,amount,fee,net,currency,created,type',
      ...rows.map((row) => `${row},2026-05-04,charge`),
    ];
    test.each(['4200,152,4048', '4200.0,152.0,4048.0'])('the amounts %s need their unit', async (amounts) => {
      const rows = api(`txn_1,${amounts},usd`);
      expect(await refusal(rows, '--profile', 'stripe')).toMatch(/no amount has decimals.*--minor-units 2/);
      await imported(rows, '--profile', 'stripe', '--minor-units', '2');
      expect(balances('stripe:usd', 'stripe:usd:fees')).toEqual(['40.48', '1.52']);
    });

    test('yen have no cents, and decimals are no cents', async () => {
      const cents = ['--profile', 'stripe', '--minor-units', '2'];
      expect(await refusal(api('txn_1,4200,0,4200,usd', 'txn_2,500,18,482,jpy'), ...cents)).toMatch(
        /jpy has no minor unit/,
      );
      expect(await refusal(api('txn_1,42.50,0,42.50,usd'), ...cents)).toMatch(/42.5 is no whole number/);
      await imported(api('txn_2,500,18,482,jpy'), '--profile', 'stripe');
      expect(balances('stripe:jpy')).toEqual(['482']);
    });
  });

  describe('Adyen', () => {
    const REPORT = [
      'Company Account,Merchant Account,Psp Reference,Merchant Reference,Payment Method,Creation Date,TimeZone,Type,Modification Reference,Gross Currency,Gross Debit (GC),Gross Credit (GC),Exchange Rate,Net Currency,Net Debit (NC),Net Credit (NC),Commission (NC),Markup (NC),Scheme Fees (NC),Interchange (NC),Batch Number',
      'Co,Web,1790000000000001,A-1,visa,2026-03-03 00:30:00,CET,Settled,1790000000000011,EUR,,60.00,1,EUR,,59.10,,0.40,0.20,0.30,9',
      'Co,Web,1790000000000002,A-2,amex,2026-03-03 09:00:00,CET,Settled,1790000000000012,USD,,50.00,0.9,EUR,,43.75,1.25,,,,9',
      'Co,Web,1790000000000001,A-1,visa,2026-03-04 09:00:00,CET,Refunded,1790000000000021,EUR,10.00,,1,EUR,9.95,,,,,-0.05,9',
      'Co,Web,1790000000000001,A-1,visa,2026-03-04 09:00:00,CET,Refunded,1790000000000022,EUR,10.00,,1,EUR,10.00,,,,,,9',
      'Co,Web,,,,2026-03-05 04:00:00,CET,Fee,Transaction Fees March,,,,,EUR,0.40,,,,,,9',
      'Co,Web,,,,2026-03-05 04:00:00,CET,MerchantPayout,"TX1 batch 9, Web",,,,,EUR,82.50,,,,,,9',
    ];

    test('sales are booked before their fees, in the currency and the zone of the account', async () => {
      const { dates } = (await run('import', file(REPORT), '--profile', 'adyen', '--dry-run')).json().at(-1)!;
      expect(dates).toMatchObject({ first: '2026-03-02' });
      await imported(REPORT, '--profile', 'adyen');
      const names = ['', ':Settled', ':Refunded', ':fees', ':Fee', ':MerchantPayout'].map(
        (end) => `adyen:Web:EUR${end}`,
      );
      expect(balances(...names)).toEqual(['0.00', '-105.00', '20.00', '2.10', '0.40', '82.50']);
    });

    test('the first message gives the profile, which can leave out the descriptions', async () => {
      expect(await refusal(REPORT)).toMatch(/\nRun:\n.*\.csv --profile adyen\n$/);
      await imported(REPORT, '--profile', 'adyen', '--omit-descriptions');
      expect(balances('adyen:Web:EUR:Settled')).toEqual(['-105.00']);
    });

    const sale = (titles: string, cells: string): string[] => [
      `Merchant Account,Psp Reference,Merchant Reference,Modification Reference,Creation Date,TimeZone,Type,Gross Currency,Gross Credit (GC),Net Currency,Net Debit (NC),Net Credit (NC),${titles}`,
      `Web,1,A,2,2026-05-20 10:00:00,CEST,Settled,EUR,100.00,EUR,,99.00,${cells}`,
    ];

    test.each([
      ['Commission (NC),DCC Markup (NC)', '2.00,-1.00'],
      ['Payment Fees (NC)', '1.00'],
      ['Commission (NC),Payment Fees (NC)', '1.00,1.00'],
      ['Commission (NC),Payment Fees (NC)', ',1.00'],
    ])('a sale with %s of %s has its gross amount', async (titles, cells) => {
      await imported(sale(titles, cells), '--profile', 'adyen');
      expect(balances('adyen:Web:EUR', 'adyen:Web:EUR:Settled')).toEqual(['99.00', '-100.00']);
    });

    test('fees that do not lead to the gross amount stop the import', async () => {
      expect(await refusal(sale('Commission (NC)', '2.00'), '--profile', 'adyen')).toContain('not the gross amount');
    });

    test('a row counts on its booking date, and has the id that it has without it', async () => {
      const rows = sale('Commission (NC),Booking Date,Booking Date TimeZone', '1.00,2026-10-06 12:00:00,CEST');
      const { dates } = (await run('import', file(rows), '--profile', 'adyen', '--dry-run')).json().at(-1)!;
      expect(dates).toMatchObject({ first: '2026-10-06' });
      await imported(rows, '--profile', 'adyen', '--set', 'booking_time=');
      await run('import', file(rows), '--profile', 'adyen');
      expect(balances('adyen:Web:EUR')).toEqual(['99.00']);
    });

    test('a reference is no date, and the message for other options names the profile', async () => {
      const rows = ['Psp Reference,Amount,Booking Date', '1790000000000001,31.15,2026-03-03 23:50:00'];
      await imported(rows, ...BANK, '--ledger', 'EUR');
      expect(await refusal(REPORT, ...BANK)).toContain('--profile adyen');
    });
  });

  describe('Shopify', () => {
    const EXPORT = [
      'Transaction Date,Type,Order,Card Brand,Payout Status,Payout Date,Amount,Fee,Net,Presentment Amount,Presentment Currency,Currency',
      '2026-03-21 10:15:00 -0400,refund,#2001,visa,pending,,-20.00,0.00,-20.00,20.00,USD,USD',
      '2026-03-20 09:30:00 -0400,charge,#2002,visa,failed,2026-03-23,80.00,2.62,77.38,110.00,CAD,USD',
      '2026-03-19 08:45:00 -0400,charge,#2001,visa,paid,2026-03-20,50.00,1.75,48.25,50.00,USD,USD',
    ];

    test('every row counts, and keeps its id when its payout is made', async () => {
      await imported(EXPORT, '--profile', 'shopify', '--omit-descriptions');
      await imported(
        EXPORT.map((row) => row.replace('pending,', 'paid,2026-03-24')),
        '--profile',
        'shopify',
      );
      expect(balances('shopify:USD', 'shopify:USD:charge', 'shopify:USD:fees')).toEqual(['105.63', '-130.00', '4.37']);
    });

    test('as the statement of a bank, it needs one further attempt', async () => {
      expect(await refusal(EXPORT, ...BANK)).toMatch(/--map fee=Fee[^]*--map net=Net/);
      const unused = [
        'Order',
        'Card Brand',
        'Payout Status',
        'Payout Date',
        'Presentment Amount',
        'Presentment Currency',
      ];
      const fees = '--map fee=Fee --map net=Net --set fee_account=fees'.split(' ');
      await imported(EXPORT, ...BANK, ...fees, ...unused.map((title) => `--unused=${title}`));
      expect(balances('own')).toEqual(['105.63']);
    });
  });

  test('the fees of Wise are booked once, and a row may share its id', async () => {
    const rows = [
      '"TransferWise ID",Date,Amount,Currency,Description,"Running Balance","Exchange Rate","Payee Name","Total fees"',
      'TRANSFER-7003,05-02-2026,-100.60,EUR,"Sent money to A",348.90,,A,0.60',
      'CARD-7002,04-02-2026,-0.50,EUR,"Charges for CARD-7002",449.50,,,0',
      'CARD-7002,04-02-2026,-50.00,EUR,"Card payment",450.00,1.08,,0.50',
      'TRANSFER-7001,03-02-2026,500.00,EUR,"Received money",500.00,,,0.00',
    ];
    const { dates } = (await run('import', file(rows), '--profile', 'wise', '--dry-run')).json().at(-1)!;
    expect(dates).toMatchObject({ first: '2026-02-03' });
    await imported(rows, '--profile', 'wise');
    expect(balances('wise:EUR')).toEqual(['348.90']);
  });

  test.each([[[]], [['--profile', 'wise']], [BANK]])("Wise's history is named with %j", async (options) => {
    const rows = [
      'ID,Status,Direction,Source amount (after fees),Target amount (after fees)',
      '1,COMPLETED,OUT,5.00,5.00',
    ];
    expect(await refusal(rows, ...options)).toContain('export the statement');
  });

  describe('a statement of several accounts', () => {
    const MERCURY = [
      'Date (UTC),Description,Amount,Status,Source Account,Bank Description,Last Four Digits,Timestamp,Original Currency',
      '03-06-2026,Lunch,-12.00,Pending,Checking xx11,LUNCH,4242,03-06-2026 12:00:00,EUR',
      '03-05-2026,Wire,-900.00,Failed,Checking xx11,WIRE,,03-05-2026 12:00:00,',
      '03-04-2026,Reserve,200.00,Sent,Savings xx22,TRANSFER,,03-04-2026 12:00:00,',
      '03-04-2026,Reserve,-200.00,Sent,Checking xx11,TRANSFER,,03-04-2026 12:00:00,',
      '03-02-2026,Customer,500.00,Sent,Checking xx11,ACH,,03-02-2026 12:00:00,',
    ];

    test("Mercury's has an account for each, without the payments that were not made", async () => {
      await imported(MERCURY, '--profile', 'mercury');
      expect(balances('mercury:Checking xx11', 'mercury:Savings xx22')).toEqual(['300.00', '200.00']);
    });

    test('is not booked on one account', async () => {
      const options = ['--profile', 'mercury', '--own-account', 'own'];
      expect(await refusal(MERCURY, ...options)).toContain("--own-account 'own:{Source Account}'");
      await imported(MERCURY, ...options, '--only', 'Source Account=Checking xx11');
      expect(balances('own')).toEqual(['300.00']);
    });

    test.each([
      ['Account Name', 'Date,Amount,Account Name', '2026-03-02,5.00,A', '2026-03-03,7.00,B'],
      ['Auftragskonto', 'Datum;Betrag;Auftragskonto', '02.03.2026;5,00;DE01', '03.03.2026;7,00;DE02'],
      ['Account', 'Date,Amount,Balance,Account', '2026-03-02,5.00,5.00,A', '2026-03-03,7.00,7.00,B'],
    ])('is recognized by the column %s', async (title, ...rows) => {
      expect(await refusal(rows, ...BANK, '--ledger', 'EUR')).toContain(`column ${title}, the row belongs to`);
    });

    test.each([
      ['Date,Amount,Balance,Account', '2026-03-02,5.00,5.00,A', '2026-03-03,7.00,12.00,B'],
      ['Date,Amount,Account', '2026-03-02,5.00,A', '2026-03-03,8.00,B', '2026-03-03,-1.00,'],
    ])("is not in %s once the user says that the accounts are the other party's", async (...rows) => {
      expect(await refusal(rows, ...BANK, '--ledger', 'EUR')).toContain('--set bank_account=');
      await imported(rows, ...BANK, '--ledger', 'EUR', '--set', 'bank_account=');
      expect(balances('own')).toEqual(['12.00']);
    });
  });

  describe('a column with the time zone', () => {
    const rows = (time: string, zone: string) => [
      'Transaction ID,Date,Time Zone,Amount,Currency',
      `a,${time},${zone},5.00,EUR`,
    ];

    test.each([
      ['PST', '2026-02-01T07:30Z'],
      ['Asia/Tokyo', '2026-01-31T14:30Z'],
      ['+02:00', '2026-01-31T21:30Z'],
    ])('%s stops the import until it is used', async (zone, time) => {
      expect(await refusal(rows('2026-01-31 23:30', zone), ...BANK)).toContain("--map 'time_zone=Time Zone'");
      await imported(rows('2026-01-31 23:30', zone), ...BANK, '--map', 'time_zone=Time Zone');
      expect(await timeOf('a')).toBe(micros(time));
    });

    test.each([
      ['2026-01-31', 'PST', []],
      ['2026-01-31 23:30', 'UTC', []],
      ['2026-01-31 23:30', 'CET', ['--time-zone', 'Europe/Berlin']],
    ])('can be declared unused for %s %s %j', (time, zone, options) =>
      imported(rows(time, zone), ...BANK, ...options, '--unused', 'Time Zone'),
    );
  });

  test.each(['', 'Debit - Month,Credit - Month,'])(
    "Xero's trial balance with '%s' gives the opening balances",
    async (month) => {
      const extra = month && '7.00,,';
      const rows = [
        ...['Trial Balance', 'Example Ltd', 'As at 31 December 2025', ''].map((title) => `${title},,,,,`),
        `Account Code,Account,Account Type,${month}Debit - Year to date,Credit - Year to date,31 Dec 2024`,
        `200,Sales,Revenue,${extra},"1,500.00",(900.00)`,
        `090,Bank,Bank,${extra}"1,500.00",,900.00`,
        `Total,,,${extra}"1,500.00","1,500.00",0.00`,
      ];
      const opening = ['--set', 'transaction=opening', '--set', 'effective_time=2025-12-31'];
      await imported(rows, '--ledger', 'EUR', '--derive-ids', 'xero', '--map', 'account=1', ...opening);
      expect(balances('200', '090')).toEqual(['1500.00', '-1500.00']);
      expect(await run('compare-balances', file(rows), '--map', 'account=1', '--only-listed')).toMatchObject({
        exitCode: 0,
      });
    },
  );

  test.each([
    ['Account,Debit,Credit,YTD Debit,YTD Credit', 'Sales,,7.00,,1500.00', 'Bank,7.00,,1500.00,'],
    ['Code,Account,Debit - Year to date,Credit - Year to date', '200,Sales,,1500.00', '090,Bank,1500.00,'],
    [',Debit,Credit', 'Sales,,1500.00', 'Bank,1500.00,'],
  ])('the first message has the options for a trial balance with %s', async (...rows) => {
    const message = await refusal(['Trial Balance,,', ...rows], '--ledger', 'EUR');
    const options = /\.csv (.*)\n$/.exec(message)![1]!.replace("'effective_time=<DATE>'", 'effective_time=2025-12-31');
    await imported(rows, ...options.split(' '));
    expect(balances('Sales', 'Bank')).toEqual(['1500.00', '-1500.00']);
  });

  test('the movements of a trial balance are not taken for its balances', async () => {
    const rows = ['Account,Debit,Credit,Closing Balance', 'Sales,,7.00,-1500.00', 'Bank,7.00,,1500.00'];
    const options = [
      '--ledger',
      'EUR',
      '--ignore-columns',
      '--set',
      'transaction=o',
      '--set',
      'effective_time=2025-12-31',
    ];
    expect(await refusal(rows, ...options)).toMatch(/Closing Balance.*is not read[^]*<CHOICE/);
    await imported(rows, ...options, '--map', 'amount=Closing Balance', '--credits', 'minus');
    expect(balances('Sales')).toEqual(['1500.00']);
  });

  test('BAI2 is named', async () => {
    const rows = [
      '01,BANK,SHOP,260303,0600,1,,,2/',
      '02,SHOP,BANK,1,260302,,USD,2/',
      '03,555,USD/',
      '16,195,12500,Z,,,/',
    ];
    expect(await refusal(rows, ...BANK)).toEqual(matching(/the file is BAI2.*export CSV/));
  });
});
