import { Cluster } from './cluster';
import { id } from './memory-log';

const QUIET = 30;

/** Three nodes that become quiescent when idle, after five ticks by default, and the connections between them. */
class World {
  private readonly gone = new Set<string>();
  readonly cluster: Cluster;

  constructor(afterTicks = 5) {
    const rest = { afterTicks, isLinked: (peer: string) => !this.gone.has(peer) };
    this.cluster = new Cluster(3, { options: { quiescence: rest } });
    this.cluster.makeLeader(1);
    this.cluster.propose(1, 'a');
    this.untilAllRest(1, 2, 3);
  }

  /** The others lose their connections to this node. */
  lose(n: number): void {
    this.gone.add(id(n));
    this.tell(n);
  }

  find(n: number): void {
    this.gone.delete(id(n));
    this.tell(n);
  }

  untilAllRest(...nodes: number[]): void {
    this.cluster.runUntil(() => nodes.every((n) => this.cluster.node(n).core.isQuiescent), 'all rest');
  }

  private tell(lost: number): void {
    for (const n of [1, 2, 3]) {
      if (n !== lost && this.cluster.node(n).isUp) this.cluster.call(n, (core) => core.linkChanged(id(lost)));
    }
  }
}

test('a group without work sends nothing, and keeps its leader', () => {
  const { cluster } = new World();
  const { length } = cluster.sent;
  cluster.run(1_000);
  expect(cluster.sent).toHaveLength(length);
  expect(cluster.leaders()).toEqual([1]);
});

test('a write wakes it and reaches all members, and it quiesces again', () => {
  const world = new World();
  const { cluster } = world;
  cluster.propose(1, 'b');
  cluster.converge();
  expect(cluster.applied.get(id(3))).toEqual(['a', 'b']);
  world.untilAllRest(1, 2, 3);
  expect(cluster.status(1).term).toBe(1);
});

test('the others elect a leader when they lose the connection to theirs', () => {
  const world = new World();
  const { cluster } = world;
  cluster.crash(1);
  cluster.run(100);
  expect(cluster.leaders()).toEqual([]);
  world.lose(1);
  const next = cluster.electLeader();
  expect(next).not.toBe(1);
  world.untilAllRest(2, 3);
});

test('a member that was away catches up, although the others quiesced meanwhile', () => {
  const world = new World();
  const { cluster } = world;
  cluster.crash(3);
  world.lose(3);
  cluster.propose(1, 'b');
  world.untilAllRest(1, 2);
  expect(cluster.status(1).peers.find((peer) => peer.id === id(3))?.recentActive).toBe(false);
  cluster.restart(3);
  world.find(3);
  cluster.converge();
  world.untilAllRest(1, 2, 3);
  expect([cluster.applied.get(id(3)), cluster.leaders()]).toEqual([['a', 'b'], [1]]);
});

test('a quiescent leader answers no read before a majority has confirmed it', () => {
  const { cluster } = new World();
  const answers = (): number => cluster.readies.filter(({ ready }) => ready.readStates.length > 0).length;
  cluster.partition([1], [2, 3]);
  cluster.call(1, (core) => core.readIndex(7));
  cluster.run(QUIET);
  expect([answers(), cluster.leaders().includes(1)]).toEqual([0, false]);
});

test('a woken follower asks its leader for a heartbeat, and does not campaign', () => {
  const world = new World();
  const { cluster } = world;
  cluster.call(2, (core) => core.wake());
  world.untilAllRest(1, 2, 3);

  expect(cluster.status(2)).toMatchObject({ term: 1, leader: id(1) });
});

test('a leader without a majority steps down instead of quiescing', () => {
  const world = new World();
  const { cluster } = world;
  for (const n of [2, 3]) cluster.crash(n);
  for (const n of [2, 3]) world.lose(n);
  cluster.run(QUIET);
  expect(cluster.leaders()).toEqual([]);
});

test('a read wakes it only until it is answered', () => {
  const world = new World(100);
  const { cluster } = world;
  cluster.call(1, (core) => core.readIndex(7));
  expect(cluster.node(1).core.isQuiescent).toBe(false);
  cluster.runUntil(() => [1, 2, 3].every((n) => cluster.node(n).core.isQuiescent), 'all rest again', 20);
  expect(cluster.readies.flatMap(({ ready }) => ready.readStates).map(({ context }) => context)).toEqual([7]);
});

test('a follower that is woken asks again if its leader misses the request', () => {
  const world = new World();
  const { cluster } = world;
  cluster.passes = () => false;
  cluster.call(2, (core) => core.wake());
  cluster.passes = () => true;
  world.untilAllRest(1, 2, 3);
  expect(cluster.sent.filter(({ type, from }) => type === 'preVote' && from === id(2))).toEqual([]);
});

test('a follower that has heard its leader since it woke asks for no more heartbeats', () => {
  const { cluster } = new World(100);
  cluster.call(2, (core) => core.wake());
  cluster.propose(1, 'b');
  cluster.converge();
  cluster.crash(1);
  cluster.run(2);
  const { length } = cluster.sent;
  cluster.electLeader();
  expect(cluster.sent.slice(length).filter(({ type, to }) => type === 'heartbeatResp' && to === id(1))).toEqual([]);
});
