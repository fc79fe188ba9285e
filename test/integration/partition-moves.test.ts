/** An existing cluster spreads its partitions, grows and shrinks, while clients write and read. */
import { cpSync, existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { freePorts } from '../../src/bench/free-ports';
import { type NodeProcess } from '../../src/bench/node-process';
import { waitForPlacement } from '../../src/bench/spread-cluster';
import { LedgerClient, partitionOfKey } from '../../src/client';
import { ledger } from '../cli/ledger/run-command';
import { ClusterInProcess, type ClusterProcess } from '../support/cluster-process';
import { auditAndKill } from '../support/final-audit';
import { HttpReceiver } from '../support/http-receiver';
import { pinnedClient } from '../support/pinned-client';
import { runOffline } from '../offline/run-offline';
import { NodeInProcess } from '../support/node-in-process';
import { SLOW_HEARTBEATS } from '../support/slow-heartbeats';

const PARTITIONS = 4;
const ACCOUNTS = Array.from({ length: 12 }, (_, i) => `account-${i}`);
const WRITERS = 3;
/** Keeps the load light, because the test is about moves and not about rates. */
const PAUSE_MS = 200;
const TIMERS = ['--election-timeout', '2s-4s', ...SLOW_HEARTBEATS];
const TIMEOUT_MS = 600_000;

let cluster: ClusterProcess;
let client: LedgerClient<'return'>;
/** The balances that follow from the acknowledged transfers. */
const expected = new Map(ACCOUNTS.map((name) => [name, 0]));
let transfers = 0;

beforeAll(async () => {
  cluster = await ClusterInProcess.start({
    nodes: 6,
    spares: 3,
    processes: [4],
    flags: ['--partitions', String(PARTITIONS), '--webhook-allow', '127.0.0.1', ...TIMERS],
  });
  client = await LedgerClient.connect({
    addresses: cluster.addresses.slice(0, 3),
    timeoutMs: 120_000,
    refusals: 'return',
  });
  await client.openAccounts(ACCOUNTS.map((name) => ({ name, ledger: 'USD', minBalance: null })));
});

afterAll(async () => {
  await client?.close();
  await cluster?.close();
});

/** The number of requests with transfers that clients have sent to the node. */
async function requestsAt({ addresses }: NodeProcess): Promise<number> {
  const view = await (await fetch(`http://${addresses.http}/api/v1/cluster`)).json();
  return (view as { write_seconds: { counts: number[] } }).write_seconds.counts.reduce((sum, count) => sum + count);
}

async function balancesFrom(from: LedgerClient<'return'>): Promise<Map<string, number>> {
  const { balances } = await from.balances(ACCOUNTS);
  return new Map(ACCOUNTS.map((name, i) => [name, Number(balances[i]?.posted)]));
}

async function payOnce(): Promise<void> {
  const n = transfers++;
  const [debitAccount, creditAccount] = [ACCOUNTS[n % 12]!, ACCOUNTS[(n + 1 + (n % 11)) % 12]!];
  // Every other id is a text, which has to be claimed.
  const transfer = { debitAccount, creditAccount, amount: '1', ...(n % 2 === 0 && { id: `payment-${n}` }) };
  expect((await client.transfer(transfer)).result).toBe('ok');
  expected.set(debitAccount, expected.get(debitAccount)! - 1).set(creditAccount, expected.get(creditAccount)! + 1);
}

async function expectZeroSum(): Promise<void> {
  expect([...(await balancesFrom(client)).values()].reduce((sum, posted) => sum + posted)).toBe(0);
}

/** Runs `change` while no transfer may fail, and every read must sum to zero. Then compares all balances. */
async function underLoad(change: () => Promise<unknown>): Promise<void> {
  let isDone = false;
  const repeat = async (step: () => Promise<void>, pauseMs: number): Promise<void> => {
    for (; !isDone; await pause(pauseMs)) await step();
  };
  const writers = Array.from({ length: WRITERS }, () => repeat(payOnce, PAUSE_MS));
  await Promise.all([...writers, repeat(expectZeroSum, 2 * PAUSE_MS), change().finally(() => (isDone = true))]);
  expect(await balancesFrom(client)).toEqual(expected);
}

const holds = (node: NodeProcess, group: number): boolean =>
  existsSync(join(node.dataDir, 'groups', String(group), 'log'));
const heldBy = (node: NodeProcess): number[] => [1, 2, 3].filter((group) => holds(node, group));

/** Starts the node of a restored directory, and compares all balances. */
async function expectRestored(name: string, folder = cluster.folder): Promise<void> {
  const [rpc = '', gossip = '', http = ''] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const addresses = { rpc, gossip, http };
  const node = new NodeInProcess(name, addresses, folder, ['--database-url', 'off'], { first: [], again: [] });
  node.start();
  try {
    await node.untilReady(TIMEOUT_MS);
    const restored = await pinnedClient(addresses.rpc);
    expect(await balancesFrom(restored).finally(() => restored.close())).toEqual(expected);
  } finally {
    await auditAndKill([node]);
  }
}

test(
  'a cluster with four nodes switches over without downtime',
  async () => {
    await underLoad(async () => {
      await cluster.restart(3);
      await cluster.node(3).until('all partitions', TIMEOUT_MS, async () => heldBy(cluster.node(3)).length === 3);
      expect((await ledger(['--addr', cluster.addresses[0]!, 'partition', 'replicas', '3'])).exitCode).toBe(0);
      await waitForPlacement(client, 4, TIMEOUT_MS);
    });
  },
  TIMEOUT_MS,
);

test(
  'it grows to six nodes, although one is killed while a partition moves to it',
  async () => {
    const [fifth, sixth] = [cluster.node(4), cluster.node(5)];
    await underLoad(async () => {
      fifth.start();
      await fifth.until('the start of a move', TIMEOUT_MS, async () => heldBy(fifth).length > 0);
      await fifth.kill9();
      const before = transfers;
      await cluster.node(0).until('more transfers', TIMEOUT_MS, async () => transfers > before + 20);
      fifth.start();
      sixth.start();
      await waitForPlacement(client, 6, TIMEOUT_MS);
    });
    const copies = (): number => cluster.nodes.flatMap(heldBy).length;
    await sixth.until('the removal of the moved files', TIMEOUT_MS, async () => copies() === 9);
    const old = { id: 'payment-0', debitAccount: ACCOUNTS[5]!, creditAccount: ACCOUNTS[6]!, amount: '1' };
    expect((await client.transfer(old)).result).toBe('exists_with_different_debit_account');
  },
  TIMEOUT_MS,
);

test(
  "the client sends each transfer to the leader of its payer's partition",
  async () => {
    const reachesLeader = async (partition: number): Promise<boolean> => {
      const { leader } = (await client.partitions()).partitions[partition]!;
      const node = cluster.nodes.find(({ name }) => name === leader);
      if (!node) return false;
      const before = await requestsAt(node);
      // The transfer is refused, which leaves the balances as they are.
      const debitAccount = ACCOUNTS.find((name) => partitionOfKey(name, PARTITIONS) === partition)!;
      await client.transfer({ debitAccount, creditAccount: 'nobody', amount: '1' });
      return (await requestsAt(node)) > before;
    };
    // The client may not know the newest leaders yet.
    for (const partition of [1, 2, 3])
      await cluster.node(0).until('a transfer at the leader', TIMEOUT_MS, () => reachesLeader(partition));
  },
  TIMEOUT_MS,
);

test(
  'the webhooks of a leader that lacks partitions post the records of all',
  async () => {
    const posted = new Set<number>();
    const receiver = new HttpReceiver(
      ({ body }) => void posted.add((JSON.parse(body) as { partition: number }).partition),
    );
    await receiver.listen();
    await client.createWebhook('hook', receiver.url());
    await underLoad(() => cluster.node(0).until('events', TIMEOUT_MS, async () => posted.size === PARTITIONS));
    await client.deleteWebhook('hook');
    receiver.close();
  },
  TIMEOUT_MS,
);

test(
  'a backup through one node restores, and the stopped nodes together can be backed up and recovered',
  async () => {
    const [online, offline] = [join(cluster.folder, 'online.backup'), join(cluster.folder, 'offline.backup')];
    expect(await runOffline(['backup', '--addr', cluster.addresses[5]!, '--to', online])).toMatchObject({ code: 0 });
    await auditAndKill(cluster.nodes);
    const [first = '', ...others] = cluster.nodes.map(({ dataDir }) => dataDir);
    const alone = await runOffline(['recover', '--force-new-cluster', '--yes', '--data-dir', first]);
    expect(alone).toMatchObject({ code: 1, stderr: expect.stringContaining('with --partitions-from') });
    const verified = await runOffline(['verify', '--data-dir', first]);
    expect(verified).toMatchObject({ code: 0, stdout: expect.stringContaining('\nclean in this directory only') });
    const together = await runOffline(['backup', '--data-dir', first, '--to', offline, '--partitions-from', ...others]);
    expect(together).toMatchObject({ code: 0 });
    for (const [name, file] of Object.entries({ online, offline })) {
      const restore = ['restore', '--from', file, '--data-dir', join(cluster.folder, name), '--node-name', name];
      expect(await runOffline(restore)).toMatchObject({ code: 0 });
      await expectRestored(name);
    }
    const copy = join(cluster.folder, 'recovered', 'node-1');
    cpSync(first, copy, { recursive: true });
    const recover = ['recover', '--force-new-cluster', '--yes', '--data-dir', copy, '--partitions-from', ...others];
    expect(await runOffline(recover)).toMatchObject({ code: 0 });
    expect((await runOffline(['confirm', '--data-dir', copy])).stdout).toContain('is confirmed');
    await expectRestored('node-1', dirname(copy));
    await Promise.all(cluster.nodes.map((_, i) => cluster.restart(i)));
  },
  TIMEOUT_MS,
);

test(
  'it shrinks to three nodes, without waiting between the removals',
  async () => {
    await underLoad(async () => {
      for (const name of ['node-2', 'node-4', 'node-6']) await client.removeMember(name);
      const partitions = await waitForPlacement(client, 3, TIMEOUT_MS);
      expect(partitions.map(({ nodes }) => nodes.join())).toEqual(Array(3).fill('node-1,node-3,node-5'));
    });
  },
  TIMEOUT_MS,
);
