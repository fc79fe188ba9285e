import { once } from 'node:events';
import { budgetProblem, readConnections } from '../../src/projection/connection-budget';
import { PipelinedReads } from '../../src/projection/postgres/pipelined-reads';
import { PostgresDatabase } from '../../src/projection/postgres/postgres-database';
import { NoFreeConnectionError, PostgresPool } from '../../src/projection/postgres/postgres-pool';
import { start, type TestPostgres } from '../support/postgres';
import { POOLERS, startPooler } from './poolers';
import { rewritingProxy } from './rewriting-proxy';
import { until } from '../support/until';

jest.setTimeout(300_000);

const QUICK = { name: 'quick', isSlow: false };
const SLOW = { name: 'slow', isSlow: true };

let server: TestPostgres;
let admin: PostgresDatabase;
let roles = 0;

beforeAll(async () => {
  server = await start();
  admin = await PostgresDatabase.connect(server.url);
});
afterAll(async () => {
  await admin.close();
  await server.stop();
});

async function urlWithLimit(connections: number): Promise<string> {
  await admin.script(`CREATE ROLE role_${++roles} LOGIN CONNECTION LIMIT ${connections}`);
  return server.url.replace('//postgres@', `//role_${roles}@`);
}

/** Runs many reads of both kinds, and returns the most connections that one of them saw. */
async function mostConnections(pool: PostgresPool): Promise<number> {
  const sql = 'SELECT count(*) AS n FROM pg_stat_activity WHERE usename = current_user';
  const reads = Array.from({ length: 24 }, (_, i) => pool.use(i % 3 ? QUICK : SLOW, (database) => database.query(sql)));
  return Math.max(...(await Promise.all(reads)).map(({ rows }) => Number(rows[0]?.['n'])));
}

test('a budget reserves the writers their connections', () => {
  expect([readConnections(1, 10), readConnections(8, 10), readConnections(8, undefined)]).toEqual([8, 2, 8]);
  expect(budgetProblem(8, 10)).toBeUndefined();
  expect(budgetProblem(8, 9)).toContain('give at least 10');
});

test.each([
  ['the pool', 3, 20],
  ['the server', 8, 3],
])('reads wait if %s allows no more connections', async (_, size, limit) => {
  const pool = new PostgresPool(await urlWithLimit(limit), size);
  expect(await mostConnections(pool).finally(() => pool.close())).toBeLessThanOrEqual(3);
});

test('slow reads leave a connection to quick ones, and a read can stop waiting', async () => {
  const pool = new PostgresPool(await urlWithLimit(20), 2);
  const [finish, giveUp] = [new AbortController(), new AbortController()];
  const finished = once(finish.signal, 'abort');
  const running = pool.use(SLOW, () => finished);
  const waiting = pool.use(SLOW, () => finished, giveUp.signal);
  expect((await pool.use(QUICK, (database) => database.query('SELECT 1'))).affected).toBe(1);
  giveUp.abort();
  await expect(waiting).rejects.toThrow(NoFreeConnectionError);
  finish.abort();
  await running;
  await pool.close();
});

describe('short reads', () => {
  let pool: PostgresPool;
  let reads: PipelinedReads;
  let now = 0;
  const select = async (value: string, parameter: number) => {
    const sql = `SELECT pg_backend_pid() AS pid, ${value} AS value`;
    return (await reads.use((database) => database.prepared(value, sql, [`${parameter}`]))).rows[0]!;
  };
  const echo = (count: number) => Promise.all(Array.from({ length: count }, (_, i) => select('$1::int', i)));

  beforeEach(() => {
    pool = new PostgresPool(server.url, 2);
    reads = new PipelinedReads(pool, { ...QUICK, isPipelined: true }, () => now);
  });
  afterEach(() => pool.close());

  test.each([
    [16, 1],
    [17, 2],
    [100, 2],
  ])('%i of them use %i connections, and each gets its own answer', async (count, connections) => {
    const rows = await echo(count);
    expect(rows.map(({ value }) => Number(value))).toEqual([...Array(count).keys()]);
    expect(new Set(rows.map(({ pid }) => pid)).size).toBe(connections);
  });

  test('each gets its own error', async () => {
    const outcomes = (sql: string) =>
      Promise.all(
        [0, 1, 0, 2].map((n) =>
          select(sql, n).then(
            ({ value }) => value,
            ({ code }) => code,
          ),
        ),
      );
    expect(await outcomes('6 / $1::int')).toEqual(['22012', '6', '22012', '3']);
    expect(await outcomes('missing($1::int)')).toEqual(Array(4).fill('42883'));
  });

  test('they avoid a silent connection, and are repeated if it is lost', async () => {
    const { pid } = await select('$1::int', 0);
    await admin.query('SELECT pg_advisory_lock(1)');
    const blocked = Promise.all([select('pg_advisory_xact_lock($1::int)', 1), select('$1::int', 7)]);
    now += 1_000;
    expect((await select('$1::int', 0))['pid']).not.toBe(pid);
    await admin.query(`SELECT pg_terminate_backend(${pid}, 60000), pg_advisory_unlock(1)`);
    expect((await blocked)[1]).toEqual({ pid: expect.not.stringMatching(`^${pid}$`), value: '7' });
  });

  test('a steady load of them lets another read have the only connection', async () => {
    pool = new PostgresPool(server.url, 1);
    reads = new PipelinedReads(pool, { ...QUICK, isPipelined: true }, () => now);
    let count = 0;
    const load = Array.from({ length: 8 }, async () => {
      while (count++ < 600) await select('$1::int', 0);
    });
    expect(await pool.use(SLOW, async () => count)).toBeLessThan(300);
    await Promise.all(load);
  });
});

test('reads make room for a writer that the server has refused', async () => {
  const url = await urlWithLimit(2);
  const pool = new PostgresPool(url);
  let running = 0;
  const hold = () => (running++, until('two reads run', () => running >= 2));
  await Promise.all([pool.use(QUICK, hold), pool.use(QUICK, hold)]);
  await expect(PostgresDatabase.connect(url)).rejects.toThrow('--database-connections');
  await pool.makeRoom();
  expect(await mostConnections(pool)).toBe(1);
  await (await PostgresDatabase.connect(url)).close();
  await pool.close();
});

async function isPooled(url: string): Promise<boolean> {
  const database = await PostgresDatabase.connect(url);
  await database.close();
  return database.isPooled;
}

test('a proxy that makes up process ids but shares no sessions is no pooler', async () => {
  const proxy = await rewritingProxy(server.url, 'K', (keyData) => keyData.fill(7, 5, 9));
  expect(await isPooled(proxy.url).finally(() => proxy.close())).toBe(false);
});

test.each(POOLERS.filter(({ missing }) => !missing))(
  'a pooler in transaction mode is recognised ($kind)',
  async ({ kind }) => {
    const pooler = await startPooler(kind, server.url);
    expect(await isPooled(pooler.url).finally(() => pooler.close())).toBe(true);
  },
);
