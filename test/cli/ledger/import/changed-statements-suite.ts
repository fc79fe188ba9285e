/** Statement imports that depend on the chart or on the account's history, on real nodes. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient, type ListedTransfer, type TransferInput } from '../../../../src/client';
import { camt, mt940, ofx } from './bank-files';
import { type Statement } from './random-statement';
import { ledger } from '../run-command';
import { ClusterInProcess, STEADY } from '../../../support/cluster-process';
import { start, type TestPostgres } from '../../../support/postgres';
import { testSize } from '../../../support/test-size';

/** Rows are separated by `|`, and their dates have no year. */
const csv = (header: string) => (rows: string) => [header, ...rows.split('|').map((row) => `2025-${row}`)].join('\n');
const plain = csv('Date,Description,Amount');
const running = csv('Date,Description,Amount,Balance');
const numbered = csv('Date,Description,Amount,Balance,Transaction ID');
const identified = csv('Date,Description,Amount,Transaction ID');
const statement = (closing: number, ...amounts: number[]): Statement => ({
  opening: 0,
  closing,
  payments: amounts.map((gross, i) => ({
    id: `${closing}-${i}`,
    day: `2025-03-1${i}`,
    text: `Text ${closing}`,
    gross,
    fee: 0,
    isBooked: true,
    balance: 0,
  })),
});
const deposit = (reference: string, opening: number): string =>
  `:20:S\n:25:77\n:60F:C250504EUR${opening},\n:61:2505040504C25,NTRFNONREF//${reference}\n:86:Cash\n:62F:C250504EUR${opening + 25},\n`;
const BERLIN = ['--time-zone', 'Europe/Berlin'];
const OPENING = ['--opening-balance', 'equity'];
const KEEP = ['--overlap', 'take', '--opening-balance', 'none'];
const MARCH = running('03-05,Wages,150,200');
const APRIL = running('04-05,Wages,900,1100|04-20,Rent,-100,1000');
const MAY = running('05-05,Shop,-100,900|05-20,Shop,-50,850');

/** A file, the balance after its import or the refusal, and options. */
type Step = [file: string, expected: number | RegExp, ...options: string[]];
const STORIES: Record<string, Step[]> = {
  'an identical payment in the next file is paid once': [
    [running('05-04,Fee,30,30'), 30],
    [running('05-04,Fee,30,60|05-05,Balls,-5,55'), 55],
    [running('05-04,Fee,30,60|05-05,Balls,-5,55'), 55],
    [running('05-04,Fee,30,30|05-04,Fee,30,60|05-05,Balls,-5,55'), 55],
  ],
  'equal payments of one day under different references are each paid once': [
    [deposit('A', 0), 25],
    [deposit('B', 25), 50],
    [deposit('B', 25), 50],
    [deposit('C', 50), 75],
    [deposit('renumbered', 25), 75],
    [deposit('A', 0), 75],
    [deposit('E', 100), /under another reference/],
  ],
  'a date and a time of that day are compared in the zone of the statement': [
    [running('05-04 12:00,Shop,30,30'), 30, ...BERLIN],
    [plain('05-04,Shop 7,30'), /same payment as .*2025-05-04/, ...BERLIN],
    [running('05-04,Shop 7,30,30'), 30, ...BERLIN],
  ],
  'an identical payment alone needs a decision': [
    [running('05-04,Fee,30,30'), 30],
    [running('05-04,Fee,30,60'), /line 2: an identical row/],
    [running('05-04,Fee,30,60'), 60, '--overlap', 'take'],
  ],
  'an identical row on a day that two files divide needs a decision': [
    [plain('05-04,Wages,100|05-04,Tea,-3'), 97],
    [plain('05-04,Tea,-3|05-05,Bus,-1'), /line 2: .*no balance shows/],
    [plain('05-04,Tea,-3|05-05,Bus,-1'), 93, '--overlap', 'take'],
    [plain('05-04,Tea,-3|05-05,Bus,-1'), 93, '--overlap', 'take'],
    [plain('05-04,Tea,-3|05-05,Bus,-1'), 93],
    [plain('05-03,Gift,7|05-04,Wages,100'), /line 3: .*no balance shows/],
    [plain('05-03,Gift,7|05-04,Wages,100'), 100, '--overlap', 'skip'],
  ],
  'so does a day that a file repeats completely, and each row can have its own answer': [
    [plain('05-04,Fee,30'), 30],
    [plain('05-04,Fee,30|05-05,Bus,-1'), /line 2: .*no balance shows/],
    [plain('05-04,Fee,30|05-05,Bus,-1'), /line 2: .*no balance shows/, '--overlap', 'skip=3'],
    [plain('05-04,Fee,30|05-05,Bus,-1'), 29, '--overlap', 'skip=2'],
    [plain('05-05,Bus,-1|05-06,Tea,-3'), 25, '--overlap', 'take'],
  ],
  'a time of day or a sequence of rows shows that files overlap': [
    [plain('05-04,Wages,100|05-04,Tea,-3|05-04,Bus,-1'), 96],
    [plain('05-04,Tea,-3|05-04,Bus,-1|05-05 09:00,Shop,-6|05-05 10:00,Meal,-10'), 80],
    [plain('05-05 10:00,Meal,-10|05-06,Gift,7'), 87],
  ],
  'a statement without lines moves nothing': [
    [camt(statement(500, 500), 2), 5],
    [mt940({ ...statement(500), opening: 500 }, false), 5],
  ],
  'renumbered rows are not paid again': [
    [numbered('05-01,Wages,100,100,OWN1|05-04,Shop,-30,70,OWN2'), 70],
    [numbered('05-04,Shop,-30,70,OWN1|05-06,Shop,-30,40,OWN3'), 40],
  ],
  'another format of the same payments is not paid again': [
    [camt(statement(500, 700, -200), 2), 5],
    [mt940(statement(400, 700, -200, -100), false), 4],
    [ofx(statement(300, 700, -200, -100, -100), 1), 3],
    [ofx(statement(900, 700, -200, -100, -100, 50), 1), /line \d+/],
  ],
  'reworded rows without a balance need a decision': [
    [plain('05-01,Wages,100|05-04,Shop pending,-30'), 70],
    [plain('05-04,SHOP 12,-30|05-06,Tea,-1'), /line 2: this may be the same payment/],
    [plain('05-04,SHOP 12,-30|05-06,Tea,-1'), 69, '--overlap', 'skip'],
    [plain('05-06,Bus,-1|05-07,Tea,-1'), /line 2: this may be the same payment/],
    [plain('05-06,Bus,-1|05-07,Tea,-1'), 67, '--overlap', 'take=2,3'],
  ],
  'a row that the bank has moved out of the days of an earlier file is not paid again': [
    [plain('04-01,Wages,100|04-20,Hotel pending,-30'), 70],
    [plain('05-02,HOTEL 12,-30|05-06,Tea,-1'), /line 2: the bank may have moved[^]*--closing-balance '<AMOUNT>'\n$/],
    [plain('05-02,HOTEL 12,-30|05-06,Tea,-1'), /may have moved/, '--overlap', 'take', '--opening-balance', 'none'],
    [plain('05-02,HOTEL 12,-30|05-06,Tea,-1'), /may have moved[^]*would hold 39.00/, '--closing-balance', '69'],
    [plain('05-02,HOTEL 12,-30|05-06,Tea,-1'), 69, '--closing-balance', '69', '--overlap', 'skip=2'],
    [plain('08-01,Shoes,-30'), 39],
    [plain('12-01,Wages,100'), /may have moved/],
    [plain('12-01,Wages,100'), 139, '--closing-balance', '139'],
  ],
  'a closing balance that is given is always checked': [
    [plain('04-01,Wages,100'), /would hold 100.00/, '--closing-balance', '90'],
    [plain('04-01,Wages,100'), /must be an amount/, '--closing-balance', '1,00'],
    [plain('04-01,Wages,100'), /name an account of the statement/, '--closing-balance', 'another=100'],
    [running('04-01,Wages,100,100'), /already closes at 100.00/, '--closing-balance', '90'],
    [plain('04-01,Wages,100'), 100, '--closing-balance', '100'],
    [plain('05-01,Tea,-1'), /would hold 99.00/, '--closing-balance', '90', '--opening-balance', 'none'],
  ],
  'the opening balance follows from a closing balance that is given': [
    [plain('04-01,Wages,100|04-02,Tea,-1'), /add --opening-balance ACCOUNT/, '--closing-balance', '599'],
    [plain('04-01,Wages,100|04-02,Tea,-1'), 599, '--closing-balance', '599', ...OPENING],
    [plain('04-01,Wages,100|04-02,Tea,-1'), 599, '--closing-balance', '599', ...OPENING],
    [plain('05-01,Wages,100'), /would hold 699.00.*ledger transfer/, '--closing-balance', '700', ...OPENING],
    [plain('05-01,Wages,100'), 699, '--closing-balance', '699', ...OPENING],
  ],
  'the closing balance of the previous statement does not hide recurring payments': [
    [plain('03-03,Fee,5|03-04,Fee,5'), 10, '--closing-balance', '10'],
    [plain('03-05,Fee,5|03-06,Fee,5'), /previous statement's balance/, '--closing-balance', '10'],
    [plain('03-05,Fee,5|03-06,Fee,5'), 10, '--closing-balance', '10', '--overlap', 'skip=2,3'],
    [plain('03-05,Fee,5|03-06,Fee,5'), 20, '--closing-balance', '20'],
  ],
  'a command that takes one row and skips another does not pay again when it is repeated': [
    [plain('01-01,Rent,400|01-31,Fee,3'), 403],
    [plain('02-01,Rent,400|02-01,Fee,3'), 803, '--overlap', 'take=2', '--overlap', 'skip=3'],
    [plain('02-01,Rent,400|02-01,Fee,3'), /line 2: an earlier run/, '--overlap', 'take=2', '--overlap', 'skip=3'],
    [plain('02-01,Rent,400|02-01,Fee,3'), 803, '--overlap', 'skip=2,3'],
  ],
  'keeping a transfer that the file lacks does not pay its first row again': [
    [plain('03-01,Shop,20|03-02,Tea,2|03-03,Bus,1|03-05,Book,9'), 32],
    [plain('03-01,Shop,20|03-02,Tea,3|03-03,Bus,1|03-05,Book,9'), /mistakes: \n {2}line 3: the statement lacks/],
    [plain('03-01,Shop,20|03-02,Tea,3|03-03,Bus,1|03-05,Book,9'), 35, ...KEEP],
    [plain('03-05,Book,9|03-07,Pen,4'), /line 2: a row with the same date/, ...KEEP],
    [plain('03-05,Book,9|03-07,Pen,4'), 39, ...KEEP, '--overlap', 'skip=2'],
  ],
  'a changed amount stops the import': [
    [running('05-01,Wages,100,100|05-04,Meal,-20,80'), 80],
    [running('05-04,Meal,-24,76|05-06,Tea,-1,75'), /line 2: the statement lacks transfer .*-20.00/],
    [running('05-04,Meal,-24,76|05-06,Tea,-1,75'), /line 2: the statement lacks/, '--overlap', 'take'],
  ],
  'two cards can share an account, but a file that lacks rows of its days needs a decision': [
    [plain('05-01,Wages,100|05-02,Bus,-1|05-09,Meal,-20'), 79],
    [plain('05-01,Gift,7|05-08,Tea,-3'), /lacks transfer .*Bus/],
    [plain('05-01,Gift,7|05-08,Tea,-3'), 83, '--overlap', 'take', '--opening-balance', 'none'],
    [plain('05-01,Gift,7|05-08,Tea,-3|05-12,Fee,-2'), /lacks transfer .*Bus.*\n.*lacks transfer .*Meal/],
    [plain('05-01,Gift,7|05-08,Tea,-3|05-12,Fee,-2'), 81, '--overlap', 'take', '--opening-balance', 'none'],
  ],
  'earlier months replace the opening balance': [
    [MAY, 850, ...OPENING],
    [MARCH, /line 2: the opening balance .* already contains/],
    [APRIL, 850, ...OPENING],
    [MARCH, 850],
    [APRIL, 850, ...OPENING],
  ],
  'a missing month can follow later': [
    [MARCH, 200, ...OPENING],
    [MAY, /would hold 50.00, but the statement closes at 850.00/],
    [MAY, 50, '--opening-balance', 'none'],
    [APRIL, 850],
  ],
  'equal payments on both sides of a month end are both paid, in any order': [
    [running('05-01,Fee,30,60'), /opens with 30.00/],
    [running('05-01,Fee,30,60'), 30, '--opening-balance', 'none'],
    [running('04-30,Fee,30,30'), 60],
    [running('05-02,Fee,30,90'), 90],
  ],
};

describe.each([1, 4].slice(0, testSize(1, 2)))('with %i partitions', (partitions) => {
  let postgres: TestPostgres;
  let cluster: ClusterInProcess;
  let client: LedgerClient<'return'>;
  let count = 0;

  const posted = async (name: string) => Number((await client.balances([name])).balances[0]!.posted);
  const setChart = (...assets: string[]) =>
    client.accounting.setChart('home', {
      accounts: [
        ...assets.map((pattern) => ({ pattern, type: 'asset' as const, minBalance: null })),
        { pattern: 'card', type: 'liability', minBalance: null },
        ...['plain:*', 'old:*']
          .filter((pattern) => !assets.includes(pattern))
          .map((pattern) => ({ pattern, type: 'equity' as const, minBalance: null })),
      ],
    });
  const run = (...args: string[]) => ledger(['--addr', cluster.addresses.join(','), '--timeout', '120s', ...args]);
  /** Returns the messages of the last step. */
  async function play(own: string, sign: number, ...steps: Step[]): Promise<string> {
    let messages = '';
    for (const [text, expected, ...options] of steps) {
      const path = join(cluster.folder, `statement-${++count}`);
      writeFileSync(path, text.replaceAll('OWN', own));
      const before = await posted(own);
      const reading = `--profile bank --derive-ids x --ledger home --own-account ${own} --set counter_account=other`;
      // The stories are about the other checks; `random-card-exports` tests that a missing balance stops the import.
      const waiver = options.some((option) => option.startsWith('--closing-balance')) ? [] : ['--closing-balance=none'];
      const { exitCode, stderr } = await run('import', path, ...reading.split(' '), ...waiver, ...options);
      expect(`${exitCode} ${stderr}`).toMatch(typeof expected === 'number' ? /^0/ : expected);
      expect(await posted(own)).toBe(typeof expected === 'number' ? sign * expected : before);
      messages = stderr;
    }
    return messages;
  }

  beforeAll(async () => {
    postgres = await start({ migrated: partitions === 1 });
    cluster = await ClusterInProcess.start({
      nodes: 1,
      flags: [...STEADY, '--partitions', String(partitions)],
      database: postgres.url,
    });
    client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' });
    await client.createLedgers([{ code: 'home', scale: 2, autoOpen: true, defaultMinBalance: null }]);
    await setChart('bank:*');
  });
  afterAll(async () => {
    await client?.close();
    await cluster?.close();
    await postgres?.stop();
  });

  // Money comes in as a credit of a plain account, and as a debit of an asset. The stories take turns.
  test.each(Object.entries(STORIES))('%s', async (title, steps) => {
    const isPlain = (Object.keys(STORIES).indexOf(title) + partitions) % 2 === 0;
    if (isPlain) await play(`plain:${++count}`, 1, ...steps);
    else await play(`bank:${++count}`, -1, ...steps);
  });

  test.each([true, false])(
    'reversed rows stop an import until it is told to restore them (backdated: %s)',
    async (isBackdated) => {
      const own = `bank:${++count}`;
      const seen = new Set<string>();
      await play(own, -1, [APRIL, 1000, ...OPENING]);
      for (let round = 0; round < 2; round++) {
        for (const { id, effectiveTime } of (await client.listTransfers({ account: own })).transfers) {
          if (seen.has(id)) continue;
          seen.add(id).add((await client.transfer({ reverses: id, ...(isBackdated && { effectiveTime }) })).id);
        }
        await play(
          own,
          -1,
          [APRIL, /^1 .*line 3: .*but reversed by/s, ...OPENING],
          [plain('04-05,Wages,900'), /^1 .*but reversed by/s],
          [APRIL, 1000, ...OPENING, '--overlap', 'take'],
          [APRIL, 1000, ...OPENING, '--overlap', 'take'],
        );
      }
    },
  );

  const CARD = '05-01,Wages,100|05-02,Bus,-1|05-04,Meal,-20|05-06,Tea,-3';
  const withIds = (rows: string) => identified(rows.replaceAll(/(\w+),-?\d+/g, '$&,OWN$1'));
  test.each([
    ['changed', plain, CARD.replace('-20', '-24'), 72, ['--overlap=skip']],
    ['changed, and is alone', plain, '05-04,Meal,-24', 72, []],
    [
      'changed on the first day of the file',
      plain,
      '05-04,Meal,-24|05-06,Tea,-3|05-07,Gift,0.5',
      72.5,
      ['--overlap=skip'],
    ],
    ['changed, and has no text', plain, '05-04,Meal,-24|05-06,Tea,-3', 72, ['--overlap=skip', '--omit-descriptions']],
    ['moved', plain, '05-01,Wages,100|05-02,Bus,-1|05-06,Tea,-3|05-16,Meal,-20', 76, []],
    ['deleted', plain, CARD.replace('|05-04,Meal,-20', ''), 96, []],
    ['changed under its id', withIds, CARD.replace('-20', '-24'), 72, []],
  ])('without balances, a row that was %s is undone first', async (_, layout, later, balance, options) => {
    const own = `bank:${++count}`;
    const stop = /^1 [^\n]*\n.*lacks transfer .*-20.00.*\nNothing was done/;
    const advice = await play(own, -1, [layout(CARD), 76, ...options], [layout(later), stop, ...options]);
    const command = /undo it: ledger (.*)/.exec(advice)![1]!;
    expect(await run(...command.replaceAll("'", '').split(' '))).toMatchObject({ exitCode: 0 });
    await play(own, -1, [layout(later), balance, ...options], [layout(later), balance, ...options]);
  });

  test('the command to undo names the cluster, and works for an id that begins with a hyphen', async () => {
    const own = `bank:${++count}`;
    const later = identified('05-04,Meal,-24,-OWN');
    const advice = await play(own, -1, [identified('05-04,Meal,-20,-OWN'), -20], [later, /lacks transfer -bank/]);
    const words = /undo it: ledger (.*)/.exec(advice)![1]!.split(' ');
    expect(words.slice(-4)).toEqual(['--addr', cluster.addresses[0], '--', `-${own}`]);
    expect(await ledger(words)).toMatchObject({ exitCode: 0 });
    await play(own, -1, [later, -24]);
  });

  // The file has the transfers that the command of 0.8.0 made of these statements, and the reversals in between.
  test('what 0.8.0 has imported is recognized, also if it has renumbered, replaced or restored it', async () => {
    const recorded = readFileSync(join(__dirname, 'imported-by-0.8.0.json'), 'utf8');
    for (const { text, ...transfer } of JSON.parse(recorded) as (TransferInput & { text: string })[])
      expect((await client.transfer({ ...transfer, ledger: 'home', metadata: Buffer.from(text) })).result).toBe('ok');
    const may = '05-04,Fee,30,130|05-04,Fee,30,160|05-05,Balls,-5,155';
    await play(
      'plain:a',
      1,
      [running('05-04,Fee,30,130'), 155, ...OPENING],
      [running('05-04,Fee,30,160|05-05,Balls,-5,155'), 155],
      [running('04-02,Wages,60,100'), 155, ...OPENING],
      [plain(may.replaceAll(/,\d{3}/g, '')), 155, '--overlap', 'take'],
      [running(`${may}|05-06,Fee,30,185`), 185],
    );
    const corrected = '05-01,Wages,100,v8-1|05-04,Meal,-24,v8-2';
    await play('plain:b', 1, [identified(corrected), 76], [identified(`${corrected}|05-05,Tea,-1,v8-3`), 75]);
    const interest = numbered('05-09,Interest,3,3,v8-1');
    await play('plain:c', 1, [interest, /but reversed by/], [interest, 3, '--overlap', 'take'], [interest, 3]);
  });

  test('a move between own accounts is made once', async () => {
    const to = (name: string) => ['--set', `counter_account=${name}`];
    await play('bank:a', -1, [plain('05-04,Saving,-50|05-20,Saving,-70'), -120, ...to('bank:b')]);
    await play(
      'bank:b',
      -1,
      [plain('05-04,Deposit,50'), 120, ...to('bank:a')],
      [running('05-22,Deposit,70,120|05-23,Interest,1,121'), 121],
    );
  });

  test('an opening balance that was booked by hand does not count twice', async () => {
    await client.transfer({ debitAccount: 'bank:manual', creditAccount: 'equity', amount: '1000', ledger: 'home' });
    await play('bank:manual', -1, [APRIL, /would count twice/], [MAY, 850, '--check-balance']);
  });

  test('--money-in works without a chart, and a statement may lie in the future', async () => {
    await play('chosen', -1, [MARCH, 200, '--money-in', 'debit', ...OPENING], [APRIL.replaceAll('2025', '2095'), 1000]);
  });

  test('a chart cannot make an asset of an account that was imported without one', async () => {
    await client.createLedgers([{ code: 'late', scale: 2, autoOpen: true, defaultMinBalance: null }]);
    const path = join(cluster.folder, 'late.csv');
    writeFileSync(path, running('03-05,Wages,150,150'));
    const reading = '--profile bank --derive-ids x --ledger late --set counter_account=wages'.split(' ');
    const importInto = async (own: string) => (await run('import', path, ...reading, '--own-account', own)).exitCode;
    const setType = (type: 'asset' | 'equity') =>
      client.accounting.setChart('late', {
        accounts: [
          { pattern: 'wages', type: 'income' },
          { pattern: 'late:*', type },
        ],
      });
    const refusal = { reason: 'CHART_INVALID', message: expect.stringMatching(/late:1 .*negative asset/) };
    expect(await importInto('late:1')).toBe(0);
    await expect(setType('asset')).rejects.toMatchObject(refusal);
    await setType('equity');
    await expect(setType('asset')).rejects.toMatchObject(refusal);

    // These are the steps that the message advises.
    const [{ id, effectiveTime }] = (await client.listTransfers({ account: 'late:1' })).transfers as [ListedTransfer];
    await client.reverse(id, { effectiveTime });
    expect(await run('account', 'label', 'late:1', '--delete', 'statement:money-in')).toMatchObject({ exitCode: 0 });
    await setType('asset');
    expect(await importInto('late:2')).toBe(0);
    const { rows, netIncome } = await client.accounting.balanceSheet('late');
    expect([rows.find(({ name }) => name === 'late:2')?.amount, netIncome]).toEqual(['150.00', '150.00']);

    await client.updateAccounts([{ account: 'late:1', labels: { 'statement:money-in': 'credit' } }]);
    await setType('asset');
  });

  test.each([
    ['that already has transfers', 'used', []],
    ['that --row-by-row opens', 'opened', ['--row-by-row']],
  ])('nor of an account %s', async (_, code, options) => {
    await client.createLedgers([{ code, scale: 2, autoOpen: true, defaultMinBalance: null }]);
    const own = `${code}:bank`;
    const opening = { debitAccount: `${code}:equity`, creditAccount: own, amount: '7', ledger: code };
    if (code === 'used') await client.transfer(opening);
    const path = join(cluster.folder, `${code}.csv`);
    writeFileSync(path, plain('03-05,Wages,150'));
    const reading = `--profile bank --derive-ids x --ledger ${code} --set counter_account=${code}:wages`.split(' ');
    expect(await run('import', path, ...reading, '--own-account', own, ...options)).toMatchObject({ exitCode: 0 });
    await expect(client.accounting.setChart(code, { accounts: [{ pattern: own, type: 'asset' }] })).rejects.toThrow(
      /negative asset/,
    );
  });

  test('spending on a card increases the liability', async () => {
    await play('card', -1, [plain('05-04,Shop,-80'), -80]);
  });

  test('an account keeps the side of its imports when the chart changes', async () => {
    await play('old:a', 1, [plain('01-04,Shop,-80'), -80]);
    await play('bank:new', -1, [plain('01-04,Shop,-80'), -80]);
    await expect(setChart('old:*')).rejects.toThrow(/old:a .*negative asset/);
    // An earlier release did not record a side that the chart had decided.
    expect(await run('account', 'label', 'old:a', '--delete', 'statement:money-in')).toMatchObject({ exitCode: 0 });
    await setChart('old:*');
    for (const [own, sign] of [
      ['old:a', 1],
      ['bank:new', -1],
    ] as const) {
      await play(own, sign, [plain('01-04,Shop,-80'), -80], [plain('02-04,Shop,-5'), -85]);
      await client.accounting.reconcile(own, plain('09-04,Fee,-2'), { apply: true, book: 'other' });
      expect(await posted(own)).toBe(sign * -87);
    }
    await play('bank:new', -1, [MAY, /says debit/, '--money-in', 'credit']);
  });
});
