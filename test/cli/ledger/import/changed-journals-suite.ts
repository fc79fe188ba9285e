/** Imports of a journal that has changed since an earlier import, on a real node with a history. */
import { writeFileSync } from 'node:fs';
import { testSize } from '../../../support/test-size';
import { type CommandResult, matching } from '../run-command';
import { JournalNode } from './journal-node';

// The command makes these comparisons, whatever the layout. By day, only the random journals have four partitions.
describe.each([1, 4].slice(0, testSize(1, 2)))('with %i partitions', (partitions) => {
  const node = new JournalNode(partitions);
  let count = 0;
  const APPEND_ONLY = ['--trial-balance', 'none'];

  /** Books of their own. `03=5` is a payment of 5.00 on 3 May, and `t@03=5` is one with the id `t`. */
  function newBooks(hasNamespace = true) {
    const name = `books${++count}`;
    const run = (payments: string, ...options: string[]): Promise<CommandResult> => {
      const rows = payments.split(' ').flatMap((payment) => {
        const [, id, day, amount] = /^(?:(.+)@)?(\d+)=(.+)$/.exec(payment)!;
        const start = `${id === undefined ? '' : `${hasNamespace ? '' : name}${id},`}2021-05-${day}`;
        return [`${start},${name}:a,${amount},`, `${start},${name}:b,,${amount}`];
      });
      const header = `${payments.includes('@') ? 'txn,' : ''}date,account,debit,credit`;
      return node.import([header, ...rows].join('\n'), ...(hasNamespace ? ['--derive-ids', name] : []), ...options);
    };
    const posted = async (before = '2099-01-01'): Promise<number> =>
      Number((await node.client.balance(`${name}:b`, { before: { time: before, by: 'effective' } })).posted);
    const books = async (payments: string, expected: number, ...options: string[]): Promise<void> => {
      const { exitCode, stderr } = await run(payments, ...options);
      expect([exitCode, stderr, await posted()]).toEqual([0, stderr, expected]);
    };
    const stops = async (payments: string, message: RegExp, ...options: string[]): Promise<string> => {
      const before = await posted();
      const { exitCode, stderr } = await run(payments, ...options);
      expect([exitCode, stderr, await posted()]).toEqual([1, matching(message), before]);
      return stderr;
    };
    const trialBalance = (amount: number): string[] => {
      writeFileSync(`${node.file}.${amount}`, `Account,Debit,Credit\n${name}:a,${amount},\n${name}:b,,${amount}\n`);
      return ['--trial-balance', `${node.file}.${amount}`];
    };
    return { name, run, posted, books, stops, trialBalance };
  }

  async function undo(stderr: string): Promise<void> {
    for (const [, commands] of stderr.matchAll(/to undo it: (.*)/g))
      for (const command of commands!.split(' && '))
        expect(await node.run(...command.replaceAll("'", '').split(' ').slice(1))).toMatchObject({ exitCode: 0 });
  }

  test.each([
    ['deleted', 'a@01=1 c@20=4', 'missing', 5, 1],
    ['deleted at the start', 'b@10=2 c@20=4', 'outside', 6, 2],
    ['deleted at the end', 'a@01=1 b@10=2', 'outside', 3, 3],
    ['changed', 'a@01=1 b@10=3 c@20=4', 'changed', 8, 4],
    ['voided', 'a@01=1 b@10=0 c@20=4', 'changed', 5, 1],
    ['moved', 'a@01=1 b@15=2 c@20=4', 'moved', 7, 1],
    ['deleted without ids', '01=1 20=4', 'missing', 5, 1],
    ['moved inwards without ids', '10=2 15=1 20=4', 'outside', 7, 2],
    ['changed in a shifted day', '01=1 10=8 10=3 20=4', 'missing', 16, 12],
  ])('the advice for a transaction that was %s corrects its own day', async (_, later, finding, total, early) => {
    const { books, stops, posted } = newBooks();
    await books(later.includes('@') ? 'a@01=1 b@10=2 c@20=4' : '01=1 10=2 20=4', 7);
    await undo(await stops(later, new RegExp(` ${finding}: `), '--overlap', 'take', '--row-by-row', '--yes'));
    for (let i = 0; i < 2; i++) await books(later, total);
    expect(await posted('2021-05-12')).toBe(early);
  });

  test('a deleted transaction is found without a namespace, and behind a filter', async () => {
    const plain = newBooks(false);
    await plain.books('a@01=1 b@10=2 c@20=4', 7);
    await plain.stops('a@01=1 c@20=4', /missing: .*b \(2021-05-10: 2.00 from/, '--overlap', 'take');
    const filtered = newBooks();
    await filtered.books('01=1 01=2', 3);
    await filtered.stops('01=1 01=3', /missing: /, '--skip', 'debit=3', '--skip', 'credit=3');
  });

  /** Each payment is written as `id month-day payer payee amount`. */
  function importPayments(name: string, payments: readonly string[], ...options: string[]): Promise<CommandResult> {
    const rows = payments.flatMap((payment) => {
      const [id, day, payer, payee, amount] = payment.split(' ');
      const start = `${name}-${id},2021-${day},${name}`;
      return [`${start}:${payer},${amount},`, `${start}:${payee},,${amount}`];
    });
    return node.import(['txn,date,account,debit,credit', ...rows].join('\n'), ...options);
  }
  const stopped = (message: RegExp) => ({ exitCode: 1, stderr: matching(message) });

  test('a new namespace does not hide that an account was renamed', async () => {
    await importPayments('renamed', ['1 05-01 a b 5'], '--derive-ids', 'old');
    const run = () => importPayments('renamed', ['1 05-01 a c 5'], '--derive-ids', 'new');
    const result = await run();
    expect(result).toMatchObject(stopped(/line 2: similar: .*old:renamed-1/));
    await undo(result.stderr);
    expect(await run()).toMatchObject({ exitCode: 0 });
    expect((await node.client.balance('renamed:a')).posted).toBe('-5.00');
  });

  test('the series of its id shows that a journal has lost a transaction with both its accounts', async () => {
    const kept = ['1 05-01 a b 1', '3 05-20 a b 4'];
    await importPayments('series', ['2 05-10 x y 2']);
    await importPayments('series', kept);
    expect(await importPayments('series', kept)).toMatchObject(stopped(/missing: .*series-2 .*\nNothing/));
  });

  // Each partition gives its own timestamp to its part of a request.
  if (partitions === 1) {
    test('a deleted transaction is found without a namespace although the file has none of its accounts', async () => {
      const kept = ['1 05-01 a b 1', '3 05-20 a b 4'];
      await importPayments('apart', [...kept, '2 05-10 x y 2']);
      await importPayments('other-books', ['1 05-11 a b 1']);
      expect(await importPayments('apart', kept)).toMatchObject(stopped(/missing: .*apart-2 .*\nNothing/));
      writeFileSync(`${node.file}.apart`, 'account,balance\napart:a,-5\napart:b,5');
      expect(await importPayments('apart', kept, '--trial-balance', `${node.file}.apart`)).toMatchObject(
        stopped(/^(?![^]*add --trial-balance)[^]*apart:y would hold 2.00[^]*undo it with/),
      );
    });

    test('a new export of one month cannot lose its first transaction', async () => {
      const kept = ['5 05-10 a b 5', '6 05-20 a b 6'];
      await importPayments('month', ['1 04-01 a b 1', '2 04-10 a b 2', '3 04-30 a b 3']);
      await importPayments('month', ['4 05-02 a b 4', ...kept], ...APPEND_ONLY);
      expect(await importPayments('month', kept)).toMatchObject(stopped(/:\s+divided: .*month-4 .*\nNothing/));
      expect(await importPayments('month', [...kept, '7 06-05 a b 7'])).toMatchObject(stopped(/partial: /));
    });
  }

  test('a renumbered journal needs an answer for each duplicate, and keeps its namespace', async () => {
    const { books, stops } = newBooks();
    await books('1@01=1 2@10=2 3@20=4', 7);
    const inserted = '1@01=1 2@05=8 3@10=2 4@20=4';
    await stops(inserted, /line 6: duplicate: .*:2 .*\n.*line 8: duplicate[^]*--overlap skip=6,8/, '--row-by-row');
    await stops(inserted, /^(?![^]*line 6)[^]*line 8: duplicate/, '--overlap', 'skip=6');
    await stops(inserted, /line 6: changed: /, '--overlap', 'skip=6', '--overlap', 'take=8');
    for (let i = 0; i < 2; i++) await books(inserted, 15, '--overlap', 'skip');
  });

  test('exports with ids follow one another, and a payment on their common day can be another one', async () => {
    const { books, stops } = newBooks();
    await books('1@01=1 2@10=2', 3);
    await books('2@10=2 3@11=4', 7, ...APPEND_ONLY);
    await books('4@20=8', 15, ...APPEND_ONLY);
    await stops('5@20=8 6@21=16', /line 2: duplicate/, ...APPEND_ONLY);
    await books('5@20=8 6@21=16', 39, '--overlap', 'take=2', ...APPEND_ONLY);
    await books('1@01=1 2@10=2', 39);
  });

  test('an export of all days needs no trial balance, although another journal has its accounts', async () => {
    const { name, books } = newBooks();
    await books('1@01=1 2@10=2', 3);
    await books('1@20=4', 7, '--derive-ids', `${name}-other`, ...APPEND_ONLY);
    await books('1@01=1 3@05=8 2@10=2', 15);
  });

  test('an export with ids of later days cannot hide that a transaction was replaced with another amount', async () => {
    const { name, books, stops, trialBalance } = newBooks();
    await books('1@01=900 2@02=16', 916);
    for (const options of [[], ['--overlap', 'take'], ['--derive-ids', `${name}-2`]])
      await stops('3@20=950', /partial: [^]*--trial-balance '<FILE>'\n$/, ...options);
    await stops('3@20=950', /would hold 1866.00, but the trial balance has 966.00/, ...trialBalance(966));
    await stops('2@02=16 3@20=950', /would hold 1866.00/, ...trialBalance(966));
    await books('3@20=950', 1866, ...trialBalance(1866));
  });

  test('recent days with other ids cannot hide a transaction that was moved into them', async () => {
    const { name, books, stops, posted, trialBalance } = newBooks();
    await books('1@01=1 2@02=16 3@10=2', 19);
    await stops('4@10=2 5@20=1', /line 4: similar: .*:1 /, '--overlap', 'skip');
    const namespace = ['--derive-ids', `${name}-2`];
    await stops('1@20=1', /would hold 20.00/, ...namespace, ...trialBalance(19));
    await undo(await stops('1@20=1', /line 2: similar: [^]*--overlap take=2/, ...namespace));
    await books('1@20=1', 19, ...namespace, ...trialBalance(19));
    expect(await posted('2021-05-12')).toBe(18);
    await stops('2@21=16', /line 2: similar: .*:2 /, ...namespace);
    await books('2@21=16', 35, ...namespace, ...trialBalance(35));
    await books('1@22=2', 37, '--derive-ids', `${name}-3`, '--overlap', 'take=2', ...APPEND_ONLY);
  });

  test('a new id on a later day may be an earlier transaction that was entered again', async () => {
    const { books, stops, trialBalance } = newBooks();
    await books('1@01=900 2@02=16', 916);
    await books('3@10=5', 921, ...APPEND_ONLY);
    const later = '4@20=900 5@21=7 6@22=900';
    const message = /line 2: similar: .*:1 .*\n.*line 6: similar: [^]*take=2,6[^]*--trial-balance '<FILE>'\n$/;
    await stops(later, message);
    await stops(later, message, '--overlap', 'take');
    await stops(later, /line 6: similar/, '--overlap', 'take=2');
    await undo(await stops('4@20=900', /would hold 1821.00[^]*to undo it[^]*of the same moment/, ...trialBalance(921)));
    await books('4@20=900', 921, ...trialBalance(921));
    await books(later, 1828, ...trialBalance(1828));
    await books('7@25=900', 2728, '--overlap', 'take=2', ...APPEND_ONLY);
  });

  test('recent days without ids are checked against the trial balance', async () => {
    const { books, stops, trialBalance } = newBooks();
    await books('01=1 10=2', 3);
    await stops('20=2', /--trial-balance FILE/, '--overlap', 'take');
    await stops('20=2', /:b would hold 5.00, but the trial balance has 3.00/, ...trialBalance(3));
    await stops('20=2', /unseen: /, '--derive-ids', 'another');
    await books('20=2', 5, ...trialBalance(5));
    await books('20=2', 5);
  });

  test('a transaction without an id can be inserted into an imported day', async () => {
    const { books } = newBooks();
    await books('01=5 01=7 01=7 10=9', 28);
    for (let i = 0; i < 2; i++) await books('01=2 01=5 01=7 01=7 10=9', 30);
    await books('01=7 01=2 01=5 01=7 01=7 10=1 10=9', 38);
  });

  test.each([
    ['01=5 01=7', '2021-05-01/1'],
    [`${'x'.repeat(54)}@01=5 b@01=7`, 'x'.repeat(54)],
  ])('a reversed transaction of %s needs a decision, and a refunded one does not', async (payments, id) => {
    const { name, books, stops } = newBooks();
    await books(payments, 12);
    await node.client.reverseTransaction(`${name}:${id}`, { amount: '1' });
    await books(payments, 11);
    await node.client.reverseTransaction(`${name}:${id}`);
    await stops(payments, /line 2: reversed: [^]*--overlap take=2/);
    await books(payments, 7, '--overlap', 'skip');
    for (const options of [['--overlap', 'take'], ['--overlap', 'take'], []]) await books(payments, 12, ...options);
  });

  test('a reversal that the file has too is no reason to book its transaction again', async () => {
    const { name, books } = newBooks();
    await books('1@01=5', 5);
    await node.client.reverseTransaction(`${name}:1`, { effectiveTime: '2021-05-02' });
    await books('1@01=5 2@02=-5', 0, '--overlap', 'skip=4');
    await books('1@01=5 2@02=-5', 0, '--overlap', 'skip', '--derive-ids', `${name}-2`);
    await books('1@01=5', 5, '--derive-ids', `${name}-3`);
  });

  test('an opening entry does not stop a journal without ids, but its days under other ids do', async () => {
    const { books, stops } = newBooks();
    await books('opening@01=100', 100);
    await books('01=5 02=9', 114);
    await stops('01=5 02=9', /duplicate: /, '--map', 'transaction=date');
  });

  test('an export of all days need not have the opening balances', async () => {
    const { books, stops } = newBooks();
    await books('opening@01=100', 100);
    await books('1@02=5 2@03=9', 114);
    await books('1@02=5 2@03=9 3@20=1', 115);
    await stops('0@01=7 1@02=5 2@03=9 3@20=1', /lacks transaction \S+:opening/);
  });

  test('a recurring payment is not blamed for a difference that it does not explain', async () => {
    const { books, stops, run, trialBalance } = newBooks();
    await books('1@01=800 2@10=45', 845);
    for (const total of [1654, 1636])
      await stops('3@20=800', /^(?![^]*undo it)[^]*import all days/, ...trialBalance(total));
    const { exitCode, stdout } = await run('3@20=800', ...trialBalance(1645));
    expect([exitCode, stdout]).toEqual([0, expect.not.stringContaining('plan: skip')]);
  });

  test('a dry run prints the plan', async () => {
    const { books, run } = newBooks();
    await books('1@01=1 2@10=2', 3);
    const result = await run('1@01=1 3@10=2 4@11=4', '--dry-run', '--overlap', 'skip');
    expect(result.json().at(-1)).toMatchObject({
      plan: [
        { finding: 'same', action: 'skip', count: 1, lines: [2] },
        { finding: 'duplicate', action: 'skip', count: 1, lines: [4], ids: [matching(':2$')] },
        { finding: 'new', action: 'send', count: 1, lines: [6] },
      ],
      notes: expect.arrayContaining(['plan: send 1 new (line 6)']),
    });
  });

  test('an account that exists in another ledger stops the whole journal', async () => {
    await node.client.openAccounts([{ name: 'dollars', ledger: 'USD' }]);
    const text =
      'txn,date,account,debit,credit\nf1,2021-06-01,fa,1,\nf1,2021-06-01,fb,,1\nf2,2021-06-01,fa,2,\nf2,2021-06-01,dollars,,2';
    expect(await node.import(text)).toMatchObject({ exitCode: 1, stderr: matching(/line 4: [^]*Nothing was done/) });
    expect(await node.client.accountHandles(['fb'])).toEqual([]);
  });

  const cheque = (name: string, amount: number, one = '', other = ''): string =>
    `txnidx,date,account,amount,posting-comment\n1,2024-06-02,${name}:rent,${amount},${one}\n1,2024-06-02,${name}:bank,-${amount},${other}`;
  const duplicate = { exitCode: 1, stderr: matching(/line 2: duplicate: /) };

  test('the advice undoes each day of a transaction that went through a clearing account', async () => {
    await node.client.openAccounts([{ name: 'strict', ledger: 'CAD', minBalance: '0' }]);
    const run = (amount: number) =>
      node.import(
        cheque('cleared', amount, '', 'date:2024-09-01'),
        '--derive-ids',
        'cleared',
        '--clearing-account',
        'strict',
      );
    await run(5);
    await undo((await run(6)).stderr);
    for (let i = 0; i < 2; i++) expect(await run(6)).toMatchObject({ exitCode: 0 });
    const before = { time: '2024-07-01', by: 'effective' } as const;
    for (const [account, posted] of Object.entries({ 'cleared:rent': '-6.00', strict: '6.00', 'cleared:bank': '0.00' }))
      expect((await node.client.balance(account, { before })).posted).toBe(posted);
  });

  test.each([
    ['', 'date:2024-09-01'],
    ['', 'date:2024-03-01'],
    ['date:2024-07-01', 'date:2024-09-01'],
  ])(
    'a duplicate is found with any --clearing-account, despite the posting dates "%s" and "%s"',
    async (one, other) => {
      for (const [first, second] of [
        ['none', 'transit'],
        ['transit', 'none'],
        ['transit', 'suspense'],
      ]) {
        const name = `postings${++count}`;
        const run = (namespace: string, clearing: string) =>
          node.import(
            cheque(name, 5, one, other),
            '--derive-ids',
            namespace,
            '--clearing-account',
            clearing === 'none' ? clearing : `${name}:${clearing}`,
          );
        expect(await run(name, first!)).toMatchObject({ exitCode: 0 });
        expect(await run(`${name}-new`, second!)).toMatchObject(duplicate);
      }
    },
  );

  test('a journal that was read as a statement is a duplicate of its entries, and the other way round', async () => {
    const journal = (name: string): string =>
      `txnidx,date,account,amount\n1,2024-06-02,${name}:rent,5\n1,2024-06-02,${name}:bank,-5`;
    const asStatement = (name: string): string[] =>
      `--derive-ids ${name} --ignore-columns --map own_account=account --map effective_time=date --set counter_account=${name}:journal --set transaction=${name}-{txnidx}`.split(
        ' ',
      );
    const asEntries = (name: string): string[] => [
      '--derive-ids',
      name,
      '--credits',
      'minus',
      '--time-zone',
      'America/New_York',
    ];
    for (const [name, first, second] of [
      ['before', asStatement('before'), asEntries('before')],
      ['after', asEntries('after').slice(0, 4), asStatement('after')],
    ] as const) {
      expect(await node.import(journal(name), ...first)).toMatchObject({ exitCode: 0 });
      expect(await node.import(journal(name), ...second)).toMatchObject(duplicate);
    }
  });

  test('opening balances come from a trial balance whose accounts have no title', async () => {
    const text = 'Trial Balance,,\n,Debit,Credit\nopening:bank,=45.00,\nopening:equity,,=45.00\nTOTAL,=45.00,=45.00';
    const fields = ['--map', 'account=1', '--set', 'transaction=opening', '--set', 'effective_time=2020-12-31'];
    expect(await node.import(text, ...fields)).toMatchObject({ exitCode: 0 });
    expect((await node.client.balance('opening:equity')).posted).toBe('45.00');
  });
});
