import { type KeyObject } from 'node:crypto';
import { type SealStatement, type SignedSeal, signSeal } from '../../proof/balance-proof';
import { groupNotFound, NodeError } from '../../errors/node-error';
import { type Moments } from '../../group/moments';
import type { GroupRuntime } from '../../group/group-runtime';
import type { MemberView, ServerView } from '../../group/member-views';
import type { RunningBackup } from '../../group/node-port';
import type { GroupStatusView, NodeInfo, PlacementView, Readiness, StatusOptions } from '../../group/status-views';
import type { MemberPosition } from '../../group/peers/member-position';
import type { GroupBackup } from '../../group/storage/group-backup';
import { prepareRemoteBackup } from '../../group/storage/remote-backup';
import type { Cluster, HealthProblem, NodeStatus } from '../../service/backend';
import { waitAtMost } from '../../platform/waiting';
import type { ConsumerWatch } from '../consumer-watch';
import { backupOfNode } from '../groups/node-backup';
import { hasReached, partitionTarget } from '../groups/partition-target';
import type { ClusterHealth } from '../health/cluster-health';
import type { Scrape } from '../metrics';
import type { NodeProjection } from '../projection';
import type { MemberParts, ServingState } from './serving-state';

export interface NodeClusterOptions {
  /** Returns undefined if there is no projection. */
  readonly projection?: () => NodeProjection | undefined;
  /** The history for a backup while there is no projection. */
  readonly idleHistory?: (isTrimmed: boolean) => Promise<RunningBackup | undefined>;
  readonly moments?: () => Pick<Moments, 'take'> | undefined;
  readonly maxRulesVersion?: number | undefined;
  readonly metricsText: (scrape: Scrape) => Promise<string>;
  /** Returns the node's signing key, or undefined until the key is loaded. */
  readonly signingKey: () => KeyObject | undefined;
  readonly projectionStatus: () => { readonly state: string; readonly lagRecords: number };
  /** Returns undefined until the node has opened its groups. */
  readonly health?: () => ClusterHealth | undefined;
  readonly auditor?: () => Cluster['auditor'];
  readonly sealOutlines?: () => Cluster['sealOutlines'];
  readonly archiveStatus?: () => NodeStatus['archive'];
}

const LEADER_POLL_INTERVAL_MS = 20;
const REMOVAL_POLL_INTERVAL_MS = 250;

/** Answers questions about the cluster, and carries out the operations that an operator requests. */
export class NodeCluster implements Cluster {
  /** The result of the latest check before a removal, if it found an obstacle. */
  private lastObstacle: { readonly name: string; readonly text: string } | undefined;

  constructor(
    private readonly state: ServingState,
    private readonly options: NodeClusterOptions,
    readonly consumerWatch: ConsumerWatch,
  ) {}

  get info(): NodeInfo {
    return this.state.info;
  }

  get forwardCall(): Cluster['forwardCall'] {
    return this.state.parts?.forwardCall;
  }

  get reconciliationLocks(): Cluster['reconciliationLocks'] {
    return this.state.parts?.reconciliationLocks;
  }

  get sealOutlines(): Cluster['sealOutlines'] {
    return this.options.sealOutlines?.();
  }

  get auditor(): Cluster['auditor'] {
    return this.options.auditor?.();
  }

  servers(): readonly ServerView[] {
    return this.state.parts?.cluster.servers() ?? [];
  }

  members(): readonly MemberView[] {
    return this.state.parts?.cluster.members() ?? [];
  }

  leaderName(): string | undefined {
    return this.state.parts?.cluster.leaderName();
  }

  readiness(): Readiness {
    return this.state.readiness();
  }

  async health(timeoutMs: number): Promise<readonly HealthProblem[]> {
    const health = this.options.health?.();
    if (!health)
      throw new NodeError(
        'NOT_READY',
        `This node is starting or has no cluster yet; ask another one.${this.state.entryAdvice}`,
      );
    return health.check(timeoutMs);
  }

  signSeal(seal: Omit<SealStatement, 'clusterId' | 'nodeId'>): SignedSeal {
    const key = this.options.signingKey();
    if (!key) throw new NodeError('NOT_READY', 'This node has not loaded its key yet. Try again.');
    return signSeal({ ...seal, clusterId: this.info.clusterId, nodeId: this.info.nodeId }, key);
  }

  async metricsText(options?: { readonly showsNames: boolean }): Promise<string> {
    await this.options.health?.()?.prepareScrape();
    const waiting = this.consumerWatch
      .oldest()
      .map(({ positions: { stream, consumer }, ageMs }) => ({ stream, consumer, ageMs }));
    return this.options.metricsText({ ...options, waiting, members: this.state.parts?.consumers.localMembers() ?? [] });
  }

  status(options: StatusOptions = {}): NodeStatus {
    const projection = this.options.projectionStatus();
    const { parts } = this.state;
    if (!parts) return { groups: [], projectionLagRecords: 0, projection: projection.state };
    const { first } = parts;
    const others = options.allGroups === true ? [...(parts.others?.all() ?? [])].sort((a, b) => a.id - b.id) : [];
    return {
      groups: [first, ...others].map((group) => this.statusOf(group)),
      placement: options.placement === true ? this.placement(parts) : undefined,
      projectionLagRecords: projection.lagRecords,
      projection: projection.state,
      archive: this.options.archiveStatus?.(),
      disk: { full: first.space.full, stalled: first.syncs.stalled, freeBytes: first.space.freeBytes },
    };
  }

  async stateHashes(): Promise<ReadonlyMap<number, string>> {
    const { parts } = this.state;
    const groups = parts ? [parts.first, ...(parts.others?.all() ?? [])] : [];
    return new Map(
      await Promise.all(groups.map(async ({ id, machine }) => [id, await machine.hashInTurns()] as const)),
    );
  }

  /** Transfers leadership to another node. A follower forwards the call to the leader. */
  async transferLeadership(name: string, timeoutMs: number): Promise<string> {
    const { first: group } = this.state.running();
    const deadline = performance.now() + timeoutMs;
    const previousLeader = group.replica.leaderId;
    await group.leadership.handOver(name, timeoutMs);
    for (;;) {
      const { leaderId } = group.replica;
      const isTargetLeader = leaderId === name || this.leaderName() === name;
      if (leaderId !== '' && (leaderId !== previousLeader || isTargetLeader)) return this.leaderName() ?? leaderId;
      if (performance.now() >= deadline) {
        const message = 'No other node took leadership over in time, but one still may. Check "ledger status".';
        throw new NodeError('TRANSFER_NOT_DONE', message);
      }
      await group.leaderSignal.next(LEADER_POLL_INTERVAL_MS);
    }
  }

  async addMember(name: string, timeoutMs: number): Promise<void> {
    if (this.state.parts?.cluster.isNonVoter(name) === true) {
      const message = `"${name}" was started with --non-voter: it stays a learner. Start it again without that flag.`;
      throw new NodeError('NON_VOTER', message);
    }
    await this.state.running().first.memberChanges.make('add', name, timeoutMs);
  }

  async removeMember(name: string, timeoutMs: number): Promise<void> {
    const { first } = this.state.running();
    const deadline = performance.now() + timeoutMs;
    for (;;) {
      const obstacle = await this.obstacleToRemoving(name, deadline - performance.now());
      if (obstacle === undefined) break;
      if (performance.now() + 2 * REMOVAL_POLL_INTERVAL_MS >= deadline)
        throw new NodeError('MEMBERSHIP_BUSY', obstacle, { retryAfterMs: REMOVAL_POLL_INTERVAL_MS });
      await first.leaderSignal.next(REMOVAL_POLL_INTERVAL_MS);
    }
    // With thousands of groups, the check may use up the time of every attempt.
    await first.memberChanges.make('remove', name, Math.max(REMOVAL_POLL_INTERVAL_MS, deadline - performance.now()));
  }

  /**
   * A check waits for nodes that are down, which may take longer than a client's last attempt. The previous obstacle is
   * then repeated, so that the caller learns the reason instead of an unknown outcome.
   */
  private async obstacleToRemoving(name: string, remainingMs: number): Promise<string | undefined> {
    const previous = this.lastObstacle;
    const check = async (): Promise<{ readonly text: string | undefined }> => {
      const text = await this.state.running().others?.obstacleToRemoving(name);
      this.lastObstacle = text === undefined ? undefined : { name, text };
      return { text };
    };
    if (previous?.name !== name) return (await check()).text;
    return ((await waitAtMost(check(), remainingMs - REMOVAL_POLL_INTERVAL_MS)) ?? previous).text;
  }

  async takeSnapshot(): Promise<number> {
    const { state } = this;
    const { first } = state.running();
    const others = this.state
      .otherPartitions()
      .flatMap((number) => (state.holds(number) ? state.openPartition(number) : []));
    const index = await first.takeSnapshot();
    // Take the snapshots one at a time, so that the disk can still keep up with the log.
    for (const group of others) await group.takeSnapshot();
    return index;
  }

  async backup(timeoutMs: number): Promise<RunningBackup> {
    const { first, others } = this.state.running();
    return backupOfNode(
      {
        ledger: [
          first,
          ...this.state.otherPartitions().map((number) => ({ backup: this.backupOf(number, timeoutMs) })),
        ],
        get: (group) => others?.get(group),
        history: () => this.historyForBackup(),
        takeMoment: async (remainingMs) => this.options.moments?.()?.take('backup', remainingMs),
        remoteBackup: (group, remainingMs) =>
          others?.backupElsewhere(group, remainingMs) ?? Promise.reject(groupNotFound(group)),
      },
      timeoutMs,
    );
  }

  /** Starts a copy of the embedded Postgres, if it has rows that the logs lack. */
  async historyForBackup(): Promise<RunningBackup | undefined> {
    const projection = this.options.projection?.();
    if (projection) return projection.historyForBackup();
    const partitions = [0, ...this.state.otherPartitions()];
    return this.options.idleHistory?.(partitions.some((number) => this.state.runtime(number)?.log.firstIndex !== 1));
  }

  private backupOf(partition: number, timeoutMs: number): Pick<GroupBackup, 'prepare'> {
    const remote = this.state.remotePartition(partition);
    if (!remote) return this.state.openPartition(partition).backup;
    return { prepare: () => remote.withReplica(timeoutMs, prepareRemoteBackup) };
  }

  private placement({ first, others, cluster }: MemberParts): PlacementView {
    const { state } = this;
    const isSpread = others?.isSpread === true;
    const { configuration } = first.replica.status();
    const partitions = [0, ...this.state.otherPartitions()].map((partition) => {
      const { members, learners = [] } = this.membershipOf(partition);
      const assigned = first.machine.reader.catalog.group(partition)?.members ?? [];
      const leader = state.leaderOf(partition);
      const target = partitionTarget(partition, assigned, configuration, isSpread);
      return {
        partition,
        leader: leader === '' ? '' : cluster.nameOf(leader),
        nodes: members.map((id) => cluster.nameOf(id)).sort(),
        isMoving: !hasReached(target, members, learners),
      };
    });
    return { isSpread, partitions };
  }

  /** Returns the committed members of a ledger partition, as far as this node knows them. */
  private membershipOf(partition: number): Pick<MemberPosition, 'members' | 'learners'> {
    const remote = this.state.remotePartition(partition);
    if (remote) return remote.membership;
    const replica = this.state.runtime(partition)?.replica;
    const { servers = [], learners = [] } = replica?.configurationAt(replica.appliedIndex) ?? {};
    return { members: servers.map(({ id }) => id), learners };
  }

  private statusOf(group: GroupRuntime): GroupStatusView {
    const { replica, machine, snapshot, snapshotIndex } = group;
    const raftStatus = replica.status();
    return {
      group: group.id,
      role: raftStatus.role === 'preCandidate' ? 'candidate' : raftStatus.role,
      term: raftStatus.term,
      leader: replica.leaderId === '' ? '' : (this.state.parts?.cluster.nameOf(replica.leaderId) ?? ''),
      firstIndex: raftStatus.firstIndex,
      lastIndex: raftStatus.lastIndex,
      commitIndex: raftStatus.commit,
      appliedIndex: replica.appliedIndex,
      snapshotIndex,
      snapshot,
      nextOffset: machine.nextOffset,
      rulesVersion: machine.rulesVersion,
      rulesKnown: machine.rules.newest,
      maxRulesVersion: this.options.maxRulesVersion,
    };
  }
}
