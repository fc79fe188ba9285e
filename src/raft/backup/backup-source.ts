import type { BackupHeader } from './backup-format';

/** Consecutive log entries. */
export interface BackedUpEntries {
  /** One or more complete batches. */
  readonly batches: readonly Buffer[];
  /** One 64-byte outcome row per record in the batches. A row is all zeros if the outcome is unknown. */
  readonly outcomes: Buffer;
}

/** The content of a backup. It can come from a running group, the directory of a stopped node, or another backup. */
export interface BackupSource {
  readonly header: BackupHeader;
  /**
   * Yields the snapshot file followed by its attachments, or nothing if there is no snapshot. The caller must read all
   * of these bytes before calling `entries`.
   */
  snapshot(): AsyncIterable<Buffer>;
  /** The entries after `header.before`, up to `header.lastIndex`. */
  entries(): AsyncIterable<BackedUpEntries>;
  /** Returns the backup of the next group, if there is one. The caller must consume the current backup first. */
  next?(): Promise<BackupSource | undefined>;
}
