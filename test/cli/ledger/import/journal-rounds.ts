/**
 * Imports many exports of random books that change in between, on a real node with a history. Each import must give the
 * books or send nothing, and the advice of its message must lead to the books.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { type TransferView } from '../../../../src/client';
import { csvCell } from '../../../../src/text/csv-cell';
import { SeededRandom } from '../../../support/seeded-random';
import { testSeed } from '../../../support/test-seed';
import { testSize } from '../../../support/test-size';
import { type CommandResult } from '../run-command';
import { BookDrawer, type Books, byDay, type Change, CHANGES, enteredAgain } from './book-changes';
import { type BookAccount, decimal, JOURNAL_LAYOUTS, type JournalLayout } from './journal-exports';
import { JournalNode } from './journal-node';
import { writeWorkbook } from './workbook-file';

const SEED = testSeed('IMPORT_SEED');
/** The layouts without ids come twice, because the import compares them in another way. */
const LAYOUTS = JOURNAL_LAYOUTS.flatMap((layout) => (layout.withoutIds ? [layout, layout] : layout));
const ROUNDS = Number(process.env['IMPORT_ROUNDS'] ?? testSize(LAYOUTS.length, 200));
const DAYS = ['03-14', '03-15', '03-16', '03-18'];
const CHANGES_PER_ROUND = 4;
const MAX_DRAWS = 200;
const MAX_ATTEMPTS = 12;

/** The change of each account on each day, without the changes of zero. */
type Effect = Record<string, number>;
type Transfers = readonly TransferView[];

const since = (books: Books, firstDay: string): Books => books.filter(({ day }) => day >= firstDay);
const counts = ({ type, isVoided }: Books[number]): boolean => type === 'Sale' && !isVoided;

function sumsOf(amounts: readonly (readonly [key: string, cents: number])[]): Effect {
  const sums = new Map<string, number>();
  for (const [key, cents] of amounts) sums.set(key, (sums.get(key) ?? 0) + cents);
  return Object.fromEntries([...sums].filter(([, cents]) => cents !== 0).sort(([a], [b]) => a.localeCompare(b)));
}

/** One set of books in one layout. */
class Round {
  private readonly random: SeededRandom;
  private readonly layout: JournalLayout;
  private readonly accounts: readonly BookAccount[];
  private readonly zone: string;
  private readonly separator: string;
  private readonly options: string[];
  private readonly drawer: BookDrawer;
  private books: Books;
  private namespace: string;
  private usesCodes: boolean;
  step = 'the first import';

  /** @param findings receives the findings that have stopped an import */
  constructor(
    private readonly node: JournalNode,
    private readonly seed: number,
    private readonly findings: Set<string>,
  ) {
    const random = (this.random = new SeededRandom(seed));
    this.layout = LAYOUTS[seed % LAYOUTS.length]!;
    const names = ['Bank', 'Sales', 'Total Oil', random.chance(0.4) ? 'Sales' : 'Rent, net', 'Tax', 'Tips'];
    this.accounts = names.map((name, i) => ({ code: `${seed}:${i}`, name: `${name} ${seed}` }));
    this.zone = random.pick(['UTC', 'America/New_York', 'Asia/Tokyo']);
    this.separator = random.pick([',', ';', '\t']);
    this.usesCodes = this.layout.codeColumn === undefined;
    const [filter, type] = random.chance(0.5) ? ['--skip', 'Plan'] : ['--only', 'Sale'];
    this.options = [filter, `${this.layout.typeColumn}=${type}`, '--time-zone', this.zone];
    const days = DAYS.map((day) => `${1980 + (seed % 40)}-${day}`);
    this.drawer = new BookDrawer(random, days, this.accounts.slice(0, 4), this.accounts.slice(4));
    this.books = this.drawer.books(random.chance(0.5));
    this.namespace = `${seed}`;
  }

  async play(): Promise<void> {
    const { random, drawer, seed } = this;
    await this.separateSharedNames();
    const [all, lastDay] = [this.books, random.pick(this.books).day];
    this.books = all.filter(({ day }) => day <= lastDay);
    expect(await this.bringUpToDate('')).toEqual([]);
    this.step = 'later days';
    this.books = all;
    const earlier = new Set(all.filter(({ day }) => day < lastDay).map((one) => this.signatureOf(one)));
    const recurs = this.moving(all).some((one) => one.day > lastDay && earlier.has(this.signatureOf(one)));
    const doubts = [
      '',
      'outside',
      ...(this.layout.withoutIds ? ['unseen'] : recurs ? ['similar', 'partial'] : ['partial']),
    ];
    expect(doubts).toContain((await this.bringUpToDate(lastDay))[0] ?? '');
    const changes = Object.entries(CHANGES);
    const steps = Array.from({ length: CHANGES_PER_ROUND }, (_, i): [string, () => Promise<void> | void] => {
      const [name, change] = changes[(seed * CHANGES_PER_ROUND + i) % changes.length]!;
      return [name, () => this.change(change)];
    });
    steps.push(['reversed in the ledger', () => this.reverseOne()]);
    steps.push(['entered again', () => this.enterAgain()]);
    if (seed % 2 === 0) steps.push(['another namespace', () => void (this.namespace = `${seed}-new`)]);
    else steps.push(['renumbered', () => this.renumber(random.pick([1, 1000]))]);
    for (const [name, step] of drawer.shuffled(steps)) {
      this.step = name;
      const imported = this.books;
      while (this.moving(this.books).length < 5) this.insert(drawer.sale());
      if (this.books !== imported) await this.bringUpToDate('');
      await step();
      // An import that stops must not book this one either.
      if (random.chance(0.3)) this.insert(drawer.sale());
      await this.bringUpToDate(random.chance(0.5) ? '' : random.pick(this.books).day);
    }
    this.step = 'hidden rows';
    await this.hideOne();
    this.step = 'exported several times';
    if (!this.layout.withoutIds) await this.exportCopies();
  }

  private insert(sale: Books[number]): void {
    const id = Math.max(sale.id, ...this.books.map((one) => one.id + 1));
    this.books = byDay(this.drawer.inserted(this.books, { ...sale, id }));
  }

  private change(change: Change): void {
    const { random, drawer, books } = this;
    for (let draws = 0; draws < MAX_DRAWS; draws++) {
      const target = random.pick(books);
      const replacement = target.type === 'Sale' ? change(target, drawer, books) : undefined;
      if (!replacement) continue;
      const freeId = Math.max(...books.map(({ id }) => id)) + 1;
      const numbered = replacement.map((one) => (one.id === target.id ? one : { ...one, id: freeId }));
      this.books = byDay(books.flatMap((one) => (one === target ? numbered : one)));
      return;
    }
  }

  /** The export of the last day cannot show that the transaction has left its old day. */
  private async enterAgain(): Promise<void> {
    this.change(enteredAgain);
    await this.bringUpToDate(this.drawer.days.at(-1)!);
  }

  private renumber(firstId: number): void {
    this.insert(this.drawer.sale());
    this.books = this.books.map((transaction, i) => ({ ...transaction, id: firstId + i }));
  }

  private async reverseOne(): Promise<void> {
    const views = await this.transfers();
    const reversed = new Set(views.filter((view) => view.reversedBy.length > 0).map((view) => view.transaction));
    const inForce = views.filter(({ reverses, transaction }) => reverses === '' && !reversed.has(transaction));
    const { transaction, effectiveTime } = this.random.pick(inForce);
    await this.node.client.reverseTransaction(transaction, { effectiveTime });
  }

  /**
   * Imports the books from a day on, and follows the advice until the ledger has all days of them.
   * @returns the findings that stopped an import
   */
  private async bringUpToDate(firstDay: string): Promise<string[]> {
    const answers = new Set<string>();
    const found: string[] = [];
    let file = since(this.books, firstDay);
    let trialBalance: string[] = [];
    // With ids of entries, a copy needs no answer, so any export may have one.
    const copied = this.layout.hasEntryIds && file.length > 0 ? [this.random.pick(file)] : [];
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      const isWhole = file.length === this.books.length;
      const before = await this.transfers();
      const { exitCode, stderr } = await this.import(
        [...file, ...copied],
        ...[...answers].map((one) => `--overlap=${one}`),
        ...trialBalance,
      );
      const after = await this.transfers();
      const findings = [...stderr.matchAll(/^ {2}(?:line \d+: )?([a-z]+): /gm)].map(([, finding]) => finding!);
      if (exitCode === 0) {
        const hasAllTotals = trialBalance.length > 0 || after.length > before.length;
        if (this.expectBooks(after, file, isWhole, hasAllTotals)) return found;
      } else {
        expect({ exitCode, stderr, after }).toEqual({ exitCode: 1, stderr, after: before });
        expect(stderr).toMatch(findings.length > 0 ? /Nothing was done/ : /but the trial balance has/);
      }
      for (const finding of findings) this.findings.add(finding);
      found.push(...findings);
      const undone = isWhole ? /^ {2}.*; to undo it: ledger (.*)$/gm : /^ {2}missing: .*; to undo it: ledger (.*)$/gm;
      const commands = [...stderr.matchAll(undone)].map(([, command]) => command!.replaceAll("'", '').split(' '));
      for (const command of commands) expect(await this.node.run(...command)).toMatchObject({ exitCode: 0 });
      // The exports have whole days and the ledger has nothing else, so no duplicate is a further payment.
      const answer = /--overlap (skip=[\d,]+)\. If they are further|--overlap (take=[\d,]+)\. If they should stay/g;
      const given = [...stderr.matchAll(answer)].map(([, skip, take]) => skip ?? take!);
      if (commands.length > 0) answers.clear();
      else if (given.length > 0) for (const one of given) answers.add(one);
      else if (/and \d+ more/.test(stderr) && findings.includes('duplicate')) answers.add('skip');
      else if (trialBalance.length === 0) trialBalance = ['--trial-balance', this.writeTrialBalance()];
      else {
        [file, trialBalance] = [this.books, []];
        answers.clear();
      }
    }
    throw new Error(`The advice has not led to the books. The findings were ${found.join()}.`);
  }

  /** Checks what the exit status 0 promises. Returns whether the ledger also has the days that the file lacks. */
  private expectBooks(views: Transfers, file: Books, isWhole: boolean, hasAllTotals: boolean): boolean {
    const [inLedger, inBooks] = [this.effectOfTransfers(views), this.effectOf(this.books)];
    const days = this.moving(file).map(({ day }) => day);
    const covers = (day: string): boolean => isWhole || (day >= days[0]! && day <= days.at(-1)!);
    const covered = (effect: Effect): Effect =>
      sumsOf(Object.entries(effect).filter(([key]) => covers(key.slice(0, 10))));
    expect(covered(inLedger)).toEqual(covered(inBooks));
    if (hasAllTotals) expect(totalsOf(inLedger)).toEqual(totalsOf(inBooks));
    return JSON.stringify(inLedger) === JSON.stringify(inBooks);
  }

  /** Equal for transactions with the same accounts and amounts. */
  private signatureOf(transaction: Books[number]): string {
    return JSON.stringify(totalsOf(this.effectOf([transaction])));
  }

  private writeTrialBalance(): string {
    const path = `${this.node.file}.balances`;
    const rows = Object.entries(totalsOf(this.effectOf(this.books))).map(
      ([name, cents]) => `"${name}",${decimal(cents)}`,
    );
    const inCents = this.layout.options?.includes('--minor-units');
    writeFileSync(
      path,
      ['account,balance', ...rows.map((row) => (inCents ? row.replace(/\.(?=\d\d$)/, '') : row))].join('\n'),
    );
    return path;
  }

  private async hideOne(): Promise<void> {
    const shown = this.layout.write(this.books).map(String);
    const rows = this.layout.write([...this.books, { ...this.drawer.sale(), id: 9999 }]).map((cells) => {
      const texts = cells.map((cell) => `<c t="inlineStr"><is><t>${cell}</t></is></c>`).join('');
      return { texts, isNew: !shown.includes(String(cells)) };
    });
    const last = rows.findLastIndex(({ isNew }) => isNew);
    const sheet = rows.map(
      ({ texts }, i) => `<row hidden="${+(i === (last < 0 ? rows.length - 1 : last))}">${texts}</row>`,
    );
    await writeWorkbook(this.node.file, { sheets: { Journal: sheet.join('') } });
    const before = await this.transfers();
    const { exitCode, stderr } = await this.node.run('import', this.node.file, '--ledger', 'CAD', ...this.allOptions());
    expect([exitCode > 0, stderr, await this.transfers()]).toEqual([
      true,
      expect.stringMatching(/hidden rows/),
      before,
    ]);
  }

  private async exportCopies(): Promise<void> {
    const { drawer } = this;
    const plain = { ...drawer.sale(), id: 9997 };
    const itemized = { ...drawer.withEqualEntries(drawer.sale()), id: 9998 };
    this.books = byDay([...this.books, plain, itemized]);
    const copies = [plain, itemized, ...(this.random.chance(0.5) ? [itemized] : [])];
    const rows = copies.reduce((all, copy) => drawer.inserted(all, copy), this.books);
    const answers = ['--overlap', 'skip'];
    if (!this.layout.hasEntryIds) {
      expect(await this.import(rows, ...answers)).toMatchObject({ stderr: expect.stringMatching(/appears again/) });
      answers.push('--copies', 'skip');
    }
    expect(await this.import(rows, ...answers)).toMatchObject({ exitCode: 0 });
    this.expectBooks(await this.transfers(), this.books, true, true);
  }

  private async separateSharedNames(): Promise<void> {
    const [, one, , other] = this.accounts;
    if (this.usesCodes || one!.name !== other!.name) return;
    const option = `account=${this.layout.codeColumn}`;
    const used = this.books.filter(counts).flatMap(({ entries }) => entries.map(({ account }) => account));
    if (used.includes(one!) && used.includes(other!))
      expect(await this.import(this.books)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(option) });
    this.options.push('--map', option);
    this.usesCodes = true;
  }

  private allOptions(): string[] {
    return ['--derive-ids', this.namespace, ...this.options, ...(this.layout.options ?? [])];
  }

  private async import(transactions: Books, ...options: string[]): Promise<CommandResult> {
    const { separator } = this;
    const rows = this.layout.write(transactions);
    const lines = rows.map((cells) => `${cells.map((cell) => csvCell(String(cell), separator)).join(separator)}\n`);
    const result = await this.node.import(lines.join(''), ...this.allOptions(), ...options);
    if (result.exitCode !== 0) return result;
    const { all, ...fates } = (result.json().at(-1) as { fileRows: Record<string, number> }).fileRows;
    const sum = Object.values(fates).reduce((a, b) => a + b);
    expect([all, sum, fates['notSent']]).toEqual([rows.length, rows.length, undefined]);
    return result;
  }

  private nameOf({ code, name }: BookAccount): string {
    return this.usesCodes ? code : name;
  }

  private moving(books: Books): Books {
    return books.filter((one) => Object.keys(this.effectOf([one])).length > 0);
  }

  private effectOf(books: Books): Effect {
    return sumsOf(
      books
        .filter(counts)
        .flatMap(({ day, entries }) =>
          entries.map(({ account, cents }) => [`${day} ${this.nameOf(account)}`, cents] as const),
        ),
    );
  }

  private effectOfTransfers(views: Transfers): Effect {
    const dates = new Intl.DateTimeFormat('sv', { timeZone: this.zone });
    return sumsOf(
      views.flatMap(({ effectiveTime, amountMoved, debitAccount, creditAccount }) => {
        const [day, cents] = [dates.format(effectiveTime / 1000), Number(amountMoved.replace('.', ''))];
        return [[`${day} ${debitAccount}`, -cents] as const, [`${day} ${creditAccount}`, cents] as const];
      }),
    );
  }

  private async transfers(): Promise<Transfers> {
    const names = this.accounts.map((account) => this.nameOf(account));
    const year = this.drawer.days[0]!.slice(0, 4);
    const [fromTime, toTime] = ['01-01', '12-31'].map((day) => Date.parse(`${year}-${day}`) * 1000);
    const views: TransferView[] = [];
    for await (const view of this.node.client.iterateTransfers({ fromTime, toTime, by: 'effective', pageSize: 1000 }))
      if (names.includes(view.debitAccount)) views.push(view);
    return views;
  }
}

function totalsOf(effect: Effect): Effect {
  return sumsOf(Object.entries(effect).map(([key, cents]) => [key.slice(11), cents]));
}

/** Every third round has four partitions, on which an import costs more. */
export function testRounds(partitions: 1 | 4): void {
  const node = new JournalNode(partitions);
  const seeds = Array.from({ length: ROUNDS }, (_, i) => SEED + i).filter(
    (seed) => ROUNDS === 1 || (seed % 3 === 0 ? 4 : 1) === partitions,
  );

  test(
    'an import gives exactly the books, or sends nothing and names the cause',
    async () => {
      const findings = new Set<string>();
      for (const seed of seeds) {
        const round = new Round(node, seed, findings);
        await round.play().catch((error: Error) => {
          const command = `IMPORT_SEED=${seed} IMPORT_ROUNDS=1 npm test -- test/cli/ledger/import/random-journals`;
          const text = readFileSync(node.file, 'utf8').slice(0, 3000);
          throw new Error(`${round.step}: ${error.message}\n${text}\nRepeat it with: ${command}`, { cause: error });
        });
      }
      if (partitions === 1 && ROUNDS >= LAYOUTS.length)
        expect([...findings]).toEqual(expect.arrayContaining(['changed', 'duplicate', 'reversed', 'similar']));
    },
    240_000 + ROUNDS * 20_000,
  );
}
