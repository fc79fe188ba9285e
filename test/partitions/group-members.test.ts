import { nextMemberChange, type MembersView } from '../../src/node/groups/group-members';
import { changedConfiguration } from '../../src/raft/core/membership/configuration-change';
import type { Configuration } from '../../src/raft/core';

const id = (n: number): string => n.toString(16).padStart(16, '0');
const ids = (...numbers: number[]): string[] => numbers.map(id);
const server = (n: number) => ({ id: id(n), name: `node-${n}`, rpcAddr: `127.0.0.1:${n}` });
const servers = [1, 2, 3, 4, 5].map(server);
const members = (...numbers: number[]): Configuration => ({
  voters: ids(...numbers),
  votersOutgoing: [],
  learners: [],
  servers: numbers.map(server),
});
const view = (configuration: Configuration, wanted: string[], more: Partial<MembersView> = {}): MembersView => ({
  self: id(1),
  configuration,
  targetMembers: wanted,
  servers,
  caughtUp: () => true,
  mayVote: () => true,
  ...more,
});

/** Applies all changes, and returns the number of voters after each one. */
function follow(
  configuration: Configuration,
  wanted: string[],
): { readonly end: Configuration; readonly voters: number[] } {
  const voters: number[] = [];
  for (let change = nextMemberChange(view(configuration, wanted)); change;) {
    const next = changedConfiguration(configuration, change);
    if (typeof next === 'string') throw new Error(next);
    configuration = next;
    voters.push(next.voters.length);
    change = nextMemberChange(view(configuration, wanted));
  }
  return { end: configuration, voters };
}

describe('moving a group to its desired members', () => {
  test('adds before it removes', () => {
    const { end, voters } = follow(members(1, 2, 3), ids(1, 2, 4));
    expect([...end.voters].sort()).toEqual(ids(1, 2, 4));
    expect(voters).toEqual([3, 4, 3]);
  });

  test('swaps a voter that has left the cluster for its replacement, so that the other two remain a majority', () => {
    const learning = changedConfiguration(members(1, 2, 9), { type: 'addLearner', server: server(3) }) as Configuration;
    const swap = nextMemberChange(view(learning, ids(1, 2, 3)));
    expect(swap).toEqual({ type: 'setVoters', voters: ids(1, 2, 3) });
    expect(changedConfiguration(learning, swap!)).toMatchObject({ voters: ids(1, 2, 3), votersOutgoing: ids(1, 2, 9) });
  });

  test('removes the leader last', () => {
    const first = nextMemberChange(view(members(1, 2, 3), ids(3)));
    expect(first).toEqual({ type: 'remove', id: id(2) });
    expect(nextMemberChange(view(members(1, 3), ids(3)))).toEqual({ type: 'remove', id: id(1) });
  });

  test('waits for a learner that is behind, and for one whose address is not known', () => {
    const learning = changedConfiguration(members(1, 2), { type: 'addLearner', server: server(3) }) as Configuration;
    expect(nextMemberChange(view(learning, ids(1, 2, 3), { caughtUp: () => false }))).toBeUndefined();
    expect(nextMemberChange(view(learning, ids(1, 2, 3)))).toEqual({ type: 'promote', id: id(3) });
    expect(nextMemberChange(view(members(1, 2), ids(1, 2, 9)))).toBeUndefined();
  });

  test('does not promote a non-voter', () => {
    const learning = changedConfiguration(members(1, 2), { type: 'addLearner', server: server(3) }) as Configuration;
    const mayVote = (node: string): boolean => node !== id(3);
    expect(nextMemberChange(view(members(1, 2), ids(1, 2, 3), { mayVote }))).toMatchObject({ type: 'addLearner' });
    expect(nextMemberChange(view(learning, ids(1, 2, 3), { mayVote }))).toBeUndefined();
    expect(nextMemberChange(view(learning, ids(1, 3), { mayVote }))).toEqual({ type: 'remove', id: id(2) });
  });

  test('demotes a member that may no longer vote, but only after all other voters are promoted', () => {
    const all = ids(1, 2, 3, 4, 5);
    const mayVote = (node: string): boolean => node !== id(3);
    const demotion = { type: 'setVoters', voters: ids(1, 2, 4, 5) };
    expect(nextMemberChange(view(members(1, 2, 3, 4, 5), all, { mayVote }))).toEqual(demotion);
    expect(nextMemberChange(view(members(1, 2, 3, 4), ids(1, 2, 3, 4), { mayVote }))).toBeUndefined();
    expect(nextMemberChange(view(members(1, 2, 3, 4, 5), all, { mayVote, self: id(3) }))).toBeUndefined();
  });

  test('does nothing if the members are as desired, or if no desired members are set', () => {
    expect(nextMemberChange(view(members(1, 2, 3), ids(1, 2, 3)))).toBeUndefined();
    expect(nextMemberChange(view(members(1, 2, 3), []))).toBeUndefined();
  });
});
