import { configuration, id } from './memory-log';
import { Solo } from './solo';

const [SMALL, LARGE, HUGE] = [10, 6_000, 20_000];
const OPTIONS = {
  maxInflightMessages: 100,
  heartbeatTicks: 5,
  waitsToAnnounce: true,
  bulk: { minEntryBytes: 5_000, maxEntryBytes: 10_000, delayTicks: 4 },
};

/** Commits an entry without node 3. */
function commit(solo: Solo, bytes: number): void {
  solo.propose('x'.repeat(bytes));
  solo.sync();
  solo.hearAccept(2, solo.log.lastIndex);
}

/** Returns a leader whose followers both have entry 2, but do not know that it is committed. */
function leader(bytes = LARGE): Solo {
  const solo = new Solo([1, 2, 3], OPTIONS);
  solo.lead();
  commit(solo, bytes);
  solo.hearAccept(3, 2);
  solo.forget();
  return solo;
}

function appendsTo(solo: Solo, peer: number): { indexes: number[]; commit: number }[] {
  solo.turn();
  const appends = solo.sent('append').filter(({ to }) => to === id(peer));
  return appends.map(({ entries, commit }) => ({ indexes: entries.map(({ index }) => index), commit }));
}

test('the follower that the majority needs gets every entry at once, and no announcements', () => {
  const solo = leader();
  commit(solo, LARGE);
  commit(solo, LARGE);
  expect(appendsTo(solo, 2)).toEqual([
    { indexes: [3], commit: 2 },
    { indexes: [4], commit: 3 },
  ]);
  expect(solo.core.unannouncedCommit()).toBe(0);
  solo.tick(4);
  expect(appendsTo(solo, 2)).toEqual([{ indexes: [], commit: 4 }]);
});

test.each<[string, (solo: Solo) => void]>([
  ['the delay is over', (solo) => solo.tick()],
  ['a linearizable read begins', (solo) => solo.hear(3, 'readIndex', { term: 1, context: 7 })],
  ['it asks for them', (solo) => solo.hear(3, 'heartbeatResp', { term: 1, context: 0 })],
  ['the other follower disconnects', (solo) => solo.core.unreachable(id(2))],
  ['it is to become the leader', (solo) => solo.core.transferLeadership(id(3))],
  ['a commit is announced', (solo) => solo.core.announceCommit(4)],
])('the spare follower gets its entries in one append when %s', (_, cause) => {
  const solo = leader();
  commit(solo, LARGE);
  commit(solo, LARGE);
  solo.tick(3);
  expect(appendsTo(solo, 3)).toEqual([]);
  cause(solo);
  expect(appendsTo(solo, 3)).toEqual([{ indexes: [3, 4], commit: 4 }]);
});

test('a follower that has all entries gets the commit index when it asks', () => {
  const solo = leader();
  solo.hear(2, 'heartbeatResp', { term: 1, context: 0 });
  expect(appendsTo(solo, 2)).toEqual([{ indexes: [], commit: 2 }]);
});

test('at most eight entries are delayed', () => {
  const solo = leader();
  for (let i = 0; i < 8; i++) commit(solo, LARGE);
  expect(appendsTo(solo, 3)).toEqual([]);
  commit(solo, LARGE);
  expect(appendsTo(solo, 3).flatMap(({ indexes }) => indexes)).toHaveLength(9);
});

test('the spare follower takes the place of a follower that stalls', () => {
  const solo = leader();
  solo.propose('x'.repeat(LARGE));
  solo.sync();
  solo.tick(4);
  expect(appendsTo(solo, 3)).toEqual([{ indexes: [3], commit: 2 }]);
  solo.hearAccept(3, 3);
  solo.propose('x'.repeat(LARGE));
  expect(appendsTo(solo, 3)).toEqual([{ indexes: [4], commit: 3 }]);
});

test.each([SMALL, HUGE])('the commit of an entry of %d bytes is announced as usual', (bytes) => {
  expect(leader(bytes).core.unannouncedCommit()).toBe(2);
});

test('a learner is not delayed, because it has to catch up before it can vote', () => {
  const snapshotMeta = { index: 0, term: 0, configuration: configuration([1, 2], [3]) };
  const solo = new Solo([1, 2], { ...OPTIONS, snapshotMeta });
  solo.lead();
  solo.hearAccept(3, 1);
  solo.forget();
  commit(solo, LARGE);
  commit(solo, LARGE);
  expect(appendsTo(solo, 3).map(({ indexes }) => indexes)).toEqual([[2], [3]]);
});
