import { OUTCOME_ROW_BYTES } from '../../../src/ledger/records/outcome-row';
import { TransferFlag } from '../../../src/ledger/codecs/transfer-fields';
import { type PastTransfer, type PastTransfersQuery, type TimeBasis } from '../../../src/partitions/history';
import { readHeader } from '../../../src/log/batch';
import { compareDatedTotals } from '../../../src/projection/compare/dated-totals';
import { Differences } from '../../../src/projection/compare/differences';
import { compareNameGroups } from '../../../src/projection/compare/name-groups';
import { COMPARISON_SETUP_SQL } from '../../../src/projection/compare/text';
import { type Database } from '../../../src/projection/database';
import { queryBalance } from '../../../src/projection/history/balance-query';
import { ServerHistory } from '../../../src/projection/history/server-history';
import { timestampSql } from '../../../src/projection/history/sql-fragments';
import { querySums } from '../../../src/projection/history/sums-query';
import { queryTransfers, readTransfersIn } from '../../../src/projection/history/transfer-page';
import { AccountNames } from '../../../src/projection/history/account-names';
import { resolveQueryRange } from '../../../src/projection/history/query-range';
import { PostgresDatabase } from '../../../src/projection/postgres/postgres-database';
import { mergedTransfers } from '../../../src/service/history/merged-transfers';
import { dumpRows } from '../../support/projected-rows';
import { testSeed } from '../../support/test-seed';
import { makeTestDatabase, type TestDatabase } from '../databases';
import { History } from '../history';
import { ledger, randomFrom } from '../random-history';
import { CLUSTER, RunningProjector } from '../running-projector';
import { transfer } from '../two-logs';

const SEED = testSeed('LEDGER_TEST_SEED');
const REPEAT = `LEDGER_TEST_SEED=${SEED} npm test -- test/projection/history/queries.test.ts`;
/** The interval between batches. Shifts by multiples of it give equal times in different batches. */
const STEP = 1_000_003;
const SHIFTS = [0, 0, 0, -7, -7, 7, -STEP, STEP, -3 * STEP, 2 * STEP + 1, -25 * STEP, 25 * STEP];
const OUTCOME_TIME_AT = 48;
interface Entry extends Record<TimeBasis, number> {
  readonly offset: number;
  readonly debit: string;
  readonly credit: string;
  readonly moved: number;
  readonly held: number;
  readonly code: number;
}

/** A log whose outcomes have earlier and later times than their batches, as those of cross-partition requests do. */
class ShiftedHistory extends History {
  readonly entries: Entry[] = [];
  private readonly random = randomFrom(SEED);

  constructor(batches: number) {
    super();
    this.switchRules();
    this.appendCommands(ledger('USD', 0, { autoOpen: true }));
    for (let i = 0; i < batches; i++) this.appendTransfers(i);
  }

  oneOf<T>(values: readonly T[]): T {
    return values[Math.floor(this.random() * values.length)]!;
  }

  private appendTransfers(round: number): void {
    const time = readHeader(this.batches.at(-1)!.batch).time + STEP;
    const entries = Array.from({ length: 10 }, (_, i): Entry => {
      const user = `users:${this.oneOf([0, round, round + 1])}`;
      const [debit, credit] = this.random() < 0.5 ? ['bank', user] : [user, 'bank'];
      const [offset, posting] = [this.state.nextOffset + i, time + this.oneOf(SHIFTS)];
      const [moved, held] = this.random() < 0.1 ? [0, offset] : [offset, 0];
      const effective = this.random() < 0.3 ? time + this.oneOf(SHIFTS) : posting;
      return { offset, debit, credit, moved, held, posting, effective, code: this.oneOf([0, 0, 0, 0, 0, 1]) };
    });
    this.appendCommands(
      ...entries.map(({ offset, debit, credit, moved, held, posting, effective, code }) => ({
        ...transfer(`t${offset}`, debit, credit, String(moved + held)),
        code,
        labels: { code: String(code) },
        flags: held > 0 ? TransferFlag.PENDING : 0,
        effectiveTime: effective === posting ? undefined : effective,
      })),
    );
    const { outcomes } = this.batches.at(-1)!;
    entries.forEach(({ posting }, i) =>
      outcomes.writeBigUInt64LE(BigInt(posting), i * OUTCOME_ROW_BYTES + OUTCOME_TIME_AT),
    );
    this.entries.push(...entries);
  }
}

const history = new ShiftedHistory(40);
const { entries } = history;
const names = [...new Set(entries.flatMap(({ debit, credit }) => [debit, credit]))];
let place: TestDatabase;
let database: Database;
let queries: ServerHistory;

const handleOf = (name: string): number => history.state.reader.account(name)!.handle;
const entriesOf = (name: string): Entry[] => entries.filter(({ debit, credit }) => debit === name || credit === name);
const sum = (values: number[]): number => values.reduce((a, b) => a + b, 0);
const postedOf = (name: string, own: Entry[]): number => sum(own.map((e) => (e.debit === name ? -e.moved : e.moved)));
const postedBefore = (name: string, by: TimeBasis, end: number): number =>
  postedOf(
    name,
    entriesOf(name).filter((entry) => entry[by] < end),
  );
const someTime = (among = entries): number => history.oneOf(among).posting + history.oneOf([-1, 0, 0, 1]);
const someRange = (): number[] => [someTime(), someTime()].sort((a, b) => a - b);

async function project(log: History, cluster: string): Promise<void> {
  const projector = new RunningProjector(place, log, cluster);
  await projector.reaches(log.lastIndex).finally(() => projector.stop());
}

const readPage = async (query: PastTransfersQuery) => (await queryTransfers(queries, 0, query, () => false))!;

async function readAll(query: PastTransfersQuery, read = readPage, pagesLeft = 100): Promise<PastTransfer[]> {
  expect(pagesLeft).toBeGreaterThan(0);
  const { asOf, next, transfers } = await read(query);
  return [
    ...transfers,
    ...(next ? await readAll({ ...query, after: { asOf, place: next } }, read, pagesLeft - 1) : []),
  ];
}

describe('shifted times', () => {
  beforeAll(async () => {
    place = await makeTestDatabase('postgres');
    await project(history, CLUSTER);
    database = await place.open();
    queries = new ServerHistory((place.target as { url: string }).url);
  });

  afterAll(async () => {
    await Promise.all([queries.close(), database.close()]);
    await place.remove();
  });

  test('sorted pages that share a statement equal single ones', async () => {
    const base = { kind: 'transfers', by: 'posting', newestFirst: true, limit: 17 } as const;
    const pages = [
      ...names.map((name) => ({ ...base, account: handleOf(name) })),
      ...['0', '1'].map((code) => ({ ...base, labels: { code } })),
    ];
    const expected = [];
    for (const page of pages) expected.push(await readPage(page));
    const prepared = jest.spyOn(PostgresDatabase.prototype, 'prepared');
    // The pages must reach their windows in the same turn of the event loop.
    const state = await resolveQueryRange(queries, 0, base);
    const source = { database: queries, group: 0, names: new AccountNames(), isLate: () => false };
    const together = await Promise.all(pages.map((page) => readTransfersIn(source, page, state!)));
    expect(together.map(({ page }) => page)).toEqual(expected);
    await Promise.all(prepared.mock.results.map(({ value }) => value));
    const shared = prepared.mock.calls.filter(([name]) => /^\*.* sorted/.test(name));
    prepared.mockRestore();
    expect(shared.length).toBeGreaterThan(1);
  });

  describe.each(['posting', 'effective'] as const)(`by %s time, with shifted records (${REPEAT})`, (by) => {
    const inOrder = (some: Entry[]): Entry[] => some.toSorted((a, b) => a[by] - b[by] || a.offset - b.offset);

    test('a balance has exactly the transfers up to its time, also in SQL', async () => {
      const call = `($1, ${timestampSql('$2')})`;
      const sql =
        by === 'posting'
          ? `SELECT posted FROM ledger.posting_balance_at${call}`
          : `SELECT ledger.effective_balance${call} AS posted`;
      for (const name of [...names, ...names.map(() => 'bank')]) {
        const time = someTime(entriesOf(name));
        const own = entriesOf(name).filter((entry) => entry[by] <= time);
        const posted = by === 'posting' && own.length === 0 ? undefined : String(postedOf(name, own));
        const { balance } = (await queryBalance(queries, 0, handleOf(name), { time, by }))!;
        const { rows } = await database.query(sql, [name, String(time)]);
        expect([name, time, balance?.posted, rows[0]?.['posted']]).toEqual([name, time, posted, posted]);
        if (by === 'effective' || !balance) continue;
        expect(Number(balance.debitsPending)).toBe(sum(own.map(({ debit, held }) => (debit === name ? held : 0))));
      }
    });

    test('sums and counts of accounts are right from groups, lookups and scans', async () => {
      for (let i = 0; i < 24; i++) {
        const [from = 0, to = 0] = someRange();
        const onlyOpen = by === 'posting' && i % 2 === 0;
        const selection = { prefix: 'users:', depth: i % 3 === 0 ? 1 : 2, onlyOpen, withPostings: !onlyOpen };
        const query = { kind: 'sums', ledger: 'USD', by, from, to, limit: 100, ...selection } as const;
        const { sums } = (await querySums(queries, 0, query, i % 3 === 1 ? 1 : 100))!;
        const isCounted = (name: string): boolean =>
          name !== 'bank' &&
          entriesOf(name).some((entry, n) => entry[by] < to && (entry.moved > 0 || (onlyOpen && n === 0)));
        expect({
          query,
          accounts: sum(sums.map(({ accounts }) => accounts)),
          opening: sum(sums.map(({ opening }) => Number(opening))) + postedBefore('bank', by, from),
          closing:
            sum(sums.map((row) => Number(row.opening) + Number(row.credits) - Number(row.debits))) +
            postedBefore('bank', by, to),
        }).toEqual({ query, accounts: names.filter(isCounted).length, opening: 0, closing: 0 });
      }
    });

    describe.each([false, true])('newest first: %s', (newestFirst) => {
      const base = { kind: 'transfers', by, newestFirst, limit: 17 } as const;
      const directed = <T>(list: T[]): T[] => (newestFirst ? list.toReversed() : list);

      test.each<[Partial<PastTransfersQuery>, (entry: Entry) => boolean]>([
        [{}, () => true],
        [{ codes: [1] }, ({ code }) => code === 1],
        [{ labels: { code: '0' } }, ({ code }) => code === 0],
        [{ kinds: ['pending'] }, ({ held }) => held > 0],
        [{ ids: ['t5', 't50', 't300'] }, ({ offset }) => [5, 50, 300].includes(offset)],
        [{ scope: { exact: ['USD/users:0'], prefixes: [] } }, (entry) => entriesOf('users:0').includes(entry)],
      ])('a merged list of %j has each transfer once, in order of time', async (filter, passes) => {
        const readMerged = async (query: PastTransfersQuery) =>
          (await mergedTransfers(query, 1, (_, part) => readPage(part))).answer;
        for (const [fromTime, toTime] of [[], someRange()]) {
          const found = await readAll(
            { ...base, ...filter, ...(fromTime && toTime && { fromTime, toTime }) },
            readMerged,
          );
          const expected = entries.filter((e) => passes(e) && e[by] >= (fromTime ?? 0) && e[by] < (toTime ?? Infinity));
          expect(found.map(({ offset }) => offset)).toEqual(directed(inOrder(expected)).map(({ offset }) => offset));
        }
      });

      test.each(['bank', 'users:0'])(
        'the statement of %s adds up, and ignores records after its first page',
        async (name) => {
          const [fromTime = 0, toTime = 0] = someRange();
          const query = { ...base, account: handleOf(name), fromTime, toTime };
          const { opening, closing } = await readPage(query);
          expect([opening?.posted, closing?.posted]).toEqual(
            [fromTime, toTime].map((end) => String(postedBefore(name, by, end))),
          );
          for (const offset of [entries.length, entries.length / 2]) {
            const own = inOrder(entriesOf(name).filter((entry) => entry.offset <= offset));
            const lines = own.flatMap((entry, i) =>
              entry[by] >= fromTime && entry[by] < toTime
                ? [[entry.posting, String(postedOf(name, own.slice(0, i + 1)))]]
                : [],
            );
            const after = { asOf: { index: 0, offset }, place: { time: newestFirst ? toTime : fromTime, offset: -1 } };
            const found = await readAll({ ...query, after });
            expect(found.map(({ timestamp, entry }) => [timestamp, entry?.balance])).toEqual(directed(lines));
          }
        },
      );
    });
  });

  test(`stored totals match the transfers, and a restore takes shifted records back (${REPEAT})`, async () => {
    const differences = new Differences();
    await database.transaction(async (queries) => {
      await queries.script(COMPARISON_SETUP_SQL);
      await compareDatedTotals(queries, history.state.reader, differences);
      await compareNameGroups(queries, 0, differences);
    });
    expect(differences.list()).toEqual([]);
    const restored = new ShiftedHistory(20);
    restored.appendRestore(history);
    await project(restored, 'a'.repeat(32));
    const adopted = await dumpRows(database, 'ledger');
    await database.script('DROP SCHEMA ledger CASCADE');
    await project(restored, 'a'.repeat(32));
    expect(adopted).toEqual(await dumpRows(database, 'ledger'));
  });
});
