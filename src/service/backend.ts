/**
 * The interface through which the service layer and the APIs use a node. `src/node/backend` implements it.
 *
 * `timeoutMs` is the time that is left, in milliseconds. A method that takes longer rejects with a `NodeError`.
 */
import { type SealStatement, type SignedSeal } from '../proof/balance-proof';
import type { ArchiveStatus } from '../archive/node-archiver';
import { type Auditor } from '../audit/auditor';
import { type MemberView, type ServerView } from '../group/member-views';
import { type ConsumerFilter } from '../ledger/commands/commands';
import {
  type ConsumerChange,
  type ConsumerMembership,
  type GroupPort,
  type RunningBackup,
  type ServedMember,
} from '../group/node-port';
import { type NodeInfo, type Readiness, type StatusOptions, type StatusView } from '../group/status-views';
import { type Ledger } from '../partitions/ledger';
import { type TargetRules } from '../security/allowed-targets';

export interface NodeStatus extends StatusView {
  /** The state of continuous archiving. Undefined if no archive is configured. */
  readonly archive?: Pick<ArchiveStatus, 'state' | 'lagMs'> | undefined;
}

export interface HealthProblem {
  /** One of HEALTH_CHECKS, unless a newer node has reported the problem. */
  readonly check: string;
  /** A stable name for programs and alerts, such as `disk_full`. */
  readonly cause: string;
  /** Name of the affected node. Empty if the problem does not belong to one node. */
  readonly node: string;
  readonly message: string;
  readonly advice: string;
}

/** The logs of streams and their named consumers. */
export interface Streams {
  /** The destinations that webhooks may send to. Undefined if no destination is allowed. */
  readonly webhookTargets: TargetRules | undefined;

  /**
   * Returns the group with this number, whether it is local or remote. Throws a NodeError (NOT_FOUND,
   * `GROUP_NOT_FOUND`) if the cluster has no such group.
   */
  group(number: number): GroupPort;
  /**
   * Joins the named consumer as a new member.
   * @param stream empty for the default stream
   * @param filter what the member reads, which must be what the consumer reads. A webhook stores its own filter.
   */
  joinConsumer(
    consumer: string,
    stream: string,
    timeoutMs: number,
    filter?: ConsumerFilter,
  ): Promise<ConsumerMembership>;
  /** Asks all nodes for the members that they serve, and leaves out the nodes that do not answer within a second. */
  consumerMembers(): Promise<readonly ServedMember[]>;
  /** Resets or deletes a named consumer. Rejects with CONSUMER_ACTIVE while the consumer has members. */
  changeConsumer(change: ConsumerChange, timeoutMs: number): Promise<void>;
}

/** How long the turn of an import lasts without a renewal. Only the wait of the next import depends on it. */
export const TURN_LEASE_MS = 20_000;
export const TURN_STEPS = ['take', 'add', 'add-all', 'keep', 'end'] as const;
/** The name that conflicts with every other. A NUL cannot be part of an account's name. */
export const ALL_NAMES = '\0all';

export interface TurnRequest {
  readonly step: (typeof TURN_STEPS)[number];
  readonly run: string;
  readonly caller: string;
  /** Accounts, and other names that only one import may have at a time. */
  readonly names: readonly string[];
}

export interface HeldLock {
  /** Rejects with ACCOUNTING_BUSY if the lock was lost. It must be awaited before each write. */
  readonly confirm: () => Promise<void>;
  /** The `importTurn` for the writes. */
  readonly turn: string;
}

export interface AccountLocks {
  /**
   * Runs `work` while no other work for the account runs on any node.
   * Rejects with ACCOUNTING_BUSY if the account stays locked, or if the lock was lost.
   */
  withLock<T>(account: string, signal: AbortSignal, work: (lock: HeldLock) => Promise<T>): Promise<T>;
  /** Resolves to the key of a turn that excludes such work and other turns, or to an empty text if the run has none. */
  importTurn(request: TurnRequest): Promise<string>;
  /** Resolves to whether the turn or lock with this key still lasts, or to undefined if no leader answers. */
  confirmWrite(key: string): Promise<boolean | undefined>;
}

/** The cluster's members, this node's status, and administrative operations. */
export interface Cluster {
  readonly info: NodeInfo;

  servers(): readonly ServerView[];
  members(): readonly MemberView[];
  leaderName(): string | undefined;
  status(options?: StatusOptions): NodeStatus;
  /** Resolves to the hash of each group's state at the time of the call, in hexadecimal. This reads all accounts. */
  stateHashes(): Promise<ReadonlyMap<number, string>>;
  readiness(): Readiness;
  /** Checks all members, and resolves to the problems. A member that does not answer in time is one of them. */
  health(timeoutMs: number): Promise<readonly HealthProblem[]>;
  /** This node's audit of the books. Undefined until the node has a cluster. */
  readonly auditor?: Omit<Auditor, 'start' | 'stop'> | undefined;
  /** Returns the metrics in the Prometheus text exposition format 0.0.4. */
  /** @param options whether to name streams, consumers and webhooks, which is not the default */
  metricsText(options?: { readonly showsNames: boolean }): Promise<string>;
  /** Signs the seal of a closed period with this node's key. */
  signSeal(seal: Omit<SealStatement, 'clusterId' | 'nodeId'>): SignedSeal;
  /** Undefined until the node has opened its data directory. */
  readonly sealOutlines?: OutlineStore | undefined;

  /**
   * Transfers leadership, and resolves to the name of the new leader. If `name` is empty, the leader picks its
   * successor.
   */
  transferLeadership(name: string, timeoutMs: number): Promise<string>;
  addMember(name: string, timeoutMs: number): Promise<void>;
  removeMember(name: string, timeoutMs: number): Promise<void>;
  /** Takes a snapshot of every partition of the ledger. Resolves to the index of partition 0's snapshot. */
  takeSnapshot(): Promise<number>;
  /** Begins a backup, which includes everything that was acknowledged before the call. */
  backup(timeoutMs: number): Promise<RunningBackup>;
  /** Sends an encoded API call to another member. Rejects with a CallError. Undefined if there is no peer transport. */
  readonly forwardCall?: ((nodeId: string, call: Buffer, timeoutMs: number) => Promise<Buffer>) | undefined;
  /** Undefined if there is no peer transport. */
  readonly reconciliationLocks?: AccountLocks | undefined;
}

/** Keeps the outlines of seals by their roots; see proof/seal-outline.ts. It may lose any of them. */
export interface OutlineStore {
  read(root: Buffer): Promise<Buffer | undefined>;
  write(root: Buffer, outline: Buffer): Promise<void>;
}

export interface Backend {
  readonly ledger: Ledger;
  readonly streams: Streams;
  readonly cluster: Cluster;
}
