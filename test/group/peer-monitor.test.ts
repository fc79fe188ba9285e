import { PeerMonitor } from '../../src/group/handover/peer-monitor';
import { WriteTimes } from '../../src/group/write-times';
import { checkLinks } from '../../src/node/health/network-checks';
import { SeededRandom } from '../support/seeded-random';

/** Monitors that ask each other. Each node has a clock of its own, and takes one step per second. */
class Cluster {
  roundTripMs = (_pair: string) => 1;
  syncMs = (_node: string) => 1;
  busyShare = (_node: string) => 0;
  cut: string[] = [];
  private readonly nodes;

  constructor(private readonly ids = ['a', 'b', 'c']) {
    this.nodes = ids.map((self) => {
      const state = { now: 0, busyMs: 0, syncTimes: new WriteTimes(), answers: [] as [number, () => void][] };
      const pairWith = (peer: string) => [self, peer].sort().join('');
      const monitor: PeerMonitor = new PeerMonitor({
        self,
        configuration: () => ({ voters: ids, servers: ids.map((id) => ({ id })) }) as any,
        isLinked: (peer) => !this.cut.includes(pairWith(peer)),
        ask: async (peer) => {
          await new Promise<void>((answer) => state.answers.push([this.roundTripMs(pairWith(peer)), answer]));
          return { stalled: false, memory: 'enough', reasons: [], connectivity: this.monitor(peer).ownConnectivity() };
        },
        syncTimes: state.syncTimes,
        now: () => state.now,
        wallMicros: () => 0,
        busyMs: () => state.busyMs,
      });
      return { self, state, monitor };
    });
  }

  monitor(id: string): PeerMonitor {
    return this.nodes[this.ids.indexOf(id)].monitor;
  }

  /** Resolves to the moves that the nodes have wanted at any time, such as `a>b`. */
  async pass(seconds: number): Promise<string[]> {
    const moves = new Set<string>();
    for (let i = 0; i < seconds; i++) {
      for (const { self, state, monitor } of this.nodes) {
        const [start, step] = [state.now, monitor.step()];
        for (const [ms, answer] of state.answers.splice(0)) {
          state.now = start + ms;
          answer();
          await new Promise(setImmediate);
        }
        await step;
        state.now = start + 1_000;
        state.busyMs += 1_000 * this.busyShare(self);
        state.syncTimes.add(this.syncMs(self) / 1_000);
        if (monitor.betterLeaders[0]) moves.add(`${self}>${monitor.betterLeaders[0].id}`);
      }
    }
    return [...moves].sort();
  }
}

const farFromA = (pair: string) => (pair.includes('a') ? 200 : 1);

test.each([
  ['is far away', { roundTripMs: farFromA }],
  ['has a slow disk', { syncMs: (node: string) => (node === 'a' ? 100 : 1) }],
])('a node that %s gives way, and gets no group back until it has recovered', async (_, fault) => {
  const cluster: Cluster = Object.assign(new Cluster(), fault);
  const getsGroupsBack = () => cluster.monitor('b').wouldKeepLeading(cluster.monitor('a').ownConnectivity());
  expect([await cluster.pass(12), getsGroupsBack()]).toEqual([['a>b'], false]);
  cluster.roundTripMs = cluster.syncMs = () => 1;
  await cluster.pass(2);
  expect([await cluster.pass(10), getsGroupsBack()]).toEqual([[], true]);
});

test('no leadership moves in ten minutes while all nodes are slow by varying amounts', async () => {
  const [cluster, random] = [new Cluster(), new SeededRandom(1)];
  await cluster.pass(10);
  cluster.roundTripMs = cluster.syncMs = () => random.below(400);
  expect(await cluster.pass(600)).toEqual([]);
});

test('a node that is slow because it is saturated waits longer each time', async () => {
  const cluster = Object.assign(new Cluster(), {
    roundTripMs: farFromA,
    busyShare: (node: string) => Number(node === 'a'),
  });
  expect([await cluster.pass(30), await cluster.pass(10)]).toEqual([[], ['a>b']]);
  cluster.roundTripMs = () => 1;
  await cluster.pass(5);
  cluster.roundTripMs = farFromA;
  expect([await cluster.pass(120), await cluster.pass(10)]).toEqual([[], ['a>b']]);
});

test('both ends of a broken link give way to the third node, but a node that is down moves nothing', async () => {
  const cluster = Object.assign(new Cluster(), { cut: ['ab'] });
  expect(await cluster.pass(6)).toEqual(['a>c', 'b>c']);
  cluster.cut = ['ab', 'ac'];
  await cluster.pass(2);
  expect([await cluster.pass(10), cluster.monitor('b').brokenLinks]).toEqual([[], []]);
});

test('two leaders that cannot reach each other give way even to a node with no more links', async () => {
  const cluster = Object.assign(new Cluster([...'abcde']), { cut: ['cd', 'ae', 'be'] });
  for (const id of 'cd') cluster.monitor(id).ledgerReplicas.add({ isLeader: true });
  expect(await cluster.pass(8)).toEqual(['c>a', 'd>a']);
});

test.each([
  [200, []],
  [400, ['Raise --election-timeout to 2s-4s on all nodes.']],
])('at a round trip of %i ms, the advice for the default timeout is %j', async (ms, expected) => {
  const cluster = Object.assign(new Cluster(), { roundTripMs: () => ms });
  await cluster.pass(5);
  expect([...checkLinks(cluster.monitor('a'), [], 300)].map(({ advice }) => advice)).toEqual(expected);
});

test.each([
  [90, []],
  [150, [expect.stringContaining('ledger partition replicas all')]],
])('with partitions on other nodes, health judges a round trip of %i ms', (least, expected) => {
  const monitor = { brokenLinks: [], roundTrips: () => [{ id: 'b', least }] } as unknown as Parameters<
    typeof checkLinks
  >[0];
  expect([...checkLinks(monitor, [], 300, true)].map(({ advice }) => advice)).toEqual(expected);
});
