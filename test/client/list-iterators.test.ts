import { LedgerClient } from '../../src/client';
import { pagesOf } from '../../src/client/pages';
import { ClusterInProcess } from '../support/cluster-process';
import { start as startPostgres, type TestPostgres } from '../support/postgres';

const NAMES = Array.from({ length: 7 }, (_, i) => `shop:${i}`);

async function collect<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const item of items) all.push(item);
  return all;
}

test('no page is read after the loop has ended', async () => {
  const readPage = jest.fn(async () => ({ nextPageToken: 'more' }));
  for await (const page of pagesOf({}, readPage)) if (page.nextPageToken === 'more') break;
  expect(readPage).toHaveBeenCalledTimes(1);
});

describe.each(['1', '4'])('with %s partitions', (partitions) => {
  let postgres: TestPostgres;
  let cluster: ClusterInProcess;
  let client: LedgerClient<'return'>;

  beforeAll(async () => {
    postgres = await startPostgres({ migrated: partitions === '1' });
    cluster = await ClusterInProcess.start({ nodes: 1, database: postgres.url, flags: ['--partitions', partitions] });
    client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' });
    await client.createLedgers([{ code: 'EUR', scale: 2, defaultMinBalance: null }]);
    await client.openAccounts(['bank', ...NAMES].map((name) => ({ name, ledger: 'EUR' })));
    for (const id of NAMES) await client.transfer({ id, debitAccount: 'bank', creditAccount: id, amount: '1' });
  });

  afterAll(async () => {
    await client?.close();
    await cluster?.close();
    await postgres?.stop();
  });

  test('iterateAccounts yields each matching account once', async () => {
    const accounts = await collect(client.iterateAccounts({ prefix: 'shop:', pageSize: 2 }));
    expect(accounts.map(({ account }) => account.name).sort()).toEqual(NAMES);
  });

  test('iterateTransfers yields all pages in order, or those from a page token on', async () => {
    const options = { account: 'bank', pageSize: 2 };
    const idsOf = async (more) => (await collect(client.iterateTransfers({ ...options, ...more }))).map(({ id }) => id);
    expect(await idsOf({})).toEqual(NAMES);
    const { transfers, nextPageToken } = await client.listTransfers(options);
    expect(await idsOf({ pageToken: nextPageToken })).toEqual(NAMES.slice(transfers.length));
  });

  test('an aborted signal ends the iteration with an error', async () => {
    const controller = new AbortController();
    const accounts = client.iterateAccounts({ pageSize: 1, signal: controller.signal });
    await accounts.next();
    controller.abort();
    await expect(collect(accounts)).rejects.toMatchObject({ reason: 'ABORTED' });
  });
});
