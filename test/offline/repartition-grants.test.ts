import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { type LedgerClient } from '../../src/client';
import { Rules, RULES_VERSIONS } from '../../src/ledger/rules-versions';
import { DirectorySource } from '../../src/offline/directory-source';
import { NewPartition } from '../../src/offline/repartition/new-partition';
import { repartition } from '../../src/offline/repartition/repartition';
import { NodeFiles } from '../../src/platform/node-files';
import { polledEvents } from '../events/event-ledger';
import { portOf } from '../node/groups/streams';
import { NodesInProcess } from '../node/node-in-process';
import { eventually } from '../support/until';
import { type CreditHistory, makeCreditHistory } from './credit-history';

jest.setTimeout(240_000);

const files = new NodeFiles();
const clusters: NodesInProcess[] = [];
let original: NodesInProcess;
let history: CreditHistory;
let alerts: unknown;

function newCluster(): NodesInProcess {
  return clusters[clusters.push(new NodesInProcess()) - 1]!;
}

async function whileRunning(
  cluster: NodesInProcess,
  work: (client: LedgerClient<'return'>) => Promise<unknown>,
  rules = new Rules(),
): Promise<void> {
  await cluster.start('a', rules);
  await eventually('the partitions', () => portOf(cluster.node('a')).cluster.readiness().ready);
  const client = await cluster.client('a');
  await work(client).finally(() => client.close());
  await cluster.stop('a');
}

async function divide(from: NodesInProcess, to: NodesInProcess, partitions: number, placementKeys: boolean) {
  const source = await DirectorySource.open(files, join(from.folder, 'a'), () => undefined);
  const target = { nodeName: 'a', dataDir: join(to.folder, 'a'), partitions, placementKeys };
  return repartition({ source, files, ...target, expectedBytes: 0, onProgress: () => undefined });
}

/** Returns the `spendable` in the event of each request that has one. */
async function alertsOf(client: LedgerClient<'return'>): Promise<object> {
  const pairs = (await polledEvents(client)).flatMap(({ data }) =>
    'transfers' in data
      ? (data.balances ?? []).flatMap(({ spendable }) => (spendable ? [[data.id, spendable]] : []))
      : [],
  );
  return Object.fromEntries(pairs);
}

beforeAll(async () => {
  original = newCluster();
  await whileRunning(original, async (client) => {
    history = await makeCreditHistory(client);
    alerts = await alertsOf(client);
  });
});

afterEach(() => jest.restoreAllMocks());

afterAll(async () => {
  for (const cluster of clusters) await cluster.close();
});

test('grants, their order, retries and events stay the same when a ledger is divided and joined again', async () => {
  expect(alerts).toHaveProperty('mixed');
  let from = original;
  for (const partitions of [4, 3, 1]) {
    const to = newCluster();
    expect(await divide(from, to, partitions, true)).toMatchObject({ changedRefusals: 0 });
    await whileRunning(to, async (client) => {
      await history.expectSameAnswers(client);
      await history.expectSameState(client);
      expect(await alertsOf(client)).toEqual(alerts);
    });
    from = to;
  }
});

test("an owner's spending limit still counts what its grants have paid", async () => {
  const [from, to] = [newCluster(), newCluster()];
  const parties = { from: [{ account: '{c8}', grants: true }], to: [{ account: 'bank' }] };
  await whileRunning(from, async (client) => {
    await client.openAccounts([
      { name: 'bank', ledger: 'USD', minBalance: null },
      { name: '{c8}', ledger: 'USD', spendingLimits: [{ per: 'transaction', amount: '10' }] },
      { name: '{c8}:pack', ledger: 'USD', grant: { of: '{c8}' } },
    ]);
    await client.transfer({ debitAccount: 'bank', creditAccount: '{c8}:pack', amount: '50' });
    await client.send({ id: 'job', amount: '8', pending: true, ...parties });
  });
  await divide(from, to, 4, true);
  await whileRunning(to, async (client) => {
    const { transfers } = await client.getTransaction('job');
    expect((await client.adjust(transfers[0]!.id, { amount: '11' })).result).toBe('spending_limit_exceeded');
  });
});

test('without placement keys, the command names the grant that it would separate, and creates nothing', async () => {
  const to = newCluster();
  await expect(divide(original, to, 4, false)).rejects.toThrow(
    /the grant "\{c7\}:\w+" and its owner "\{c7\}" would be in different partitions.*Add --placement-keys/,
  );
  expect(existsSync(join(to.folder, 'a'))).toBe(false);
});

test('if the names have no key, the command recommends names with one', async () => {
  const from = newCluster();
  const grants = ['may', 'june', 'july'].map((month) => ({ name: `c7:${month}`, grant: { of: 'c7' } }));
  await whileRunning(from, (client) =>
    client.openAccounts([{ name: 'c7' }, ...grants].map((account) => ({ ledger: 'USD', ...account }))),
  );
  await expect(divide(from, newCluster(), 4, true)).rejects.toThrow(/its owner "c7".*placement key in both names/);
});

test('a ledger under rules version 7 stays under them, so that an older program can run it', async () => {
  const [from, to, rules] = [newCluster(), newCluster(), new Rules(RULES_VERSIONS.slice(0, 7))];
  await whileRunning(from, (client) => client.openAccounts([{ name: 'c7', ledger: 'USD' }]), rules);
  const finish = jest.spyOn(NewPartition.prototype, 'finish');
  await divide(from, to, 2, false);
  await divide(from, newCluster(), 1, false);
  expect(finish.mock.calls).toEqual([true, true, false].map((isPartitioned) => [7, isPartitioned, expect.anything()]));
  await whileRunning(to, (client) => client.balance('c7'), rules);
});
