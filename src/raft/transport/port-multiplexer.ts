import { once } from 'node:events';
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { acceptPriority } from '../../platform/accept-priority';
import { descriptorBudget } from '../../platform/descriptor-budget';
import type { Clock, EventLog } from '../../platform/environment';
import { LogRateLimiter } from '../../platform/log-rate-limiter';
import type { TransportTimers } from './environment';
import { PEER_PREFACE } from './frame';
import { splitAddress } from './tcp-dial';

export interface PortMultiplexerOptions {
  /** Receives connections from peers, with the preface byte removed. */
  readonly onPeer: (socket: Socket) => void;
  /** Receives all other connections unchanged, for the gRPC server. */
  readonly onClient: (socket: Socket) => void;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly timers: TransportTimers;
  readonly log: EventLog;
  /** Milliseconds within which a connection must send its first byte. */
  readonly firstByteMs?: number;
  /**
   * Maximum number of connections that have not sent a byte yet. At the limit, the oldest such connection is closed.
   */
  readonly maxSilent?: number;
}

const DEFAULT_FIRST_BYTE_MS = 10_000;

/**
 * Shares one port between peers and clients. The first byte distinguishes them, since neither HTTP/2 nor TLS begins
 * with 0x01.
 */
export class PortMultiplexer {
  private readonly server: Server;
  /**
   * The connections that have not sent their first byte yet, oldest first. Each connection maps to a function that
   * cancels its timeout.
   */
  private readonly silentSockets = new Map<Socket, () => void>();
  private readonly sockets = new Set<Socket>();
  private readonly warnings: LogRateLimiter;

  constructor(private readonly options: PortMultiplexerOptions) {
    this.warnings = new LogRateLimiter(options.clock, options.log);
    this.server = createServer({ noDelay: true }, (socket) => this.onConnection(socket));
  }

  /** Resolves to the bound address, with the actual port if 0 was requested. */
  async listen(address: string): Promise<string> {
    const { host, port } = address.endsWith(':0') ? { host: hostOf(address), port: 0 } : splitAddress(address);
    await once(this.server.listen({ host, port }), 'listening');
    this.server.on('error', (error) => this.options.log.error({ err: error }, 'the RPC port failed'));
    const boundAddress = this.server.address() as AddressInfo;
    return boundAddress.family === 'IPv6'
      ? `[${boundAddress.address}]:${boundAddress.port}`
      : `${boundAddress.address}:${boundAddress.port}`;
  }

  /** Closes the port and all its connections. */
  async close(): Promise<void> {
    const closed = new Promise<void>((resolve) => {
      if (!this.server.listening && this.sockets.size === 0) resolve();
      else this.server.once('close', () => resolve());
    });
    this.server.close();
    for (const socket of this.sockets) socket.destroy();
    await closed;
  }

  private onConnection(socket: Socket): void {
    acceptPriority.noteConnection();
    this.sockets.add(socket);
    socket.on('close', () => {
      this.sockets.delete(socket);
      this.cancelFirstByteTimeout(socket);
    });
    // Without a listener, an error event before the socket has an owner would crash the process.
    socket.on('error', () => undefined);
    if (this.silentSockets.size >= (this.options.maxSilent ?? descriptorBudget().pendingSockets)) this.dropOldest();
    const cancel = this.options.timers.after(this.options.firstByteMs ?? DEFAULT_FIRST_BYTE_MS, () => socket.destroy());
    this.silentSockets.set(socket, cancel);
    socket.once('readable', () => this.onReadable(socket));
  }

  private onReadable(socket: Socket): void {
    this.cancelFirstByteTimeout(socket);
    const firstChunk = socket.read() as Buffer | null;
    // If the socket is readable but has no data, the other side has closed the connection.
    if (firstChunk === null || firstChunk.length === 0) {
      socket.destroy();
      return;
    }
    const isPeer = firstChunk[0] === PEER_PREFACE;
    const rest = isPeer ? firstChunk.subarray(1) : firstChunk;
    if (rest.length > 0) socket.unshift(rest);
    if (isPeer) this.options.onPeer(socket);
    else this.options.onClient(socket);
  }

  private cancelFirstByteTimeout(socket: Socket): void {
    this.silentSockets.get(socket)?.();
    this.silentSockets.delete(socket);
  }

  private dropOldest(): void {
    const oldest = this.silentSockets.keys().next();
    if (oldest.done === true) return;
    this.warnings.warn(
      { remote: oldest.value.remoteAddress },
      `${this.silentSockets.size} connections have not sent a byte: closed the oldest`,
    );
    this.cancelFirstByteTimeout(oldest.value);
    oldest.value.destroy();
  }
}

function hostOf(address: string): string {
  return address.slice(0, -':0'.length).replace(/^\[|\]$/g, '');
}
