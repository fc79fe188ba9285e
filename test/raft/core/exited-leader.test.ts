import { Cluster } from './cluster';
import { id } from './memory-log';
import { Solo } from './solo';

/**
 * Followers do not wait for a leader whose process has exited: the protections of 4.2.3 and 9.6 no longer apply to it.
 */

const LEAST = 10;

/** Returns node 1 as a follower of node 2. If `voted` is true, it voted for node 2 in term 1. */
function follower(voted = true): Solo {
  const solo = new Solo([1, 2, 3]);
  if (voted) solo.hear(2, 'vote', { term: 1, lastIndex: 0, lastTerm: 0, transfer: false });
  solo.hear(2, 'heartbeat', { term: 1, commit: 0, context: 0 });
  solo.sync();
  solo.forget();
  return solo;
}

function asked(solo: Solo, type: 'preVote' | 'vote', term: number): boolean | undefined {
  if (type === 'preVote') solo.hear(3, 'preVote', { term, lastIndex: 0, lastTerm: 0 });
  else solo.hear(3, 'vote', { term, lastIndex: 0, lastTerm: 0, transfer: false });
  solo.sync();
  return solo.sent(`${type}Resp`).at(-1)?.reject;
}

describe('a follower that is told that its leader is gone', () => {
  test('starts a pre-vote well before the minimum election timeout', () => {
    const solo = follower();
    solo.core.peerGone(id(2));
    solo.turn();
    expect(solo.core.status().leader).toBe('');
    solo.tick(2);
    expect(solo.sent('preVote').map((m) => m.term)).toEqual([2, 2]);
    expect(solo.core.status().term).toBe(1);
  });

  test('grants a vote that an uninformed follower denies', () => {
    const told = follower();
    const untold = follower();
    told.core.peerGone(id(2));
    expect(asked(told, 'preVote', 2)).toBe(false);
    expect(asked(untold, 'preVote', 2)).toBeUndefined();
    expect(asked(told, 'vote', 2)).toBe(false);
    expect(asked(untold, 'vote', 2)).toBeUndefined();
    expect(untold.core.status().term).toBe(1);
  });

  test('does not vote a second time in the term of that leader', () => {
    const solo = follower();
    solo.core.peerGone(id(2));
    expect(asked(solo, 'vote', 1)).toBe(true);
    expect(solo.core.status()).toMatchObject({ term: 1, vote: id(2) });
  });

  test('follows that leader again for a whole election timeout if it turns out to be alive', () => {
    const solo = follower();
    solo.core.peerGone(id(2));
    solo.hear(2, 'heartbeat', { term: 1, commit: 0, context: 0 });
    expect(solo.core.status().leader).toBe(id(2));
    solo.tick(LEAST - 1);
    expect(solo.sent('preVote')).toEqual([]);
    solo.hear(2, 'heartbeat', { term: 1, commit: 0, context: 0 });
    expect(asked(solo, 'vote', 2)).toBeUndefined();
  });

  test('retries soon if the others were not ready, as long as the reports continue', () => {
    const solo = follower();
    solo.core.peerGone(id(2));
    solo.tick(2);
    expect(solo.sent('preVote')).toHaveLength(2);
    solo.hear(3, 'preVoteResp', { term: 1, reject: true });
    solo.core.peerGone(id(2));
    solo.tick(4);
    expect(solo.sent('preVote')).toHaveLength(2);
  });
});

test('ignores a report that a non-leader is gone', () => {
  const solo = follower();
  solo.core.peerGone(id(3));
  solo.tick(LEAST - 1);
  expect(solo.sent('preVote')).toEqual([]);
  expect(solo.core.status().leader).toBe(id(2));

  const leader = new Solo([1, 2, 3]);
  leader.lead();
  leader.core.peerGone(id(2));
  leader.tick(2);
  expect(leader.core.status().role).toBe('leader');
});

test('a learner that is told so forgets its leader and does not campaign', () => {
  const cluster = new Cluster(2);
  cluster.makeLeader(1);
  cluster.add(3);
  cluster.change(1, { type: 'addLearner', server: { id: id(3), name: 'n3', rpcAddr: '127.0.0.1:3' } });
  cluster.runUntil(() => cluster.status(3).leader === id(1), 'the learner follows');
  cluster.partition([1, 2]);
  cluster.call(3, (core) => core.peerGone(id(1)));
  cluster.run(60);
  expect(cluster.sent.filter((m) => m.from === id(3) && m.type === 'preVote')).toEqual([]);
});

test('all followers are told: there is a new leader before an election timeout could have passed', () => {
  for (let seed = 1; seed <= 50; seed++) {
    const cluster = new Cluster(5, { seed, options: { electionTicks: [100, 200] } });
    cluster.makeLeader(1);
    cluster.propose(1, 'before');
    cluster.converge();
    cluster.crash(1);
    const died = cluster.now();
    const told = [2, 3, 4, 5];
    cluster.runUntil(
      () => {
        // Repeat the report, as a transport does that keeps redialing.
        if ((cluster.now() - died) % 8 === 2) for (const n of told) cluster.call(n, (core) => core.peerGone(id(1)));
        return cluster.leaders().length === 1;
      },
      'another leader',
      99,
    );
    cluster.propose(cluster.electLeader(), 'after');
    cluster.restart(1);
    cluster.converge();
    expect(cluster.applied.get(id(1))).toEqual(['before', 'after']);
  }
});

test('followers that are told together take turns, so the first one is elected without a collision', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const cluster = new Cluster(5, { seed, options: { electionTicks: [100, 200], heartbeatTicks: 20 } });
    cluster.makeLeader(1);
    cluster.converge();
    cluster.crash(1);
    const before = cluster.sent.length;
    for (const n of [5, 4, 3, 2]) cluster.call(n, (core) => core.peerGone(id(1)));
    cluster.runUntil(() => cluster.leaders().length === 1, 'another leader', 10);
    const asking = cluster.sent.slice(before).filter((m) => m.type === 'preVote');
    expect(new Set(asking.map((m) => m.from))).toEqual(new Set([id(2)]));
  }
});

test('if the first in turn is down too, the next one is elected', () => {
  const cluster = new Cluster(5, { options: { electionTicks: [100, 200], heartbeatTicks: 20 } });
  cluster.makeLeader(1);
  cluster.converge();
  cluster.crash(1);
  cluster.crash(2);
  for (const n of [5, 4, 3]) cluster.call(n, (core) => core.peerGone(id(1)));
  cluster.runUntil(() => cluster.status(3).role === 'leader', 'the second in turn leads', 20);
});
