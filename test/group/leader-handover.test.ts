import { Severity, severityOfPeer } from '../../src/group/handover/fitness';
import { type FitnessNode, FitnessWorld, VOTERS } from './fitness-world';

const SETTLING_SECONDS = 14;

const damage = (node: FitnessNode) => node.groups.forEach(({ id }) => node.damaged.add(id));

/** What goes wrong with a node, and what the log and health call it. A broken link has tests of its own. */
const FAULTS: Record<string, [inject: (node: FitnessNode) => unknown, text: string]> = {
  nothing: [() => undefined, ''],
  slowness: [(node) => (node.syncMs = 200), 'much faster'],
  damage: [damage, 'not repaired'],
  memory: [(node) => (node.memory = 'exhausted'), 'memory is full'],
  'blocking damage': [(node) => [damage(node), (node.isBlocked = true)], 'cannot apply the log'],
  clock: [(node) => (node.clockLeadMs = 10_000 * (1 + VOTERS.indexOf(node.id))), 'clock is ahead'],
  'a full disk': [(node) => (node.full = true), 'disk is full'],
  'a stalled disk': [(node) => (node.stalled = true), 'disk is stalled'],
  divergence: [(node) => node.groups.forEach(({ id }) => node.diverged.add(id)), 'state differs'],
};
const NAMES = Object.keys(FAULTS);
const STOPPING_WRITES = NAMES.slice(NAMES.indexOf('blocking damage'));

async function worldWith(partitions: number, faults: Record<string, string>): Promise<FitnessWorld> {
  const world = new FitnessWorld(partitions);
  await world.pass(6);
  for (const [id, fault] of Object.entries(faults)) FAULTS[fault][0](world.nodes[id]);
  return world;
}

/** Resolves to the nodes that lead in the end, and fails if leadership keeps moving. */
async function settledLeaders(world: FitnessWorld): Promise<string> {
  await world.pass(SETTLING_SECONDS);
  const { transfers } = world;
  await world.pass(5);
  expect(world.transfers).toBe(transfers);
  return [...new Set(world.leaders)].sort().join('');
}

const logOf = (node: FitnessNode): string => JSON.stringify(node.events);

describe.each([1, 4])('with %i partitions', (partitions) => {
  const pairs = NAMES.slice(1).flatMap((leader) => NAMES.map((follower) => [leader, follower]));

  test.each(pairs)('%s on the leader and %s on a follower leave the lead to the fit voters', async (a, b) => {
    const world = await worldWith(partitions, { a, b });
    const leaders = await settledLeaders(world);
    // Without a majority that can store votes, nobody can be elected.
    if (a === 'a stalled disk' && b === a) return expect(world.nodes['a'].problems[0].cause).toBe('leader_unfit');
    // A clock that is ahead of only one other clock is trusted.
    const fit = b === 'nothing' ? /^b?c?$/ : a === 'clock' && b === a ? /^ac?$/ : /^c$/;
    expect(leaders).toMatch(fit);
    if (!leaders.includes('a')) expect(logOf(world.nodes['a'])).toContain(FAULTS[a][1]);
    const causes = Object.values(world.nodes).flatMap(({ problems }) => problems.map(({ cause }) => cause));
    expect(causes).toEqual([a, b].includes('clock') ? ['clock_ahead'] : []);
  });

  test.each(NAMES)('a broken link of the leader and %s at its other end leave the lead to the third', async (b) => {
    const world = await worldWith(partitions, { b });
    await world.pass(SETTLING_SECONDS);
    world.cut.add('ab');
    expect(await settledLeaders(world)).toBe('c');
  });

  test.each(NAMES.slice(2))('%s on the only node that reaches both others brings all leaders together', async (a) => {
    const world = await worldWith(partitions, { a });
    await world.pass(SETTLING_SECONDS);
    world.cut.add('bc');
    const leaders = await settledLeaders(world);
    // The others cannot reach each other, so a stalled disk leaves them no majority.
    if (a !== 'a stalled disk') expect(leaders).toBe('b');
    else expect(leaders).not.toContain('a');
  });

  test.each(STOPPING_WRITES)('%s on the leader gives way even to voters with lesser problems', async (a) => {
    expect(await settledLeaders(await worldWith(partitions, { a, b: 'memory', c: 'damage' }))).toBe('c');
  });

  test.each(STOPPING_WRITES.slice(0, -1))('%s on the leader is reported if no voter can serve', async (a) => {
    const world = await worldWith(partitions, { a, b: 'a full disk', c: 'a full disk' });
    expect(await settledLeaders(world)).toContain('a');
    const message = expect.stringContaining(FAULTS[a][1]);
    expect(world.nodes['a'].problems).toContainEqual(expect.objectContaining({ cause: 'leader_unfit', message }));
  });
});

test('partitions return to a node once it is fit again, and not while its memory is nearly full', async () => {
  const world = await worldWith(4, { b: 'clock' });
  expect(await settledLeaders(world)).toBe('ac');
  Object.assign(world.nodes['b'], { clockLeadMs: 0, memory: 'full' });
  expect(await settledLeaders(world)).toBe('ac');
  world.nodes['b'].memory = 'enough';
  expect(await settledLeaders(world)).toBe('abc');
  expect(logOf(world.nodes['b'])).toMatch(/not fit to lead, because its clock.*fit to lead again/);
});

test('damage moves only its own partition, and divergence moves all', async () => {
  const world = await worldWith(4, {});
  const before = [...world.leaders];
  const last = before.lastIndexOf('a');
  world.nodes['a'].damaged.add(last);
  await settledLeaders(world);
  expect(world.leaders.flatMap((leader, group) => (leader === before[group] ? [] : group))).toEqual([last]);
  world.nodes['a'].diverged.add(before.indexOf('b'));
  expect(await settledLeaders(world)).toBe('bc');
});

test("a leader whose clock is behind does not make the followers' clocks look wrong", async () => {
  const world = await worldWith(1, { a: 'a full disk' });
  world.nodes['a'].clockLeadMs = -60_000;
  expect(await settledLeaders(world)).toBe('b');
});

test('a short problem of the clock or of a file moves nothing', async () => {
  const world = await worldWith(1, { a: 'clock' });
  world.nodes['a'].damaged.add(0);
  await world.pass(2);
  world.nodes['a'].clockLeadMs = 0;
  world.nodes['a'].damaged.clear();
  expect([await settledLeaders(world), world.transfers]).toEqual(['a', 0]);
});

test.each([
  ['memory', 'a'],
  ['a full disk', 'c'],
])('with %s on the leader and followers that are far behind, %s leads', async (a, leader) => {
  const world = await worldWith(1, { a });
  [world.nodes['b'].lag, world.nodes['c'].lag] = [200, 100];
  expect(await settledLeaders(world)).toBe(leader);
});

test.each(NAMES.slice(1))('a leader that stops passes over a voter with %s', async (b) => {
  const world = await worldWith(1, { b });
  await world.pass(SETTLING_SECONDS);
  await world.nodes['a'].groups[0].leadership.handOver('', 0);
  expect(world.leaders).toEqual(['c']);
});

test('a reason that only a later release knows counts as one that stops writes', () => {
  expect(severityOfPeer({ stalled: false, memory: 'enough', reasons: ['constructor'] })).toBe(Severity.STOPS_WRITES);
});
