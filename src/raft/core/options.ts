import type { Configuration, Entry, HardState, LogPosition, NodeId, SnapshotMeta } from './types';

/**
 * Synchronous read access to the log. The view must already reflect every truncation, append and reset from earlier
 * Readys. In an empty log, lastIndex = firstIndex - 1.
 */
export interface LogView {
  readonly firstIndex: number;
  readonly lastIndex: number;
  /**
   * Returns the term of an entry in [firstIndex - 1, lastIndex]. Index firstIndex - 1 is the last entry of the
   * snapshot, and index 0 has term 0.
   */
  termAt(index: number): number | undefined;
  /**
   * Returns cached entries starting at `from`: at most `maxCount` entries and `maxBytes` bytes, but at least one entry.
   * Returns undefined if the entry at `from` is not in memory. `from` is never above lastIndex.
   */
  cachedEntries(from: number, maxBytes: number, maxCount: number): readonly Entry[] | undefined;
}

/** A source of random numbers that are uniformly distributed in [0, 1). */
export interface RandomSource {
  next(): number;
}

/** Determines when an idle group may become quiescent; see quiescence.ts. */
export interface QuiescenceOptions {
  /** Number of idle ticks before the group may become quiescent. */
  readonly afterTicks: number;
  /** Whether messages can be sent to this peer and received from it. Report changes with `linkChanged`. */
  readonly isLinked: (peer: NodeId) => boolean;
}

export interface CoreOptions {
  readonly id: NodeId;
  readonly log: LogView;
  /** The hard state as read from disk, or {term: 0, vote: ''} on a new node. */
  readonly hardState: HardState;
  /** The snapshot that the state was restored from. For a new cluster: index 0, term 0 and the first configuration. */
  readonly snapshotMeta: SnapshotMeta;
  /** The configurations in the log after the snapshot, in ascending order. */
  readonly configurations: readonly { readonly index: number; readonly configuration: Configuration }[];
  /** Election timeout in ticks, chosen at random from [min, max) each time. Requires 0 < heartbeatTicks < min < max. */
  readonly electionTicks: readonly [min: number, max: number];
  readonly heartbeatTicks: number;
  /** When an idle group becomes quiescent. If omitted, it never does. */
  readonly quiescence?: QuiescenceOptions;
  readonly random: RandomSource;
  /** Limits on unacknowledged appends per peer. Nothing more is sent once either is reached. */
  readonly maxInflightMessages: number;
  readonly maxInflightBytes: number;
  /**
   * Maximum uncommitted payload bytes on a leader. A single larger proposal is accepted if nothing else is uncommitted.
   */
  readonly maxUncommittedBytes: number;
  /** Maximum bytes of entries in one append message. A single larger entry is sent alone. */
  readonly maxMessageBytes: number;
  /**
   * A new commit index normally reaches the followers together with the next entries. If there are no new entries, it
   * is sent immediately by default. With this option, it is sent only when the replica calls `announceCommit`.
   */
  readonly waitsToAnnounce?: boolean;
  /**
   * Builds an entry that this node creates as leader. Called in index order: the previous entry is the last in the log
   * or came from the previous call. The payload of a configuration entry comes from encodeConfiguration. `commit` is
   * the current commit index.
   */
  seal(kind: number, index: number, term: number, commit: number, payload: readonly Buffer[], count: number): Entry;
  /**
   * Set if the log was truncated at startup because of corruption other than a torn write, which may have removed
   * acknowledged entries. The value is the last position that may have been acknowledged. Until its log is at least
   * that up to date again, this node does not campaign and does not vote for candidates whose logs are behind that
   * position.
   */
  readonly mayHaveLost?: LogPosition;
}
