import { chmodSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient, partitionOfKey } from '../../../src/client';
import { ClusterInProcess } from '../../support/cluster-process';
import { command, eventually, failureTable } from './failure-table';
import { SLOW_HEARTBEATS } from '../../support/slow-heartbeats';

let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;

const [debitAccount, creditAccount] = [...'abcdefghijkl'].filter((name) => partitionOfKey(name, 4) === 3);
let payments = 0;

async function pay(count: number) {
  const payment = { debitAccount, creditAccount, ledger: 'EUR', amount: '1', metadata: Buffer.alloc(1024) };
  await client.transfers(Array(count).fill(payment));
  payments += count;
}

/** Changes the modes as the kubelet does for `fsGroup`. */
function shareWithGroup(folder: string) {
  for (const name of ['', ...readdirSync(folder, { recursive: true, encoding: 'utf8' })]) {
    const stats = statSync(join(folder, name));
    chmodSync(join(folder, name), stats.mode | (stats.isDirectory() ? 0o2770 : 0o660));
  }
}

failureTable('three nodes with four partitions', {
  async start() {
    const flags = ['--partitions', '4', '--election-timeout', '2s-4s', '--catch-up-bytes', '1MiB'];
    cluster = await ClusterInProcess.start({ nodes: 3, processes: [0], flags: [...flags, ...SLOW_HEARTBEATS] });
    client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' });
    await client.createLedgers([{ code: 'EUR', scale: 0, autoOpen: true, defaultMinBalance: null }]);
    await pay(1);
    return cluster;
  },
  async stop() {
    await client?.close();
    await cluster?.close();
  },
  async checkAnswers(mayRefuse) {
    const read = client.balance(creditAccount!, mayRefuse ? { timeoutMs: 1_000 } : {}).then(({ posted }) => posted);
    expect([String(payments), 'refused']).toContain(await (mayRefuse ? read.catch(() => 'refused') : read));
  },
  rows: [
    {
      failure: 'a node restarts far behind in one partition',
      async inject() {
        await cluster.stop(2);
        for (let i = 0; i < 8; i++) await pay(700);
      },
      async meanwhile() {
        // This resolves at the first 200 of /readyz.
        await cluster.restart(2);
        const url = `http://${cluster.node(2).addresses.http}/api/v1/accounts/${creditAccount}/balance?consistency=stale`;
        expect(await (await fetch(url)).json()).toMatchObject({ posted: String(payments) });
      },
    },
    {
      failure: 'Kubernetes makes a volume group-readable',
      async inject() {
        await cluster.stop(2);
        shareWithGroup(cluster.node(2).dataDir);
        await cluster.restart(2);
      },
    },
    {
      failure: 'a node is down',
      inject: () => cluster.stop(2),
      reported: { cause: 'node_down', message: /one more node.*partitions 0, 1, 2, 3/, alert: 'LedgerNodeIsDown' },
      meanwhile: () =>
        eventually(async () => {
          expect((await client.members())[2]!.liveness).toMatch(/left|failed/);
          const stdout = expect.stringMatching(/node-3 +127\S+ +not_connected/);
          expect(await command(cluster, 'status')).toMatchObject({ exitCode: 0, stdout });
        }),
      repair: () => cluster.restart(2),
    },
    {
      failure: 'a majority is down',
      inject: () => Promise.all([cluster.kill9(0), cluster.node(1).discard()]),
      reported: { cause: 'no_leader', message: /partitions 0, 1, 2, 3 of the ledger/, alert: 'LedgerHasNoLeader' },
      async meanwhile() {
        const stderr = expect.stringContaining('Start node-1, node-2.');
        expect(await command(cluster, 'status')).toMatchObject({ exitCode: 1, stderr });
      },
      repair: () => Promise.all([cluster.restart(0), cluster.restart(1)]),
    },
  ],
});
