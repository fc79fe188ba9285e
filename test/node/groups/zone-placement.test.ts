import { groupsPerNode, type PlacedGroup, spreadPlacements } from '../../../src/node/groups/group-placement';

const unplaced = Array.from({ length: 12 }, (_, i) => ({ group: i + 1, members: [] }));
const zonesOf = ({ members }: PlacedGroup): number => new Set(members.map((id) => id[0])).size;

/** Applies placements until there are no more. The first letter of a node's id is its zone. */
function settle(start: readonly PlacedGroup[], nodes: string[], { down = '', failed = '', hasZones = true } = {}) {
  const alive = new Set(nodes.filter((id) => !down.includes(id)));
  const zones = new Map(hasZones ? [...alive].map((id) => [id, id[0]!]) : []);
  const topology = { zones, failed: new Set(nodes.filter((id) => failed.includes(id))) };
  let groups = start;
  for (let steps = 0; steps < 100; steps++) {
    const changes = spreadPlacements(groups, nodes, alive, topology);
    if (changes.length === 0) return groups;
    groups = groups.map((old) => changes.find(({ group }) => group === old.group) ?? old);
  }
  throw new Error('The groups keep moving.');
}

describe.each(['a1 a2 b1 b2 c1', 'a1 a2 a3 a4 b1 c1', 'a1 a2 a3 b1', 'a1 a2 b1 b2 c1 c2 d1', 'a1 a2 a3 a4'])(
  'on %s',
  (text) => {
    const nodes = text.split(' ');
    const zoneCount = Math.min(3, new Set(nodes.map((id) => id[0])).size);

    test.each([
      ['new groups', unplaced],
      ['groups that were placed without zones', settle(unplaced, nodes, { hasZones: false })],
      ['groups that were on one node', settle(unplaced, ['a1'])],
      ['groups that were on all nodes', unplaced.map(({ group }) => ({ group, members: nodes }))],
    ])('%s end up in as many zones as possible, evenly within a zone', (_, start) => {
      const groups = settle(start, nodes);
      for (const group of groups) expect([new Set(group.members).size, zonesOf(group)]).toEqual([3, zoneCount]);
      const loads = groupsPerNode(groups, nodes);
      expect(Math.abs(loads.get('a1')! - loads.get('a2')!)).toBeLessThan(2);
    });
  },
);

describe('the replicas of a node that is down', () => {
  const nodes = ['a1', 'a2', 'b1', 'b2', 'c1'];
  const placed = settle(unplaced, nodes);

  test('stay until it counts as failed, and then move within its zone', () => {
    expect(settle(placed, nodes, { down: 'a1' })).toEqual(placed);
    const loads = groupsPerNode(settle(placed, nodes, { down: 'a1', failed: 'a1' }), nodes);
    expect([loads.get('a1'), loads.get('a2')]).toEqual([0, 12]);
  });

  test('move to other zones if its own is gone, and back when it returns', () => {
    const replaced = settle(placed, nodes, { down: 'c1', failed: 'c1' });
    expect([...groupsPerNode(replaced, nodes).values()]).toEqual([9, 9, 9, 9, 0]);
    expect(settle(replaced, nodes).map(zonesOf)).toEqual(unplaced.map(() => 3));
  });

  test('stay if no other node can take them, or if their group has no majority', () => {
    const group = { group: 1, members: ['a1', 'b1', 'c1'] };
    expect(settle([group], group.members, { down: 'a1', failed: 'a1' })).toEqual([group]);
    expect(settle([group], nodes, { down: 'a1 b1', failed: 'a1 b1' })).toEqual([group]);
  });
});
