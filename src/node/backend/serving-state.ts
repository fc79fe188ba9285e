import { groupNotFound, NodeError } from '../../errors/node-error';
import type { ChangeSignal } from '../../platform/change-signal';
import type { GroupRuntime } from '../../group/group-runtime';
import { LocalGroup, type ServingGroup } from '../../group/local-group';
import type { GroupPort } from '../../group/node-port';
import type { NodeInfo, Readiness } from '../../group/status-views';
import type { RemotePartition } from '../../group/peers/remote-partition';
import { STALLED_DISK_TEXT } from '../../group/storage/sync-monitor';
import type { LedgerReader } from '../../ledger/reader';
import { OLDEST_SERVED_VERSION } from '../../ledger/rules-versions';
import { rulesObstacle } from '../../partitions/served-rules';
import type { PartitionSource } from '../../partitions/partition-set';
import type { Cluster } from '../../service/backend';
import type { ConsumerCoordinator } from '../../streams/consumer-coordinator';
import { FIRST_GROUP } from '../data/data-directory';
import type { NodeGroups } from '../groups/node-groups';
import type { ClusterView } from '../membership/cluster-view';

/** The parts that a node has once it belongs to a cluster and has opened group 0. */
export interface MemberParts {
  readonly first: GroupRuntime;
  /** The groups other than group 0. */
  readonly others?:
    | Pick<
        NodeGroups,
        'all' | 'get' | 'remotePort' | 'backupElsewhere' | 'wake' | 'partitions' | 'obstacleToRemoving' | 'isSpread'
      >
    | undefined;
  readonly partitionCount: number;
  readonly forwardCall?: Cluster['forwardCall'];
  readonly reconciliationLocks?: Cluster['reconciliationLocks'];
  readonly hasPeerSeenCertificate?: (name: string) => Promise<boolean>;
  readonly cluster: ClusterView;
  readonly consumers: Pick<ConsumerCoordinator, 'join' | 'change' | 'localMembers' | 'allMembers'>;
}

export interface ServingStateOptions {
  readonly info: () => NodeInfo;
  /**
   * Returns the node's parts, or undefined if the node does not belong to a cluster yet. The APIs are already listening
   * at that stage, and refuse calls with an explanation.
   */
  readonly parts: () => MemberParts | undefined;
  /** What keeps a node without a cluster from getting one, if an operator can do something about it. */
  readonly entryObstacle?: () => string | undefined;
  /** The state that readers see before a group is open. */
  readonly emptyReader: LedgerReader;
}

const LEADER_POLL_INTERVAL_MS = 20;
const LEARN_COMMIT_TIMEOUT_MS = 2_000;

/**
 * Tracks whether the node is starting, serving or stopping, and gives access to the node's groups only while the node
 * is serving.
 */
export class ServingState implements PartitionSource {
  private readonly localPorts = new Map<number, LocalGroup>();
  private isOpen = false;
  private isStopping = false;
  /**
   * The state object that was current when this node first caught up with everything that was committed. The reference
   * is weak, because a snapshot may replace the state.
   */
  private caughtUpState: WeakRef<LedgerReader> | undefined;
  /** The ledger partitions, other than partition 0, that this node has caught up with since it started. */
  private readonly caughtUpPartitions = new Set<number>();

  constructor(private readonly options: ServingStateOptions) {}

  get parts(): MemberParts | undefined {
    return this.options.parts();
  }

  /** The text to append to the refusals of a node without a cluster. It is empty if the node only has to wait. */
  get entryAdvice(): string {
    const obstacle = this.options.entryObstacle?.();
    return obstacle === undefined ? '' : ` It waits because ${obstacle}`;
  }

  get info(): NodeInfo {
    return this.options.info();
  }

  get clusterId(): string {
    return this.info.clusterId;
  }

  get partitionCount(): number {
    return this.parts?.partitionCount ?? 1;
  }

  /** A test's program that knows only older rules serves under its newest ones. */
  get oldestServedRules(): number {
    return Math.min(OLDEST_SERVED_VERSION, this.parts?.first.machine.rules.newest ?? Infinity);
  }

  membersBehind(): readonly string[] {
    return this.parts?.first.rulesUpgrade.membersBehind ?? [];
  }

  /** Starts accepting reads and writes. */
  startServing(): void {
    this.isOpen = true;
    void this.catchUp(this.running().first.leaderSignal);
  }

  /** Learns what the other ledger partitions have committed. The node is not ready until it has applied that. */
  async catchUpPartitions(): Promise<void> {
    const { leaderSignal } = this.running().first;
    const catchUp = async (partition: number): Promise<void> => {
      while (!this.isStopping && !(await this.isCurrent(partition))) await leaderSignal.next(LEADER_POLL_INTERVAL_MS);
      this.caughtUpPartitions.add(partition);
    };
    await Promise.all(this.otherPartitions().map(catchUp));
  }

  /** Returns the numbers of all ledger partitions except partition 0. */
  otherPartitions(): number[] {
    return Array.from({ length: this.partitionCount - 1 }, (_, i) => i + 1);
  }

  private async isCurrent(partition: number): Promise<boolean> {
    // Partition 0 says which partitions this node holds.
    if (this.caughtUpState === undefined || this.leaderOf(partition) === '' || !this.hasLedgers(partition))
      return false;
    if (!this.holds(partition)) return true;
    // A failed read means that the leader is gone or the replica is still behind, which /readyz reports.
    const read = this.runtime(partition)?.replica.linearizable(LEARN_COMMIT_TIMEOUT_MS);
    return (
      read?.then(
        () => true,
        () => false,
      ) ?? false
    );
  }

  /** Starts rejecting new calls. Each part of the node completes its pending calls when it stops. */
  beginStop(): void {
    this.isStopping = true;
    this.parts?.first.appliedSignal.notify();
    this.parts?.others?.wake();
  }

  /** Returns the parts of the node. Throws a NodeError if the node is not currently serving calls. */
  running(): MemberParts {
    if (this.isStopping) throw stoppingError();
    const { parts } = this;
    if (!parts || !this.isOpen) {
      const explanation = parts ? 'is starting' : 'does not belong to a cluster yet';
      throw notReadyError(`This node ${explanation}; ask another one, or try again.${this.entryAdvice}`);
    }
    parts.first.quarantine.assertNotQuarantined();
    // A node that still leads has found no successor, so its callers have nowhere else to go. A node that has not caught
    // up yet may be starting, and a slow disk must not make the start fail.
    if (parts.first.syncs.stalled && !parts.first.replica.isLeader && this.caughtUpState !== undefined)
      throw notReadyError('The disk of this node is stalled; ask another node.');
    return parts;
  }

  /** Returns a group if it is open on this node. */
  runtime(group: number): GroupRuntime | undefined {
    return group === FIRST_GROUP ? this.parts?.first : this.parts?.others?.get(group);
  }

  /** Like `runtime`, but throws a NodeError unless the node is serving and the partition is open. */
  openPartition(partition: number): GroupRuntime {
    this.running();
    const group = this.runtime(partition);
    if (group) return group;
    throw notReadyError(
      `Partition ${partition} of the ledger is not open on this node yet; try again, or ask another one.`,
    );
  }

  get holdsAll(): boolean {
    return this.parts?.others?.partitions.areAllHeld ?? true;
  }

  holds(partition: number): boolean {
    return this.remotePartition(partition) === undefined;
  }

  /** Returns the port of a ledger partition that this node reads from other nodes. */
  remotePartition(partition: number): RemotePartition | undefined {
    return this.parts?.others?.partitions.remotePartition(partition);
  }

  hasLedgers(partition: number): boolean {
    return this.remotePartition(partition)?.hasLedgers ?? this.reader(partition).ledgers().length > 0;
  }

  /** Returns the id of a ledger partition's leader, or an empty string if this node does not know the leader. */
  leaderOf(partition: number): string {
    return this.remotePartition(partition)?.leaderId() ?? this.runtime(partition)?.replica.leaderId ?? '';
  }

  reader(group: number): LedgerReader {
    return this.remotePartition(group)?.reader ?? this.runtime(group)?.machine.reader ?? this.options.emptyReader;
  }

  onUnknownPlacement(): void {
    throw notReadyError(
      'This node does not know yet which partitions the accounts are in; try again, or ask another one.',
    );
  }

  /** Returns a partition of the ledger or of a stream. Throws a NodeError if it does not exist or is not available. */
  port(group: number): GroupPort {
    if (group === FIRST_GROUP) return this.partitionPort(group);
    const { first, others, partitionCount } = this.running();
    // A ledger partition exists even if this node has not yet replayed the catalog entry for that partition.
    if (group < partitionCount) return this.remotePartition(group) ?? this.partitionPort(this.openPartition(group).id);
    if (!others || !first.machine.reader.catalog.group(group)) throw groupNotFound(group);
    return others.get(group) ? this.localPort(group) : others.remotePort(group);
  }

  /**
   * Returns the port for the steps of cross-partition transfers. A joining node receives the partitions one at a time,
   * so it may lead one partition while it still lacks another. Only the leader of a partition can drive that
   * partition's transfers, so this node forwards the steps that belong to the missing partition to the nodes that have
   * it.
   */
  stepPort(partition: number): Pick<GroupPort, 'submit'> {
    const { others, partitionCount } = this.running();
    const isNotOpenYet = partition < partitionCount && this.holds(partition) && !this.runtime(partition);
    return isNotOpenYet && others ? others.remotePort(partition) : this.port(partition);
  }

  /**
   * Whether this node has caught up with group 0. The node must catch up after it starts, and again each time a
   * snapshot replaces its state.
   */
  hasCaughtUp(): boolean {
    return this.caughtUpState?.deref() === this.reader(FIRST_GROUP);
  }

  /** Whether group 0 may still lack entries that were committed before this node started. */
  get isReplaying(): boolean {
    return this.caughtUpState === undefined;
  }

  /** The term in which this node leads group 0, or 0 if this node is not the leader. */
  leaderTerm(): number {
    const replica = this.parts?.first.replica;
    return replica?.isLeader === true ? replica.term : 0;
  }

  /** Returns whether the node can serve calls, with the reason. */
  readiness(): Readiness {
    const reason = this.notReadyReason();
    if (reason !== undefined) return { ready: false, reason };
    // A lost partition affects all nodes alike. If it made them unready, a load balancer would cut off the others too.
    const warnings = this.otherPartitions()
      .filter((partition) => this.leaderOf(partition) === '')
      .map((partition) => `partition ${partition} of the ledger has no leader`);
    if (this.parts?.first.space.full) warnings.push('the disk is full: this node takes no writes while it leads');
    return {
      ready: true,
      reason: 'a leader is known and what was committed at the start is applied',
      ...(warnings.length > 0 && { warning: warnings.join('; ') }),
    };
  }

  private notReadyReason(): string | undefined {
    const { parts } = this;
    if (this.isStopping) return 'the node is stopping';
    if (!parts)
      return ['the node does not belong to a cluster yet', this.options.entryObstacle?.()].filter(Boolean).join(': ');
    if (!this.isOpen) return 'the node is starting';
    const { quarantine, replica } = parts.first;
    if (quarantine.reason !== undefined) return quarantine.reason;
    if (parts.first.syncs.stalled) return STALLED_DISK_TEXT;
    if (replica.leaderId === '') return 'no leader is known';
    if (this.caughtUpState === undefined) return 'it is not known yet what is committed';
    const obstacle = rulesObstacle(this, FIRST_GROUP);
    if (obstacle !== undefined) return obstacle;
    for (let partition = 1; partition < parts.partitionCount; partition++) {
      const hasLedgers = this.hasLedgers(FIRST_GROUP) && this.hasLedgers(partition);
      if (!hasLedgers) return `partition ${partition} of the ledger is not open yet`;
      if (!this.caughtUpPartitions.has(partition)) return `partition ${partition} of the ledger has not caught up yet`;
    }
    return undefined;
  }

  private partitionPort(partition: number): LocalGroup {
    return this.localPorts.getOrInsertComputed(partition, () => this.localPort(partition));
  }

  private localPort(group: number): LocalGroup {
    const running = (): ServingGroup => {
      this.running();
      const runtime = this.runtime(group);
      if (!runtime) throw notReadyError(`Group ${group} is no longer open on this node; try again.`);
      runtime.quarantine.assertNotQuarantined();
      return runtime;
    };
    const { emptyReader } = this.options;
    return new LocalGroup({
      group,
      clusterId: () => this.clusterId,
      running,
      open: () => this.runtime(group),
      emptyReader,
    });
  }

  /** Makes a linearizable read, which reflects at least everything that was committed when the node started. */
  private async catchUp(leaderSignal: Pick<ChangeSignal, 'next'>): Promise<void> {
    while (!this.isStopping && this.caughtUpState === undefined) {
      try {
        await this.running().first.replica.linearizable(LEARN_COMMIT_TIMEOUT_MS);
        this.caughtUpState = new WeakRef(this.reader(FIRST_GROUP));
      } catch {
        // There is no leader yet, which /readyz reports. Wait briefly to avoid a busy loop.
        await leaderSignal.next(LEADER_POLL_INTERVAL_MS);
      }
    }
  }
}

export function stoppingError(): NodeError {
  return new NodeError('STOPPING', 'This node is stopping; ask another one.', { retryAfterMs: 1_000 });
}

function notReadyError(message: string): NodeError {
  return new NodeError('NOT_READY', message, { retryAfterMs: 1_000 });
}
