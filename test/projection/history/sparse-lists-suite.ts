import { ResultCode } from '../../../src/ledger/commands/result-codes';
import { TransferFlag } from '../../../src/ledger/codecs/transfer-fields';
import { type PastTransfersQuery } from '../../../src/partitions/history';
import { type Database } from '../../../src/projection/database';
import { EmbeddedHistory } from '../../../src/projection/history/embedded-history';
import { type HistoryDatabase } from '../../../src/projection/history/history-database';
import { ServerHistory } from '../../../src/projection/history/server-history';
import { queryTransfers } from '../../../src/projection/history/transfer-page';
import { makeWarmTestDatabase, type TestDatabase, KINDS } from '../databases';
import { ledger } from '../random-history';
import { RunningProjector } from '../running-projector';
import { lastOutcome, transfer, TwoLogs } from '../two-logs';

/** The rare transfers have this many others before them and after them, in both orders of time. */
const OTHERS = 3_000;
const DATED = { effectiveTime: 2_000 };
/** More than fit into one window, and of more accounts than that. */
const MANY = Array.from({ length: 300 }, (_, n) => `many-${n}`);
const [history] = new TwoLogs().logs;

function appendOthers(effectiveTime: number): void {
  const idOf = (n: number) => `${effectiveTime}-${n}`;
  history.appendCommands(
    ...Array.from({ length: OTHERS }, (_, n) => ({ ...transfer(idOf(n), 'x', 'filler-0', '1'), effectiveTime })),
  );
}

function payOtherPartition(id: string, terms: object): void {
  const payment = { ...transfer(id, 'x', 'a:remote', '1'), ...terms };
  history.appendCommands({ kind: 'start_crossing', transfer: payment, from: 0, to: 1 });
  const start = lastOutcome(history).offset;
  history.appendCommands({ kind: 'decide_crossing', start, result: ResultCode.OK, finishes: true, countsOnce: true });
}

describe('sparse lists', () => {
  beforeAll(() => {
    appendOthers(1_000);
    history.appendCommands(
      ledger('EUR', 2, { autoOpen: true }),
      ledger('GBP', 2, {}),
      { ...transfer('within', 'a:1', 'a:😀', '7'), ...DATED },
      { ...transfer('euro', 'a:euro', 'y', '7'), ledger: 'EUR', ...DATED },
      { ...transfer('refused', 'a:unknown', 'nobody', '2'), ledger: 'GBP', ...DATED },
      { ...transfer('held', 'x', 'a:10', '1'), flags: TransferFlag.PENDING, ...DATED },
      transfer('neighbour', 'a', 'a;', '1'),
      ...MANY.map((id, n) => transfer(id, `m:${MANY.length - n}`, n % 2 === 0 ? 'm:0' : 'filler-0', '0.01')),
    );
    payOtherPartition('remote', {});
    payOtherPartition('remote hold', { flags: TransferFlag.PENDING, timeoutMs: 1 });
    history.appendCommands({ kind: 'expire_hold' });
    appendOthers(3_000);
  });

  describe.each(KINDS)('lists of rare transfers (%s)', (kind) => {
    let place: TestDatabase;
    let database: Database;
    let queries: HistoryDatabase;

    beforeAll(async () => {
      place = await makeWarmTestDatabase(kind);
      const projector = new RunningProjector(place, history);
      await projector.reaches(history.lastIndex).finally(() => projector.stop());
      database = await place.open();
      const embedded = new EmbeddedHistory();
      embedded.use(database);
      queries = place.target.kind === 'postgres' ? new ServerHistory(place.target.url) : embedded;
    });

    afterAll(async () => {
      await queries.close();
      await database.close();
      await place.remove();
    });

    async function list(filter: Partial<PastTransfersQuery>) {
      const spy = jest.spyOn(queries, 'rows');
      const page = await queryTransfers(
        queries,
        0,
        { kind: 'transfers', by: 'posting', limit: 400, ...filter },
        () => false,
      );
      const answers = await Promise.all(spy.mock.results.map(({ value }) => value));
      spy.mockRestore();
      const rowsRead = answers.reduce((sum, [row]) => sum + Number(row?.seen ?? 0), 0);
      return { ids: page?.transfers.map((past) => past.id || past.kind), rowsRead };
    }

    const TENANT = { exact: ['USD/a:1'], prefixes: ['USD/a:', 'USD/a:1'] };
    const OF_TENANT = ['within', 'refused', 'held', 'remote', 'remote hold', 'expiry'];

    test.each<[Partial<PastTransfersQuery>, string[]]>([
      [{ scope: TENANT }, OF_TENANT],
      [{ scope: TENANT, by: 'effective' }, OF_TENANT],
      [{ scope: { exact: ['USD/a:1'], prefixes: [] } }, ['within']],
      [{ scope: { exact: [], prefixes: ['USD/m:'] } }, MANY],
      // The node decides about a refusal whose accounts are unknown.
      [{ scope: { exact: [], prefixes: ['EUR/'] } }, ['euro', 'refused']],
      [{ by: 'effective', toTime: 4_000, minAmount: '2' }, ['within', 'euro', 'refused']],
      [{ by: 'effective', toTime: 4_000, ledger: 'EUR' }, ['euro']],
      [{ by: 'effective', kinds: ['pending'] }, ['held', 'remote hold']],
      [{ by: 'effective', results: ['debit_account_not_found'] }, ['refused']],
    ])('%j skips the other transfers', async (filter, expected) => {
      for (const newestFirst of [false, true]) {
        const { ids, rowsRead } = await list({ ...filter, newestFirst });
        expect(ids).toEqual(newestFirst ? expected.toReversed() : expected);
        expect(rowsRead).toBeLessThan(OTHERS);
      }
    });

    test('a scan finds the same transfers while an index is missing', async () => {
      await database.script('DROP INDEX ledger.transfers_0_absent_credit');
      const { ids, rowsRead } = await list({ scope: TENANT });
      expect([ids, rowsRead > 2 * OTHERS]).toEqual([OF_TENANT, true]);
    });
  });
});
