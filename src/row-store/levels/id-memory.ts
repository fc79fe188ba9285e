import type { IdLevel } from './id-level';
import { PLANES } from './ribbon-filter';

/** The index of one partition. */
export interface IdMemoryUser {
  /** The memory that cannot be given up: the filters of the recent indexes, and the summaries of the levels. */
  readonly fixedBytes: number;
  readonly levels: readonly IdLevel[];
  /** Called after the planes that its levels may hold were set. */
  loadPlanes(): void;
}

export interface LevelSizes {
  /** Once the recent indexes have this many rows, the oldest ones move to a level. */
  readonly recentRows: number;
  /** About this many rows move at once. */
  readonly flushRows: number;
  /** The most rows of a merged level's shard. */
  readonly shardRows: number;
  /** Smaller levels are merged four at a time. Larger ones grow eightfold before they join the next. */
  readonly smallRows: number;
  readonly pageBytes: number;
}

/** A recent index takes at most 6 bytes for a row, so all of them together take under a tenth of the budget. */
const BUDGET_PER_RECENT_ROW = 64;
/** Writing a shard takes about 21 bytes for each of its rows, beside the budget. */
const BUDGET_PER_SHARD_ROW = 32;

/** Counts the lookups in runs. */
export interface LookupCounts {
  lookups: number;
  /** How often the filters did not reject an id, so that the index had to be read. */
  candidates: number;
  /** The candidates that were found in the row right after the previous match, without reading the index. */
  next: number;
  found: number;
  /** The candidates whose read found no row. */
  needlessReads: number;
}

/** The memory for finding ids (`--id-memory`), which all partitions of a node share. */
export class IdMemory {
  readonly counts: LookupCounts = { lookups: 0, candidates: 0, next: 0, found: 0, needlessReads: 0 };
  private readonly users = new Set<IdMemoryUser>();
  private lastStep: Promise<unknown> = Promise.resolve();

  constructor(readonly budgetBytes: number) {}

  get usedBytes(): number {
    return [...this.users].reduce(
      (sum, { fixedBytes, levels }) => levels.reduce((total, level) => total + level.filterBytes, sum + fixedBytes),
      0,
    );
  }

  get levelCount(): number {
    return [...this.users].reduce((sum, { levels }) => sum + levels.length, 0);
  }

  get sizes(): LevelSizes {
    // Streams and empty partitions have no index.
    const partitions = Math.max(1, [...this.users].filter(({ fixedBytes }) => fixedBytes > 0).length);
    const recentRows = clamp(this.budgetBytes / partitions / BUDGET_PER_RECENT_ROW, 2 ** 18, 2 ** 24);
    const shardRows = clamp(this.budgetBytes / BUDGET_PER_SHARD_ROW, 2 ** 21, 2 ** 23);
    return { recentRows, flushRows: Math.min(recentRows, 2 ** 22), shardRows, smallRows: 2 ** 24, pageBytes: 4_096 };
  }

  join(user: IdMemoryUser): void {
    this.users.add(user);
    this.divide();
  }

  leave(user: IdMemoryUser): void {
    if (this.users.delete(user)) this.divide();
  }

  /** Runs the steps of all partitions one at a time, so that the node holds only one unwritten shard. */
  inTurn<T>(step: () => Promise<T>): Promise<T> {
    const result = this.lastStep.then(step);
    this.lastStep = Promise.allSettled([result]);
    return result;
  }

  /**
   * Gives each plane to the level in which it saves the most reads per byte. A plane halves the reads in its level, so
   * a level that is an eighth of another gets three planes more.
   */
  divide(): void {
    const users = [...this.users];
    const levels = users.flatMap((user) => user.levels);
    const offers = levels
      .flatMap((level) =>
        Array.from({ length: PLANES }, (_, plane) => ({ level, cost: level.name.count * 2 ** plane })),
      )
      .sort((a, b) => a.cost - b.cost);
    const allowed = new Map<IdLevel, number>();
    let free = Math.max(0, this.budgetBytes - users.reduce((sum, user) => sum + user.fixedBytes, 0));
    for (const { level } of offers) {
      const planes = Math.min(level.liveShards, Math.floor(free / level.layout.planeBytes));
      allowed.set(level, (allowed.get(level) ?? 0) + planes);
      free -= planes * level.layout.planeBytes;
    }
    for (const level of levels) level.allowPlanes(allowed.get(level) ?? 0);
    for (const user of users) user.loadPlanes();
  }
}

function clamp(value: number, min: number, max: number): number {
  return Math.max(min, Math.min(max, Math.floor(value)));
}
