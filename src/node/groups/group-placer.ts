import type { CatalogReader } from '../../ledger/reader';
import { FIRST_STREAM_GROUP } from '../../ledger/metadata/catalog-table';
import { encodeCommand } from '../../ledger/codecs/command-codec';
import { encodeValues, RecordType } from '../../log/chunk';
import {
  firstPlacements,
  ledgerPlacements,
  nextMove,
  type PlacedGroup,
  type Placement,
  spreadPlacements,
} from './group-placement';
import type { EventLog } from '../../platform/environment';
import { EntryKind, type NodeId } from '../../raft/core';
import { ReplicaError } from '../../raft/replica/errors';
import type { Replica } from '../../raft/replica/replica';
import { PLAIN_TOPOLOGY, type Topology } from '../../group/topology';

interface GroupPlacerOptions {
  /** The replica of group 0. */
  readonly replica: Pick<Replica, 'isLeader' | 'status' | 'appliedIndex' | 'linearizable' | 'submit'>;
  /** Returns the catalog. Don't cache the result, because installing a snapshot replaces the catalog. */
  readonly catalog: () => CatalogReader;
  /** Returns the members of the cluster, all of which replicate group 0. */
  readonly members: () => readonly NodeId[];
  /**
   * Returns the members that may host streams. These members may also host ledger partitions, if the partitions are not
   * placed on all nodes.
   */
  readonly nodes: () => readonly NodeId[];
  /** Returns the members that are alive according to gossip. */
  readonly alive: () => ReadonlySet<NodeId>;
  /** See TopologyWatch.observe. */
  readonly topology: () => Topology | undefined;
  /** Returns the number of ledger partitions, each of which has a group. */
  readonly partitions: () => number;
  /** True if each ledger partition is on REPLICAS nodes. False if each is on all nodes. */
  readonly isSpread: () => boolean;
  /** Resolves to a group's current members, or to undefined if they are not known yet. */
  readonly membersOf: (group: number) => Promise<readonly NodeId[] | undefined>;
  readonly events: EventLog;
}

const TIMEOUT_MS = 5_000;
/** Maximum number of groups that are placed with one log entry. */
const MAX_PLACEMENTS_PER_ENTRY = 1_024;

/**
 * Decides which nodes host which groups. The placer is active only on the leader of group 0. It assigns the initial
 * members of new groups. When nodes join, it moves groups to them, one member of one group at a time. A group that has
 * lost a member, by removal or by a long failure, gets a replacement without waiting for other moves. Each group's own
 * leader then carries out the change; see LedGroups.
 */
export class GroupPlacer {
  private busy = false;
  private topology = PLAIN_TOPOLOGY;
  /** The outcome of an earlier placement is unknown until the log has been applied up to this index. */
  private pendingPlacementIndex = 0;
  /** The group that was moved most recently. */
  private lastMovedGroup: number | undefined;
  /** Groups that have lost a member but did not respond when a replacement was due. */
  private readonly unresponsiveGroups = new Set<number>();

  constructor(private readonly options: GroupPlacerOptions) {}

  /** Places or moves groups if necessary. Called when the catalog has changed, and every second. Never rejects. */
  async step(): Promise<void> {
    const { replica, events } = this.options;
    const topology = this.options.topology();
    if (!topology) return;
    this.topology = topology;
    if (this.busy || !replica.isLeader || this.nextPlacements().length === 0) return;
    this.busy = true;
    try {
      // Make sure that all placements by earlier leaders are applied. A second initial placement could bootstrap a
      // group twice.
      await replica.linearizable(TIMEOUT_MS);
      if (replica.appliedIndex < this.pendingPlacementIndex) return;
      const placements = this.nextPlacements();
      if (await this.mayPlace(placements)) await this.place(placements);
    } catch (error) {
      if (!(error instanceof ReplicaError)) events.error({ err: error }, 'groups could not be placed; trying again');
      else events.debug({ reason: error.reason }, 'groups were not placed yet');
    } finally {
      this.busy = false;
    }
  }

  /** Returns the initial placements of new groups. If there are no new groups, returns a single move. */
  private nextPlacements(): readonly Placement[] {
    const { catalog, nodes, alive } = this.options;
    const ledgerChanges = this.nextLedgerPlacements();
    const [ledgerMove] = ledgerChanges;
    if (ledgerMove && this.membersBefore(ledgerMove).length === 0) return ledgerChanges;
    const streams = catalog()
      .groups()
      .filter(({ group }) => group >= FIRST_STREAM_GROUP);
    if (streams.length === 0) return ledgerChanges;
    const first = firstPlacements(streams, nodes(), alive(), this.topology);
    if (first.length > 0) return first.slice(0, MAX_PLACEMENTS_PER_ENTRY);
    const moves = [ledgerMove, nextMove(this.prioritizeGroups(streams), nodes(), alive(), this.topology)].filter(
      (move) => move !== undefined,
    );
    const urgentMoves = moves.filter((candidate) => this.hasLostMember(candidate));
    const move = urgentMoves.find(({ group }) => !this.unresponsiveGroups.has(group)) ?? urgentMoves[0] ?? moves[0];
    return move ? [move] : [];
  }

  private nextLedgerPlacements(): readonly Placement[] {
    const { catalog, nodes, alive, partitions, members, replica, isSpread } = this.options;
    if (partitions() === 1) return [];
    if (!isSpread()) {
      const { voters } = replica.status().configuration;
      return ledgerPlacements(catalog().groups(), partitions(), members(), voters, alive());
    }
    const groups = Array.from(
      { length: partitions() - 1 },
      (_, i) => catalog().group(i + 1) ?? { group: i + 1, members: [] },
    );
    return spreadPlacements(this.prioritizeGroups(groups), nodes(), alive(), this.topology);
  }

  private prioritizeGroups(groups: readonly PlacedGroup[]): readonly PlacedGroup[] {
    return [...groups].sort(
      (a, b) => Number(this.unresponsiveGroups.has(a.group)) - Number(this.unresponsiveGroups.has(b.group)),
    );
  }

  private membersBefore({ group }: Placement): readonly NodeId[] {
    return this.options.catalog().group(group)?.members ?? [];
  }

  private hasLostMember(move: Placement): boolean {
    const { members, nodes } = this.options;
    const currentNodes = new Set(move.group < FIRST_STREAM_GROUP ? members() : nodes());
    const isReplaced = (id: NodeId): boolean => this.topology.failed.has(id) && !move.members.includes(id);
    return this.membersBefore(move).some((id) => !currentNodes.has(id) || isReplaced(id));
  }

  private async mayPlace(placements: readonly Placement[]): Promise<boolean> {
    const [next] = placements;
    if (!next) return false;
    if (this.membersBefore(next).length === 0) return true;
    // A member is lost. Don't wait for an earlier move. If the earlier move targeted the node that was
    // lost, that move will never finish.
    if (this.hasLostMember(next)) return this.isResponsive(next.group);
    return (await this.isSettled(this.lastMovedGroup ?? next.group)) && this.isSettled(next.group);
  }

  /**
   * Returns true if the group has started and has a leader that can change its members. If not, other groups take
   * priority from now on.
   */
  private async isResponsive(group: number): Promise<boolean> {
    this.unresponsiveGroups.delete(group);
    if ((await this.options.membersOf(group)) !== undefined) return true;
    const { catalog } = this.options;
    for (const other of this.unresponsiveGroups) if (!catalog().group(other)) this.unresponsiveGroups.delete(other);
    this.unresponsiveGroups.add(group);
    return false;
  }

  /** Returns true if the group's actual members match the catalog. */
  private async isSettled(group: number): Promise<boolean> {
    const targetMembers = this.options.catalog().group(group)?.members;
    if (!targetMembers) return true;
    const members = await this.options.membersOf(group);
    return members?.length === targetMembers.length && targetMembers.every((id) => members.includes(id));
  }

  private async place(placements: readonly Placement[]): Promise<void> {
    const { replica, events } = this.options;
    const [first] = placements;
    if (!first || !replica.isLeader) return;
    const previousMembers = this.membersBefore(first);
    const records = placements.map(({ group, members }) => encodeCommand({ kind: 'place_group', group, members }));
    const chunk = encodeValues(RecordType.Ledger, records);
    try {
      await replica.submit(EntryKind.system, chunk, records.length, TIMEOUT_MS);
    } catch (error) {
      this.pendingPlacementIndex = replica.status().lastIndex;
      throw error;
    }
    if (previousMembers.length === 0) {
      events.info({ groups: placements.length, first: first.group }, 'placed new groups');
      return;
    }
    this.lastMovedGroup = first.group;
    events.info({ group: first.group, from: previousMembers, to: first.members }, 'moving a group');
  }
}
