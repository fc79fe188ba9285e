// 6. Reads on followers: every node applies the log and serves reads from its own state.
import { LedgerClient } from '../../../dist/client/index.js';

export async function readModels({ say, cluster, client }) {
  await client.transfer({ debitAccount: 'A', creditAccount: 'C', amount: '0.50' });
  const show = async () => {
    for (const node of cluster.nodes.filter(({ isRunning }) => isRunning)) {
      const reader = await LedgerClient.connect({ addresses: [node.addresses.rpc] });
      say(`${node.name}: C has ${(await reader.balance('C')).posted}`);
      await reader.close();
    }
  };
  await show();
  const leader = await cluster.leader();
  await cluster.kill9(leader);
  say('the leader is killed:');
  await cluster.leader();
  await show();
  await cluster.restart(leader);
}
