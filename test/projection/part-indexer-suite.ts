import { type Database, DatabaseLostError } from '../../src/projection/database';
import { ProjectionSession } from '../../src/projection/session';
import { createMissingIndexes, partsWithoutIndexes } from '../../src/projection/rows/transfer-parts';
import { makeTestDatabase, type TestDatabase } from './databases';
import { expectRowsToEqualState } from './expected-rows';
import { PartFeed } from './part-feed';
import { RandomHistory } from './random-history';
import { CLUSTER } from './running-projector';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';
import { until } from '../support/until';

const MINUTES = 600_000;
const SEED = testSeed('LEDGER_TEST_SEED');
const REPEAT = `LEDGER_TEST_SEED=${SEED} npm test -- test/projection/rows.test.ts`;
const IDENTITY = { clusterId: CLUSTER, group: 0, projector: 'parts' };
const PART = 128;

describe('indexes that are built while the next part is filled', () => {
  let place: TestDatabase;
  let history: RandomHistory;

  beforeAll(async () => {
    place = await makeTestDatabase('postgres');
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

  async function project(openExtraConnection: (() => Promise<Database>) | undefined): Promise<void> {
    const { signal } = new AbortController();
    const options = { partOffsets: PART, openExtraConnection };
    const session = await ProjectionSession.open(await place.open(), IDENTITY, signal, () => undefined, options);
    if (!session) throw new Error('The session was not opened.');
    try {
      const feed = new PartFeed(session, history, true);
      const first = await feed.next();
      if (first) await session.write(first, feed);
    } finally {
      await session.close();
    }
  }

  /** Returns a connection factory that allows this many extra connections and then fails. */
  function refusedAfter(connections: number): () => Promise<Database> {
    let left = connections;
    return () =>
      left-- > 0
        ? place.open()
        : Promise.reject(new DatabaseLostError('Postgres cannot be reached: too many connections'));
  }

  async function look(): Promise<{ without: string[]; reached: number }> {
    const database = await place.open();
    try {
      return {
        without: await partsWithoutIndexes(database),
        reached: await expectRowsToEqualState(database, history),
      };
    } finally {
      await database.close();
    }
  }

  test.each([
    ['beside its own', true],
    ['before its own', false],
  ])(
    `a failed build is reported, loses no rows, and is redone by the next projector %s (${REPEAT})`,
    async (_, isBeside) => {
      await expect(project(refusedAfter(1))).rejects.toThrow(
        /^The indexes of ledger.transfers_\d+ could not be made: Postgres cannot be reached: too many connections$/,
      );
      const { without, reached } = await look();
      expect(without).not.toEqual([]);
      expect(reached).toBeGreaterThan(0);
      await project(isBeside ? () => place.open() : undefined);
      expect(await look()).toEqual({ without: [], reached: history.lastIndex });
    },
    MINUTES,
  );

  test(
    `without a second connection, they are built on the first one (${REPEAT})`,
    async () => {
      await project(refusedAfter(0));
      expect(await look()).toEqual({ without: [], reached: history.lastIndex });
    },
    MINUTES,
  );

  test(
    `two concurrent builds for the same part do not conflict (${REPEAT})`,
    async () => {
      await expect(project(refusedAfter(1))).rejects.toThrow('too many connections');
      const { without } = await look();
      const sessions = [await place.open(), await place.open(), await place.open()];
      try {
        for (const part of without) {
          await Promise.all(sessions.map((database) => createMissingIndexes(database, part)));
        }
      } finally {
        for (const database of sessions) await database.close();
      }
      expect((await look()).without).toEqual([]);
    },
    MINUTES,
  );

  test(
    `a long reader of a part blocks nothing, because the key is declared later (${REPEAT})`,
    async () => {
      await expect(project(refusedAfter(1))).rejects.toThrow('too many connections');
      const [part] = (await look()).without;
      const reader = await place.open();
      const database = await place.open();
      try {
        await reader.script(`BEGIN; SELECT count(*) FROM ledger.${part}`);
        await createMissingIndexes(database, String(part));
        const { rows } = await database.query(
          `SELECT count(*)::text AS n FROM pg_index WHERE indrelid = 'ledger.${part}'::regclass AND indisunique AND NOT indisprimary`,
        );
        expect(rows).toEqual([{ n: '1' }]);
        expect((await look()).without).toContain(part);
        await reader.script('ROLLBACK');
        await createMissingIndexes(database, String(part));
        expect((await look()).without).not.toContain(part);
      } finally {
        await reader.close();
        await database.close();
      }
    },
    MINUTES,
  );

  test(
    `a session that is closed meanwhile waits for nothing (${REPEAT})`,
    async () => {
      let opened = 0;
      const database = await place.open();
      await expect(project(refusedAfter(1))).rejects.toThrow('too many connections');
      const { without } = await look();
      // Simulate a writer that never finishes, so that building the part's indexes has to wait.
      await database.script(`BEGIN; LOCK TABLE ledger.${without[0]} IN ROW EXCLUSIVE MODE`);
      const open = async () => {
        opened++;
        return place.open();
      };
      const session = await ProjectionSession.open(
        await place.open(),
        IDENTITY,
        new AbortController().signal,
        () => undefined,
        { partOffsets: PART, openExtraConnection: open },
      );
      await until('its other session was opened', () => opened === 2);
      await session?.close();
      await database.script('ROLLBACK');
      await database.close();
      await project(() => place.open());
      expect((await look()).without).toEqual([]);
    },
    MINUTES,
  );
});
