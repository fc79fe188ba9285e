/** `verify --projection` compares the parties of requests that were refused as a whole with the log. */
import { OUTPUT_SETTINGS_SQL } from '../../src/projection/compare/text';
import { type Database } from '../../src/projection/database';
import { createLedger, openAccount } from '../ledger/ledger-under-test';
import { recordsOf } from '../ledger/money-flows/flow-drawer';
import { sendRequest } from '../ledger/money-flows/send-texts';
import { compared } from './compared';
import { makeTestDatabase, type TestDatabase } from './databases';
import { History } from './history';
import { CLUSTER, RunningProjector } from './running-projector';

jest.setTimeout(120_000);

/** UTF-16 has the last two in the opposite order. */
const NAMES = ['payer', 'shop', 'ｘ', '😀'];
const history = new History();
let place: TestDatabase;
let database: Database;

beforeAll(async () => {
  history.switchRules();
  history.appendCommands({ ...createLedger('USD'), defaultMinBalance: 0n }, ...NAMES.map((name) => openAccount(name)));
  history.appendCommands(...recordsOf(sendRequest('refused', '12: payer → 😀 1, ｘ 1, shop')));
  place = await makeTestDatabase('postgres');
  const projector = new RunningProjector(place, history, CLUSTER);
  await projector.reaches(history.lastIndex).finally(() => projector.stop());
  database = await place.open();
});

afterAll(async () => {
  await database?.close();
  await place?.remove();
});

/** Compares the rows after a change, which is then undone. */
function differencesAfter(change: string): Promise<readonly string[]> {
  return database.transaction(async (queries) => {
    await queries.script(`SAVEPOINT unchanged; ${change}; ${OUTPUT_SETTINGS_SQL}`);
    const differences = await compared(queries, history);
    await queries.script('ROLLBACK TO unchanged');
    return differences;
  });
}

test('the projected parties match the log', async () => {
  expect(await differencesAfter('')).toEqual([]);
});

test.each([
  [
    `UPDATE ledger.refused_parties SET account = 'other' WHERE account = 'shop'`,
    'has accounts other, payer, ｘ, 😀 in',
  ],
  [`DELETE FROM ledger.refused_parties WHERE account = 'shop'`, `the log has ${NAMES.join(', ')}.`],
  ['DELETE FROM ledger.refused_parties', 'is missing in the rows'],
  [`INSERT INTO ledger.refused_parties VALUES ('shop', 1)`, 'The rows have a list of refused parties at offset 1;'],
  ['DELETE FROM ledger.refused_parties_range', 'has 0 rows instead of one'],
])('%s is reported', async (change, message) => {
  expect(await differencesAfter(change)).toEqual([expect.stringContaining(message)]);
});

test('the records that an older release has projected need no rows', async () => {
  const change =
    'DELETE FROM ledger.refused_parties; UPDATE ledger.refused_parties_range SET first_offset = next_offset';
  expect(await differencesAfter(change)).toEqual([]);
});
