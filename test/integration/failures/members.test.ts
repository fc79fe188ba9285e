import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '../../../src/bench/free-ports';
import { httpGet } from '../../../src/bench/http-get';
import { type NodeProcess } from '../../../src/bench/node-process';
import { LedgerClient } from '../../../src/client';
import { ClusterInProcess } from '../../support/cluster-process';
import { disguiseCopy } from '../../support/disk-image';
import { NodeInProcess } from '../../support/node-in-process';
import { command, eventually, type FailureRow, failureTable } from './failure-table';
import { SLOW_HEARTBEATS } from '../../support/slow-heartbeats';

const ZONES = ['a', 'b', 'c', 'c'];
const FLAGS = ['--election-timeout', '2s-4s', ...SLOW_HEARTBEATS];
const PARTITIONS = 4;
const TIMEOUT_MS = 120_000;
const PAYEES = Array.from({ length: 8 }, (_, i) => `shop:${i}`);
const nodeOptions = process.env['NODE_OPTIONS'] ?? '';

let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;
let rounds = 0;
let hung: NodeProcess;
let copy: NodeProcess | undefined;

/** Writes to all partitions, and checks that every payment so far was made exactly once. */
async function payAll(): Promise<void> {
  rounds += 1;
  await Promise.all(
    PAYEES.map((creditAccount) => client.transfer({ debitAccount: 'bank', creditAccount, amount: '1' })),
  );
  expect((await client.balance('bank')).posted).toBe(`-${rounds * PAYEES.length}.00`);
}

/** The groups other than 0 on a node. There are three of the ledger and two of a stream. */
async function groupsOn(node: number): Promise<string[]> {
  return (await cluster.node(node).metrics()).match(/(?<=^ledger_raft_term\{group=")[1-9]\d*/gm) ?? [];
}

async function untilSpreadOverZones(): Promise<void> {
  await eventually(async () => {
    const [a, b, c1, c2] = await Promise.all([groupsOn(0), groupsOn(1), groupsOn(2), groupsOn(3)]);
    expect([a.length, b.length, [c1.length, c2.length].sort()]).toEqual([5, 5, [2, 3]]);
    expect([...c1, ...c2].sort()).toEqual(a.sort());
  });
  await cluster.untilSettled();
}

/** Only a node with a process has the faulty disk. */
async function leaderWithFaultyDisk(): Promise<NodeProcess> {
  const node = cluster.node(1);
  await eventually(async () => expect(await client.transferLeadership(node.name)).toBe(node.name));
  return node;
}

async function startCopyOf(original: NodeProcess): Promise<NodeProcess> {
  const [rpc = '', gossip = '', http = ''] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const flags = [...FLAGS, '--database-url', 'off'];
  const node = new NodeInProcess(original.name, { rpc, gossip, http }, join(cluster.folder, 'copy'), flags, {
    first: [],
    again: [],
  });
  original.suspend();
  cpSync(original.dataDir, node.dataDir, { recursive: true });
  original.resume();
  rmSync(join(node.dataDir, 'lock'));
  await disguiseCopy(node.dataDir);
  node.start();
  return node;
}

const rows: FailureRow[] = [
  {
    failure: "the leader's disk hangs",
    async inject() {
      hung = await leaderWithFaultyDisk();
      writeFileSync(`${hung.dataDir}.hung`, '');
      await payAll();
      await payAll();
    },
    reported: { cause: 'disk_stalled', alert: 'LedgerDiskIsStalled' },
    async meanwhile() {
      await eventually(async () => expect(await hung.metrics()).not.toMatch(/^ledger_raft_is_leader\S+ 1/m));
      const readiness = await httpGet(hung.addresses.http, '/readyz', TIMEOUT_MS);
      expect(readiness).toMatchObject({ status: 503, text: expect.stringContaining('the disk is stalled') });
      await eventually(async () =>
        expect((await command(cluster, 'status')).stdout).toMatch(new RegExp(`${hung.name} .*STALLED`)),
      );
      await payAll();
    },
    repair: () => rmSync(`${hung.dataDir}.hung`),
  },
  {
    failure: "a sync hangs on the leader's main thread",
    async inject() {
      hung = await leaderWithFaultyDisk();
      writeFileSync(`${hung.dataDir}.frozen`, '');
      await payAll();
    },
    reported: { cause: 'node_frozen', message: /its disk hangs/, alert: 'LedgerNodeIsDown' },
    meanwhile: payAll,
    async repair() {
      rmSync(`${hung.dataDir}.frozen`);
      await untilSpreadOverZones();
    },
  },
  {
    failure: 'a copy of a running node is started',
    inject: async () => (copy = await startCopyOf(cluster.node(1))),
    async meanwhile() {
      const { rpc } = cluster.node(1).addresses;
      await eventually(async () => expect(copy!.isRunning).toBe(false));
      expect(copy!.log()).toContain(`is already running at ${rpc}`);
      await payAll();
      await eventually(async () =>
        expect((await client.members())[1]).toMatchObject({ rpcAddress: rpc, liveness: 'alive', zone: 'b' }),
      );
    },
  },
  {
    failure: 'the only node of a zone stays down and other nodes take its replicas',
    inject: () => cluster.kill9(1),
    reported: { cause: 'node_down', alert: 'LedgerNodeIsDown' },
    async meanwhile() {
      await eventually(async () => {
        const { partitions } = await client.partitions();
        for (const partition of partitions.slice(1))
          expect(partition).toMatchObject({ nodes: ['node-1', 'node-3', 'node-4'], moving: false });
        for (const node of [0, 2, 3]) expect(await groupsOn(node)).toHaveLength(5);
      });
      await payAll();
    },
    repair: () => cluster.restart(1).then(untilSpreadOverZones),
  },
];

failureTable('four nodes in three zones', {
  async start() {
    process.env['NODE_OPTIONS'] = `${nodeOptions} --require "${join(__dirname, '../../support/faulty-disk.cjs')}"`;
    const flags = [
      ...FLAGS,
      '--partitions',
      `${PARTITIONS}`,
      '--partition-replicas',
      '3',
      '--replace-failed-after',
      '3s',
    ];
    cluster = await ClusterInProcess.start({ nodes: ZONES.length, processes: [1], zones: ZONES, flags });
    client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: TIMEOUT_MS, refusals: 'return' });
    await client.openAccounts(['bank', ...PAYEES].map((name) => ({ name, ledger: 'USD', minBalance: null })));
    expect(await command(cluster, 'stream', 'create', 'orders', '--partitions', '2')).toMatchObject({ exitCode: 0 });
    await untilSpreadOverZones();
    return cluster;
  },
  async stop() {
    process.env['NODE_OPTIONS'] = nodeOptions;
    await client?.close();
    await copy?.discard();
    await cluster?.close();
  },
  checkAnswers: (mayRefuse) => (mayRefuse ? Promise.resolve() : payAll()),
  rows,
});
