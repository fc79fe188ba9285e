import { hasReached, partitionTarget } from '../../../src/node/groups/partition-target';

const ids = (letters: string) => [...letters];
const cluster = (voters: string, learners: string) => ({
  voters: ids(voters),
  votersOutgoing: [],
  learners: ids(learners),
  servers: ids(voters + learners).map((id) => ({ id, name: id, rpcAddr: '' })),
});

test.each([
  // The description, the cluster's voters and learners, the assigned members, the partition's voters and learners.
  ['has all nodes as voters', 'abc', '', 'abc', 'abc', '', true],
  ['has a member that is not promoted yet', 'abc', '', 'abc', 'ab', 'c', false],
  ['has not been assigned to the newest node yet', 'abc', '', 'ab', 'ab', '', false],
  ['has a learner that is a learner of the cluster too', 'abc', 'd', 'abcd', 'abc', 'd', true],
  ['still has a removed node', 'abc', '', 'abc', 'abcd', '', false],
])('a partition on all nodes that %s', (_, voters, learners, assigned, own, ownLearners, expected) => {
  const target = partitionTarget(1, ids(assigned), cluster(voters, learners), false);
  expect(hasReached(target, ids(own + ownLearners), ids(ownLearners))).toBe(expected);
});

test.each([
  ['has its three voters', 'abcde', 'bcd', 'bcd', '', true],
  ['has a member that is not promoted yet', 'abcde', 'bcd', 'bc', 'd', false],
  ['has not been assigned to a third node yet', 'abc', 'ab', 'ab', '', false],
  ['has both nodes of a small cluster', 'ab', 'ab', 'ab', '', true],
  ['is assigned to another node', 'abcde', 'bce', 'bcd', '', false],
])('a partition on three nodes that %s', (_, voters, assigned, own, ownLearners, expected) => {
  const target = partitionTarget(1, ids(assigned), cluster(voters, ''), true);
  expect(hasReached(target, ids(own + ownLearners), ids(ownLearners))).toBe(expected);
});
