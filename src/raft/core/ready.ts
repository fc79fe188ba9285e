import type { Message } from './messages';
import type { Entry, HardState, LogPosition, ReadRefusalReason, SnapshotMeta, SoftState, NodeId } from './types';

/**
 * Identifies the writes of one Ready. The replica passes this object to `core.appended` once these writes and all
 * earlier writes are durable.
 */
export interface StorageAck {
  /** The term of the Ready. The acknowledgement is ignored if the term has changed since the Ready was created. */
  readonly term: number;
  /** The last entry in the log after the Ready. */
  readonly index: number;
  readonly entryTerm: number;
  readonly hardState?: HardState;
}

export interface ReadState {
  readonly context: number;
  /**
   * The read index. Once the state machine has applied the log up to this index, the state includes every write that
   * was acknowledged before the read was requested.
   */
  readonly index: number;
}

export interface ReadRefusal {
  readonly context: number;
  readonly reason: ReadRefusalReason;
}

/**
 * The work that has accumulated since the previous Ready. Unlike etcd, there is no `advance` call: the core assumes
 * that the replica executes every Ready. The replica
 * 1. truncates the log from `truncateFrom` and appends `entries` before it calls the core again, so that the LogView
 *    reflects them;
 * 2. sends `messages`, concurrently with step 3;
 * 3. makes `hardState`, `lossBound` and the log durable. Only when the writes of this and of all earlier Readys are
 *    durable does it send `messagesAfterSync` and call `core.appended(ack)`;
 * 4. applies `committed` and calls `core.applied`; installs `installSnapshot` and calls `core.snapshotInstalled`.
 */
export interface Ready {
  /** The new role and leader. Present only if the role or the leader has changed. */
  readonly softState?: SoftState;
  /** The term and vote to persist. Present only if the term or the vote has changed. */
  readonly hardState?: HardState;
  /** Remove the entries from this index on before appending `entries`. */
  readonly truncateFrom?: number;
  readonly entries: readonly Entry[];
  readonly messages: readonly Message[];
  readonly messagesAfterSync: readonly Message[];
  /** Present if there is something to write. Pass this value to `core.appended` once the writes are durable. */
  readonly ack?: StorageAck;
  /**
   * The inclusive range of entries to apply. These entries are committed, and are durable on this node. Each range
   * starts right after the range of the previous Ready.
   */
  readonly committed?: { readonly from: number; readonly to: number };
  readonly readStates: readonly ReadState[];
  readonly readRefusals: readonly ReadRefusal[];
  /**
   * Send each of these peers the newest snapshot, then call `core.snapshotStatus`. Skip a peer if a snapshot transfer
   * to that peer is already in progress.
   */
  readonly snapshotsToSend: readonly { readonly to: NodeId }[];
  /**
   * Entries that the replica must load from disk for a peer. The replica then calls `core.appendFor` with the entries,
   * or `core.entriesLoaded` if loading failed.
   */
  readonly reads: readonly { readonly peer: NodeId; readonly from: number }[];
  /** Replace log and state with this received snapshot, then call `core.snapshotInstalled`. */
  readonly installSnapshot?: SnapshotMeta;
  /** A new value of CoreOptions.mayHaveLost to persist. See discovered-loss.ts. */
  readonly lossBound?: LogPosition;
  /**
   * Set when the log again holds every entry that this node may have lost (see CoreOptions.mayHaveLost). The replica
   * can then remove the mark on disk that records the possible loss.
   */
  readonly lossRecovered?: true;
}
