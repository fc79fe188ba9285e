import { DRY_RUN_PROGRAM } from '../api/grpc/dry-run-stream';
import { groupNotFound, NodeError } from '../errors/node-error';
import {
  type Committed,
  type Consistency,
  type ConsumerChange,
  type ConsumerMembership,
  type GroupPort,
  type LedgerPartitions,
  type MemberView,
  type NodeInfo,
  type NodePort,
  type NodePosition,
  type Readiness,
  type DryRun,
  type DryRunStart,
  type RunningBackup,
  type RecordPage,
  type ServerView,
  type RowsResult,
  type RowsRequest,
  type GroupStatusView,
  type StatusOptions,
  type StatusView,
  type SubmitRequest,
} from '../group/node-port';
import type { HistoryResultOf, AsOf, HistoryQuery } from '../ledger/history';
import type { LedgerReader } from '../ledger/reader';
import type { ConsumerCoordinator } from '../streams/consumer-coordinator';
import type { CrossTransferClock } from '../partitions/cross/cross-transfer-clock';
import { PartitionedLedger } from '../partitions/ledger-partitions';
import type { ClusterView } from './membership/cluster-view';
import type { ChangeSignal } from '../group/change-signal';
import type { GroupRuntime } from '../group/group-runtime';
import type { Continuation } from '../proof/consistency-proof';
import type { SignedHead } from '../proof/signed-head';
import type { ProofKind, TransferProof } from '../proof/transfer-proof';
import { LocalGroup, type ServingGroup } from '../group/local-group';
import { backupOfNode } from './groups/node-backup';
import { readProjection, type NodeProjection } from './projection';
import { DryRunManager, type DryRunOptions } from '../group/dry-run/dry-run-manager';
import { decodePositions, tokenInvalid } from '../group/consistency-token';
import { WriteTimes } from '../group/write-times';
import { type TargetRules } from '../security/allowed-targets';
import { FIRST_GROUP } from './data/data-directory';

/** The parts of group 0 that the service uses. */
export interface ServedGroup
  extends
    ServingGroup,
    Pick<GroupRuntime, 'leadership' | 'snapshotIndex' | 'takeSnapshot' | 'space' | 'backup' | 'memberChanges'> {
  readonly leaderSignal: Pick<ChangeSignal, 'next'>;
}

type StatusGroup = Pick<GroupRuntime, 'replica' | 'machine' | 'snapshotIndex'> &
  Partial<Pick<GroupRuntime, 'snapshot'>>;

/** The groups other than group 0. */
interface OtherGroups {
  all(): Iterable<StatusGroup & Pick<GroupRuntime, 'id'>>;
  /** Undefined if the group is not open on this node. */
  get(group: number): (ServingGroup & Pick<GroupRuntime, 'backup' | 'takeSnapshot'>) | undefined;
  /** Returns the port for a group that is not open on this node. */
  elsewhere(group: number): GroupPort;
  /** Gets the backup of a group that is not open on this node. Rejects with a NodeError. */
  backupElsewhere(group: number, deadlineMs: number): Promise<RunningBackup>;
  /** Wakes all readers that are waiting for a record. */
  wake(): void;
}

interface NodeServiceOptions {
  readonly info: () => NodeInfo;
  readonly emptyReader: LedgerReader;
  readonly metricsText: () => Promise<string>;
  readonly projection: () => { readonly state: string; readonly lagRecords: number };
  /** Undefined if there is no projection. */
  readonly rows?: () => NodeProjection | undefined;
  readonly dryRuns?: Partial<DryRunOptions> | undefined;
  readonly webhookTargets?: TargetRules;
}

const LEADER_POLL_INTERVAL_MS = 20;
const LEARN_COMMIT_TIMEOUT_MS = 2_000;

/**
 * The service that the gRPC and HTTP servers call. Until the node belongs to a cluster, it rejects all calls with an
 * explanation.
 */
export class NodeService implements NodePort {
  readonly writeTimes = new WriteTimes();
  private served: ServedGroup | undefined;
  private readonly firstGroup: LocalGroup;
  private cluster: ClusterView | undefined;
  private others: OtherGroups | undefined;
  private consumers: Pick<ConsumerCoordinator, 'join' | 'change'> | undefined;
  /** Undefined if there is only partition 0. */
  private partitioned: PartitionedLedger | undefined;
  private open = false;
  private stopping = false;
  private commitAtStart: number | undefined;
  /**
   * The state in which `commitAtStart` was reached. The reference is weak, because a snapshot may replace the state.
   */
  private caughtUpState: WeakRef<LedgerReader> | undefined;
  private readonly dryRuns: DryRunManager;

  constructor(private readonly options: NodeServiceOptions) {
    this.dryRuns = new DryRunManager({ program: DRY_RUN_PROGRAM, ...options.dryRuns });
    this.firstGroup = new LocalGroup({
      group: FIRST_GROUP,
      clusterId: () => this.info.clusterId,
      running: () => this.running(),
      open: () => this.served,
      emptyReader: options.emptyReader,
    });
  }

  /** Called once the node belongs to a cluster and its replica is running. */
  attach(group: ServedGroup, cluster: ClusterView, others?: OtherGroups): void {
    this.served = group;
    this.cluster = cluster;
    this.others = others;
  }

  /** Called before `startServing`, if the ledger has several partitions. */
  servePartitions(count: number, time?: CrossTransferClock): void {
    this.partitioned = new PartitionedLedger({
      count,
      time,
      clusterId: () => this.info.clusterId,
      port: (partition) => this.partition(partition),
      reader: (partition) =>
        partition === FIRST_GROUP
          ? this.firstGroup.ledger
          : (this.others?.get(partition)?.machine.reader ?? this.options.emptyReader),
      history: (partition, question, needs, deadlineMs) => this.historyOf(partition, question, needs, deadlineMs),
    });
  }

  get partitions(): LedgerPartitions | undefined {
    return this.partitioned;
  }

  get webhookTargets(): TargetRules | undefined {
    return this.options.webhookTargets;
  }

  /** Returns a ledger partition. Every member has all of them. Throws a NodeError if the partition is not open yet. */
  partition(number: number): GroupPort {
    if (number === FIRST_GROUP) return this.firstGroup;
    this.running();
    if (!this.others?.get(number)) throw partitionNotOpenError(number);
    return this.group(number);
  }

  /** Called before `startServing`. */
  serveConsumers(consumers: Pick<ConsumerCoordinator, 'join' | 'change'>): void {
    this.consumers = consumers;
  }

  /** Starts accepting reads and writes. */
  startServing(): void {
    this.open = true;
    void this.learnCommit();
  }

  /** Starts rejecting new calls. Pending calls are completed by the parts as they stop. */
  beginStop(): void {
    this.stopping = true;
    this.dryRuns.stop(stoppingError());
    this.served?.appliedSignal.notify();
    this.others?.wake();
  }

  /** Throws a NodeError if this node is not currently serving calls. */
  assertRunning(): void {
    this.running();
  }

  get info(): NodeInfo {
    return this.options.info();
  }

  group(number: number): GroupPort {
    if (number === FIRST_GROUP) return this.partitioned ? this.firstGroup : this;
    if (!this.running().machine.reader.catalog.group(number)) throw groupNotFound(number);
    const { others } = this;
    if (!others) throw groupNotFound(number);
    const open = (): ServingGroup | undefined => others.get(number);
    if (!open()) return others.elsewhere(number);
    return new LocalGroup({
      group: number,
      clusterId: () => this.info.clusterId,
      running: () => {
        this.running();
        const group = open();
        if (!group) throw groupClosedError(number);
        group.quarantine?.assertNotQuarantined();
        return group;
      },
      open,
      emptyReader: this.options.emptyReader,
    });
  }

  get ledger(): LedgerReader {
    return this.partitioned?.ledger ?? this.firstGroup.ledger;
  }

  /**
   * With several partitions, this writes only to partition 0. Use `partitions.submit` to route writes to the right
   * partitions.
   */
  submit(request: SubmitRequest, deadlineMs: number): Promise<Committed> {
    return this.firstGroup.submit(request, deadlineMs);
  }

  dryRun<T>(chunk: Buffer, look: (outcomes: Buffer) => T): T {
    return this.firstGroup.dryRun(chunk, look);
  }

  async joinConsumer(consumer: string, stream: string, deadlineMs: number): Promise<ConsumerMembership> {
    this.running();
    if (!this.consumers) throw new Error('The service has no consumer coordinator.');
    return this.consumers.join(consumer, stream, deadlineMs);
  }

  async changeConsumer(change: ConsumerChange, deadlineMs: number): Promise<void> {
    this.running();
    if (!this.consumers) throw new Error('The service has no consumer coordinator.');
    return this.consumers.change(change, deadlineMs);
  }

  beginDryRun(request: DryRunStart): Promise<DryRun> {
    return this.dryRuns.begin(request, {
      barrier: () => this.barrier(request.consistency, request.deadlineMs),
      source: () => this.running().machine.dryRunSource(),
      position: () => this.position(),
    });
  }

  barrier(consistency: Consistency, deadlineMs: number): Promise<void> {
    return (this.partitioned ?? this.firstGroup).barrier(consistency, deadlineMs);
  }

  history<Q extends HistoryQuery>(question: Q, needs: AsOf, deadlineMs: number): Promise<HistoryResultOf<Q>> {
    return this.historyOf(FIRST_GROUP, question, needs, deadlineMs);
  }

  private async historyOf<Q extends HistoryQuery>(
    partition: number,
    question: Q,
    needs: AsOf,
    deadlineMs: number,
  ): Promise<HistoryResultOf<Q>> {
    this.running();
    const rows = this.options.rows?.();
    if (rows) return rows.ask(question, needs, deadlineMs, partition);
    const message = 'This node keeps no history (--database-url off), or has just started; ask another one.';
    throw new NodeError('UNAVAILABLE', 'NO_PROJECTION', message);
  }

  position(): NodePosition {
    return (this.partitioned ?? this.firstGroup).position();
  }

  tokenFor(index: number): string {
    return this.firstGroup.tokenFor(index);
  }

  readRecords(from: number, maxBytes: number, deadlineMs: number): Promise<RecordPage> {
    return this.firstGroup.readRecords(from, maxBytes, deadlineMs);
  }

  waitForOffset(offset: number, signal: AbortSignal): Promise<void> {
    return this.firstGroup.waitForOffset(offset, signal);
  }

  leaderOffset(deadlineMs: number): Promise<number> {
    return this.firstGroup.leaderOffset(deadlineMs);
  }

  leaderId(): string {
    return this.firstGroup.leaderId();
  }

  hasCaughtUp(): boolean {
    return this.caughtUpState?.deref() === this.firstGroup.ledger;
  }

  leaderTerm(): number {
    const replica = this.served?.replica;
    return replica?.isLeader === true ? replica.term : 0;
  }

  servers(): readonly ServerView[] {
    return this.cluster?.servers() ?? [];
  }

  members(): readonly MemberView[] {
    return this.cluster?.members() ?? [];
  }

  leaderName(): string | undefined {
    return this.cluster?.leaderName();
  }

  status(options: StatusOptions = {}): StatusView {
    const projection = this.options.projection();
    const group = this.served;
    if (!group) return { groups: [], projectionLagRecords: 0, projection: projection.state };
    const others = options.allGroups === true ? [...(this.others?.all() ?? [])].sort((a, b) => a.id - b.id) : [];
    return {
      groups: [
        this.statusOf(FIRST_GROUP, group, options),
        ...others.map((other) => this.statusOf(other.id, other, options)),
      ],
      projectionLagRecords: projection.lagRecords,
      projection: projection.state,
      disk: { full: group.space.full, freeBytes: group.space.freeBytes },
    };
  }

  private statusOf(number: number, group: StatusGroup, { stateHash }: StatusOptions): GroupStatusView {
    const { replica, machine, snapshot, snapshotIndex } = group;
    const core = replica.status();
    return {
      group: number,
      role: core.role === 'preCandidate' ? 'candidate' : core.role,
      term: core.term,
      leader: replica.leaderId === '' ? '' : (this.cluster?.nameOf(replica.leaderId) ?? ''),
      firstIndex: core.firstIndex,
      lastIndex: core.lastIndex,
      commitIndex: core.commit,
      appliedIndex: replica.appliedIndex,
      snapshotIndex,
      snapshot,
      nextOffset: machine.nextOffset,
      rulesVersion: machine.rulesVersion,
      rulesKnown: machine.rules.newest,
      ...(stateHash === true && { stateHash: machine.hash() }),
    };
  }

  /** Resolves to the name of the new leader. A follower forwards the call to the leader. */
  async transferLeadership(name: string, deadlineMs: number): Promise<string> {
    const group = this.running();
    const deadline = performance.now() + deadlineMs;
    const before = group.replica.leaderId;
    await group.leadership.handOver(name, deadlineMs);
    for (;;) {
      const { leaderId } = group.replica;
      const isTargetLeader = leaderId === name || this.leaderName() === name;
      if (leaderId !== '' && (leaderId !== before || isTargetLeader)) return this.leaderName() ?? leaderId;
      if (performance.now() >= deadline) {
        throw new NodeError(
          'UNAVAILABLE',
          'TRANSFER_NOT_DONE',
          'No other node took leadership over in time; try again.',
        );
      }
      await group.leaderSignal.next(LEADER_POLL_INTERVAL_MS);
    }
  }

  async addMember(name: string, deadlineMs: number): Promise<void> {
    if (this.cluster?.isNonVoter(name) === true) {
      const message = `"${name}" was started with --non-voter: it stays a learner. Start it again without that flag.`;
      throw new NodeError('FAILED_PRECONDITION', 'NON_VOTER', message);
    }
    await this.running().memberChanges.make('add', name, deadlineMs);
  }

  async removeMember(name: string, deadlineMs: number): Promise<void> {
    await this.running().memberChanges.make('remove', name, deadlineMs);
  }

  async takeSnapshot(): Promise<number> {
    const index = await this.running().takeSnapshot();
    // Take the snapshots one at a time, so that the disk can still keep up with the log.
    for (let partition = 1; partition < (this.partitioned?.count ?? 1); partition++) {
      const group = this.others?.get(partition);
      if (!group) throw partitionNotOpenError(partition);
      await group.takeSnapshot();
    }
    return index;
  }

  async backup(deadlineMs: number): Promise<RunningBackup> {
    const others = Array.from({ length: (this.partitioned?.count ?? 1) - 1 }, (_, i) => {
      const group = this.others?.get(i + 1);
      if (!group) throw partitionNotOpenError(i + 1);
      return group;
    });
    return backupOfNode(
      {
        ledger: [this.running(), ...others],
        get: (group) => this.others?.get(group),
        elsewhere: (group, timeoutMs) =>
          this.others?.backupElsewhere(group, timeoutMs) ?? Promise.reject(groupNotFound(group)),
      },
      deadlineMs,
    );
  }

  async readRows(request: RowsRequest, token: string, deadlineMs: number): Promise<RowsResult> {
    this.running();
    const positions = token === '' ? [] : decodePositions(this.info.clusterId, token);
    if (typeof positions === 'string') throw tokenInvalid('token', positions);
    const foreign = positions.find(({ group }) => group >= (this.partitioned?.count ?? 1));
    if (foreign) {
      const message = `The token belongs to group ${foreign.group}, which is no partition of the ledger: it has no rows.`;
      throw tokenInvalid('token', message);
    }
    return readProjection(this.options.rows?.(), request, positions, deadlineMs);
  }

  head(): SignedHead {
    return this.firstGroup.head();
  }

  prove(id: string, offset: number, kind: ProofKind): Promise<TransferProof> {
    return this.firstGroup.prove(id, offset, kind);
  }

  checkpoint(): string {
    return this.firstGroup.checkpoint();
  }

  continuation(from: number, to: number): Promise<Continuation> {
    return this.firstGroup.continuation(from, to);
  }

  readiness(): Readiness {
    const { stopping: isStopping, open: isOpen, commitAtStart, served } = this;
    const readiness = readinessOf(served, { isStopping, isOpen, commitAtStart });
    const closed = readiness.ready ? this.closedPartition() : undefined;
    return closed === undefined ? readiness : notReady(`partition ${closed} of the ledger is not open yet`);
  }

  /** Returns the first ledger partition that this node cannot serve yet, because it has no leader or no ledgers. */
  private closedPartition(): number | undefined {
    const { partitioned, others } = this;
    const ledgers = this.firstGroup.ledger.ledgers().length;
    for (let partition = 1; partition < (partitioned?.count ?? 1); partition++) {
      const group = others?.get(partition);
      const isOpen = group !== undefined && group.replica.leaderId !== '' && group.machine.reader.ledgers().length > 0;
      if (!isOpen || ledgers === 0) return partition;
    }
    return undefined;
  }

  metricsText(): Promise<string> {
    return this.options.metricsText();
  }

  /**
   * Determines `commitAtStart` with a linearizable read, which reflects at least everything that was committed when the
   * node started.
   */
  private async learnCommit(): Promise<void> {
    while (!this.stopping && this.commitAtStart === undefined) {
      try {
        await this.running().replica.linearizable(LEARN_COMMIT_TIMEOUT_MS);
        this.commitAtStart = this.running().replica.appliedIndex;
        this.caughtUpState = new WeakRef(this.firstGroup.ledger);
      } catch {
        // There is no leader yet, which /readyz reports. Wait briefly to avoid a busy loop.
        await this.served?.leaderSignal.next(LEADER_POLL_INTERVAL_MS);
      }
    }
  }

  private running(): ServedGroup {
    if (this.stopping) throw stoppingError();
    if (!this.served || !this.open) {
      const why = this.served ? 'is starting' : 'does not belong to a cluster yet';
      throw new NodeError('UNAVAILABLE', 'NOT_READY', `This node ${why}; ask another one, or try again.`, {
        retryAfterMs: 1_000,
      });
    }
    this.served.quarantine?.assertNotQuarantined();
    return this.served;
  }
}

function stoppingError(): NodeError {
  return new NodeError('UNAVAILABLE', 'STOPPING', 'This node is stopping; ask another one.', { retryAfterMs: 1_000 });
}

function partitionNotOpenError(partition: number): NodeError {
  const message = `Partition ${partition} of the ledger is not open on this node yet; try again, or ask another one.`;
  return new NodeError('UNAVAILABLE', 'NOT_READY', message, { retryAfterMs: 1_000 });
}

function groupClosedError(group: number): NodeError {
  const message = `Group ${group} is no longer open on this node; try again.`;
  return new NodeError('UNAVAILABLE', 'NOT_READY', message, { retryAfterMs: 1_000 });
}

interface StartProgress {
  readonly isStopping: boolean;
  readonly isOpen: boolean;
  /** The commit index when the node started. Undefined until it is known. */
  readonly commitAtStart: number | undefined;
}

/** Returns whether the node can serve calls, with the reason. */
function readinessOf(group: ServedGroup | undefined, { isStopping, isOpen, commitAtStart }: StartProgress): Readiness {
  if (isStopping) return notReady('the node is stopping');
  if (!group) return notReady('the node does not belong to a cluster yet');
  if (!isOpen) return notReady('the node is starting');
  const { quarantine, replica, space } = group;
  if (quarantine?.reason !== undefined) return notReady(quarantine.reason);
  if (replica.leaderId === '') return notReady('no leader is known');
  if (commitAtStart === undefined) return notReady('it is not known yet what is committed');
  const { appliedIndex } = replica;
  if (appliedIndex < commitAtStart) {
    return notReady(`index ${appliedIndex} is applied, ${commitAtStart} was committed at the start`);
  }
  return {
    ready: true,
    why: 'a leader is known and what was committed at the start is applied',
    ...(space.full && { warning: 'the disk is full: this node takes no writes while it leads' }),
  };
}

function notReady(why: string): Readiness {
  return { ready: false, why };
}
