import { LedgerClient } from '../../src/client';
import { ClusterInProcess } from '../support/cluster-process';

test('a new cluster with four partitions survives the loss of its first node once no partition is moving', async () => {
  const cluster = await ClusterInProcess.start({ nodes: 3, processes: [0], flags: ['--partitions', '4'] });
  try {
    await cluster.kill9(0);
    const client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000, refusals: 'return' });
    // A new ledger is written to every partition.
    const created = await client.createLedgers([{ code: 'EUR', scale: 2 }]).finally(() => client.close());
    expect(created).toMatchObject([{ result: 'ok' }]);
  } finally {
    await cluster.close();
  }
}, 200_000);
