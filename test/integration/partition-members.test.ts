import { randomUUID } from 'node:crypto';
import { rmSync } from 'node:fs';
import { LedgerClient, partitionOfKey } from '../../src/client';
import { ledger } from '../cli/ledger/run-command';
import { ChangingCluster } from './changing-cluster';
import { documents, READY, startAll } from './new-clusters';

const PARTITIONS = 2;
const TIMEOUT_MS = 120_000;
const FLAGS = ['--partitions', String(PARTITIONS)];

/** An account in each partition. */
const NAMES = Array.from({ length: PARTITIONS }, (_, partition) => {
  for (let i = 0; ; i++) if (partitionOfKey(`till-${i}`, PARTITIONS) === partition) return `till-${i}`;
});

describe('members of a ledger with several partitions', () => {
  const cluster = new ChangingCluster(['node-2', 'node-3']);
  /** The expected balance of each account, in cents. */
  const cents = NAMES.map(() => 0);

  beforeAll(async () => {
    await startAll(cluster, ['node-1', 'node-2', 'node-3'], ['--bootstrap'], FLAGS);
    await cluster.ask('node-1', (client) =>
      client.openAccounts(NAMES.map((name) => ({ name, ledger: 'USD', minBalance: null }))),
    );
  });
  afterAll(() => cluster.close());

  /**
   * Pays from every partition to the next one, and once within the first. Then checks all balances on the given nodes.
   */
  async function pay(...nodes: readonly [string, ...string[]]): Promise<void> {
    const client = await LedgerClient.connect({
      addresses: [cluster.node(nodes[0]).addresses.rpc],
      timeoutMs: TIMEOUT_MS,
      refusals: 'return',
    });
    try {
      for (const [i, debitAccount] of NAMES.entries()) {
        const to = (i + 1) % PARTITIONS;
        const transfer = { id: randomUUID(), debitAccount, creditAccount: NAMES[to]!, amount: `0.0${i + 1}` };
        let { result } = await client.transfer(transfer);
        // Retry while a partition has no leader.
        for (
          const until = performance.now() + TIMEOUT_MS;
          result === 'transfer_under_way' && performance.now() < until;
        )
          ({ result } = await client.transfer(transfer));
        expect(result).toBe('ok');
        cents[i]! -= i + 1;
        cents[to]! += i + 1;
      }
    } finally {
      await client.close();
    }
    for (const node of nodes) expect(await balances(node)).toEqual(cents);
  }

  const balances = (node: string): Promise<number[]> =>
    cluster.ask(node, async (client) => {
      const all = await Promise.all(NAMES.map((name) => client.balance(name)));
      return all.map(({ posted }) => Math.round(100 * Number(posted)));
    });

  /**
   * Waits until the leaders of all partitions except 0 have started these membership changes for a node, after `since`.
   */
  async function untilChanged(node: string, changes: readonly string[], since: string, asked: string): Promise<void> {
    const made = (): Set<string> => {
      const lines = cluster.names.flatMap((name) => cluster.lines(name));
      const about = lines.filter((line) => line['msg'] === 'changing the members of a group' && line['node'] === node);
      const late = about.filter((line) => String(line['time']) >= since);
      return new Set(late.map((line) => `${String(line['change'])} ${String(line['group'])}`));
    };
    const wanted = changes.flatMap((change) => Array.from({ length: PARTITIONS - 1 }, (_, i) => `${change} ${i + 1}`));
    const done = async (): Promise<boolean> => {
      const found = made();
      return wanted.every((change) => found.has(change));
    };
    await cluster.node(asked).until(`${wanted.join(', ')} of ${node}`, TIMEOUT_MS, done);
  }

  const now = (): string => new Date().toISOString();

  const remove = (name: string, through: string): ReturnType<typeof ledger> =>
    ledger(['--addr', cluster.node(through).addresses.rpc, '--timeout', '60s', 'member', 'remove', name]);

  async function untilEnded(name: string): Promise<void> {
    const until = performance.now() + TIMEOUT_MS;
    while (cluster.node(name).isRunning && performance.now() < until) await new Promise((next) => setTimeout(next, 25));
    expect(cluster.node(name).isRunning).toBe(false);
  }

  test('a fourth node joins all partitions, and another one is removed from all of them', async () => {
    await pay('node-1', 'node-2', 'node-3');
    let since = now();
    await (await cluster.start('node-4', { flags: FLAGS })).untilReady(READY);
    await cluster.untilVoter('node-4', 'node-2');
    await untilChanged('node-4', ['promote'], since, 'node-2');
    await pay('node-4', 'node-1');
    since = now();
    expect(await remove('node-1', 'node-2')).toMatchObject({ exitCode: 0, stderr: '' });
    await untilEnded('node-1');
    await untilChanged('node-1', ['remove'], since, 'node-2');
    // A write that follows a change can only commit if the change has committed too.
    await pay('node-2');
    // Two of three nodes are a majority only if the new member votes and the old one no longer counts.
    await cluster.node('node-2').kill9();
    await pay('node-4', 'node-3');
  });

  test('a node that has lost its disk gets all partitions again', async () => {
    rmSync(cluster.node('node-2').dataDir, { recursive: true });
    const since = now();
    await (await cluster.start('node-2', { flags: FLAGS })).untilReady(READY);
    await cluster.untilVoter('node-2', 'node-3');
    // The member with the new disk is promoted, and the old member of the same name is removed.
    await untilChanged('node-2', ['promote', 'remove'], since, 'node-3');
    await pay('node-3');
    await cluster.node('node-4').stop();
    await pay('node-2', 'node-3');
  });

  test('the last of three nodes continues alone after a recovery, and others join and leave it', async () => {
    await Promise.all(['node-2', 'node-3'].map((name) => cluster.node(name).kill9()));
    for (const name of ['node-2', 'node-4']) rmSync(cluster.node(name).dataDir, { recursive: true });
    const { dataDir } = cluster.node('node-3');
    const [summary] = await documents(['recover', '--force-new-cluster', '--yes', '--data-dir', dataDir]);
    expect(summary).toMatchObject({ type: 'summary', nodeName: 'node-3' });
    await (await cluster.start('node-3', { again: [], flags: FLAGS })).untilReady(READY);
    await pay('node-3');
    const since = now();
    await (await cluster.start('node-5', { flags: FLAGS })).untilReady(READY);
    await cluster.untilVoter('node-5', 'node-3');
    await untilChanged('node-5', ['promote'], since, 'node-3');
    await pay('node-3');
    await (await cluster.start('node-6', { flags: [...FLAGS, '--non-voter'] })).untilReady(READY);
    await pay('node-6', 'node-5');
    await pay('node-5', 'node-3');
    // With two members, both have to agree to a removal.
    expect(await remove('node-3', 'node-5')).toMatchObject({ exitCode: 0, stderr: '' });
    await untilEnded('node-3');
    await pay('node-5', 'node-6');
    // A node without a vote is not needed for a majority.
    await cluster.node('node-6').stop();
    await pay('node-5');
  });
});
