import { Cluster } from './cluster';
import { configuration, id } from './memory-log';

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

test('late agreements to quiesce do not stop a leader that has a read to confirm', () => {
  const { cluster } = new World();
  const agreements = cluster.sent.filter((m) => m.type === 'heartbeatResp' && m.rest === true);
  cluster.call(1, (core) => core.readIndex(7));
  for (const agreement of agreements) cluster.deliver(agreement);
  expect(cluster.node(1).core.isQuiescent).toBe(false);
});

describe('a learner', () => {
  let world: World;
  let cluster: Cluster;
  const heartbeatCount = (n: number): number =>
    cluster.sent.filter(({ type, to }) => type === 'heartbeat' && to === id(n)).length;

  /** Keeps the leader awake. */
  function readInEveryTick(ticks: number): void {
    for (let tick = 1; tick <= ticks; tick++) {
      cluster.call(2, (core) => core.readIndex(tick));
      cluster.run(1);
    }
  }

  beforeEach(() => {
    world = new World();
    ({ cluster } = world);
    cluster.add(4);
    cluster.change(1, { type: 'addLearner', server: configuration([4]).servers[0]! });
    world.untilAllRest(1, 2, 3, 4);
    cluster.sent.length = 0;
  });

  test("stays quiescent during other members' reads, with one heartbeat per quorum check", () => {
    readInEveryTick(100);
    expect([heartbeatCount(4), cluster.node(4).core.isQuiescent]).toEqual([10, true]);
    expect(cluster.status(1).peers.find((peer) => peer.id === id(4))?.recentActive).toBe(true);
  });

  test('is not woken by the answer to its own read, which the leader would not notice', () => {
    cluster.passes = ({ type }) => type !== 'readIndexResp';
    cluster.call(4, (core) => core.readIndex(7));
    world.untilAllRest(1, 2, 3, 4);
    cluster.passes = () => true;
    cluster.deliver(cluster.sent.find(({ type }) => type === 'readIndexResp')!);
    cluster.run(QUIET);
    expect(cluster.readies.flatMap(({ ready }) => ready.readStates).map(({ context }) => context)).toEqual([7]);
    expect(cluster.node(4).core.isQuiescent).toBe(true);
  });

  test('finds its leader after a restart', () => {
    cluster.crash(4);
    cluster.restart(4);
    world.find(4);
    world.untilAllRest(1, 2, 3, 4);
    expect(cluster.status(4).leader).toBe(id(1));
  });

  test('gets a write whose first append to it was lost', () => {
    cluster.passes = ({ to }) => to !== id(4);
    cluster.propose(1, 'b');
    cluster.run(3);
    expect(heartbeatCount(4)).toBeGreaterThan(0);
    cluster.passes = () => true;
    world.untilAllRest(1, 2, 3, 4);
    expect(cluster.applied.get(id(4))).toEqual(['a', 'b']);
  });
});
