/** Retiring the history of one partition: in both databases, after a restore or a rebuild, and beside users' objects. */
import { readHeader } from '../../src/log/batch';
import { type HistoryQuery } from '../../src/partitions/history';
import { COMPARISON_SETUP_SQL } from '../../src/projection/compare/text';
import { type Database } from '../../src/projection/database';
import { EmbeddedHistory } from '../../src/projection/history/embedded-history';
import { HistoryService } from '../../src/projection/history/history-service';
import { rebuild } from '../../src/projection/rebuild';
import { horizonText, readHorizon } from '../../src/projection/retirement/horizon';
import { type RetiredClose } from '../../src/projection/retirement/retirer';
import { TransferParts } from '../../src/projection/rows/transfer-parts';
import { migrate } from '../../src/projection/schema/migrate';
import { schemaSteps } from '../../src/projection/schema/schema';
import { dumpRows } from '../support/projected-rows';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';
import { until } from '../support/until';
import { compared } from './compared';
import { KINDS, makeTestDatabase, makeWarmTestDatabase, type TestDatabase } from './databases';
import { type History } from './history';
import { DatedHistory } from './history/dated-history';
import { CLUSTER, RunningProjector } from './running-projector';

const SEED = testSeed('LEDGER_TEST_SEED');
const REPEAT = `LEDGER_TEST_SEED=${SEED} npm test -- test/projection/retirement.test.ts`;
const [BATCHES, QUERIES] = [testSize(40, 150), testSize(60, 600)];
const RESTORED = 'a'.repeat(32);
/** The migrations of release 0.7.0. */
const RELEASED_STEPS = schemaSteps('LOGGED').slice(0, 30);

function historyOf(batches: number): DatedHistory {
  const history = new DatedHistory(SEED);
  history.grow(batches);
  return history;
}

const history = historyOf(BATCHES);
const timeAt = (share: number): number =>
  readHeader(history.batches[Math.floor(share * history.lastIndex)]!.batch).time;
const CLOSES: RetiredClose[] = [timeAt(0.45) + 7, timeAt(0.7)].map((before) => ({ before, closedAt: before }));
const HORIZON = CLOSES[1]!.before;

/** Resolves when the rows are complete, and those of `closes` are removed unless `isDone` says otherwise. */
async function project(
  place: TestDatabase,
  log: History,
  closes: readonly RetiredClose[],
  options: { clusterId?: string; isDone?: 'problem' } = {},
): Promise<string | undefined> {
  const retirement = { closes: () => closes, labelsOf: () => Promise.reject(new Error('This history has no labels.')) };
  const projector = new RunningProjector(place, log, options.clusterId, 'one', 0, { partOffsets: 100, retirement });
  const status = () => projector.status?.retirement;
  try {
    await projector.reaches(log.lastIndex);
    const isDone = () =>
      closes.length === 0 || (status()?.before === closes.at(-1)?.before && !!status()?.[options.isDone ?? 'isSwept']);
    await until('the history is retired', isDone, () => JSON.stringify(projector.status));
    return status()?.problem;
  } finally {
    await projector.stop();
  }
}

async function using<T>(place: TestDatabase, work: (database: Database) => Promise<T>): Promise<T> {
  const database = await place.open();
  return work(database).finally(() => database.close());
}

const differencesIn = (place: TestDatabase, log: History): Promise<readonly string[]> =>
  using(place, (database) =>
    database.transaction(async (queries) => {
      await queries.script(COMPARISON_SETUP_SQL);
      return compared(queries, log);
    }),
  );

/** Returns queries, each with whether it needs no retired history. */
function randomQueries(): [HistoryQuery, boolean][] {
  const random = new SeededRandom(SEED);
  const { reader, nextOffset } = history.state;
  const someTime = (): number =>
    random.pick([
      ...CLOSES.map(({ before }) => before),
      timeAt(random.next()),
      timeAt(0.7 + 0.3 * random.next()) + random.below(2),
    ]);
  return Array.from({ length: QUERIES }, () => {
    const account = random.chance(0.5)
      ? reader.account(random.pick(['bank', 'alice']))!.handle
      : 1 + random.below(reader.counts().accounts);
    const [by, time, offset] = [random.pick(['posting', 'effective'] as const), someTime(), random.below(nextOffset)];
    const list = {
      kind: 'transfers',
      limit: 1_000,
      newestFirst: random.chance(0.5),
      ...(random.chance(0.6) && { account }),
    } as const;
    const sums = { kind: 'sums', ledger: 'USD', limit: 1_000, ...(random.chance(0.5) && { depth: 0 }) } as const;
    const isClose = time >= HORIZON || time === CLOSES[0]!.before;
    return random.pick<[HistoryQuery, boolean]>([
      [{ ...list, by, fromTime: time }, time >= HORIZON],
      [{ ...list, by }, false],
      [{ ...list, by: 'posting', fromOffset: offset }, false],
      [{ kind: 'balance', account, at: { time, by } }, time >= HORIZON],
      [{ kind: 'balance', account, at: { offset } }, false],
      [{ kind: 'balances', account, scale: 18, by, ends: [time] }, isClose],
      [{ ...sums, by, to: time, withPostings: true }, isClose],
      [{ ...sums, by, from: time }, isClose],
      [{ ...sums, by, from: Date.UTC(2023, 0) * 1_000 }, true],
      [{ ...sums, by: 'posting', lastOffset: offset, onlyOpen: true }, false],
    ]);
  });
}

const queries = randomQueries();

function answersIn(place: TestDatabase): Promise<unknown[]> {
  return using(place, async (database) => {
    const connection = new EmbeddedHistory();
    connection.use(database);
    const service = new HistoryService(connection, { clusterId: CLUSTER, group: 0 }, () => performance.now());
    const answers: unknown[] = [];
    for (const [query] of queries) {
      const answer = service.execute(query, { index: history.lastIndex, offset: -1 }, 240_000);
      answers.push(
        await answer.catch((error: Error & { reason?: string }) =>
          error.reason === 'RETIRED' ? 'retired' : Promise.reject(error),
        ),
      );
    }
    // The sums have a varying number of zeros after the point.
    return JSON.parse(
      JSON.stringify(answers).replaceAll(/("(?:opening|debits|credits)":"0)\.0+"/g, '$1"'),
    ) as unknown[];
  });
}

describe.each(KINDS)(`in %s (${REPEAT})`, (kind) => {
  let place: TestDatabase;
  beforeAll(async () => void (place = await makeWarmTestDatabase(kind)));
  afterAll(() => place.remove());

  test('each query gets the same answer as before, or the refusal', async () => {
    await project(place, history, []);
    const expected = await answersIn(place);
    const count = (): Promise<number> =>
      using(place, async (database) => (await database.query('SELECT FROM ledger.transfers')).affected);
    const allRows = await count();
    const views = ['transfer_history', 'account_statement', 'events'];
    const rowsOf = (view: string): Promise<unknown> =>
      using(place, (database) =>
        database.table(`SELECT v::text FROM ledger.${view} v WHERE time >= '${horizonText(HORIZON)}' ORDER BY 1`),
      );
    const laterRows = [];
    for (const view of views) laterRows.push(await rowsOf(view));
    await project(place, history, CLOSES.slice(0, 1));
    await project(place, history, CLOSES);
    await place.release();
    const actual = await answersIn(place);
    for (const [i, [query, mustAnswer]] of queries.entries())
      if (mustAnswer || actual[i] !== 'retired')
        expect({ query, answer: actual[i] }).toEqual({ query, answer: expected[i] });
    expect(actual).toContain('retired');
    for (const [i, view] of views.entries()) {
      expect(await rowsOf(`kept_${view}`)).toEqual(laterRows[i]);
      for (const condition of ['true', 'log_offset BETWEEN 5 AND 9', `id = 'no such id'`, `time < '2000-01-01'`]) {
        const counted = using(place, (database) =>
          database.query(`SELECT count(*) FROM ledger.${view} WHERE ${condition}`),
        );
        await expect(counted).rejects.toThrow(`${horizonText(HORIZON).slice(0, 19)}`);
        await expect(counted).rejects.toMatchObject({
          code: 'LN002',
          message: expect.stringContaining(`kept_${view}`),
        });
      }
    }
    expect(await count()).toBeLessThan(0.85 * allRows);
    expect(await differencesIn(place, history)).toEqual([]);
  });
});

describe('on a server', () => {
  let place: TestDatabase;
  beforeAll(async () => void (place = await makeTestDatabase('postgres')));
  beforeEach(async () => {
    await place.empty();
    await project(place, history, []);
  });
  afterAll(() => place.remove());

  test('the last release refuses the database only while history is retired, and a rebuild brings all rows back', async () => {
    const openAsReleased = (): Promise<void> => using(place, (database) => migrate(database, RELEASED_STEPS));
    const rows = (): Promise<unknown> => using(place, (database) => dumpRows(database, 'ledger'));
    const before = await rows();
    await openAsReleased();
    await project(place, history, CLOSES);
    await expect(openAsReleased()).rejects.toThrow('a newer version of the program has migrated it');
    const identity = { clusterId: CLUSTER, projector: 'one' };
    await rebuild({ identity, target: place.target, source: history, partOffsets: 100, onProgress: () => undefined });
    await openAsReleased();
    expect(await rows()).toEqual(before);
    expect(await using(place, readHorizon)).toMatchObject({ before: 0, closes: [] });
  });

  test('a restored cluster adopts the rows, unless it was restored to a retired time', async () => {
    await project(place, history, CLOSES);
    const [tooEarly, restored] = [historyOf(Math.floor(BATCHES / 4)), historyOf(BATCHES - 3)];
    for (const log of [tooEarly, restored]) log.appendRestore(history);
    const refused = new RunningProjector(place, tooEarly, RESTORED);
    await refused.waitForReport('restored to a time whose history was retired').finally(() => refused.stop());
    restored.grow(3);
    await project(place, restored, [], { clusterId: RESTORED });
    expect(await differencesIn(place, restored)).toEqual([]);
    const sumsSql =
      'SELECT (SELECT sum(debits) FROM ledger.group_totals) = (SELECT sum(debits_posted) FROM ledger.balances) AS ok';
    expect((await using(place, (database) => database.query(sumsSql))).rows).toEqual([{ ok: 't' }]);
  });

  test.each([
    ['CREATE VIEW ledger.mine AS TABLE ledger.transfers_0', 'view ledger.mine depends on', 'DROP VIEW ledger.mine'],
    [
      `CREATE TABLE ledger.mine AS SELECT partition, last_offset FROM ledger.batches;
       ALTER TABLE ledger.mine ADD FOREIGN KEY (partition, last_offset) REFERENCES ledger.batches ON DELETE CASCADE`,
      'would delete or change rows of ledger.mine',
      'DROP TABLE ledger.mine',
    ],
  ])("a user's object postpones the removal, and stops no new row (%#)", async (create, problem, drop) => {
    const run = (sql: string): Promise<void> => using(place, (database) => database.script(sql));
    await run(`${create}; CREATE VIEW ledger.other AS TABLE ledger.transfers`);
    const longer = historyOf(BATCHES + 3);
    expect(await project(place, longer, CLOSES, { isDone: 'problem' })).toContain(problem);
    await run(drop);
    await project(place, longer, CLOSES);
  });

  test('a transaction that began before the retirement gets an error instead of a zero', async () => {
    await using(place, (reader) =>
      reader.transaction(async (transaction) => {
        await transaction.script('SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT 1');
        await project(place, history, CLOSES);
        const balances = transaction.query('SELECT posted FROM ledger.accounts, ledger.balance_before(name, $1)', [
          horizonText(CLOSES[0]!.before),
        ]);
        await expect(balances).rejects.toMatchObject({ code: '40001' });
        await transaction.script('ROLLBACK; BEGIN');
      }),
    );
  });
});

test.each([
  ['five years without retirement', Infinity, 230],
  ['a retention of 400 days', 400, 40],
])('at 300 orders per second, %s need few parts', (_, days, maxParts) => {
  const perDay = 300 * 4 * 86_400;
  const parts = new TransferParts(0, 2 ** 21, 2 ** 32);
  const ends: number[] = [];
  while (parts.end < 5 * 365 * perDay) {
    parts.firstKeptOffset = Math.max(0, parts.end - days * perDay);
    ends.push(parts.next(parts.end).end);
  }
  expect(ends.slice(0, 2)).toEqual([2 ** 21, 2 ** 22]);
  expect(ends.filter((end) => end > parts.firstKeptOffset).length).toBeLessThan(maxParts);
});
