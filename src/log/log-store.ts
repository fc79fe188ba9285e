/**
 * The interface of a Raft group's log: batches with consecutive indexes, which can be read as soon as they are appended
 * and are durable after `sync`. The tests in test/support/log-store-contract.ts define what every implementation must
 * do.
 */

/**
 * The state of the log immediately after some entry. The boundary before a log's first entry is the point where the
 * group's snapshot ends.
 */
export interface LogBoundary {
  /** Index of the entry; 0 if there is none. */
  readonly index: number;
  readonly term: number;
  /** Offset of the next record. */
  readonly nextOffset: number;
  /** Hash of the entry's batch: 32 bytes, all zero if there is no entry. */
  readonly hash: Buffer;
  /** Time of the entry, in microseconds since the Unix epoch. */
  readonly time: number;
}

/** Counters since the log was opened. */
export interface LogStats {
  /** Number of fdatasyncs that made appended batches durable. */
  readonly fsyncs: number;
  /** Number of all other fsyncs: for folders, new files and truncations. */
  readonly maintenanceFsyncs: number;
  /** Number and size of the batches written to disk. */
  readonly batches: number;
  readonly bytes: number;
  /** Number of segment files at the moment. */
  readonly segments: number;
}

export interface LogStore {
  /** Index of the first entry; `lastIndex + 1` if the log is empty. A new log begins with 1. */
  readonly firstIndex: number;
  /** Index of the last appended entry; `firstIndex - 1` if the log is empty. */
  readonly lastIndex: number;
  /**
   * Term, next offset, time and hash at `lastIndex`. If the log is empty, these values come from the boundary at which
   * the log starts.
   */
  readonly lastTerm: number;
  readonly nextOffset: number;
  readonly lastTime: number;
  readonly lastHash: Buffer;
  /** Offset of the first record in the log, or of the next record if there is none. */
  readonly firstOffset: number;
  /** All entries up to this index survive a power loss. */
  readonly durableIndex: number;

  /**
   * Returns the term of an entry in the log, or of the entry at `firstIndex - 1`. Returns undefined for any other
   * index.
   */
  termAt(index: number): number | undefined;

  /**
   * Appends a batch. The batch can be read at once, and is written to disk in the background. The buffer is not copied,
   * so it must not change.
   * @throws LogContinuityError if index, hash, offset, term, time or group do not continue the log, which is a bug in
   * the caller
   */
  append(batch: Buffer): void;

  /**
   * Waits until everything that was appended before the call is durable or has been truncated. Concurrent callers share
   * one fdatasync.
   * @returns `durableIndex`
   * @throws LogFailedError after a write or fsync has failed. No further entries will become durable.
   * @throws DiskFullError if the process began to shut down while waiting for free disk space. The batches are
   * definitely not durable.
   */
  sync(): Promise<number>;

  /**
   * Drops the entries from `from` on. The entries disappear for readers at once, and have been removed from the disk
   * when the promise resolves. Appends and truncations take effect in the order of the calls. After a power loss, some
   * of the dropped entries may still be there, but without gaps.
   * @param from at least `firstIndex`; nothing happens if it is after the last entry
   */
  truncateSuffix(from: number): Promise<void>;

  /**
   * Allows the log to drop the entries up to and including `upTo`. Only whole segments are dropped, so some of these
   * entries may remain.
   */
  truncatePrefix(upTo: number): Promise<void>;

  /**
   * Replaces the log with an empty one that continues after `at`. This is atomic: after a power loss, either the old or
   * the new log is present.
   */
  reset(at: LogBoundary): Promise<void>;

  /**
   * Returns entries starting at `from` if they are in memory. The first entry is always included, and further entries
   * are included while the total size is within `maxBytes`.
   * @returns undefined if the first entry is not in memory; an empty array if `from` is after the last entry
   */
  cached(from: number, maxBytes: number): Buffer[] | undefined;

  /**
   * Like {@link cached}, but reads from the disk if necessary. May return fewer entries than would fit.
   * @param awaitsRepair whether to wait while damaged entries are repaired, for a caller that has no other source
   * @throws LogRangeError if `from` was dropped before or during the read
   * @throws LogDamageError if the entries on the disk are damaged
   */
  read(from: number, maxBytes: number, awaitsRepair?: boolean): Promise<Buffer[]>;

  /**
   * Returns the index of the entry that contains the record at `offset`, or undefined if that record is not in the log.
   */
  indexOfOffset(offset: number): Promise<number | undefined>;

  /** Makes all appended entries durable and closes the files. */
  close(): Promise<void>;

  stats(): LogStats;
}
