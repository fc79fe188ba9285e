import {
  evenLeaders,
  firstPlacements,
  groupsPerNode,
  ledgerPlacements,
  nextMove,
  preferredLeaders,
  spreadPlacements,
  type PlacedGroup,
  type Placement,
} from '../../src/node/groups/group-placement';
import { REPLICAS } from '../../src/ledger/metadata/replication';

const groups = (count: number) => Array.from({ length: count }, (_, i) => ({ group: 65_536 + i, members: [] }));

describe('the first members of groups', () => {
  test('are spread evenly', () => {
    const nodes = ['a', 'b', 'c', 'd', 'e'];
    const placed = firstPlacements(groups(10), nodes, new Set(nodes));
    expect(placed.map(({ group }) => group)).toEqual(groups(10).map(({ group }) => group));
    for (const { members } of placed) expect(new Set(members).size).toBe(REPLICAS);
    expect([...groupsPerNode(placed, nodes).values()]).toEqual([6, 6, 6, 6, 6]);
  });

  test('even out an existing imbalance', () => {
    const before = { group: 65_536, members: ['a', 'b', 'c'] };
    const [placed, ...others] = firstPlacements(
      [before, { group: 65_537, members: [] }],
      ['a', 'b', 'c', 'd'],
      new Set('abcd'),
    );
    expect(others).toEqual([]);
    expect(placed).toEqual({ group: 65_537, members: ['d', 'a', 'b'] });
  });

  test('include nodes that are down only if there are too few others', () => {
    const [four] = firstPlacements(groups(1), ['a', 'b', 'c', 'd'], new Set(['b', 'c', 'd']));
    expect(four?.members).toEqual(['b', 'c', 'd']);
    const [three] = firstPlacements(groups(1), ['a', 'b', 'c'], new Set(['b', 'c']));
    expect(three?.members).toEqual(['b', 'c', 'a']);
  });

  test('are all nodes of a small cluster, and none where there is no node', () => {
    expect(firstPlacements(groups(1), ['a'], new Set('a'))).toEqual([{ group: 65_536, members: ['a'] }]);
    expect(firstPlacements(groups(1), [], new Set())).toEqual([]);
  });
});

describe('moves', () => {
  /** Applies moves until none is left, and returns them. */
  const settle = (start: readonly PlacedGroup[], nodes: readonly string[], alive = new Set(nodes)) => {
    const placed = new Map(start.map(({ group, members }) => [group, members]));
    const moves: Placement[] = [];
    const now = () => [...placed].map(([group, members]) => ({ group, members }));
    for (let move = nextMove(now(), nodes, alive); move; move = nextMove(now(), nodes, alive)) {
      const before = placed.get(move.group) ?? [];
      // A move adds at most one member. It removes at most one too, unless members have left the cluster.
      expect(move.members.filter((id) => !before.includes(id)).length).toBeLessThanOrEqual(1);
      placed.set(move.group, move.members);
      moves.push(move);
      expect(moves.length).toBeLessThan(100);
    }
    return { moves, held: groupsPerNode(now(), nodes), groups: now() };
  };
  const three = ['a', 'b', 'c'];
  const placedOn = (nodes: readonly string[], count: number) => firstPlacements(groups(count), nodes, new Set(nodes));

  test('are not needed where all is even', () => {
    expect(nextMove(placedOn(three, 7), three, new Set(three))).toBeUndefined();
    expect(nextMove([], three, new Set(three))).toBeUndefined();
  });

  test('give a new node its share', () => {
    const { held, moves } = settle(placedOn(three, 8), [...three, 'd']);
    expect([...held.values()]).toEqual([6, 6, 6, 6]);
    expect(moves).toHaveLength(6);
  });

  test('replace a node that has gone, and leave one that is only down', () => {
    const placed = placedOn(['a', 'b', 'c', 'd'], 8);
    expect(settle(placed, ['a', 'b', 'c', 'd'], new Set(three)).moves).toEqual([]);
    const { groups: after } = settle(placed, three);
    for (const { members } of after) expect([...members].sort()).toEqual(three);
  });

  test('add replicas when a single-node cluster grows, and remove some when it shrinks', () => {
    const { groups: grown } = settle(placedOn(['a'], 2), three);
    for (const { members } of grown) expect([...members].sort()).toEqual(three);
    const { groups: shrunk } = settle(grown, ['a', 'b']);
    for (const { members } of shrunk) expect([...members].sort()).toEqual(['a', 'b']);
  });

  test('are not made where no member is left', () => {
    const lost = { group: 65_536, members: ['x'] };
    expect(nextMove([lost], [], new Set())).toBeUndefined();
    expect(nextMove([lost], three, new Set(three))).toBeUndefined();
  });
});

test('leaders are spread evenly over the members', () => {
  const nodes = ['a', 'b', 'c', 'd'];
  const placed = firstPlacements(groups(12), nodes, new Set(nodes));
  const led = new Map(nodes.map((id) => [id, 0]));
  for (const [group, id] of preferredLeaders(placed, () => true)) {
    expect(placed.find((one) => one.group === group)?.members).toContain(id);
    led.set(id, (led.get(id) ?? 0) + 1);
  }
  expect([...led.values()]).toEqual([3, 3, 3, 3]);
  const voting = preferredLeaders(placed, (_, id) => id !== 'a');
  expect([...voting.values()].filter((id) => id === 'a')).toEqual([]);
});

describe('the leaders of spread partitions', () => {
  const groupsOf = (...members: string[]) => members.map((ids, i) => ({ group: i + 1, members: [...ids] }));

  test('are all different if the placement allows that, although choosing them one by one would not', () => {
    const groups = groupsOf('abd', 'bcd', 'cde', 'abc', 'abc');
    expect(new Set(preferredLeaders(groups, () => true).values()).size).toBeLessThan(5);
    const leaders = evenLeaders(groups, () => true);
    expect([...leaders.values()].sort()).toEqual([...'abcde']);
    for (const { group, members } of groups) expect(members).toContain(leaders.get(group));
  });

  test('are voters, and a group without a voter has none', () => {
    const leaders = evenLeaders(groupsOf('abc', 'abc', 'abc', 'abc', 'a'), (_, id) => id !== 'a');
    expect([...leaders.values()].sort()).toEqual([...'bbcc']);
  });
});

describe('the partitions of the ledger', () => {
  const all = ['a', 'b', 'c', 'd'];

  test('are held by all nodes, also more than three', () => {
    expect(ledgerPlacements([], 3, all, all, new Set(all))).toEqual([1, 2].map((group) => ({ group, members: all })));
    const placed = [1, 2].map((group) => ({ group, members: all }));
    expect(ledgerPlacements(placed, 3, all, all, new Set(all))).toEqual([]);
  });

  test('start on the voters, and then add the other nodes', () => {
    const begun = [{ group: 1, members: ['a', 'b', 'c'] }];
    expect(ledgerPlacements([], 2, all, ['a', 'b', 'c'], new Set(all))).toEqual(begun);
    expect(ledgerPlacements(begun, 2, all, ['a', 'b', 'c'], new Set(all))).toEqual([{ group: 1, members: all }]);
  });

  test('follow nodes that come and go, one at a time, but not those that are only down', () => {
    const placed = [1, 2].map((group) => ({ group, members: ['a', 'b'] }));
    expect(ledgerPlacements(placed, 3, all, all, new Set(['a', 'b', 'd']))).toEqual([
      { group: 1, members: ['a', 'b', 'd'] },
    ]);
    expect(ledgerPlacements(placed, 3, ['a', 'b'], ['a', 'b'], new Set('a'))).toEqual([]);
    expect(ledgerPlacements(placed, 3, ['a'], ['a'], new Set('a'))).toEqual([{ group: 1, members: ['a'] }]);
  });
});

describe('spread partitions of the ledger', () => {
  const six = ['a', 'b', 'c', 'd', 'e', 'f'];

  /** Makes moves until there is none. */
  function settled(start: readonly PlacedGroup[], nodes: readonly string[], alive = nodes): readonly PlacedGroup[] {
    let placed = start;
    for (let moves = 0; moves < 100; moves++) {
      const next = spreadPlacements(placed, nodes, new Set(alive));
      if (next.length === 0) return placed;
      placed = placed.map((old) => next.find(({ group }) => group === old.group) ?? old);
    }
    throw new Error('The moves never end.');
  }
  const onNodes = (members: readonly string[]) => [1, 2, 3, 4].map((group) => ({ group, members }));
  const loads = (placed: readonly PlacedGroup[]) => [...groupsPerNode(placed, six).values()];

  test.each([
    ['nowhere', []],
    ['one node', ['a']],
    ['three nodes', ['a', 'b', 'c']],
    ['all nodes', six],
  ])('that start on %s end up evenly on three nodes each', (_, members) => {
    const placed = settled(onNodes(members), six);
    expect(placed.map((one) => one.members.length)).toEqual([3, 3, 3, 3]);
    expect(loads(placed)).toEqual([2, 2, 2, 2, 2, 2]);
  });

  test('keep only live nodes when they are thinned out', () => {
    expect(loads(settled(onNodes(six), six, ['c', 'd', 'e', 'f']))).toEqual([0, 0, 3, 3, 3, 3]);
  });

  test('replace a lost node before they thin out another partition', () => {
    const placed = [
      { group: 1, members: six },
      { group: 2, members: ['a', 'b', 'gone'] },
    ];
    expect(spreadPlacements(placed, six, new Set(six))).toEqual([{ group: 2, members: ['a', 'b', 'c'] }]);
  });
});
