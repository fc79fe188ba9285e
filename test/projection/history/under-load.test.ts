/** Queries and the projector share the only connection of the embedded Postgres, and must not starve each other. */
import { type Database } from '../../../src/projection/database';
import { EmbeddedHistory } from '../../../src/projection/history/embedded-history';
import { HistoryService } from '../../../src/projection/history/history-service';
import { ProjectionSession } from '../../../src/projection/session';
import { makeTestDatabase, type TestDatabase } from '../databases';
import { RandomHistory } from '../random-history';
import { PartFeed } from '../part-feed';
import { CLUSTER } from '../running-projector';

const IDENTITY = { clusterId: CLUSTER, group: 0, projector: 'one' };
let place: TestDatabase;
let database: Database;
let session: ProjectionSession;

beforeAll(async () => {
  place = await makeTestDatabase('embedded');
  database = await place.open();
  session = (await ProjectionSession.open(database, IDENTITY, new AbortController().signal, () => undefined))!;
});

afterAll(async () => {
  await session?.close();
  await place.remove();
});

test('a query does not wait for a transaction before each of its statements', async () => {
  const history = new RandomHistory(1);
  history.pollTimeoutMs = 1;
  history.grow(50);
  const feed = new PartFeed(session, history, false);
  const writing = session.write((await feed.next())!, feed);
  for (let i = 0; i < 10; i++) await database.query('SELECT 1');
  const commitsDuringQuery = feed.commits;
  await writing;
  expect(commitsDuringQuery).toBe(1);
  expect(feed.commits).toBeGreaterThan(2);
});

test.each([
  ['running', 0, 0],
  ['running', 5_000, 1],
  ['starting', 0, 2],
] as const)('after the status %s and %i ms, twenty queries read the checkpoint %i times', async (state, ms, reads) => {
  let now = 0;
  const embedded = new EmbeddedHistory();
  embedded.use(database);
  const rows = jest.spyOn(embedded, 'rows');
  const service = new HistoryService(embedded, IDENTITY, () => now);
  service.onStatus({ state, why: '', checkpointIndex: 0, checkpointOffset: -1, rowsPerSecond: 0 });
  now += ms;
  const ask = () => service.execute({ kind: 'transfers', by: 'posting', limit: 1 }, { index: 1e6, offset: -1 }, 0);
  for (let round = 0; round < 2; round++)
    await Promise.all(Array.from({ length: 10 }, () => expect(ask()).rejects.toMatchObject({ reason: 'BEHIND' })));
  expect(rows).toHaveBeenCalledTimes(reads);
});

test('prepared statements are kept in bounded number, survive an error, and leave the settings alone', async () => {
  const sql = `SELECT 6 / $1::text::integer AS n, $2::text AS empty, current_setting('enable_seqscan') AS scans`;
  await expect(database.prepared('divide', sql, ['0', null])).rejects.toMatchObject({ code: '22012' });
  await expect(database.prepared('missing', 'SELECT FROM missing', [])).rejects.toMatchObject({ code: '42P01' });
  for (let n = 0; n < 70; n++) {
    expect((await database.prepared(`number ${n}`, `SELECT ${n} AS n`, [])).rows).toEqual([{ n: String(n) }]);
    expect((await database.prepared('divide', sql, ['2', null])).rows).toEqual([{ n: '3', empty: null, scans: 'off' }]);
  }
  const after = `SELECT count(*) BETWEEN 1 AND 64, current_setting('enable_seqscan') FROM pg_prepared_statements`;
  expect((await database.table(after)).rows).toEqual([['t', 'on']]);
});
