import { isDeepStrictEqual } from 'node:util';
import { wallMs, type Clock } from '../platform/environment';
import { isLive, type GossipMember, type MemberState, type Tags } from './member';
import { type MemberRecord } from './messages';

interface Entry {
  readonly member: GossipMember;
  /** The time at which the member entered its current state, on the monotonic clock. */
  readonly sinceMonotonic: number;
}

export interface MemberTableOptions {
  readonly clock: Clock;
  /** Maximum number of other members, including those that failed or left. */
  readonly maxMembers: number;
  readonly reapAfterMs: number;
  readonly onChange: (member: GossipMember, previousState: MemberState | undefined) => void;
}

/**
 * The other members as this node knows them: each member's tags, its state, and how long the member has been in that
 * state.
 */
export class MemberTable {
  private readonly entries = new Map<string, Entry>();

  constructor(private readonly options: MemberTableOptions) {}

  observe(record: MemberRecord): void {
    const { clock, onChange } = this.options;
    const { gossipAddr, tags, state, incarnation, goneForMs } = record;
    const previous = this.entries.get(gossipAddr);
    const isSameState = previous?.member.state === state;
    const since = isSameState ? previous.member.since : wallMs(clock) - goneForMs;
    const sinceMonotonic = isSameState ? previous.sinceMonotonic : clock.monotonicMs() - goneForMs;
    const member: GossipMember = Object.freeze({
      gossipAddr,
      tags: Object.freeze({ ...tags }),
      state,
      incarnation,
      since,
    });
    this.entries.set(gossipAddr, { member, sinceMonotonic });
    const hasChanged = !isSameState || !isDeepStrictEqual(previous.member.tags, member.tags);
    if (hasChanged && !this.isSuperseded(member)) onChange(member, previous?.member.state);
  }

  /** Returns the members, omitting the old addresses of nodes that have moved. */
  members(): GossipMember[] {
    return [...this.entries.values()].map((entry) => entry.member).filter((member) => !this.isSuperseded(member));
  }

  tagsOf(host: string): Tags | undefined {
    return this.entries.get(host)?.member.tags;
  }

  hosts(...states: MemberState[]): string[] {
    return [...this.entries.values()]
      .filter(({ member }) => states.includes(member.state))
      .map((e) => e.member.gossipAddr);
  }

  /** Milliseconds since a member failed or left; 0 if it is alive or unknown. */
  goneForMs(host: string): number {
    const entry = this.entries.get(host);
    return entry && !isLive(entry.member.state) ? this.options.clock.monotonicMs() - entry.sinceMonotonic : 0;
  }

  forget(host: string): void {
    this.entries.delete(host);
  }

  /** Members that have been gone long enough to be forgotten. */
  reapable(): string[] {
    return this.hosts('failed', 'left').filter((host) => this.goneForMs(host) >= this.options.reapAfterMs);
  }

  /**
   * Returns the hosts to forget in order to make room for one more member. If the table is not full, the list is empty.
   * Otherwise the list holds the member that has been gone the longest. Returns undefined if the table is full and all
   * members are alive.
   */
  hostsToEvict(): readonly string[] | undefined {
    if (this.entries.size < this.options.maxMembers) return [];
    const departedHosts = this.hosts('failed', 'left').sort((a, b) => this.goneForMs(b) - this.goneForMs(a));
    return departedHosts[0] === undefined ? undefined : [departedHosts[0]];
  }

  private isSuperseded(member: GossipMember): boolean {
    if (member.state === 'alive') return false;
    for (const { member: other } of this.entries.values()) {
      const sameNodeAtOtherAddress = other.tags.nodeId === member.tags.nodeId && other.gossipAddr !== member.gossipAddr;
      if (sameNodeAtOtherAddress && other.state === 'alive' && other.incarnation > member.incarnation) return true;
    }
    return false;
  }
}
