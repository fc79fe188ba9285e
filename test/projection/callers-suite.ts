import { type Database } from '../../src/projection/database';
import { createLedger, openAccount, transfer } from '../ledger/ledger-under-test';
import { makeWarmTestDatabase, type TestDatabase, KINDS } from './databases';
import { History } from './history';
import { RunningProjector } from './running-projector';

const MINUTES = 600_000;
const pay = (id: string) => transfer({ id, from: 'bank', to: 'a', amount: '1' });

describe.each(KINDS)('the callers of records, in %s', (kind) => {
  let place: TestDatabase;
  let database: Database;
  const history = new History();

  beforeAll(async () => {
    history.appendCommands(createLedger('USD'), openAccount('bank', { min: 'none' }), openAccount('a'), pay('older'));
    history.switchRules();
    history.appendSigned(
      ['shop', [pay('s1'), pay('s2')]],
      ['shop', [pay('s3')]],
      ['', [pay('n1')]],
      ['till', [pay('t1')]],
    );
    history.appendSigned(['', [pay('n2')]], ['shop', [pay('s4')]]);
    place = await makeWarmTestDatabase(kind);
    const projector = new RunningProjector(place, history);
    await projector.reaches(history.lastIndex);
    await projector.stop();
    database = await place.open();
  }, MINUTES);

  afterAll(async () => {
    await database.close();
    await place.remove();
  }, MINUTES);

  const rowsOf = async (sql: string): Promise<object[]> => (await database.query(sql)).rows.map((row) => ({ ...row }));

  test("have one row for each consecutive range of a caller's records in a batch", async () => {
    expect(
      await rowsOf(
        'SELECT subject, first_offset::text AS a, last_offset::text AS b FROM ledger.callers ORDER BY last_offset',
      ),
    ).toEqual([
      { subject: 'shop', a: '4', b: '6' },
      { subject: 'till', a: '8', b: '8' },
      { subject: 'shop', a: '10', b: '10' },
    ]);
  });

  test('appear in the history and in statements', async () => {
    const said = { s1: 'shop', s2: 'shop', s3: 'shop', s4: 'shop', t1: 'till', n1: null, n2: null, older: null };
    for (const view of ['transfer_history', `account_statement WHERE account = 'a'`]) {
      const rows = (await rowsOf(`SELECT id, subject FROM ledger.${view}`)) as { id: string; subject: string | null }[];
      expect(Object.fromEntries(rows.map(({ id, subject }) => [id, subject]))).toEqual(said);
    }
  });
});
