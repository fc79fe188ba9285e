import { ReplayBudget } from '../../../src/raft/replica/replay-budget';

test.each([
  ['little work needs no snapshot', [3_000], 0, []],
  ['the work of all groups counts together', [1_000, 1_000, 1_000, 1_000], 0, [0, 1, 2, 3]],
  ['a nearly idle group takes no snapshot', [4_000, 10], 0, [0]],
  ['a large state waits for more work', [4_000], 1e9, []],
  ['a large state is saved in the end', [16_000], 1e9, [0]],
])('%s', (_, work, snapshotBytes, expected) => {
  const budget = new ReplayBudget();
  work.forEach((ms, group) => budget.add(group, ms));
  const due = (): number[] => [...work.keys()].filter((group) => budget.isSnapshotDue(group, snapshotBytes));
  expect(due()).toEqual(expected);
  budget.clear(0);
  expect(due()).toEqual([]);
});
