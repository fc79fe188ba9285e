/**
 * The interface of one Raft group, and the values that pass between the APIs and the node.
 *
 * Times are microseconds since the Unix epoch. `timeoutMs` is the time that is left, in milliseconds. A method that
 * takes longer than that, or misses its `Deadline`, rejects with a `NodeError`.
 */
import { type HistorySubject } from './last-changes';
import { type GroupPosition } from '../placement/consistency-token';
import { type Applied } from '../raft/replica/proposal-queue';
import { type LedgerReader } from '../ledger/reader';
import { type DecodedLeg } from '../ledger/splits/decoded-leg';
import { type Continuation } from '../proof/consistency-proof';
import { type SignedHead } from '../proof/signed-head';
import { type ProofKind, type TransferProof } from '../proof/transfer-proof';
import { type Limits } from './limits';
import { type CallReplica } from './queries/call-replica';
import { type Deadline } from '../platform/deadline';

/** How recent the state must be for a read. */
export type Consistency =
  | { readonly level: 'LINEARIZABLE' }
  /**
   * The state must be at least as recent as the response that contained `token`. That response may have come from any
   * node.
   */
  | { readonly level: 'AT_LEAST'; readonly token: string }
  /**
   * `maxStalenessMs` limits the time since this node last learned the commit index from the leader; 0 means no limit.
   */
  | { readonly level: 'STALE'; readonly maxStalenessMs: number };

export interface SubmitRequest {
  /** 0 for producer values, 1 for ledger commands. */
  readonly type: 0 | 1;
  /**
   * The kind of entry. `system` records have no offsets. A `request` goes to the coordinator instead of the log. A `fence`
   * has no records, and only waits for the earlier writes that have a `turn`.
   */
  readonly kind: 'records' | 'system' | 'request' | 'fence';
  /** One encoded chunk, see src/log/chunk.ts. */
  readonly chunk: Buffer;
  /** Number of records in the chunk, at least 1. */
  readonly count: number;
  /** The authenticated subject of the caller; empty without authentication. */
  readonly subject: string;
  /** The traces that the write belongs to. Present only if the caller's trace is sampled. */
  readonly trace?: WriteTrace | undefined;
  /** The key of the turn without which the leader refuses the write; see turn-fence.ts. */
  readonly turn?: string | undefined;
}

export const FENCE: SubmitRequest = { type: 1, kind: 'fence', chunk: Buffer.alloc(0), count: 0, subject: '' };

/** Maximum number of traces per write. Further traces get no spans. */
export const MAX_TRACES = 16;

/** The traces that a write belongs to (W3C Trace Context). */
export interface WriteTrace {
  /** The `traceparent` values, which are passed on when the write is forwarded to another node. */
  readonly parents: readonly string[];
  /** Called when this node has applied the write. */
  readonly onApplied: (group: number, index: number, phases: WritePhases) => void;
}

/** Durations of the phases of a write, in milliseconds. */
export interface WritePhases {
  /** Time from the proposal until a majority had the write on disk. */
  readonly replicated: number;
  /** Time from the commit until the outcome was known. */
  readonly applied: number;
}

export type { GroupPosition };

/** A chunk that was committed, and applied by the leader. */
export interface Committed extends Applied {
  /** Name of the leader. */
  readonly leader: string;
  /** The log positions in other partitions at which this chunk's cross-partition transfers were settled. */
  readonly others?: readonly GroupPosition[];
}

/** The answer to a fence. */
export const NOTHING_COMMITTED: Committed = {
  index: 0,
  term: 0,
  baseOffset: 0,
  time: 0,
  outcomes: Buffer.alloc(0),
  leader: '',
};

/** How far this node has applied the log. */
export interface NodePosition {
  readonly appliedIndex: number;
  /** Offset of the last applied record; -1 if there is none. */
  readonly offset: number;
  readonly token: string;
}

export interface LogRecordView {
  readonly offset: number;
  readonly term: number;
  readonly timestamp: number;
  /**
   * If 0, `value` is the value that a producer wrote. If 1, `value` is an encoded ledger.v1.LogRecord with the command
   * and its outcome.
   */
  readonly type: number;
  readonly value: Buffer;
  /** The content of `value`, if the reader asked for it and the record is a leg. `value` is then encoded on each use. */
  readonly decoded?: DecodedLeg['decoded'];
  /** The authenticated subject that wrote the record; absent for unauthenticated writes. */
  readonly subject?: string;
  /** Key of a produced record; absent if it has none. */
  readonly key?: Buffer;
}

/**
 * Consecutive committed records, starting at the requested offset. The page is empty if that offset is before
 * `firstOffset` or not committed yet.
 */
export interface RecordPage {
  readonly records: readonly LogRecordView[];
  /** Offset of the first record that this node still has. */
  readonly firstOffset: number;
  /** The offset after the last record that is committed and applied here. */
  readonly nextOffset: number;
}

/** A backup in progress. The log is not trimmed until the backup is closed. */
export interface RunningBackup {
  /** Approximate size of the backup in bytes. */
  readonly expectedBytes: number;
  readonly bytes: AsyncIterable<Buffer>;
  close(): Promise<void>;
}

export interface DryRunStart {
  /** Identifies the caller, so that callers can take turns. */
  readonly caller?: string;
  /** How recent the copied state must be. */
  readonly consistency: Consistency;
  /** Time limit for reaching that consistency. Copying the state has no time limit. */
  readonly timeoutMs: number;
  readonly limits: Limits;
  /** Aborted when the caller disconnects. */
  readonly signal: AbortSignal;
}

/**
 * Runs writes in sequence against a copy of the state, in a worker thread. Call one method at a time. The methods
 * reject with a NodeError if the thread has ended.
 */
export interface DryRun {
  /** Takes an encoded DryRunRequest, and resolves to an encoded DryRunResponse. */
  decide(request: Buffer): Promise<Buffer>;
  /** Resolves to an encoded DryRunResponse with the next page of balances; undefined after the last one. */
  balances(): Promise<Buffer | undefined>;
  /** Ends the thread and frees its memory. */
  close(): Promise<void>;
}

/** One Raft group, as callers see it: a partition of the ledger or of a stream. */
export interface GroupPort {
  /** The applied state. It doesn't change during one turn of the event loop. */
  readonly reader: LedgerReader;

  /**
   * Commits one chunk. A follower forwards the chunk to the leader, but never resends it if the first attempt may have
   * arrived.
   */
  submit(request: SubmitRequest, deadline: Deadline): Promise<Committed>;
  /**
   * Temporarily applies chunks of ledger records to this node's state, within one turn of the event loop. `apply`
   * returns the outcomes of each chunk. While `work` runs, `reader` shows the resulting state. Afterwards the records
   * are rolled back.
   */
  runDryRun?<T>(work: (apply: (chunk: Buffer) => Buffer) => T): T;
  /** Resolves when the applied state of this node is recent enough. */
  barrier(consistency: Consistency, timeoutMs: number): Promise<void>;
  position(): NodePosition;
  /** Returns a consistency token for `AT_LEAST` reads that must see everything up to `index`. */
  tokenFor(index: number): string;
  /**
   * Returns the index of the last batch that may have changed this part of the history, or Infinity if that is unknown.
   * Only a node that has the group's state can tell.
   */
  lastChange?(subject: HistorySubject): number;

  /**
   * Reads committed records, starting at offset `from`. Returns the first record if it exists, and as many further
   * records as fit into `maxBytes`.
   * @param decodesLegs lets the legs of splits come as `decoded`. Their sizes are then estimated.
   */
  readRecords(from: number, maxBytes: number, timeoutMs: number, decodesLegs?: boolean): Promise<RecordPage>;
  /**
   * Resolves to the offsets from `from` up to `to` whose records may have events of the wanted accounts, or to undefined
   * if this node's own log cannot tell. This is much faster than reading the records.
   */
  findRecords?(from: number, to: number, isWanted: (account: string) => boolean): Promise<number[] | undefined>;
  /**
   * Resolves when the record at `offset` is applied here. Rejects when `signal` is aborted or the node stops, and with
   * NO_LEADER if the node is cut off; see contact-watch.ts.
   */
  waitForOffset(offset: number, signal: AbortSignal): Promise<void>;
  /** For a reader that waits for no record. Resolves when `signal` is aborted, and rejects if the node is cut off first. */
  whileInContact?(signal: AbortSignal): Promise<void>;
  /** Returns a time that no record which retention has deleted is later than, or Infinity if none is known. */
  droppedUntil?(): number;
  /**
   * Resolves to the offset after the cluster's last committed record. Waits until this node can read up to that offset.
   */
  leaderOffset(timeoutMs: number): Promise<number>;
  /** Id of the group's leader as far as this node knows; empty if unknown. */
  leaderId(): string;

  /**
   * Runs `work` with a replica whose state is at least as recent as `position`. If that replica is unavailable, `work`
   * is run again with another replica. Only partitions of the ledger support this.
   */
  withReplica?<T>(timeoutMs: number, work: (call: CallReplica, timeoutMs: number) => Promise<T>): Promise<T>;
  /**
   * Whether the partition's accounts had the same settings at its latest report as when its next offset was
   * `nextOffset`. Returns false if there is no recent report. Only partitions on other nodes support this.
   */
  hasSameAccountsAs?(nextOffset: number): boolean;

  /** Returns the signed head of this node's log, or of another node's log if this node does not hold the partition. */
  head?(): SignedHead | Promise<SignedHead>;
  /** Proves that the transfer with this id, whose record is at `offset`, is in the log. */
  prove?(id: string, offset: number, kind: ProofKind): Promise<TransferProof>;
  /** The head as a C2SP checkpoint. */
  checkpoint?(): string | Promise<string>;
  /**
   * Proves that the first `to` entries of the log extend the first `from` entries. If `to` is 0, the proof covers all
   * applied entries and includes a new head.
   */
  continuation?(from: number, to: number, timeoutMs: number): Promise<Continuation>;
}

/** The result of a read, and the log position of the state that it saw. */
export interface ReadResult<T> {
  readonly value: T;
  readonly position: NodePosition;
}

/** The interface for reading the ledger, or some of its accounts. */
export interface ReadPort {
  /**
   * Waits until the state is recent enough, and then calls `read` with a consistent state of the ledger. If `read`
   * looks up a transfer that is in flight, the result of `read` is discarded, and `read` is called again when the
   * transfer has ended.
   * @param caller identifies the caller, so that callers can take turns at the replicas on other nodes
   */
  read<T>(
    consistency: Consistency,
    timeoutMs: number,
    read: (reader: LedgerReader) => T,
    caller?: string,
  ): Promise<ReadResult<T>>;
}

/** A ReadPort that can also wait for changes. */
export type WatchPort = ReadPort & Pick<GroupPort, 'waitForOffset'>;

/** A stream partition that is assigned to a member of a named consumer. */
export interface AssignedPartition {
  readonly partition: number;
  /**
   * The assignment's epoch. The epoch increases each time the partition is assigned, so a member can tell whether
   * another member had the partition in between.
   */
  readonly epoch: number;
  /** Offset at which to start reading. */
  readonly nextOffset: number;
}

/** One member of a named consumer. The members share the partitions of a stream. */
export interface ConsumerMembership {
  /**
   * Resolves to this member's assignment as soon as the assignment differs from `current`. The assignment is empty
   * while other members have all partitions, and when this member has lost contact with the cluster. Rejects with the
   * error that ended the membership, or when `signal` is aborted.
   */
  assigned(
    current: readonly AssignedPartition[] | undefined,
    signal: AbortSignal,
  ): Promise<readonly AssignedPartition[]>;
  /**
   * Marks all records of the partition before `nextOffset` as processed. The position is committed within about a
   * second.
   */
  done(partition: number, nextOffset: number): void;
  /**
   * Keeps the partition from other members, even after it has left the assignment, until the returned function is
   * called. Leaving the consumer or losing contact with the cluster also gives the partition up.
   */
  retain(assignment: AssignedPartition): () => void;
  /** Whether the consumer had no other member at the last heartbeat. */
  readonly isAlone: boolean;
  /** Commits the processed positions, and releases the partitions to other members. Never rejects. */
  leave(): Promise<void>;
}

/** A member of a named consumer, as the node that serves it reports it. */
export interface ServedMember {
  readonly consumer: string;
  /** Empty for the default stream. */
  readonly stream: string;
  readonly id: string;
  readonly nodeId: string;
  /** The partitions that the member reads, in ascending order. */
  readonly partitions: readonly number[];
}

/** Resets or deletes a named consumer. */
export interface ConsumerChange {
  readonly consumer: string;
  /** The stream's name. Empty for the default stream. */
  readonly stream: string;
  /** The consumer's new positions in some partitions, its first positions, or `delete` to delete the consumer. */
  readonly to: readonly Omit<AssignedPartition, 'epoch'>[] | FirstPositions | 'delete';
  /** See `ChangeGuard.key`. */
  readonly key?: string | undefined;
}

/** Where a consumer starts. They are ignored if the consumer exists. */
export interface FirstPositions {
  readonly start: readonly Omit<AssignedPartition, 'epoch'>[];
  /** When the stream was created. The offsets mean nothing in a later stream of the same name. */
  readonly createdAt: number;
}
