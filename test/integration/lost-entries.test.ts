/** One partition goes back in time, as after a restore from disk snapshots. Then the steps of docs/recovery.md follow. */
import { cpSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient } from '../../src/client';
import { runOffline } from '../offline/run-offline';
import { ClusterProcess } from '../support/cluster-process';
import { NodeInProcess } from '../support/node-in-process';
import { eventually } from '../support/until';

const TIMEOUT_MS = 120_000;
/** Of two partitions, a is in 0 and b is in 1. */
const pay = (id: string) => ({ id, debitAccount: 'b', creditAccount: 'a', amount: '5' });
let cluster: ClusterProcess;

/** Only the first two runs of each node end with a kill. */
let needsProcesses = true;

class Node extends NodeInProcess {
  override start(): void {
    this.getsProcess = needsProcesses;
    super.start();
  }
}

afterAll(() => cluster?.close());

async function withClient(work: (client: LedgerClient<'return'>) => Promise<unknown>): Promise<void> {
  const client = await LedgerClient.connect({
    addresses: cluster.addresses,
    timeoutMs: TIMEOUT_MS,
    refusals: 'return',
  });
  await work(client).finally(() => client.close());
}

async function whileStopped(step: (dataDir: string) => void): Promise<void> {
  await Promise.all(cluster.nodes.map((node) => node.kill9()));
  for (const { dataDir } of cluster.nodes) step(dataDir);
  await Promise.all(cluster.nodes.map((_, i) => cluster.restart(i)));
}

async function losePayment(): Promise<void> {
  await withClient(async (client) => {
    await client.openAccounts(['a', 'b'].map((name) => ({ name, ledger: 'USD', minBalance: null })));
    await client.transfer(pay('early'));
  });
  await whileStopped((dataDir) => cpSync(join(dataDir, 'groups/1'), `${dataDir}.image`, { recursive: true }));
  await withClient((client) => client.transfer(pay('late')));
  needsProcesses = false;
  await whileStopped((dataDir) => {
    // The node's database has a copy of the vote. If the two disagreed, the node would rejoin with a new identity.
    cpSync(join(dataDir, 'groups/1/vote'), join(`${dataDir}.image`, 'vote'));
    rmSync(join(dataDir, 'groups/1'), { recursive: true });
    renameSync(`${dataDir}.image`, join(dataDir, 'groups/1'));
  });
}

test('the cluster reports lost entries and refuses writes, until it is recovered', async () => {
  cluster = await ClusterProcess.start({ nodes: 3, flags: ['--partitions', '2'], nodeClassOf: () => Node });
  await losePayment();
  await withClient(async (client) => {
    const isReported = async () => (await client.health()).problems.some(({ cause }) => cause === 'entries_lost');
    await eventually('health to report the loss', isReported, TIMEOUT_MS);
    await expect(client.transfer(pay('new'))).rejects.toMatchObject({ reason: 'ENTRIES_LOST' });
    expect((await client.audit()).differences).toMatchObject([
      { cause: 'entries_lost', partitions: [1, 0], nodes: cluster.nodes.map(({ name }) => name) },
      { cause: 'in_transit_unbalanced', ledger: 'USD', amount: '5.00' },
    ]);
  });

  await Promise.all(cluster.nodes.map((node) => node.stop()));
  const [first, ...others] = cluster.nodes.map(({ dataDir }) => dataDir);
  const flags = ['--force-new-cluster', '--yes', '--data-dir', first!, '--partitions-from', ...others];
  const recovery = await runOffline(['recover', ...flags]);
  expect(recovery).toMatchObject({ code: 0, stdout: expect.stringContaining('are left out') });
  for (const directory of others) renameSync(directory, `${directory}.old`);
  await cluster.restart(0);
  await Promise.all([1, 2].map((i) => cluster.restart(i)));
  await withClient(async (client) => {
    const outcomes = await client.transfers([pay('early'), pay('late')]);
    expect(outcomes).toMatchObject([{ replayed: true }, { result: 'ok', replayed: false }]);
    expect((await client.balances(['a', 'b'])).balances).toMatchObject([{ posted: '10.00' }, { posted: '-10.00' }]);
    await eventually('a passed audit', async () => (await client.audit()).passed, TIMEOUT_MS);
  });
}, 480_000);
