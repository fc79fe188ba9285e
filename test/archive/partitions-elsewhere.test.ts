import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { waitForPlacement } from '../../src/bench/spread-cluster';
import { LedgerClient } from '../../src/client';
import { runOffline } from '../offline/run-offline';
import { ClusterInProcess, type ClusterProcess, STEADY } from '../support/cluster-process';
import { eventually } from '../support/until';
import { restoreInto, TIMEOUT_MS, withNode } from './restored-node';
import { SLOW_HEARTBEATS } from '../support/slow-heartbeats';

const ACCOUNTS = Array.from({ length: 12 }, (_, i) => `account-${i}`);
const folder = mkdtempSync(join(tmpdir(), 'ledger-archive-'));
const archive = join(folder, 'archive');

let cluster: ClusterProcess | undefined;
let client: LedgerClient<'return'>;

afterAll(async () => {
  await client?.close();
  await cluster?.close();
  rmSync(folder, { recursive: true, force: true });
});

async function pay(round: number): Promise<void> {
  const payments = ACCOUNTS.map((debitAccount, i) => ({
    id: `payment ${round} ${i}`,
    debitAccount,
    creditAccount: ACCOUNTS[(i + round) % ACCOUNTS.length]!,
    amount: `${2 ** i}`,
  }));
  await eventually('the payments', async () =>
    (await client.transfers(payments)).every(({ result }) => result === 'ok'),
  );
}

async function payAndArchive(round: number): Promise<void> {
  await pay(round);
  const groups = (await client.status()).flatMap(({ status }) => status?.groups ?? []);
  const isArchived = async (): Promise<boolean> => {
    // The nodes upload once a second, and each check replays the whole archive.
    await setTimeout(1_000);
    const { stdout } = await runOffline(['verify', '--from', archive, '--json']);
    const archived = JSON.parse(stdout.trim().split('\n').at(-1)!).groups as { lastIndex: number }[];
    return groups.every(({ group, appliedIndex }) => archived[group]!.lastIndex >= appliedIndex);
  };
  await eventually('the uploads', isArchived, TIMEOUT_MS);
}

async function balancesOf(source: LedgerClient<'return'>): Promise<unknown[]> {
  return Promise.all(ACCOUNTS.map(async (account) => (await source.balance(account)).posted));
}

test('nodes confirm the partitions that they lack with their peers, also while peers are down or stopping', async () => {
  mkdirSync(archive);
  const flags = [
    '--partitions',
    '5',
    '--partition-replicas',
    '3',
    '--archive-url',
    archive,
    '--archive-interval',
    '1s',
  ];
  cluster = await ClusterInProcess.start({
    nodes: 4,
    processes: [3],
    flags: [...flags, ...STEADY, ...SLOW_HEARTBEATS],
  });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: TIMEOUT_MS, refusals: 'return' });
  await waitForPlacement(client, 4, TIMEOUT_MS);
  await client.createLedgers([{ code: 'EUR', scale: 2 }]);
  await client.openAccounts(ACCOUNTS.map((name) => ({ name, ledger: 'EUR', minBalance: null })));
  await payAndArchive(1);
  await cluster.kill9(3);
  await payAndArchive(2);
  await payAndArchive(3);
  await cluster.restart(3);
  await pay(4);
  const balances = await balancesOf(client);
  for (const node of cluster.nodes) await node.stop();
  await restoreInto(folder, 'restored', ['--from', archive]);
  await withNode(folder, 'restored', ['--database-url', 'off'], async (restored) => {
    expect(await balancesOf(restored)).toEqual(balances);
  });
});
