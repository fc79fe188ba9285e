import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../../../src/bench/free-ports';
import { NodeProcess } from '../../../src/bench/node-process';
import { STEADY } from '../../support/cluster-process';
import { auditAndKill } from '../../support/final-audit';

const PEER_FIRST_BYTE = 0x01;

/**
 * Three nodes whose advertised addresses work only for each other. The address of node-2 resets a client's connection,
 * and the other two never answer. Only node-2, a follower, has a projection.
 */
export class HiddenCluster {
  readonly folder = mkdtempSync(join(tmpdir(), 'ledger-hidden-'));
  readonly nodes: NodeProcess[] = [];
  private readonly servers: Server[] = [];
  private readonly sockets = new Set<Socket>();

  async start(flags: readonly string[], { hasProjection = true } = {}): Promise<void> {
    for (const name of ['node-1', 'node-2', 'node-3']) {
      const ports = await freePorts(5);
      const [rpc = '', advertised = '', gossip = '', http = '', closed = ''] = ports.map((port) => `127.0.0.1:${port}`);
      const server = createServer((socket) => this.admitPeer(socket, ports[0]!, name !== 'node-2'));
      this.servers.push(server);
      await once(server.listen(ports[1], '127.0.0.1'), 'listening');
      const own = ['--advertise-rpc-addr', advertised, '--advertise-http-addr', closed];
      if (name !== 'node-2' || !hasProjection) own.push('--database-url', 'off');
      const first = this.nodes[0] ? ['--start-join-addrs', this.nodes[0].addresses.gossip] : ['--bootstrap'];
      const node = new NodeProcess(name, { rpc, gossip, http }, this.folder, [...STEADY, ...own, ...flags], {
        first,
        again: [],
      });
      this.nodes.push(node);
      node.start();
      await node.untilReady(120_000);
    }
  }

  private admitPeer(socket: Socket, port: number, isSilent: boolean): void {
    this.sockets.add(socket);
    socket.on('error', () => socket.destroy()).on('close', () => this.sockets.delete(socket));
    socket.once('data', (first: Buffer) => {
      if (first[0] === PEER_FIRST_BYTE) {
        const upstream = connect(port, '127.0.0.1').on('error', () => socket.destroy());
        socket.on('close', () => upstream.destroy());
        upstream.setNoDelay().write(first);
        socket.setNoDelay().pipe(upstream).pipe(socket);
      } else if (!isSilent) socket.resetAndDestroy();
    });
  }

  async close(): Promise<void> {
    await auditAndKill(this.nodes);
    for (const socket of this.sockets) socket.destroy();
    await Promise.all(this.servers.map((server) => once(server.close(), 'close')));
    await rm(this.folder, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 });
  }
}
