import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { InMemoryCluster } from '../../../client/in-memory-cluster';
import { type CommandResult, ledger, matching } from '../run-command';

let cluster: InMemoryCluster;
let folder: string;

const at = (name: string): string => join(folder, name);
const run = (...args: string[]): Promise<CommandResult> =>
  ledger(['--addr', cluster.addresses.join(','), '--output', 'json', ...args]);
const posted = (account: string): string | undefined => cluster.shared.posted(account);
const records = (): number => cluster.shared.position().offset;

function file(name: string, ...lines: string[]): string {
  writeFileSync(at(name), lines.map((line) => `${line}\n`).join(''));
  return at(name);
}

async function imported(path: string, ...options: string[]): Promise<Record<string, unknown>> {
  const done = await run('import', path, ...options);
  expect(done).toMatchObject({ stderr: '', exitCode: 0 });
  return done.json().at(-1)!;
}

async function lookup(id: string): Promise<Record<string, unknown> | undefined> {
  return (await run('lookup', id)).json()[0];
}

const STRIPE = [
  'balance_transaction_id,created (UTC),available_on (UTC),currency,gross,fee,net,reporting_category,description',
  'txn_1,2026-01-05 09:30,2026-01-07,usd,100.00,3.20,96.80,charge,Order 7',
  'txn_2,2026-01-06 10:00,2026-01-08,usd,-40.00,0.00,-40.00,refund,Order 7 in part',
  'txn_3,2026-01-07 11:15,2026-01-09,usd,-60.00,-15.00,-75.00,dispute,Order 7',
  'txn_4,2026-01-08 12:00,2026-01-08,usd,0.00,0.00,0.00,charge,Nothing',
];

describe('exports', () => {
  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ledger-exports-'));
    cluster = await InMemoryCluster.start(1);
  });

  afterEach(async () => {
    await cluster.close();
    rmSync(folder, { recursive: true });
    expect(cluster.unexpectedErrors).toEqual([]);
  });

  describe('stripe', () => {
    test('moves the reported amounts, each fee together with its payment', async () => {
      const path = file('january.csv', ...STRIPE);
      expect(await imported(path, '--profile', 'stripe')).toMatchObject({ rows: 3, refused: 0, skipped: 1 });
      expect(posted('stripe:usd')).toBe('-18.20');
      expect(posted('stripe:usd:charge')).toBe('-100.00');
      expect(posted('stripe:usd:fees')).toBe('18.20');
      expect(await lookup('txn_1')).toMatchObject({
        debitAccount: 'stripe:usd:charge',
        creditAccount: 'stripe:usd',
        transaction: 'txn_1',
        effectiveTime: Date.UTC(2026, 0, 5, 9, 30) * 1000,
        metadata: Buffer.from('Order 7').toString('base64'),
      });
    });

    test('a longer export pays only what is new', async () => {
      await imported(file('january.csv', ...STRIPE), '--profile', 'stripe');
      const later = 'txn_5,2026-02-01 08:00,2026-02-03,usd,10.00,0.50,9.50,charge,Order 8';
      const [header = '', ...rows] = STRIPE;
      const path = file('both.csv', header, later, ...rows);
      expect(await imported(path, '--profile', 'stripe')).toMatchObject({ rows: 4, repeats: 3, refused: 0 });
      expect(posted('stripe:usd')).toBe('-8.70');
    });

    test('a fee that does not fit the net amount is refused', async () => {
      const path = file('wrong.csv', STRIPE[0]!, STRIPE[1]!.replace('96.80', '96.00'));
      expect(await run('import', path, '--profile', 'stripe')).toMatchObject({
        exitCode: 1,
        stderr: matching(/line 2: net is 96.00, but the amount is 100.00 and the fee 3.20/),
      });
      expect(posted('stripe:usd')).toBeUndefined();
    });

    test('a payment is not done without its fee', async () => {
      await run('account', 'open', 'stripe:usd', 'stripe:usd:charge', '--min-balance', 'none');
      await run('account', 'open', 'stripe:usd:fees', '--max-balance', '1');
      const path = file('january.csv', ...STRIPE.slice(0, 2));
      expect((await run('import', path, '--profile', 'stripe', '--row-by-row')).json().at(-1)).toMatchObject({
        results: { exceeds_max_balance: 1 },
      });
      expect(posted('stripe:usd:charge')).toBe('0.00');
    });
  });

  test('paypal: completed rows with their fees, at the time that the zone gives', async () => {
    const path = file(
      'activity.csv',
      '"Date","Time","TimeZone","Name","Type","Status","Currency","Gross","Fee","Net","Transaction ID","Balance"',
      '"29/12/2025","07:45:51","PST","Shop","General Payment","Completed","USD","1,084.00","-4.25","1,079.75","P1","1,079.75"',
      '"30/12/2025","08:00:00","PST","Shop","General Payment","Pending","USD","5.00","0.00","5.00","P2","1,079.75"',
      '"31/12/2025","09:00:00","PST","Shop","Payment Refund","Completed","USD","-84.00","1.25","-82.75","P3","997.00"',
    );
    expect(await imported(path, '--profile', 'paypal')).toMatchObject({ rows: 2, skipped: 1 });
    expect(posted('paypal:USD')).toBe('997.00');
    expect(posted('paypal:USD:fees')).toBe('3.00');
    expect(await lookup('P1')).toMatchObject({ effectiveTime: Date.UTC(2025, 11, 29, 15, 45, 51) * 1000 });
  });

  describe('a bank', () => {
    const STATEMENT = [
      'Banque : 1234;Du : 01/01/2026;;;;',
      'Compte : 77;Devise : USD;;;;',
      '',
      'Solde en fin de période;;;;1 155,25;',
      "Date;Numéro d'opération;Libellé;Débit;Crédit;Détail",
      '05/01/2026;701;VIREMENT;;1 250,50;Loyer',
      '10/01/2026;702;CARTE;-75,25;;',
      '15/01/2026;703;RETRAIT;-20,00;0,00;',
      'Solde en début de période;;;;0,00;',
    ];
    const BANK = [
      '--profile',
      'bank',
      '--own-account',
      'bank:checking',
      '--set',
      'counter_account=unsorted',
      '--ledger',
      'USD',
    ];

    test('reads debits and credits after title rows, with balance rows in between', async () => {
      const path = file('releve.csv', ...STATEMENT);
      expect(await imported(path, ...BANK, '--time-zone', 'Europe/Paris')).toMatchObject({ rows: 3, skipped: 1 });
      expect(posted('bank:checking')).toBe('1155.25');
      expect(await lookup('701')).toMatchObject({ effectiveTime: Date.UTC(2026, 0, 4, 23) * 1000, transaction: '' });
    });

    test('debits without a minus are the same', async () => {
      await imported(file('releve.csv', ...STATEMENT.map((line) => line.replace(/;-/, ';'))), ...BANK);
      expect(posted('bank:checking')).toBe('1155.25');
    });

    test('a mix of debits with and without a minus is ambiguous', async () => {
      const path = file('releve.csv', ...STATEMENT.map((line) => line.replace('-20,00', '20,00')));
      const before = records();
      expect(await run('import', path, ...BANK)).toMatchObject({
        exitCode: 2,
        stderr: matching(/debit has a minus in line 7 and none in line 8; add --charges minus .* or --charges plus/),
      });
      expect(records()).toBe(before);
      await imported(path, ...BANK, '--charges', 'minus', '--ignore-balances');
      expect(posted('bank:checking')).toBe('1195.25');
    });

    test('reads signed amounts in every notation', async () => {
      const path = file(
        'signed.csv',
        'Date,Label,Amount,Partner',
        '2026-01-01,a,"1,000.00",Ada',
        '2026-01-02,b,-1.50,Ben',
        '2026-01-03,c,(2.50),Ben',
        '2026-01-04,d,3.00-,Ben',
        '2026-01-05,e,−4.00,Ben',
        '2026-01-06,f,-$5.00,Ben',
        '2026-01-07,g,+6.00,Ada',
      );
      const options = ['--own-account', 'bank:checking', '--map', 'counter_account=Partner', '--ledger', 'USD'];
      await imported(path, '--profile', 'bank', ...options, '--derive-ids', 'signed');
      expect([posted('bank:checking'), posted('Ada'), posted('Ben')]).toEqual(['990.00', '-1006.00', '16.00']);
    });

    test('an amount in two currencies is not guessed', async () => {
      const path = file('two.csv', 'Date,Label,Currency,Amount,Amount Currency', '2026-01-01,a,EUR,10.00,9.00');
      const options = ['--profile', 'bank', '--own-account', 'b', '--set', 'counter_account=c', '--derive-ids', 'two'];
      expect(await run('import', path, ...options)).toMatchObject({
        exitCode: 2,
        stderr: matching(/amount could be in column Amount or Amount Currency; add --map amount=Amount /),
      });
      await imported(path, ...options, '--map', 'amount=Amount', '--set', 'currency=USD');
      expect(posted('b')).toBe('10.00');
    });
  });

  test('journal postings balance through a clearing account', async () => {
    const path = file(
      'journal.csv',
      '"txnidx","date","code","description","account","amount","commodity","debit","credit"',
      '"1","2026/01/01","x","salary","bank","100","$","100",""',
      '"1","2026/01/01","x","salary","income","-100","$","","100"',
    );
    await imported(
      ...([
        path,
        '--map',
        'own_account=account',
        '--set',
        'counter_account=journal',
        '--map',
        'currency=commodity',
      ] as const),
      '--map',
      'effective_time=date',
      '--set',
      'transaction=journal-{txnidx}',
      '--set',
      'code=',
      ...['description', 'code', 'debit', 'credit'].map((title) => `--unused=${title}`),
      '--derive-ids',
      'journal',
    );
    expect([posted('bank'), posted('income'), posted('journal')]).toEqual(['100.00', '-100.00', '0.00']);
  });

  test('a corrected file of refused rows is read with the same options', async () => {
    const rows = ['Date,Id,Label,Amount,Line,Message', '2026-01-01,a,x,10.00,1,m', '2026-01-02,b,x,ten,2,m'];
    const path = file('s.csv', ...rows);
    const options = ['--own-account', 'own', '--map', 'counter_account=Message', '--map', 'effective_time=Date'];
    const all = [...options, '--ignore-columns', '--unused=Line', '--ledger', 'USD'];
    expect((await run('import', path, ...all, '--row-by-row')).json().at(-1)).toMatchObject({
      results: { ok: 1, malformed_row: 1 },
    });
    const refused = readFileSync(`${path}.refused`, 'utf8');
    expect(refused).toMatch(/amount ""ten"" is not an amount/);
    writeFileSync(`${path}.refused`, refused.replace(',ten,', ',5.00,'));
    // This node has no history that could show the row to be new.
    await imported(`${path}.refused`, ...all, '--overlap', 'take=2', '--closing-balance', 'none');
    expect([posted('own'), posted('m')]).toEqual(['15.00', '-15.00']);
  });

  test('refused rows keep the interpretation of the original file', async () => {
    const rows = [
      'id;from;to;amount;effective_time;metadata_text',
      'a;Zoë;Bob;12,50;31/01/2026;x',
      'b;Zoë;Bob;1.500;05/02/2026;5" pipe, long',
      'c;Zoë;;1.500;05/02/2026;5" pipe, long',
    ];
    const path = at('old.csv');
    writeFileSync(path, Buffer.from(`${rows.join('\r\n')}\r\n`, 'latin1'));
    const options = ['--encoding', 'windows-1252', '--quotes', 'none', '--ledger', 'USD'];
    expect(await run('import', path, ...options, '--row-by-row')).toMatchObject({ exitCode: 1 });
    const refused = readFileSync(`${path}.refused`, 'utf8');
    expect(refused).toMatch(/^\ufeffread with --decimal comma --dates dmy\nline;result;message;id;/);
    writeFileSync(`${path}.refused`, refused.replace('Zoë;;', 'Zoë;Bob;'));
    await imported(`${path}.refused`, ...options);
    expect([posted('Zoë'), posted('Bob')]).toEqual(['-3012.50', '3012.50']);
    expect(await lookup('c')).toMatchObject({ effectiveTime: Date.UTC(2026, 1, 5) * 1000 });
  });

  test('accounts with limits as a spreadsheet writes them', async () => {
    const path = file(
      'a.csv',
      'name; min_balance; max_balance; user_data',
      'Ada; -1.000,50; 5.000,00; 17.0',
      'Ben; none; ;',
    );
    await imported(path);
    expect((await run('account', 'get', 'Ada')).json()[0]).toMatchObject({
      account: { minBalance: '-1000.50', maxBalance: '5000.00', userData: '17' },
    });
  });

  test.each<[string, string, string[], number | RegExp]>([
    ['two digits of a year', '15.01.26', [], Date.UTC(2026, 0, 15)],
    ['two digits behind slashes', '15/01/26', [], /15\/01\/26 is an ambiguous date; .*--dates/],
    ['the year first', '26/01/15', ['--dates', 'ymd'], Date.UTC(2026, 0, 15)],
    ['summer time', '2026-07-01 12:00', ['--time-zone', 'Europe/Paris'], Date.UTC(2026, 6, 1, 10)],
    ['a zone of its own', '2026-07-01 12:00Z', ['--time-zone', 'Europe/Paris'], Date.UTC(2026, 6, 1, 12)],
    ['a fixed offset', '7/31/2026 2:30 PM', ['--time-zone', '-05:00'], Date.UTC(2026, 6, 31, 19, 30)],
  ])('dates: %s', async (_, text, options, expected) => {
    const path = file('d.csv', 'id,from,to,amount,effective_time', `d,Ada,Bob,1,${text}`);
    if (typeof expected === 'number') {
      await imported(path, '--ledger', 'USD', ...options);
      expect(await lookup('d')).toMatchObject({ effectiveTime: expected * 1000 });
    } else expect(await run('import', path, ...options)).toMatchObject({ exitCode: 2, stderr: matching(expected) });
  });

  test.each([
    ['1.23450E+03', '1234.50'],
    ['1.5E+00', '1.50'],
  ])('an exponent that hides no digits: %s', async (text, amount) => {
    await imported(file('e.csv', 'id,from,to,amount', `e,Ada,Bob,${text}`), '--ledger', 'USD');
    expect(posted('Bob')).toBe(amount);
  });

  test('a skipped row does not cause other rows to be skipped', async () => {
    const path = file(
      'q.csv',
      'id,from,to,amount,note',
      'a,Ada,Bob,1,"x',
      'b,Ada,Bob,2,',
      'c,Ada,Bob,3,y"',
      'd,Ada,Bob,4,',
    );
    const options = ['--ledger', 'USD', '--ignore-columns', '--skip', 'id=a'];
    expect(await run('import', path, ...options)).toMatchObject({
      exitCode: 2,
      stderr: matching(/a quote in line 2 spans 2 more lines/),
    });
    const fine = file('f.csv', 'id,from,to,amount,metadata_text', 'a,Ada,"Main Street', 'Bob",1,"x', 'y"');
    await imported(fine, '--ledger', 'USD');
    expect(posted('Main Street\nBob')).toBe('1.00');
  });

  describe('profiles', () => {
    test('--save-profile writes what the flags said, and --profile reads it', async () => {
      const profile = at('shop.yaml');
      const flags = ['--map', 'from=Sender', '--set', 'to=shop', '--skip', 'Status=failed*', '--ledger', 'USD'];
      const rows = ['id,Sender,Amount,Status', 'a,Ada,5,ok', 'b,Ada,7,Failed: no funds'];
      await imported(file('one.csv', ...rows), ...flags, '--save-profile', profile);
      expect(readFileSync(profile, 'utf8')).toBe(
        'ledger: USD\nmap:\n  from: Sender\nset:\n  to: shop\nskip:\n  Status: failed*\n',
      );
      await imported(file('two.csv', ...rows.map((line) => line.replace('a,', 'c,'))), '--profile', profile);
      expect(posted('shop')).toBe('10.00');
      await imported(
        file('three.csv', ...rows.map((line) => line.replace('a,', 'd,'))),
        '--profile',
        profile,
        '--set',
        'to=till',
      );
      expect(posted('till')).toBe('5.00');
    });

    test('the built-in profiles are listed, and can be the base of a new one', async () => {
      const listed = (await run('import', '--list-profiles')).json()[0]!;
      expect(listed['profiles']).toMatchObject(
        ['stripe', 'paypal', 'adyen', 'shopify', 'wise', 'mercury', 'bank'].map((name) => ({ name })),
      );
      await run('import', '--profile', 'stripe', '--own-account', 'till', '--save-profile', at('mine.yaml'));
      await imported(file('s.csv', ...STRIPE), '--profile', at('mine.yaml'));
      expect(posted('till')).toBe('-18.20');
    });

    test.each<[string, string, RegExp]>([
      ['an unknown word', 'ledgre: USD', /ledgre/],
      ['a wrong value', 'dates: ddmmyy', /dates: /],
      ['no YAML', 'map: [', /is not valid YAML/],
    ])('%s is refused', async (_, text, why) => {
      const profile = file('p.yaml', text);
      expect(await run('import', 'x.csv', '--profile', profile)).toMatchObject({ exitCode: 2, stderr: matching(why) });
    });
  });

  test.each<[string, string[], RegExp]>([
    ['an unknown profile', ['--profile', 'strype'], /the built-in profiles are stripe, paypal, .*bank/],
    ['a column that is not there', ['--map', 'from=Sendr'], /no column sendr for from; it has id, Sender, Amount/],
    ['a field that is not there', ['--map', 'form=Sender'], /transfers have no field form; they have id, /],
    ['a column in a text', ['--set', 'to=shop {City}'], /no column City for to/],
    ['a column of a condition', ['--only', 'Status=ok'], /no column status for --only/],
    ['no counter account', ['--own-account', 'own', '--ignore-columns'], /add --set counter_account=NAME/],
    ['no account of its own', ['--set', 'counter_account=x', '--ignore-columns'], /add --own-account NAME/],
    ['an unknown time zone', ['--time-zone', 'Mars/Olympus'], /write a name such as Europe\/Paris/],
  ])('%s is refused before anything is done', async (_, options, why) => {
    const path = file('x.csv', 'id,Sender,Amount', 'a,Ada,5');
    expect(await run('import', path, ...options)).toMatchObject({ exitCode: 2, stderr: matching(why) });
    expect(existsSync(`${path}.import-state`)).toBe(false);
  });
});
