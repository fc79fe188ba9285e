import { LedgerClient } from '../../src/client';
import { ClusterProcess, STEADY } from '../support/cluster-process';

test('when a partition loses two of its three nodes, the others stay ready and neither node can be removed', async () => {
  const cluster = await ClusterProcess.start({
    nodes: 5,
    flags: ['--partitions', '3', '--partition-replicas', '3', ...STEADY],
  });
  const client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000 });
  try {
    const { nodes, leader } = (await client.partitions()).partitions[1]!;
    const lost = [leader, nodes.find((name) => name !== leader)];
    await Promise.all(cluster.nodes.filter(({ name }) => lost.includes(name)).map((node) => node.kill9()));
    const survivor = cluster.nodes.find((node) => node.isRunning && nodes.includes(node.name))!;
    await survivor.until('readiness with a warning', 120_000, async () => {
      const response = await fetch(`http://${survivor.addresses.http}/readyz`);
      return (await response.text()).includes('partition 1 of the ledger has no leader') && response.ok;
    });
    await survivor.until('the refusal of the removal', 120_000, async () => {
      const outcome = await client.removeMember(leader, { timeoutMs: 10_000 }).catch((error: unknown) => error);
      expect(outcome).toBeInstanceOf(Error);
      return (outcome as Error).message.includes('would have no majority');
    });
  } finally {
    await client.close();
    await cluster.close();
  }
});
