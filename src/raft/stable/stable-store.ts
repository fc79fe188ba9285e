import type { Configuration, HardState, LogPosition, NodeId } from '../core/types';

/**
 * The identity of the node that a data directory belongs to. The identity is written once, and changes only when the
 * directory becomes a new node (a new incarnation).
 */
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
  /**
   * The file name in the group's snapshot folder. The name is empty for index 0, where the pointer holds only the
   * cluster's first configuration.
   */
  readonly file: string;
  /** The membership as of the snapshot. Later membership changes are in the log entries that follow the snapshot. */
  readonly configuration: Configuration;
}

/**
 * Whether this node knows how it voted. The vote is doubtful if the copies on disk differ in a way that a crash cannot
 * explain. In that case a vote may have been lost. The node must then neither vote nor count as a voter until it has a
 * new incarnation.
 */
export type VoteState =
  | { readonly kind: 'ok'; readonly hardState: HardState }
  | {
      readonly kind: 'doubtful';
      readonly reason: string;
      readonly highestTermSeen: number;
      /** The file and byte position of the corruption. */
      readonly file: string;
      readonly position: number;
    };

type StableStoreErrorCode =
  /** The database cannot be read at all. */
  | 'UNREADABLE'
  /** The directory contains groups, but the record that says which node owns the directory is lost. */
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

export const MAX_KNOWN_PEERS = 64;
