/**
 * Tests when a node asks its leader before it authorizes a call. The tests in tenants/ show the effect on real nodes.
 */
import { PolicyFreshness } from '../../src/security/policy-freshness';

function node(initial: { term?: number; isSecured?: boolean } = {}) {
  const asked: { resolve: () => void; reject: (error: Error) => void }[] = [];
  const state = { identity: {}, term: 0, isSecured: true, hasCaughtUp: false, now: 0, ...initial };
  const freshness = new PolicyFreshness(
    {
      identity: () => state.identity,
      hasCaughtUp: () => state.hasCaughtUp,
      isSecured: () => state.isSecured,
      leaderTerm: () => state.term,
      catchUp: () => new Promise((resolve, reject) => asked.push({ resolve, reject })),
    },
    () => state.now,
  );
  /** Lets the leader respond, and resolves to whether the call had to ask it. */
  const asks = async (waiting: Promise<void> | undefined): Promise<boolean> => {
    asked.shift()?.resolve();
    await waiting;
    return waiting !== undefined;
  };
  return { asked, state, freshness, asks };
}

test('calls fail until the node has caught up, and again after a snapshot has replaced its state', async () => {
  const { asked, state, freshness, asks } = node();
  const waiting = [freshness.ensureCaughtUp(), freshness.ensureCaughtUp()];
  expect(asked).toHaveLength(1);
  asked.shift()!.reject(new Error('no leader'));
  for (const one of waiting) await expect(one).rejects.toThrow('no leader');
  expect([await asks(freshness.ensureCaughtUp()), await asks(freshness.ensureCaughtUp())]).toEqual([true, false]);
  state.identity = {};
  expect([await asks(freshness.ensureCaughtUp()), await asks(freshness.ensureCaughtUp())]).toEqual([true, false]);
});

test('a node that caught up at its start needs no leader for its first call', () => {
  const { state, freshness } = node();
  state.hasCaughtUp = true;
  expect(freshness.ensureCaughtUp()).toBeUndefined();
});

test('a follower confirms every write, and a leader the first one of each term', async () => {
  const { state, freshness, asks } = node();
  const twice = async () => [await asks(freshness.confirm(1)), await asks(freshness.confirm(1))];
  expect(await twice()).toEqual([true, true]);
  for (state.term of [2, 4]) expect(await twice()).toEqual([true, false]);
});

test('a follower of a cluster without access control confirms once a second', async () => {
  const { state, freshness, asks } = node({ isSecured: false });
  const answers: boolean[] = [];
  for (state.now of [0, 999, 1_000, 1_001]) answers.push(await asks(freshness.confirm(1)));
  expect(answers).toEqual([true, false, true, false]);
});
