/** Imports two exports of random books that change in between, on a real node with a history. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient } from '../../../../src/client';
import { csvCell } from '../../../../src/text/csv-cell';
import { ClusterProcess, STEADY } from '../../../support/cluster-process';
import { start, type TestPostgres } from '../../../support/postgres';
import { SeededRandom } from '../../../support/seeded-random';
import { testSeed } from '../../../support/test-seed';
import { testSize } from '../../../support/test-size';
import { type CommandResult, ledger } from '../run-command';
import { type BookAccount, type BookTransaction, JOURNAL_LAYOUTS, type JournalLayout } from './journal-exports';

const SEED = testSeed('IMPORT_SEED');
const ROUNDS = Number(process.env['IMPORT_ROUNDS'] ?? testSize(2 * JOURNAL_LAYOUTS.length, 1000));
const CHANGES = ['none', 'voided', 'edited', 'renumbered', 'other namespace'] as const;
const DAYS = ['2025-03-14', '2025-03-15', '2025-03-16', '2025-03-27'];

type Change = (typeof CHANGES)[number];

let cluster: ClusterProcess;
let client: LedgerClient;
let lastFile = '';

function runImport(text: string, ...options: string[]): Promise<CommandResult> {
  writeFileSync((lastFile = join(cluster.folder, 'journal.csv')), text);
  const connection = ['--addr', cluster.addresses.join(), '--timeout', '120s', '--quiet'];
  return ledger([...connection, 'import', lastFile, '--ledger', 'CAD', '--json', ...options]);
}

function randomTransaction(random: SeededRandom, accounts: readonly BookAccount[], id: number): BookTransaction {
  // Few amounts make equal transactions and entries that cancel out likely.
  const amounts = Array.from({ length: 1 + random.below(3) }, () => random.pick([500, -500, 1234, 150_000]));
  const entries = [...amounts, -amounts.reduce((sum, cents) => sum + cents)]
    .filter((cents) => cents !== 0)
    .map((cents) => ({ account: random.pick(accounts), cents }));
  const type = random.chance(0.15) ? 'Plan' : 'Sale';
  return { id, day: random.pick(DAYS), type, isVoided: random.chance(0.1), entries };
}

const byDay = (transactions: readonly BookTransaction[]): BookTransaction[] =>
  transactions.toSorted((a, b) => a.day.localeCompare(b.day));
const counts = ({ type, isVoided }: BookTransaction): boolean => type === 'Sale' && !isVoided;

/** Returns the change of each account on each day. */
function effectOf(changes: readonly (readonly [day: string, account: string, cents: number])[]): object {
  const sums = new Map<string, number>();
  for (const [day, account, cents] of changes)
    sums.set(`${day} ${account}`, (sums.get(`${day} ${account}`) ?? 0) + cents);
  return Object.fromEntries([...sums].filter(([, cents]) => cents !== 0));
}

class Round {
  private readonly random: SeededRandom;
  private readonly layout: JournalLayout;
  private readonly accounts: readonly BookAccount[];
  private readonly zone: string;
  private readonly separator: string;
  private readonly options: string[];
  private usesCodes: boolean;

  constructor(private readonly seed: number) {
    const random = (this.random = new SeededRandom(seed));
    this.layout = JOURNAL_LAYOUTS[seed % JOURNAL_LAYOUTS.length]!;
    const names = ['Bank', 'Sales', 'Total Oil', random.chance(0.4) ? 'Sales' : 'Rent, net'];
    this.accounts = names.map((name, i) => ({ code: `${seed}:${i}`, name: `${name} ${seed}` }));
    this.zone = random.pick(['UTC', 'America/New_York', 'Asia/Tokyo']);
    this.separator = random.pick([',', ';', '\t']);
    this.usesCodes = this.layout.codeColumn === undefined;
    const filter = random.pick([
      ['--skip', 'Plan'],
      ['--only', 'Sale'],
    ]);
    this.options = [filter[0]!, `${this.layout.typeColumn}=${filter[1]}`, '--time-zone', this.zone];
  }

  async play(): Promise<void> {
    const { random, accounts, seed } = this;
    const books = byDay(
      Array.from({ length: 3 + random.below(8) }, (_, i) => randomTransaction(random, accounts, i + 1)),
    );
    const lastDay = random.pick(books).day;
    const first = books.filter(({ day }) => day <= lastDay);
    await this.separateSharedNames(books);
    expect(await this.import(first, `${seed}`)).toMatchObject({
      exitCode: 0,
      stderr: expect.not.stringMatching(/warning/),
    });
    expect(await this.ledgerEffect()).toEqual(this.effectOf(first));
    const change = random.pick(CHANGES);
    const firstDay = random.pick(first).day;
    const later = this.changed(books, random.pick(first.filter(({ day }) => day >= firstDay)), change);
    const second = later.filter(({ day }) => day >= firstDay);
    const skipsOverlap = change === 'other namespace' && random.chance(0.5);
    const namespace = change === 'other namespace' ? `${seed}-new` : `${seed}`;
    const { exitCode, stderr } = await this.import(second, namespace, ...(skipsOverlap ? ['--overlap', 'skip'] : []));
    const effect = await this.ledgerEffect();
    if (exitCode !== 0) {
      expect([exitCode, change, stderr]).toEqual([
        1,
        expect.stringMatching(/^(?:voided|edited|renumbered)$/),
        expect.stringMatching(/line \d+: (?:exists_with_different|transaction \S+ moves no money|the file lacks)/),
      ]);
      expect(effect).toEqual(this.effectOf(first));
    } else if (stderr.includes('may be booked twice')) {
      expect([change, skipsOverlap]).toEqual([expect.stringMatching(/voided|renumbered|other namespace/), false]);
    } else expect(effect).toEqual(this.effectOf(later));
  }

  private changed(
    books: readonly BookTransaction[],
    target: BookTransaction,
    change: Change,
  ): readonly BookTransaction[] {
    if (change === 'renumbered') {
      const inserted = { ...randomTransaction(this.random, this.accounts, 0), day: target.day, type: 'Sale' } as const;
      // A transaction that --skip leaves out is not compared, so it must not take the number of one that was booked.
      const all = byDay([inserted, ...books]).filter(({ type }) => type === 'Sale');
      const offset = this.random.pick([1, 100]);
      return all.map((transaction, i) => ({ ...transaction, id: i + offset }));
    }
    const entries = target.entries.map((entry) => ({ ...entry, cents: entry.cents * 2 }));
    const replacement = {
      ...target,
      ...(change === 'voided' && { isVoided: true }),
      ...(change === 'edited' && { entries }),
    };
    return books.map((transaction) => (transaction === target ? replacement : transaction));
  }

  private async separateSharedNames(books: readonly BookTransaction[]): Promise<void> {
    const [, one, , other] = this.accounts;
    if (this.usesCodes || one!.name !== other!.name) return;
    const option = `account=${this.layout.codeColumn}`;
    const used = books.filter(counts).flatMap(({ entries }) => entries.map(({ account }) => account));
    if (used.includes(one!) && used.includes(other!)) {
      const refusal = { exitCode: 1, stderr: expect.stringContaining(option) };
      expect(await this.import(books, `${this.seed}`)).toMatchObject(refusal);
    }
    this.options.push('--map', option);
    this.usesCodes = true;
  }

  private async import(
    transactions: readonly BookTransaction[],
    namespace: string,
    ...options: string[]
  ): Promise<CommandResult> {
    const { separator, layout } = this;
    const rows = layout.write(transactions);
    const text = rows
      .map((cells) => `${cells.map((cell) => csvCell(String(cell), separator)).join(separator)}\n`)
      .join('');
    const result = await runImport(
      text,
      '--derive-ids',
      namespace,
      ...this.options,
      ...(layout.options ?? []),
      ...options,
    );
    if (result.exitCode !== 0) return result;
    const { all, ...fates } = (result.json().at(-1) as { fileRows: Record<string, number> }).fileRows;
    expect([all, Object.values(fates).reduce((sum, count) => sum + count), fates['notSent']]).toEqual([
      rows.length,
      rows.length,
      undefined,
    ]);
    return result;
  }

  private nameOf({ code, name }: BookAccount): string {
    return this.usesCodes ? code : name;
  }

  private effectOf(transactions: readonly BookTransaction[]): object {
    return effectOf(
      transactions
        .filter(counts)
        .flatMap(({ day, entries }) =>
          entries.map(({ account, cents }) => [day, this.nameOf(account), cents] as const),
        ),
    );
  }

  private async ledgerEffect(): Promise<object> {
    const changes: [string, string, number][] = [];
    for (const { name } of await client.accountHandles(this.accounts.map((account) => this.nameOf(account)))) {
      for await (const { effectiveTime, entry } of client.iterateTransfers({ account: name })) {
        const day = new Date(effectiveTime / 1000).toLocaleDateString('sv', { timeZone: this.zone });
        changes.push([day, name, Number(entry!.change.replace('.', ''))]);
      }
    }
    return effectOf(changes);
  }
}

describe.each([1, 4])('with %i partitions', (partitions) => {
  let postgres: TestPostgres;

  beforeAll(async () => {
    postgres = await start();
    const flags = [...STEADY, '--partitions', String(partitions)];
    cluster = await ClusterProcess.start({ nodes: 1, flags, database: postgres.url });
    client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000 });
    await client.createLedgers([{ code: 'CAD', scale: 2, autoOpen: true, defaultMinBalance: null }]);
  });
  afterAll(async () => {
    await client?.close();
    await cluster?.close();
    await postgres?.stop();
  });

  test(
    'an import gives exactly the books, or stops with the cause, or warns of an overlap',
    async () => {
      const firstSeed = SEED + (partitions === 1 || ROUNDS === 1 ? 0 : ROUNDS);
      for (let seed = firstSeed; seed < firstSeed + ROUNDS; seed++) {
        await new Round(seed).play().catch((error: Error) => {
          const command = `IMPORT_SEED=${seed} IMPORT_ROUNDS=1 npm test -- test/cli/ledger/import/random-journals`;
          const text = readFileSync(lastFile, 'utf8').slice(0, 3000);
          throw new Error(`${error.message}\n${text}\nRepeat it with: ${command}`, { cause: error });
        });
      }
    },
    60_000 + ROUNDS * 10_000,
  );

  const journal = (name: string, sign = 1): string =>
    `txnidx,date,account,amount\n1,2024-06-02,${name}:rent,${5 * sign}\n1,2024-06-02,${name}:bank,${-5 * sign}`;
  const throughClearing = (name: string): string[] => [
    '--derive-ids',
    name,
    '--ignore-columns',
    '--map',
    'own_account=account',
    '--map',
    'effective_time=date',
    '--set',
    `counter_account=${name}:journal`,
    '--set',
    `transaction=${name}-{txnidx}`,
  ];
  const warning = { exitCode: 0, stderr: expect.stringMatching(/1 transaction has the same day[^]*line 2: /) };

  test.each([
    ['after six unused positions', '2020-01-01', 6],
    ['in a gap of years', '2021-07-01', 0],
  ])('a transaction without an id is not booked again if it has moved from %s', async (_, day, skippedCount) => {
    const name = `moved-${skippedCount}`;
    const entries = (date: string, type = 'Sale') => `${date},${type},${name}:a,-5\n${date},${type},${name}:b,5\n`;
    const run = (middle: string) => {
      const text = `date,type,account,amount\n${entries('2020-01-01')}${middle}${entries('2024-12-31')}`;
      return runImport(text, '--derive-ids', name, '--skip', 'type=Plan');
    };
    expect(await run(entries(day, 'Plan').repeat(skippedCount) + entries(day))).toMatchObject({ exitCode: 0 });
    const { exitCode, stderr } = await run(entries('2023-02-01'));
    expect([exitCode, stderr]).toEqual([1, expect.stringContaining(`the file lacks transaction ${name}:${day}/`)]);
    await client.reverseTransaction(/lacks transaction (\S+)/.exec(stderr)![1]!);
    expect(await run(entries('2023-02-01'))).toMatchObject({ exitCode: 0 });
    expect((await client.balance(`${name}:b`)).posted).toBe('15.00');
  });

  /** Imports payments of May 2021 without ids. `03=5` is one of 5.00 on the third. */
  const importMay = (name: string, payments: string, ...options: string[]) => {
    const rows = payments.split(' ').flatMap((payment) => {
      const [day, amount] = payment.split('=');
      return [`2021-05-${day},${name}:a,-${amount}`, `2021-05-${day},${name}:b,${amount}`];
    });
    return runImport(['date,account,amount', ...rows].join('\n'), '--derive-ids', name, ...options);
  };

  test.each([
    ['first', '01', '03=5 10=7 20=9'],
    ['last', '20', '01=5 10=7 19=9'],
  ])('the %s transaction of books without ids is not booked again if it has moved inwards', async (end, day, moved) => {
    const name = `moved-${end}`;
    expect(await importMay(name, '01=5 10=7 20=9')).toMatchObject({ exitCode: 0 });
    const { exitCode, stderr } = await importMay(name, moved);
    expect([exitCode, stderr]).toEqual([1, expect.stringContaining(`lacks transaction ${name}:2021-05-${day}/1`)]);
    await client.reverseTransaction(`${name}:2021-05-${day}/1`);
    expect(await importMay(name, moved)).toMatchObject({ exitCode: 0 });
    expect((await client.balance(`${name}:b`)).posted).toBe('21.00');
  });

  test('a transaction without an id can be inserted into an imported day', async () => {
    await importMay('inserted', '01=5 01=7 01=7 10=9');
    for (const [payments, booked, posted] of [
      ['01=2 01=5 01=7 01=7 10=9', 2, '30.00'],
      ['01=2 01=5 01=7 01=7 10=9', undefined, '30.00'],
      ['01=7 01=2 01=5 01=7 01=7 10=1 10=9', 4, '38.00'],
    ] as const) {
      const { fileRows } = (await importMay('inserted', payments)).json().at(-1) as { fileRows: { booked?: number } };
      expect([fileRows.booked, (await client.balance('inserted:b')).posted]).toEqual([booked, posted]);
    }
  });

  test.each([
    ['deleted', '01=7 01=9', '16.00'],
    ['changed', '01=1 01=6 01=7 01=9', '23.00'],
    ['voided', '01=1 01=0 01=7 01=9', '17.00'],
  ])('the import names the transaction without an id that was %s in a shifted day', async (name, later, posted) => {
    await importMay(name, '01=5 01=7 01=9');
    const { exitCode, stderr } = await importMay(name, later);
    expect([exitCode, stderr.match(/lacks transaction \S+/g)]).toEqual([1, [`lacks transaction ${name}:2021-05-01/1`]]);
    await client.reverseTransaction(`${name}:2021-05-01/1`);
    for (let i = 0; i < 2; i++) expect(await importMay(name, later)).toMatchObject({ exitCode: 0 });
    expect((await client.balance(`${name}:b`)).posted).toBe(posted);
  });

  test.each([
    ['deleted', '01=5 10=9', '14.00'],
    ['corrected', '01=5 03=8 10=9', '22.00'],
    ['voided', '01=5 03=0 10=9', '14.00'],
    ['moved', '01=5 04=7 10=9', '21.00'],
  ])('the advice for a %s transaction without an id corrects its own month', async (change, later, balance) => {
    const name = `advice-${change}`;
    const zone = ['--time-zone', 'America/New_York'];
    await importMay(name, '01=5 03=7 10=9', ...zone);
    const { stderr } = await importMay(name, later, ...zone);
    expect(stderr).toContain('`ledger reverse-transaction ID --effective-time TIME`');
    const [, id, time] = /transaction (\S+\/\d).*, dated (\S+)/.exec(stderr)!;
    const run = (...args: string[]) => ledger(['--addr', cluster.addresses.join(), '--timeout', '120s', ...args]);
    expect(await run('reverse-transaction', id!, '--effective-time', time!)).toMatchObject({ exitCode: 0 });
    expect(await importMay(name, later, ...zone)).toMatchObject({ exitCode: 0 });
    for (const [before, expected] of [
      ['2021-05-04', change === 'corrected' ? '13' : '5'],
      ['2021-06-01', balance],
    ]) {
      writeFileSync(lastFile, `account,balance\n${name}:b,${expected}\n`);
      const compared = await run('compare-balances', lastFile, '--only-listed', '--before', before!, ...zone);
      expect(compared).toMatchObject({ exitCode: 0 });
    }
  });

  test('a reversed transaction without an id that is in the file again needs a decision', async () => {
    const run = async (payments: string, ...options: string[]) => {
      const { exitCode } = await importMay('returned', payments, ...options);
      return [exitCode, (await client.balance('returned:b')).posted];
    };
    await run('01=5 01=5 01=7');
    await client.reverseTransaction('returned:2021-05-01/2');
    await client.reverseTransaction('returned:2021-05-01/3', { amount: '1' });
    expect(await run('01=5 01=7')).toEqual([0, '11.00']);
    expect(await run('01=5 01=5 01=7')).toEqual([1, '11.00']);
    expect(await run('01=5 01=7 01=5')).toEqual([1, '11.00']);
    expect(await run('01=5 01=7 01=5', '--overlap', 'skip')).toEqual([0, '11.00']);
    for (const options of [['--overlap', 'take'], ['--overlap', 'take'], []])
      expect(await run('01=5 01=5 01=7', ...options)).toEqual([0, '16.00']);
  });

  test('a journal without ids is not booked again after an import that took the date for the id', async () => {
    const byDate = ['--map', 'transaction=date'];
    expect(await importMay('by-date', '01=5 01=7 02=9', ...byDate)).toMatchObject({ exitCode: 0 });
    const stop = { exitCode: 1, stderr: expect.stringContaining('has booked by-date:2021-05-01 on 2021-05-01') };
    expect(await importMay('by-date', '01=5 01=7 02=9 03=1')).toMatchObject(stop);
    expect(await importMay('by-date', '03=1')).toMatchObject({ exitCode: 0 });
    expect((await client.balance('by-date:b')).posted).toBe('22.00');
  });

  test('an opening entry on the first day does not stop a journal without ids', async () => {
    await importMay('opened', '01=100', '--set', 'transaction=opening');
    expect(await importMay('opened', '01=5 02=9')).toMatchObject({ exitCode: 0 });
  });

  test('a skipped transaction does not hide a change in a shifted day', async () => {
    const skip = ['--skip', 'amount=*3'];
    await importMay('hidden', '01=3 01=5 01=7', ...skip);
    const { exitCode, stderr } = await importMay('hidden', '01=3 01=1 01=6 01=7', ...skip);
    expect([exitCode, stderr]).toEqual([1, expect.stringContaining('cannot be told from a changed one')]);
    expect(await importMay('hidden', '01=3 01=1 01=5 01=7', ...skip)).toMatchObject({ exitCode: 0 });
    expect((await client.balance('hidden:b')).posted).toBe('13.00');
  });

  test('the import warns of a transaction with an id that a later export lacks', async () => {
    const run = (...days: number[]) => {
      const rows = days.flatMap((day) => [
        `t${day},2021-06-0${day},lost:a,-${day}`,
        `t${day},2021-06-0${day},lost:b,${day}`,
      ]);
      return runImport(['txn,date,account,amount', ...rows].join('\n'), '--derive-ids', 'lost');
    };
    await run(1, 2, 3, 4);
    const lacks = /lacks 1 imported transaction .*\n {2}lost:t3 with lost:a -3.00/;
    expect(await run(2, 4, 5)).toMatchObject({ exitCode: 0, stderr: expect.stringMatching(lacks) });
    await client.reverseTransaction('lost:t3');
    expect((await run(2, 4, 5)).stderr).not.toContain('warning');
  });

  test('opening balances come from a trial balance whose accounts have no title', async () => {
    const text = 'Trial Balance,,\n,Debit,Credit\nopening:bank,=45.00,\nopening:equity,,=45.00\nTOTAL,=45.00,=45.00';
    const fields = ['--map', 'account=1', '--set', 'transaction=opening', '--set', 'effective_time=2020-12-31'];
    expect(await runImport(text, ...fields)).toMatchObject({ exitCode: 0 });
    expect((await client.balance('opening:equity')).posted).toBe('45.00');
  });

  test('a recurring payment without an id is not taken for a moved one', async () => {
    const run = async (...args: [string, ...string[]]) => (await importMay('recurring', ...args)).exitCode;
    // The second file repeats a payment after the imported days, and the third lacks more than it repeats.
    const exitCodes = [await run('01=5 10=7'), await run('10=7 15=5'), await run('12=5 15=5')];
    expect([...exitCodes, await run('03=5 10=7 12=5 15=5')]).toEqual([0, 0, 0, 1]);
    expect(await run('03=5 10=7 12=5 15=5', '--overlap', 'take')).toBe(0);
    expect((await client.balance('recurring:b')).posted).toBe('27.00');
  });

  test('an import through a clearing account is noticed, before and after one of entries', async () => {
    await runImport(journal('before'), ...throughClearing('before'));
    const inZone = ['--derive-ids', 'before', '--time-zone', 'America/New_York'];
    expect(await runImport(journal('before'), ...inZone, '--dry-run')).toMatchObject(warning);
    expect((await runImport(journal('before'), ...inZone, '--overlap', 'skip')).json().at(-1)).toMatchObject({
      fileRows: { overlap: 2 },
    });
    await runImport(journal('after'), '--derive-ids', 'after');
    expect(await runImport(journal('after'), ...throughClearing('after'))).toMatchObject(warning);
  });

  test.each([
    ['a later posting', '', 'date:2024-09-01'],
    ['an earlier posting', '', 'date:2024-03-01'],
    ['two postings', 'date:2024-07-01', 'date:2024-09-01'],
  ])('an overlap is noticed with any --clearing-account, despite the own date of %s', async (title, one, other) => {
    const choices = [[], ['--clearing-account', 'transit'], ['--clearing-account', 'suspense']];
    for (const [i, first] of choices.slice(0, 2).entries()) {
      const name = `${title.replaceAll(' ', '-')}-${i}`;
      const text = (amount: number): string =>
        `txnidx,date,account,amount,posting-comment\n1,2024-06-02,${name}:rent,${amount},${one}\n1,2024-06-02,${name}:bank,-${amount},${other}`;
      expect(await runImport(text(5), '--derive-ids', name, ...first)).toMatchObject({ exitCode: 0 });
      for (const second of choices) {
        const options = ['--derive-ids', `${name}-new`, ...second, '--dry-run'];
        expect(await runImport(text(5), ...options)).toMatchObject(warning);
        expect((await runImport(text(6), ...options)).stderr).not.toContain('booked twice');
      }
    }
  });

  test('--overlap skip books a transaction again if its twin was reversed in full', async () => {
    const skip = async (text: string, namespace: string): Promise<unknown> =>
      (await runImport(text, '--derive-ids', namespace, '--overlap', 'skip')).json().at(-1);
    await runImport(journal('undone'), '--derive-ids', 'undone');
    await client.reverseTransaction('undone:1');
    expect(await skip(journal('undone'), 'undone-2')).toMatchObject({ fileRows: { booked: 2 } });
    expect(await skip(journal('undone'), 'undone-3')).toMatchObject({ fileRows: { overlap: 2 } });

    await runImport(journal('refunded'), '--derive-ids', 'refunded');
    const refund = { reverses: 'refunded:1', debitAccount: 'refunded:bank', creditAccount: 'refunded:rent' };
    const effectiveTime = Date.parse('2024-06-03') * 1000;
    await client.transfer({ ...refund, amount: '2', effectiveTime });
    expect(await skip(journal('refunded'), 'refunded-2')).toMatchObject({ fileRows: { overlap: 2 } });
    await client.transfer({ ...refund, amount: '3', effectiveTime });
    const refunds = [2, 3].map((n) => `\n${n},2024-06-03,refunded:rent,-${n}\n${n},2024-06-03,refunded:bank,${n}`);
    expect(await skip(journal('refunded') + refunds.join(''), 'refunded-3')).toMatchObject({
      fileRows: { overlap: 6 },
    });
  });

  test('neither a refund nor a second payment in the same file is an overlap', async () => {
    const quiet = { exitCode: 0, stderr: '' };
    await runImport(journal('twice'), '--derive-ids', 'twice');
    expect(await runImport(journal('twice', -1), '--derive-ids', 'refund')).toMatchObject(quiet);
    const both = `${journal('twice')}\n2,2024-06-02,twice:rent,5\n2,2024-06-02,twice:bank,-5`;
    expect(await runImport(both, '--derive-ids', 'twice', '--dry-run')).toMatchObject(quiet);
    expect(await runImport(both, '--derive-ids', 'twice')).toMatchObject(quiet);
  });
});
