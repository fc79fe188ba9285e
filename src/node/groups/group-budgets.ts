import type { GroupRuntime } from '../../group/group-runtime';
import type { SharedQueue } from '../../raft/replica/replica-options';

type BudgetedGroup = Pick<GroupRuntime, 'id' | 'log'>;

/** Total size of the caches of recent log entries, over all groups. */
const CACHE_BYTES = 64 << 20;
/** Cache size for a group that has had no recent writes or has just been opened. */
export const IDLE_CACHE_BYTES = 64 << 10;
/** Total size of the writes that may wait to be proposed. */
const QUEUE_BYTES = 64 << 20;

/**
 * Computes a size limit per log, such that all logs together fit into `maxBytes`. Logs below the limit keep everything,
 * and all larger logs are cut to the limit.
 */
export function fairShare(sizes: readonly number[], maxBytes: number): number {
  const ascendingSizes = [...sizes].sort((a, b) => a - b);
  let remaining = maxBytes;
  for (const [i, size] of ascendingSizes.entries()) {
    const share = remaining / (ascendingSizes.length - i);
    if (size > share) return Math.floor(share);
    remaining -= size;
  }
  return maxBytes;
}

/** Divides this node's memory and disk budgets among all groups except group 0. */
export class GroupBudgets {
  readonly queue: SharedQueue = { bytes: 0, maxBytes: QUEUE_BYTES };
  private logBytes: number | undefined;
  /** Each group's batch count at the previous call of `divide`. */
  private previousBatchCounts = new Map<number, number>();

  /** @param retentionBytes limit for the logs of all groups together; undefined for no limit */
  constructor(private readonly retentionBytes: number | undefined) {
    this.logBytes = retentionBytes;
  }

  /** When a group's log exceeds this size, the group drops its oldest segments. */
  get groupLogBytes(): number | undefined {
    return this.logBytes;
  }

  /** Recomputes the budgets. Called once a second. Groups with their own retention do not share the disk budget. */
  divide(groups: readonly BudgetedGroup[], hasOwnRetention: (group: number) => boolean = () => false): void {
    const batches = new Map(groups.map(({ id, log }) => [id, log.stats().batches]));
    const busyGroups = new Set(groups.filter(({ id }) => batches.get(id) !== this.previousBatchCounts.get(id)));
    this.previousBatchCounts = batches;
    const idleBytes = Math.min(IDLE_CACHE_BYTES, CACHE_BYTES / groups.length);
    for (const group of groups) group.log.limitCache(busyGroups.has(group) ? CACHE_BYTES / busyGroups.size : idleBytes);
    if (this.retentionBytes === undefined) return;
    const sizes = groups
      .filter(({ id }) => !hasOwnRetention(id))
      .map(({ log }) => log.segmentViews().reduce((sum, { bytes }) => sum + bytes, 0));
    this.logBytes = fairShare(sizes, this.retentionBytes);
  }
}
