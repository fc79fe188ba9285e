/** The rows of a partition whose log has overlapping cross-partition transfers that open accounts. */
import { BatchKind } from '../../src/log/batch';
import { COMPARISON_SETUP_SQL } from '../../src/projection/compare/text';
import { type Database } from '../../src/projection/database';
import { overlappingRequests, type Entry } from '../old-data/old-data';
import { dumpRows } from '../support/projected-rows';
import { testSeed } from '../support/test-seed';
import { compared } from './compared';
import { makeTestDatabase, type TestDatabase } from './databases';
import { History } from './history';
import { CLUSTER, RunningProjector } from './running-projector';

const SEED = testSeed('LEDGER_TEST_SEED');
const REPEAT = `LEDGER_TEST_SEED=${SEED} npm test -- test/projection/restores-and-rebuilds.test.ts`;
const TIMEOUT_MS = 300_000;

describe(`rows of overlapping cross-partition transfers (${REPEAT})`, () => {
  let place: TestDatabase;
  let entries: Entry[];
  /** Log lengths with transfers in flight: one that started under rules version 3, a send, and random ones. */
  let cuts: number[];

  function historyOf(length: number): History {
    const history = new History();
    for (const entry of entries.slice(0, length)) history.append(...entry);
    return history;
  }

  async function project(history: History, clusterId = CLUSTER): Promise<void> {
    const projector = new RunningProjector(place, history, clusterId);
    await projector.reaches(history.lastIndex).finally(() => projector.stop());
  }

  async function withDatabase<T>(work: (database: Database) => Promise<T>): Promise<T> {
    const database = await place.open();
    return work(database).finally(() => database.close());
  }

  const differencesFrom = (history: History, begin: number): Promise<readonly string[]> =>
    withDatabase((database) =>
      database.transaction(async (queries) => {
        await queries.script(COMPARISON_SETUP_SQL);
        return compared(queries, history, begin, 2);
      }),
    );

  /** A rollback numbers the name groups anew, so the tables with those numbers are only compared with the log. */
  async function rows(): Promise<object> {
    const tables = await withDatabase((database) => dumpRows(database, 'ledger'));
    return { ...tables, balances: [], name_groups: [], group_totals: [] };
  }

  beforeAll(async () => {
    place = await makeTestDatabase('postgres');
    entries = overlappingRequests(SEED)[0]!;
    const history = new History();
    const provisional = entries.flatMap((entry, i) => {
      history.append(...entry);
      return history.state.reader.accountsFrom(1, 1_000).some(({ isProvisional }) => isProvisional) ? [i + 1] : [];
    });
    expect(provisional.length).toBeGreaterThan(3);
    const switched = entries.findLastIndex(([kind]) => kind === BatchKind.Version) + 1;
    const sent = entries.findIndex(([, [chunk]]) => chunk!.includes('0.05')) + 1;
    expect(historyOf(sent).state.reader.crossTransferStarts()).toHaveLength(1);
    cuts = [switched, sent, ...[1, 2, 3].map((n) => provisional[Math.floor((provisional.length * n) / 4)]!)];
  }, TIMEOUT_MS);
  beforeEach(() => place.clear(), TIMEOUT_MS);
  afterAll(() => place.remove(), TIMEOUT_MS);

  test(
    'agree with the log whenever the projector restarts, and wherever the comparison begins',
    async () => {
      for (const length of [...cuts, entries.length]) {
        const history = historyOf(length);
        await project(history);
        for (const begin of [0, ...cuts.filter((cut) => cut <= length)]) {
          const differences = await differencesFrom(history, begin);
          expect({ length, begin, differences }).toEqual({ length, begin, differences: [] });
        }
      }
    },
    TIMEOUT_MS,
  );

  test.each([0, 1, 3])(
    'are rolled back to a restore point at which transfers are in flight (cut %i)',
    async (cut) => {
      const [old, restored, clusterId] = [historyOf(entries.length), historyOf(cuts[cut]!), 'a'.repeat(32)];
      await project(old);
      restored.appendRestore(old);
      await project(restored, clusterId);
      expect(await differencesFrom(restored, 0)).toEqual([]);
      const adopted = await rows();
      await place.empty();
      await project(restored, clusterId);
      expect(adopted).toEqual(await rows());
    },
    TIMEOUT_MS,
  );
});
