import type { NodeId } from '../../src/raft/core';
import { Scene } from './scene';
import type { SimNode } from './sim-node';
import { MILLISECOND } from './virtual-time';

/** The role of each node in this scene. */
interface Roles {
  readonly leader: SimNode;
  /** The new half of the joint configuration, which is less than a majority of the old half. */
  readonly chosen: readonly SimNode[];
  /** The nodes that are only in the old half. */
  readonly outgoing: readonly SimNode[];
}

/**
 * Partitions the two halves of a joint configuration from each other (dissertation 4.3). The new voters must not be
 * able to commit or elect a leader without a majority of the old voters, even though they can all reach each other.
 */
export class JointSplit extends Scene {
  protected prepare(): (() => Promise<void>) | undefined {
    const { nodes, damage } = this.targets;
    const cluster = this.wholeCluster();
    if (!cluster || !damage.isWhole || nodes.some(({ duty }) => duty === 'leaving')) return undefined;
    const { leader, voters } = cluster;
    const most = Math.floor(voters.length / 2);
    if (most < 1) return undefined;
    const chosen = new Set<SimNode>(this.random.chance(0.5) ? [leader] : []);
    const size = 1 + this.random.below(most);
    while (chosen.size < size) chosen.add(this.any(voters)!);
    const outgoing = voters.filter((node) => !chosen.has(node));
    return () => this.play({ leader, chosen: [...chosen], outgoing });
  }

  private async play({ leader, chosen, outgoing }: Roles): Promise<void> {
    const { trace } = this.targets;
    const { replica } = leader.running!;
    const { term } = replica.status();
    const voters = chosen.map(({ id }) => id);
    if (replica.changeConfiguration({ type: 'setVoters', voters }) !== undefined) return;
    this.report(leader.name, 'joint configuration split');
    this.split([chosen, outgoing]);
    // If the leader is in the other half, its messages still arrive, but the responses are lost.
    if (!chosen.includes(leader)) for (const node of chosen) this.targets.network.openLink(leader.name, node.name);
    const joint = (node: SimNode): boolean => isJointFor(node, voters);
    await this.until(() => chosen.every(joint));
    trace.add('world', `only these know who votes from now on: ${chosen.map(({ name }) => name).join(' ')}`);
    this.split([chosen, outgoing]);
    await this.pause(this.random.below(20 * MILLISECOND));
    // A leader that is not killed must detect by itself that it reaches only one half.
    if (chosen.includes(leader) && leader.life && this.random.chance(0.5)) {
      leader.kill();
      leader.boot();
    }
    // No leader can be elected, so this wait is expected to time out.
    await this.until(() =>
      chosen.some(({ running }) => running?.replica.isLeader && running.replica.status().term > term),
    );
  }
}

/** Returns true if the node has the joint configuration in its log on disk. */
function isJointFor({ running }: SimNode, voters: readonly NodeId[]): boolean {
  const status = running?.replica.status();
  if (!status || status.configuration.votersOutgoing.length === 0) return false;
  return status.durable >= status.configurationIndex && voters.every((id) => status.configuration.voters.includes(id));
}
