import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../../src/bench/free-ports';
import { NodeProcess } from '../../src/bench/node-process';
import { LedgerClient } from '../../src/client';
import { auditAndKill } from '../support/final-audit';
import type { SeededRandom } from '../support/seeded-random';
import type { Findings } from './findings';
import { Links } from './links';
import { TcpProxy } from './tcp-proxy';
import { UdpProxy } from './udp-proxy';

const PORTS_PER_NODE = 6;
const START_TIMEOUT_MS = 120_000;
/** Small limits, so that segments roll and snapshots are taken constantly. Retention is long enough for LogFollower. */
const FLAGS = [
  '--database-url',
  'off',
  '--log-level',
  'info',
  '--segment-bytes',
  '1MiB',
  '--snapshot-bytes',
  '1MiB',
  '--retention-bytes',
  '16MiB',
];

/** The state into which the soak test has put a node. */
export type Condition = 'up' | 'starting' | 'down' | 'suspended';

/** One node process, and the proxies in front of it. */
export class SoakNode {
  condition: Condition = 'down';
  /** Peak resident memory over all restarts of this node, in MiB. */
  peakMemory = 0;

  constructor(
    readonly name: string,
    readonly address: string,
    readonly httpAddress: string,
    readonly process: NodeProcess,
    private readonly proxies: readonly TcpProxy[],
    private readonly findings: Findings,
  ) {}

  /** Resolves when the node is serving requests. */
  async start(): Promise<void> {
    this.condition = 'starting';
    for (const proxy of this.proxies) await proxy.listen();
    this.process.start();
    await this.process.untilReady(START_TIMEOUT_MS).catch((error: Error) => this.findings.add('start', error.message));
    // The node may have been stopped or killed in the meantime.
    if (this.condition === 'starting') this.condition = 'up';
  }

  async kill(): Promise<void> {
    this.condition = 'down';
    await this.process.kill9();
    this.close();
  }

  async stop(): Promise<void> {
    this.condition = 'down';
    const { code, signal } = await this.process.stop().catch((error: Error) => {
      this.findings.add('stop', error.message);
      return { code: 0, signal: null };
    });
    this.close();
    if (code !== 0)
      this.findings.add('stop', `${this.name} ended with status ${code}, signal ${signal} when it was stopped`);
  }

  suspend(): void {
    this.condition = 'suspended';
    this.process.suspend();
  }

  resume(): void {
    this.condition = 'up';
    this.process.resume();
  }

  /** Samples the node's memory use and checks that it is still alive. */
  sample(): void {
    const { condition } = this;
    if (condition === 'down') return;
    if (!this.process.isRunning) {
      this.condition = 'down';
      this.findings.add('process', `${this.name} ended by itself. The end of its log:\n${this.process.log()}`);
      return;
    }
    this.peakMemory = Math.max(this.peakMemory, residentMebibytes(this.process.pid));
  }

  close(): void {
    for (const proxy of this.proxies) proxy.refuse();
  }
}

/**
 * A cluster of real node processes. All their connections and datagrams, including those of clients, are proxied here.
 */
export class SoakCluster {
  private constructor(
    readonly nodes: readonly SoakNode[],
    readonly links: Links,
    readonly gossip: UdpProxy,
    readonly folder: string,
  ) {}

  static async start(
    count: number,
    random: SeededRandom,
    findings: Findings,
    flags: readonly string[] = [],
  ): Promise<SoakCluster> {
    const folder = mkdtempSync(join(tmpdir(), 'ledger-soak-'));
    const links = new Links();
    const ports = await freePorts(count * PORTS_PER_NODE);
    const plans = Array.from({ length: count }, (_, at) => {
      const [rpc, gossip, http, toldRpc, toldGossip, toldHttp] = ports.slice(at * PORTS_PER_NODE);
      return {
        name: `node-${at + 1}`,
        rpc: rpc!,
        gossip: gossip!,
        http: http!,
        toldRpc: toldRpc!,
        toldGossip: toldGossip!,
        toldHttp: toldHttp!,
      };
    });
    const ends = plans.map(({ name, gossip, toldGossip }) => ({ name, port: gossip, advertisedPort: toldGossip }));
    const gossip = new UdpProxy(ends, links, random);
    await gossip.listen();
    const told = plans.map(({ toldGossip }) => loopback(toldGossip));
    const nodes = plans.map((plan, at) => {
      const others = ['--start-join-addrs', told.filter((_, other) => other !== at).join(',')];
      const own = { rpc: loopback(plan.rpc), gossip: loopback(plan.gossip), http: loopback(plan.http) };
      const advertised = [
        '--advertise-rpc-addr',
        loopback(plan.toldRpc),
        '--advertise-addr',
        loopback(plan.toldGossip),
      ];
      const joining = { first: at === 0 ? ['--bootstrap'] : others, again: others };
      const process = new NodeProcess(plan.name, own, folder, [...FLAGS, ...flags, ...advertised], joining);
      const proxies = [
        new TcpProxy(plan.name, plan.toldRpc, plan.rpc, links),
        new TcpProxy(plan.name, plan.toldHttp, plan.http, links),
      ];
      return new SoakNode(plan.name, loopback(plan.toldRpc), loopback(plan.toldHttp), process, proxies, findings);
    });
    const cluster = new SoakCluster(nodes, links, gossip, folder);
    await nodes[0]!.start();
    await Promise.all(nodes.slice(1).map((node) => node.start()));
    await cluster.untilAllVote();
    return cluster;
  }

  /**
   * Waits until all nodes are voters. A serving node may still be a learner, and fewer voters tolerate fewer faults.
   */
  private async untilAllVote(): Promise<void> {
    const client = await LedgerClient.connect({
      addresses: this.addresses,
      timeoutMs: START_TIMEOUT_MS,
      refusals: 'return',
    });
    try {
      await this.nodes[0]!.process.until('all nodes to be voters', START_TIMEOUT_MS, async () => {
        const voters = (await client.members()).filter(({ suffrage }) => suffrage === 'voter');
        return voters.length === this.nodes.length;
      });
    } finally {
      await client.close();
    }
  }

  /** The addresses to give to clients. */
  get addresses(): string[] {
    return this.nodes.map((node) => node.address);
  }

  node(name: string): SoakNode | undefined {
    return this.nodes.find((node) => node.name === name);
  }

  logs(): string {
    return this.nodes.map((node) => `--- ${node.name}\n${node.process.log(4_096)}`).join('\n');
  }

  async close(): Promise<void> {
    try {
      await auditAndKill(this.nodes.map((node) => node.process));
    } finally {
      for (const node of this.nodes) node.close();
      this.gossip.close();
      rmSync(this.folder, { recursive: true, force: true, maxRetries: 3 });
    }
  }
}

function loopback(port: number): string {
  return `127.0.0.1:${port}`;
}

/** Returns 0 if the process has exited or the operating system does not report its memory. */
function residentMebibytes(pid: number | undefined): number {
  try {
    const status = readFileSync(`/proc/${pid}/status`, 'utf8');
    return Math.round(Number(/^VmRSS:\s+(\d+) kB$/m.exec(status)?.[1] ?? 0) / 1024);
  } catch {
    return 0;
  }
}
