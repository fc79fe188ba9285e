/**
 * The interface between the APIs (gRPC and HTTP) and the node. The APIs decode, call this, and encode. NodeService implements it.
 *
 * Times are microseconds since the Unix epoch. `deadlineMs` is the time that is left, in milliseconds. A method that takes longer
 * rejects with a `NodeError`.
 */
import { type Command } from '../ledger/commands/commands';
import { type OutcomeRow } from '../ledger/commands/outcome-row';
import { type ResultInfo } from '../ledger/commands/result-codes';
import { type AnswerTo, type AsOf, type HistoryQuestion } from '../ledger/history';
import { type LedgerReader } from '../ledger/reader';
import { type Continuation } from '../proof/consistency-proof';
import { type SignedHead } from '../proof/signed-head';
import { type ProofKind, type TransferProof } from '../proof/transfer-proof';
import { type TargetRules } from '../security/allowed-targets';
import { type Limits } from './limits';
import { type WriteTimes } from './write-times';

export interface NodeInfo {
  /** 32 hexadecimal digits. */
  readonly clusterId: string;
  readonly nodeName: string;
  /** 16 hexadecimal digits. Changes with the disk of the node. */
  readonly nodeId: string;
  /** Version of the program. */
  readonly version: string;
  /** The raw Ed25519 key (32 bytes) that verifies this node's signatures; missing until it is loaded. */
  readonly publicKey?: Buffer;
}

/** How recent the state must be that a read uses. */
export type Consistency =
  | { readonly level: 'LINEARIZABLE' }
  /** At least as recent as the response, from any node of the cluster, that contained this token. */
  | { readonly level: 'AT_LEAST'; readonly token: string }
  /** Maximum time since this node last heard from the leader how far the log is committed; 0 for no limit. */
  | { readonly level: 'STALE'; readonly maxStalenessMs: number };

export interface SubmitRequest {
  /** 0 for values of producers, 1 for commands of the ledger. */
  readonly type: 0 | 1;
  /** `system` records have no offsets. */
  readonly kind: 'records' | 'system';
  /** One encoded chunk, see src/log/chunk.ts. */
  readonly chunk: Buffer;
  /** Number of records in the chunk, at least 1. */
  readonly count: number;
  /** The authenticated subject of the caller; empty without authentication. */
  readonly subject: string;
  /** Only if the caller has sampled the call. */
  readonly trace?: WriteTrace | undefined;
}

/** Of one write. Further ones get no spans. */
export const MOST_TRACES = 16;

/** The traces that a write belongs to (W3C Trace Context). */
export interface WriteTrace {
  /** Values of `traceparent`, for another node that goes on with the write. */
  readonly parents: readonly string[];
  /** Called when this node has applied the write. */
  readonly wrote: (group: number, index: number, parts: WriteParts) => void;
}

/** How long the parts of a write took, in milliseconds. */
export interface WriteParts {
  /** From the proposal until a majority had it on disk. */
  readonly replicated: number;
  /** From then on until its outcome was known. */
  readonly applied: number;
}

/** How far the log of a group must be applied to see a write. */
export interface GroupPosition {
  readonly group: number;
  readonly index: number;
}

/** A chunk that was committed, and applied by the leader. */
export interface Committed {
  readonly index: number;
  readonly term: number;
  /** Offset of the first record of this chunk. Its batch may begin earlier. */
  readonly baseOffset: number;
  /** Time of the batch. */
  readonly time: number;
  /** One outcome row of 64 bytes for each record; empty for type 0. */
  readonly outcomes: Buffer;
  /** Name of the leader. */
  readonly leader: string;
  /** Nothing was appended: the producer had written these records before, at this offset. Their `time` is not known any more, and 0. */
  readonly replayed?: boolean;
  /** Where other partitions have settled transfers of this chunk. */
  readonly others?: readonly GroupPosition[];
}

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
  /** 0: `value` is what was produced. 1: `value` is an encoded ledger.v1.LogRecord with the command and its outcome. */
  readonly type: number;
  readonly value: Buffer;
  /** Who wrote it; left out if nobody was authenticated. */
  readonly subject?: string;
  /** Of a producer's record; left out if it has none. */
  readonly key?: Buffer;
}

/** Committed records without gaps from the requested offset on; none if that is before `firstOffset` or not committed yet. */
export interface RecordPage {
  readonly records: readonly LogRecordView[];
  /** Offset of the first record that this node still has. */
  readonly firstOffset: number;
  /** The offset after the last record that is committed and applied here. */
  readonly nextOffset: number;
}

export interface ServerView {
  /** Name of the node. */
  readonly id: string;
  readonly rpcAddr: string;
  readonly isLeader: boolean;
}

export interface MemberView {
  readonly name: string;
  readonly nodeId: string;
  readonly rpcAddr: string;
  readonly gossipAddr: string;
  readonly suffrage: 'voter' | 'learner' | 'none';
  readonly liveness: 'alive' | 'suspect' | 'failed' | 'left' | 'unknown';
  readonly isLeader: boolean;
  /** Where the node serves its page, such as `http://10.0.0.1:8000`; undefined if that is not known. */
  readonly pageUrl?: string | undefined;
}

export interface GroupStatusView {
  readonly group: number;
  readonly role: string;
  readonly term: number;
  /** Name of the leader; empty if unknown. */
  readonly leader: string;
  readonly firstIndex: number;
  readonly lastIndex: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly snapshotIndex: number;
  /** The newest snapshot; undefined if there is none. */
  readonly snapshot?: SnapshotView | undefined;
  readonly nextOffset: number;
  /** The version of the rules of money that is in force. */
  readonly rulesVersion: number;
  /** The highest version that this program knows. */
  readonly rulesKnown: number;
  /** Hexadecimal. Only if requested. */
  readonly stateHash?: string;
}

export interface SnapshotView {
  /** Length of its file. */
  readonly bytes: number;
  /** Time of the last entry in it. */
  readonly time: number;
}

export interface StatusOptions {
  /** Hashes the whole state, which takes time. */
  readonly stateHash?: boolean;
  /** Includes all groups that this node holds, and not only group 0, which always comes first. There may be thousands. */
  readonly allGroups?: boolean;
}

export interface StatusView {
  readonly groups: readonly GroupStatusView[];
  readonly projectionLagRecords: number;
  /** `off`, `starting`, `running` or `paused: <why>`. */
  readonly projection: string;
  /** The disk with the data directory; undefined until the node belongs to a cluster. */
  readonly disk?: DiskView | undefined;
}

interface DiskView {
  /** If true, this node refuses writes while it leads. */
  readonly full: boolean;
  readonly freeBytes: number;
}

/** A backup in progress. The log is not trimmed until it is closed. */
export interface RunningBackup {
  /** Approximate size. */
  readonly expectedBytes: number;
  readonly bytes: AsyncIterable<Buffer>;
  close(): Promise<void>;
}

/** A query on the rows of the projection, see docs/projection.md. */
export interface RowsRequest {
  /** One statement, which may only read. */
  readonly sql: string;
  /** The values of `$1`, `$2`, … as text. */
  readonly parameters?: readonly (string | null)[];
  readonly maxRows: number;
  /** Cancels the statement. */
  readonly signal?: AbortSignal;
}

/** Values are as Postgres prints them, and null for NULL. */
export interface RowsAnswer {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly (string | null)[])[];
  /** There are more rows than requested, or than fit into an answer. */
  readonly isCut: boolean;
  /** Offset of the last record that is in the rows; -1 if there is none. */
  readonly offset: number;
  /** Index of the last log entry that is in the rows. */
  readonly index: number;
  /** Offset of the last record of each partition of the ledger. */
  readonly offsets: readonly number[];
}

export interface Readiness {
  readonly ready: boolean;
  /** The reason, in one sentence. */
  readonly why: string;
  /** The node is ready, but an operator should know this. One sentence. */
  readonly warning?: string;
}

export interface DryRunStart {
  /** How recent the copied state must be. */
  readonly consistency: Consistency;
  /** Time limit for that. Copying the state is not limited. */
  readonly deadlineMs: number;
  readonly limits: Limits;
  /** Aborted when the caller is gone. */
  readonly signal: AbortSignal;
}

/**
 * Tries writes one after the other on a copy of the state, in a thread of its own. Call one method at a time. They reject with a
 * NodeError if the thread has ended.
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
  readonly ledger: LedgerReader;

  /** Commits one chunk. A follower forwards it to the leader, but never a second time if the first may have arrived. */
  submit(request: SubmitRequest, deadlineMs: number): Promise<Committed>;
  /**
   * Tries a chunk of ledger records (transfers and new accounts) on this node's state, in one turn of the event loop. While `look`
   * runs, `ledger` shows the state after them. Then they are undone.
   */
  dryRun?<T>(chunk: Buffer, look: (outcomes: Buffer) => T): T;
  /** As `dryRun`, chunk after chunk: `apply` returns the outcomes of each. */
  tryOut?<T>(work: (apply: (chunk: Buffer) => Buffer) => T): T;
  /** Resolves when the applied state of this node is recent enough. */
  barrier(consistency: Consistency, deadlineMs: number): Promise<void>;
  position(): NodePosition;
  /** Answers a question about the history from the projection, when it has reached `needs`. Rejects if there is no projection. */
  history?<Q extends HistoryQuestion>(question: Q, needs: AsOf, deadlineMs: number): Promise<AnswerTo<Q>>;
  /** A token for `AT_LEAST` reads that have to see everything up to `index`. */
  tokenFor(index: number): string;

  /** Reads committed records from an offset on: at least one if it exists, and as many more as fit into `maxBytes`. */
  readRecords(from: number, maxBytes: number, deadlineMs: number): Promise<RecordPage>;
  /** Resolves when the record at `offset` is applied here. Rejects when `signal` is aborted or the node stops. */
  waitForOffset(offset: number, signal: AbortSignal): Promise<void>;
  /** Resolves to the offset after the last committed record of the cluster, when this node can read up to there. */
  leaderOffset(deadlineMs: number): Promise<number>;
  /** Id of the node that leads the group, as far as this node has heard; empty if it does not know. */
  leaderId(): string;

  /** The signed head of the log that this node has applied. */
  head?(): SignedHead;
  /** Proves that the transfer with this id, whose record is at `offset`, is in the log. */
  prove?(id: string, offset: number, kind: ProofKind): Promise<TransferProof>;
  /** The head as a C2SP checkpoint. */
  checkpoint?(): string;
  /** Proves that the first `to` entries of the log continue the first `from`. `to` 0: all applied entries, with a new head. */
  continuation?(from: number, to: number, deadlineMs: number): Promise<Continuation>;
}

/** What a read needs of a group, or of a whole ledger. */
export type ReadPort = Pick<GroupPort, 'ledger' | 'barrier' | 'position'>;

/** Also waits for changes. */
export type WatchPort = ReadPort & Pick<GroupPort, 'waitForOffset'>;

/** What several partitions have answered together. */
export interface PartitionedAnswer {
  /** In the order of the commands. A command may be refused before it reaches a log; then this says why. */
  readonly outcomes: readonly (OutcomeRow | ResultInfo)[];
  readonly token: string;
  /** Of the last command, in the log of its partition; -1 if it has none. */
  readonly offset: number;
  /** Of the first command, if one partition has them all; otherwise -1. */
  readonly baseOffset: number;
  /** Time of the last batch; 0 if nothing reached a log. */
  readonly time: number;
}

/** What became of packed rows. */
export interface PackedAnswer {
  /** An outcome row for each, in their order. */
  readonly outcomes: Buffer;
  readonly token: string;
  /** Of the first row, if all are in one partition; otherwise -1. */
  readonly baseOffset: number;
  /** Time of the last batch. */
  readonly time: number;
}

/** The ledger of a cluster that has several partitions, each of them a Raft group with this number. */
export interface LedgerPartitions {
  readonly count: number;
  /**
   * For reads of some accounts: they wait only for the partitions of these, and name the position there. Take one for each watch.
   * @param names normalised, at least one
   */
  ofAccounts(names: readonly string[]): WatchPort;
  /** For reads of one partition, also with a token that names others. */
  readsOf(partition: number): ReadPort;
  /** Commits each command in its partition. Those of one payer's partition are done in their order. */
  submit(
    commands: readonly Command[],
    subject: string,
    deadlineMs: number,
    trace?: WriteTrace,
  ): Promise<PartitionedAnswer>;
  /** The same for packed rows, which have been checked for their shape. */
  submitRows(rows: Buffer, subject: string, deadlineMs: number, trace?: WriteTrace): Promise<PackedAnswer>;
  /** As `GroupPort.dryRun`, with all steps of transfers between partitions. Throws a NodeError if this node lacks a partition. */
  dryRun<T>(commands: readonly Command[], look: (outcomes: PartitionedAnswer['outcomes']) => T): T;
  /** As `GroupPort.history`, of one partition: handles are those that it has. */
  history<Q extends HistoryQuestion>(
    partition: number,
    question: Q,
    needs: AsOf,
    deadlineMs: number,
  ): Promise<AnswerTo<Q>>;
}

/** A partition of a stream that a member of a named consumer reads. */
export interface AssignedPartition {
  readonly partition: number;
  /** Differs if the partition was somebody else's meanwhile. */
  readonly epoch: number;
  /** Where to begin. */
  readonly nextOffset: number;
}

/** One member of a named consumer. The members share the partitions of a stream. */
export interface ConsumerMembership {
  /**
   * Resolves to what this member is to read, as soon as that is not `known` any more: none while others have everything, and
   * when it has lost touch with the cluster. Rejects with the error that has ended the membership, or when `signal` is aborted.
   */
  assigned(known: readonly AssignedPartition[] | undefined, signal: AbortSignal): Promise<readonly AssignedPartition[]>;
  /** Everything in the partition before `nextOffset` is done. It is committed within about a second. */
  done(partition: number, nextOffset: number): void;
  /** Commits what is done, and leaves the partitions to others. Never rejects. */
  leave(): Promise<void>;
}

/** Resets or deletes a named consumer. */
export interface ConsumerChange {
  readonly consumer: string;
  /** Empty for the default stream. */
  readonly stream: string;
  /** The new positions in some partitions, or `delete`. */
  readonly to: readonly Omit<AssignedPartition, 'epoch'>[] | 'delete';
}

/** A node, which is also the port of its group 0. */
export interface NodePort extends GroupPort {
  readonly info: NodeInfo;
  /** Undefined if the ledger has only one partition, group 0. Otherwise `ledger`, `barrier` and `position` are those of all. */
  readonly partitions?: LedgerPartitions | undefined;
  /** Filled by the APIs. */
  readonly writeTimes?: WriteTimes;
  /** Where webhooks may send; undefined for nowhere. */
  readonly webhookTargets?: TargetRules | undefined;

  /**
   * The group with this number, held by this node or by others. Throws a NodeError (NOT_FOUND, `GROUP_NOT_FOUND`) if the cluster has
   * no such group.
   */
  group(number: number): GroupPort;
  /**
   * Takes part in the consumer of this name.
   * @param stream empty for the default one
   */
  joinConsumer?(consumer: string, stream: string, deadlineMs: number): Promise<ConsumerMembership>;
  /** Rejects with CONSUMER_ACTIVE while the consumer has members. */
  changeConsumer(change: ConsumerChange, deadlineMs: number): Promise<void>;
  /** Copies the state, to try more records than `dryRun` accepts. Rejects with RESOURCE_EXHAUSTED if there is a copy already. */
  beginDryRun?(request: DryRunStart): Promise<DryRun>;

  servers(): readonly ServerView[];
  members(): readonly MemberView[];
  status(options?: StatusOptions): StatusView;
  /** Resolves to the name of the new leader. With an empty name, the leader chooses one. */
  transferLeadership(name: string, deadlineMs: number): Promise<string>;
  addMember?(name: string, deadlineMs: number): Promise<void>;
  removeMember?(name: string, deadlineMs: number): Promise<void>;
  /** Resolves to the index of the snapshot. */
  takeSnapshot?(deadlineMs: number): Promise<number>;
  /** Begins a backup, which includes everything that was acknowledged before the call. */
  backup?(deadlineMs: number): Promise<RunningBackup>;
  /** Queries this node's projection, when it has reached the token. With an empty token, it does not wait. */
  readRows?(request: RowsRequest, token: string, deadlineMs: number): Promise<RowsAnswer>;
  readiness(): Readiness;
  /** The term in which this node leads group 0, or 0 if it does not. */
  leaderTerm?(): number;
  /** Whether this node has caught up with group 0 since it started, and since a snapshot last replaced its state. */
  hasCaughtUp?(): boolean;
  leaderName(): string | undefined;
  /** Prometheus text exposition format 0.0.4. */
  metricsText(): Promise<string>;
}

export type NodeErrorCode =
  | 'UNAVAILABLE'
  | 'RESOURCE_EXHAUSTED'
  | 'DEADLINE_EXCEEDED'
  | 'FAILED_PRECONDITION'
  | 'INVALID_ARGUMENT'
  | 'OUT_OF_RANGE'
  | 'NOT_FOUND';

interface NodeErrorOptions {
  /** How long the caller should wait before it tries again, if that makes sense. */
  readonly retryAfterMs?: number;
  /** Facts for programs, such as `first_offset`. */
  readonly details?: Readonly<Record<string, string>>;
  /** Path of the invalid field in the request. */
  readonly field?: string;
  readonly cause?: unknown;
}

/** The node could not do something: there is no leader, it is overloaded, … Results of the ledger are no errors. */
export class NodeError extends Error {
  readonly retryAfterMs: number | undefined;
  readonly details: Readonly<Record<string, string>>;
  readonly field: string | undefined;

  /** @param reason for programs, such as `NO_LEADER`. It never changes; see docs/errors.md */
  constructor(
    readonly code: NodeErrorCode,
    readonly reason: string,
    message: string,
    options: NodeErrorOptions = {},
  ) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.name = 'NodeError';
    this.retryAfterMs = options.retryAfterMs;
    this.details = options.details ?? {};
    this.field = options.field;
  }
}

/** @param what names what needs a ledger with one partition, in the plural */
export function onlyOnePartition(what: string): NodeError {
  const message = `${what} are not available yet for a ledger with several partitions, which this cluster has.`;
  return new NodeError('FAILED_PRECONDITION', 'LEDGER_PARTITIONED', message);
}

export function groupNotFound(group: number): NodeError {
  return new NodeError('NOT_FOUND', 'GROUP_NOT_FOUND', `The cluster has no group ${group}.`);
}
