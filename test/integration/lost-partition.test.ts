import { LedgerClient, type LedgerPartitionView } from '../../src/client';
import { ClusterProcess, STEADY } from '../support/cluster-process';
import { command, failureTable } from './failures/failure-table';

let cluster: ClusterProcess;
let client: LedgerClient;
let partition: LedgerPartitionView;

async function othersStayReadyAndRemovalIsRefused() {
  const survivor = cluster.nodes.find((node) => node.isRunning && partition.nodes.includes(node.name))!;
  await survivor.until('readiness with a warning', 120_000, async () => {
    const response = await fetch(`http://${survivor.addresses.http}/readyz`);
    return (await response.text()).includes('partition 1 of the ledger has no leader') && response.ok;
  });
  await survivor.until('the refusal of the removal', 120_000, async () => {
    const outcome = await client.removeMember(partition.leader, { timeoutMs: 10_000 }).catch((error: unknown) => error);
    expect(outcome).toBeInstanceOf(Error);
    return (outcome as Error).message.includes('would have no majority');
  });
  expect((await command(cluster, 'status')).exitCode).toBe(1);
}

failureTable('five nodes with three replicas of each partition', {
  async start() {
    cluster = await ClusterProcess.start({
      nodes: 5,
      flags: ['--partitions', '3', '--partition-replicas', '3', ...STEADY],
    });
    client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000 });
    return cluster;
  },
  async stop() {
    await client?.close();
    await cluster?.close();
  },
  rows: [
    {
      failure: 'a partition loses two of its three nodes',
      async inject() {
        await cluster.node(0).until('a leader of partition 1', 120_000, async () => {
          partition = (await client.partitions()).partitions[1]!;
          return partition.leader !== '';
        });
        const lost = [partition.leader, partition.nodes.find((name) => name !== partition.leader)];
        await Promise.all(cluster.nodes.filter(({ name }) => lost.includes(name)).map((node) => node.kill9()));
      },
      reported: { cause: 'no_leader', message: /Writes to partitions? 1/, alert: 'LedgerHasNoLeader' },
      meanwhile: othersStayReadyAndRemovalIsRefused,
      repair: () => Promise.all(cluster.nodes.flatMap((node, i) => (node.isRunning ? [] : [cluster.restart(i)]))),
    },
  ],
});
