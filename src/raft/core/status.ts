import type { ProgressState } from './progress';
import type { RaftState } from './raft-state';
import type { Configuration, NodeId, Role } from './types';

/** A leader's view of one peer. */
export interface PeerStatus {
  readonly id: NodeId;
  /** The peer has the leader's log on disk up to this index. */
  readonly match: number;
  /** The next index to send. */
  readonly next: number;
  readonly state: ProgressState;
  /**
   * Whether the peer has responded recently, that is, in the current or the previous quorum check period. Each period
   * lasts one minimum election timeout.
   */
  readonly recentActive: boolean;
  /** How many entries the peer is behind the leader's log. */
  readonly lag: number;
  readonly inflightMessages: number;
  readonly inflightBytes: number;
  readonly learner: boolean;
}

export interface CoreStatus {
  readonly id: NodeId;
  readonly role: Role;
  readonly term: number;
  readonly vote: NodeId;
  readonly leader: NodeId;
  readonly firstIndex: number;
  readonly lastIndex: number;
  /** This node has its log on disk up to this index. */
  readonly durable: number;
  readonly commit: number;
  readonly applied: number;
  readonly configuration: Configuration;
  readonly configurationIndex: number;
  /** The target of a leadership transfer in progress, or NO_NODE. */
  readonly transferee: NodeId;
  readonly uncommittedBytes: number;
  readonly pendingReads: number;
  /** Whether this node may have lost entries that it had acknowledged. See CoreOptions.mayHaveLost. */
  readonly mayHaveLost: boolean;
  readonly installingSnapshot: boolean;
  /** The progress of each peer. Empty unless this node is the leader. */
  readonly peers: readonly PeerStatus[];
}

/** Returns the status for metrics and operators. The core itself does not use this status. */
export function statusOf(r: RaftState): CoreStatus {
  const { log, membership } = r;
  return {
    id: r.id,
    role: r.role,
    term: r.term,
    vote: r.vote,
    leader: r.leader,
    firstIndex: log.firstIndex,
    lastIndex: log.lastIndex,
    durable: log.durable,
    commit: log.commit,
    applied: log.applied,
    configuration: membership.current,
    configurationIndex: membership.index,
    transferee: r.transferee,
    uncommittedBytes: r.uncommitted.bytes,
    pendingReads: r.reads.pending,
    mayHaveLost: r.lost !== undefined,
    installingSnapshot: r.installing !== undefined,
    peers: peersOf(r),
  };
}

function peersOf(r: RaftState): PeerStatus[] {
  const { lastIndex } = r.log;
  return [...r.progress].map(([id, peer]) => ({
    id,
    match: peer.match,
    next: peer.next,
    state: peer.state,
    recentActive: peer.recentActive,
    lag: lastIndex - peer.match,
    inflightMessages: peer.inflights.messages,
    inflightBytes: peer.inflights.bytes,
    learner: r.configuration.learners.includes(id),
  }));
}
