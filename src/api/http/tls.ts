import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import type { LiveCertificates } from '../../security/live-certificates';
import { TlsAcceptor } from '../../security/tls-acceptor';

/**
 * Adds TLS in front of the HTTP server. `node:https` does the same, but it silently closes plaintext connections. Here
 * a plaintext connection gets a response that explains the problem.
 * @returns a function that aborts the handshakes in progress
 */
export function addTls(server: Server, certificates: LiveCertificates): () => void {
  const listeners = server.listeners('connection') as ((socket: Socket) => void)[];
  server.removeAllListeners('connection');
  const acceptor = new TlsAcceptor({
    certificates,
    protocols: ['http/1.1'],
    onConnection: (socket) => {
      for (const listener of listeners) listener.call(server, socket);
    },
  });
  server.on('connection', (socket) => acceptor.accept(socket));
  return () => acceptor.close();
}
