import { PEER_CALLS } from '../../src/group/peers/peer-calls';
import { CallError, type AddressResponse, type AddressCallOptions, type CallHandler } from '../../src/raft/transport';
import type { Message, NodeId } from '../../src/raft/core';
import type { ProcessLife } from './process-life';
import { RemoteReads } from './remote-reads';
import type { SimNode } from './sim-node';
import type { SimWorld } from './sim-world';

/**
 * Replaces PeerTransport in one process. The process cannot reach a peer whose address it does not know, and a known
 * address may now belong to a different node.
 */
export class SimTransport {
  private readonly addresses = new Map<NodeId, string>();
  private readonly handlers = new Map<number, CallHandler>();
  private readonly groups = new Map<number, Map<number, CallHandler>>();
  private readonly remoteReads = new RemoteReads();

  constructor(
    private readonly world: SimWorld,
    private readonly machine: SimNode,
    private readonly life: ProcessLife,
  ) {}

  setAddress(id: NodeId, address: string): void {
    this.addresses.set(id, address);
  }

  removePeer(id: NodeId): void {
    this.addresses.delete(id);
  }

  isLinked(peer: NodeId): boolean {
    return this.world.isLinked(this.machine, peer);
  }

  handle(method: number, handler: CallHandler): void {
    this.handlers.set(method, handler);
  }

  handleInGroup(group: number, method: number, handler: CallHandler): () => void {
    this.groups.set(group, (this.groups.get(group) ?? new Map<number, CallHandler>()).set(method, handler));
    return () => void this.groups.get(group)?.delete(method);
  }

  closeGroup(group: number): void {
    this.groups.delete(group);
    this.world.closed(this.machine.members[group]!);
  }

  /** Returns the handler of a method, or throws the CallError that a real node returns if it has none. */
  handlerOf(group: number, method: number): CallHandler {
    const handler = this.handlers.get(method) ?? this.groups.get(group)?.get(method);
    if (handler) return handler;
    if ([...this.groups.values()].some((handlers) => handlers.has(method)))
      throw new CallError('NOT_FOUND', 'GROUP_UNKNOWN', `this node does not hold group ${group}`, { sent: true });
    throw new CallError('UNIMPLEMENTED', 'METHOD_UNKNOWN', `no method ${method}`, { sent: true });
  }

  send(to: NodeId, group: number, message: Message): void {
    const address = this.addresses.get(to);
    if (address !== undefined && this.life.isAlive) this.world.send(group, message, address);
  }

  async call(
    to: NodeId,
    group: number,
    method: number,
    body: Buffer,
    { timeoutMs }: { readonly timeoutMs: number },
  ): Promise<Buffer> {
    const address = this.addresses.get(to);
    if (address === undefined) {
      throw new CallError('UNAVAILABLE', 'PEER_UNREACHABLE', `no address is known of ${to}`, { sent: false });
    }
    const sentAt = this.world.time.now;
    const response = await this.world.calls.call(this.caller(), { address, id: to, group }, method, body, timeoutMs);
    if (method === PEER_CALLS.replica) this.remoteReads.answered(group, sentAt, this.world.time.now, response.body);
    return response.body;
  }

  callAddress(
    address: string,
    method: number,
    body: Buffer,
    { timeoutMs }: AddressCallOptions,
  ): Promise<AddressResponse> {
    return this.world.calls.call(this.caller(), { address, id: undefined, group: 0 }, method, body, timeoutMs);
  }

  private caller() {
    return { life: this.life, name: this.machine.name, id: this.machine.id };
  }
}
