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
      readonly reason: string;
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

export const MAX_KNOWN_PEERS = 64;
