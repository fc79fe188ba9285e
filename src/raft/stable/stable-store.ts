import type { Configuration, HardState, LogPosition, NodeId } from '../core/types';

/** The node that a data directory belongs to. Written once and replaced only by a new incarnation. */
export interface NodeIdentity {
  /** The cluster's id, as 32 hex digits. Empty until this node belongs to a cluster. */
  readonly clusterId: string;
  readonly nodeName: string;
  readonly nodeId: NodeId;
  /** Microseconds since the Unix epoch. */
  readonly createdAt: number;
  /** The cluster's number of partitions; 0 until this node belongs to a cluster. */
  readonly partitions: number;
}

/** The newest complete snapshot of a group. */
export interface SnapshotPointer extends LogPosition {
  /** File name in the group's snapshot folder; empty for index 0, the first configuration of a cluster. */
  readonly file: string;
  /** The membership at the snapshot. Later changes are in the log after it. */
  readonly configuration: Configuration;
}

/**
 * Whether this node knows how it voted. The vote is doubtful if the copies on disk differ in a way that no crash
 * explains, so that a vote may have been lost. The node must then neither vote nor count as a voter until it has a new
 * incarnation.
 */
export type VoteState =
  | { readonly kind: 'ok'; readonly hardState: HardState }
  | {
      readonly kind: 'doubtful';
      readonly why: string;
      readonly highestTermSeen: number;
      /** The file and byte position of the corruption. */
      readonly file: string;
      readonly position: number;
    };

type StableStoreErrorCode =
  /** The database cannot be read at all. */
  | 'UNREADABLE'
  /** The directory has groups, but the record of the node that they belong to is lost. */
  | 'IDENTITY_LOST'
  /** The directory was written by a newer version of the program. */
  | 'NEWER_FORMAT'
  /** Another process has the database open. */
  | 'LOCKED'
  | 'ALREADY_INITIALISED'
  | 'NOT_INITIALISED'
  | 'GROUP_EXISTS'
  | 'GROUP_UNKNOWN'
  /** This node's vote may have been lost. See VoteState. */
  | 'VOTE_DOUBTFUL'
  /**
   * The disk is full, so nothing was changed; retry later. Saving a vote never fails this way, because the vote file is
   * preallocated.
   */
  | 'DISK_FULL'
  /** A write or sync failed, so it is unknown what is on disk. The process must exit. */
  | 'FAILED'
  | 'CLOSED';

export class StableStoreError extends Error {
  override readonly name = 'StableStoreError';

  constructor(
    readonly code: StableStoreErrorCode,
    message: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

/**
 * Stores the small records that must never be lost: votes, identity and snapshot pointers of all groups of a node.
 * Reads come from memory. A write resolves when it is durable, and only then do reads return the new value. All
 * rejections are StableStoreErrors.
 */
export interface StableStore {
  /** The node that owns the data directory. Undefined in a new directory. */
  readonly identity: NodeIdentity | undefined;
  /** Descriptions of damaged records that were skipped on opening. For votes, see `voteState`. */
  readonly damage: readonly string[];

  /** Assigns a new directory to this node. */
  initialise(identity: NodeIdentity): Promise<void>;
  /** Records that the node belongs to this cluster. Rejects if it already belongs to another one. */
  joinCluster(clusterId: string, partitions: number): Promise<void>;
  /** Undoes `joinCluster`, for a node that has neither voted nor written anything in the cluster. */
  leaveCluster(): Promise<void>;
  /**
   * Turns the directory into a new node with another id and, in each group, term `highestTermSeen` and no vote. This is
   * how a node with doubtful votes continues; the cluster replaces the old id with the new one in a single membership
   * change.
   */
  reincarnate(nodeId: NodeId): Promise<void>;

  /** Returns the group numbers in ascending order. */
  groups(): readonly number[];
  /** Creates a group with term 0 and no vote. Call it before anything else is written into the group's folder. */
  createGroup(group: number): Promise<void>;
  /**
   * Removes the group and its folder. Use this only for a group that no longer exists or that this node is not a member
   * of, because otherwise the node could vote twice. After a crash, the next start completes the removal.
   */
  deleteGroup(group: number): Promise<void>;
  voteState(group: number): VoteState;
  /**
   * Saves term and vote together. Asserts that the term never decreases and that a vote never changes within a term.
   */
  saveHardState(group: number, hardState: HardState): Promise<void>;

  snapshot(group: number): SnapshotPointer | undefined;
  saveSnapshot(group: number, snapshot: SnapshotPointer): Promise<void>;

  /** Returns the last log position that this node may have acknowledged and then lost. See CoreOptions.mayHaveLost. */
  lossMark(group: number): LogPosition | undefined;
  saveLossMark(group: number, mark: LogPosition | undefined): Promise<void>;
  /** The end of the log when it was last closed. A log that now ends before it has lost entries. */
  logEnd(group: number): LogPosition | undefined;
  saveLogEnd(group: number, end: LogPosition): Promise<void>;

  /** Gossip addresses of peers that were alive when this was saved; at most MAX_KNOWN_PEERS. */
  knownPeers(): readonly string[];
  saveKnownPeers(addresses: readonly string[]): Promise<void>;

  /** Closes the store after the writes in progress. Later writes are rejected. */
  close(): Promise<void>;
}

export const MAX_KNOWN_PEERS = 64;
