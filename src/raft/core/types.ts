/**
 * The types of the consensus core. Names follow etcd's `raft` package and Ongaro's dissertation ("Consensus: Bridging
 * Theory and Practice", 2014). Numbers in comments, such as (4.1), refer to sections of that dissertation. Indexes and
 * terms are safe integers; index 0 and term 0 come before the first entry. Time is counted in calls of `RaftCore.tick`.
 */

/**
 * A node's id: 16 lower-case hex digits, generated at random when a data directory is created. A node with a wiped disk
 * is therefore a new node.
 */
export type NodeId = string;

/** The NodeId that stands for "none". */
export const NO_NODE: NodeId = '';

/** Entry kinds, as in the batch header. The core creates noop and configuration entries itself. */
export const EntryKind = {
  records: 0,
  noop: 1,
  configuration: 2,
  system: 3,
  version: 4,
} as const;

/** A Raft log entry. Each entry holds one sealed batch, that is, a batch whose header has been filled in. */
export interface Entry {
  readonly index: number;
  readonly term: number;
  /** One of EntryKind. The core also accepts kinds that it does not know. */
  readonly kind: number;
  /** The sealed batch, including its header. The core's byte limits are measured by the length of this buffer. */
  readonly data: Buffer;
  /** The configuration decoded from the payload. Present only if `kind` is EntryKind.configuration. */
  readonly config?: Configuration;
}

export interface Server {
  readonly id: NodeId;
  readonly name: string;
  readonly rpcAddr: string;
}

/**
 * A permanently removed node. The configuration remembers the node, so that the node is not added again automatically.
 */
export interface RemovedServer {
  readonly id: NodeId;
  readonly name: string;
}

/**
 * The members of the group. All lists are sorted and free of duplicates, and `servers` has exactly one entry per voter
 * and learner. A node that has not joined a group yet has the empty configuration.
 */
export interface Configuration {
  readonly voters: readonly NodeId[];
  /** In a joint configuration (4.3), the voters of the old configuration. Empty in any other configuration. */
  readonly votersOutgoing: readonly NodeId[];
  readonly learners: readonly NodeId[];
  readonly servers: readonly Server[];
  /**
   * The servers that were most recently removed permanently, oldest first. The list has at most MAX_REMOVED_SERVERS
   * items, and is omitted if it would be empty.
   */
  readonly removed?: readonly RemovedServer[];
}

/** The term and vote. Like the log, they must be durable before this node sends any response that depends on them. */
export interface HardState {
  readonly term: number;
  /** The candidate that this node voted for in `term`, or NO_NODE. */
  readonly vote: NodeId;
}

export interface LogPosition {
  readonly index: number;
  readonly term: number;
}

/** The last entry that a snapshot contains, and the configuration as of that entry. */
export interface SnapshotMeta extends LogPosition {
  readonly configuration: Configuration;
}

export type Role = 'follower' | 'preCandidate' | 'candidate' | 'leader';

/** State that need not be stored, reported for metrics and for routing requests to the leader. */
export interface SoftState {
  readonly role: Role;
  /** The current leader, or NO_NODE while no leader of the current term is known. */
  readonly leader: NodeId;
}

/**
 * A membership change. Each change takes one entry and affects at most one voter (4.1). The exception is `setVoters`,
 * which goes through a joint configuration (4.3). The leader ends the joint configuration with a second entry.
 * - addLearner: adds a server that receives the log but does not vote.
 * - promote: turns a learner that has caught up into a voter.
 * - remove: removes a voter or learner. A leader that removes itself leads until the entry is committed. With
 *   `forGood`, the removal is permanent: the configuration remembers the server, so that it is not added again.
 * - readmit: forgets the permanently removed servers with this name, so that they may join again.
 * - replace: removes `old` and adds the new node `server` as a learner, in one entry.
 * - updateServer: changes the name or address of a member.
 * - setVoters: makes exactly these members the voters. Other voters become learners.
 */
export type ConfigurationChange =
  | { readonly type: 'addLearner'; readonly server: Server }
  | { readonly type: 'promote'; readonly id: NodeId }
  | { readonly type: 'remove'; readonly id: NodeId; readonly forGood?: boolean }
  | { readonly type: 'readmit'; readonly name: string }
  | { readonly type: 'replace'; readonly old: NodeId; readonly server: Server }
  | { readonly type: 'updateServer'; readonly server: Server }
  | { readonly type: 'setVoters'; readonly voters: readonly NodeId[] };

/**
 * The log position that a proposal was given. If the entry that is eventually committed at this index has this term,
 * the proposal is committed. Otherwise the proposal is lost.
 */
export type Proposed = LogPosition;

/**
 * Why a proposal was refused:
 * - not_leader: ask the leader instead (Ready.softState, status().leader).
 * - transferring: a leadership transfer is in progress; retry after it.
 * - leaving: this leader has removed itself and leads only until that is committed.
 * - too_much_uncommitted: maxUncommittedBytes are waiting for a majority.
 */
export type ProposeRefusal = 'not_leader' | 'transferring' | 'leaving' | 'too_much_uncommitted';

/**
 * Why a membership change was refused:
 * - not_committed_in_term: the no-op of this leader's term is not committed yet (Ongaro's erratum of 2015); retry soon.
 * - change_pending: the previous change is not committed and applied yet; retry soon.
 * - learner_not_caught_up: as a voter, the learner would delay commits; retry later.
 * - the others: the change does not fit the current configuration.
 */
export type ConfigurationRefusal =
  | 'not_leader'
  | 'transferring'
  | 'leaving'
  | 'not_committed_in_term'
  | 'change_pending'
  | 'learner_not_caught_up'
  | 'already_member'
  | 'not_a_member'
  | 'not_a_learner'
  | 'no_voter_left'
  | 'too_many_members'
  | 'unchanged';

export type TransferRefusal = 'not_leader' | 'not_a_voter' | 'already_leader';

/**
 * Why a read was refused:
 * - no_leader: no leader of the current term is known.
 * - not_leader: the node that received the request is not the leader.
 * - not_committed_in_term: the new leader's no-op is not committed, so it does not know the commit index yet (6.4).
 * - leadership_lost: the leader stepped down before a majority confirmed its leadership.
 * - too_many_reads: MAX_PENDING_READS are already waiting.
 */
export type ReadRefusalReason =
  | 'no_leader'
  | 'not_leader'
  | 'not_committed_in_term'
  | 'leadership_lost'
  | 'too_many_reads';
