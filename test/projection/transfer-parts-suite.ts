import { type Database } from '../../src/projection/database';
import { ProjectionSession } from '../../src/projection/session';
import { TransferParts } from '../../src/projection/rows/transfer-parts';
import { makeWarmTestDatabase, type TestDatabase, KINDS } from './databases';
import { expectRowsToEqualState } from './expected-rows';
import { PartFeed } from './part-feed';
import { RandomHistory } from './random-history';
import { CLUSTER } from './running-projector';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';

const MINUTES = 600_000;
const SEED = testSeed('LEDGER_TEST_SEED');
const REPEAT = `LEDGER_TEST_SEED=${SEED} npm test -- test/projection/rows.test.ts`;
const IDENTITY = { clusterId: CLUSTER, group: 0, projector: 'parts' };
const PART = 128;
const INDEXES = 18;

describe.each(KINDS)('transfers in parts (%s)', (kind) => {
  let place: TestDatabase;
  let history: RandomHistory;

  beforeAll(async () => {
    place = await makeWarmTestDatabase(kind);
  }, MINUTES);

  beforeEach(() => {
    history = new RandomHistory(SEED);
    history.pollTimeoutMs = 1;
    history.grow(testSize(1, 50));
    // The tests need several full parts.
    while (history.state.nextOffset < 5 * PART) history.grow(1);
  });

  afterEach(() => place.clear(), MINUTES);

  afterAll(() => place.remove(), MINUTES);

  /** The embedded database supports only one session. */
  const extraConnection = kind === 'embedded' ? undefined : () => place.open();

  async function withDatabase<T>(work: (database: Database) => Promise<T>): Promise<T> {
    const database = await place.open();
    try {
      return await work(database);
    } finally {
      await database.close();
    }
  }

  /** @returns how many transactions it took */
  async function project(isBehind: boolean, openExtraConnection = extraConnection): Promise<number> {
    const session = await ProjectionSession.open(
      await place.open(),
      IDENTITY,
      new AbortController().signal,
      () => undefined,
      { partOffsets: PART, openExtraConnection },
    );
    if (!session) throw new Error('The session was not opened.');
    try {
      const feed = new PartFeed(session, history, isBehind);
      const first = await feed.next();
      if (first) await session.write(first, feed);
      return feed.commits;
    } finally {
      await session.close();
    }
  }

  const parts = () =>
    withDatabase(async (database) => {
      const { rows } = await database.query(
        `SELECT inhrelid::regclass::text AS name, pg_get_expr(c.relpartbound, c.oid) AS bounds,
                (SELECT count(*) FROM pg_index x WHERE x.indrelid = i.inhrelid)::text AS indexes
           FROM pg_inherits i JOIN pg_class c ON c.oid = i.inhrelid
          WHERE inhparent = 'ledger.transfers'::regclass ORDER BY c.oid`,
      );
      return rows;
    });

  /** Returns the number of transactions that wrote the rows of each part. */
  const writers = () =>
    withDatabase(async (database) => {
      const { rows } = await database.query(
        `SELECT count(DISTINCT xmin::text)::text AS n FROM ledger.transfers GROUP BY tableoid ORDER BY tableoid`,
      );
      return rows.map((row) => Number(row['n']));
    });

  test.each([
    ['far behind', true],
    ['as they come', false],
  ])(
    `%s, the rows equal the state, and each part has its indexes (${REPEAT})`,
    async (_, isBehind) => {
      const commits = await project(isBehind);
      const made = await parts();
      expect(made.length).toBeGreaterThan(3);
      let end = 0;
      for (const { name, bounds, indexes } of made) {
        const first = end;
        end = Number(/TO \('(\d+)'\)$/.exec(bounds ?? '')?.[1]);
        expect(name).toBe(`ledger.transfers_${first}`);
        expect(bounds).toBe(`FOR VALUES FROM ('${first}') TO ('${end}')`);
        // A bulk-loaded part may be larger, because it includes the whole batch that reaches its end.
        if (!isBehind) expect(end).toBe(first + PART);
        else expect(Math.floor(end / PART)).toBeGreaterThan(Math.floor(first / PART));
        expect(Number(indexes)).toBe(INDEXES);
      }
      if (isBehind) for (const count of await writers()) expect(count).toBe(1);
      else expect(Math.max(...(await writers()))).toBeGreaterThan(2);
      // The bound allows for a few commits before the first transfer.
      if (isBehind) expect(commits).toBeLessThan(2 * made.length);
      else expect(commits).toBeGreaterThan(2 * made.length);
      expect(await withDatabase((database) => expectRowsToEqualState(database, history))).toBe(history.lastIndex);
    },
    MINUTES,
  );

  test(
    'a bulk load commits once it has caught up, although records keep arriving',
    async () => {
      const { signal } = new AbortController();
      const session = (await ProjectionSession.open(await place.open(), IDENTITY, signal, () => undefined))!;
      const feed = new PartFeed(session, history, true);
      let calls = 0;
      feed.backlog = () => (session['reader'] !== session['database'] && ++calls > 2 ? 10 : 1_000_000);
      await session.write((await feed.next())!, feed).finally(() => session.close());
      expect((await writers())[0]).toBeGreaterThan(2);
      expect(await withDatabase((database) => expectRowsToEqualState(database, history))).toBe(history.lastIndex);
    },
    MINUTES,
  );

  // The remaining tests repeat the same statements in several sessions, so by day they have only the server.
  if (kind === 'embedded' && testSize(0, 1) === 0) return;

  test(
    `one database handles catching up, keeping up and catching up again (${REPEAT})`,
    async () => {
      for (const isBehind of [true, false, true]) {
        await project(isBehind);
        expect(await withDatabase((database) => expectRowsToEqualState(database, history))).toBe(history.lastIndex);
        history.grow(testSize(10, 20));
      }
    },
    MINUTES,
  );

  test(
    `a transaction that fails while a part is filled leaves nothing of it, and the next session fills it (${REPEAT})`,
    async () => {
      await project(true);
      const before = await parts();
      // The last part may have free space, which is not bulk-loaded, so make the failure happen after that part.
      const room = history.state.nextOffset + PART;
      do history.grow(1);
      while (history.state.nextOffset < room + PART);
      const last = history.lastIndex;
      history.grow(10);
      const whole = history.fetch.bind(history);
      history.fetch = async (from, bytes) => {
        if (from > last) throw new Error('the log cannot be read');
        return whole(from, bytes);
      };
      const commits = await project(true).catch((error: unknown) => String(error));
      expect(commits).toBe('Error: the log cannot be read');
      const reached = await withDatabase((database) => expectRowsToEqualState(database, history));
      expect(reached).toBeLessThan(last);
      const left = await parts();
      expect(left.slice(0, before.length)).toEqual(before);
      history.fetch = whole;
      await project(true);
      expect(await withDatabase((database) => expectRowsToEqualState(database, history))).toBe(history.lastIndex);
    },
    MINUTES,
  );
});

describe('missing parts', () => {
  test('are created only for the offsets of the rows, with or without gaps', () => {
    const parts = new TransferParts(0, 100);
    const bounds = (first: number, last: number) =>
      [...parts.allocate(first, last)].map((part) => [part.first, part.end]);
    expect(bounds(0, 0)).toEqual([[0, 100]]);
    expect(bounds(1, 99)).toEqual([]);
    expect(bounds(95, 205)).toEqual([
      [100, 200],
      [200, 300],
    ]);
    expect(bounds(777, 779)).toEqual([[700, 800]]);
    const others = new TransferParts(130, 100);
    expect([...others.allocate(0, 130)].map((part) => [part.first, part.end])).toEqual([[130, 200]]);
  });
});
