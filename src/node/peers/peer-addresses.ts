import type { GossipMember } from '../../discovery/member';
import type { NodeId, Server } from '../../raft/core';
import type { PeerTransport } from '../../raft/transport';
import { currentMembers } from '../membership/current-members';

/**
 * Keeps the transport's peer addresses up to date. Gossip has newer addresses than the log, and is the only way for a
 * new node with an empty log to find the leader.
 *
 * Former peers are removed. Otherwise this node would keep dialing the old id of a replaced disk at its old address.
 * The node that now has that address is often the node with the new disk. That node would treat each attempt as a newer
 * connection, and would close the connection that works.
 */
export class PeerAddresses {
  private readonly addressesByNode = new Map<NodeId, string>();

  constructor(
    private readonly self: NodeId,
    private readonly transport: Pick<PeerTransport, 'setAddress' | 'removePeer'>,
  ) {}

  /** Sets an address from the log, unless an address is already known from gossip. */
  addIfUnknown(server: Server): void {
    if (!this.addressesByNode.has(server.id)) this.set(server.id, server.rpcAddr);
  }

  set(id: NodeId, address: string): void {
    if (id === this.self || this.addressesByNode.get(id) === address) return;
    this.transport.setAddress(id, address);
    this.addressesByNode.set(id, address);
  }

  /**
   * Updates all addresses from the members in the log and from this cluster's gossip.
   * @param members the members of group 0, whose configuration follows changes of address
   * @param otherMembers the members of the other groups, whose configurations keep the address at which a node was
   *   added. Such a group may still need the vote of a node that has left group 0
   */
  refresh(
    members: readonly Server[],
    gossip: readonly GossipMember[],
    clusterId: string,
    otherMembers: readonly Server[] = [],
  ): void {
    const gossiped = currentMembers(gossip).filter(({ tags }) => tags.clusterId === clusterId);
    const aliveMembers = gossiped.filter(({ state }) => state === 'alive');
    const lastAddresses = new Map(gossiped.map(({ tags }) => [tags.nodeId, tags.rpcAddr]));
    const others = otherMembers.map(({ id, rpcAddr }) => ({ id, rpcAddr: lastAddresses.get(id) ?? rpcAddr }));
    const ownersByAddress = new Map(aliveMembers.map(({ tags }) => [tags.rpcAddr, tags.nodeId]));
    const currentAddresses = new Map<NodeId, string>();
    for (const { id, rpcAddr } of [...others, ...members]) {
      // Skip a member whose address now belongs to another node.
      if ((ownersByAddress.get(rpcAddr) ?? id) === id) currentAddresses.set(id, rpcAddr);
    }
    for (const { tags } of aliveMembers) currentAddresses.set(tags.nodeId, tags.rpcAddr);
    for (const id of this.addressesByNode.keys()) {
      if (currentAddresses.has(id)) continue;
      this.transport.removePeer(id);
      this.addressesByNode.delete(id);
    }
    for (const [id, address] of currentAddresses) this.set(id, address);
  }
}
