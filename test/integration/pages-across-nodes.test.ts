/** Behind a load balancer, the next page of a list can go to a node whose projection is behind. */
import { Client } from 'pg';
import { type LedgerClient, type ListTransfersOptions } from '../../src/client';
import { ClusterInProcess, STEADY } from '../support/cluster-process';
import { pinnedClient } from '../support/pinned-client';
import { start, type TestPostgres } from '../support/postgres';
import { eventually } from '../support/until';

const PAYERS = Array.from({ length: 6 }, (_, i) => `payer-${i}`);

let firstPostgres: TestPostgres;
let postgres: TestPostgres;
let cluster: ClusterInProcess;
let first: LedgerClient<'return'>;
let second: LedgerClient<'return'>;

beforeAll(async () => {
  [firstPostgres, postgres] = [await start(), await start()];
  const flags = [...STEADY, '--partitions', '4'];
  cluster = await ClusterInProcess.start({ nodes: 2, databases: [firstPostgres.url, postgres.url], flags });
  [first, second] = await Promise.all([pinnedClient(cluster.addresses[0]!), pinnedClient(cluster.addresses[1]!)]);
  await first.openAccounts([
    ...PAYERS.map((name) => ({ name, ledger: 'USD', minBalance: '-1000' })),
    { name: 'shop', ledger: 'USD' },
  ]);
  for (const client of [first, second]) await eventually('the projection', () => client.listTransfers({ pageSize: 1 }));
});

afterAll(async () => {
  await Promise.all([first?.close(), second?.close()]);
  await cluster?.close();
  await Promise.all([firstPostgres?.stop(), postgres?.stop()]);
});

test.each<[string, string, ListTransfersOptions]>([
  ['payments of all accounts', '1', {}],
  ['refused payments to an account', '5000', { account: 'shop', results: ['refused'] }],
])('another node continues a list of %s with every acknowledged one', async (_, amount, filter) => {
  const ids = PAYERS.map((payer) => `${payer}-pays-${amount}`);
  const blocker = new Client({ connectionString: postgres.url });
  await blocker.connect();
  let page;
  try {
    // This lock stops the second node's projection, but lets it read.
    await blocker.query('BEGIN; LOCK TABLE ledger.checkpoint IN EXCLUSIVE MODE');
    for (const [i, debitAccount] of PAYERS.entries())
      await first.transfer({ id: ids[i]!, debitAccount, creditAccount: 'shop', amount });
    page = await first.listTransfers({ ...filter, pageSize: 1 });
    const early = second.listTransfers({ ...filter, pageToken: page.nextPageToken, timeoutMs: 2_000 });
    await expect(early).rejects.toHaveProperty('reason');
  } finally {
    await blocker.end();
  }
  const pageToken = page.nextPageToken;
  const rest = await eventually('the projection', () => second.listTransfers({ ...filter, pageToken }));
  expect([...page.transfers, ...rest.transfers].map(({ id }) => id).sort()).toEqual(ids);
  expect(rest.nextPageToken).toBe('');
});
