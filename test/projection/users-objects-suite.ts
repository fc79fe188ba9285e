import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Database } from '../../src/projection/database';
import { rebuild } from '../../src/projection/rebuild';
import { attachedParts } from '../../src/projection/rows/part-list';
import { migrate } from '../../src/projection/schema/migrate';
import { schemaSteps } from '../../src/projection/schema/schema';
import { createLedger, openAccount, transfer } from '../ledger/ledger-under-test';
import { makeTestDatabase, type TestDatabase } from './databases';
import { expectRowsToEqualState } from './expected-rows';
import { History } from './history';
import { CLUSTER, RunningProjector } from './running-projector';

let place: TestDatabase;
let database: Database;

/** A log that opens and pays these accounts. */
function historyOf(...names: string[]): History {
  const history = new History();
  history.appendCommands(createLedger('USD'), openAccount('bank', { min: 'none' }));
  for (const name of names)
    history.appendCommands(openAccount(name), transfer({ id: name, from: 'bank', to: name, amount: '1' }));
  return history;
}

function rebuildFrom(source: History, partOffsets?: number): Promise<unknown> {
  const identity = { clusterId: CLUSTER, projector: 'rebuilder' };
  return rebuild({ identity, target: place.target, source, partOffsets, onProgress: () => undefined });
}

const valuesOf = async (sql: string): Promise<unknown[]> => (await database.table(sql)).rows.flat();

function referTo(name: string, action = ''): Promise<void> {
  return database.script(`
    CREATE SCHEMA finance;
    CREATE TABLE finance.owners (account text REFERENCES ledger.accounts (name) ${action});
    INSERT INTO finance.owners VALUES ('${name}')`);
}

const RELEASED_STEPS = schemaSteps('LOGGED').slice(
  0,
  Object.keys(JSON.parse(readFileSync(join(__dirname, 'released-migrations.json'), 'utf8'))).length,
);

describe("users' objects", () => {
  beforeAll(async () => {
    place = await makeTestDatabase('postgres');
    database = await place.open();
  });
  afterEach(async () => {
    await database.script(
      'DROP PUBLICATION IF EXISTS everything; DROP SCHEMA IF EXISTS finance, ledger_rebuild CASCADE',
    );
    await place.empty();
  });
  afterAll(async () => {
    await database.close();
    await place.remove();
  });

  test('a rebuild from another history keeps a foreign key whose account has moved to another row', async () => {
    await rebuildFrom(historyOf('ann', 'bob', 'cy'));
    await referTo('ann');
    const other = historyOf('bob', 'ann');
    await rebuildFrom(other);
    expect(await expectRowsToEqualState(database, other)).toBe(other.lastIndex);
    expect(await valuesOf('SELECT account FROM finance.owners')).toEqual(['ann']);
  });

  test.each(['', 'ON DELETE CASCADE', 'ON DELETE SET NULL DEFERRABLE INITIALLY DEFERRED'])(
    'a rebuild changes nothing if it would remove an account that a foreign key refers to (%s)',
    async (action) => {
      const history = historyOf('ann', 'bob');
      await rebuildFrom(history);
      await referTo('bob', action);
      await expect(rebuildFrom(historyOf('ann'))).rejects.toThrow(/Your own rows refer.*finance\.owners/);
      expect(await expectRowsToEqualState(database, history)).toBe(history.lastIndex);
      expect(await valuesOf('SELECT account FROM finance.owners')).toEqual(['bob']);
    },
  );

  test("a restore waits until the user's rows no longer refer to an account that it removes", async () => {
    const [old, restored] = [historyOf('ann', 'bob'), historyOf('ann')];
    const whole = old.fetch.bind(old);
    old.fetch = (from) => whole(from, 1);
    await rebuildFrom(old, 2);
    await referTo('bob', 'ON DELETE CASCADE');
    await database.script('CREATE VIEW finance.last_part AS SELECT id FROM ledger.transfers_4');
    restored.appendRestore(old);
    const projector = new RunningProjector(place, restored, 'a'.repeat(32));
    await projector.waitForReport('would delete or change rows of finance.owners');
    await database.script('DELETE FROM finance.owners');
    await projector.reaches(restored.lastIndex).finally(() => projector.stop());
    expect(await valuesOf('SELECT id FROM finance.last_part')).toEqual([]);
  });

  test('a rebuild names the objects of others in its scratch schema, and keeps them', async () => {
    await rebuildFrom(historyOf('ann'));
    const broken = historyOf('ann');
    broken.fetch = () => Promise.reject(new Error('the log cannot be read'));
    await expect(rebuildFrom(broken)).rejects.toThrow('the log cannot be read');
    await database.script('CREATE TABLE ledger_rebuild.notes ()');
    await expect(rebuildFrom(historyOf('ann'))).rejects.toThrow('table ledger_rebuild.notes');
    await database.script('DROP TABLE ledger_rebuild.notes');
    await rebuildFrom(historyOf('ann'));
  });

  test('a rebuild recreates what was dropped, and adds the parts that are missing', async () => {
    await rebuildFrom(historyOf('ann'), 4);
    const objectsSql = `SELECT relname FROM pg_class WHERE relnamespace = 'ledger'::regnamespace AND relname !~ '^transfers_\\d'
                      UNION ALL SELECT proname FROM pg_proc WHERE pronamespace = 'ledger'::regnamespace ORDER BY 1`;
    const objects = await valuesOf(objectsSql);
    await database.script(
      'DROP TABLE ledger.holds CASCADE; DROP INDEX ledger.accounts_opened; DROP FUNCTION ledger.balance_at(text, timestamptz)',
    );
    const longer = historyOf('ann', 'bob', 'cy', 'dan');
    await rebuildFrom(longer);
    expect(await valuesOf(objectsSql)).toEqual(objects);
    expect(await attachedParts(database)).toHaveLength(2);
    expect(await expectRowsToEqualState(database, longer)).toBe(longer.lastIndex);
  });

  test('a trigger sees the rows that a rebuild adds, and every table has a replica identity', async () => {
    await database.script('CREATE PUBLICATION everything FOR ALL TABLES');
    await migrate(database);
    await database.script(`
    CREATE SCHEMA finance; CREATE TABLE finance.seen (id text);
    CREATE FUNCTION finance.see() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO finance.seen VALUES (NEW.id); RETURN NULL; END';
    CREATE TRIGGER see AFTER INSERT ON ledger.transfers FOR EACH ROW EXECUTE FUNCTION finance.see()`);
    await rebuildFrom(historyOf('ann', 'bob'));
    expect(await valuesOf('SELECT id FROM finance.seen ORDER BY id')).toEqual(['ann', 'bob']);
    for (const table of await valuesOf(`SELECT tablename FROM pg_tables WHERE schemaname = 'ledger'`))
      await database.script(`DELETE FROM ledger.${String(table)} WHERE false`);
  });

  test('a rebuild from a shorter log points to the other nodes', async () => {
    await rebuildFrom(historyOf('ann', 'bob'));
    await referTo('bob');
    await expect(rebuildFrom(historyOf('ann'))).rejects.toThrow(/^The projection had newer records.*another node/);
    await database.script('DELETE FROM finance.owners');
    expect(await rebuildFrom(historyOf('ann'))).toHaveProperty('warning', expect.stringContaining('were removed'));
  });

  test('a migration keeps the options of the views that it replaces', async () => {
    await migrate(database, schemaSteps('LOGGED').slice(0, 16));
    await database.script('ALTER VIEW ledger.account_balances SET (security_barrier)');
    await migrate(database);
    const optionsSql = `SELECT reloptions FROM pg_class WHERE oid = 'ledger.account_balances'::regclass`;
    expect(await valuesOf(optionsSql)).toEqual(['{security_invoker=true,security_barrier=true}']);
  });

  test('an upgrade adds no column, which would stop a subscriber or change the result of SELECT *', async () => {
    const columnsSql = `SELECT table_name || ': ' || string_agg(column_name, ' ' ORDER BY ordinal_position)
                        FROM information_schema.columns WHERE table_schema = 'ledger' GROUP BY table_name`;
    await migrate(database, RELEASED_STEPS);
    const released = await valuesOf(columnsSql);
    await migrate(database);
    expect(released.join()).toContain('account_balances: account ledger');
    expect(await valuesOf(columnsSql)).toEqual(expect.arrayContaining(released));
  });

  test.each([
    ['DISABLE', 't'],
    ['ENABLE', 'f'],
  ])('only a role that reads every account gets the terms of grants (%s ROW LEVEL SECURITY)', async (mode, mayRead) => {
    const steps = schemaSteps('LOGGED');
    await migrate(
      database,
      steps.slice(
        0,
        steps.findIndex(({ name }) => name === 'the terms of grants'),
      ),
    );
    await database.script(
      `GRANT SELECT ON ledger.accounts TO PUBLIC; ALTER TABLE ledger.accounts ${mode} ROW LEVEL SECURITY`,
    );
    await migrate(database);
    expect(await valuesOf(`SELECT has_table_privilege('public', 'ledger.grant_terms', 'SELECT')`)).toEqual([mayRead]);
  });

  test('terms that the restore by an older release has left belong to no account', async () => {
    await rebuildFrom(historyOf('a'));
    await database.script(`INSERT INTO ledger.grant_terms VALUES (2, 'epoch', 'bank', NULL, 50)`);
    expect(await valuesOf('SELECT account FROM ledger.grant_balances')).toEqual([]);
  });
});
