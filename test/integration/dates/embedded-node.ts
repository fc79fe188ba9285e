/** The node that the suites of time-zones.test.ts share. Its embedded Postgres brings its own table of zones. */
import { LedgerClient } from '../../../src/client';
import { ClusterInProcess } from '../../support/cluster-process';

export let cluster: ClusterInProcess;
export let client: LedgerClient<'return'>;

beforeAll(async () => {
  cluster = await ClusterInProcess.start({ nodes: 1, database: 'embedded' });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' });
});

afterAll(async () => {
  await client?.close();
  await cluster?.close();
});
