import { LeaderHandover } from '../../src/group/handover/leader-handover';
import { PEER_CALLS, decodeJson, encodeJson } from '../../src/group/peers/peer-calls';
import { LedGroups } from '../../src/node/groups/led-groups';
import type { CoreStatus, NodeId } from '../../src/raft/core';
import { CallError } from '../../src/raft/transport';
import { configurationOf, idOf, leaderStatus } from '../node/membership/members';
import { recordedEvents } from '../node/recorded-events';

class World {
  full = true;
  stalled = false;
  readonly stalledOthers = new Set<NodeId>();
  memory: 'enough' | 'exhausted' = 'enough';
  readonly exhaustedOthers = new Set<NodeId>();
  isLeader = true;
  /** Other nodes whose disks are also full. */
  others = new Set<NodeId>();
  deaf = new Set<NodeId>();
  behind = new Map<NodeId, number>();
  readonly asked: NodeId[] = [];
  readonly handedTo: NodeId[] = [];
  onAsked: () => void = () => undefined;
  readonly events = recordedEvents();

  readonly disk = new LeaderHandover({
    space: this,
    syncs: this,
    replica: this,
    memory: () => this.memory,
    hasDiverged: () => false,
    monitor: { betterLeaders: [], ownConnectivity: () => ({ reached: [], leaders: [] }), wouldKeepLeading: () => true },
    call: async (to, method) => {
      expect(method).toBe(PEER_CALLS.fitness);
      this.asked.push(to);
      this.onAsked();
      if (this.deaf.has(to)) throw new CallError('UNAVAILABLE', 'METHOD_UNKNOWN', 'no such call', { sent: true });
      return encodeJson({
        full: this.others.has(to),
        memory: this.exhaustedOthers.has(to) ? 'exhausted' : 'enough',
        ...(this.stalledOthers.has(to) && { stalled: true }),
      });
    },
    handOver: async (to) => void this.handedTo.push(to),
    nameOf: (id) => id,
    events: this.events,
  });

  /** Three voters and a learner; this is node 1. */
  status(): CoreStatus {
    const status = leaderStatus(configurationOf([1, 2, 3], [4]), [2, 3, 4]);
    return { ...status, peers: status.peers.map((peer) => ({ ...peer, match: this.behind.get(peer.id) ?? 10 })) };
  }
}

describe('a leader whose disk is full', () => {
  let world: World;
  beforeEach(() => {
    world = new World();
  });

  test('transfers leadership to the most up-to-date voter with free space, never to a learner', async () => {
    world.behind.set(idOf(2), 5);
    world.behind.set(idOf(4), 11);
    await world.disk.step();
    expect({ asked: world.asked, handedTo: world.handedTo }).toEqual({ asked: [idOf(3)], handedTo: [idOf(3)] });
  });

  test('skips voters that are also full or do not respond', async () => {
    world.others.add(idOf(2));
    await world.disk.step();
    expect(world.handedTo).toEqual([idOf(3)]);
    world.deaf.add(idOf(3));
    await world.disk.step();
    expect(world.handedTo).toEqual([idOf(3)]);
    expect(world.asked).toEqual([idOf(2), idOf(3), idOf(2), idOf(3)]);
  });

  test('does nothing if it has regained space or lost leadership when the responses arrive', async () => {
    world.onAsked = () => (world.full = false);
    await world.disk.step();
    world.full = true;
    world.onAsked = () => (world.isLeader = false);
    await world.disk.step();
    expect(world.handedTo).toEqual([]);
  });

  test('asks no peer while it has space or is not the leader, and never twice at once', async () => {
    world.full = false;
    await world.disk.step();
    Object.assign(world, { full: true, isLeader: false });
    await world.disk.step();
    expect(world.asked).toEqual([]);
    world.isLeader = true;
    await Promise.all([world.disk.step(), world.disk.step()]);
    expect(world.handedTo).toHaveLength(1);
  });

  test('tells its peers', () => {
    expect(decodeJson(world.disk.serve())).toMatchObject({ full: true, stalled: false });
  });
});

test('a leader whose disk is stalled hands over only if a majority can store votes without it', async () => {
  const world = Object.assign(new World(), { full: false, stalled: true });
  world.stalledOthers.add(idOf(3));
  await world.disk.step();
  expect(world.handedTo).toEqual([]);
  world.stalledOthers.clear();
  await world.disk.step();
  expect(world.handedTo).toEqual([idOf(2)]);
});

test('a leader whose memory is exhausted hands over only to a voter that takes payments', async () => {
  const world = Object.assign(new World(), { full: false, memory: 'exhausted' as const });
  world.exhaustedOthers.add(idOf(2)).add(idOf(3));
  await world.disk.step();
  expect(world.handedTo).toEqual([]);
  world.exhaustedOthers.delete(idOf(3));
  await world.disk.step();
  expect(world.handedTo).toEqual([idOf(3)]);
});

test.each([
  ['has no memory left', 'exhaustedOthers'],
  ['has a full disk', 'others'],
  ['has a hung disk', 'stalledOthers'],
  ['does not answer', 'deaf'],
] as const)('a group does not return to its preferred leader while that %s', async (_, unusable) => {
  const world = new World();
  const { configuration } = world.status();
  const placed = { group: 1, members: configuration.servers.map(({ id }) => id) };
  // Node 1 is preferred for group 2, which leaves group 1 to node 2.
  const catalog = { revision: 1, group: () => placed, groups: () => [{ ...placed, group: 2 }, placed] };
  const handOver = async (to: NodeId) => {
    world.handedTo.push(to);
    world.isLeader = false;
  };
  const groups = new LedGroups({
    groups: () => [
      {
        id: 1,
        replica: Object.assign(world, { leaderId: idOf(1) }),
        handover: world.disk,
        leadership: { handOver },
      },
    ],
    self: idOf(1),
    catalog: () => catalog,
    configuration: () => configuration,
    isSpread: () => false,
    events: world.events,
    environment: { clock: { monotonicMs: () => 0 } },
  } as any);
  world[unusable].add(idOf(2));
  await groups.step();
  expect(world.handedTo).toEqual([]);
  world[unusable].clear();
  await groups.step();
  expect(world.handedTo).toEqual([idOf(2)]);
});
