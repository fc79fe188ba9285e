/** A real node whose embedded Postgres is far behind refuses reads from its forecast, instead of letting them time out. */
import { Workload } from '../../src/bench/load/workload';
import { valueOf } from '../../src/bench/metrics-text';
import { LedgerClient } from '../../src/client';
import { ClusterInProcess } from '../support/cluster-process';
import { eventually } from '../support/until';

/** Packed rows are written many times faster than they are projected, so the test can keep this backlog. */
const BACKLOG_RECORDS = 400_000;
const LONG_TIMEOUT_MS = 120_000;
const SHORT_TIMEOUT_MS = 1_000;
const REFUSAL = /needs about \d+ s to catch up.* It is \d+ records behind\..*consistency level stale/;
const SQL = 'SELECT log_offset FROM ledger.checkpoint';

let cluster: ClusterInProcess;
let workload: Workload;

beforeAll(async () => {
  cluster = await ClusterInProcess.start({ nodes: 1, database: 'embedded' });
  const { signal } = new AbortController();
  workload = await Workload.prepare({ addresses: cluster.addresses, accounts: 10, timeoutMs: LONG_TIMEOUT_MS, signal });
  await workload.singleTransfers(1, 0.1);
  await eventually('the first rows', () => workload.client.sql(SQL));
});

afterAll(async () => {
  await workload.close();
  await cluster.close();
});

/** Repeats a read under a backlog until it gets the refusal, because the node first has to measure the projection. */
async function refusalOf(read: () => Promise<unknown>): Promise<unknown> {
  return eventually('a refusal from the forecast', async () => {
    if (valueOf(await cluster.node(0).metrics(), 'ledger_projection_lag_records') < BACKLOG_RECORDS) {
      await workload.packedRows({ rowsPerBatch: 8_190, streams: 1, inFlight: 8, seconds: 0.1 });
      return undefined;
    }
    const answer = await read().catch((error: unknown) => error);
    expect(answer).toMatchObject({ message: expect.stringMatching(REFUSAL) });
    return answer;
  });
}

test('a list is refused with the lag, and can be read stale', async () => {
  const { client } = workload;
  const refusal = await refusalOf(() => client.listTransfers({ pageSize: 1, timeoutMs: SHORT_TIMEOUT_MS }));
  expect(refusal).toMatchObject({
    reason: 'PROJECTION_BEHIND',
    details: { catch_up_ms: expect.stringMatching(/^\d+$/) },
  });
  const { transfers } = await client.listTransfers({ pageSize: 1, consistency: 'stale' });
  expect(transfers).toHaveLength(1);
});

test('SQL is refused with the lag, and can be read stale', async () => {
  // This client has written and read nothing, so only the node knows what the rows must reflect.
  const client = await LedgerClient.connect({ addresses: cluster.addresses });
  try {
    for (const options of [{}, { consistency: { maxStalenessMs: 1_000 } }]) {
      const refusal = await refusalOf(() => client.sql(SQL, { ...options, timeoutMs: SHORT_TIMEOUT_MS }));
      expect(refusal).toMatchObject({ reason: 'PROJECTION_UNAVAILABLE' });
    }
    expect((await client.sql(SQL, { consistency: 'stale' })).rows).toHaveLength(1);
  } finally {
    await client.close();
  }
});
