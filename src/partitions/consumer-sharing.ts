import { type PartitionPosition } from '../ledger/commands/commands';

/** Of one consumer. */
export const MOST_MEMBERS = 1_000;

/** What a member of a named consumer tells the leader of group 0 about itself, regularly. */
export interface Beat {
  /** Names that the members share. The stream is empty for the default one. */
  readonly consumer: string;
  readonly stream: string;
  /** When that stream was created, from the first answer: another one may have its name now. */
  readonly createdAt: number;
  /** Random, of this member alone. */
  readonly member: string;
  /** Counts its beats, so that the leader recognises one that was under way for long. */
  readonly round: number;
  /** The partitions that it reads, and how far it is. */
  readonly holds: readonly PartitionPosition[];
  /** Those that it has stopped reading since the last beat that was answered. */
  readonly gaveBack: readonly PartitionPosition[];
  readonly leaves: boolean;
}

interface Member {
  readonly name: string;
  round: number;
  seenAt: number;
  /** Number of partitions that it owns. */
  slots: number;
}

interface Slot {
  /** Whoever has the partition, or is getting it. */
  owner?: Member | undefined;
  /** The highest that anybody was ever given. */
  epoch: number;
  /** `claimed`: its new epoch is not in the log yet. `asked`: its owner is to give it back. */
  state: 'free' | 'claimed' | 'held' | 'asked';
}

interface Changes {
  /** Positions that the member may commit. */
  readonly done: readonly PartitionPosition[];
  /** A higher epoch for each partition that the member is to get. */
  readonly claims: readonly PartitionPosition[];
}

/**
 * How the members of one consumer share the partitions of a stream. A partition goes from one member to another only after
 * the first has given it back, has left, or was silent for a session. The new one gets a higher epoch, without which it can't
 * commit positions.
 *
 * Only the leader of group 0 has this, in memory. The next leader learns from the beats who has what.
 */
export class PartitionSharing {
  private readonly members = new Map<string, Member>();
  private readonly slots: readonly Slot[];
  private readonly learnsUntil: number;
  /** Times that partitions were claimed, and the claims are not in the log yet, or nobody knows. */
  private unsettled = 0;

  /**
   * @param epochs of the partitions in the state
   * @param learnsUntil until then, members may turn up that have partitions from an earlier leader
   */
  constructor(
    epochs: readonly number[],
    learnsUntil: number,
    private readonly sessionMillis: number,
  ) {
    this.slots = epochs.map((epoch) => ({ epoch, state: 'free' }));
    this.learnsUntil = epochs.some((epoch) => epoch > 0) ? learnsUntil : 0;
  }

  /** Whether a new one would begin where this one ends: with the epochs that are in the log. */
  get isOver(): boolean {
    return this.members.size === 0 && this.unsettled === 0;
  }

  hasRoomFor(name: string): boolean {
    return this.members.size < MOST_MEMBERS || this.members.has(name);
  }

  /** Takes a beat. What it returns has to be committed. */
  take(beat: Beat, now: number): Changes {
    this.expire(now);
    const member = this.members.get(beat.member) ?? { name: beat.member, round: 0, seenAt: now, slots: 0 };
    if (beat.round <= member.round) return { done: [], claims: [] };
    member.round = beat.round;
    member.seenAt = now;
    this.members.set(member.name, member);
    this.adopt(beat.holds, member);
    const done = [...beat.holds, ...beat.gaveBack].filter((position) => this.counts(position, member));
    this.takeBack(beat, member);
    if (beat.leaves) {
      this.remove(member);
      return { done, claims: [] };
    }
    if (now < this.learnsUntil) return { done, claims: [] };
    this.askBack(member);
    const claims = this.claim(member);
    if (claims.length > 0) this.unsettled += 1;
    return { done, claims };
  }

  /** Whether there is a member, or may be one that this leader has not heard from yet. */
  mayHaveMembers(now: number): boolean {
    this.expire(now);
    return this.members.size > 0 || now < this.learnsUntil;
  }

  /**
   * Takes a new epoch for each of these partitions, so that late positions of earlier members do not count. The result has to be
   * committed and `settled`, like the claims of a member.
   */
  fence(positions: readonly Omit<PartitionPosition, 'epoch'>[]): readonly PartitionPosition[] {
    const claims = positions.flatMap(({ partition, nextOffset }) => {
      const slot = this.slots[partition];
      return slot ? [{ partition, epoch: ++slot.epoch, nextOffset }] : [];
    });
    if (claims.length > 0) this.unsettled += 1;
    return claims;
  }

  /** A member that an earlier leader had. The beat that it sent last may still arrive. */
  know({ member: name, round, holds }: Beat, now: number): void {
    const member = this.members.get(name) ?? { name, round: round - 1, seenAt: now, slots: 0 };
    this.members.set(name, member);
    this.adopt(holds, member);
  }

  /** Claims are in the log, or may not be: then they are given up, and their epochs are never used. */
  settled(claims: readonly PartitionPosition[], isCommitted: boolean): void {
    if (claims.length > 0 && isCommitted) this.unsettled -= 1;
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

  /** Whether the member is to get more than it has. */
  isWaiting(name: string): boolean {
    const member = this.members.get(name);
    return member !== undefined && this.heldBy(name).length < this.shareOf(member);
  }

  private expire(now: number): void {
    for (const member of this.members.values()) if (member.seenAt < now - this.sessionMillis) this.remove(member);
  }

  private remove(member: Member): void {
    this.members.delete(member.name);
    for (const slot of this.slotsOf(member)) release(slot);
  }

  /** A member goes on with what an earlier leader gave it, as long as nobody else has it. */
  private adopt(holds: readonly PartitionPosition[], member: Member): void {
    for (const { partition, epoch } of holds) {
      const slot = this.slots[partition];
      if (slot?.state !== 'free' || slot.epoch !== epoch || epoch === 0) continue;
      give(slot, member, 'held');
    }
  }

  /** Positions with an old epoch don't count. After a member has left, its last ones do, until somebody else begins. */
  private counts({ partition, epoch }: PartitionPosition, member: Member): boolean {
    const slot = this.slots[partition];
    return slot !== undefined && slot.epoch === epoch && (slot.owner === undefined || slot.owner === member);
  }

  private takeBack({ holds }: Beat, member: Member): void {
    const held = new Set(holds.map(({ partition }) => partition));
    for (const [partition, slot] of this.slots.entries()) {
      if (slot.owner === member && slot.state === 'asked' && !held.has(partition)) release(slot);
    }
  }

  private askBack(member: Member): void {
    const held = this.slotsOf(member).filter(({ state }) => state === 'held');
    for (const slot of held.slice(this.shareOf(member))) slot.state = 'asked';
  }

  private claim(member: Member): readonly PartitionPosition[] {
    const claims: PartitionPosition[] = [];
    let room = this.shareOf(member) - member.slots;
    for (const [partition, slot] of this.slots.entries()) {
      if (room <= 0) break;
      if (slot.state !== 'free') continue;
      give(slot, member, 'claimed');
      slot.epoch++;
      claims.push({ partition, epoch: slot.epoch, nextOffset: 0 });
      room--;
    }
    return claims;
  }

  /** All have the same number of partitions, or one more: those who have most already, so that few partitions move. */
  private shareOf(member: Member): number {
    const { members, slots } = this;
    const order = [...members.values()].sort((a, b) => b.slots - a.slots);
    const least = Math.floor(slots.length / members.size);
    return order.indexOf(member) < slots.length % members.size ? least + 1 : least;
  }

  private slotsOf(member: Member): readonly Slot[] {
    return this.slots.filter(({ owner }) => owner === member);
  }
}

function give(slot: Slot, member: Member, state: 'claimed' | 'held'): void {
  slot.owner = member;
  slot.state = state;
  member.slots++;
}

function release(slot: Slot): void {
  if (slot.owner) slot.owner.slots--;
  slot.owner = undefined;
  slot.state = 'free';
}
