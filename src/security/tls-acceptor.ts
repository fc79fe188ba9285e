import type { Socket } from 'node:net';
import { createServer, type Server } from 'node:tls';
import { systemClock } from '../platform/environment';
import { LogAllowance } from '../platform/log-allowance';
import type { LiveCertificates } from './live-certificates';
import { describeTlsError } from './tls-errors';
import { tlsOptionsOf } from './tls-material';

/** First byte of a TLS handshake record. */
const TLS_RECORD = 0x16;
const DEFAULT_HANDSHAKE_MS = 10_000;
const DEFAULT_MAX_HANDSHAKES = 512;

export interface TlsAcceptorOptions {
  /** New connections get the newest ones. */
  readonly certificates: LiveCertificates;
  /** Protocols of the application (ALPN), the preferred one first. */
  readonly protocols?: string[];
  /** Takes the connection. It is a `TLSSocket`, or the plain socket if the other end does not begin with TLS. */
  readonly onConnection: (socket: Socket) => void;
  /** Time limit for a handshake, milliseconds. */
  readonly handshakeMs?: number;
  /** Handshakes at a time. Beyond, the oldest is given up. */
  readonly maxHandshakes?: number;
}

/**
 * The server's side of TLS on connections that others have accepted. A certificate that is not valid does not end the handshake,
 * and neither does a client without TLS: the door refuses both in its own protocol, so that the caller reads the reason.
 */
export class TlsAcceptor {
  private readonly server: Server;
  /** Sockets in the handshake by remote address, oldest first, each with what stops its timer. */
  private readonly pending = new Map<string, { readonly socket: Socket; readonly settle: () => void }>();
  private readonly complaints: LogAllowance;

  constructor(private readonly options: TlsAcceptorOptions) {
    const { certificates, protocols } = options;
    const { material } = certificates;
    this.complaints = new LogAllowance(systemClock, certificates.events);
    this.server = createServer({
      ...tlsOptionsOf(material),
      minVersion: 'TLSv1.2',
      requestCert: material.ca !== undefined,
      rejectUnauthorized: false,
      ...(protocols && { ALPNProtocols: protocols }),
    });
    certificates.follow((replaced) =>
      this.server.setSecureContext({ ...tlsOptionsOf(replaced), minVersion: 'TLSv1.2' }),
    );
    this.server.on('secureConnection', (socket) => {
      this.pending.get(remoteOf(socket))?.settle();
      options.onConnection(socket);
    });
    this.server.on('tlsClientError', (error, socket) => {
      this.complaints.warn({ remote: remoteOf(socket) }, `a TLS handshake failed: ${describeTlsError(error)}`);
      socket.destroy();
    });
  }

  /** Takes over a connection from which nothing has been read, or from which what was read has been put back. */
  accept(socket: Socket): void {
    const remote = remoteOf(socket);
    if (this.pending.size >= (this.options.maxHandshakes ?? DEFAULT_MAX_HANDSHAKES)) this.dropOldest();
    const timer = setTimeout(() => socket.destroy(), this.options.handshakeMs ?? DEFAULT_HANDSHAKE_MS);
    const settle = (): void => {
      clearTimeout(timer);
      if (this.pending.get(remote)?.socket === socket) this.pending.delete(remote);
    };
    this.pending.set(remote, { socket, settle });
    // Until the connection has an owner, an error only means that it will get none.
    socket.on('error', () => undefined);
    socket.once('close', settle);
    this.begin(socket, settle, false);
  }

  /** Gives up the handshakes that are under way. */
  close(): void {
    for (const { socket } of this.pending.values()) socket.destroy();
  }

  private begin(socket: Socket, settle: () => void, readable: boolean): void {
    const first = socket.read() as Buffer | null;
    if (first === null || first.length === 0) {
      // Readable without a byte: the other side has closed.
      if (readable) socket.destroy();
      else socket.once('readable', () => this.begin(socket, settle, true));
      return;
    }
    socket.unshift(first);
    if (first[0] === TLS_RECORD) {
      this.server.emit('connection', socket);
      return;
    }
    settle();
    this.options.onConnection(socket);
  }

  private dropOldest(): void {
    const [oldest] = this.pending.values();
    if (oldest === undefined) return;
    this.complaints.warn({}, `${this.pending.size} TLS handshakes are under way: gave up the oldest`);
    oldest.settle();
    oldest.socket.destroy();
  }
}

function remoteOf(socket: Socket): string {
  return `${socket.remoteAddress ?? 'unknown'}:${socket.remotePort ?? 0}`;
}
