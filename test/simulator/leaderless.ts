import { DEFAULT_LIMITS } from '../../src/group/limits';
import type { PhaseTargets } from './fault-injector';
import type { SimNode } from './sim-node';

/** Long enough for a client's first calls to reach the followers, and too short for an election. */
export const UNHEARD_SECONDS = 0.12;
/**
 * A node waits `timeoutMs` for a leader before it rejects a write. With this timeout, the client gives up during the
 * backoff that follows.
 */
export const OUTAGE_TIMEOUT_MS = DEFAULT_LIMITS.timeoutMs + 400;
export const LEADERLESS_SECONDS = OUTAGE_TIMEOUT_MS / 1_000 + 0.5;

/**
 * The leader sends writes to its followers and crashes before their responses arrive. All links are then cut for longer
 * than the client's timeout. The client's second attempt is rejected, but the next leader commits the first attempt, so
 * the client must report an unknown outcome. Random faults rarely last this long.
 */
export class Leaderless {
  private readonly leader: SimNode;

  constructor(private readonly targets: PhaseTargets) {
    const { nodes, network, counts, trace } = targets;
    const leader = nodes.find(({ running }) => running?.replica.isLeader)!;
    this.leader = leader;
    for (const node of nodes) if (node !== leader) network.cutLink(node.name, leader.name);
    trace.add(leader.name, 'hears no answers');
    counts.add('no leader for a whole timeout');
  }

  /**
   * The leader must be killed, because otherwise it would keep the client waiting and there would be no second attempt.
   */
  killLeaderAndCutLinks(): void {
    const { nodes, network, trace } = this.targets;
    for (const from of nodes) for (const to of nodes) if (from !== to) network.cutLink(from.name, to.name);
    trace.add(this.leader.name, 'is killed, and all links are cut');
    this.leader.kill();
  }
}
