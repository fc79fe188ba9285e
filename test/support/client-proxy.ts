import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { PEER_PREFACE } from '../../src/raft/transport/frame';

/** A TCP proxy in front of a node's RPC port. Its faults affect only clients, and never the other nodes. */
export class ClientProxy {
  /** The address of the node, to which new connections go. */
  target = '';
  /** A `silent` proxy accepts connections and forwards nothing. `refusing` closes them, and `resetting` resets them. */
  mode: 'open' | 'losing-responses' | 'silent' | 'refusing' | 'resetting' = 'open';
  /** The sockets of the clients since the last reset. A corked one holds back the responses. */
  readonly clients = new Set<Socket>();
  onClient: ((socket: Socket) => void) | undefined;
  private readonly server = createServer({ noDelay: true }, (socket) => {
    socket.on('error', () => socket.destroy());
    socket.once('data', (first: Buffer) => this.forward(socket, first));
  });

  get address(): string {
    return `127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  async listen(): Promise<void> {
    await once(this.server.listen(0, '127.0.0.1'), 'listening');
  }

  async holdRequests(ms: number): Promise<void> {
    for (const socket of this.clients) socket.pause();
    await pause(ms);
    for (const socket of this.clients) socket.resume();
  }

  /** Drops the connections of all clients, and lets them connect again. */
  reset(): void {
    for (const socket of this.clients) socket.destroy();
    this.clients.clear();
    this.mode = 'open';
  }

  close(): void {
    this.reset();
    this.server.close();
  }

  private forward(near: Socket, first: Buffer): void {
    const isClient = first[0] !== PEER_PREFACE;
    if (isClient) {
      this.clients.add(near);
      this.onClient?.(near);
      if (this.mode === 'refusing') near.destroy();
      if (this.mode === 'resetting') near.resetAndDestroy();
      if (near.destroyed || this.mode === 'silent') return;
    }
    const far = connect({ port: Number(this.target.split(':')[1]), host: '127.0.0.1', noDelay: true });
    far.on('error', () => near.destroy()).on('close', () => near.end());
    far.on('data', (bytes) => (isClient && this.mode === 'losing-responses') || near.write(bytes));
    far.write(first);
    near.on('close', () => far.destroy()).pipe(far);
  }
}
