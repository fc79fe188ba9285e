import { ChangeSignal } from '../../platform/change-signal';
import type { GroupEnvironment } from '../../group/group-environment';
import type { GroupRuntime } from '../../group/group-runtime';
import { Severity, severityOfPeer } from '../../group/handover/fitness';
import { NodeError } from '../../errors/node-error';
import type { CatalogReader } from '../../ledger/reader';
import { FIRST_STREAM_GROUP } from '../../ledger/metadata/catalog-table';
import { REPLICAS } from '../../ledger/metadata/replication';
import { type MemberChange, nextMemberChange } from './group-members';
import { evenLeaders, preferredLeaders } from './group-placement';
import type { Clock, EventLog } from '../../platform/environment';
import type { Configuration, NodeId } from '../../raft/core';

interface LedGroupsOptions {
  /** The groups that are open on this node. */
  readonly groups: () => Iterable<GroupRuntime>;
  readonly self: NodeId;
  /** Returns the catalog in this node's applied state of group 0. */
  readonly catalog: () => CatalogReader;
  /** Returns the configuration of group 0, which lists the members of the cluster. */
  readonly configuration: () => Configuration;
  /** True if each ledger partition is on REPLICAS nodes. False if each is on all nodes. */
  readonly isSpread: () => boolean;
  /** Resolves when this node has applied every entry of group 0 that was committed before the call. */
  readonly caughtUp: () => Promise<void>;
  readonly events: EventLog;
  readonly environment: GroupEnvironment;
}

/** Maximum lag, in entries, at which a learner is promoted or a voter can take over leadership. */
const CAUGHT_UP_LAG = 64;
/**
 * Interval between the membership changes of a move. A move needs several changes, so the changes don't wait for the
 * next one-second step.
 */
const CHANGE_INTERVAL_MS = 50;
const MAX_CHANGE_STEPS = 20;
const HANDOVER_TIMEOUT_MS = 1_000;
const POLL_INTERVAL_MS = 10;
/** Maximum number of leadership transfers per step. They run one after another. */
const MAX_HANDOVERS_PER_STEP = 16;
/** A node that is unfit for this many groups has a problem of its own, so it is not asked about the others. */
const MAX_REFUSALS_PER_STEP = 4;

/**
 * Manages the groups that this node leads: brings their members in line with the catalog, and transfers leadership to
 * the preferred leaders.
 */
export class LedGroups {
  private busy = false;
  private readonly pauseSignal: ChangeSignal;
  private preferredLeaderByGroup: ReadonlyMap<number, NodeId> = new Map();
  private preferredCacheKey:
    | { readonly catalog: CatalogReader; readonly revision: number; readonly votersKey: string }
    | undefined;

  constructor(private readonly options: LedGroupsOptions) {
    this.pauseSignal = new ChangeSignal(options.environment.after);
  }

  /** Makes the membership changes and leadership transfers that are due. Called every second. Never rejects. */
  async step(): Promise<void> {
    if (this.busy) return;
    this.busy = true;
    try {
      for (let step = 0; step < MAX_CHANGE_STEPS && (await this.changeMembers()); step++)
        await this.pauseSignal.next(CHANGE_INTERVAL_MS);
      await this.balanceLeaders();
      await this.replaceRemovedLeaders();
    } catch (error) {
      this.options.events.debug({ err: error }, 'a group did not get its members or leader yet; trying again');
    } finally {
      this.busy = false;
    }
  }

  private groupsLedByThisNode(): GroupRuntime[] {
    return [...this.options.groups()].filter(({ replica }) => replica.isLeader);
  }

  /** Makes the next membership change in each group that needs one. Resolves to true if any group needed a change. */
  private async changeMembers(): Promise<boolean> {
    const groupsToChange = this.groupsLedByThisNode().filter((group) => this.nextChange(group) !== undefined);
    if (groupsToChange.length === 0) return false;
    // Catch up first, because acting on an outdated catalog could undo a newer placement.
    await this.options.caughtUp();
    for (const group of groupsToChange) {
      const change = group.replica.isLeader ? this.nextChange(group) : undefined;
      if (change === undefined) continue;
      // Describe the change first, because the group may no longer know the node's name afterwards.
      const description = this.describe(group, change);
      if (group.replica.changeConfiguration(change) === undefined) {
        this.options.events.info({ group: group.id, ...description }, 'changing the members of a group');
      }
    }
    return true;
  }

  /** Returns the log fields for a change. A swap of voters is logged as the promotion of the new voter. */
  private describe({ replica }: GroupRuntime, change: MemberChange): { change: string; node: string | undefined } {
    const { voters, servers } = replica.status().configuration;
    const knownServers = [...this.options.configuration().servers, ...servers];
    const nameOf = (id: NodeId): string | undefined => knownServers.find((server) => server.id === id)?.name;
    if (change.type === 'addLearner') return { change: change.type, node: nameOf(change.server.id) };
    if (change.type !== 'setVoters') return { change: change.type, node: nameOf(change.id) };
    const promoted = change.voters.find((id) => !voters.includes(id));
    return promoted === undefined
      ? { change: change.type, node: undefined }
      : { change: 'promote', node: nameOf(promoted) };
  }

  private nextChange({ id: group, replica }: GroupRuntime): MemberChange | undefined {
    const { self, catalog } = this.options;
    const { servers } = this.options.configuration();
    const { configuration, peers } = replica.status();
    return nextMemberChange({
      self,
      configuration,
      targetMembers: catalog().group(group)?.members ?? [],
      servers,
      mayVote: (id) => this.mayVote(group, id),
      caughtUp: (id) => {
        const peer = peers.find((candidate) => candidate.id === id);
        return peer?.recentActive === true && peer.state === 'replicate' && peer.lag <= CAUGHT_UP_LAG;
      },
    });
  }

  /**
   * Whether a node may be a voter in the group. A ledger partition that is on all nodes has the same voters as group 0.
   * Other groups are placed only on nodes that may vote.
   */
  private mayVote(group: number, id: NodeId): boolean {
    const { catalog, configuration, isSpread } = this.options;
    if (group >= FIRST_STREAM_GROUP || configuration().voters.includes(id)) return true;
    return isSpread() && (catalog().group(group)?.members.length ?? 0) <= REPLICAS;
  }

  private async balanceLeaders(): Promise<void> {
    const { self, catalog, events } = this.options;
    const currentCatalog = catalog();
    const { revision } = currentCatalog;
    const votersKey = [this.options.isSpread(), ...this.options.configuration().voters].join();
    const cacheKey = this.preferredCacheKey;
    if (cacheKey?.catalog !== currentCatalog || cacheKey.revision !== revision || cacheKey.votersKey !== votersKey) {
      this.preferredLeaderByGroup = this.chooseLeaders(currentCatalog);
      this.preferredCacheKey = { catalog: currentCatalog, revision, votersKey };
    }
    let remainingHandovers = MAX_HANDOVERS_PER_STEP;
    const refusals = new Map<NodeId, number>();
    for (const group of this.groupsLedByThisNode()) {
      const to = this.preferredLeaderByGroup.get(group.id);
      if (to === undefined || to === self || remainingHandovers === 0 || !canLead(group, to)) continue;
      const refused = refusals.get(to) ?? 0;
      const losesVote = !this.mayVote(group.id, self);
      if (refused >= MAX_REFUSALS_PER_STEP && !losesVote) continue;
      // The preferred leader may have given this group away; see LeaderHandover.
      const report = await group.handover.fitnessOf(to);
      // A leader that has to give up its vote takes even a slow successor, which can pass the group on.
      const mayTakeOver =
        group.handover.wouldKeepLeading(report) || (losesVote && severityOfPeer(report) < Severity.REFUSES_OWN_CALLS);
      if (!mayTakeOver) refusals.set(to, report ? refused + 1 : MAX_REFUSALS_PER_STEP);
      if (!mayTakeOver || !canLead(group, to)) continue;
      remainingHandovers -= 1;
      events.debug({ group: group.id, to }, 'handing a group to the member that should lead it');
      await handOver(group, to, this.options.environment.clock);
    }
  }

  /**
   * All nodes must choose the same leaders, or they would hand groups back and forth. Earlier releases cannot spread
   * the ledger's partitions, so only the leaders of such partitions may be chosen differently from those releases.
   */
  private chooseLeaders(catalog: CatalogReader): ReadonlyMap<number, NodeId> {
    const mayLead = (group: number, id: NodeId): boolean => this.mayVote(group, id);
    const groups = catalog.groups();
    const spreadGroups = this.options.isSpread() ? groups.filter(({ group }) => group < FIRST_STREAM_GROUP) : [];
    return new Map([...preferredLeaders(groups, mayLead), ...evenLeaders(spreadGroups, mayLead)]);
  }

  /**
   * Asks group leaders that are no longer in the cluster to hand over leadership. A node that was removed while it was
   * unreachable may never learn of its removal. Such a node no longer receives the catalog, so the group that it leads
   * would keep its old members forever.
   */
  private async replaceRemovedLeaders(): Promise<void> {
    const { groups, configuration, caughtUp, self } = this.options;
    const hasRemovedLeader = ({ replica }: GroupRuntime): boolean =>
      !replica.isLeader &&
      replica.leaderId !== '' &&
      !configuration().servers.some(({ id }) => id === replica.leaderId);
    const groupsWithRemovedLeader = [...groups()].filter(hasRemovedLeader).slice(0, MAX_HANDOVERS_PER_STEP);
    if (groupsWithRemovedLeader.length === 0) return;
    // Catch up first, because an unknown leader may also be a new member that this node does not know yet.
    await caughtUp();
    for (const group of groupsWithRemovedLeader.filter(hasRemovedLeader))
      await handOver(group, self, this.options.environment.clock);
  }
}

/**
 * Returns true if the node is a voter that has responded recently and is caught up, so that it can take over without
 * interrupting writes.
 */
function canLead({ replica }: GroupRuntime, id: NodeId): boolean {
  const { configuration, peers } = replica.status();
  const peer = peers.find((candidate) => candidate.id === id);
  return configuration.voters.includes(id) && peer?.recentActive === true && peer.lag <= CAUGHT_UP_LAG;
}

async function handOver(group: GroupRuntime, to: NodeId, clock: Clock): Promise<void> {
  const deadline = clock.monotonicMs() + HANDOVER_TIMEOUT_MS;
  try {
    await group.leadership.handOver(to, HANDOVER_TIMEOUT_MS);
  } catch (error) {
    if (!(error instanceof NodeError)) throw error;
    return;
  }
  while (group.replica.isLeader && clock.monotonicMs() < deadline) await group.leaderSignal.next(POLL_INTERVAL_MS);
}
