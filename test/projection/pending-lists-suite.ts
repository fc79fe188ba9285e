/** A search by label reads the whole pending list of each label index, so older databases get a short one too. */
import { type Database } from '../../src/projection/database';
import { PendingLists } from '../../src/projection/rows/pending-lists';
import { KINDS, makeWarmTestDatabase, type TestDatabase } from './databases';
import { History } from './history';
import { account, ledger } from './random-history';
import { RunningProjector } from './running-projector';
import { transfer } from './two-logs';

const INDEX = 'ledger.transfers_0_labels';

async function optionsIn(database: Database): Promise<unknown> {
  const { rows } = await database.query(
    `SELECT reloptions[1] AS option FROM pg_class WHERE oid = '${INDEX}'::regclass`,
  );
  return rows[0]?.['option'];
}

async function project(place: TestDatabase, log: History): Promise<void> {
  log.appendCommands({ ...transfer(`t${log.lastIndex}`, 'a', 'b', '1'), labels: { order: String(log.lastIndex) } });
  const projector = new RunningProjector(place, log);
  await projector.reaches(log.lastIndex).finally(() => projector.stop());
}

describe.each(KINDS)('%s', (kind) => {
  const log = new History();
  let place: TestDatabase;
  let database: Database;

  beforeAll(async () => {
    log.switchRules();
    log.appendCommands(ledger('USD', 2, {}), account('a', 'USD', 'none'), account('b', 'USD', 'none'));
    place = await makeWarmTestDatabase(kind);
    await project(place, log);
    database = await place.open();
  });

  afterAll(async () => {
    await database?.close();
    await place?.remove();
  });

  test('a new index has a short list', async () => {
    expect(await optionsIn(database)).toBe('gin_pending_list_limit=128');
  });

  test.each([
    ['SET (gin_pending_list_limit = 1024)', 128],
    ['RESET (gin_pending_list_limit)', 128],
    ['SET (gin_pending_list_limit = 512)', 512],
  ])('after %s, the next projector leaves a limit of %i kB', async (change, limit) => {
    await database.script(`ALTER INDEX ${INDEX} ${change}`);
    await project(place, log);
    expect(await optionsIn(database)).toBe(`gin_pending_list_limit=${limit}`);
  });

  if (kind === 'postgres') {
    test('a reader only postpones the change', async () => {
      await database.script(`ALTER INDEX ${INDEX} SET (gin_pending_list_limit = 1024)`);
      const reader = await place.open();
      let now = 0;
      const lists = new PendingLists(database, () => (now += 60_000));
      await reader.transaction(async (transaction) => {
        await transaction.script('SET LOCAL enable_seqscan = off');
        await transaction.query(`SELECT * FROM ledger.transfers_with_labels('{"order": "3"}', NULL)`);
        await project(place, log);
        await lists.shortenIfDue();
        expect(await optionsIn(database)).toBe('gin_pending_list_limit=1024');
      });
      await reader.close();
      await lists.shortenIfDue();
      expect(await optionsIn(database)).toBe('gin_pending_list_limit=128');
      expect((await database.query(`SELECT gin_clean_pending_list('${INDEX}') AS pages`)).rows).toEqual([
        { pages: '0' },
      ]);
    });
  }
});
