/** Follows the procedure in docs/recovery.md for an entry that ends every node. */
import { spawnSync } from 'node:child_process';
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient, partitionOfKey } from '../../src/client';
import { ClusterProcess } from '../support/cluster-process';
import { eventually } from '../support/until';

const program = join(__dirname, '../support/failing-entry.cjs');
const ACCOUNTS = ['a', 'b', 'c', 'd'];
const payments = ACCOUNTS.map((name) => ({ id: `to-${name}`, debitAccount: 'bank', creditAccount: name, amount: '5' }));
const command = (...words: string[]) => spawnSync(process.execPath, [program, ...words], { encoding: 'utf8' });

async function withClient(cluster: ClusterProcess, work: (client: LedgerClient) => Promise<void>): Promise<void> {
  const client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000 });
  await work(client).finally(() => client.close());
}

/** Restarts the nodes, as a service manager does, until each has ended at the entry. Returns that entry. */
async function untilAllFail({ nodes }: ClusterProcess): Promise<string> {
  const entries = () => nodes.map((node) => /"entry":"(\d+:\d+)".*a planted bug/.exec(node.log(1 << 20))?.[1]);
  const haveAllFailed = () => {
    if (!entries().includes(undefined)) return true;
    for (const node of nodes) if (!node.isRunning) node.start();
    return false;
  };
  await eventually('every node to name the entry', haveAllFailed, 180_000);
  expect(new Set(entries()).size).toBe(1);
  return entries()[0]!;
}

async function breakCluster(cluster: ClusterProcess, partitions: number): Promise<string> {
  let entry = '';
  await withClient(cluster, async (client) => {
    await client.openAccounts(['bank', ...ACCOUNTS].map((name) => ({ name, ledger: 'USD', minBalance: null })));
    for (const { name } of cluster.nodes) await client.takeSnapshot(name);
    await client.transfers(payments);
    const debitAccount = ACCOUNTS.find((name) => partitionOfKey(name, partitions) > 0) ?? 'a';
    const fatal = { debitAccount, creditAccount: 'bank', amount: '1', metadata: Buffer.from('fails-when-applied') };
    const outcome = Promise.allSettled([client.transfer(fatal)]);
    entry = await untilAllFail(cluster);
    await client.close();
    expect(await outcome).toMatchObject([{ status: 'rejected' }]);
  });
  await Promise.all(cluster.nodes.map((node) => node.kill9()));
  return entry;
}

test.each([1, 4])(
  'a cluster with %i partitions comes back without the entry, and with all acknowledged writes',
  async (partitions) => {
    const cluster = await ClusterProcess.start({ nodes: 3, program, flags: ['--partitions', `${partitions}`] });
    try {
      const entry = await breakCluster(cluster, partitions);
      const [first, ...others] = cluster.nodes.map(({ dataDir }) => dataDir);
      const flags = ['--force-new-cluster', '--yes', '--data-dir', first!, '--partitions-from', ...others];
      const recover = (before: string) => command('recover', ...flags, '--before-entry', before);
      expect(recover(`${entry}000`)).toMatchObject({ status: 2, stderr: expect.stringContaining('ends with entry') });
      expect(recover('0:2')).toMatchObject({ status: 2, stderr: expect.stringContaining('was applied') });
      expect(recover(entry)).toMatchObject({ status: 0, stdout: expect.stringContaining('are left out') });

      for (const directory of others) renameSync(directory, `${directory}.old`);
      await cluster.restart(0);
      await Promise.all([1, 2].map((i) => cluster.restart(i)));
      await withClient(cluster, async (client) => {
        expect(await client.transfers(payments)).toMatchObject(payments.map(() => ({ result: 'ok', replayed: true })));
        expect(await client.transfer({ ...payments[0]!, id: 'later' })).toMatchObject({ result: 'ok' });
        expect(await client.balance('bank')).toMatchObject({ posted: '-25.00' });
      });
    } finally {
      await cluster.close();
    }
  },
  480_000,
);
