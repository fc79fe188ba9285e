import { Rules } from '../../../src/ledger/rules-versions';
import { NodesInProcess } from '../node-in-process';

test('a ledger with one partition refuses to keep it on three nodes', async () => {
  const nodes = new NodesInProcess();
  await nodes.start('a', new Rules());
  const client = await nodes.client('a');
  try {
    await expect(client.setPartitionReplicas(3)).rejects.toMatchObject({ reason: 'REPLICAS_INVALID' });
    expect((await client.partitions()).replicas).toBe('all');
  } finally {
    await client.close();
    await nodes.close();
  }
});
