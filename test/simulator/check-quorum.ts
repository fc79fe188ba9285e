import type { CoreStatus, Message, NodeId } from '../../src/raft/core';
import type { GroupMember } from './group-member';
import type { NodeSettings } from './sim-world';
import { MILLISECOND } from './virtual-time';
import { violated } from './violation';

interface Leadership {
  readonly replica: object;
  readonly term: number;
  readonly configurationIndex: number;
  /** Microseconds during which the leader has been ticking. Time spent quiescent or paused does not count. */
  awake: number;
  /** The value of `awake` when the node became leader or last left the quiescent state. */
  since: number;
  /** For each peer, the value of `awake` at its last response in this term. */
  readonly heard: Map<NodeId, number>;
  lookedAt: number;
  rested: boolean;
}

/**
 * Checks that a leader steps down if it does not hear from a majority (dissertation 6.2). In a joint configuration it
 * must hear from a majority of both halves (4.3). Otherwise a leader that can send but not receive would prevent the
 * election of another.
 *
 * The server checks its quorum once per minimum election timeout, so stepping down may take two timeouts.
 */
export class CheckQuorum {
  private readonly leaders = new Map<GroupMember, Leadership>();

  constructor(
    private readonly now: () => number,
    private readonly timing: NodeSettings['timing'],
  ) {}

  /** Records that a node has received a message. */
  received(node: GroupMember, { type, from, term }: Message): void {
    const leadership = this.leaders.get(node);
    if (leadership?.term !== term || (type !== 'appendResp' && type !== 'heartbeatResp')) return;
    this.countTime(leadership);
    leadership.heard.set(from, leadership.awake);
  }

  /** Checks a node after an event has occurred on it. */
  look(node: GroupMember, status: CoreStatus): void {
    const replica = node.running?.replica;
    if (!replica || status.role !== 'leader') {
      this.leaders.delete(node);
      return;
    }
    const known = this.leadership(node, replica, status);
    this.countTime(known);
    // No messages are sent while the group is quiescent.
    if (replica.isQuiescent || known.rested) known.since = known.awake;
    known.rested = replica.isQuiescent;
    const { tickMs, electionTicks } = this.timing;
    const timeoutMicros = (2 * electionTicks[0] + 2) * tickMs * MILLISECOND;
    if (known.awake - known.since <= timeoutMicros) return;
    const { id, term, configuration } = status;
    const isHeard = (peer: NodeId): boolean =>
      peer === id || known.awake - (known.heard.get(peer) ?? -Infinity) <= timeoutMicros;
    for (const half of [configuration.voters, configuration.votersOutgoing]) {
      const heard = half.filter(isHeard).length;
      if (half.length === 0 || 2 * heard > half.length) continue;
      violated('check quorum', `${node.name} still leads term ${term}, and has heard from ${heard} of ${half.length}`);
    }
  }

  /** Returns the tracking state of a leader. A new configuration restarts its timeout, just as a new term does. */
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

  /** Advances the leader's awake time. A leader that is neither quiescent nor paused is active in every tick. */
  private countTime(known: Leadership): void {
    const passed = this.now() - known.lookedAt;
    known.lookedAt += passed;
    if (!known.rested && passed <= this.timing.tickMs * MILLISECOND) known.awake += passed;
  }
}
