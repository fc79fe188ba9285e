import type { Duplex } from 'node:stream';
import type { ObservedAddresses } from '../../discovery/observed-addresses';
import { systemScheduleOnce } from '../../platform/change-signal';
import type { Clock, EventLog, Random } from '../../platform/environment';
import { maintenanceTimers } from '../../platform/maintenance-timers';
import type { Timers } from '../../platform/timers';
import type { Hello, Identity } from './hello';

/** Timers are injected, so that tests can control time. */
export type TransportTimers = Pick<Timers, 'after' | 'every'>;

/** Timers that don't keep the process alive. */
export const systemTimers: TransportTimers = {
  after: systemScheduleOnce,
  every: (ms, task) => maintenanceTimers.every(ms, task),
};

export type Role = 'dialer' | 'acceptor';

/** Whether a peer may connect. The reason for a refusal is logged and sent to the peer. */
export type Admission = { readonly ok: true } | { readonly ok: false; readonly reason: string };

export interface TransportEnvironment {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly timers: TransportTimers;
  readonly random: Random;
  readonly log: EventLog;
  /** Opens a connection to `host:port`. Rejects if that fails or `signal` is aborted. */
  readonly dial: (address: string, signal: AbortSignal) => Promise<Duplex>;
  /** Called when a peer is refused because it belongs to another cluster of the same name. */
  readonly onOtherCluster?: ((peer: Hello) => void) | undefined;
  /** Where peers were last heard from. Without it, only advertised addresses are dialled. */
  readonly observed?: Pick<ObservedAddresses, 'get' | 'observe' | 'onChange'> | undefined;
  /**
   * Secures a connection, for example with TLS, after the preface byte. A rejection closes the connection. Destroying
   * the returned stream must also destroy `socket`.
   */
  readonly secure: (socket: Duplex, role: Role) => Promise<Duplex>;
  /**
   * Called on both sides to decide whether to accept the peer after it has identified itself. `connection` is the
   * stream that `secure` returned, and carries the peer's certificate. A peer from another cluster is refused before
   * `admit` is called. A peer without a cluster id does reach `admit`.
   */
  readonly admit: (peer: Hello, role: Role, connection: Duplex) => Admission;
  /** Returns this node's identity. It is a function because a joining node gets its cluster id at run time. */
  readonly identity: () => Identity;
}

export interface TransportLimits {
  /** Maximum frame length. A longer frame closes its connection. The largest batch must fit into one frame. */
  readonly maxFrameBytes: number;
  /**
   * Timeout for opening a connection. If the handshake has not finished by then, the peer counts as unreachable until
   * the handshake finishes.
   */
  readonly connectMs: number;
  /** Timeout for connecting and the handshake together. The timeout is long because TLS is slow on a busy machine. */
  readonly handshakeMs: number;
  /** How often the dialing side sends a ping. */
  readonly pingMs: number;
  /** A connection is closed if nothing was received for this long. */
  readonly idleMs: number;
  /**
   * The backoff between connection attempts doubles from the minimum to the maximum. Each delay is randomly shortened
   * by up to half.
   */
  readonly backoffMinMs: number;
  readonly backoffMaxMs: number;
  /**
   * Maximum backoff while the peer's machine refuses connections. This backoff is short for two reasons. A refused
   * attempt is cheap. Also, a member that has lost its disk learns from these attempts that it belongs to a cluster,
   * and it must learn that before it bootstraps a new cluster.
   */
  readonly backoffRefusedMs: number;
  /** Maximum bytes queued for sending to a peer, per channel. */
  readonly maxQueueBytes: number;
  /** Maximum number of outstanding calls from this node to one peer. */
  readonly maxPendingCalls: number;
  /** Maximum number of concurrent calls that this node serves on one connection. */
  readonly maxServedCalls: number;
  /**
   * Maximum number of inbound connections, including connections that are still in the handshake. At the limit, a new
   * connection causes the oldest unfinished handshake to be aborted.
   */
  readonly maxInboundConnections: number;
}

export const DEFAULT_LIMITS: TransportLimits = {
  maxFrameBytes: 8 * 1024 * 1024,
  connectMs: 2_000,
  handshakeMs: 10_000,
  pingMs: 1_000,
  idleMs: 4_000,
  backoffMinMs: 50,
  backoffMaxMs: 1_000,
  backoffRefusedMs: 250,
  maxQueueBytes: 32 * 1024 * 1024,
  maxPendingCalls: 4_096,
  maxServedCalls: 1_024,
  maxInboundConnections: 256,
};
