import { Cluster } from './cluster';
import { id } from './memory-log';
import { Solo } from './solo';

/** Tests elections among nodes whose disks take longer than an election timeout to persist a vote. */

const LONG = 60;

test('a candidate begins no other election before its own vote is on the disk', () => {
  const solo = new Solo([1, 2, 3]);
  solo.core.campaign();
  solo.hear(2, 'preVoteResp', { term: 1, reject: false });
  expect(solo.core.status()).toMatchObject({ role: 'candidate', term: 1 });
  solo.tick(LONG);
  expect(solo.core.status()).toMatchObject({ role: 'candidate', term: 1 });
  solo.sync();
  expect(solo.sent('vote').map(({ term }) => term)).toEqual([1, 1]);
  solo.tick(3 * LONG);
  expect(solo.core.status().role).toBe('preCandidate');
});

test('a voter does not campaign against the candidate that waits for its vote', () => {
  const solo = new Solo([1, 2, 3]);
  solo.hear(2, 'vote', { term: 1, lastIndex: 0, lastTerm: 0, transfer: false });
  solo.forget();
  solo.tick(LONG);
  expect(solo.core.status()).toMatchObject({ role: 'follower', vote: id(2) });
  solo.sync();
  expect(solo.sent('voteResp').map(({ reject }) => reject)).toEqual([false]);
  solo.tick(LONG);
  expect(solo.core.status().role).toBe('preCandidate');
});

test('nodes with slow disks elect a leader', () => {
  const cluster = new Cluster(3, { storage: [LONG, LONG] });
  cluster.runUntil(() => cluster.leaders().length === 1, 'a leader', 20 * LONG);
});
