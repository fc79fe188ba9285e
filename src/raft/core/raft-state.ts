import { configurationProblem, memberIds } from './membership/configuration';
import { invariant } from './errors';
import { Membership } from './membership/membership';
import type { CoreOptions } from './options';
import { Outbox } from './outbox';
import { Progress } from './progress';
import { RaftLog } from './log/raft-log';
import { ReadQueue } from './read-queue';
import {
  NO_NODE,
  type Configuration,
  type HardState,
  type LogPosition,
  type NodeId,
  type Role,
  type SnapshotMeta,
} from './types';
import { UncommittedTail } from './log/uncommitted-tail';

/** What a follower has learned from the leader of one term, since this process started. */
export interface LeaderClaims {
  readonly term: number;
  /** According to the leader's heartbeats, this node has acknowledged the entries up to this index. */
  acknowledged: number;
  /** An append or a snapshot has shown that this log matches the leader's up to this index. */
  matched: number;
  /** The heartbeats since the last accepted append whose commit index this node could not confirm. */
  unconfirmedHeartbeats: number;
}

/**
 * The whole consensus state of one node. The other modules in this folder hold the rules that read and change this
 * state, grouped by topic as in the Raft dissertation. Code outside this folder uses RaftCore instead.
 */
export class RaftState {
  readonly id: NodeId;
  readonly log: RaftLog;
  readonly membership: Membership;
  readonly reads = new ReadQueue();
  readonly uncommitted: UncommittedTail;
  outbox = new Outbox();

  /** currentTerm and votedFor in figure 3.1. */
  term: number;
  vote: NodeId;
  /** The term and vote that are durable on this node's disk. */
  stored: HardState;
  role: Role = 'follower';
  leader: NodeId = NO_NODE;
  /**
   * The id of the previous leader, if that leader's process has exited and there is no new leader yet. Otherwise
   * NO_NODE.
   */
  exitedLeader: NodeId = NO_NODE;

  /** Ticks since the election timer was reset. On a leader, ticks since the last check that a quorum is active. */
  electionElapsed = 0;
  electionTimeout = 0;
  /** Ticks that this node's disk took to persist the latest vote. The other nodes' disks may be just as slow. */
  votingTicks = 0;
  /** While this is true, ticks are ignored until the next `wake`; see quiescence.ts. */
  quiescent = false;
  /**
   * Only used on a follower. True if the follower woke from quiescence by itself and has not heard from its leader
   * since.
   */
  awaitsHeartbeat = false;
  /** Leader only: ticks since the last proposal or leadership transfer. A new leader starts out as idle. */
  idleTicks = 0;
  /** Votes received as a candidate or pre-candidate. */
  readonly votes = new Map<NodeId, boolean>();

  /** Leader only: the progress of all other members. */
  readonly progress = new Map<NodeId, Progress>();
  /** Leader only: the index of the no-op that begins its term. */
  termStart = 0;
  /**
   * Only used on a leader. Followers are told about commits up to this index even if there are no new entries to send
   * with it.
   */
  announced = 0;
  transferee: NodeId = NO_NODE;
  transferElapsed = 0;
  timeoutNowSent = false;

  /**
   * The snapshot that the replica is installing. Until the installation is done, the log must not be read or changed.
   */
  installing: SnapshotMeta | undefined;
  /** The last log position that this node may have acknowledged and then lost. See CoreOptions.mayHaveLost. */
  lost: LogPosition | undefined;
  /** See discovered-loss.ts. */
  claims: LeaderClaims = { term: 0, acknowledged: 0, matched: 0, unconfirmedHeartbeats: 0 };
  /**
   * The commit index of the last append that this node had to reject. Only voters that have lost entries could elect a
   * shorter log, so this node neither votes for one nor leads with one.
   */
  rejectedCommit = 0;

  constructor(readonly options: CoreOptions) {
    checkOptions(options);
    const { hardState, snapshotMeta } = options;
    this.id = options.id;
    this.log = new RaftLog(options.log, snapshotMeta);
    this.membership = new Membership(snapshotMeta, options.configurations);
    this.uncommitted = new UncommittedTail(options.maxUncommittedBytes);
    // After a crash, the log can hold entries of a term that is newer than the saved term. In that case this node has
    // sent no vote in the newer term.
    const hasNewerLogTerm = this.log.lastTerm > hardState.term;
    this.term = hasNewerLogTerm ? this.log.lastTerm : hardState.term;
    this.vote = hasNewerLogTerm ? NO_NODE : hardState.vote;
    this.stored = hardState;
    this.lost = options.mayHaveLost;
    this.restartElectionTimer();
  }

  get configuration(): Configuration {
    return this.membership.current;
  }

  get isLeader(): boolean {
    return this.role === 'leader';
  }

  /** The two round trips of a pre-vote and a vote, or of a successor's last entries and its request for votes. */
  get campaignTicks(): number {
    return 2 * (this.options.roundTripTicks?.() ?? 0);
  }

  /** The minimum election timeout. A leader that has been silent for a shorter time must not be deposed. */
  get minElectionTicks(): number {
    return this.options.electionTicks[0];
  }

  /**
   * Whether this node has heard from a leader within the minimum election timeout. If so, this node denies vote
   * requests (4.2.3).
   */
  get hasActiveLeader(): boolean {
    return this.leader !== NO_NODE && this.electionElapsed < this.minElectionTicks;
  }

  /**
   * Whether this node has cast a vote in this term that is still being written to disk. The vote cannot be counted
   * until it is durable.
   */
  get isPersistingVote(): boolean {
    const { term, vote } = this.stored;
    return this.vote !== NO_NODE && (vote !== this.vote || term !== this.term);
  }

  /** Picks a new random timeout each time, so that split votes don't repeat (3.4). */
  restartElectionTimer(): void {
    const [min, max] = this.options.electionTicks;
    this.electionElapsed = 0;
    this.electionTimeout = min + this.randomBelow(max - min);
  }

  /** A random integer in [0, below). */
  randomBelow(below: number): number {
    const randomValue = this.options.random.next();
    invariant(
      randomValue >= 0 && randomValue < 1,
      () => `The random source returned ${randomValue}, which is not in [0, 1).`,
    );
    return Math.floor(randomValue * below);
  }

  /** Called after a configuration change, so that a leader tracks the progress of exactly the current members. */
  updateProgress(): void {
    if (!this.isLeader) return;
    const members = memberIds(this.configuration).filter((id) => id !== this.id);
    for (const id of [...this.progress.keys()]) {
      if (!members.includes(id)) this.progress.delete(id);
    }
    for (const id of members) {
      if (this.progress.has(id)) continue;
      const { maxInflightMessages, maxInflightBytes } = this.options;
      this.progress.set(id, new Progress(this.log.lastIndex + 1, maxInflightMessages, maxInflightBytes));
    }
    if (this.transferee !== NO_NODE && !members.includes(this.transferee)) this.transferee = NO_NODE;
  }

  /**
   * Returns the index up to which a member has the leader's log on disk. For the leader itself, this is its own durable
   * index.
   */
  readonly matchOf = (id: NodeId): number => (id === this.id ? this.log.durable : (this.progress.get(id)?.match ?? 0));
}

function checkOptions(options: CoreOptions): void {
  const { id, electionTicks, heartbeatTicks, hardState, snapshotMeta } = options;
  const [min, max] = electionTicks;
  invariant(id !== NO_NODE, () => 'A node needs an id to take part in consensus.');
  invariant(
    heartbeatTicks >= 1 && min > heartbeatTicks && max > min,
    () =>
      `The heartbeat interval is ${heartbeatTicks} ticks and the election timeout ${min} to ${max} ticks; ` +
      'expected 0 < heartbeat < minimum timeout < maximum timeout.',
  );
  for (const limitName of [
    'maxInflightMessages',
    'maxInflightBytes',
    'maxUncommittedBytes',
    'maxMessageBytes',
  ] as const) {
    invariant(options[limitName] > 0, () => `The limit ${limitName} must be above 0, not ${options[limitName]}.`);
  }
  invariant(
    Number.isSafeInteger(hardState.term) && hardState.term >= 0,
    () => `The hard state's term must be an integer of at least 0, not ${hardState.term}.`,
  );
  const problem = configurationProblem(snapshotMeta.configuration);
  invariant(
    problem === undefined,
    () => `The configuration of the snapshot at ${snapshotMeta.index} is invalid: ${problem}`,
  );
}
