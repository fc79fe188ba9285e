import { MAX_VOTERS } from '../../../src/group/limits';
import {
  nextMembershipAction,
  type Candidate,
  type MembershipView,
} from '../../../src/node/membership/membership-policy';
import { CLUSTER, configurationOf, idOf, nameOf, rpcOf } from './members';

const candidate = (number: number, rest: Partial<Candidate> = {}): Candidate => ({
  nodeId: idOf(number),
  name: nameOf(number),
  rpcAddr: rpcOf(number),
  clusterId: CLUSTER,
  alive: true,
  suspect: false,
  nonVoter: false,
  ...rest,
});

/** The view of node 1, which is the leader. */
const view = (rest: Partial<MembershipView> = {}): MembershipView => ({
  self: idOf(1),
  clusterId: CLUSTER,
  configuration: configurationOf([1, 2, 3]),
  candidates: [candidate(1), candidate(2), candidate(3)],
  caughtUp: () => true,
  respondedRecently: () => false,
  ...rest,
});

describe('nextMembershipAction', () => {
  test('does nothing if all members are present, or during a joint configuration', () => {
    expect(nextMembershipAction(view())).toBeUndefined();
    const joint = { ...configurationOf([1, 2]), votersOutgoing: [idOf(1)] };
    expect(nextMembershipAction(view({ configuration: joint, candidates: [candidate(9)] }))).toBeUndefined();
  });

  test('a newcomer is added, with or without a cluster of its own yet', () => {
    for (const clusterId of ['', CLUSTER]) {
      const newcomer = candidate(4, { clusterId });
      const action = nextMembershipAction(view({ candidates: [candidate(1), newcomer] }));
      expect(action).toEqual({ kind: 'add', candidate: newcomer, replaces: undefined });
    }
  });

  test('one that is not alive, or of another cluster, is left alone', () => {
    for (const rest of [{ alive: false }, { alive: false, suspect: true }, { clusterId: 'd'.repeat(32) }]) {
      expect(nextMembershipAction(view({ candidates: [candidate(4, rest)] }))).toBeUndefined();
    }
  });

  test('never removes a member, whether failed or unknown', () => {
    expect(nextMembershipAction(view({ candidates: [] }))).toBeUndefined();
    expect(nextMembershipAction(view({ candidates: [candidate(2, { alive: false })] }))).toBeUndefined();
  });

  test('a permanently removed node is notified and not readmitted, but a new disk with its name is', () => {
    const configuration = { ...configurationOf([1, 2]), removed: [{ id: idOf(3), name: nameOf(3) }] };
    const action = nextMembershipAction(view({ configuration }));
    expect(action).toEqual({ kind: 'tell_removed', candidate: candidate(3) });
    const gone = [candidate(1), candidate(2), candidate(3, { alive: false })];
    expect(nextMembershipAction(view({ configuration, candidates: gone }))).toBeUndefined();
    const wiped = candidate(9, { name: nameOf(3), clusterId: '' });
    const taken = nextMembershipAction(view({ configuration, candidates: [...gone, wiped] }));
    expect(taken).toEqual({ kind: 'add', candidate: wiped, replaces: undefined });
  });

  describe('two disks under one name', () => {
    const newcomer = candidate(9, { name: nameOf(2), clusterId: '' });

    test("a newcomer with the name of a live member is refused, and told that member's address", () => {
      const known = candidate(2);
      const refusal = nextMembershipAction(view({ candidates: [known, newcomer] }));
      expect(refusal).toMatchObject({
        kind: 'refuse',
        candidate: newcomer,
        nameOwner: { id: idOf(2), rpcAddr: rpcOf(2) },
        reason: expect.stringContaining(`a node named "node-2" is alive in this cluster at ${rpcOf(2)}`) as string,
      });
    });

    test('the name of the leader itself is taken, whatever gossip says', () => {
      const thief = candidate(9, { name: nameOf(1) });
      expect(nextMembershipAction(view({ candidates: [thief] }))).toMatchObject({ kind: 'refuse' });
    });

    test('a departed member with the same name is replaced, whether gossip lists it as failed or not at all', () => {
      for (const candidates of [[candidate(2, { alive: false }), newcomer], [newcomer]]) {
        const action = nextMembershipAction(view({ candidates }));
        expect(action).toEqual({ kind: 'add', candidate: newcomer, replaces: idOf(2) });
      }
    });

    test('the newcomer waits if the member with its name is suspect or responded recently', () => {
      const suspect = candidate(2, { alive: false, suspect: true });
      expect(nextMembershipAction(view({ candidates: [suspect, newcomer] }))).toBeUndefined();
      const heardLately = (id: string): boolean => id === idOf(2);
      expect(nextMembershipAction(view({ candidates: [newcomer], respondedRecently: heardLately }))).toBeUndefined();
    });

    test('while one newcomer waits, others get their turn', () => {
      const suspect = candidate(2, { alive: false, suspect: true });
      const action = nextMembershipAction(view({ candidates: [suspect, newcomer, candidate(4)] }));
      expect(action).toMatchObject({ kind: 'add', candidate: candidate(4) });
    });
  });

  describe('a learner', () => {
    const configuration = configurationOf([1, 2], [3]);

    test('that is alive and caught up becomes a voter', () => {
      expect(nextMembershipAction(view({ configuration }))).toEqual({ kind: 'promote', id: idOf(3) });
    });

    test.each<[string, Partial<Candidate>, () => boolean]>([
      ['is not caught up', {}, () => false],
      ['does not want to vote', { nonVoter: true }, () => true],
      ['is not alive', { alive: false }, () => true],
      ['has not taken up this cluster yet', { clusterId: '' }, () => true],
    ])('that %s stays a learner', (_why, rest, caughtUp) => {
      const candidates = [candidate(1), candidate(2), candidate(3, rest)];
      expect(nextMembershipAction(view({ configuration, candidates, caughtUp }))).toBeUndefined();
    });

    test('that gossip does not list stays a learner', () => {
      expect(nextMembershipAction(view({ configuration, candidates: [candidate(1)] }))).toBeUndefined();
    });

    test(`stays a learner if there are ${MAX_VOTERS} voters, and the next is promoted if the first is not eligible`, () => {
      const candidates = [1, 2, 3, 4, 5, 6].map((number) => candidate(number));
      const full = configurationOf([1, 2, 3, 4, 5], [6]);
      expect(nextMembershipAction(view({ configuration: full, candidates }))).toBeUndefined();
      const withFreeSeat = configurationOf([1, 2, 3, 4], [5, 6]);
      const caughtUp = (id: string): boolean => id === idOf(6);
      const action = nextMembershipAction(view({ configuration: withFreeSeat, candidates, caughtUp }));
      expect(action).toEqual({ kind: 'promote', id: idOf(6) });
    });
  });

  describe('an address', () => {
    test("that a member changes goes into the log, including the leader's own", () => {
      for (const number of [1, 2]) {
        const candidates = [candidate(number, { rpcAddr: '127.0.0.1:7' })];
        expect(nextMembershipAction(view({ candidates }))).toEqual({
          kind: 'update_address',
          id: idOf(number),
          rpcAddr: '127.0.0.1:7',
        });
      }
    });

    test('of a departed member, or of one in another cluster, does not go into the log', () => {
      for (const rest of [{ alive: false }, { clusterId: '' }, { clusterId: 'd'.repeat(32) }]) {
        const candidates = [candidate(2, { rpcAddr: '127.0.0.1:7', ...rest })];
        expect(nextMembershipAction(view({ candidates }))).toBeUndefined();
      }
    });
  });
});

describe('a learner in a cluster with five voters', () => {
  const actionFor = (zones: string, failed: number[] = [], rest: Partial<MembershipView> = {}) =>
    nextMembershipAction(
      view({
        configuration: configurationOf([1, 2, 3, 4, 5], [6, 7]),
        candidates: [candidate(6), candidate(7)],
        respondedRecently: () => true,
        topology: {
          zones: new Map([...zones].map((zone, i) => [idOf(i + 1), zone])),
          failed: new Set(failed.map(idOf)),
        },
        ...rest,
      }),
    );

  test('takes a vote from a zone that has too many, but not from the leader or while a voter is silent', () => {
    expect(actionFor('aaabbbc')).toEqual({ kind: 'promote', id: idOf(7), replaces: idOf(2) });
    expect(actionFor('aabbccc')).toBeUndefined();
    expect(actionFor('aaabbbc', [], { respondedRecently: (id) => id !== idOf(5) })).toBeUndefined();
  });

  test('takes the vote of a failed node, unless it was started with --non-voter', () => {
    expect(actionFor('', [4])).toEqual({ kind: 'promote', id: idOf(6), replaces: idOf(4) });
    expect(actionFor('', [4], { candidates: [candidate(6, { nonVoter: true })] })).toBeUndefined();
  });
});

test('a learner does not become a fourth voter beside a silent voter of an unknown zone, but replaces it', () => {
  const actionFor = (failed: number[]) =>
    nextMembershipAction(
      view({
        configuration: configurationOf([1, 2, 3], [4]),
        candidates: [candidate(4)],
        respondedRecently: (id) => id !== idOf(3),
        topology: {
          zones: new Map([1, 2, 4].map((number, i) => [idOf(number), 'abc'[i]!])),
          failed: new Set(failed.map(idOf)),
        },
      }),
    );
  expect(actionFor([])).toBeUndefined();
  expect(actionFor([3])).toEqual({ kind: 'promote', id: idOf(4), replaces: idOf(3) });
});

describe.each([
  ['abca', 'abc'],
  ['aaabc', 'abc'],
  ['abcab', 'aabbc'],
  ['aabcd', 'aabcd'],
  ['aaabbbc', 'aabbc'],
  ['aabb', 'aabb'],
])('nodes in the zones %s end up with voters in %s', (zones, expected) => {
  test.each([1, 3, 5])('if up to %i of them vote at first', (first) => {
    const all = [...zones].map((_, i) => i + 1);
    const topology = { zones: new Map(all.map((n) => [idOf(n), zones[n - 1]!])), failed: new Set<string>() };
    let voters = all.slice(0, first);
    for (let steps = 0; ; steps++) {
      expect(steps).toBeLessThan(10);
      const configuration = configurationOf(
        voters,
        all.filter((n) => !voters.includes(n)),
      );
      const candidates = all.map((n) => candidate(n));
      const action: any = nextMembershipAction(
        view({ configuration, candidates, topology, respondedRecently: () => true }),
      );
      if (!action) break;
      const [added, dropped] = action.kind === 'promote' ? [action.id, action.replaces] : [undefined, action.id];
      voters = all.filter((n) => idOf(n) === added || (voters.includes(n) && idOf(n) !== dropped));
    }
    expect(
      voters
        .map((n) => zones[n - 1])
        .sort()
        .join(''),
    ).toBe(expected);
  });
});
