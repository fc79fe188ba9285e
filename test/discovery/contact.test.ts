import { ClusterContact, pickAtRandom, type ClusterContactOptions } from '../../src/discovery/contact';
import { Lines } from './nodes';
import { seededRandom } from './seeded-random';

const random = seededRandom('test/discovery/contact.test.ts');

function contact(more: Partial<ClusterContactOptions>): { contact: ClusterContact; asked: string[][]; log: Lines } {
  const asked: string[][] = [];
  const log = new Lines();
  const options: ClusterContactOptions = {
    self: 'self:1',
    seeds: [],
    retryMinMs: 100,
    retryMaxMs: 1_000,
    resyncMs: 500,
    sync: (hosts) => asked.push([...hosts].sort()),
    pingJoinAddresses: () => undefined,
    liveHosts: () => [],
    failedHosts: () => [],
    silentJoinAddresses: () => [],
    clock: { wallMicros: () => 0, monotonicMs: () => 0 },
    random: { next: () => 0.5 },
    log,
    ...more,
  };
  return { contact: new ClusterContact(options), asked, log };
}

test('seeds are retried with backoff and a log line until a cluster member responds', () => {
  const { contact: joining, asked, log } = contact({ seeds: ['a:1', 'b:1', 'self:1', 'a:1'], resyncMs: 1e9 });
  const times: number[] = [];
  for (let now = 0; now <= 4_000; now += 50) {
    const before = asked.length;
    joining.round(now);
    if (asked.length > before) times.push(now);
  }
  expect(times).toEqual([0, 100, 300, 700, 1_500, 2_500, 3_500]);
  expect(asked.every((hosts) => hosts.join() === 'a:1,b:1')).toBe(true);
  expect(log.lines.map(({ level }) => level)).toEqual(['info', 'warn', 'warn', 'warn', 'warn', 'warn', 'warn']);
  expect(joining.joined).toBe(false);
  joining.heardFromCluster('b:1', 'c');
  joining.round(1e6);
  expect(joining.joined).toBe(true);
  expect(asked).toHaveLength(7);
  expect(log.lines.at(-1)).toMatchObject({ level: 'info', fields: { sender: 'b:1', attempts: 7 } });
});

test('without seeds there is no wait', () => {
  const { contact: first, asked } = contact({ seeds: ['self:1'] });
  expect(first.joined).toBe(true);
  first.round(0);
  first.round(1_000);
  expect(asked).toEqual([]);
});

test('state is exchanged with failed and unreached members, and every fifth time with a live one', () => {
  const { contact: joined, asked } = contact({
    seeds: ['a:1', 'seed:1'],
    liveHosts: () => ['a:1', 'b:1'],
    failedHosts: () => ['dead:1', 'dead:2'],
    random,
  });
  joined.heardFromCluster('a:1', 'c');
  for (let now = 0; now < 100_000; now += 100) joined.round(now);
  expect(asked.length).toBeGreaterThan(100);
  const lost = 'dead:1,dead:2,seed:1';
  for (const [i, hosts] of asked.entries()) {
    if (i % 5 === 0) expect([`a:1,${lost}`, `b:1,${lost}`]).toContain(hosts.join());
    else expect(hosts.join()).toBe(lost);
  }
  expect(new Set(asked.map((hosts) => hosts.join())).size).toBe(3);
});

test('failed members are contacted a few at a time, until all have been tried', () => {
  const dead = Array.from({ length: 20 }, (_, i) => `dead:${i}`);
  const { contact: joined, asked } = contact({ failedHosts: () => dead, random });
  for (let now = 0; now < 100_000; now += 100) joined.round(now);
  expect(Math.max(...asked.map((hosts) => hosts.length))).toBe(4);
  expect(new Set(asked.flat()).size).toBe(dead.length);
});

test('a random choice has no repetitions and reaches everyone', () => {
  const hosts = ['a', 'b', 'c', 'd'];
  const reached = new Set<string>();
  for (let round = 0; round < 200; round++) {
    const chosen = pickAtRandom(hosts, 2, random);
    expect(new Set(chosen).size).toBe(2);
    reached.add(chosen.join(''));
  }
  expect(reached.size).toBe(12);
  expect(pickAtRandom(hosts, 9, random).sort()).toEqual(hosts);
  expect(pickAtRandom([], 1, random)).toEqual([]);
});
