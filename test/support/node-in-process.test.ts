import { LedgerClient } from '../../src/client';
import { ClusterInProcess } from './cluster-process';
import type { NodeInProcess } from './node-in-process';

describe('a cluster in the test’s process', () => {
  let cluster: ClusterInProcess;
  let client: LedgerClient<'return'>;

  beforeAll(async () => {
    cluster = await ClusterInProcess.start({ nodes: 3, tls: true, flags: ['--partitions', '2'] });
    client = await LedgerClient.connect({ addresses: cluster.addresses, ...cluster.credentials, refusals: 'return' });
    await client.transfer({ debitAccount: 'Alice', creditAccount: 'Bob', amount: '1.00' });
  });

  afterAll(async () => {
    await client.close();
    await cluster.close();
  });

  it('stops and restarts its leader, and keeps the log of each node apart', async () => {
    const leader = await cluster.leader();

    expect(await cluster.stop(leader)).toEqual({ code: 0, signal: null });
    await cluster.restart(leader);

    expect(cluster.nodes.filter((node) => node.log(Infinity).includes('"msg":"stopped"'))).toEqual([
      cluster.node(leader),
    ]);
    expect(await cluster.node(leader).metrics()).toContain('ledger_log_next_offset');
  });

  it('reports a start that fails with the status and the message of the program', async () => {
    const node = cluster.node(2);
    const { flags } = node;
    await node.stop();
    node.flags = [...flags, '--snapshot-bytes', 'much'];

    await expect(cluster.restart(2)).rejects.toThrow(/status 2.*ledger-node: --snapshot-bytes/s);

    node.flags = flags;
    await cluster.restart(2);
  });

  it('refuses what only a process can do', async () => {
    await expect(cluster.kill9(0)).rejects.toThrow('has no SIGKILL');
    expect(() => cluster.node(0).suspend()).toThrow('has no SIGSTOP');
  });

  it('has nodes that the final audit can check completely', async () => {
    await cluster.untilSettled();

    expect(await (cluster.node(0) as NodeInProcess).audit()).toEqual({ differences: [], unchecked: [] });
  });
});
