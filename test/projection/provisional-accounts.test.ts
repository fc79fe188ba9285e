/** The rows of a partition whose log has overlapping cross-partition transfers that open accounts. */
import { partitionOfKey } from '../../src/client';
import { type Command } from '../../src/ledger/commands/commands';
import { BatchKind } from '../../src/log/batch';
import { encodeRulesVersion } from '../../src/ledger/rules-versions';
import { COMPARISON_SETUP_SQL } from '../../src/projection/compare/text';
import { type Database } from '../../src/projection/database';
import { adjust, createLedger, linked, pending, post, reversal, transfer, update } from '../ledger/ledger-under-test';
import { InMemoryPartitions } from '../partitions/in-memory-partitions';
import { dumpRows } from '../support/projected-rows';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { compared } from './compared';
import { makeTestDatabase, type TestDatabase } from './databases';
import { History } from './history';
import { CLUSTER, RunningProjector } from './running-projector';

const SEED = testSeed('LEDGER_TEST_SEED');
const REPEAT = `LEDGER_TEST_SEED=${SEED} npm test -- test/projection/provisional-accounts.test.ts`;
const TIMEOUT_MS = 300_000;
const ROUNDS = 12;

type Entry = Parameters<History['append']>;

/** Returns the commands of one request between the given accounts. */
function drawRequest(random: SeededRandom, id: string, names: readonly string[], earlier: string[]): Command[] {
  const pick = (from: readonly string[]): string => from[random.below(from.length)]!;
  const payment = (suffix: string) => {
    const amount = BigInt(1 + random.below(600));
    return { id: id + suffix, from: pick(names), to: pick(names), amount, ledger: 'USD' };
  };
  const to = pick(earlier);
  earlier.push(id);
  const requests = [
    () => [transfer(payment(''))],
    () => [pending(payment(''))],
    () => linked(`all ${id}`, transfer(payment('')), pending(payment('b')), transfer(payment('c'))),
    () => [pick(['post', 'adjust']) === 'post' ? post({ id, to }) : adjust({ id, to, amount: 300n })],
    () => [random.chance(0.5) ? reversal({ id, to, amount: 1n }) : update(pick(names), { closed: true })],
  ];
  return requests[random.below(requests.length)]!();
}

/**
 * Runs concurrent requests on two partitions, and returns the log of partition 0. The cluster begins under rules
 * version 3, and switches while a transfer is in flight.
 */
async function recordLog(): Promise<Entry[]> {
  const [random, partitions] = [new SeededRandom(SEED), new InMemoryPartitions(2, 3)];
  const entries: Entry[] = [[BatchKind.Version, [encodeRulesVersion(3)]]];
  const group = partitions.groups[0]!;
  const commit = group['commit'].bind(group);
  group['commit'] = (request) => {
    const isSystem = request.kind === 'system';
    entries.push([isSystem ? BatchKind.System : BatchKind.Records, [request.chunk], isSystem ? 0 : request.count]);
    return commit(request);
  };
  await partitions.submit(createLedger('USD', { autoOpen: true, min: -500n, max: 400n }));
  expect(['a', 'b'].map((name) => partitionOfKey(name, 2))).toEqual([0, 1]);
  const held = partitions.holdBack(1, 'reserve_crossing');
  const old = partitions.results(transfer({ id: 'old', from: 'a', to: 'b', amount: 7n, ledger: 'USD' }));
  await held.arrived;
  for (const each of partitions.groups) each.switchRules(4);
  entries.push([BatchKind.Version, [encodeRulesVersion(4)]]);
  held.release();
  expect(await old).toEqual(['ok']);
  const earlier = ['old'];
  for (let round = 0; round < ROUNDS; round++) {
    const names = ['a', 'b', ...[...'wxyz'].map((letter) => `${round}${letter}`)];
    const requests = Array.from({ length: 6 }, (_, i) => drawRequest(random, `${round}.${i}`, names, earlier));
    await Promise.all(requests.map((commands) => partitions.submit(...commands)));
  }
  partitions.stop();
  expect(partitions.errors).toEqual([]);
  return entries;
}

describe(`rows of overlapping cross-partition transfers (${REPEAT})`, () => {
  let place: TestDatabase;
  let entries: Entry[];
  /** Log lengths at which transfers are in flight. At the first, one that started under rules version 3 is. */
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
    [place, entries] = await Promise.all([makeTestDatabase('postgres'), recordLog()]);
    const history = new History();
    const provisional = entries.flatMap((entry, i) => {
      history.append(...entry);
      return history.state.reader.accountsFrom(1, 1_000).some(({ isProvisional }) => isProvisional) ? [i + 1] : [];
    });
    expect(provisional.length).toBeGreaterThan(3);
    const switched = entries.findLastIndex(([kind]) => kind === BatchKind.Version) + 1;
    cuts = [switched, ...[1, 2, 3].map((n) => provisional[Math.floor((provisional.length * n) / 4)]!)];
  }, TIMEOUT_MS);
  beforeEach(() => place.empty(), TIMEOUT_MS);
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

  test.each([0, 2])(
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
