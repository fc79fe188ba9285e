/** Decides which levels are merged. Levels are listed oldest first. */
import type { LevelSizes } from './id-memory';
import { MAX_LEVEL_ROWS } from './level-format';

const GROWTH_BITS = 3;
const SMALL_FAN_IN = 4;
const BULK_FAN_IN = 32;

interface Sized {
  readonly name: { readonly count: number };
}

/**
 * Returns the newest adjacent levels of which none is in a higher size class than the newer ones together. A partition
 * thus has one level of each class, and a new id takes one read for each class that has no filter.
 * @param isFree whether a level may be merged now
 */
export function nextLevelMerge<T extends Sized>(
  levels: readonly T[],
  { smallRows }: Pick<LevelSizes, 'smallRows'>,
  isFree: (level: T) => boolean,
): T[] | undefined {
  const classOf = (rows: number): number => Math.max(-1, Math.floor(Math.log2(rows / smallRows) / GROWTH_BITS));
  for (let end = levels.length; end > 1; end--) {
    let [from, rows] = [end, 0];
    for (; from > 0 && isFree(levels[from - 1]!); from--) {
      const { count } = levels[from - 1]!.name;
      if ((rows > 0 && classOf(count) > classOf(rows)) || rows + count > MAX_LEVEL_ROWS) break;
      rows += count;
    }
    if (end - from >= (rows < smallRows ? SMALL_FAN_IN : 2)) return levels.slice(from, end);
  }
  return undefined;
}

/** While a whole history is indexed, nothing is looked up, so few large merges are better than few levels. */
export function nextBulkMerge<T extends Sized>(levels: readonly T[], isFree: (level: T) => boolean): T[] | undefined {
  const newest = levels.slice(-BULK_FAN_IN);
  const counts = newest.map(({ name }) => name.count);
  const rows = counts.reduce((sum, count) => sum + count, 0);
  const areSimilar = newest.length === BULK_FAN_IN && Math.max(...counts) < rows / SMALL_FAN_IN;
  return areSimilar && rows <= MAX_LEVEL_ROWS && newest.every(isFree) ? newest : undefined;
}
