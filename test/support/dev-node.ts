import { randomUUID } from 'node:crypto';
import { freePorts } from '../../src/bench/free-ports';
import { NodeCommand } from '../cli/node-command';
import { auditAndClose, auditedChild } from './final-audit';
import { until } from './until';

const DEMO_TIMEOUT_MS = 550_000;

interface DevNodeOptions {
  /** Without this, the node gets `--database-url off`. */
  readonly hasDatabase?: boolean;
  readonly flags?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

/** Runs the built `ledger-node --dev` in its own process. Tests reach it only through three loopback ports. */
export class DevNode {
  readonly rpc: string;
  readonly http: string;
  private readonly process: NodeCommand;
  private paid = 0;

  private constructor(
    readonly rpcPort: number,
    readonly gossipPort: number,
    readonly httpPort: number,
    { hasDatabase = false, flags = [], env = {} }: DevNodeOptions,
  ) {
    this.rpc = `127.0.0.1:${rpcPort}`;
    this.http = `127.0.0.1:${httpPort}`;
    const addresses = ['--rpc-addr', this.rpc, '--bind-addr', `127.0.0.1:${gossipPort}`, '--http-addr', this.http];
    const database = hasDatabase ? [] : ['--database-url', 'off'];
    this.process = new NodeCommand(['--dev', ...database, ...addresses, ...flags], { env });
  }

  /** Resolves once the node is ready. */
  static async start(options: DevNodeOptions = {}): Promise<DevNode> {
    const [rpc, gossip, http] = (await freePorts(3)) as [number, number, number];
    const node = new DevNode(rpc, gossip, http, options);
    try {
      await node.process.waitForLog('serving', 100_000);
      await until('the node is ready', async () => (await node.request('GET', '/readyz')).status === 200);
    } catch (error) {
      node.process.signal('SIGKILL');
      throw error;
    }
    return node;
  }

  /** Waits until a node with `--demo` has its data, and returns the path of the demo's bank statement. */
  async untilDemoData(): Promise<string> {
    const message = 'the demo data is ready; open the console at the HTTP address';
    return String((await this.process.waitForLog(message, DEMO_TIMEOUT_MS))['statement']);
  }

  /** Sends an HTTP request and returns the complete response. */
  async request(method: string, path: string, body?: string): Promise<{ status: number; body: string }> {
    const init = body === undefined ? { method } : { method, body };
    const response = await fetch(`http://${this.http}${path}`, init);
    return { status: response.status, body: await response.text() };
  }

  /** Returns the offset that the next record will get. */
  async nextOffset(): Promise<number> {
    const { body } = await this.request('GET', '/metrics');
    const found = /^ledger_log_next_offset\{group="0"\} (\d+)$/m.exec(body);
    if (!found) throw new Error(`The metrics do not say how far the log is:\n${body}`);
    return Number(found[1]);
  }

  /** Transfers one cent from Alice to Bob, and checks that it arrived. */
  async pay(): Promise<void> {
    const id = randomUUID();
    const body = JSON.stringify({ from: 'Alice', to: 'Bob', amount: '0.01', request_id: id });
    const { status } = await this.request('POST', '/api/v1/transfers', body);
    if (status !== 201) throw new Error(`A normal transfer was answered with ${status}.`);
    this.paid += 1;
    const balance = JSON.parse((await this.request('GET', '/api/v1/accounts/Bob/balance')).body) as { posted: string };
    const expected = (this.paid / 100).toFixed(2);
    if (balance.posted !== expected) throw new Error(`Bob has ${balance.posted}, but was paid ${expected}.`);
  }

  /** Returns the log lines that report unexpected errors. */
  unexpectedErrors(): unknown[] {
    return this.process.lines().filter((line) => Number(line['level']) >= 50);
  }

  /** Audits and stops the node, unless it has ended already, and returns its exit status. */
  async stop(): Promise<number | null> {
    const { code } = await auditAndClose([auditedChild('the node', this.process.child)], () => {
      this.process.signal('SIGTERM');
      return this.process.ended;
    });
    return code;
  }
}
