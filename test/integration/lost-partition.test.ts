import { waitForPlacement } from '../../src/bench/spread-cluster';
import { LedgerClient, type LedgerPartitionView, partitionOfKey, uuidForPartition } from '../../src/client';
import { ClusterInProcess, FIRST_LEADER, STEADY } from '../support/cluster-process';
import { pinnedClient } from '../support/pinned-client';
import { command, eventually, failureTable } from './failures/failure-table';
import { Caller } from './upgrade/caller';
import { GrpcNodes } from './upgrade/grpc-nodes';
import { SLOW_HEARTBEATS } from '../support/slow-heartbeats';

/** One account in each of partitions 1 to 3. */
const [lostAccount, payer, payee] = [0, 1, 2].map((i) =>
  [...'abcdefghijklmnop'].find((name) => partitionOfKey(name, 3) === i)!,
);

let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;
let partition: LedgerPartitionView;
let lost: readonly string[];
let waitingSend: Promise<unknown>;

/** No node holds all partitions, so the old and the new coordinator both read some rows from other nodes. */
async function killCoordinatorUnderLoad() {
  const nodes = new GrpcNodes(cluster.addresses);
  const callers = Array.from({ length: 7 }, (_, number) => new Caller(nodes, number));
  const kill = async () => {
    await eventually(async () => expect(callers.filter(({ scenes }) => scenes === 2).length).toBeGreaterThan(1));
    await cluster.kill9(FIRST_LEADER);
  };
  try {
    await Promise.all([kill(), ...callers.map((caller) => caller.run(() => caller.scenes === 2))]);
    await Promise.all(callers.slice(0, 3).map((caller) => caller.repeatAll()));
  } finally {
    nodes.close();
    await cluster.restart(FIRST_LEADER);
  }
  for (const caller of callers) await caller.expectAnswersOfOnePartition();
}

/** Ends two nodes of partition 1, such that the other partitions keep their majorities. */
async function losePartition() {
  const [first, ...others] = await waitForPlacement(client, 5, 120_000);
  partition = first!;
  const pairs = partition.nodes.map((survivor) => partition.nodes.filter((name) => name !== survivor));
  lost = pairs.find((pair) => others.every(({ nodes }) => !pair.every((name) => nodes.includes(name))))!;
  await Promise.all(cluster.nodes.filter(({ name }) => lost.includes(name)).map((node) => node.discard()));
  // The send can be acknowledged only after the repair.
  waitingSend = Promise.allSettled([
    client.send({ amount: '1', from: [{ account: payer! }], to: [{ account: lostAccount! }] }, { timeoutMs: 480_000 }),
  ]);
}

/** The restarted coordinator has taken no write since its start. */
async function roundsGoOnThroughEveryNode() {
  for (const { addresses } of cluster.nodes.filter(({ isRunning }) => isRunning)) {
    const pinned = await pinnedClient(addresses.rpc);
    const payment = {
      id: uuidForPartition(2),
      debitAccount: payer!,
      creditAccount: payee!,
      amount: '1',
      if: [{ account: payee!, postedGte: '0' }],
    };
    expect(await pinned.transfer(payment).finally(() => pinned.close())).toMatchObject({ result: 'ok' });
  }
}

async function othersStayReadyAndRemovalIsRefused() {
  const survivor = cluster.nodes.find((node) => node.isRunning && partition.nodes.includes(node.name))!;
  await survivor.until('readiness with a warning', 120_000, async () => {
    const response = await fetch(`http://${survivor.addresses.http}/readyz`);
    return (await response.text()).includes('partition 1 of the ledger has no leader') && response.ok;
  });
  await survivor.until('the refusal of the removal', 120_000, async () => {
    const outcome = await client.removeMember(lost[0]!, { timeoutMs: 10_000 }).catch((error: unknown) => error);
    expect(outcome).toBeInstanceOf(Error);
    return (outcome as Error).message.includes('would have no majority');
  });
  expect((await command(cluster, 'status')).exitCode).toBe(1);
}

failureTable('five nodes with three replicas of each partition', {
  async start() {
    cluster = await ClusterInProcess.start({
      nodes: 5,
      processes: [FIRST_LEADER],
      flags: ['--partitions', '4', '--partition-replicas', '3', ...STEADY, ...SLOW_HEARTBEATS],
    });
    client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000, refusals: 'return' });
    await waitForPlacement(client, 5, 120_000);
    await client.openAccounts(
      [lostAccount!, payer!, payee!].map((name) => ({ name, ledger: 'USD', minBalance: null })),
    );
    return cluster;
  },
  async stop() {
    await client?.close();
    await cluster?.close();
  },
  rows: [
    { failure: 'a coordinator that lacks partitions is killed', inject: killCoordinatorUnderLoad },
    {
      failure: 'a partition loses two of its three nodes',
      inject: losePartition,
      reported: { cause: 'no_leader', message: /Writes to partitions? 1/, alert: 'LedgerHasNoLeader' },
      async meanwhile(untilReported) {
        await untilReported({
          cause: 'cross_partition_stuck',
          message: /no progress in partition 1 /,
          alert: 'LedgerCrossPartitionIsStuck',
        });
        await roundsGoOnThroughEveryNode();
        await othersStayReadyAndRemovalIsRefused();
      },
      async repair() {
        await Promise.all(cluster.nodes.flatMap((node, i) => (node.isRunning ? [] : [cluster.restart(i)])));
        expect(await waitingSend).toMatchObject([{ value: { result: 'ok' } }]);
        expect(await client.balance(lostAccount!)).toMatchObject({ posted: '1.00' });
      },
    },
  ],
});
