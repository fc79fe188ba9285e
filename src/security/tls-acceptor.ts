import type { Socket } from 'node:net';
import { createServer, type Server } from 'node:tls';
import { descriptorBudget } from '../platform/descriptor-budget';
import { systemClock } from '../platform/environment';
import { LogRateLimiter } from '../platform/log-rate-limiter';
import type { LiveCertificates } from './live-certificates';
import { describeTlsError } from './tls-errors';
import { type TlsMaterial, tlsOptionsOf } from './tls-material';

/** First byte of a TLS handshake record. */
const TLS_HANDSHAKE_BYTE = 0x16;
const DEFAULT_HANDSHAKE_MS = 10_000;

interface Handshake {
  readonly socket: Socket;
  /** Cancels the timeout, and forgets the handshake. */
  readonly settle: () => void;
  /** The certificates in use when the connection was accepted. */
  readonly material: TlsMaterial;
}

export interface TlsAcceptorOptions {
  /** The certificates. New connections always use the latest ones. */
  readonly certificates: LiveCertificates;
  /** Application protocols (ALPN), in order of preference. */
  readonly protocols?: string[];
  /** Receives the connection: a `TLSSocket`, or the plain socket if the client does not start with a TLS handshake. */
  readonly onConnection: (socket: Socket) => void;
  /** Handshake timeout in milliseconds. */
  readonly handshakeMs?: number;
}

/**
 * The server side of TLS, for connections that were accepted elsewhere. This class keeps a connection open even if the
 * client's certificate is invalid or the client does not use TLS. The API server refuses such clients in its own
 * protocol, so that the caller can read the reason.
 */
export class TlsAcceptor {
  private readonly server: Server;
  /** Keyed by remote address, oldest first. */
  private readonly pendingHandshakes = new Map<string, Handshake>();
  private readonly warnings: LogRateLimiter;

  constructor(private readonly options: TlsAcceptorOptions) {
    const { certificates, protocols } = options;
    const { material } = certificates;
    this.warnings = new LogRateLimiter(systemClock, certificates.events);
    this.server = createServer({
      ...tlsOptionsOf(material),
      minVersion: 'TLSv1.2',
      requestCert: material.ca !== undefined,
      rejectUnauthorized: false,
      ...(protocols && { ALPNProtocols: protocols }),
    });
    certificates.onChange((replaced) =>
      this.server.setSecureContext({ ...tlsOptionsOf(replaced), minVersion: 'TLSv1.2' }),
    );
    this.server.on('secureConnection', (socket) => {
      const handshake = this.pendingHandshakes.get(remoteOf(socket));
      handshake?.settle();
      certificates.watch(socket, handshake?.material ?? material);
      options.onConnection(socket);
    });
    this.server.on('tlsClientError', (error, socket) => {
      this.warnings.warn({ remote: remoteOf(socket) }, `a TLS handshake failed: ${describeTlsError(error)}`);
      socket.destroy();
    });
  }

  /** Takes over a connection. Any bytes that were already read from it must have been put back with `unshift`. */
  accept(socket: Socket): void {
    const remote = remoteOf(socket);
    if (this.pendingHandshakes.size >= descriptorBudget().pendingSockets) this.dropOldest();
    const timer = setTimeout(() => socket.destroy(), this.options.handshakeMs ?? DEFAULT_HANDSHAKE_MS);
    const settle = (): void => {
      clearTimeout(timer);
      if (this.pendingHandshakes.get(remote)?.socket === socket) this.pendingHandshakes.delete(remote);
    };
    this.pendingHandshakes.set(remote, { socket, settle, material: this.options.certificates.material });
    // Ignore errors until the connection has an owner. A failed socket is simply never handed over.
    socket.on('error', () => undefined);
    socket.once('close', settle);
    this.beginHandshake(socket, settle, false);
  }

  /** Aborts the handshakes that are in progress. */
  close(): void {
    for (const { socket } of this.pendingHandshakes.values()) socket.destroy();
  }

  private beginHandshake(socket: Socket, settle: () => void, readable: boolean): void {
    const firstChunk = socket.read() as Buffer | null;
    if (firstChunk === null || firstChunk.length === 0) {
      // A `readable` event without data means that the other side has closed the connection.
      if (readable) socket.destroy();
      else socket.once('readable', () => this.beginHandshake(socket, settle, true));
      return;
    }
    socket.unshift(firstChunk);
    if (firstChunk[0] === TLS_HANDSHAKE_BYTE) {
      this.server.emit('connection', socket);
      return;
    }
    settle();
    this.options.onConnection(socket);
  }

  private dropOldest(): void {
    const [oldest] = this.pendingHandshakes.values();
    if (oldest === undefined) return;
    this.warnings.warn({}, `${this.pendingHandshakes.size} TLS handshakes are in progress: gave up the oldest`);
    oldest.settle();
    oldest.socket.destroy();
  }
}

function remoteOf(socket: Socket): string {
  return `${socket.remoteAddress ?? 'unknown'}:${socket.remotePort ?? 0}`;
}
