import type { Configuration, Entry, HardState, LogPosition, NodeId, SnapshotMeta } from './types';

/**
 * Gives the core synchronous read access to the log. The view must already include every truncation, append and reset
 * that an earlier Ready asked for. In an empty log, lastIndex = firstIndex - 1.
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
  /**
   * Whether this node can currently exchange messages with the peer. Call `linkChanged` whenever the answer changes.
   */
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
  /**
   * The round trip to the farthest peer. It extends the time for a leadership transfer, and for the early campaigns after
   * a leader's process has exited. The default is 0.
   */
  readonly roundTripTicks?: () => number;
  /**
   * The conditions under which an idle group becomes quiescent. If this option is omitted, the group never becomes
   * quiescent.
   */
  readonly quiescence?: QuiescenceOptions;
  readonly random: RandomSource;
  /**
   * Limits on the number and total size of unacknowledged appends per peer. Once either limit is reached, no more
   * appends are sent to that peer.
   */
  readonly maxInflightMessages: number;
  readonly maxInflightBytes: number;
  /**
   * Maximum uncommitted payload bytes on a leader. A single larger proposal is accepted if nothing else is uncommitted.
   */
  readonly maxUncommittedBytes: number;
  /** Maximum bytes of entries in one append message. A single larger entry is sent alone. */
  readonly maxMessageBytes: number;
  /**
   * A new commit index normally reaches the followers together with the next entries. If there are no new entries, the
   * commit index is by default sent immediately. If this option is true, the commit index is instead sent only when the
   * replica calls `announceCommit`. Small entries for a follower that the majority does not need wait for that call
   * too.
   */
  readonly waitsToAnnounce?: boolean;
  /**
   * Builds an entry that this node creates as leader. Calls are made in index order, so the preceding entry is either
   * the last entry in the log or the result of the previous call. The payload of a configuration entry comes from
   * encodeConfiguration. `commit` is the current commit index.
   */
  seal(kind: number, index: number, term: number, commit: number, payload: readonly Buffer[], count: number): Entry;
  /**
   * Set if the log was truncated at startup because of corruption other than a torn write, which may have removed
   * acknowledged entries. The value is the last position that may have been acknowledged. Until its log has caught up
   * with that position, this node does not campaign and does not vote for candidates whose logs are behind that
   * position. A running node sets such a bound itself if its leader reveals a loss (see Ready.lossBound).
   */
  readonly mayHaveLost?: LogPosition;
}
