import { TransferFlag } from '../../../src/ledger/codecs/transfer-fields';
import { type HistoryDatabase } from '../../../src/projection/history/history-database';
import { querySums } from '../../../src/projection/history/sums-query';
import { makeWarmTestDatabase, type TestDatabase } from '../databases';
import { Payments } from '../payments';
import { countRowsRead } from '../rows-read';
import { RunningProjector } from '../running-projector';

const ACCOUNTS = 12_000;

/** Returns the amount that is on hold for all customers, and the number of balances that the query has read. */
async function heldCredits(place: TestDatabase): Promise<{ result: string | undefined; rowsRead: number }> {
  const database = await place.open();
  try {
    await database.script('ANALYZE ledger.accounts, ledger.balances, ledger.holds');
    return await database.transaction((queries) => {
      const scan: HistoryDatabase['scan'] = async (sql, parameters) => (await queries.query(sql, parameters)).rows;
      const history = { maxConcurrency: 1, scan, close: () => Promise.resolve() };
      const rows: HistoryDatabase['rows'] = ({ sql }, parameters) => scan(sql, parameters);
      const query = {
        kind: 'sums',
        ledger: 'USD',
        pattern: 'customers:*',
        by: 'posting',
        depth: 0,
        limit: 1,
        withHeld: true,
      } as const;
      const sum = async () => (await querySums({ ...history, rows }, 0, query))?.sums[0]?.held?.credits;
      return countRowsRead(queries, sum, 'balances');
    });
  } finally {
    await database.close();
  }
}

test('current totals read all balances only if there are nearly as many open holds', async () => {
  const names = Array.from({ length: ACCOUNTS }, (_, i) => `customers:${i}`);
  const [place, log] = [await makeWarmTestDatabase('postgres'), new Payments(names)];
  const projector = new RunningProjector(place, log);
  const hold = (payees: readonly string[]): Promise<void> => {
    log.appendCommands(...payees.map((name) => log.payment(name, { flags: TransferFlag.PENDING })));
    return projector.reaches(log.lastIndex);
  };
  try {
    await hold(names.slice(0, 1_200));
    const few = await heldCredits(place);
    expect(few.result).toBe('7206.00');
    expect(few.rowsRead).toBeLessThan(ACCOUNTS / 4);
    await hold(names.slice(1_200, 2_000));
    const many = await heldCredits(place);
    expect(many.result).toBe('20010.00');
    expect(many.rowsRead).toBeGreaterThanOrEqual(ACCOUNTS);
  } finally {
    await projector.stop();
    await place.remove();
  }
}, 120_000);
