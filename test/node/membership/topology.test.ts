import { TopologyWatch } from '../../../src/group/topology';
import { configurationOf, idOf, leaderStatus } from './members';

function watcher(zones = new Map<string, string>()) {
  let world = { now: 0, alive: [0], answering: [0] };
  const watch = new TopologyWatch({
    replica: { status: () => leaderStatus(configurationOf([1, 2, 3]), world.answering) },
    alive: () => new Set(world.alive.map(idOf)),
    details: { zoneOf: (id) => zones.get(id), isKnown: (id) => zones.has(id) },
    replaceFailedAfterMs: 100,
    now: () => world.now,
  });
  return (now: number, alive: number[], answering: number[] = []) => {
    world = { now, alive, answering };
    return watch.observe();
  };
}

test('a member has failed only if neither gossip nor the leader has heard from it for the whole time', () => {
  const observe = watcher();
  observe(0, []);
  expect(observe(99, [], [2])?.failed).toEqual(new Set());
  expect(observe(100, [])?.failed).toEqual(new Set([idOf(3)]));
  expect(observe(200, [3])?.failed).toEqual(new Set([idOf(2)]));
});

test('a cluster with zones waits a limited time for a live member to report its zone', () => {
  const observe = watcher(new Map([[idOf(1), 'a']]));
  expect(observe(0, [2])).toBeUndefined();
  expect(observe(10_000, [2])?.zones.size).toBe(1);
});
