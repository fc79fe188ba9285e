import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client, credentials, type MethodDefinition } from '@grpc/grpc-js';
import { freePorts } from '../../src/bench/free-ports';
import { NodeCommand } from '../cli/node-command';
import { call } from '../support/api-servers';
import { auditAndClose, auditedChild } from '../support/final-audit';

/** Runs `ledger-node --dev` in its own process. Tests reach it only from outside, through three loopback ports. */
export class DevNode {
  private paid = 0;

  private constructor(
    readonly rpcPort: number,
    readonly gossipPort: number,
    readonly httpPort: number,
    private readonly process: NodeCommand,
    private readonly folder: string,
    readonly grpc: Client,
  ) {}

  static async start(env: Readonly<Record<string, string>> = {}): Promise<DevNode> {
    const [rpc, gossip, http] = (await freePorts(3)) as [number, number, number];
    const folder = mkdtempSync(join(tmpdir(), 'ledger-dev-'));
    const addresses = { 'rpc-addr': rpc, 'bind-addr': gossip, 'http-addr': http };
    const flags = Object.entries(addresses).flatMap(([flag, port]) => [`--${flag}`, `127.0.0.1:${port}`]);
    const process = new NodeCommand(['--dev', '--database-url', 'off', ...flags], { env: { TMPDIR: folder, ...env } });
    const grpc = new Client(`127.0.0.1:${rpc}`, credentials.createInsecure(), { 'grpc.max_send_message_length': -1 });
    const node = new DevNode(rpc, gossip, http, process, folder, grpc);
    await process.waitForLog('serving');
    return node;
  }

  /** Sends an HTTP request and returns the complete response. */
  async http(method: string, path: string, body?: string): Promise<{ status: number; body: string }> {
    const init = body === undefined ? { method } : { method, body };
    const response = await fetch(`http://127.0.0.1:${this.httpPort}${path}`, init);
    return { status: response.status, body: await response.text() };
  }

  async ask<Request, Response>(method: MethodDefinition<Request, Response>, request: Request): Promise<Response> {
    return (await call(this.grpc, method, request)).response;
  }

  /** Returns the offset that the next record will get. */
  async nextOffset(): Promise<number> {
    const { body } = await this.http('GET', '/metrics');
    const found = /^ledger_log_next_offset\{group="0"\} (\d+)$/m.exec(body);
    if (!found) throw new Error(`The metrics do not say how far the log is:\n${body}`);
    return Number(found[1]);
  }

  /** Transfers one cent from Alice to Bob, and checks that it arrived. */
  async pay(): Promise<void> {
    const id = randomUUID();
    const body = JSON.stringify({ from: 'Alice', to: 'Bob', amount: '0.01', request_id: id });
    const { status } = await this.http('POST', '/api/v1/transfers', body);
    if (status !== 201) throw new Error(`A normal transfer was answered with ${status}.`);
    this.paid += 1;
    const balance = JSON.parse((await this.http('GET', '/api/v1/accounts/Bob/balance')).body) as { posted: string };
    const expected = (this.paid / 100).toFixed(2);
    if (balance.posted !== expected) throw new Error(`Bob has ${balance.posted}, but was paid ${expected}.`);
  }

  /** Returns the log lines that report unexpected errors. */
  unexpectedErrors(): unknown[] {
    return this.process.lines().filter((line) => Number(line['level']) >= 50);
  }

  /** Audits and stops the node and returns its exit status. */
  async stop(): Promise<number | null> {
    this.grpc.close();
    const { code } = await auditAndClose([auditedChild('the node', this.process.child)], () => {
      this.process.signal('SIGTERM');
      return this.process.ended;
    });
    rmSync(this.folder, { recursive: true, force: true });
    return code;
  }
}

/**
 * Provides one node for all tests of a file. After each test, it checks that the node is alive, that its log has not
 * grown, and that a normal transfer works. At the end, it checks that no unexpected error was logged and that the node
 * stops cleanly.
 */
export function attackedNode(): { readonly node: DevNode; logged(records: number): void } {
  let node: DevNode | undefined;
  let expected = 0;
  const theNode = (): DevNode => {
    if (!node) throw new Error('The node was not started.');
    return node;
  };
  beforeAll(async () => {
    node = await DevNode.start();
    await node.pay();
    expected = 1;
  });
  afterEach(async () => {
    const [was, is] = [expected, await theNode().nextOffset()];
    // Reset the baseline, so that one failing test does not fail the later ones.
    expected = is + 1;
    await theNode().pay();
    expect(is).toBe(was);
  });
  afterAll(async () => {
    const unexpectedErrors = theNode().unexpectedErrors();
    expect(await theNode().stop()).toBe(0);
    expect(unexpectedErrors).toEqual([]);
  });
  return {
    get node() {
      return theNode();
    },
    /** Declares how many records the test is expected to append: refusals that use up their ids. */
    logged: (records) => (expected += records),
  };
}
