import { EmbeddedReadService, type ReadService, ServerReadService } from '../../src/projection/read-service';
import { type ReadRequest } from '../../src/projection/read-rows';
import { type Database } from '../../src/projection/database';
import { KINDS, makeWarmTestDatabase, type TestDatabase } from './databases';
import { RandomHistory } from './random-history';
import { RunningProjector } from './running-projector';

const MINUTES = 600_000;
const SEED = 11;

describe.each(KINDS)('reading the rows of a projection into %s', (kind) => {
  let place: TestDatabase;
  let service: ReadService;
  let database: Database | undefined;
  let history: RandomHistory;

  const read = (sql: string, options: Partial<ReadRequest> = {}) =>
    service.read({ sql, parameters: [], maxRows: 10, timeoutMs: 60_000, ...options });

  beforeAll(async () => {
    place = await makeWarmTestDatabase(kind);
    history = new RandomHistory(SEED);
    history.grow(20);
    const projector = new RunningProjector(place, history);
    await projector.reaches(history.lastIndex);
    await projector.stop();
    database = await place.open();
    service =
      place.target.kind === 'postgres'
        ? new ServerReadService(place.target.url)
        : new EmbeddedReadService(() => database);
  }, MINUTES);

  afterAll(async () => {
    await service.close();
    await database?.close();
    await place.remove();
  }, MINUTES);

  test('returns columns, values and the log position that they reflect', async () => {
    const answer = await read('SELECT name, ledger, max_balance, NULL AS x, 1 AS x FROM accounts WHERE name = $1', {
      parameters: ['bank'],
    });
    expect(answer).toEqual({
      columns: ['name', 'ledger', 'max_balance', 'x', 'x'],
      rows: [['bank', 'USD', null, null, '1']],
      isTruncated: false,
      offset: history.state.nextOffset - 1,
      index: history.lastIndex,
      offsets: [history.state.nextOffset - 1],
    });
    expect((await read('EXPLAIN SELECT 1')).columns).toEqual(['QUERY PLAN']);
    expect((await read('SELECT 1 WHERE false')).rows).toEqual([]);
  });

  if (kind === 'postgres') {
    test("releases the advisory locks of a user's statement, also if it fails", async () => {
      const locks = `SELECT objid FROM pg_locks WHERE locktype = 'advisory' AND objid = 4242`;
      await read('SELECT pg_advisory_lock(4242)', { isUserStatement: true });
      expect((await read(locks)).rows).toEqual([]);
      const failing = 'SELECT 1 / (1 - pg_try_advisory_lock(4242)::integer)';
      await expect(read(failing, { isUserStatement: true })).rejects.toThrow('division by zero');
      expect((await read(locks)).rows).toEqual([]);
    });
  }

  test('returns the requested number of rows, and reports that there are more', async () => {
    const { rows, isTruncated } = await read('SELECT n FROM generate_series(1, 50) n', { maxRows: 7 });
    expect(rows.flat()).toEqual(['1', '2', '3', '4', '5', '6', '7']);
    expect(isTruncated).toBe(true);
    expect((await read('SELECT n FROM generate_series(1, 7) n', { maxRows: 7 })).isTruncated).toBe(false);
    const wide = await read(`SELECT repeat('x', 400000) FROM generate_series(1, 5)`);
    expect({ rows: wide.rows.length, isTruncated: wide.isTruncated }).toEqual({ rows: 2, isTruncated: true });
    await expect(read(`SELECT repeat('x', 1200000)`)).rejects.toMatchObject({ reason: 'refused' });
  });

  test('reads no more of a huge result or error than fits in a response', async () => {
    const huge = await read(`SELECT repeat(repeat('x', 1000), 500 + n) FROM generate_series(1, 10000) n`, {
      maxRows: 10_000,
    });
    expect({ rows: huge.rows.length, isTruncated: huge.isTruncated }).toEqual({ rows: 2, isTruncated: true });
    const nulls = await read(`SELECT ${'NULL, '.repeat(999)}NULL FROM generate_series(1, 600)`, { maxRows: 10_000 });
    expect({ rows: nulls.rows.length, isTruncated: nulls.isTruncated }).toEqual({ rows: 500, isTruncated: true });
    for (const sql of [`SELECT repeat(repeat('x', 1000), 9000)`, `SELECT repeat(repeat('x', 1000), 9000)::int`]) {
      await expect(read(sql)).rejects.toMatchObject({
        reason: 'refused',
        message: expect.stringContaining('more than'),
      });
    }
    await expect(read(`SELECT repeat('x', 100000)::int`)).rejects.toHaveProperty('message.length', 1_000);
    expect((await read('SELECT 1')).rows).toEqual([['1']]);
  });

  test.each([
    ['SELECT $1::int', 'refused'],
    ['DELETE FROM ledger.transfers', 'refused'],
    ['WITH d AS (DELETE FROM ledger.transfers RETURNING 1) SELECT * FROM d', 'refused'],
    ['EXPLAIN ANALYZE DELETE FROM ledger.transfers', 'refused'],
    ['SELECT 1; DELETE FROM ledger.transfers', 'refused'],
    ['SELECT 1; COMMIT; DELETE FROM ledger.transfers', 'refused'],
    ['EXPLAIN SELECT 1; COMMIT', 'refused'],
    ['SHOW search_path; COMMIT; DELETE FROM ledger.transfers', 'refused'],
    ['COMMIT', 'refused'],
    ['SELECT * FROM nothing', 'refused'],
    ['SELECT 1 / 0', 'refused'],
  ])('refuses "%s", and goes on', async (sql, reason) => {
    const before = (await read('SELECT count(*) FROM ledger.transfers')).rows;
    await expect(read(sql)).rejects.toMatchObject({ reason });
    expect((await read('SELECT count(*) FROM ledger.transfers')).rows).toEqual(before);
  });

  test('discards the settings that a statement changes', async () => {
    await read(
      `SELECT set_config('default_transaction_read_only', 'on', false), set_config('search_path', 'x', false)`,
    );
    const { rows } = await read(`SELECT current_setting('default_transaction_read_only')`);
    expect(rows).toEqual([['off']]);
    expect((await read('SELECT count(*) FROM accounts')).rows).toHaveLength(1);
  });

  if (kind === 'postgres') {
    test('cancels slow statements, and runs several at a time', async () => {
      const slow = Array.from({ length: 6 }, () => read('SELECT pg_sleep(60)', { timeoutMs: 200 }));
      for (const one of slow) await expect(one).rejects.toMatchObject({ reason: 'late' });
      expect((await read('SELECT 1')).rows).toEqual([['1']]);
    });
  } else {
    test('refuses a statement that needs too much memory, and goes on', async () => {
      await expect(read(`SELECT repeat('x', 600000000 + n) FROM generate_series(1, 2) n`)).rejects.toMatchObject({
        reason: 'refused',
        message: 'out of memory',
      });
      expect((await read('SELECT count(*) FROM accounts')).rows).toHaveLength(1);
    });

    test('says that the database is not open, while it is not', async () => {
      const closed = new EmbeddedReadService(() => undefined);
      const asked = closed.read({ sql: 'SELECT 1', parameters: [], maxRows: 1, timeoutMs: 1_000 });
      await expect(asked).rejects.toMatchObject({ reason: 'unavailable' });
    });
  }
});
