import { mkdtempSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../../../src/bench/free-ports';
import { ClientProxy } from '../../support/client-proxy';
import { STEADY } from '../../support/cluster-process';
import { auditAndKill } from '../../support/final-audit';
import { NodeInProcess } from '../../support/node-in-process';

/**
 * Three nodes whose advertised addresses work only for each other. The address of node-2 resets a client's connection,
 * and the other two never answer. Only node-2, a follower, gets the database.
 */
export class HiddenCluster {
  readonly folder = mkdtempSync(join(tmpdir(), 'ledger-hidden-'));
  readonly nodes: NodeInProcess[] = [];
  private readonly proxies: ClientProxy[] = [];

  async start(flags: readonly string[], databaseUrl = 'off'): Promise<void> {
    for (const name of ['node-1', 'node-2', 'node-3']) {
      const ports = await freePorts(4);
      const [rpc = '', gossip = '', http = '', closed = ''] = ports.map((port) => `127.0.0.1:${port}`);
      const proxy = new ClientProxy();
      this.proxies.push(proxy);
      proxy.target = rpc;
      proxy.mode = name === 'node-2' ? 'resetting' : 'silent';
      await proxy.listen();
      const own = ['--advertise-rpc-addr', proxy.address, '--advertise-http-addr', closed];
      own.push('--database-url', name === 'node-2' ? databaseUrl : 'off');
      const first = this.nodes[0] ? ['--start-join-addrs', this.nodes[0].addresses.gossip] : ['--bootstrap'];
      const node = new NodeInProcess(name, { rpc, gossip, http }, this.folder, [...STEADY, ...own, ...flags], {
        first,
        again: [],
      });
      this.nodes.push(node);
      node.start();
      await node.untilReady(120_000);
    }
  }

  async close(): Promise<void> {
    await auditAndKill(this.nodes);
    for (const proxy of this.proxies) proxy.close();
    await rm(this.folder, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 });
  }
}
