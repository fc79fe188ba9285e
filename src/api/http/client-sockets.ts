/** Per-connection state of the HTTP server. */
import { type ServerResponse } from 'node:http';
import { type Socket } from 'node:net';
import { callerOfCertificate, type ConnectionCaller } from '../../security/connection-caller';
import { type Connection } from '../../service/limits/connections';
import { type Limiter } from '../../service/limits/limiter';

export interface ClientSocket {
  readonly connection: Connection;
  readonly caller: ConnectionCaller;
  /** Responses of pipelined requests that wait for an earlier response. */
  readonly queued: Set<ServerResponse>;
}

export class ClientSockets {
  private readonly clients = new WeakMap<Socket, ClientSocket>();

  constructor(private readonly limiter: Limiter) {}

  /** Registers a connection. Call it once the TLS handshake is done. */
  add(socket: Socket): ClientSocket {
    const queued = new Set<ServerResponse>();
    const client = { connection: this.limiter.connect(socket), caller: callerOfCertificate(socket), queued };
    this.clients.set(socket, client);
    socket.once('close', () => {
      // When a socket closes, Node.js closes only the response that is being sent. Destroy the queued responses too, or
      // they would never release their quotas.
      for (const response of queued) response.destroy().emit('close');
    });
    return client;
  }

  /**
   * Returns the connection of a new request. Also ensures that `response` emits `close`, even if it is still queued
   * behind another response.
   */
  of(response: ServerResponse): ClientSocket {
    const { socket } = response.req;
    const client = this.clients.get(socket) ?? this.add(socket);
    if (response.socket === null) {
      client.queued.add(response);
      response.once('socket', () => client.queued.delete(response));
    }
    return client;
  }
}
