import { type Command } from '../../../src/ledger/codecs/command-codec';
import { type PastTransfersQuery } from '../../../src/partitions/history';
import { HistoryService } from '../../../src/projection/history/history-service';
import { PostgresDatabase } from '../../../src/projection/postgres/postgres-database';
import { querySearch } from '../../../src/projection/history/search-query';
import { ServerHistory } from '../../../src/projection/history/server-history';
import { queryTransfers } from '../../../src/projection/history/transfer-page';
import { makeWarmTestDatabase, type TestDatabase } from '../databases';
import { History } from '../history';
import { account, ledger } from '../random-history';
import { CLUSTER, RunningProjector } from '../running-projector';

const MINUTES = 600_000;
/** Enough for a label to count as common. */
const ORDERS = 2_100;
/** More than the search reads, and than a list reads before it turns to the label index. */
const LATER_TRANSFERS = 52_000;
const BATCH = 4_000;

function transfer(id: string, fields: object = {}): Command {
  const accounts = { debit: { name: 'payer' }, credit: { name: 'payee' } };
  const rest = { ledger: '', code: 0, userData: 0n, metadata: Buffer.alloc(0), flags: 0 };
  return { kind: 'transfer', id: { kind: 'text', text: id }, amount: { minor: 1n }, ...accounts, ...rest, ...fields };
}

let place: TestDatabase;
let database: ServerHistory;

describe('lists by label', () => {
  beforeAll(async () => {
    const history = new History();
    history.switchRules();
    history.appendCommands(ledger('USD', 2, {}), account('payer', 'USD', 'none'), account('payee', 'USD', 'none'));
    // Every hundredth order is dated back, the later ones further.
    const orders = Array.from({ length: ORDERS }, (_, n) =>
      transfer(`o${n}`, {
        labels: { shop: 'old', order: `N${n}` },
        effectiveTime: n % 100 === 0 ? 1e15 - n : undefined,
      }),
    );
    history.appendCommands(...orders);
    for (let first = 0; first < LATER_TRANSFERS; first += BATCH) {
      history.appendCommands(...Array.from({ length: BATCH }, (_, n) => transfer(`t${first + n}`)));
    }
    history.appendCommands(transfer('last', { labels: { order: 'new' } }));
    place = await makeWarmTestDatabase('postgres');
    const projector = new RunningProjector(place, history);
    await projector.reaches(history.lastIndex);
    await projector.stop();
    if (place.target.kind !== 'postgres') throw new Error('The test needs a server.');
    database = new ServerHistory(place.target.url);
  }, MINUTES);

  afterAll(async () => {
    await database.close();
    await place.remove();
  }, MINUTES);

  test.each<[Partial<PastTransfersQuery>, string[], string[]]>([
    [{ by: 'posting' }, ['o0', 'o1'], ['o2', 'o3']],
    [{ by: 'posting', newestFirst: true }, ['o2099', 'o2098'], ['o2097', 'o2096']],
    [{ by: 'effective' }, ['o2000', 'o1900'], ['o1800', 'o1700']],
    [{ by: 'effective', newestFirst: true, account: 1 }, ['o2099', 'o2098'], ['o2097', 'o2096']],
    [{ by: 'effective', newestFirst: true, toTime: 1e15 }, ['o100', 'o200'], ['o300', 'o400']],
  ])('a common label gives full pages, however far away its transfers are: %j', async (order, first, second) => {
    const query = { kind: 'transfers', labels: { shop: 'old' }, limit: 2, ...order } as PastTransfersQuery;
    const page = (await queryTransfers(database, 0, query, () => false))!;
    const next = (await queryTransfers(
      database,
      0,
      { ...query, after: { asOf: page.asOf, place: page.next! } },
      () => false,
    ))!;
    expect([page, next].map(({ transfers }) => transfers.map(({ id }) => id))).toEqual([first, second]);
  });

  test.each(['order=N77', 'N77'])('the search finds an old transfer by %s', async (text) => {
    expect(await querySearch(database, 0, { kind: 'search', text, limit: 10 })).toEqual({
      accounts: [],
      transfers: ['o77'],
    });
  });

  test.each<Partial<PastTransfersQuery>>([
    { account: 1, newestFirst: true },
    { account: 2, by: 'effective' },
    { labels: { order: 'N77' } },
    {},
  ])('a page takes one round trip, which also checks the position: %j', async (filter) => {
    const query = { kind: 'transfers', by: 'posting', limit: 20, ...filter } as PastTransfersQuery;
    const expected = (await queryTransfers(database, 0, query, () => false))!;
    const { index, offset } = expected.asOf;
    const service = new HistoryService(database, { clusterId: CLUSTER, group: 0 }, () => performance.now());
    const status = {
      state: 'running',
      why: '',
      checkpointIndex: index,
      checkpointOffset: offset,
      rowsPerSecond: 0,
    } as const;
    service.onStatus(status);
    // The first page also has to read the names of its accounts.
    await service.execute(query, expected.asOf, MINUTES);
    const roundTrips = jest.spyOn(PostgresDatabase.prototype, 'together').mockClear();
    expect(await service.execute(query, expected.asOf, MINUTES)).toEqual(expected);
    expect(roundTrips).toHaveBeenCalledTimes(1);

    // The server has lost a batch that the projector has reported.
    service.onStatus({ ...status, checkpointIndex: index + 1, checkpointOffset: offset + 1 });
    expect(await service.execute(query, expected.asOf, MINUTES)).toEqual(expected);
    await expect(service.execute(query, { index: index + 1, offset }, 0)).rejects.toMatchObject({ reason: 'BEHIND' });
  });
});
