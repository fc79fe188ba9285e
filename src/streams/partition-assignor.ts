import { type ConsumerFilter, type PartitionPosition } from '../ledger/commands/commands';

/** Maximum number of members of one consumer. */
export const MAX_CONSUMER_MEMBERS = 1_000;

/** The heartbeat that a member of a named consumer regularly sends to the leader of group 0. */
export interface ConsumerHeartbeat {
  /** `consumer` and `stream` identify the consumer. `stream` is empty for the default stream. */
  readonly consumer: string;
  readonly stream: string;
  /**
   * The stream's creation time, copied from the leader's first response. The leader uses this time to detect a stream
   * that was deleted and recreated under the same name.
   */
  readonly createdAt: number;
  /** A random name that is unique to this member. */
  readonly member: string;
  /** What the member reads. It is undefined for a webhook, and for a member on a node of release 0.8.0. */
  readonly filter?: ConsumerFilter | undefined;
  /** Sequence number of the heartbeat, so that the leader can ignore a delayed heartbeat. */
  readonly round: number;
  /** The partitions that the member is reading, with its position in each. */
  readonly holds: readonly PartitionPosition[];
  /** The partitions that the member has released since its last acknowledged heartbeat. */
  readonly gaveBack: readonly PartitionPosition[];
  readonly leaves: boolean;
}

interface Member {
  readonly name: string;
  readonly filter: ConsumerFilter | undefined;
  round: number;
  seenAt: number;
  /** Number of partitions that the member owns. */
  slots: number;
}

interface Slot {
  /** The member that owns the partition, or that is about to become its owner. */
  owner?: Member | undefined;
  /** The highest epoch that was ever assigned for the partition. */
  epoch: number;
  /**
   * The state of the assignment. `claimed`: the new epoch is not committed yet. `asked`: the owner was asked to release
   * the partition.
   */
  state: 'free' | 'claimed' | 'held' | 'asked';
  /** The last position that was accepted, which may not be committed yet. */
  reached?: PartitionPosition;
}

interface Changes {
  /** Positions that the member may commit. */
  readonly done: readonly PartitionPosition[];
  /** A new, higher epoch for each partition that is being assigned to the member. */
  readonly claims: readonly PartitionPosition[];
}

/**
 * Assigns the partitions of a stream to the members of one consumer. A partition moves to another member only after its
 * owner has released it, has left, or has timed out. The new owner gets a higher epoch, and only a member with that
 * epoch can commit positions.
 *
 * This state exists only in the memory of the leader of group 0. The next leader rebuilds the state from the
 * heartbeats.
 */
export class PartitionAssignor {
  private readonly members = new Map<string, Member>();
  private readonly slots: readonly Slot[];
  private readonly discoveryEndsAt: number;
  /**
   * The number of writes of claims (new epochs for partitions) that are not committed yet, or whose outcome is unknown.
   */
  private unconfirmedClaims = 0;

  /**
   * Creates an assignor without members.
   * @param epochs the committed epoch of each partition
   * @param discoveryEndsAt until this time, unknown members may still report partitions that an earlier leader assigned
   * to them
   */
  constructor(
    epochs: readonly number[],
    discoveryEndsAt: number,
    private readonly sessionTimeoutMs: number,
  ) {
    this.slots = epochs.map((epoch) => ({ epoch, state: 'free' }));
    this.discoveryEndsAt = epochs.some((epoch) => epoch > 0) ? discoveryEndsAt : 0;
  }

  /** Whether this object can be discarded, because a new one built from the committed epochs would be equivalent. */
  get isIdle(): boolean {
    return this.members.size === 0 && this.unconfirmedClaims === 0;
  }

  get memberCount(): number {
    return this.members.size;
  }

  hasCapacityFor(name: string): boolean {
    return this.members.size < MAX_CONSUMER_MEMBERS || this.members.has(name);
  }

  /** Returns the filter of the oldest member that has reported one. */
  filterOfMembers(now: number): ConsumerFilter | undefined {
    this.expire(now);
    return this.members.values().find(({ filter }) => filter !== undefined)?.filter;
  }

  /** Frees the partitions of a member that has been refused, so that others need not wait for its session to end. */
  dismiss(name: string): void {
    const member = this.members.get(name);
    if (member) this.remove(member);
  }

  /** Handles a heartbeat. The caller must commit the returned changes. */
  handleHeartbeat(heartbeat: ConsumerHeartbeat, now: number): Changes {
    this.expire(now);
    const { member: name, filter } = heartbeat;
    const member = this.members.get(name) ?? { name, filter, round: 0, seenAt: now, slots: 0 };
    if (heartbeat.round <= member.round) return { done: [], claims: [] };
    member.round = heartbeat.round;
    member.seenAt = now;
    this.members.set(member.name, member);
    this.adopt(heartbeat.holds, member);
    const own = [...heartbeat.holds, ...heartbeat.gaveBack].filter((position) => this.mayCommit(position, member));
    const done = own.filter((position) => this.advance(position));
    this.releaseRevoked(heartbeat, member);
    if (heartbeat.leaves) {
      this.remove(member);
      return { done, claims: [] };
    }
    if (now < this.discoveryEndsAt) return { done, claims: [] };
    this.revokeExcess(member);
    const claims = this.claim(member);
    if (claims.length > 0) this.unconfirmedClaims += 1;
    return { done, claims };
  }

  /** Whether the consumer has a member, or may have a member that this leader has not heard from yet. */
  mayHaveMembers(now: number): boolean {
    this.expire(now);
    return this.members.size > 0 || now < this.discoveryEndsAt;
  }

  /**
   * Raises the epoch of each of these partitions, so that late commits from earlier members are ignored. The caller
   * must commit the result and pass it to `resolveClaims`, just as it does with a member's claims.
   */
  fence(positions: readonly Omit<PartitionPosition, 'epoch'>[]): readonly PartitionPosition[] {
    const claims = positions.flatMap(({ partition, nextOffset }) => {
      const slot = this.slots[partition];
      return slot ? [{ partition, epoch: ++slot.epoch, nextOffset }] : [];
    });
    if (claims.length > 0) this.unconfirmedClaims += 1;
    return claims;
  }

  /**
   * Restores a member that joined under an earlier leader. The member's most recent heartbeat may still arrive, and
   * must be accepted.
   */
  restoreMember({ member: name, filter, round, holds }: ConsumerHeartbeat, now: number): void {
    const member = this.members.get(name) ?? { name, filter, round: round - 1, seenAt: now, slots: 0 };
    this.members.set(name, member);
    this.adopt(holds, member);
  }

  /**
   * Records the outcome of writing claims. Claims that may not have been committed are abandoned, and their epochs are
   * never reused.
   */
  resolveClaims(claims: readonly PartitionPosition[], isCommitted: boolean): void {
    if (claims.length > 0 && isCommitted) this.unconfirmedClaims -= 1;
    for (const { partition, epoch } of claims) {
      const slot = this.slots[partition];
      if (slot?.state !== 'claimed' || slot.epoch !== epoch) continue;
      if (isCommitted) slot.state = 'held';
      else release(slot);
    }
  }

  /** The partitions that a member has now, with their epochs. */
  heldBy(name: string): readonly { readonly partition: number; readonly epoch: number }[] {
    return this.slots.flatMap(({ owner, state, epoch }, partition) =>
      owner?.name === name && state === 'held' ? [{ partition, epoch }] : [],
    );
  }

  /** Whether the member has fewer partitions than its share. */
  isWaiting(name: string): boolean {
    const member = this.members.get(name);
    return member !== undefined && this.heldBy(name).length < this.shareOf(member);
  }

  private expire(now: number): void {
    for (const member of this.members.values()) if (member.seenAt < now - this.sessionTimeoutMs) this.remove(member);
  }

  private remove(member: Member): void {
    this.members.delete(member.name);
    for (const slot of this.slotsOf(member)) release(slot);
  }

  /**
   * Lets a member keep each partition that an earlier leader assigned to the member, unless another member now owns
   * that partition.
   */
  private adopt(holds: readonly PartitionPosition[], member: Member): void {
    for (const { partition, epoch } of holds) {
      const slot = this.slots[partition];
      if (slot?.state !== 'free' || slot.epoch !== epoch || epoch === 0) continue;
      assign(slot, member, 'held');
    }
  }

  /**
   * Whether the member may commit this position. A position with an old epoch is ignored. A member that has left may
   * commit its final positions until the partition is reassigned.
   */
  private mayCommit({ partition, epoch }: PartitionPosition, member: Member): boolean {
    const slot = this.slots[partition];
    return slot !== undefined && slot.epoch === epoch && (slot.owner === undefined || slot.owner === member);
  }

  /** Returns false for an outdated position. Once a member has left, its round no longer reveals a delayed heartbeat. */
  private advance(position: PartitionPosition): boolean {
    const slot = this.slots[position.partition] as Slot;
    if (slot.reached?.epoch === position.epoch && position.nextOffset < slot.reached.nextOffset) return false;
    slot.reached = position;
    return true;
  }

  private releaseRevoked({ holds }: ConsumerHeartbeat, member: Member): void {
    const held = new Set(holds.map(({ partition }) => partition));
    for (const [partition, slot] of this.slots.entries()) {
      if (slot.owner === member && slot.state === 'asked' && !held.has(partition)) release(slot);
    }
  }

  private revokeExcess(member: Member): void {
    const held = this.slotsOf(member).filter(({ state }) => state === 'held');
    for (const slot of held.slice(this.shareOf(member))) slot.state = 'asked';
  }

  private claim(member: Member): readonly PartitionPosition[] {
    const claims: PartitionPosition[] = [];
    let missingSlotCount = this.shareOf(member) - member.slots;
    for (const [partition, slot] of this.slots.entries()) {
      if (missingSlotCount <= 0) break;
      if (slot.state !== 'free') continue;
      assign(slot, member, 'claimed');
      slot.epoch++;
      claims.push({ partition, epoch: slot.epoch, nextOffset: 0 });
      missingSlotCount--;
    }
    return claims;
  }

  /**
   * Returns how many partitions the member should own. The members' shares differ by at most one partition. The larger
   * shares go to the members that already own the most partitions, so that few partitions move.
   */
  private shareOf(member: Member): number {
    const { members, slots } = this;
    const membersBySlotCount = [...members.values()].sort((a, b) => b.slots - a.slots);
    const minShare = Math.floor(slots.length / members.size);
    return membersBySlotCount.indexOf(member) < slots.length % members.size ? minShare + 1 : minShare;
  }

  private slotsOf(member: Member): readonly Slot[] {
    return this.slots.filter(({ owner }) => owner === member);
  }
}

function assign(slot: Slot, member: Member, state: 'claimed' | 'held'): void {
  slot.owner = member;
  slot.state = state;
  member.slots++;
}

function release(slot: Slot): void {
  if (slot.owner) slot.owner.slots--;
  slot.owner = undefined;
  slot.state = 'free';
}
