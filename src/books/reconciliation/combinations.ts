/**
 * Finds items that add up to an amount. The subset sum problem has no fast solution, so only a bounded number of
 * combinations is tried, besides the groups that banks usually form.
 */
import { lastIndexWhere } from '../../log/binary-search';
import { midnightOf } from '../../text/calendar';
import { groupByKeys, type Item, sumOf } from './items';

/** Enough for all combinations of 12 items, the triples of 29, or the pairs of 90. */
const MAX_COMBINATIONS = 4096;

/**
 * Returns groups of two or more items, by their sum.
 * @param tagsOf the texts that put items into one group, such as a transaction id
 */
export function groupsBySum<T extends Item>(
  items: readonly T[],
  tagsOf: (item: T) => readonly string[],
): Map<bigint, T[][]> {
  const usualGroups = groupByKeys(items, (item) => {
    const day = midnightOf(item.time ?? 0);
    const direction = item.amount > 0n ? '+' : '-';
    return ['*', direction, `@${day}`, `${direction}@${day}`, `=${item.amount}`, ...tagsOf(item)];
  });
  const groups = [...usualGroups.values(), ...smallCombinations(items)];
  return groupByKeys(groups, (group) => (group.length > 1 ? [sumOf(group)] : []));
}

/** Yields either all combinations of a size or none, so that the result does not depend on the order of the items. */
function* smallCombinations<T>(items: readonly T[]): Generator<T[]> {
  let level = items.map((item, last) => ({ members: [item], last }));
  for (let size = 2, count = items.length; size <= items.length; size++) {
    count += (level.length * (items.length - size + 1)) / size;
    if (count > MAX_COMBINATIONS) return;
    level = level.flatMap(({ members, last }) =>
      items.slice(last + 1).map((item, i) => ({ members: [...members, item], last: last + 1 + i })),
    );
    for (const { members } of level) yield members;
  }
}

/** The items of one direction, ordered by the size of their amounts. */
export class ItemsBySize<T extends Item> {
  private readonly sorted: readonly T[];
  private readonly runningSums: readonly bigint[];

  constructor(
    items: readonly T[],
    private readonly sign: 1n | -1n,
  ) {
    this.sorted = items
      .filter(({ amount }) => amount * sign > 0n)
      .sort((a, b) => Number((a.amount - b.amount) * sign) || (a.time ?? 0) - (b.time ?? 0));
    let sum = 0n;
    this.runningSums = this.sorted.map(({ amount }) => (sum += amount * sign));
  }

  /** Returns up to `limit` items on each side of an amount. */
  around(amount: bigint, limit: number): T[] {
    const count = this.countSmaller(amount);
    return this.sorted.slice(Math.max(0, count - limit), count + limit);
  }

  /** Returns the `limit` smallest items that are not below an amount. */
  atLeast(amount: bigint, limit: number): T[] {
    const count = this.countSmaller(amount);
    return this.sorted.slice(count, count + limit);
  }

  /** Returns the `limit` largest items below an amount, or none if all smaller items together do not reach it. */
  possibleParts(amount: bigint, limit: number): T[] {
    const count = this.countSmaller(amount);
    if ((this.runningSums[count - 1] ?? 0n) < amount * this.sign) return [];
    return this.sorted.slice(Math.max(0, count - limit), count);
  }

  private countSmaller(amount: bigint): number {
    return lastIndexWhere(this.sorted, (item) => (item.amount - amount) * this.sign < 0n) + 1;
  }
}
