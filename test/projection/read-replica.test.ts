/** `wait_for_offset` on a streaming replica, called by a role without privileges. */
import { appendFileSync, cpSync, chownSync, readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from 'pg';
import { encodeToken } from '../../src/placement/consistency-token';
import { PostgresPool } from '../../src/projection/postgres/postgres-pool';
import { start, type TestPostgres } from '../support/postgres';
import { until } from '../support/until';
import { makeTestDatabase, type TestDatabase } from './databases';
import { account, RandomHistory } from './random-history';
import { CLUSTER, RunningProjector } from './running-projector';

const TEST_MS = 180_000;
/** More commits than one page of the checkpoint holds, so that the primary removes old versions of its row. */
const COMMITS = 30;
const history = new RandomHistory(3);
const clients: Client[] = [];
let place: TestDatabase;
let replica: TestPostgres;
let projector: RunningProjector;
let admin: Client;
let reader: Client;

async function connect(url: string): Promise<Client> {
  const client = new Client(url);
  await client.connect();
  clients.push(client);
  return client;
}

async function disconnectAll(): Promise<void> {
  await Promise.all(clients.splice(0).map((client) => client.end()));
}

async function folderOf({ url }: TestPostgres): Promise<string> {
  return (await (await connect(url)).query('SHOW data_directory')).rows[0].data_directory;
}

/** Copies the stopped primary. */
async function startReplica(primary: TestPostgres): Promise<TestPostgres> {
  // The replica never cancels a query, so a call that blocks it would do so until the test fails.
  const copy = await start({ settings: { primary_conninfo: primary.url, max_standby_streaming_delay: -1 } });
  const [from, to] = [await folderOf(primary), await folderOf(copy)];
  await disconnectAll();
  await Promise.all([primary.shutDown(), copy.shutDown()]);
  for (const name of readdirSync(to)) rmSync(join(to, name), { recursive: true });
  cpSync(from, to, { recursive: true });
  appendFileSync(join(to, 'standby.signal'), '');
  const { uid, gid } = statSync(from);
  for (const path of readdirSync(to, { recursive: true, encoding: 'utf8' })) chownSync(join(to, path), uid, gid);
  await primary.restart();
  await copy.restart();
  return copy;
}

beforeAll(async () => {
  place = await makeTestDatabase('postgres');
  replica = await startReplica(place.server!);
  projector = new RunningProjector(place, history);
  await projector.reaches(history.lastIndex);
  const primary = await connect(place.server!.url);
  await primary.query(`CREATE ROLE reader LOGIN; GRANT USAGE ON SCHEMA ledger TO reader;
    GRANT SELECT ON ALL TABLES IN SCHEMA ledger TO reader; CREATE TABLE public.granted ()`);
  admin = await connect(replica.url);
  await until('the replica has the role', () => isTrue(`to_regclass('public.granted') IS NOT NULL`));
  reader = await connect(replica.url.replace('postgres@', 'reader@'));
}, TEST_MS);

afterEach(() => reader.query('ROLLBACK'));

afterAll(async () => {
  await disconnectAll();
  await projector.stop();
  await replica.stop();
  await place.remove();
}, TEST_MS);

async function isTrue(condition: string): Promise<boolean> {
  return (await admin.query(`SELECT WHERE ${condition}`)).rowCount === 1;
}

function untilReplayed(): Promise<void> {
  return until('the replica has everything', () =>
    isTrue(`(SELECT raft_index FROM ledger.checkpoint) = ${history.lastIndex}`),
  );
}

const TARGETS = {
  token: (commits: number) => encodeToken(CLUSTER, { group: 0, index: history.lastIndex + commits }),
  offset: (commits: number) => history.state.nextOffset + commits - 1,
};

/** Waits on the replica for the last of several commits, which begin during the call. Resolves to the call's error. */
async function waitThrough(commits: number, kind: keyof typeof TARGETS, before?: () => unknown): Promise<unknown> {
  await untilReplayed();
  const call = reader.query(`CALL ledger.wait_for_offset($1, '1 minute')`, [TARGETS[kind](commits)]);
  const ending = call.then(
    () => undefined,
    (error: unknown) => error,
  );
  await until('the reader waits', () => isTrue(`EXISTS (SELECT FROM pg_stat_activity WHERE wait_event = 'PgSleep')`));
  await before?.();
  for (let i = 0; i < commits; i++) {
    history.appendCommands(account(`after ${history.lastIndex}`, 'USD', 'none'));
    await projector.reaches(history.lastIndex);
  }
  return ending;
}

const REFUSAL = {
  code: '2D000',
  message: expect.stringContaining('replica'),
  hint: expect.stringContaining('outside'),
};

describe.each(['token', 'offset'] as const)('a wait by %s', (kind) => {
  test('succeeds outside a transaction', async () => {
    expect(await waitThrough(COMMITS, kind)).toBeUndefined();
  });

  test('fails with advice inside a transaction that blocks the replay, which then goes on', async () => {
    await reader.query('BEGIN');
    expect(await waitThrough(COMMITS, kind)).toMatchObject(REFUSAL);
    await untilReplayed();
  });

  test('succeeds inside a transaction if no other write comes first', async () => {
    await untilReplayed();
    await reader.query('BEGIN');
    expect(await waitThrough(1, kind)).toBeUndefined();
  });

  test('succeeds inside a transaction if the write has arrived', async () => {
    await untilReplayed();
    await reader.query('BEGIN');
    const call = reader.query(`CALL ledger.wait_for_offset($1, '0 seconds')`, [TARGETS[kind](0)]);
    await expect(call).resolves.toMatchObject({ command: 'CALL' });
  });
});

test('a transaction keeps waiting while the replay is paused', async () => {
  await untilReplayed();
  await admin.query('SELECT pg_wal_replay_pause()');
  const token = TARGETS.token(1);
  history.grow(1);
  await projector.reaches(history.lastIndex);
  await reader.query('BEGIN');
  const call = reader.query(`CALL ledger.wait_for_offset($1, '1 second')`, [token]);
  await expect(call).rejects.toMatchObject({ code: '57014' });
  await admin.query('SELECT pg_wal_replay_resume()');
});

describe('with hot_standby_feedback', () => {
  beforeAll(async () => {
    await admin.query('ALTER SYSTEM SET hot_standby_feedback = on');
    await admin.query('SELECT pg_reload_conf()');
    const primary = await connect(place.server!.url);
    const feedback = 'SELECT FROM pg_stat_replication WHERE backend_xmin IS NOT NULL';
    await until('the primary keeps rows for the replica', async () => (await primary.query(feedback)).rowCount === 1);
  }, TEST_MS);

  test('a wait inside a transaction succeeds', async () => {
    await reader.query('BEGIN');
    expect(await waitThrough(COMMITS, 'token')).toBeUndefined();
  });

  test('a wait fails with advice if the replay needs a lock of its transaction', async () => {
    const primary = await connect(place.server!.url);
    await reader.query('BEGIN');
    const lock = () => primary.query('BEGIN; LOCK TABLE ledger.checkpoint; COMMIT');
    expect(await waitThrough(1, 'token', lock)).toMatchObject(REFUSAL);
    await untilReplayed();
  });
});

test(
  'a busy pool returns from the standby to the primary',
  async () => {
    const primary = place.server!;
    const pool = new PostgresPool(
      `postgres://reader@${new URL(primary.url).host},${new URL(replica.url).host}${new URL(primary.url).pathname}`,
    );
    const kind = { name: 'reads', isSlow: false };
    const readsStandby = () => pool.use(kind, async ({ isStandby }) => isStandby);
    const owner = await connect(primary.url);
    // The replica must not learn that the role is locked out.
    await admin.query('SELECT pg_wal_replay_pause()');
    await owner.query('ALTER ROLE reader NOLOGIN');
    try {
      expect(await readsStandby()).toBe(true);
      await owner.query('ALTER ROLE reader LOGIN');
      await until('the pool uses the primary', async () => !(await readsStandby()));
    } finally {
      await admin.query('SELECT pg_wal_replay_resume()');
      await pool.close();
    }
  },
  TEST_MS,
);
