import type { BatchHeader } from '../../log/batch';
import type { LogStore } from '../../log/log-store';
import type { Configuration, HardState, LogPosition, Message, NodeId, SnapshotMeta } from '../core';
import type { AppendCheck } from './append-check';
import type { ConfigurationAt } from './entries';
import type { Clock, EventLog, Random, Scheduler } from '../../platform/environment';
import type { StateMachine } from './state-machine';

/** A byte count and limit that several queues share. */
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
   * A group that is idle for this many ticks becomes quiescent; see core/quiescence.ts. If undefined, it never does.
   */
  readonly quiesceTicks?: number;
}

/** Limits of one replica. */
export interface ReplicaLimits {
  /** Maximum total size of the chunks in one batch, unless a single chunk is larger. */
  readonly batchBytes: number;
  readonly batchRecords: number;
  /** While the leader's disk still writes a batch, the next one is proposed as soon as this many bytes are queued. */
  readonly eagerBytes: number;
  readonly queueBytes: number;
  /** A combined limit for the queues of several groups. */
  readonly sharedQueue?: SharedQueue | undefined;
  readonly queueProposals: number;
  readonly uncommittedBytes: number;
  readonly inflightMessages: number;
  readonly inflightBytes: number;
  readonly messageBytes: number;
  /** Bytes per second that a peer is sent from this node's disk while it catches up; see CatchUpThrottle. */
  readonly catchUpBytes: number;
  readonly waitingReads: number;
  /** A leader whose clock is further ahead of a majority than this does not propose. */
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
  readonly configurations: readonly ConfigurationAt[];
  /** The last log position that this node may have acknowledged and then lost. See CoreOptions.mayHaveLost. */
  readonly mayHaveLost?: LogPosition;
  /** Saves the term and vote, and resolves when they are durable. */
  saveHardState(hardState: HardState): Promise<void>;
  /** Called when the log again holds everything that it may have lost, so that `mayHaveLost` can be cleared. */
  lossRecovered(): Promise<void>;
  /** Whether the disk is too full for new writes. A leader with a full disk refuses its callers' proposals. */
  diskFull?(): boolean;
  /** Detects duplicate writes. If omitted, every write is appended. */
  readonly appendCheck?: AppendCheck;
  send(to: NodeId, message: Message): void;
  /** Whether messages can be sent to this peer and received from it. Report changes with `linkChanged`. */
  readonly isLinked?: (peer: NodeId) => boolean;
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
  applied(header: BatchHeader, batch: Buffer): void;
  /** Called when the known leader changes. An empty string means that there is no leader. */
  leaderChanged(leader: NodeId, term: number): void;
  configurationChanged(configuration: Configuration): void;
  /** Called when an invariant is violated or a write has failed. The process must exit. */
  fatal(error: unknown): void;
}
