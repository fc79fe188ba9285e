import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Message } from '../core/messages';
import type { NodeId } from '../core/types';
import { callAddress, type AddressResponse, type AddressCallOptions } from './address-call';
import { CallError } from './call-error';
import { CallChannel } from './call-channel';
import { CallServer, type CallHandler } from './call-server';
import { DEFAULT_LIMITS, type TransportEnvironment, type TransportLimits } from './environment';
import { assertIdentity } from './hello';
import { InboundPeers, type MessageHandler } from './inbound-peers';
import { RaftChannel } from './raft-channel';
import { splitAddress, tuneSocket } from './tcp-dial';

export interface PeerTransportOptions {
  readonly environment: TransportEnvironment;
  readonly limits?: Partial<TransportLimits>;
  /**
   * Receives the messages of accepted peers. Exceptions from this handler are not caught, since a broken invariant must
   * terminate the process.
   */
  readonly onMessage: MessageHandler;
  /**
   * Called when messages to this peer were dropped: at most once per turn of the event loop, and never from within
   * `send`.
   */
  readonly onUnreachable: (peer: NodeId) => void;
  /**
   * Called when the peer's process has exited, meaning that the peer's machine refuses connections and the peer has no
   * connection to this node. The call is repeated after each connection attempt.
   */
  readonly onGone: (peer: NodeId) => void;
  /** Called when the result of `isLinked` has changed for this peer. */
  readonly onLink?: (peer: NodeId) => void;
}

interface PeerStatistics {
  readonly connected: boolean;
  /** Bytes of Raft messages that wait to be sent. */
  readonly queuedBytes: number;
  /** Number of Raft messages dropped since the start. */
  readonly dropped: number;
}

interface Peer {
  /** The address that the peer advertises. */
  address: string;
  readonly messages: RaftChannel;
  readonly calls: CallChannel;
}

/**
 * Communicates with the other nodes. Raft messages and calls use separate connections. See
 * docs/internals/peer-protocol.md for the wire format.
 */
export class PeerTransport {
  private readonly environment: TransportEnvironment;
  private readonly limits: TransportLimits;
  private readonly peers = new Map<NodeId, Peer>();
  private readonly server: CallServer;
  private readonly inbound: InboundPeers;
  private readonly linkedPeers = new Set<NodeId>();
  /** Peers whose processes have exited, as far as this node knows. */
  private readonly exitedPeers = new Set<NodeId>();
  private closed = false;

  constructor(private readonly options: PeerTransportOptions) {
    this.environment = options.environment;
    this.limits = { ...DEFAULT_LIMITS, ...options.limits };
    assertIdentity(this.environment.identity());
    this.server = new CallServer(this.environment, this.limits);
    this.inbound = new InboundPeers(this.environment, this.limits, this.server, options.onMessage, (id) => {
      this.observeAddress(id);
      this.updateLinkState(id);
    });
    this.environment.observed?.onChange((address) => this.retryPeersAt(address));
  }

  /** Sets the address of a peer and connects to it. Throws RangeError if the address is invalid. */
  setAddress(id: NodeId, address: string): void {
    if (this.closed) return;
    if (id === this.environment.identity().nodeId) throw new RangeError('A node cannot be its own peer.');
    splitAddress(address);
    const peer = this.peers.get(id);
    if (peer === undefined) {
      const owner = {
        onUnreachable: () => this.options.onUnreachable(id),
        // A refused connection alone does not prove that the peer has exited, because a proxy may have refused it. A
        // live peer still has its own connection to this node.
        onGone: () => this.gone(id),
        onConnection: () => this.updateLinkState(id),
      };
      this.peers.set(id, {
        address,
        messages: new RaftChannel(id, address, this.environment, this.limits, owner),
        calls: new CallChannel(id, address, this.environment, this.limits),
      });
      this.observeAddress(id);
      return;
    }
    peer.address = address;
    peer.messages.setAddress(address);
    peer.calls.setAddress(address);
  }

  /** Removes a peer and closes all connections to and from it. Calls in progress fail. */
  removePeer(id: NodeId): void {
    const peer = this.peers.get(id);
    this.peers.delete(id);
    peer?.messages.close();
    peer?.calls.close((sent) => gone(`node ${id} is no longer a peer`, sent));
    this.inbound.closeFrom(id);
    this.updateLinkState(id);
  }

  /**
   * Whether there is a connection for Raft messages in both directions: from this node to the peer, and from the peer
   * to this node.
   */
  isLinked(id: NodeId): boolean {
    return this.linkedPeers.has(id);
  }

  /**
   * Sends a Raft message. The message is dropped if the address is unknown, there is no connection, or the queue is
   * full.
   */
  send(to: NodeId, group: number, message: Message): void {
    const peer = this.peers.get(to);
    if (peer !== undefined) {
      peer.messages.send(group, message);
      return;
    }
    if (!this.closed) queueMicrotask(() => this.options.onUnreachable(to));
  }

  /**
   * Calls a method of a peer at most once. `body` must not change until the call has finished. On failure, rejects with
   * CallError. The error's `sent` field says whether any byte may have been sent.
   */
  async call(
    to: NodeId,
    group: number,
    method: number,
    body: Buffer,
    options: { readonly timeoutMs: number },
  ): Promise<Buffer> {
    const peer = this.peers.get(to);
    if (this.closed) throw gone('this node is stopping', false);
    if (peer === undefined) {
      throw new CallError('UNAVAILABLE', 'PEER_UNKNOWN', `no address of node ${to} is known`, { sent: false });
    }
    return peer.calls.call(group, method, body, options.timeoutMs);
  }

  /** Calls a method of the node at an address, and also returns that node's identity. */
  async callAddress(
    address: string,
    method: number,
    body: Buffer,
    options: AddressCallOptions,
  ): Promise<AddressResponse> {
    if (this.closed) throw gone('this node is stopping', false);
    return callAddress(address, method, body, options, this.environment, this.limits);
  }

  /** Registers the handler of a method that concerns the whole node. */
  handle(method: number, handler: CallHandler): void {
    this.server.handle(method, handler);
  }

  /** Registers the handler of a method for one group. Returns a function that removes it. */
  handleInGroup(group: number, method: number, handler: CallHandler): () => void {
    return this.server.handleInGroup(group, method, handler);
  }

  /** Refuses calls for this group from now on. */
  closeGroup(group: number): void {
    this.server.closeGroup(group);
  }

  /** Takes over a connection from a peer, after its preface byte was read; see PortMultiplexer. */
  accept(socket: Duplex): void {
    const tcpSocket = socket as Partial<Socket>;
    if (typeof tcpSocket.setNoDelay === 'function') tuneSocket(socket as Socket);
    this.inbound.accept(socket, `${tcpSocket.remoteAddress ?? 'unknown'}:${tcpSocket.remotePort ?? 0}`);
  }

  statistics(id: NodeId): PeerStatistics | undefined {
    const channel = this.peers.get(id)?.messages;
    return channel && { connected: channel.isConnected, queuedBytes: channel.queuedBytes, dropped: channel.dropped };
  }

  /** Whether the peer's process has exited and there has been no connection to or from the peer since. */
  hasExited(id: NodeId): boolean {
    return this.exitedPeers.has(id);
  }

  /** Records where a peer's own connection comes from. That connection has passed the checks of identity. */
  private observeAddress(id: NodeId): void {
    const [peer, ip] = [this.peers.get(id), this.inbound.ipOf(id)];
    if (peer !== undefined && ip !== undefined) this.environment.observed?.observe(peer.address, ip);
  }

  private retryPeersAt(address: string): void {
    for (const peer of this.peers.values()) {
      if (peer.address !== address) continue;
      peer.messages.retryNow();
      peer.calls.retryNow();
    }
  }

  private gone(id: NodeId): void {
    if (this.inbound.hasRaftConnection(id)) return;
    this.exitedPeers.add(id);
    this.options.onGone(id);
  }

  private updateLinkState(id: NodeId): void {
    if (this.peers.get(id)?.messages.isConnected === true || this.inbound.hasRaftConnection(id))
      this.exitedPeers.delete(id);
    const isLinked = this.peers.get(id)?.messages.isConnected === true && this.inbound.hasRaftConnection(id);
    if (this.closed || isLinked === this.linkedPeers.has(id)) return;
    if (isLinked) this.linkedPeers.add(id);
    else this.linkedPeers.delete(id);
    this.options.onLink?.(id);
  }

  /** Closes all connections at once. Calls in progress fail. */
  close(): void {
    this.closed = true;
    for (const peer of this.peers.values()) {
      peer.messages.close();
      peer.calls.close((sent) => gone('this node is stopping', sent));
    }
    this.peers.clear();
    this.inbound.close();
  }
}

function gone(message: string, sent: boolean): CallError {
  return new CallError('UNAVAILABLE', sent ? 'CONNECTION_LOST' : 'TRANSPORT_CLOSED', message, { sent });
}
