/** A planted difference fails the tear-down of each kind of harness, which ends its nodes all the same. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client } from 'pg';
import { LedgerClient } from '../../src/client';
import { Rules } from '../../src/ledger/rules-versions';
import { type LedgerState } from '../../src/ledger/state';
import { HotWord } from '../../src/ledger/tables/account-table';
import { type LedgerNode } from '../../src/node/ledger-node';
import { InMemoryCluster } from '../client/in-memory-cluster';
import { DamagedCluster } from '../damage/damaged-cluster';
import { NodesInProcess } from '../node/node-in-process';
import { ClusterInProcess, type ClusterOptions, ClusterProcess, STEADY } from '../support/cluster-process';
import { lateFailures } from '../support/final-audit';
import { start, type TestPostgres } from '../support/postgres';
import { eventually } from '../support/until';
import { BootstrapMembers } from './bootstrap-members';

const program = join(__dirname, '../support/planted-books.cjs');
const timeoutMs = 120_000;

/** Returns the failures that the tear-down has noted, and keeps them from failing this test. */
const takeFailures = (): string => lateFailures!.splice(0).join('\n');

/** Of two partitions, a and c are in 0, and b and d in 1. The id may trigger a bug of planted-books.cjs. */
async function pay(addresses: string[], id: string, credentials: object = {}): Promise<void> {
  const client = await LedgerClient.connect({ ...credentials, addresses, timeoutMs, refusals: 'return' });
  try {
    await client.openAccounts([...'abcd'].map((name) => ({ name, ledger: 'USD', minBalance: null })));
    await client.transfer({ debitAccount: 'b', creditAccount: 'a', amount: '1' });
    await client.transfer({ id, debitAccount: 'b', creditAccount: 'd', amount: '1' });
  } finally {
    await client.close();
  }
}

async function failuresAfter(
  id: string,
  options: ClusterOptions,
  end: (cluster: ClusterProcess) => unknown,
  startCluster = () => ClusterProcess.start({ program, ...options }),
): Promise<string> {
  const cluster = await startCluster();
  try {
    await pay(cluster.addresses, id, cluster.credentials);
    await end(cluster);
  } finally {
    await cluster.close();
  }
  expect([cluster.nodes.some((node) => node.isRunning), existsSync(cluster.folder)]).toEqual([false, false]);
  return takeFailures();
}

async function untilAuditPasses({ addresses }: ClusterProcess): Promise<void> {
  const client = await LedgerClient.connect({ addresses, timeoutMs, refusals: 'return' });
  await eventually('a passed audit', async () => (await client.audit()).passed).finally(() => client.close());
}

function addCredit({ tables: { accounts } }: LedgerState): void {
  const handle = accounts.findText('c');
  accounts.hot.writablePageOf(handle)[accounts.hot.startOf(handle) + HotWord.CREDITS_POSTED]! += 1;
}

const stateOf = (node: LedgerNode): LedgerState => node['group']!['machine']['state'];

describe('ClusterProcess', () => {
  test('finds money between two partitions, on a suspended node with TLS', async () => {
    const options = { nodes: 1, tls: true, flags: ['--partitions', '2', ...STEADY] };
    const failures = await failuresAfter('plant:one-side', options, (cluster) => cluster.node(0).suspend());
    expect(failures).toContain('node-1: in_transit_unbalanced');
  });

  test('finds wrong books without a majority', async () => {
    const failures = await failuresAfter('plant:extra-credit', { nodes: 2 }, async (cluster) => {
      const read = async () =>
        (await fetch(`http://${cluster.node(1).addresses.http}/api/v1/accounts/c/balance`)).text();
      await eventually('the last node to apply the bug', async () => (await read()).match(/"posted": ?"[1-9]/));
      await cluster.kill9(0);
    });
    expect(failures).toContain('node-2: ledger_unbalanced');
  });

  test('accepts books that are broken on purpose', async () => {
    expect(await failuresAfter('plant:extra-credit', { nodes: 1 }, (cluster) => (cluster.hasBrokenBooks = true))).toBe(
      '',
    );
  });
});

describe('with Postgres', () => {
  let postgres: TestPostgres;
  beforeAll(async () => void (postgres = await start({ migrated: true })));
  afterAll(() => postgres?.stop());

  test.each([
    ['ClusterProcess finds a wrong balance', ClusterProcess, false, /projection_differs/],
    ['ClusterInProcess finds a wrong balance', ClusterInProcess, false, /projection_differs/],
    ['ClusterProcess leaves out a server that has stopped', ClusterProcess, true, /^$/],
  ])('%s', async (_name, harness, stops, expected) => {
    const options = { nodes: 1, database: await postgres.createDatabase() };
    const breakBalances = async (cluster: ClusterProcess): Promise<void> => {
      await untilAuditPasses(cluster);
      const sql = new Client(options.database);
      await sql.connect();
      await sql.query('UPDATE ledger.balances SET credits_posted = credits_posted + 3').finally(() => sql.end());
      if (stops) await postgres.kill9();
    };
    expect(await failuresAfter('good', options, breakBalances, () => harness.start(options))).toMatch(expected);
  });
});

test('a cluster of NodeProcess finds wrong books', async () => {
  const members = await BootstrapMembers.createNodes({ count: 1, flags: () => ['--bootstrap'] });
  const node = Object.assign(members.node(0), { program });
  try {
    node.start();
    await node.untilReady(timeoutMs);
    await pay([node.addresses.rpc], 'plant:extra-held');
  } finally {
    await members.close();
  }
  expect([takeFailures(), node.isRunning]).toEqual([expect.stringContaining('held_amount_wrong'), false]);
});

test('NodesInProcess finds wrong books', async () => {
  const nodes = new NodesInProcess();
  try {
    await nodes.start('n', new Rules());
    await pay([nodes.address('n')], 'good');
    addCredit(stateOf(nodes.node('n')));
  } finally {
    await nodes.close();
  }
  expect([takeFailures(), nodes.node('n')]).toEqual([expect.stringContaining('ledger_unbalanced'), undefined]);
});

test('DamagedCluster finds wrong books', async () => {
  const cluster = await DamagedCluster.at(mkdtempSync(join(tmpdir(), 'ledger-final-audit-')));
  try {
    expect(await cluster.start(0, true)).toBeUndefined();
    await pay([cluster.rpcAddress(0)], 'good');
    addCredit(stateOf(cluster.members[0]!.node));
  } finally {
    await cluster.stopAll();
    cluster.remove();
  }
  expect([takeFailures(), cluster.members[0]]).toEqual([expect.stringContaining('ledger_unbalanced'), undefined]);
});

test('InMemoryCluster finds wrong books, even if it refuses reads', async () => {
  const cluster = await InMemoryCluster.start(1);
  try {
    await pay(cluster.addresses, 'good');
    addCredit(cluster.shared['state']);
    cluster.shared.beforeRead = () => Promise.reject(new Error('The test refuses reads.'));
  } finally {
    await cluster.close();
  }
  expect(takeFailures()).toContain('ledger_unbalanced');
});

test('jest reports a noted failure for its test, or for the file if it comes from afterAll', () => {
  const jest = [require.resolve('jest/bin/jest'), '-i', '--testMatch', '**/support/late-failures.ts'];
  const { status, stderr } = spawnSync(process.execPath, jest, { cwd: join(__dirname, '../..'), encoding: 'utf8' });
  expect(status).toBe(1);
  for (const text of ['noted in a test', 'noted in afterEach', 'noted in afterAll', '2 failed', '2 passed'])
    expect(stderr).toContain(text);
});
