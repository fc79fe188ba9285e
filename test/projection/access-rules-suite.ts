import { Client } from 'pg';
import { type Database } from '../../src/projection/database';
import { ServerHistory } from '../../src/projection/history/server-history';
import { ServerReadService } from '../../src/projection/read-service';
import { rebuild } from '../../src/projection/rebuild';
import { migrate } from '../../src/projection/schema/migrate';
import { NamedSchema } from '../../src/projection/schema/named-schema';
import { protectDerivedTables } from '../../src/projection/schema/row-copies';
import { schemaSteps } from '../../src/projection/schema/schema';
import { createUnionViews } from '../../src/projection/schema/union-schema';
import { createLedger, openAccount, transfer } from '../ledger/ledger-under-test';
import { until } from '../support/until';
import { makeTestDatabase, type TestDatabase } from './databases';
import { History } from './history';
import { CLUSTER, RunningProjector } from './running-projector';

const TAKEN_BACK = `ledger.taken_back_${CLUSTER}`;
const OLD_STEPS = schemaSteps('LOGGED').slice(0, 16);
const STEPS_OF_0_8 = schemaSteps('LOGGED').slice(0, 33);

let place: TestDatabase;
let database: Database;

function historyOf(...names: string[]): History {
  const history = new History();
  history.appendCommands(createLedger('USD'), openAccount('bank', { min: 'none' }));
  for (const name of names)
    history.appendCommands(openAccount(name), transfer({ id: name, from: 'bank', to: name, amount: '1' }));
  return history;
}

function rebuildFrom(source: History): Promise<unknown> {
  const identity = { clusterId: CLUSTER, projector: 'rebuilder' };
  return rebuild({ identity, target: place.target, source, onProgress: () => undefined });
}

async function project(source: History, clusterId?: string): Promise<void> {
  const projector = new RunningProjector(place, source, clusterId);
  await projector.reaches(source.lastIndex).finally(() => projector.stop());
}

function addPolicy(): Promise<void> {
  return database.script(`
    ALTER TABLE ledger.transfers ENABLE ROW LEVEL SECURITY; CREATE POLICY one ON ledger.transfers USING (id = 'ann')`);
}

/** Returns the number of rows that each role sees. */
async function visibleRows(relation: string): Promise<Record<string, number | 'denied'>> {
  const client = new Client({ connectionString: place.server!.url });
  const counts: Record<string, number | 'denied'> = {};
  await client.connect();
  try {
    for (const role of ['clerk', 'reader', 'backup']) {
      await client.query(`SET ROLE ${role}`);
      counts[role] = await client.query(`SELECT FROM ${relation}`).then(
        ({ rows }) => rows.length,
        (error: Error) => (error.message.startsWith('permission denied') ? 'denied' : Promise.reject(error)),
      );
    }
  } finally {
    await client.end();
  }
  return counts;
}

async function namesOf(catalog: string): Promise<string[]> {
  return (await database.query(`SELECT ${catalog} ORDER BY 1`)).rows.map(({ name }) => name!);
}

const viewsWhere = (condition: string): Promise<string[]> =>
  namesOf(`oid::regclass::text AS name FROM pg_class
    WHERE relkind = 'v' AND relnamespace::regnamespace::text ~ '^ledger' AND ${condition}`);

async function runViewsAsOwner(): Promise<void> {
  for (const view of await viewsWhere('true')) await database.script(`ALTER VIEW ${view} RESET (security_invoker)`);
}

describe('access rules', () => {
  beforeAll(async () => {
    place = await makeTestDatabase('postgres');
    database = await place.open();
    await database.script(`
    CREATE ROLE clerk; CREATE ROLE backup BYPASSRLS; CREATE ROLE reader IN ROLE pg_read_all_data;
    ALTER DEFAULT PRIVILEGES GRANT USAGE ON SCHEMAS TO clerk, backup;
    ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO clerk, backup`);
  });
  afterEach(() => database.script('DROP SCHEMA IF EXISTS ledger, ledger_0, ledger_1, ledger_rebuild CASCADE'));
  afterAll(async () => {
    await database.close();
    await place.remove();
  });

  test.each([
    ['a policy', addPolicy, { clerk: 'denied', reader: 0, backup: 2 }],
    [
      'a revoked privilege',
      () => database.script('REVOKE ALL ON ledger.transfers FROM clerk'),
      { clerk: 'denied', reader: 2, backup: 2 },
    ],
    ['no limit', () => Promise.resolve(), { clerk: 2, reader: 2, backup: 2 }],
  ])('a new part and the rows that a restore takes back follow %s on the transfers', async (_, limit, expected) => {
    await migrate(database);
    await limit();
    const [old, restored] = [historyOf('ann', 'bob', 'cy', 'dan'), historyOf('ann', 'bob')];
    await project(old);
    restored.appendRestore(old);
    await project(restored, 'a'.repeat(32));
    expect(await visibleRows('ledger.transfers_0')).toEqual(expected);
    expect(await visibleRows(TAKEN_BACK)).toEqual(expected);
  });

  test('a rebuild shows no hidden rows in its scratch schema, or in a view that it recreates', async () => {
    const history = historyOf('ann', 'bob');
    await rebuildFrom(history);
    await addPolicy();
    await database.script(`
    DROP VIEW ledger.account_statement;
    CREATE FUNCTION ledger.interrupt() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''interrupted''; END';
    CREATE TRIGGER interrupt BEFORE UPDATE ON ledger.checkpoint EXECUTE FUNCTION ledger.interrupt()`);
    await expect(rebuildFrom(history)).rejects.toThrow('interrupted');
    expect((await database.query('SELECT FROM ledger_rebuild.transfers')).affected).toBe(2);
    for (const name of ['transfers', 'transfers_0', 'transfer_history'])
      expect(await visibleRows(`ledger_rebuild.${name}`)).toEqual({ clerk: 'denied', reader: 0, backup: 'denied' });
    await database.script('DROP TRIGGER interrupt ON ledger.checkpoint');
    await rebuildFrom(history);
    expect(await visibleRows('ledger.transfers')).toEqual({ clerk: 1, reader: 1, backup: 2 });
    expect(await visibleRows('ledger.account_statement')).toEqual({ clerk: 2, reader: 2, backup: 4 });
  });

  test('no view, function or older copy shows the rows that a later policy hides', async () => {
    const [old, restored] = [historyOf('ann', 'bob', 'cy'), historyOf('ann', 'bob')];
    await project(old);
    restored.appendRestore(old);
    const projector = new RunningProjector(place, restored, 'a'.repeat(32));
    try {
      await projector.reaches(restored.lastIndex);
      await addPolicy();
      await database.script(`
        ALTER TABLE ledger.accounts ENABLE ROW LEVEL SECURITY; CREATE POLICY two ON ledger.accounts USING (name <> 'bob')`);
      restored.appendCommands(openAccount('dan'));
      for (const copy of ['ledger.transfers_0', TAKEN_BACK]) {
        await until(`${copy} is protected`, async () => (await visibleRows(copy))['clerk'] === 'denied');
        expect(await visibleRows(copy)).toMatchObject({ reader: 0 });
      }
      await until('the groups are protected', async () => (await visibleRows('ledger.name_groups'))['clerk'] === 0);
    } finally {
      await projector.stop();
    }
    const views = await viewsWhere(`relname <> 'grant_balances'`);
    expect(views.length).toBeGreaterThanOrEqual(7);
    const functions = ['balance_at', 'balance_before'].map(
      (name) => `(SELECT 'bob' FROM ledger.${name}('bob', 'infinity'))`,
    );
    for (const source of [...views, ...functions]) {
      const rows = await visibleRows(`${source} v WHERE v::text LIKE '%bob%'`);
      expect({ source, ...rows, backup: rows['backup'] !== 0 }).toEqual({ source, clerk: 0, reader: 0, backup: true });
    }
  });

  test.each([
    ['accounts', `name = 'ann'`],
    ['transfers', `id = 'ann'`],
  ])('the holds, sagas and sums follow a policy on the %s', async (source, condition) => {
    const partitions = ['ledger_0', 'ledger_1'].map((name) => new NamedSchema(database, name));
    for (const [i, partition] of partitions.entries()) {
      await migrate(partition);
      await partition.script(`
        INSERT INTO ledger.ledgers VALUES ('USD', 1, 2, false, 'reject', NULL, NULL, now(), 0);
        INSERT INTO ledger.accounts SELECT handle, name, 'USD', NULL, NULL, false, 0, '', now(), 0
          FROM unnest('{ann,bob,in-transit:USD}'::text[]) WITH ORDINALITY a (name, handle) WHERE ${i} = 0 OR handle = 3;
        INSERT INTO ledger.name_groups VALUES (1, 'USD', 'bob');
        INSERT INTO ledger.group_totals VALUES (0, now(), 1, false, 1, 1, 7, 7);
        CREATE TABLE ledger.transfers_0 PARTITION OF ledger.transfers FOR VALUES FROM (0) TO (9)`);
    }
    await createUnionViews(database, 2);
    await database.script(`
      INSERT INTO ledger_0.transfers (partition, log_offset, time, code, amount_moved, id)
        SELECT 0, handle, now(), 0, 0, name FROM ledger_0.accounts WHERE handle < 3;
      INSERT INTO ledger_0.holds SELECT 0, log_offset, log_offset, log_offset, 3, 7, NULL, 'pending' FROM ledger_0.transfers;
      ${['payer', 'payee']
        .map(
          (side, i) => `INSERT INTO ledger_${i}.crossings
          SELECT ${i}, '${side}', 0, log_offset, 1, id, id, 'shop', 'USD', 7, '', 'posted', 'ok', now() FROM ledger_0.transfers`,
        )
        .join(';')}`);
    for (const partition of partitions) {
      await protectDerivedTables(partition);
      expect(await visibleRows('ledger.sagas')).toMatchObject({
        backup: 2,
        ...(partition === partitions[0] && { clerk: 2 }),
      });
      await partition.script(`
        ALTER TABLE ledger.${source} ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON ledger.${source} USING (${condition})`);
      await protectDerivedTables(partition);
    }
    for (const relation of ['ledger.holds', 'ledger.sagas', 'ledger.kept_sagas', 'ledger_0.crossings'])
      expect([relation, await visibleRows(relation)]).toEqual([relation, { clerk: 1, reader: 1, backup: 2 }]);
    expect(await visibleRows(`ledger.sagas WHERE id = 'ann' AND phase = 'posted'`)).toMatchObject({ clerk: 1 });
    expect(await visibleRows(`ledger.crossings WHERE id = 'bob'`)).toEqual({ clerk: 0, reader: 0, backup: 2 });
    for (const table of ['group_totals', 'name_groups'])
      expect(await visibleRows(`ledger_0.${table}`)).toEqual({ clerk: 0, reader: 0, backup: 1 });
    await database.script('CREATE POLICY mine ON ledger_0.holds TO clerk USING (false)');
    expect(await visibleRows('ledger.holds')).toEqual({ clerk: 0, reader: 0, backup: 2 });
  });

  test.each([1, 2])('all views run as their caller after each kind of start, with %i partitions', async (count) => {
    const schemas = (count === 1 ? ['ledger'] : ['ledger_0', 'ledger_1']).map(
      (name) => new NamedSchema(database, name),
    );
    const start = async (): Promise<string[]> => {
      for (const schema of schemas) await migrate(schema);
      if (count > 1) await createUnionViews(database, count);
      return viewsWhere(`('security_invoker=true' = ANY (reloptions)) IS NOT TRUE`);
    };
    for (const schema of schemas) await migrate(schema, OLD_STEPS);
    await runViewsAsOwner();
    expect(await start()).toEqual([]);
    // An upgrade of the server from Postgres 14 leaves the views like this.
    await runViewsAsOwner();
    await database.script('CREATE VIEW ledger.mine AS TABLE ledger.accounts');
    expect(await start()).toEqual(['ledger.mine']);
    const definers = `DISTINCT proname::text AS name FROM pg_proc WHERE prosecdef AND pronamespace::regnamespace::text ~ '^ledger'`;
    // None of these returns anything of a row.
    expect(await namesOf(definers)).toEqual([
      'has_all_parts',
      ...(count > 1 ? ['require_history', 'retired_before'] : []),
    ]);
  });

  test('the views of the kept history get the readers of the others', async () => {
    await migrate(database, STEPS_OF_0_8);
    await database.script(`
      CREATE ROLE auditor; GRANT SELECT ON ledger.account_statement TO auditor`);
    await migrate(database);
    expect(await viewsWhere(`has_table_privilege('auditor', oid, 'SELECT')`)).toEqual([
      'ledger.account_statement',
      'ledger.kept_account_statement',
    ]);
  });

  test('functions keep their own security and settings when they are replaced', async () => {
    const partitions = ['ledger_0', 'ledger_1'].map((schema) => new NamedSchema(database, schema));
    const settingsOf = async (name: string) =>
      (
        await database.table(
          `SELECT prosecdef, proconfig FROM pg_proc WHERE oid = '${name}'::${name.includes('(') ? 'regprocedure' : 'regproc'}`,
        )
      ).rows.flat();
    const define = (name: string) =>
      database.script(
        `ALTER FUNCTION ${name} SECURITY DEFINER SET search_path = ledger, "o'ther" SET work_mem = '8MB'`,
      );
    for (const partition of partitions) await migrate(partition, OLD_STEPS);
    for (const name of ['ledger_0.balance_at(text, timestamptz)', 'ledger_0.offset_at']) await define(name);
    const defined = await settingsOf('ledger_0.balance_at(text, timestamptz)');
    expect(defined).toEqual(['t', expect.stringContaining('search_path=ledger, ')]);
    for (const partition of partitions) await migrate(partition);
    await createUnionViews(database, 2);
    expect(await settingsOf('ledger_0.balance_at(text, timestamptz)')).toEqual(defined);
    expect(await settingsOf('ledger.offset_at')).toEqual(['f', null]);

    for (const name of ['ledger.balance_at(text, timestamptz)', 'ledger.balance_before(text, timestamptz)'])
      await define(name);
    await database.script(`COMMENT ON SCHEMA ledger IS 'All partitions of the ledger, version 16'`);
    await createUnionViews(database, 2);
    for (const name of ['ledger.balance_at(text, timestamptz)', 'ledger.balance_before(text, timestamptz)'])
      expect(await settingsOf(name)).toEqual(defined);
  });

  test("forced row security fails the node's own reads, and filters a user's statement", async () => {
    await project(historyOf('ann', 'bob'));
    await addPolicy();
    await database.script(`
    CREATE ROLE node LOGIN PASSWORD 'node' IN ROLE pg_read_all_data;
    ALTER TABLE ledger.transfers OWNER TO node, FORCE ROW LEVEL SECURITY`);
    const url = Object.assign(new URL(place.server!.url), { username: 'node', password: 'node' }).href;
    const [history, reads] = [new ServerHistory(url), new ServerReadService(url)];
    const sql = 'SELECT id FROM ledger.transfers';
    const request = { sql, parameters: [], maxRows: 10, timeoutMs: 60_000 };
    const ownReads = [
      () => history.rows({ name: 'ids', sql }, []),
      () => history.scan(sql, []),
      async () => (await reads.read(request)).rows,
    ];
    try {
      expect((await reads.read({ ...request, isUserStatement: true })).rows).toEqual([['ann']]);
      for (const read of ownReads) await expect(read()).rejects.toThrow('row-level security');
      await database.script('ALTER TABLE ledger.transfers NO FORCE ROW LEVEL SECURITY');
      for (const read of ownReads) expect(await read()).toHaveLength(2);
    } finally {
      await Promise.all([history.close(), reads.close()]);
    }
  });
});
