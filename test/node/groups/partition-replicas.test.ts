import { Rules, RULES_VERSIONS } from '../../../src/ledger/rules-versions';
import { NodesInProcess } from '../node-in-process';

test.each([
  ['a cluster that is not fully upgraded', '2', new Rules(RULES_VERSIONS.slice(0, 3)), 'RULES_TOO_OLD'],
  ['a ledger with one partition', '1', new Rules(), 'REPLICAS_INVALID'],
])('%s refuses to keep its partitions on three nodes', async (_, partitions, rules, reason) => {
  const nodes = new NodesInProcess({ partitions });
  await nodes.start('a', rules);
  const client = await nodes.client('a');
  try {
    await expect(client.setPartitionReplicas(3)).rejects.toMatchObject({ reason });
    expect((await client.partitions()).replicas).toBe('all');
  } finally {
    await client.close();
    await nodes.close();
  }
});
