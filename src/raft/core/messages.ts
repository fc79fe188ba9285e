import type { Entry, NodeId, ReadRefusalReason, SnapshotMeta } from './types';

/**
 * Fields common to all messages between peers. `term` is the sender's current term. The exceptions are a preVote
 * request and a response that grants it, which both carry the term in which the candidate would campaign. Any message
 * may be lost, duplicated, delayed or reordered.
 */
export interface Envelope {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly term: number;
  /** The Raft group. Used by the transport and the replica, not by the core. */
  readonly group?: number;
}

interface WithClock {
  /** The sender's wall clock in microseconds since the Unix epoch. Used by the replica, not by the core. */
  readonly clock?: number;
}

interface WithDemand {
  /** If true, a caller on the follower waits for commits, so the leader delays nothing. */
  readonly awaitsCommits?: boolean;
}

/**
 * Asks whether a peer would grant its vote. This message is sent before a real election, so that a node that cannot win
 * does not raise the term (9.6).
 */
export interface PreVote extends Envelope {
  readonly type: 'preVote';
  readonly lastIndex: number;
  readonly lastTerm: number;
}

export interface PreVoteResp extends Envelope {
  readonly type: 'preVoteResp';
  readonly reject: boolean;
}

/** RequestVote (3.4). */
export interface Vote extends Envelope {
  readonly type: 'vote';
  readonly lastIndex: number;
  readonly lastTerm: number;
  /**
   * True if the leader requested this election. Voters then grant votes even if they have recently heard from a leader
   * (3.10).
   */
  readonly transfer: boolean;
}

export interface VoteResp extends Envelope, WithClock {
  readonly type: 'voteResp';
  readonly reject: boolean;
}

/** AppendEntries (3.5). */
export interface Append extends Envelope {
  readonly type: 'append';
  readonly prevIndex: number;
  readonly prevTerm: number;
  /** Consecutive entries starting at prevIndex + 1. May be empty. */
  readonly entries: readonly Entry[];
  readonly commit: number;
}

export interface AppendResp extends Envelope, WithClock, WithDemand {
  readonly type: 'appendResp';
  readonly reject: boolean;
  /**
   * If the append was accepted, the follower has the leader's log on disk up to this index. If it was rejected, this is
   * the prevIndex that did not match.
   */
  readonly index: number;
  /**
   * For a rejection, the highest index at which the logs can match. `hintTerm` is the follower's term there (0 if
   * unknown).
   */
  readonly hintIndex: number;
  readonly hintTerm: number;
  /**
   * For a rejection, true if the follower has lost entries that it had acknowledged. The leader must then stop counting
   * those entries as stored on that follower.
   */
  readonly lost: boolean;
}

export interface Heartbeat extends Envelope, WithClock {
  readonly type: 'heartbeat';
  /** The leader's commit index, capped at the index up to which the receiver's log is known to match. */
  readonly commit: number;
  /** The newest read round that awaits confirmation, or 0 if there is none. */
  readonly context: number;
  /** If true, the leader asks the follower to become quiescent; see quiescence.ts. */
  readonly rest?: boolean;
}

export interface HeartbeatResp extends Envelope, WithClock, WithDemand {
  readonly type: 'heartbeatResp';
  readonly context: number;
  /** If true, the follower has agreed to become quiescent, that is, to pause its timers while the group is idle. */
  readonly rest?: boolean;
}

/** Tells the target of a leadership transfer to campaign at once (3.10). */
export interface TimeoutNow extends Envelope {
  readonly type: 'timeoutNow';
}

/** Requests the commit index for a follower's linearizable read (6.4). */
export interface ReadIndex extends Envelope {
  readonly type: 'readIndex';
  readonly context: number;
}

export interface ReadIndexResp extends Envelope {
  readonly type: 'readIndexResp';
  readonly context: number;
  /** The read index. Unused if the read was refused. */
  readonly index: number;
  /** The reason why the read was refused. Empty if it was not. */
  readonly refusal: ReadRefusalReason | '';
}

/**
 * Announces that the leader's snapshot has arrived. The receiving replica passes this message to its own core after it
 * has verified the whole file. The core returns Ready.installSnapshot if the snapshot is needed.
 */
export interface InstallSnapshot extends Envelope {
  readonly type: 'snapshot';
  readonly meta: SnapshotMeta;
}

export type Message =
  | PreVote
  | PreVoteResp
  | Vote
  | VoteResp
  | Append
  | AppendResp
  | Heartbeat
  | HeartbeatResp
  | TimeoutNow
  | ReadIndex
  | ReadIndexResp
  | InstallSnapshot;

export type MessageType = Message['type'];
