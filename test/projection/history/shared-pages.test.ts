/** Short pages that wait together share a slot and a statement. That must not change their answers. */
import { type PastTransfersQuery } from '../../../src/ledger/history';
import { SlotQueue } from '../../../src/platform/slot-queue';
import { HistoryService } from '../../../src/projection/history/history-service';
import { parseRowLiterals } from '../../../src/projection/history/row-literals';
import { ServerHistory } from '../../../src/projection/history/server-history';
import { MAX_GROUP_SIZE, SharedSlots } from '../../../src/projection/history/shared-slots';
import { PostgresDatabase } from '../../../src/projection/postgres/postgres-database';
import { SeededRandom } from '../../support/seeded-random';
import { testSeed } from '../../support/test-seed';
import { makeTestDatabase, type TestDatabase } from '../databases';
import { CLUSTER, RunningProjector } from '../running-projector';
import { DatedHistory } from './dated-history';

jest.setTimeout(240_000);

const SEED = testSeed('LEDGER_TEST_SEED');
const history = new DatedHistory(SEED);
let place: TestDatabase;
let database: ServerHistory;
let service: HistoryService;

const list = (query: Partial<PastTransfersQuery>, index = history.lastIndex, timeoutMs = 60_000) =>
  service.execute({ kind: 'transfers', by: 'posting', limit: 5, ...query }, { index, offset: -1 }, timeoutMs);

beforeAll(async () => {
  place = await makeTestDatabase('postgres');
  history.grow(25);
  history.expireOneHold();
  const projector = new RunningProjector(place, history);
  await projector.reaches(history.lastIndex);
  await projector.stop();
  database = new ServerHistory(place.server!.url);
  service = new HistoryService(database, { clusterId: CLUSTER, group: 0 }, () => performance.now());
});

afterAll(async () => {
  await database?.close();
  await place?.remove();
});

afterEach(() => jest.restoreAllMocks());

test(`pages are the same together as alone (LEDGER_TEST_SEED=${SEED} npm test -- shared-pages)`, async () => {
  const { transfers } = await list({ limit: 1_000, results: ['ok'] });
  const random = new SeededRandom(SEED);
  const account = () => random.pick(transfers).debitHandle;
  const usedLabels = transfers.map((transfer) => transfer.labels).filter((labels) => labels !== undefined);
  const labels = () => random.pick([{ no: 'such' }, ...usedLabels]);
  const kinds: (() => Partial<PastTransfersQuery>)[] = [
    () => ({}),
    () => ({ account: account() }),
    () => ({ account: account(), side: 'credit' }),
    () => ({ account: account(), grouped: true, results: ['ok'] }),
    () => ({ account: account(), fromTime: random.pick(transfers).timestamp }),
    () => ({ account: account(), labels: labels(), grouped: true }),
    () => ({ labels: labels() }),
    () => ({ ids: [random.pick(transfers).id] }),
  ];
  const prepared = jest.spyOn(PostgresDatabase.prototype, 'prepared');
  for (const draw of [...kinds, () => random.pick(kinds)()]) {
    const queries = Array.from({ length: 12 }, () => ({
      ...draw(),
      limit: 1 + random.below(9),
      newestFirst: random.chance(0.5),
    }));
    const together = await Promise.all(queries.map((query) => list(query)));
    for (const [i, query] of queries.entries()) expect(together[i]).toEqual(await list(query));
  }
  // The retries would hide a merged statement that always fails.
  await Promise.all(prepared.mock.results.map(({ value }) => value as Promise<unknown>));
  const names = prepared.mock.calls.map(([name]) => name);
  expect(names).toContainEqual(expect.stringMatching(/^merged history bothSides/));
  expect(names.filter((name) => name.length > 63)).toEqual([]);
});

test('a query that Postgres refuses does not fail its neighbours', async () => {
  const results = await Promise.allSettled(['a', '\0', 'b'].map((order) => list({ labels: { order } })));
  expect(results.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'fulfilled']);
});

test('a query that needs lost rows is not answered with one that does not', async () => {
  const checkpointIndex = history.lastIndex + 1;
  const expected = await list({});
  service.onStatus({
    state: 'running',
    why: '',
    checkpointIndex,
    checkpointOffset: expected.asOf.offset,
    rowsPerSecond: 0,
  });
  const results = await Promise.allSettled([list({}), list({}, checkpointIndex, 500)]);
  expect(results).toMatchObject([{ value: expected }, { reason: { reason: 'BEHIND' } }]);
});

test('a row keeps any text', async () => {
  const random = new SeededRandom(SEED);
  const text = () => Array.from({ length: random.below(5) }, () => random.pick([...'"\\,() \na💶'])).join('');
  const rows = Array.from({ length: 500 }, () => [0, 1, 2].map(() => (random.chance(0.2) ? null : text())));
  const sql = `SELECT string_agg(ROW(r ->> 0, r ->> 1, r ->> 2)::text, '') AS rows FROM jsonb_array_elements($1::text::jsonb) r`;
  const [answer] = await database.scan(sql, [JSON.stringify(rows)]);
  expect(parseRowLiterals(answer!['rows']!)).toEqual(rows);
  expect(() => parseRowLiterals('(1,"a)')).toThrow('does not end');
});

test('a group is bounded and has one caller, and a refused task never starts', async () => {
  const refusal = () => new Error('busy');
  const tasks = ['a', 'b', ...'a'.repeat(MAX_GROUP_SIZE + 1)];
  const limits = { maxRunning: 1, maxRunningPerCaller: 1, maxWaiting: tasks.length - 2 };
  const groups: string[] = [];
  const slots = new SharedSlots<string, string>(
    new SlotQueue({ ...limits, queueFull: refusal, abandoned: refusal }),
    (group) => {
      groups.push(group.join(''));
      return group.map((task) => Promise.resolve(task));
    },
  );
  const results = await Promise.all(tasks.map((task) => slots.runWithin(60_000, task, task).catch(() => 'refused')));
  expect(results).toEqual(tasks.with(-1, 'refused'));
  expect(groups).toEqual(['a'.repeat(MAX_GROUP_SIZE), 'b', 'a']);
});
