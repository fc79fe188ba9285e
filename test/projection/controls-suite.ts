import { COMPARISON_SETUP_SQL } from '../../src/projection/compare/text';
import { type Database } from '../../src/projection/database';
import { ServerHistory } from '../../src/projection/history/server-history';
import { queryTransfers } from '../../src/projection/history/transfer-page';
import { makeCardPayments } from '../ledger/controls/card-payments';
import { FundedPartitions } from '../partitions/funded-partitions';
import { compared } from './compared';
import { makeTestDatabase, type TestDatabase } from './databases';
import { type History } from './history';
import { logOf } from './partition-log';
import { CLUSTER, RunningProjector } from './running-projector';

let partitions: FundedPartitions;
let place: TestDatabase;
let database: Database;

async function project(log: History, cluster: string): Promise<void> {
  const projector = new RunningProjector(place, log, cluster);
  await projector.reaches(log.lastIndex).finally(() => projector.stop());
}

function differencesFrom(log: History): Promise<readonly string[]> {
  return database.transaction(async (queries) => {
    await queries.script(COMPARISON_SETUP_SQL);
    return compared(queries, log, 0, 4);
  });
}

describe('controls', () => {
  beforeAll(async () => {
    partitions = await FundedPartitions.start();
    await makeCardPayments(partitions);
    await partitions.finish();
    place = await makeTestDatabase('postgres');
    await project(logOf(partitions, 0), CLUSTER);
    database = await place.open();
  });

  afterAll(async () => {
    await database.close();
    await place.remove();
  });

  test('the rows of forced transfers, freezes and spending limits match the log', async () => {
    expect(await differencesFrom(logOf(partitions, 0))).toEqual([]);
  });

  test('the views show freezes, spending limits, overdrafts and forced transfers', async () => {
    const rowsOf = async (sql: string) => (await database.table(sql)).rows;
    expect(
      await rowsOf(
        `SELECT frozen, spending_limits->0->>'amount', available < 0 FROM ledger.account_balances WHERE account IN ('a', 'e') ORDER BY account`,
      ),
    ).toEqual([
      ['none', '500.50', 'f'],
      ['debits', null, 't'],
    ]);
    for (const from of [
      `account_statement WHERE account = 'e'`,
      `transfer_history WHERE 'e' IN (debit_account, credit_account)`,
    ])
      expect((await rowsOf(`SELECT id FROM ledger.${from} AND force ORDER BY id`)).flat()).toEqual([
        'chargeback',
        'late ae',
        'offline ae',
        'second ae',
        'tip ae',
      ]);
  });

  test('the history shows a post after the expiry as forced, and its hold as posted', async () => {
    const queries = new ServerHistory((place.target as { url: string }).url);
    const query = { kind: 'transfers', ids: ['fuel ac', 'late ac'], by: 'posting', limit: 9 } as const;
    const page = await queryTransfers(queries, 0, query, () => false).finally(() => queries.close());
    expect(page?.transfers).toMatchObject([
      { hold: { status: 'posted', resolvedBy: 'late ac' } },
      { forced: true, moved: '2.00' },
    ]);
  });

  test('a restore takes back late posts and changes of the controls', async () => {
    const restored = logOf(partitions, 0, 'late ae');
    restored.appendRestore(logOf(partitions, 0));
    await project(restored, 'a'.repeat(32));
    expect(await differencesFrom(restored)).toEqual([]);
  });
});
