import { ProjectionProcess } from '../../src/projection/process';
import { type ReadResult } from '../../src/projection/read-rows';
import { type FetchSource } from '../../src/log/fetched-batches';
import { compiled } from './compiled';
import { KINDS, makeTestDatabase, type TestDatabase } from './databases';
import { RandomHistory } from './random-history';
import { CLUSTER } from './running-projector';
import { until } from '../support/until';

const MINUTES = 600_000;
const ENDLESS = 'WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT n FROM t) SELECT count(*) FROM t';
/** A statement that runs for hours inside strpos(), where Postgres does not check for a cancel request. */
const UNINTERRUPTIBLE = `SELECT strpos(repeat(a, 2000), 'b' || repeat(a, 1000)) FROM repeat('a', 1000) a`;

describe.each(KINDS)('a statement that does not end, in %s', (kind) => {
  let place: TestDatabase;
  let projection: ProjectionProcess;
  let transfers: ReadResult['rows'];
  const history = new RandomHistory(5, 'plain');
  let firstIndexOfLog = 1;
  const source: FetchSource = {
    fetch: (from, maxBytes) =>
      from < firstIndexOfLog ? Promise.reject(new Error('the log was trimmed')) : history.fetch(from, maxBytes),
  };

  const start = (projector: string): ProjectionProcess => {
    const config = { clusterId: CLUSTER, group: 0, projector, partitions: 1, target: place.target };
    const started = new ProjectionProcess({ config, source, entry: compiled('main'), stopTimeoutMs: 60_000 });
    started.start();
    return started;
  };
  const read = (sql: string, timeoutMs = MINUTES, signal?: AbortSignal): Promise<ReadResult> =>
    projection.read({ sql, parameters: [], maxRows: 10, timeoutMs }, signal);
  const countTransfers = async (): Promise<ReadResult['rows']> => (await read('SELECT count(*) FROM transfers')).rows;

  async function isExecuting(): Promise<boolean> {
    if (kind === 'embedded') return projection.status().why.includes('a long SQL statement');
    const { rows } = await read(`SELECT 1 FROM pg_stat_activity WHERE state = 'active' AND pid <> pg_backend_pid()
      AND application_name = 'ledger-node reader'`);
    return rows.length > 0;
  }

  function eventually(isExpected: boolean): Promise<void> {
    const what = `the statement to ${isExpected ? 'begin' : 'end'}`;
    return until(what, async () => (await isExecuting()) === isExpected, undefined, 45_000);
  }

  /**
   * Checks that the old rows survive although their entries are gone from the log, and that new rows are still added.
   */
  async function expectProjectionToContinue(): Promise<void> {
    await eventually(false);
    await until('the projection runs', () => projection.status().state === 'running');
    expect(await countTransfers()).toEqual(transfers);
    history.grow(2);
    await projection.waitForIndex(history.lastIndex, MINUTES);
    transfers = await countTransfers();
  }

  beforeAll(async () => {
    place = await makeTestDatabase(kind);
    history.grow(10);
    projection = start('one');
    await projection.waitForIndex(history.lastIndex, MINUTES);
    firstIndexOfLog = history.lastIndex + 1;
    transfers = await countTransfers();
  }, MINUTES);

  afterAll(async () => {
    await projection.stop();
    await place.remove();
  }, MINUTES);

  test.each([ENDLESS, 'SELECT pg_sleep(3600)'])(
    'is cancelled at its timeout: %s',
    async (sql) => {
      const { pid } = projection;
      await expect(read(sql, 300)).rejects.toMatchObject({ reason: 'late' });
      await expectProjectionToContinue();
      expect(projection.pid).toBe(pid);
    },
    MINUTES,
  );

  test(
    'is cancelled when its caller goes away, as are those that wait behind it',
    async () => {
      const caller = new AbortController();
      const reads = [1, 2, 3].map(() => read('SELECT pg_sleep(3600)', MINUTES, caller.signal));
      await eventually(true);
      expect(projection.status().state).toBe(kind === 'embedded' ? 'paused' : 'running');
      caller.abort();
      for (const one of reads) await expect(one).rejects.toThrow('no longer waits');
      await expectProjectionToContinue();
    },
    MINUTES,
  );

  if (kind === 'embedded') {
    test(
      'is ended by a clean restart if it ignores the cancel request',
      async () => {
        const { pid } = projection;
        const caller = new AbortController();
        const cancelled = expect(read(UNINTERRUPTIBLE, MINUTES, caller.signal)).rejects.toMatchObject({
          reason: 'late',
        });
        await eventually(true);
        caller.abort();
        await cancelled;
        await until('a new process runs', () => projection.pid !== pid && projection.status().state === 'running');
        await expectProjectionToContinue();
      },
      MINUTES,
    );

    test(
      'is refused if it overflows the stack, and the rows are kept',
      async () => {
        const { pid } = projection;
        await expect(read(`SELECT repeat('[', 100000)::jsonb`)).rejects.toThrow('nested too deeply');
        await until('a new process runs', () => projection.pid !== pid && projection.status().state === 'running');
        await expectProjectionToContinue();
      },
      MINUTES,
    );

    test(
      'is cancelled when the node stops, so that the rows are kept',
      async () => {
        const stopped = expect(read(ENDLESS)).rejects.toMatchObject({ reason: 'unavailable' });
        await eventually(true);
        await projection.stop();
        await stopped;
        projection.start();
        await expectProjectionToContinue();
      },
      MINUTES,
    );
  } else {
    test(
      'a standby node waits for the rows that another node writes',
      async () => {
        const standby = start('two');
        try {
          await until('it stands by', () => standby.status().why.includes('another node'));
          history.grow(2);
          await expect(standby.waitForIndex(history.lastIndex, 60_000)).resolves.toBeUndefined();
        } finally {
          await standby.stop();
        }
      },
      MINUTES,
    );
  }
});
