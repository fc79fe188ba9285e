import { rmSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { LedgerClient } from '../../src/client';
import { type NodeProcess } from '../../src/bench/node-process';
import { ChangingCluster } from './changing-cluster';
import { NodeInProcess } from '../support/node-in-process';

const READY = 120_000;
/** Keeps the load light, because the test is about membership and not about rates. */
const WRITE_PAUSE_MS = 100;
const THREE = ['node-1', 'node-2', 'node-3'];

/** Keeps writing through all nodes of a cluster during failures, and records which writes were acknowledged. */
class Writer {
  readonly acknowledged: string[] = [];
  private stopped = false;

  private constructor(
    private readonly client: LedgerClient<'return'>,
    private readonly ended: { writing: Promise<void> } = { writing: Promise.resolve() },
  ) {}

  static async start(addresses: readonly string[]): Promise<Writer> {
    const writer = new Writer(await LedgerClient.connect({ addresses, timeoutMs: 60_000, refusals: 'return' }));
    writer.ended.writing = writer.write();
    return writer;
  }

  private async write(): Promise<void> {
    for (let i = 0; !this.stopped; i += 1) {
      const value = `value ${i}`;
      try {
        await this.client.produce(value);
        this.acknowledged.push(value);
      } catch {
        // The write was not acknowledged, so it may or may not be in the log. Availability is not what this test
        // checks.
      }
      await pause(WRITE_PAUSE_MS);
    }
  }

  async stop(): Promise<void> {
    this.stopped = true;
    await this.ended.writing;
    await this.client.close();
  }
}

describe('the members of a cluster never form a second one', () => {
  let cluster: ChangingCluster;

  beforeAll(async () => {
    cluster = new ChangingCluster(['node-1']);
    const usual = ['--bootstrap'];
    await (await cluster.start('node-1', { first: usual, again: usual })).untilReady(READY);
    for (const name of ['node-2', 'node-3']) await cluster.start(name);
    for (const name of ['node-2', 'node-3']) await cluster.untilVoter(name);
  }, 3 * READY);
  afterAll(() => cluster.close());

  const said = (name: string, part: string): boolean =>
    cluster
      .node(name)
      .log(1 << 22)
      .includes(part);
  async function untilSaid(node: NodeProcess, part: string): Promise<void> {
    await node.until(`"${part}"`, READY, async () => node.log(1 << 22).includes(part));
  }
  async function loseDisk(name: string): Promise<void> {
    await cluster.node(name).kill9();
    rmSync(cluster.node(name).dataDir, { recursive: true });
  }
  async function clusterOf(name: string): Promise<string> {
    return cluster.ask(name, async (client) => (await client.status())[0]?.status?.clusterId ?? '');
  }

  test(
    'the first node rejoins as a member after losing its disk, and nothing acknowledged is missing',
    async () => {
      const before = await cluster.members('node-2');
      const writer = await Writer.start(THREE.map((name) => cluster.node(name).addresses.rpc));
      await loseDisk('node-1');
      cluster.node('node-1').start();
      await cluster.node('node-1').untilReady(READY);
      await cluster.until(
        'the new disk to vote',
        (members) => {
          const member = members.get('node-1');
          return member?.suffrage === 'voter' && member.nodeId !== before.get('node-1')?.nodeId;
        },
        'node-2',
      );
      await writer.stop();
      expect(await clusterOf('node-1')).toBe(await clusterOf('node-2'));
      const there = new Set<string>();
      await cluster.ask('node-2', async (client) => {
        const { nextOffset } = await client.logRange();
        for await (const { value } of client.consumeStream(0, { until: nextOffset })) there.add(value.toString());
      });
      expect(writer.acknowledged.length).toBeGreaterThan(0);
      expect(writer.acknowledged.filter((value) => !there.has(value))).toEqual([]);
    },
    3 * READY,
  );

  test(
    'it waits and serves nothing while no majority can readmit it',
    async () => {
      await cluster.node('node-3').stop();
      await loseDisk('node-1');
      cluster.node('node-1').start();
      await untilSaid(cluster.node('node-1'), 'the cluster has not added this node yet');
      const client = LedgerClient.connect({
        addresses: [cluster.node('node-1').addresses.rpc],
        timeoutMs: 3_000,
        refusals: 'return',
      });
      await expect(client).rejects.toMatchObject({ code: 'UNAVAILABLE' });
      cluster.node('node-3').start();
      await Promise.all(THREE.map((name) => cluster.node(name).untilReady(READY)));
      expect(await clusterOf('node-1')).toBe(await clusterOf('node-3'));
    },
    3 * READY,
  );

  test(
    "a new node at a former member's address joins only the cluster that it was told to join",
    async () => {
      const [former, first] = [
        cluster.node('node-3'),
        await cluster.start('other-1', { first: ['--bootstrap'], again: [] }),
      ];
      await first.untilReady(READY);
      await first.stop();
      await former.stop();
      const joining = ['--start-join-addrs', first.addresses.gossip];
      const newcomer = new NodeInProcess('other-2', former.addresses, cluster.folder, ['--database-url', 'off'], {
        first: joining,
        again: joining,
      });
      try {
        newcomer.start();
        await untilSaid(newcomer, 'refused to join another cluster');
        first.start();
        await newcomer.untilReady(READY);
        const members = await cluster.members('other-1');
        expect([...members.keys()]).toEqual(['other-1', 'other-2']);
        expect((await cluster.members('node-1')).has('other-2')).toBe(false);
      } finally {
        await newcomer.discard();
        await first.discard();
      }
    },
    3 * READY,
  );

  test(
    'another cluster with another name may start at such an address',
    async () => {
      const { addresses } = cluster.node('node-3');
      const joining = { first: ['--bootstrap'], again: [] };
      const first = new NodeInProcess('fresh', addresses, cluster.folder, ['--database-url', 'off'], joining);
      try {
        first.start();
        await first.untilReady(READY);
        expect(first.log(1 << 22)).toContain('a new cluster begins here');
        expect((await cluster.members('node-1')).has('fresh')).toBe(false);
        await first.until('health to name both clusters', READY, async () => {
          const { problems } = await (await fetch(`http://${addresses.http}/api/v1/cluster/health`)).json();
          const { message = '' } = problems.find(({ cause }) => cause === 'other_cluster') ?? {};
          return message.includes(await clusterOf('node-1'));
        });
      } finally {
        await first.discard();
      }
    },
    3 * READY,
  );

  test(
    'addresses that lead to two clusters are refused',
    async () => {
      const other = await cluster.start('stranger', { first: ['--bootstrap'] });
      await other.untilReady(READY);
      const addresses = [cluster.node('node-2').addresses.gossip, other.addresses.gossip].join(',');
      const confused = await cluster.startAlone('confused', 'confused', ['--start-join-addrs', addresses]);
      const { code, stderr } = await confused.ended;
      await other.discard();
      expect(stderr.trimEnd().split('\n').at(-1)).toMatch(/^ledger-node: --start-join-addrs leads to two clusters: /);
      expect(code).toBe(2);
    },
    3 * READY,
  );

  test(
    'a running cluster can be named node by node, and then refuses nodes with another name',
    async () => {
      cluster.node('node-3').start();
      await cluster.node('node-3').untilReady(READY);
      const writer = await Writer.start(THREE.map((name) => cluster.node(name).addresses.rpc));
      for (const name of THREE) {
        await cluster.node(name).stop();
        const node = await cluster.start(name, { flags: ['--cluster-name', 'prod'] });
        await node.untilReady(READY);
        await cluster.until(`${name} to be alive`, (members) => members.get(name)?.liveness === 'alive', 'node-2');
      }
      await writer.stop();
      expect(writer.acknowledged.length).toBeGreaterThan(0);
      const joining = ['--start-join-addrs', cluster.node('node-1').addresses.gossip];
      for (const name of [['--cluster-name', 'test'], []]) {
        const stranger = await cluster.startAlone('stranger-2', `stranger-${name.length}`, [...joining, ...name]);
        const own = name[1] === undefined ? 'no --cluster-name' : '--cluster-name test';
        await cluster.node('node-1').until('both names in both logs', READY, async () => {
          const told = stranger.lines().some(({ msg }) => String(msg).includes(own) && String(msg).includes('prod'));
          return told && said('node-1', own);
        });
        stranger.signal('SIGTERM');
        expect((await stranger.ended).code).toBe(0);
      }
      const friend = await cluster.start('node-4', { first: joining, flags: ['--cluster-name', 'prod'] });
      await friend.untilReady(READY);
    },
    6 * READY,
  );
});
