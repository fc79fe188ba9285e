import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { PEER_PREFACE } from '../../src/raft/transport/frame';
import { FrameReader } from '../../src/raft/transport/frame-reader';
import { decodeHello, MAX_HANDSHAKE_FRAME_BYTES } from '../../src/raft/transport/hello';
import type { Link, Links } from './links';

/** The endpoint name of every connection that does not come from a node. */
export const CLIENT = 'client';

/**
 * A proxy in front of a node's RPC or HTTP port. Peers send their name when they connect, which determines the link that the
 * connection uses. The proxy never modifies the data.
 */
export class TcpProxy {
  private server: Server | undefined;
  /**
   * All sockets, including those whose peer has not sent its name yet, since a paused socket does not notice a reset.
   */
  private readonly sockets = new Set<Socket>();

  constructor(
    private readonly name: string,
    private readonly port: number,
    private readonly targetPort: number,
    private readonly links: Links,
  ) {}

  async listen(): Promise<void> {
    if (this.server) return;
    const server = createServer({ noDelay: true }, (socket) => void this.accepted(socket));
    this.server = server;
    server.listen(this.port, '127.0.0.1');
    await once(server, 'listening');
  }

  /** Acts like a host whose process has exited: resets existing connections and refuses new ones. */
  refuse(): void {
    this.server?.close();
    this.server = undefined;
    for (const connection of this.links.connections) if (connection.from === this.name) connection.destroy();
    for (const socket of this.sockets) resetSocket(socket);
  }

  private keep(socket: Socket): void {
    this.sockets.add(socket);
    socket.once('close', () => this.sockets.delete(socket));
  }

  private async accepted(near: Socket): Promise<void> {
    near.on('error', () => undefined);
    this.keep(near);
    const greeting = await greetingOf(near);
    if (near.destroyed || !this.server) {
      near.destroy();
      return;
    }
    const far = connect({ port: this.targetPort, host: '127.0.0.1', noDelay: true });
    far.on('error', () => near.destroy());
    this.keep(far);
    const { links, name } = this;
    const from = greeting.name;
    const connection = { from, to: name, destroy: () => [near, far].forEach(resetSocket) };
    links.connections.add(connection);
    near.once('close', () => links.connections.delete(connection));
    await Promise.all([
      pump(near, far, links.between(from, name), greeting.head),
      pump(far, near, links.between(name, from), Buffer.alloc(0)),
    ]);
  }
}

/** Resets a socket, or destroys it if it is already closing: that reset would fail and make Node hang at exit. */
function resetSocket(socket: Socket): void {
  if (socket.writableEnded) socket.destroy();
  else socket.resetAndDestroy();
}

interface Greeting {
  readonly name: string;
  /** The bytes that were read to determine the name. */
  readonly head: Buffer;
}

function greetingOf(socket: Socket): Promise<Greeting> {
  const reader = new FrameReader(MAX_HANDSHAKE_FRAME_BYTES);
  let head = Buffer.alloc(0);
  return new Promise((resolve) => {
    const done = (name: string): void => {
      socket.removeAllListeners('data').removeListener('close', gone).pause();
      resolve({ name, head });
    };
    const gone = (): void => done(CLIENT);
    socket.once('close', gone);
    socket.on('data', (chunk: Buffer) => {
      const isFirst = head.length === 0;
      head = Buffer.concat([head, chunk]);
      if (head[0] !== PEER_PREFACE) {
        done(CLIENT);
        return;
      }
      reader.feed(isFirst ? chunk.subarray(1) : chunk);
      const hello = reader.next();
      if (hello) done(decodeHello(hello.body).nodeName);
    });
  });
}

/** Forwards one direction over its link until the sender closes. While the link is cut, even the close is held back. */
async function pump(from: Socket, to: Socket, link: Link, head: Buffer): Promise<void> {
  let arrived: Promise<unknown> = Promise.resolve();
  try {
    if (head.length > 0) {
      await link.carry(head.length);
      to.write(head);
    }
    for await (const chunk of from as AsyncIterable<Buffer>) {
      await link.send(chunk.length);
      if (to.destroyed) break;
      // Several chunks travel at once, as on a real link.
      arrived = Promise.all([arrived, link.travel()]).then(() => to.destroyed || to.write(chunk));
      if (to.writableNeedDrain) await drainedOrClosed(to);
    }
  } catch {
    // Broken connections are expected here. The other end is notified below.
  }
  await arrived;
  await link.untilOpen();
  to.destroy();
  from.destroy();
}

/** Resolves on `drain` or `close`, whichever comes first, and removes the listener for the other event. */
async function drainedOrClosed(socket: Socket): Promise<void> {
  const other = new AbortController();
  const { signal } = other;
  try {
    await Promise.race([once(socket, 'drain', { signal }), once(socket, 'close', { signal })]);
  } finally {
    other.abort();
  }
}
