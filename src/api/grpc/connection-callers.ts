import type { Http2Session } from 'node:http2';
import type { Socket } from 'node:net';
import { callerOfCertificate, type ConnectionCaller } from '../../security/connection-caller';
import type { Connection } from '../limits/connections';

export interface ClientConnection {
  /** The client's address and port. */
  readonly peer: string;
  readonly caller: ConnectionCaller;
  readonly connection: Connection;
}

/** Who opened each connection. It is read from the certificate once, not with every call. */
export class ConnectionCallers {
  private readonly byPeer = new Map<string, ClientConnection>();
  private readonly bySession = new WeakMap<Http2Session, ClientConnection>();

  add(connection: Connection): void {
    const { socket } = connection;
    const key = keyOf(socket);
    const peer = `${socket.remoteAddress}:${socket.remotePort}`;
    const client = { peer, caller: callerOfCertificate(socket), connection };
    this.byPeer.set(key, client);
    socket.once('close', () => {
      // The next connection may have come from the same port already.
      if (this.byPeer.get(key) === client) this.byPeer.delete(key);
    });
  }

  /** Undefined if the connection has closed. */
  of(session: Http2Session | undefined): ClientConnection | undefined {
    if (session === undefined) return undefined;
    let client = this.bySession.get(session);
    if (client === undefined && !session.destroyed) {
      // A session shows only a proxy of its socket.
      client = this.byPeer.get(keyOf(session.socket));
      if (client) this.bySession.set(session, client);
    }
    return client;
  }
}

/** One client port can be connected to several addresses of this machine at once. */
function keyOf({ remoteAddress, remotePort, localAddress }: Socket): string {
  return `${remoteAddress}:${remotePort} ${localAddress}`;
}
