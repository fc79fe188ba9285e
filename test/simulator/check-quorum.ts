import type { CoreStatus, Message, NodeId } from '../../src/raft/core';
import type { GroupMember } from './group-member';
import type { NodeSettings } from './sim-world';
import { MILLISECOND } from './virtual-time';
import { violated } from './violation';

interface Leadership {
  readonly replica: object;
  readonly term: number;
  readonly configurationIndex: number;
  /** Microseconds in which it has counted ticks: none pass while it rests or its process is paused. */
  awake: number;
  /** `awake` when it began to lead, or last woke from a rest. */
  since: number;
  /** `awake` when each peer last answered in this term. */
  readonly heard: Map<NodeId, number>;
  lookedAt: number;
  rested: boolean;
}

/**
 * A leader that does not hear from a majority gives up (dissertation 6.2); in a joint configuration it has to hear from a
 * majority of both halves (4.3). Otherwise one that can send but not receive would keep everybody from electing another.
 *
 * The program looks once per least election timeout whether it has heard enough since the last look, so it may take two.
 */
export class CheckQuorum {
  private readonly leaders = new Map<GroupMember, Leadership>();

  constructor(
    private readonly now: () => number,
    private readonly timing: NodeSettings['timing'],
  ) {}

  /** A node has received a message. */
  received(node: GroupMember, { type, from, term }: Message): void {
    const leadership = this.leaders.get(node);
    if (leadership?.term !== term || (type !== 'appendResp' && type !== 'heartbeatResp')) return;
    this.countTime(leadership);
    leadership.heard.set(from, leadership.awake);
  }

  /** Looks at a node after something happened in it. */
  look(node: GroupMember, status: CoreStatus): void {
    const replica = node.running?.replica;
    if (!replica || status.role !== 'leader') {
      this.leaders.delete(node);
      return;
    }
    const known = this.leadership(node, replica, status);
    this.countTime(known);
    // Nobody says anything while the group rests.
    if (replica.isResting || known.rested) known.since = known.awake;
    known.rested = replica.isResting;
    const { tickMillis, electionTicks } = this.timing;
    const patience = (2 * electionTicks[0] + 2) * tickMillis * MILLISECOND;
    if (known.awake - known.since <= patience) return;
    const { id, term, configuration } = status;
    const isHeard = (peer: NodeId): boolean =>
      peer === id || known.awake - (known.heard.get(peer) ?? -Infinity) <= patience;
    for (const half of [configuration.voters, configuration.votersOutgoing]) {
      const heard = half.filter(isHeard).length;
      if (half.length === 0 || 2 * heard > half.length) continue;
      violated('check quorum', `${node.name} still leads term ${term}, and has heard from ${heard} of ${half.length}`);
    }
  }

  /** What is known of a leader. A new configuration gives it as much time as a new term. */
  private leadership(node: GroupMember, replica: object, { term, configurationIndex }: CoreStatus): Leadership {
    const known = this.leaders.get(node);
    const isSameTerm = known?.replica === replica && known.term === term;
    if (isSameTerm && known.configurationIndex === configurationIndex) return known;
    const { awake, heard } = isSameTerm ? known : { awake: 0, heard: new Map<NodeId, number>() };
    const lookedAt = this.now();
    const next = { replica, term, configurationIndex, awake, since: awake, heard, lookedAt, rested: false };
    this.leaders.set(node, next);
    return next;
  }

  /** A leader that neither rests nor is paused does something in every tick. */
  private countTime(known: Leadership): void {
    const passed = this.now() - known.lookedAt;
    known.lookedAt += passed;
    if (!known.rested && passed <= this.timing.tickMillis * MILLISECOND) known.awake += passed;
  }
}
