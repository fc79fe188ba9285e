import type { SegmentedLog, SegmentView } from '../../log/segmented-log';
import type { SnapshotStore } from '../snapshot';
import { UNREAD_RETENTION_FACTOR, type UnreadLog } from './unread-log';

interface AgeRetentionOptions {
  readonly log: Pick<SegmentedLog, 'segmentViews' | 'rollBefore' | 'truncatePrefix'>;
  readonly store: Pick<SnapshotStore, 'list' | 'newest' | 'newestValid' | 'removeOld'>;
  /** Takes a snapshot of the applied state, unless a snapshot of that state already exists. */
  readonly takeSnapshot: () => Promise<number>;
  readonly appliedIndex: () => number;
  /** The retention age in microseconds. Segments whose newest entry is older than this are dropped. */
  readonly age: number;
  /** Whether a backup is reading the log from its beginning. Nothing is dropped while this is true. */
  readonly isHeld: () => boolean;
  /** The part of the log that readers still need. Retention keeps this part longer than the rest. */
  readonly unread?: UnreadLog | undefined;
}

/**
 * A segment is closed once it is as old as the retention age divided by this number. As a result, no entry is kept much
 * longer than the retention age.
 */
export const SEGMENTS_PER_AGE = 8;

/**
 * Drops each segment that a snapshot covers and whose newest entry has exceeded the retention age, measured in log
 * time.
 *
 * If the log is idle, its last segment is closed after an eighth of the retention age, and a snapshot is taken if
 * needed. Normally two snapshots are kept. An idle log would keep the older one forever, so that one is removed once
 * the newer one has been verified.
 */
export class AgeRetention {
  constructor(private readonly options: AgeRetentionOptions) {}

  /**
   * Drops the segments that have expired.
   * @param now the current log time
   */
  async enforce(now: number): Promise<void> {
    const { log, store, age, appliedIndex, takeSnapshot, unread } = this.options;
    await log.rollBefore(now - age / SEGMENTS_PER_AGE);
    const lastIndexToDrop = lastExpiredIndex(log.segmentViews(), (lastIndex) => {
      if (unread?.isUnarchived(lastIndex)) return -Infinity;
      return now - (unread?.has(lastIndex) ? age * UNREAD_RETENTION_FACTOR : age);
    });
    if (lastIndexToDrop === 0 || lastIndexToDrop > appliedIndex()) return;
    if ((store.newest?.meta.index ?? 0) < lastIndexToDrop) await takeSnapshot();
    const { newest } = store;
    if (!newest || newest.meta.index < lastIndexToDrop) return;
    if ((store.list()[0]?.meta.index ?? 0) < lastIndexToDrop) {
      // The older snapshot would be useless without the log that follows it.
      if ((await store.newestValid()) !== newest) return;
      await store.removeOld(1);
    }
    if (!this.options.isHeld()) await log.truncatePrefix(lastIndexToDrop);
  }
}

/**
 * Finds the consecutive expired segments at the start of the log, and returns the index of their last entry. Returns 0
 * if the first segment has not expired. The last segment is always kept.
 * @param limit returns the cutoff time for the segment that ends at `lastIndex`. A segment has expired if its newest
 * entry is older than that time.
 */
function lastExpiredIndex(segments: readonly SegmentView[], limit: (lastIndex: number) => number): number {
  let lastIndexToDrop = 0;
  for (const { lastIndex, lastTime } of segments.slice(0, -1)) {
    if (lastTime >= limit(lastIndex)) break;
    lastIndexToDrop = lastIndex;
  }
  return lastIndexToDrop;
}
