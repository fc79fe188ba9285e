import type { NodeId } from '../../src/raft/core';
import type { SeededRandom } from '../support/seeded-random';
import type { FaultCounts } from './fault-counts';
import type { GroupMember } from './group-member';
import type { Network } from './network';
import type { ProcessLife } from './process-life';
import type { SimNode } from './sim-node';
import { MILLISECOND, type VirtualTime } from './virtual-time';
import { violated } from './violation';

const LOOK_MICROS = 20 * MILLISECOND;
/** A connection is dropped if nothing arrives on it for this long. */
const SILENT_MICROS = 500 * MILLISECOND;
const RESET_CHANCE = 0.001;

interface Link {
  readonly own: ProcessLife;
  readonly peer: ProcessLife;
  readonly peerId: NodeId;
  silentSince: number | undefined;
}

/**
 * Tracks which connections between processes are up, as seen from each end. Simulated Raft messages need no connection,
 * but a member may be quiescent only while it is connected to its leader.
 */
export class Links {
  private readonly links = new Map<SimNode, Map<SimNode, Link>>();
  private readonly resting = new WeakSet<object>();

  constructor(
    private readonly time: VirtualTime,
    private readonly network: Network,
    private readonly random: SeededRandom,
    private readonly counts: FaultCounts,
  ) {}

  start(nodes: readonly SimNode[]): void {
    this.time.after(LOOK_MICROS, () => {
      for (const node of nodes) {
        if (node.running) for (const other of nodes) if (other !== node) this.review(node, other);
        for (const member of node.members) this.expectAwake(node, member);
      }
      this.start(nodes);
    });
  }

  isLinked(node: SimNode, peer: NodeId): boolean {
    for (const { own, peerId } of this.linksOf(node).values()) if (own === node.life && peerId === peer) return true;
    return false;
  }

  private linksOf(node: SimNode): Map<SimNode, Link> {
    let links = this.links.get(node);
    if (!links) this.links.set(node, (links = new Map<SimNode, Link>()));
    return links;
  }

  private review(node: SimNode, other: SimNode): void {
    const found = this.linksOf(node).get(other);
    const link = found?.own === node.life ? found : undefined;
    const passes = this.network.passes(node.name, other.name) && this.network.passes(other.name, node.name);
    const answers = passes && other.running !== undefined && other.life?.isPaused === false;
    if (!link) {
      if (answers)
        this.change(node, other, { own: node.life!, peer: other.life!, peerId: other.id, silentSince: undefined });
      return;
    }
    const isSame = other.life === link.peer && other.id === link.peerId;
    const isReset = !this.network.isHealed && this.random.chance(RESET_CHANCE);
    if (answers && isSame && !isReset) {
      link.silentSince = undefined;
      return;
    }
    link.silentSince ??= this.time.now;
    const isRefused = isReset || (answers && !isSame);
    if (isRefused || this.time.now - link.silentSince >= SILENT_MICROS)
      this.change(node, other, undefined, link.peerId);
  }

  private change(node: SimNode, other: SimNode, link: Link | undefined, peerId = link?.peerId ?? ''): void {
    if (link) this.linksOf(node).set(other, link);
    else this.linksOf(node).delete(other);
    node.linkChanged(peerId);
  }

  /** A member that stayed quiescent while it cannot hear its leader would never notice that the leader is gone. */
  private expectAwake(node: SimNode, { name, running }: GroupMember): void {
    if (!node.running || !running || node.life?.isPaused) return;
    const { replica } = running;
    if (!replica.isQuiescent) {
      this.resting.delete(replica);
      return;
    }
    if (!this.resting.has(replica)) this.counts.add('member became quiescent');
    this.resting.add(replica);
    if (!replica.isLeader && !this.isLinked(node, replica.leaderId))
      violated('rest', `${name} rests without a connection to its leader`);
  }
}
