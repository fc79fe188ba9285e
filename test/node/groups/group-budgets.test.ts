import { fairShare, GroupBudgets } from '../../../src/node/groups/group-budgets';

const MIB = 1 << 20;

describe('the shared size budget of the logs', () => {
  test('is divided so that the small ones keep everything', () => {
    expect(fairShare([1, 2, 30, 40], 100)).toBe(100);
    expect(fairShare([10, 10, 100, 100], 100)).toBe(40);
    expect(fairShare([50, 50], 50)).toBe(25);
    expect(fairShare([], 50)).toBe(50);
    for (const sizes of [[7, 90, 3, 400], [1_000], [5, 5, 5]]) {
      const share = fairShare(sizes, 14);
      expect(sizes.reduce((sum, size) => sum + Math.min(size, share), 0)).toBeLessThanOrEqual(14);
    }
  });

  test('follows the logs that are written to, and is never exceeded by much', () => {
    const made = (id: number) => {
      const limits: number[] = [];
      const state = { batches: 0, bytes: 10 * MIB };
      const log = {
        stats: () => ({ batches: state.batches }),
        limitCache: (bytes: number) => limits.push(bytes),
        segmentViews: () => [{ bytes: state.bytes }],
      };
      return { id, log, limits, state };
    };
    const groups = Array.from({ length: 100 }, (_, id) => made(id));
    const budgets = new GroupBudgets(500 * MIB);
    const divide = (): number[] => {
      budgets.divide(groups as unknown as Parameters<GroupBudgets['divide']>[0]);
      return groups.map(({ limits }) => limits.at(-1) ?? 0);
    };
    divide();
    for (const group of groups.slice(0, 2)) group.state.batches += 1;
    const limits = divide();
    expect(limits.slice(0, 3)).toEqual([32 * MIB, 32 * MIB, 64 << 10]);
    expect(limits.reduce((sum, bytes) => sum + bytes)).toBeLessThanOrEqual(2 * 64 * MIB);
    expect(budgets.groupLogBytes).toBe(5 * MIB);
  });

  test('is not limited for logs that are kept whole', () => {
    const budgets = new GroupBudgets(undefined);
    budgets.divide([]);
    expect(budgets.groupLogBytes).toBeUndefined();
  });
});
