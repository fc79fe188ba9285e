import { type PastTransfersQuery } from '../../../src/partitions/history';
import { compareAmountBlocks } from '../../../src/projection/compare/amount-blocks';
import { Differences } from '../../../src/projection/compare/differences';
import { type Database } from '../../../src/projection/database';
import { EmbeddedHistory } from '../../../src/projection/history/embedded-history';
import { type HistoryDatabase } from '../../../src/projection/history/history-database';
import { ServerHistory } from '../../../src/projection/history/server-history';
import { queryTransfers } from '../../../src/projection/history/transfer-page';
import { transfer } from '../../ledger/ledger-under-test';
import { makeWarmTestDatabase, type TestDatabase, KINDS } from '../databases';
import { History } from '../history';
import { account, ledger } from '../random-history';
import { RunningProjector } from '../running-projector';

const MINUTES = 600_000;
const FIRST_OFFSET = 6;
const TRANSFERS = 12_400;
/** The amounts in cents by offset: at the edges of blocks, after the last one, and two that a float cannot tell apart. */
const RARE = new Map([
  [1023, 500n],
  [1024, 500n],
  [5000, 10n ** 12n],
  [5001, 10n ** 12n + 1n],
  [12_287, 500n],
  [12_288, 500n],
]);
const IN_EURO = [7000, 12_400];

describe.each(KINDS)('lists by amount or ledger (%s)', (kind) => {
  let place: TestDatabase;
  let database: Database;
  let queries: HistoryDatabase;

  beforeAll(async () => {
    const history = new History();
    history.switchRules();
    for (const code of ['USD', 'EUR'])
      history.appendCommands(ledger(code, 2, {}), account(`a${code}`, code, 'none'), account(`b${code}`, code, 'none'));
    const transfers = Array.from({ length: TRANSFERS }, (_, n) => {
      const code = IN_EURO.includes(n + FIRST_OFFSET) ? 'EUR' : 'USD';
      const amount = RARE.get(n + FIRST_OFFSET) ?? (n % 2 === 0 ? 100n : 900n);
      return transfer({ id: `t${n}`, from: `a${code}`, to: `b${code}`, amount });
    });
    history.appendCommands(...transfers);
    place = await makeWarmTestDatabase(kind);
    const projector = new RunningProjector(place, history);
    await projector.reaches(history.lastIndex);
    await projector.stop();
    database = await place.open();
    const embedded = new EmbeddedHistory();
    embedded.use(database);
    queries = place.target.kind === 'postgres' ? new ServerHistory(place.target.url) : embedded;
  }, MINUTES);

  afterAll(async () => {
    await queries.close();
    await database.close();
    await place.remove();
  }, MINUTES);

  async function list(filter: Partial<PastTransfersQuery>) {
    const spy = jest.spyOn(queries, 'rows');
    const offsets: number[] = [];
    for (
      let query: PastTransfersQuery | undefined = { kind: 'transfers', by: 'posting', limit: 3, ...filter };
      query;
    ) {
      const { asOf, next, transfers } = (await queryTransfers(queries, 0, query, () => false))!;
      expect(offsets.push(...transfers.map(({ offset }) => offset))).toBeLessThan(10);
      query = next && { ...query, after: { asOf, place: next } };
    }
    const answers = await Promise.all(spy.mock.results.map(({ value }) => value));
    spy.mockRestore();
    return { offsets, rowsRead: answers.reduce((sum, [row]) => sum + Number(row?.seen ?? 0), 0) };
  }

  test.each<[Partial<PastTransfersQuery>, number[]]>([
    [{ minAmount: '5', maxAmount: '5' }, [1023, 1024, 12_287, 12_288]],
    [{ minAmount: '2', maxAmount: '8', fromOffset: 1024, toOffset: 12_288 }, [1024, 12_287]],
    [{ minAmount: '10000000000.01' }, [5001]],
    [{ maxAmount: '0.5' }, []],
    [{ ledger: 'EUR', by: 'effective' }, IN_EURO],
    [{ ledger: 'EUR', minAmount: '10' }, []],
  ])(
    '%j reads only the blocks that can match',
    async (filter, expected) => {
      for (const newestFirst of [false, true]) {
        const { offsets, rowsRead } = await list({ ...filter, newestFirst });
        expect(offsets).toEqual(newestFirst ? expected.toReversed() : expected);
        expect(rowsRead).toBeLessThan(TRANSFERS / 2);
      }
    },
    MINUTES,
  );

  test.each<Partial<PastTransfersQuery>>([{ ids: ['t12000'] }, { by: 'effective' }])(
    '%j uses its index before the table has statistics',
    async (filter) => {
      const spy = jest.spyOn(queries, 'rows');
      await queryTransfers(queries, 0, { kind: 'transfers', by: 'posting', limit: 3, ...filter }, () => false);
      const calls = [...spy.mock.calls];
      spy.mockRestore();
      for (const [{ name, sql }, parameters] of calls) {
        const plan = JSON.stringify(
          await queries.rows({ name: `plan ${name}`, sql: `EXPLAIN ANALYZE ${sql}` }, parameters),
        );
        expect(plan).toContain('Execution Time');
        expect(plan).not.toMatch(/Rows Removed by Filter: \d{4}/);
      }
    },
  );

  test('the comparison finds a block that lacks an amount', async () => {
    await database.script(`UPDATE ledger.amount_blocks SET amounts = '{1,9}' WHERE first_offset = 1024`);
    const differences = new Differences();
    await compareAmountBlocks(database, 0, differences);
    expect(differences.list()).toEqual([expect.stringContaining('offset 1024')]);
  });
});
