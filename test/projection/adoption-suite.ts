import { type Database } from '../../src/projection/database';
import { appliedVersion, migrate, REQUIRED_SCHEMA_VERSION } from '../../src/projection/schema/migrate';
import { schemaSteps } from '../../src/projection/schema/schema';
import { STANDBY_REASON } from '../../src/projection/source';
import { createLedger, openAccount, pending, transfer } from '../ledger/ledger-under-test';
import { openGrant } from '../ledger/money-flows/send-texts';
import { dumpRows } from '../support/projected-rows';
import { compareRows } from './compare-rows';
import { makeTestDatabase, type TestDatabase } from './databases';
import { History } from './history';
import { ledger, RandomHistory } from './random-history';
import { CLUSTER, RunningProjector } from './running-projector';
import { until } from '../support/until';

const RESTORED = 'a'.repeat(32);
const RESTORED_AGAIN = 'b'.repeat(32);
const TIMEOUT_MS = 300_000;

let place: TestDatabase;

/** The same seed gives the same log, so a shorter history is a prefix of a longer one. */
function historyOf(seed: number, batches: number): RandomHistory {
  const history = new RandomHistory(seed);
  history.grow(batches);
  return history;
}

/** The opening of `c7:plan` is the last record, so it is exactly at the point of a restore. */
function historyOfGrants(): History {
  const history = new History();
  history.switchRules();
  history.appendCommands(
    createLedger('USD'),
    openAccount('bank', { min: 'none' }),
    openAccount('c7'),
    openGrant('c7:may', { expiresAt: 1_900_000_000_000_000, priority: 7 }, { max: '1000000' }),
    transfer({ id: 'fund', from: 'bank', to: 'c7:may', amount: '10' }),
    pending({ id: 'hold', from: 'c7:may', to: 'bank', amount: '3' }),
    openGrant('c7:plan'),
  );
  return history;
}

async function project(history: History, clusterId: string): Promise<void> {
  const projector = new RunningProjector(place, history, clusterId);
  await projector.reaches(history.lastIndex).finally(() => projector.stop());
}

async function withDatabase<T>(work: (database: Database) => Promise<T>): Promise<T> {
  const database = await place.open();
  return work(database).finally(() => database.close());
}

/** Expects that the database has exactly the rows that a projection into an empty database gives. */
async function expectRowsOf(history: RandomHistory, clusterId: string): Promise<void> {
  const adopted = await withDatabase((database) => dumpRows(database, 'ledger'));
  await place.empty();
  await project(history, clusterId);
  expect(adopted).toEqual(await withDatabase((database) => dumpRows(database, 'ledger')));
}

describe('adoption of rows', () => {
  beforeAll(async () => void (place = await makeTestDatabase('postgres')), TIMEOUT_MS);
  beforeEach(() => place.empty(), TIMEOUT_MS);
  afterAll(() => place.remove(), TIMEOUT_MS);

  describe('a restored cluster', () => {
    test(
      'adopts rows that its log continues',
      async () => {
        await project(historyOf(1, 10), CLUSTER);
        const restored = historyOf(1, 15);
        restored.appendRestore(restored);
        await project(restored, RESTORED);
        await expectRowsOf(restored, RESTORED);
      },
      TIMEOUT_MS,
    );

    test.each([2, 3, 4])(
      'rolls back the rows after the restore point, and keeps a copy (seed %i)',
      async (seed) => {
        const [old, restored] = [historyOf(seed, 90), historyOf(seed, 10 * seed)];
        await project(old, CLUSTER);
        const count = async (from: string): Promise<number> =>
          Number(
            (await withDatabase((database) => database.query(`SELECT count(*) AS n FROM ${from}`))).rows[0]?.['n'],
          );
        const later = await count(`ledger.transfer_history WHERE log_offset >= ${restored.state.nextOffset}`);
        restored.appendRestore(old);
        restored.grow(seed - 2);
        await project(restored, RESTORED);
        expect(later).toBeGreaterThan(0);
        expect(await count(`ledger.taken_back_${CLUSTER}`)).toBe(later);
        await expectRowsOf(restored, RESTORED);
      },
      TIMEOUT_MS,
    );

    test(
      'adopts the rows of an earlier attempt that went back too far',
      async () => {
        const [old, first, second] = [historyOf(5, 40), historyOf(5, 10), historyOf(5, 25)];
        first.appendRestore(old);
        first.grow(5);
        await project(first, RESTORED);
        second.appendRestore(first);
        await project(second, RESTORED_AGAIN);
        await expectRowsOf(second, RESTORED_AGAIN);
      },
      TIMEOUT_MS,
    );

    test(
      'adopts a partition that has no records yet',
      async () => {
        const [old, restored] = [new History(), new History()];
        for (const history of [old, old, old, restored]) history.appendRestore(history);
        await project(old, CLUSTER);
        restored.appendRestore(old);
        restored.appendCommands(ledger('USD', 2, {}));
        await project(restored, RESTORED);
        const { rows } = await withDatabase((database) => database.query('SELECT code FROM ledger.ledgers'));
        expect(rows).toEqual([{ code: 'USD' }]);
      },
      TIMEOUT_MS,
    );

    test(
      'takes back the terms of later grants, and keeps those of earlier ones with their balances',
      async () => {
        const [old, restored] = [historyOfGrants(), historyOfGrants()];
        old.appendCommands(openGrant('c7:lost', { priority: 1 }));
        await project(old, CLUSTER);
        restored.appendRestore(old);
        restored.appendCommands(openAccount('c7:plain'));
        await project(restored, RESTORED);
        const rowsOf = async (sql: string) => (await withDatabase((database) => database.table(sql))).rows;
        expect(await rowsOf('SELECT account FROM ledger.grant_terms ORDER BY 1')).toEqual([['3'], ['4']]);
        expect(
          await rowsOf(`
          SELECT account, ledger, grant_of, extract(epoch FROM grant_expires_at)::bigint, grant_priority, posted,
                 available, closed, handle, labels FROM ledger.grant_balances ORDER BY handle`),
        ).toEqual([
          ['c7:may', 'USD', 'c7', '1900000000', '7', '10.00', '7.00', 'f', '3', null],
          ['c7:plan', 'USD', 'c7', null, '50', '0.00', '0.00', 'f', '4', null],
        ]);
        await withDatabase(async (database) => {
          // The restore by an older release leaves such a row for a handle that it uses again.
          await database.script(`INSERT INTO ledger.grant_terms VALUES (5, 'epoch', 'c7', NULL, 1)`);
          expect(await compareRows(database, restored.state.reader)).toMatchObject({ differences: [] });
          expect((await database.table('SELECT 1 FROM ledger.grant_balances')).rows).toHaveLength(2);
          await database.script('UPDATE ledger.grant_terms SET grant_expires_at = NULL WHERE account = 3');
          await database.script('UPDATE ledger.grant_terms SET grant_priority = 0 WHERE account = 4');
          expect((await compareRows(database, restored.state.reader)).differences).toEqual([
            expect.stringContaining('grant_expires_at'),
            expect.stringContaining('grant_priority'),
          ]);
        });
      },
      TIMEOUT_MS,
    );

    async function expectRefusal(old: History, restored: History, reason: string): Promise<void> {
      await project(old, CLUSTER);
      const before = await withDatabase((database) => dumpRows(database, 'ledger'));
      const projector = new RunningProjector(place, restored, RESTORED);
      await projector.waitForReport(reason).finally(() => projector.stop());
      expect(await withDatabase((database) => dumpRows(database, 'ledger'))).toEqual(before);
    }

    test(
      'leaves alone rows that the old cluster wrote after the restore',
      async () => {
        const restored = historyOf(6, 10);
        restored.appendRestore(restored);
        await expectRefusal(historyOf(6, 20), restored, 'was not restored from that one after');
      },
      TIMEOUT_MS,
    );

    test(
      'leaves alone the rows of an unrelated cluster',
      async () => {
        const unrelated = new History();
        unrelated.appendCommands(ledger('USD', 2, {}));
        const restored = historyOf(7, 0);
        for (let i = 0; i < 20; i++)
          unrelated.appendCommands(ledger('USD', 2, {}), ledger('USD', 2, {}), ledger('USD', 2, {}));
        restored.appendRestore(unrelated);
        await expectRefusal(unrelated, restored, 'None of the rows was made from the log of this cluster');
      },
      TIMEOUT_MS,
    );
  });

  test(
    'a node on standby reports the checkpoint of the writer, unless that is of another cluster',
    async () => {
      const history = historyOf(8, 5);
      const writer = new RunningProjector(place, history);
      await writer.reaches(history.lastIndex);
      const standby = new RunningProjector(place, history, CLUSTER, 'two');
      const stranger = new RunningProjector(place, history, RESTORED, 'three');
      try {
        history.grow(3);
        const isCurrent = (): boolean => standby.status?.checkpointIndex === history.lastIndex;
        await until('the standby is current', isCurrent, () => JSON.stringify(standby.status));
        expect(standby.status).toMatchObject({ why: STANDBY_REASON, checkpointOffset: history.state.nextOffset - 1 });
        await stranger.waitForReport(`a node of cluster ${CLUSTER} projects into this database`);
        expect(stranger.status?.checkpointIndex).toBe(0);
      } finally {
        await Promise.all([standby.stop(), stranger.stop()]);
        await writer.stop();
      }
    },
    TIMEOUT_MS,
  );

  test(
    'a program goes on with a schema that a newer program has extended',
    async () => {
      const history = historyOf(9, 5);
      await project(history, CLUSTER);
      const newer = [
        ...schemaSteps('LOGGED'),
        { name: 'newer', sql: 'ALTER TABLE ledger.accounts ADD COLUMN newer text' },
      ];
      await withDatabase((database) => migrate(database, newer));
      history.grow(5);
      await project(history, CLUSTER);
      await withDatabase(async (database) => {
        // Upgrading again must not repeat the migration.
        await migrate(database, newer);
        expect(await appliedVersion(database, 'ledger')).toBe(newer.length);
        // Version 0.1 refuses the schema if this table goes beyond the 11 migrations that it knows.
        const { rows } = await database.query('SELECT max(version) AS version FROM ledger.migrations');
        expect([Number(rows[0]?.['version']), REQUIRED_SCHEMA_VERSION]).toEqual([11, 11]);
      });
    },
    TIMEOUT_MS,
  );
});
