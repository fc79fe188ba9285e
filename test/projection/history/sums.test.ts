import '../../support/small-pieces';
import { BatchKind, readHeader } from '../../../src/log/batch';
import { PatternList } from '../../../src/ledger/accounting/name-pattern';
import { type SumsQuery } from '../../../src/partitions/history';
import { compareNameGroups } from '../../../src/projection/compare/name-groups';
import { Differences } from '../../../src/projection/compare/differences';
import { type Database } from '../../../src/projection/database';
import { EmbeddedHistory } from '../../../src/projection/history/embedded-history';
import { parseMinorUnits } from '../../../src/projection/history/number-parsing';
import { querySums } from '../../../src/projection/history/sums-query';
import { MAX_NAME_GROUPS, NameGroups, NO_GROUP } from '../../../src/projection/rows/name-groups';
import { OFFSETS_PER_SPAN } from '../../../src/projection/schema/migrations/name-groups';
import { testSeed } from '../../support/test-seed';
import { makeWarmTestDatabase, type TestDatabase } from '../databases';
import { account, ledger, RandomHistory, uuid } from '../random-history';
import { RunningProjector } from '../running-projector';
import { SeededRandom } from '../../support/seeded-random';

const MINUTES = 600_000;
const SEED = testSeed('LEDGER_TEST_SEED');
const REPEAT = `LEDGER_TEST_SEED=${SEED} npm test -- test/projection/history/sums.test.ts`;
const HOUR = 3_600_000_000;
const ROUNDS = 12;
const CHART = ['sellers:17:payable', 'sellers:*:payable', 'users:*', 'bank:*'];
const SELECTIONS: readonly Partial<SumsQuery>[] = [
  { pattern: 'sellers:*:payable', depth: 0 },
  { pattern: 'sellers:*:payable', depth: 0, onlyOpen: true },
  { pattern: '*:21:*', depth: 0, onlyOpen: true },
  { depth: 1, withPostings: true, chart: CHART.slice(1) },
  { depth: 1, withPostings: true, chart: CHART },
  { depth: 2, withPostings: true, prefix: 'sellers:' },
  { depth: 1, withPostings: true, prefix: 'users:2' },
  { withPostings: true, prefix: 'ban' },
  { afterName: 'sellers:2' },
];

interface Posting {
  readonly name: string;
  readonly offset: number;
  readonly time: number;
  readonly effective: number;
  readonly debit: bigint;
  readonly credit: bigint;
}

const draws = new SeededRandom(~SEED);
const below = (limit: number): number => draws.below(limit);

/** A history over several spans in which accounts keep being opened, with a list of all its postings. */
class Books {
  readonly history = new RandomHistory(SEED);
  readonly opened: { name: string; offset: number; time: number }[] = [];
  readonly postings: Posting[] = [];
  private rounds = 0;

  constructor() {
    this.append([ledger('SUMS', 2, {})]);
  }

  grow(): void {
    const round = this.rounds++;
    const ids = [0, 1, 2].map((n) => 3 * round + n);
    const names = ids.flatMap((id) => [`sellers:${id}:payable`, `sellers:${id}:reserve`, `users:${id}`]);
    names.push(`bank:${'abcdefghijklmnopq'[round]}`, `odd::${round}`);
    const first = this.append(names.map((name) => ({ ...account(name, 'SUMS', 'given'), min: { kind: 'none' } })));
    this.opened.push(...names.map((name, i) => ({ name, offset: first.baseOffset + i, time: first.time })));
    const transfers = Array.from({ length: 14 }, (_, n) => {
      const payer = below(this.opened.length);
      const payee = (payer + 1 + below(this.opened.length - 1)) % this.opened.length;
      return {
        kind: 'transfer',
        id: { kind: 'uuid', bytes: uuid(5_000_000 + 100 * round + n) },
        amount: { minor: BigInt(1 + below(1000)) },
        ledger: 'SUMS',
        debit: { name: this.opened[payer]!.name },
        credit: { name: this.opened[payee]!.name },
        code: 0,
        userData: 0n,
        metadata: Buffer.alloc(0),
        flags: 0,
        effectiveTime: n % 3 === 0 ? first.time - below(3 * HOUR) : undefined,
      };
    });
    // Retries take offsets without making rows, so they reach further spans cheaply.
    const { baseOffset, time } = this.append([...transfers, ...Array(OFFSETS_PER_SPAN / 4).fill(transfers[0])]);
    for (const [i, { debit, credit, amount, effectiveTime: effective = time }] of transfers.entries()) {
      const moment = { offset: baseOffset + i, time, effective };
      this.postings.push({ ...moment, name: debit.name, debit: amount.minor, credit: 0n });
      this.postings.push({ ...moment, name: credit.name, debit: 0n, credit: amount.minor });
    }
  }

  private append(commands) {
    this.history.appendCommands(...commands);
    const header = readHeader(this.history.batches.at(-1)!.batch);
    expect(header.kind).toBe(BatchKind.Records);
    return header;
  }

  /** The expected rows, each as its name, entry, accounts, opening, debits and credits. */
  sums(query: SumsQuery): string[] {
    const { pattern, prefix = '', afterName = '', by, from = -1, to = Infinity, lastOffset = Infinity } = query;
    const visible = Math.min(lastOffset, query.visibleOffset ?? Infinity);
    const timeOf = (posting: Posting) => (by === 'posting' ? posting.time : posting.effective);
    const rows = new Map<string, [bigint, bigint, bigint, bigint]>();
    for (const { name, offset, time } of this.opened) {
      if (!name.startsWith(prefix) || name <= afterName) continue;
      if (pattern !== undefined && new PatternList([pattern]).indexOf(name) < 0) continue;
      if (query.onlyOpen && (time >= to || offset > lastOffset)) continue;
      const own = this.postings.filter((one) => one.name === name && timeOf(one) < to && one.offset <= visible);
      if (query.withPostings && own.length === 0) continue;
      const key = `${name.split(':').slice(0, query.depth).join(':')} ${new PatternList(query.chart ?? []).indexOf(name)}`;
      const row = rows.get(key) ?? [0n, 0n, 0n, 0n];
      rows.set(key, row);
      row[0]++;
      for (const posting of own) {
        if (timeOf(posting) < from) row[1] += posting.credit - posting.debit;
        else [row[2], row[3]] = [row[2] + posting.debit, row[3] + posting.credit];
      }
    }
    return [...rows].map(([key, row]) => `${key} ${row.join(' ')}`).sort();
  }

  randomRanges(): Partial<SumsQuery>[] {
    const any = () => this.postings[below(this.postings.length)]!;
    const times = (of: 'time' | 'effective') => [any()[of], any()[of] + 1].sort((a, b) => a - b);
    const [[first, last], [from, to]] = [times('time'), times('effective')];
    return [
      { by: 'posting' },
      { by: 'posting', lastOffset: any().offset },
      { by: 'posting', from: first, to: last },
      { by: 'effective', from, to },
      { by: 'effective', to: any().effective },
      { by: 'effective', from: any().effective },
      { by: 'posting', visibleOffset: any().offset },
      { by: 'posting', from: first, to: last, visibleOffset: any().offset },
      { by: 'effective', from, to, visibleOffset: any().offset },
    ];
  }
}

const books = new Books();
let place: TestDatabase;

async function project(): Promise<void> {
  const projector = new RunningProjector(place, books.history);
  await projector.reaches(books.history.lastIndex);
  await projector.stop();
}

async function withDatabase(work: (database: Database) => Promise<void>): Promise<void> {
  const database = await place.open();
  await work(database).finally(() => database.close());
}

async function expectSums(database: Database, maxLookups?: number): Promise<void> {
  const source = new EmbeddedHistory();
  source.use(database);
  for (const selection of SELECTIONS) {
    for (const range of books.randomRanges()) {
      if (selection.onlyOpen && range.by === 'effective') continue;
      if (!selection.withPostings && range.visibleOffset !== undefined) continue;
      const query = { kind: 'sums', ledger: 'SUMS', limit: 1_000, ...selection, ...range } as SumsQuery;
      const found = (await querySums(source, 0, query, maxLookups))!.sums.map((row) => {
        const amounts = [row.opening, row.debits, row.credits].map((text) => parseMinorUnits(text, 2));
        return [row.name, row.entry, row.accounts, ...amounts].join(' ');
      });
      expect({ query, sums: found.sort() }).toEqual({ query, sums: books.sums(query) });
    }
  }
}

async function expectGroupsToBeCurrent(database: Database): Promise<void> {
  const { rows } = await database.query('SELECT grouped_offset = log_offset AS current FROM ledger.checkpoint');
  expect(rows).toEqual([{ current: 't' }]);
  const differences = new Differences();
  await database.transaction((queries) => compareNameGroups(queries, 0, differences));
  expect(differences.list()).toEqual([]);
}

beforeAll(async () => {
  place = await makeWarmTestDatabase('postgres');
  for (let round = 0; round < ROUNDS; round++) books.grow();
  await project();
}, MINUTES);

afterAll(() => place.remove(), MINUTES);

test(
  `sums equal those of all postings, whether past balances are looked up or scanned (${REPEAT})`,
  () =>
    withDatabase(async (database) => {
      await expectGroupsToBeCurrent(database);
      await expectSums(database);
      await expectSums(database, 2);
    }),
  MINUTES,
);

test(
  `groups that an older release left behind are not used, and the next projector completes them (${REPEAT})`,
  async () => {
    await withDatabase((database) =>
      database.script(`CREATE TABLE public.totals AS TABLE ledger.group_totals; CREATE TABLE public.groups AS TABLE ledger.name_groups;
        CREATE TABLE public.balances AS TABLE ledger.balances; CREATE TABLE public.checkpoint AS TABLE ledger.checkpoint`),
    );
    books.grow();
    await project();
    await withDatabase(async (database) => {
      await database.script(`
        TRUNCATE ledger.group_totals, ledger.name_groups;
        INSERT INTO ledger.group_totals TABLE public.totals;
        INSERT INTO ledger.name_groups TABLE public.groups;
        UPDATE ledger.balances b SET (name_group, first_effective) =
          (SELECT name_group, first_effective FROM public.balances WHERE account = b.account);
        UPDATE ledger.checkpoint SET grouped_offset = (SELECT log_offset FROM public.checkpoint)`);
      await expectSums(database);
    });
    books.grow();
    await project();
    await withDatabase(expectGroupsToBeCurrent);
  },
  MINUTES,
);

test('names that differ in an id share a group, and the number of groups is limited', () => {
  const groups = new NameGroups();
  const patterns: string[] = [];
  const groupOf = (name: string, ledger = 'USD') =>
    groups.groupOf(ledger, name, ({ pattern }) => patterns.push(pattern));
  for (let id = 0; id < 1_000; id++) groupOf(`sellers:${id}:payable`);
  expect(patterns.slice(7)).toEqual(['sellers:7:payable', 'sellers:*:payable']);
  for (let ledger = 0; ledger < MAX_NAME_GROUPS; ledger++) groupOf('cash', `L${ledger}`);
  expect(patterns).toHaveLength(MAX_NAME_GROUPS);
  expect([groupOf('sellers:anna:payable'), groupOf('fees')]).toEqual([9, NO_GROUP]);
});
