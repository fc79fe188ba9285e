import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Message } from '../core/messages';
import type { NodeId } from '../core/types';
import type { CallServer } from './call-server';
import type { TransportEnvironment, TransportLimits } from './environment';
import { FrameType, type Frame } from './frame';
import type { FrameConnection } from './frame-connection';
import { acceptPeer, type EstablishedConnection } from './handshake';
import type { Hello } from './hello';
import { LogRateLimiter } from '../../platform/log-rate-limiter';
import { decodeMessage } from './message-decoder';
import { WireFormatError } from './wire-format-error';

export type MessageHandler = (group: number, from: NodeId, message: Message) => void;

interface AcceptedPeer {
  readonly peer: Hello;
  /** Sequence number of the connection, in order of acceptance. */
  readonly sequence: number;
}

/** Manages the connections that peers have opened to this node. */
export class InboundPeers {
  /** Sockets that are still in the handshake, oldest first. */
  private readonly handshakes = new Set<Duplex>();
  private readonly established = new Map<FrameConnection, AcceptedPeer>();
  private lastSequence = 0;
  /** Rate-limits the warnings about inbound connections, because anyone who can reach the port can trigger them. */
  private readonly warnings: LogRateLimiter;
  private closed = false;

  constructor(
    private readonly environment: TransportEnvironment,
    private readonly limits: TransportLimits,
    private readonly calls: CallServer,
    private readonly onMessage: MessageHandler,
    /** Called when the result of `hasRaftConnection` may have changed for this peer. */
    private readonly onConnection: (peer: NodeId) => void,
  ) {
    this.warnings = new LogRateLimiter(environment.clock, environment.log);
  }

  get count(): number {
    return this.handshakes.size + this.established.size;
  }

  /** Takes over a connection after its preface byte was read. */
  accept(socket: Duplex, remote: string): void {
    if (this.closed || !this.ensureCapacity(remote)) {
      socket.on('error', () => undefined);
      socket.destroy();
      return;
    }
    this.handshakes.add(socket);
    const sequence = ++this.lastSequence;
    acceptPeer(socket, this.environment, this.limits).then(
      (established) => {
        this.handshakes.delete(socket);
        this.serve(established, sequence, remote);
      },
      (error: Error) => {
        this.handshakes.delete(socket);
        if (!this.closed) this.warnings.warn({ remote }, `refused a connection from a peer: ${error.message}`);
      },
    );
  }

  /** Whether the given node has an open inbound connection for Raft messages. */
  hasRaftConnection(nodeId: NodeId): boolean {
    return this.findRaftConnection(nodeId) !== undefined;
  }

  /** Returns the IP address from which the given node has opened its connection for Raft messages. */
  ipOf(nodeId: NodeId): string | undefined {
    return (this.findRaftConnection(nodeId)?.connection.stream as Partial<Socket> | undefined)?.remoteAddress;
  }

  /** Closes all connections from the given node. That node may reconnect if it is still admitted. */
  closeFrom(nodeId: NodeId): void {
    for (const [connection, { peer }] of this.established) if (peer.nodeId === nodeId) connection.close();
  }

  close(): void {
    this.closed = true;
    for (const socket of this.handshakes) socket.destroy();
    for (const connection of this.established.keys()) connection.close();
  }

  /**
   * Makes room for a new connection. At the connection limit, aborts the oldest handshake, because that peer is
   * probably unresponsive. Returns false if the limit is reached and there is no handshake to abort.
   */
  private ensureCapacity(remote: string): boolean {
    if (this.count < this.limits.maxInboundConnections) return true;
    const [oldest] = this.handshakes;
    const description = oldest ? 'gave up the oldest handshake with a peer' : 'refused a peer';
    this.warnings.warn({ remote }, `${description}: ${this.count} connections are open already`);
    if (!oldest) return false;
    this.handshakes.delete(oldest);
    oldest.destroy();
    return true;
  }

  private serve({ connection, peer }: EstablishedConnection, sequence: number, remote: string): void {
    if (this.closed || (peer.channel === 'raft' && !this.supersedes(peer.nodeId, sequence))) {
      connection.close();
      return;
    }
    this.established.set(connection, { peer, sequence });
    this.onConnection(peer.nodeId);
    connection.start({
      onFrame: peer.channel === 'raft' ? this.createFrameHandler(peer) : this.calls.session(connection, peer),
      onClosed: (cause) => {
        this.established.delete(connection);
        this.onConnection(peer.nodeId);
        const fields = { peer: peer.nodeId, peerName: peer.nodeName, lane: peer.channel, remote };
        if (cause instanceof WireFormatError) {
          this.warnings.warn({ ...fields, fault: cause.fault }, `closed the connection of a peer: ${cause.message}`);
        } else {
          this.environment.log.debug(
            fields,
            `the connection of a peer ended: ${cause?.message ?? 'closed by this node'}`,
          );
        }
      },
    });
  }

  /**
   * Closes a node's older connection for Raft messages. A node uses only one such connection at a time, so the older
   * connection is dead even if TCP has not noticed that yet.
   * @returns false if the given connection is itself the older connection, which happens if its handshake took longer
   */
  private supersedes(nodeId: NodeId, sequence: number): boolean {
    const existingConnection = this.findRaftConnection(nodeId);
    if (existingConnection && existingConnection.sequence > sequence) return false;
    existingConnection?.connection.close();
    return true;
  }

  private findRaftConnection(
    nodeId: NodeId,
  ): { readonly connection: FrameConnection; readonly sequence: number } | undefined {
    for (const [connection, { peer, sequence }] of this.established) {
      if (peer.nodeId === nodeId && peer.channel === 'raft') return { connection, sequence };
    }
    return undefined;
  }

  private createFrameHandler(peer: Hello): (frame: Frame) => void {
    const ownId = this.environment.identity().nodeId;
    return (frame) => {
      if (frame.type !== FrameType.message) {
        throw new WireFormatError('unexpected', `a frame of type ${frame.type} where messages were expected`);
      }
      this.onMessage(frame.group, peer.nodeId, decodeMessage(frame, peer.nodeId, ownId));
    };
  }
}
