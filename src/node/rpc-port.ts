import type { Socket } from 'node:net';
import { encodeJson, PEER_CALLS } from '../group/peers/peer-calls';
import { descriptorBudget } from '../platform/descriptor-budget';
import { systemClock, systemRandom, type EventLog } from '../platform/environment';
import {
  CallError,
  PeerTransport,
  PortMultiplexer,
  dialTcp,
  systemTimers,
  type Admission,
  type Hello,
  type Identity,
  type PeerTransportOptions,
  type TransportEnvironment,
} from '../raft/transport';
import { DEFAULT_LIMITS } from '../raft/transport/environment';
import type { LiveCertificates } from '../security/live-certificates';
import { admitPeer, securePeer } from '../security/peer-tls';
import { TlsAcceptor } from '../security/tls-acceptor';
import type { NodeCertificates } from './certificates';

export interface RpcPortOptions {
  readonly identity: () => Identity;
  readonly events: EventLog;
  readonly onMessage: PeerTransportOptions['onMessage'];
  readonly onUnreachable: (peer: string) => void;
  readonly onGone: (peer: string) => void;
  readonly onLink: (peer: string) => void;
  /** Called when a peer has identified itself, before the peer is accepted or refused. */
  readonly onPeer: (peer: Identity) => void;
  /** Called when a member of another cluster of the same name is refused. */
  readonly onOtherCluster?: (peer: Identity) => void;
  /** Called with each client connection, before anything has been read from it. */
  readonly onClient: (socket: Socket) => void;
  /** While this is true, every peer is refused. */
  readonly isIsolated?: () => boolean;
  readonly certificates?: NodeCertificates;
  readonly observed?: TransportEnvironment['observed'];
}

export interface RpcPort {
  readonly transport: PeerTransport;
  /** Resolves to the address that was actually bound. */
  listen(address: string): Promise<string>;
  /** Finds out which process answers at the address with this node's id. */
  processAt(address: string): Promise<'this' | 'duplicate' | 'none'>;
  close(): Promise<void>;
}

const PROBE_TIMEOUT_MS = 1_000;

/** Serves peers and clients on one port. */
export function openRpcPort(options: RpcPortOptions): RpcPort {
  const { peer, server } = options.certificates ?? {};
  let callsWithOwnId = 0;
  let probesInFlight = 0;
  const transport = new PeerTransport({
    environment: {
      clock: systemClock,
      timers: systemTimers,
      random: systemRandom,
      log: options.events,
      dial: dialTcp,
      observed: options.observed,
      // TLS is started here only for outgoing connections. An incoming connection has its TLS set up before the
      // transport gets the connection.
      secure: (socket, role) => (peer && role === 'dialer' ? securePeer(socket, peer) : Promise.resolve(socket)),
      onOtherCluster: options.onOtherCluster,
      admit: (hello, role, connection) => {
        const admission = peer ? admitPeer(hello.nodeName, connection) : ADMITTED;
        if (!admission.ok) return admission;
        if (options.isIsolated?.() === true) return ISOLATED;
        if (role === 'acceptor') options.onPeer(hello);
        if (role === 'acceptor' && hello.nodeId === options.identity().nodeId) {
          callsWithOwnId += 1;
          // This is probably the node's own probe, which deserves no warning. The dialer refuses the connection anyway.
          if (probesInFlight > 0 && hello.channel === 'bulk') return ADMITTED;
        }
        return admit(hello, options.identity());
      },
      identity: options.identity,
    },
    limits: { maxInboundConnections: Math.min(DEFAULT_LIMITS.maxInboundConnections, descriptorBudget().peerSockets) },
    onMessage: options.onMessage,
    onUnreachable: options.onUnreachable,
    onGone: options.onGone,
    onLink: options.onLink,
  });
  const multiplexer = new PortMultiplexer({
    onPeer: withTls((socket) => transport.accept(socket), peer),
    onClient: withTls(options.onClient, server, ['h2']),
    clock: systemClock,
    timers: systemTimers,
    log: options.events,
  });
  return {
    transport,
    listen: (address) => multiplexer.listen(address),
    processAt: async (address) => {
      const callsBefore = callsWithOwnId;
      probesInFlight += 1;
      const hasOwnId = await refusesAsSameNode(transport, address, options.identity()).finally(() => probesInFlight--);
      if (!hasOwnId) return 'none';
      // If the call has arrived here, the address is just another name for this process.
      return callsWithOwnId === callsBefore ? 'duplicate' : 'this';
    },
    close: async () => {
      transport.close();
      await multiplexer.close();
    },
  };
}

const ADMITTED: Admission = { ok: true };
const ISOLATED: Admission = { ok: false, reason: 'the node may be a copy, and waits for "ledger-node confirm"' };

/** Wraps `handler` so that it gets TLS sockets, except when the other end does not use TLS. */
function withTls(
  handler: (socket: Socket) => void,
  certificates?: LiveCertificates,
  protocols?: string[],
): (socket: Socket) => void {
  if (!certificates) return handler;
  const acceptor = new TlsAcceptor({ certificates, onConnection: handler, ...(protocols && { protocols }) });
  return (socket) => acceptor.accept(socket);
}

async function refusesAsSameNode(transport: PeerTransport, address: string, identity: Identity): Promise<boolean> {
  try {
    await transport.callAddress(address, PEER_CALLS.identify, encodeJson({}), { timeoutMs: PROBE_TIMEOUT_MS });
    return false;
  } catch (error) {
    if (!(error instanceof CallError)) throw error;
    return error.reason === 'PEER_REFUSED' && error.message.includes(sameNodeText(identity));
  }
}

/** A refused handshake carries no code, so nodes of all versions must use these words. */
function sameNodeText({ nodeId }: Identity): string {
  return `both ends say that they are node ${nodeId}`;
}

/** Refuses a peer that has this node's own id. The transport has already compared the cluster ids. */
function admit(peer: Hello, identity: Identity): Admission {
  if (peer.nodeId !== identity.nodeId) return ADMITTED;
  return {
    ok: false,
    reason: `${sameNodeText(identity)}: a data directory was copied, or a node was told its own address`,
  };
}
