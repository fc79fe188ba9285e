/** A part of `ledger.transfers` that someone detaches or drops is noticed, and no read answers without it. */
import { checkProjection } from '../../src/node/health/resource-checks';
import { type Database } from '../../src/projection/database';
import { HistoryService } from '../../src/projection/history/history-service';
import { ServerHistory } from '../../src/projection/history/server-history';
import { rebuild } from '../../src/projection/rebuild';
import { attachedParts, listedParts } from '../../src/projection/rows/part-list';
import { partListSql } from '../../src/projection/schema/migrations/part-list';
import { eventually } from '../support/until';
import { makeTestDatabase, type TestDatabase } from './databases';
import { History } from './history';
import { ledger } from './random-history';
import { CLUSTER, RunningProjector } from './running-projector';
import { transfer } from './two-logs';

const DETACH = 'ALTER TABLE ledger.transfers DETACH PARTITION ledger.transfers_0';
const ATTACH = 'ALTER TABLE ledger.transfers ATTACH PARTITION ledger.transfers_0 FOR VALUES FROM (0) TO (4)';
const CAUSE = 'transfers_0 of the history';

const history = new History();
history.appendCommands(ledger('USD', 2, { autoOpen: true }), transfer('old', 'bank', 'idle', '100.00'));
for (let i = 0; i < 9; i++) history.appendCommands(transfer(`t${i}`, 'bank', 'busy', '1.00'));

let place: TestDatabase;
let database: Database;
let queries: ServerHistory;
let projector: RunningProjector;

const rebuildRows = () =>
  rebuild({
    identity: { clusterId: CLUSTER, projector: 'one' },
    target: place.target,
    source: history,
    partOffsets: 4,
    onProgress: () => undefined,
  });

async function startProjector(): Promise<void> {
  projector = new RunningProjector(place, history);
  await projector.reaches(history.lastIndex);
}

async function balanceInSql(name: string): Promise<unknown> {
  return (await database.query('SELECT posted::text FROM ledger.posting_balance_at($1, now())', [name])).rows[0]?.[
    'posted'
  ];
}

async function expectRefusals(): Promise<void> {
  const inSql = { code: 'LN001', message: expect.stringContaining(CAUSE) };
  await expect(balanceInSql('idle')).rejects.toMatchObject(inSql);
  expect(await balanceInSql('busy')).toBe('9.00');
  for (const view of ['transfer_history', 'account_statement', 'events'])
    await expect(database.query(`TABLE ledger.${view}`)).rejects.toMatchObject(inSql);
  const service = new HistoryService(queries, { clusterId: CLUSTER, group: 0 }, () => performance.now());
  const position = { index: history.lastIndex, offset: history.state.nextOffset - 1 };
  service.onProjected(position);
  const account = history.state.reader.account('idle')!.handle;
  for (const query of [
    { kind: 'balance', account, at: { offset: position.offset } },
    { kind: 'transfers', account, by: 'posting', newestFirst: true, limit: 9 },
    { kind: 'sums', ledger: 'USD', by: 'posting', lastOffset: 9, limit: 9 },
  ] as const)
    await expect(service.execute(query, position, 9_000)).rejects.toMatchObject({
      reason: 'PAUSED',
      message: inSql.message,
    });
  await projector.waitForReport(`${CAUSE}, FROM (0) TO (4)`);
  const [finding] = checkProjection(`${projector.status?.state}: ${projector.status?.why}`, 0, 0);
  expect(finding).toMatchObject({ cause: 'projection_paused', message: inSql.message });
}

describe('missing parts', () => {
  beforeAll(async () => {
    place = await makeTestDatabase('postgres');
    database = await place.open();
    queries = new ServerHistory(place.server!.url);
    const first = new RunningProjector(place, history, CLUSTER, 'one', 0, { partOffsets: 4 });
    await first.reaches(history.lastIndex).finally(() => first.stop());
  });
  beforeEach(startProjector);
  afterEach(async () => {
    await projector.stop();
    expect(await balanceInSql('idle')).toBe('100.00');
  });
  afterAll(async () => {
    await Promise.all([database.close(), queries.close()]);
    await place.remove();
  });

  test('a detached part stops the reads that need it until it is attached again', async () => {
    await database.script(DETACH);
    await expectRefusals();
    await projector.stop();
    await expect(rebuildRows()).rejects.toThrow('ledger.transfers_0 was detached');
    projector = new RunningProjector(place, history);
    await projector.waitForReport(CAUSE);
    await database.script(ATTACH);
    await projector.reaches(history.lastIndex);
  });

  test('a cancelled DETACH CONCURRENTLY counts as a missing part', async () => {
    const [reader, detacher] = [await place.open(), await place.open()];
    await reader.transaction(async (transaction) => {
      await transaction.query('TABLE ledger.transfers');
      const detaching = expect(detacher.query(`${DETACH} CONCURRENTLY`)).rejects.toThrow('canceling');
      const cancelSql = `SELECT pg_cancel_backend(pid) FROM pg_stat_activity
      WHERE query LIKE 'ALTER%CONCURRENTLY' AND EXISTS (SELECT FROM pg_inherits WHERE inhdetachpending)`;
      await eventually('the cancellation', async () => (await database.query(cancelSql)).affected > 0);
      await detaching;
    });
    await Promise.all([reader.close(), detacher.close()]);
    await expectRefusals();
    await database.script(`${DETACH} FINALIZE; ${ATTACH}`);
    await projector.reaches(history.lastIndex);
  });

  test('a rebuild brings back a dropped part', async () => {
    await database.script('DROP TABLE ledger.transfers_0');
    await expectRefusals();
    await projector.stop();
    await rebuildRows();
    await startProjector();
  });

  test('the parts of an older release join the list, and one that was removed before is noticed', async () => {
    const parts = await attachedParts(database);
    await projector.stop();
    // These are the totals of a part that had the offsets from 2^21 on.
    await database.script(`${partListSql([])};
    INSERT INTO ledger.group_totals VALUES (130, now(), 1, false, 0, 0, 5, 5)`);
    projector = new RunningProjector(place, history);
    await projector.waitForReport('transfers_2097152 of the history');
    await projector.stop();
    await database.script(`${partListSql([])}; DELETE FROM ledger.group_totals WHERE span = 130`);
    await startProjector();
    expect(await listedParts(database)).toEqual(parts);
  });
});
