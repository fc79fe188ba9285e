import { EntryKind, type Entry } from '../../../src/raft/core';
import { Cluster } from './cluster';
import { entry, id, MemoryLog, server } from './memory-log';
import { freshDisk } from './sim-node';
import { configuration } from './memory-log';
import { Solo } from './solo';

/** Builds a log from the terms of its entries, starting at index 1. */
function logOf(terms: number[]): MemoryLog {
  return new MemoryLog(
    { index: 0, term: 0 },
    terms.map((term, n) => entry(n + 1, term)),
  );
}

function termsOf(log: { entries: readonly Entry[] }): number[] {
  return log.entries.map((stored) => stored.term);
}

describe('5.3 log replication', () => {
  test('a proposal is in the leader log at once, goes to all others, and is committed with a majority', () => {
    const solo = new Solo([1, 2, 3]);
    solo.lead();
    expect(solo.propose('x')).toEqual({ index: 2, term: 1 });
    expect(solo.log.lastIndex).toBe(2);
    expect(solo.sent('append').map((m) => [m.to, m.prevIndex, m.entries.length])).toEqual([
      [id(2), 1, 1],
      [id(3), 1, 1],
    ]);
    solo.sync();
    expect(solo.core.status().commit).toBe(1);
    solo.hearAccept(3, 2);
    expect(solo.core.status().commit).toBe(2);
    expect(solo.readies.at(-1)?.committed).toEqual({ from: 2, to: 2 });
    // The follower learns of the commit without waiting for the next heartbeat.
    expect(solo.sent('append')).toEqual([
      expect.objectContaining({ to: id(2), commit: 2 }),
      expect.objectContaining({ to: id(3), commit: 2 }),
    ]);
  });

  test('a replica that announces commits itself decides when followers hear of one without new entries', () => {
    const solo = new Solo([1, 2, 3], { waitsToAnnounce: true });
    solo.lead();
    solo.propose('x');
    solo.sync();
    solo.sent('append');
    solo.hearAccept(2, 2);
    solo.hearAccept(3, 2);
    expect(solo.core.status().commit).toBe(2);
    expect(solo.sent('append')).toEqual([]);
    expect(solo.core.unannouncedCommit()).toBe(2);
    solo.core.announceCommit(2);
    solo.turn();
    expect(solo.sent('append').map((m) => [m.to, m.entries.length, m.commit])).toEqual([
      [id(2), 0, 2],
      [id(3), 0, 2],
    ]);
    expect(solo.core.unannouncedCommit()).toBe(0);
  });

  test('a replica that announces commits itself need not do so for a new leader or configuration', () => {
    const solo = new Solo([1, 2, 3], { waitsToAnnounce: true });
    solo.lead();
    expect(solo.core.unannouncedCommit()).toBe(0);
    solo.core.proposeConfiguration({ type: 'addLearner', server: server(4) });
    solo.sync();
    solo.hearAccept(2, 2);
    expect(solo.sent('append').at(-1)).toMatchObject({ entries: [], commit: 2 });
  });

  describe('a follower that the majority did not need', () => {
    /** Follower 2 has acknowledged the entries up to 2 first, so follower 3 is spare. */
    function withSpare() {
      const solo = new Solo([1, 2, 3], { waitsToAnnounce: true });
      const sent = () => solo.sent('append').flatMap((m) => (m.entries.length > 0 ? [[m.to, m.entries.length]] : []));
      const write = (value = 'x') => {
        solo.propose(value);
        solo.sync();
        return sent();
      };
      const announce = () => {
        solo.core.announceCommit(solo.core.unannouncedCommit());
        solo.turn();
        return sent();
      };
      solo.lead();
      write();
      solo.hearAccept(2, 2);
      return { solo, write, announce };
    }

    test('gets entries and commits at once for as long as a caller waits there', () => {
      const { solo, write } = withSpare();
      const { term } = solo.core;
      const report = (awaitsCommits: boolean) => {
        solo.core.step({ type: 'heartbeatResp', from: id(3), to: id(1), term, context: 0, awaitsCommits });
        solo.turn();
        return solo.sent('append').map((m) => [m.to, m.commit]);
      };
      expect(report(true)).toEqual([[id(3), 2]]);
      for (const index of [3, 4]) {
        expect(write()).toHaveLength(2);
        solo.hearAccept(2, index);
        expect(solo.sent('append').map((m) => [m.to, m.commit])).toEqual([[id(3), index]]);
      }
      report(false);
      write();
      solo.hearAccept(2, 5);
      expect(solo.sent('append')).toEqual([]);
    });

    test('gets small entries together, with the next announcement', () => {
      const { solo, write, announce } = withSpare();
      expect(write()).toEqual([[id(2), 1]]);
      solo.hearAccept(2, 3);
      expect(write()).toEqual([[id(2), 1]]);
      expect(announce()).toEqual([[id(3), 2]]);
    });

    test('completes the majority if the other one stalls, and then gets entries at once', () => {
      const { solo, write, announce } = withSpare();
      write();
      expect(announce()).toEqual([[id(3), 1]]);
      solo.hearAccept(3, 3);
      expect(solo.core.status().commit).toBe(3);
      for (const index of [4, 5]) {
        expect(write()).toContainEqual([id(3), 1]);
        solo.hearAccept(3, index);
      }
    });

    test('gets the first entry after a pause, and large entries, at once', () => {
      const { solo, write, announce } = withSpare();
      announce();
      for (const index of [3, 4]) {
        expect(write('x'.repeat(5_000))).toEqual([
          [id(2), 1],
          [id(3), 1],
        ]);
        solo.hearAccept(2, index);
      }
    });
  });

  test('proposals of one turn are sent together', () => {
    const solo = new Solo([1, 2, 3]);
    solo.lead();
    for (const value of ['a', 'b', 'c']) solo.core.propose(EntryKind.records, [Buffer.from(value)], 1);
    solo.turn();
    expect(solo.sent('append').map((m) => m.entries.length)).toEqual([3, 3]);
  });

  // The follower's log has terms 1, 2 at indexes 1, 2.
  test.each([
    { prev: [0, 0], accepts: true },
    { prev: [1, 1], accepts: true },
    { prev: [2, 2], accepts: true },
    { prev: [1, 2], accepts: false },
    { prev: [2, 1], accepts: false },
    { prev: [3, 2], accepts: false },
  ])('an append behind entry $prev is accepted: $accepts', ({ prev: [index = 0, term = 0], accepts }) => {
    const solo = new Solo([1, 2, 3], {}, logOf([1, 2]));
    solo.hearAppend(2, 3, [index, term], []);
    solo.sync();
    expect(solo.sent('appendResp').map((m) => m.reject)).toEqual([!accepts]);
  });

  test.each([
    { prev: [2, 2], terms: [3], after: [1, 2, 3], truncated: undefined },
    { prev: [1, 1], terms: [3, 4], after: [1, 3, 4], truncated: 2 },
    { prev: [0, 0], terms: [1], after: [1, 2], truncated: undefined },
    { prev: [0, 0], terms: [3], after: [3], truncated: 1 },
    { prev: [0, 0], terms: [1, 2, 3], after: [1, 2, 3], truncated: undefined },
  ])('entries of terms $terms behind $prev give $after', ({ prev: [index = 0, term = 0], terms, after, truncated }) => {
    const solo = new Solo([1, 2, 3], {}, logOf([1, 2]));
    const entries = terms.map((t, n) => entry(index + 1 + n, t));
    solo.hearAppend(2, 4, [index, term], entries);
    expect(termsOf(solo.log)).toEqual(after);
    expect(solo.readies.find((ready) => ready.truncateFrom !== undefined)?.truncateFrom).toBe(truncated);
  });

  // Figure 7: the leader of term 8 brings every kind of log in line with its own.
  test.each([
    ['a', [1, 1, 1, 4, 4, 5, 5, 6, 6]],
    ['b', [1, 1, 1, 4]],
    ['c', [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6]],
    ['d', [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7]],
    ['e', [1, 1, 1, 4, 4, 4, 4]],
    ['f', [1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3]],
  ])('figure 7, follower (%s)', (_, terms) => {
    const cluster = new Cluster(0);
    const all = configuration([1, 2, 3]);
    const leaderTerms = [1, 1, 1, 4, 4, 5, 5, 6, 6, 6];
    for (const [n, log] of [
      [1, logOf(leaderTerms)],
      [2, logOf(terms)],
      [3, logOf([])],
    ] as const) {
      cluster.start(n, { ...freshDisk(all), log, hardState: { term: 7, vote: '' } });
    }
    cluster.crash(2);
    cluster.makeLeader(1);
    cluster.restart(2);
    cluster.converge();
    expect(termsOf(cluster.node(2).log)).toEqual([...leaderTerms, 8]);
  });

  test('a rejected probe skips whole terms, on both sides', () => {
    const leader = logOf([1, 1, 1, ...Array<number>(200).fill(5)]);
    const follower = logOf([1, 1, 1, ...Array<number>(200).fill(2)]);
    const cluster = new Cluster(0);
    const all = configuration([1, 2, 3]);
    cluster.start(1, { ...freshDisk(all), log: leader, hardState: { term: 6, vote: '' } });
    cluster.start(2, { ...freshDisk(all), log: follower, hardState: { term: 6, vote: '' } });
    cluster.start(3, { ...freshDisk(all), log: leader.copy(), hardState: { term: 6, vote: '' } });
    cluster.makeLeader(1);
    cluster.converge();
    const rejected = cluster.sent.filter((m) => m.type === 'appendResp' && m.reject && m.from === id(2));
    expect(rejected.length).toBeLessThanOrEqual(2);
    expect(termsOf(cluster.node(2).log)).toEqual(termsOf(cluster.node(1).log));
  });

  test('5.5 a follower that was down gets what it missed', () => {
    const cluster = new Cluster(3);
    cluster.makeLeader(1);
    cluster.crash(3);
    for (let i = 0; i < 40; i++) {
      cluster.propose(1, `v${i}`);
      cluster.run(1);
    }
    cluster.restart(3);
    cluster.converge();
    expect(cluster.applied.get(id(3))).toEqual(cluster.applied.get(id(1)));
  });

  test('a minority cannot commit, and its entries are replaced when it returns', () => {
    const cluster = new Cluster(5);
    cluster.makeLeader(1);
    cluster.partition([1, 2], [3, 4, 5]);
    cluster.propose(1, 'lost');
    cluster.call(3, (core) => core.campaign());
    cluster.runUntil(
      () => cluster.leaders().includes(3) || cluster.leaders().some((n) => n > 3),
      'the majority elects a leader',
    );
    const leader = cluster.leaders().find((n) => n >= 3) ?? 0;
    cluster.propose(leader, 'kept');
    cluster.run(10);
    expect(cluster.applied.get(id(1))).toEqual([]);
    cluster.heal();
    cluster.converge();
    for (const n of [1, 2, 3, 4, 5]) expect(cluster.applied.get(id(n))).toEqual(['kept']);
  });
});

describe('5.4.2 committing entries from previous terms', () => {
  test('figure 8: an entry of an older term is not committed just because a majority has it', () => {
    // (c): S1 leads term 4 again; index 2 of term 2 reaches S3, so S1, S2, S3 have it.
    const solo = new Solo([1, 2, 3, 4, 5], { hardState: { term: 3, vote: '' } }, logOf([1, 2]));
    solo.lead(false);
    expect(termsOf(solo.log)).toEqual([1, 2, 4]);
    for (const n of [2, 3]) solo.hearAccept(n, 2);
    expect(solo.core.status().commit).toBe(0);
    // (e): the entry is committed only together with an entry of the leader's own term.
    for (const n of [2, 3]) solo.hearAccept(n, 3);
    expect(solo.core.status().commit).toBe(3);
  });

  test('figure 8 (d): S5 may still win and replace it everywhere', () => {
    const all = configuration([1, 2, 3, 4, 5]);
    const cluster = new Cluster(0);
    const disks: [number, number[]][] = [
      [1, [1, 2]],
      [2, [1, 2]],
      [3, [1, 2]],
      [4, [1]],
      [5, [1, 3]],
    ];
    for (const [n, terms] of disks) {
      cluster.start(n, { ...freshDisk(all), log: logOf(terms), hardState: { term: 4, vote: '' } });
    }
    cluster.crash(1);
    cluster.makeLeader(5);
    cluster.restart(1);
    cluster.converge();
    for (const n of [1, 2, 3, 4]) expect(termsOf(cluster.node(n).log)).toEqual([1, 3, 5]);
  });
});
