import type { BatchHeader } from '../../log/batch';
import type { LogStore } from '../../log/log-store';
import type { Configuration, HardState, LogPosition, Message, NodeId, SnapshotMeta } from '../core';
import type { AppendCheck } from './append-check';
import type { IndexedConfiguration } from './entries';
import type { Clock, EventLog, Random, Scheduler } from '../../platform/environment';
import type { StateMachine } from './state-machine';

/** The total number of bytes in several queues, and the limit on that total. */
export interface SharedQueue {
  bytes: number;
  readonly maxBytes: number;
}

/** Timeouts and intervals, counted in ticks of `tickMs`. */
export interface ReplicaTiming {
  readonly tickMs: number;
  readonly electionTicks: readonly [number, number];
  readonly heartbeatTicks: number;
  /**
   * A group that is idle for this many ticks becomes quiescent; see core/quiescence.ts. If this is undefined, the group
   * never becomes quiescent.
   */
  readonly quiesceTicks?: number;
}

/** Limits of one replica. */
export interface ReplicaLimits {
  /**
   * The maximum total size of the chunks in one batch. A single chunk that is larger than this gets a batch of its own.
   */
  readonly batchBytes: number;
  readonly batchRecords: number;
  /**
   * Once this many bytes are queued, the next batch is proposed even if the leader's disk is still writing the previous
   * batch.
   */
  readonly eagerBytes: number;
  readonly queueBytes: number;
  /** A combined limit for the queues of several groups. */
  readonly sharedQueue?: SharedQueue | undefined;
  readonly queueProposals: number;
  readonly uncommittedBytes: number;
  readonly inflightMessages: number;
  readonly inflightBytes: number;
  readonly messageBytes: number;
  /**
   * The rate, in bytes per second, at which this node sends data from its disk to a peer that is catching up; see
   * CatchUpThrottle.
   */
  readonly catchUpBytes: number;
  readonly waitingReads: number;
  /**
   * A leader proposes nothing while its clock is more than this many microseconds ahead of the clocks of a majority.
   */
  readonly clockLeadMicros: number;
}

export const DEFAULT_REPLICA_LIMITS: ReplicaLimits = {
  batchBytes: 1 << 20,
  batchRecords: 65_536,
  eagerBytes: 256 << 10,
  queueBytes: 64 << 20,
  queueProposals: 100_000,
  uncommittedBytes: 64 << 20,
  inflightMessages: 64,
  inflightBytes: 16 << 20,
  messageBytes: 1 << 20,
  catchUpBytes: 32 << 20,
  waitingReads: 100_000,
  clockLeadMicros: 2_000_000,
};

/** Sends and installs whole snapshots; see SnapshotTransfer and Snapshotter. */
interface SnapshotHandler {
  /** Sends the newest snapshot. Resolves to its index, or to undefined if that failed. */
  send(to: NodeId, term: number): Promise<number | undefined>;
  /** Replaces log and state with the received snapshot that `meta` describes. */
  install(meta: SnapshotMeta): Promise<void>;
}

export interface ReplicaOptions {
  readonly group: number;
  readonly id: NodeId;
  readonly log: LogStore;
  readonly machine: StateMachine;
  readonly hardState: HardState;
  /** The snapshot that `machine` was restored from. */
  readonly snapshotMeta: SnapshotMeta;
  readonly configurations: readonly IndexedConfiguration[];
  /** The last log position that this node may have acknowledged and then lost. See CoreOptions.mayHaveLost. */
  readonly mayHaveLost?: LogPosition;
  /** Saves the term and vote, and resolves when they are durable. */
  saveHardState(hardState: HardState): Promise<void>;
  /** Durably stores a new value for `mayHaveLost`. */
  saveLossBound(bound: LogPosition): Promise<void>;
  /** Called when the log again holds every entry that this node may have lost, so that `mayHaveLost` can be cleared. */
  lossRecovered(): Promise<void>;
  /** Whether the disk is too full for new writes. A leader with a full disk refuses its callers' proposals. */
  diskFull?(): boolean;
  /** Called before entries or a vote are synced. Returns a function that is called when the sync has ended. */
  beginWrite?(): () => void;
  /** Detects duplicate writes. If omitted, every write is appended. */
  readonly appendCheck?: AppendCheck;
  send(to: NodeId, message: Message): void;
  /**
   * Whether this node can currently exchange messages with the peer. Call `linkChanged` whenever the answer changes.
   */
  readonly isLinked?: (peer: NodeId) => boolean;
  /** The measured round trip to the farthest peer; see CoreOptions.roundTripTicks. */
  readonly roundTripMs?: () => number;
  readonly snapshots: SnapshotHandler;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly limits: ReplicaLimits;
  readonly timing: ReplicaTiming;
  readonly events: EventLog;
  readonly listener: ReplicaListener;
  /** If true, the replica records when entries are committed, for tracing. */
  readonly recordCommitTime?: boolean;
}

export interface ReplicaListener {
  /** Called for each batch in order, after it was applied. */
  applied(header: BatchHeader, batch: Buffer, workMs: number): void;
  /** Called when the known leader changes. An empty string means that there is no leader. */
  leaderChanged(leader: NodeId, term: number): void;
  configurationChanged(configuration: Configuration): void;
  /** Called when an invariant is violated or a write has failed. The process must exit. */
  fatal(error: unknown): void;
}
