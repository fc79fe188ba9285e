import type { Http2Session } from 'node:http2';
import type { Socket } from 'node:net';
import { callerOfCertificate, type ConnectionCaller } from '../../../security/connection-caller';
import type { Connection } from '../../../service/limits/connections';

export interface ClientConnection {
  /** The client's address and port. */
  readonly peer: string;
  readonly caller: ConnectionCaller;
  readonly connection: Connection;
}

/**
 * Remembers the caller of each connection, so that the client certificate is read once per connection instead of once
 * per call.
 */
export class ConnectionCallers {
  private readonly connectionsByPeer = new Map<string, ClientConnection>();
  private readonly connectionsBySession = new WeakMap<Http2Session, ClientConnection>();

  add(connection: Connection): void {
    const { socket } = connection;
    const key = keyOf(socket);
    const peer = `${socket.remoteAddress}:${socket.remotePort}`;
    const client = { peer, caller: callerOfCertificate(socket), connection };
    this.connectionsByPeer.set(key, client);
    socket.once('close', () => {
      // A new connection from the same port may already have replaced this entry.
      if (this.connectionsByPeer.get(key) === client) this.connectionsByPeer.delete(key);
    });
  }

  /** Returns the client connection of an HTTP/2 session, or undefined if the connection has closed. */
  of(session: Http2Session | undefined): ClientConnection | undefined {
    if (session === undefined) return undefined;
    let client = this.connectionsBySession.get(session);
    if (client === undefined && !session.destroyed) {
      // A session exposes only a proxy of its socket, so look the connection up by address.
      client = this.connectionsByPeer.get(keyOf(session.socket));
      if (client) this.connectionsBySession.set(session, client);
    }
    return client;
  }
}

/**
 * Returns the key that identifies a connection. It includes the local address, because one client port can be connected
 * to several addresses of this machine.
 */
function keyOf({ remoteAddress, remotePort, localAddress }: Socket): string {
  return `${remoteAddress}:${remotePort} ${localAddress}`;
}
