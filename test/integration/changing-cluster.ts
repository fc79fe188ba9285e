import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { freePorts } from '../../src/bench/free-ports';
import { LedgerClient, type MemberView } from '../../src/client';
import { type NodeAddresses } from '../../src/bench/node-process';
import { NodeCommand } from '../cli/node-command';
import { STEADY } from '../support/cluster-process';
import { auditAndKill } from '../support/final-audit';
import { NodeInProcess } from '../support/node-in-process';
import { SLOW_HEARTBEATS } from '../support/slow-heartbeats';

const TIMEOUT_MS = 120_000;
/** Each poll opens a connection, which takes CPU time from the nodes. */
const POLL_MS = 100;

export interface MemberOptions {
  readonly flags?: readonly string[];
  /** Flags for the first start, with an empty data directory. By default the node joins the others. */
  readonly first?: readonly string[];
  /** Flags for restarts. By default the node joins the others. */
  readonly again?: readonly string[];
}

/** A cluster whose nodes join, leave, change addresses and return. */
export class ChangingCluster {
  readonly folder = mkdtempSync(join(tmpdir(), 'ledger-members-'));
  private readonly nodes = new Map<string, NodeInProcess>();

  /** @param processes the nodes that need a process, because the test kills them */
  constructor(private readonly processes: readonly string[]) {}

  /** Starts a new node, or restarts a stopped one under its old name at new addresses. */
  async start(name: string, { flags = [], first, again }: MemberOptions = {}): Promise<NodeInProcess> {
    const addresses = await this.newAddresses();
    const others = [...this.nodes.values()].filter((node) => node.name !== name).map((node) => node.addresses.gossip);
    const joining = others.length > 0 ? ['--start-join-addrs', others.join(',')] : [];
    const all = ['--database-url', 'off', ...STEADY, ...SLOW_HEARTBEATS, ...flags];
    const node = new NodeInProcess(name, addresses, this.folder, all, {
      first: first ?? joining,
      again: again ?? joining,
    });
    node.getsProcess = this.processes.includes(name);
    this.nodes.set(name, node);
    node.start();
    return node;
  }

  node(name: string): NodeInProcess {
    const node = this.nodes.get(name);
    if (!node) throw new Error(`No node was named ${name}.`);
    return node;
  }

  /** Names of all nodes that were ever started. */
  get names(): readonly string[] {
    return [...this.nodes.keys()];
  }

  /** Starts a node that is expected to exit by itself. */
  async startAlone(name: string, folder: string, flags: readonly string[]): Promise<NodeCommand> {
    const { rpc, gossip, http } = await this.newAddresses();
    const addresses = ['--rpc-addr', rpc, '--bind-addr', gossip, '--http-addr', http, '--database-url', 'off'];
    return new NodeCommand(['--node-name', name, '--data-dir', join(this.folder, folder), ...addresses, ...flags]);
  }

  /** Runs a request with a client that connects only to this node. */
  async ask<T>(name: string, question: (client: LedgerClient<'return'>) => Promise<T>): Promise<T> {
    const client = await LedgerClient.connect({
      addresses: [this.node(name).addresses.rpc],
      timeoutMs: 30_000,
      refusals: 'return',
    });
    try {
      return await question(client);
    } finally {
      await client.close();
    }
  }

  /** The members as node `asked` sees them, by name. */
  async members(asked = 'node-1'): Promise<Map<string, MemberView>> {
    const members = await this.ask(asked, (client) => client.members());
    return new Map(members.filter(({ suffrage }) => suffrage !== 'none').map((member) => [member.name, member]));
  }

  async voters(asked = 'node-1'): Promise<string[]> {
    const members = await this.members(asked);
    return [...members.values()].filter(({ suffrage }) => suffrage === 'voter').map(({ name }) => name);
  }

  /** Waits until the member list, as one node sees it, meets a condition. A failure shows the last list. */
  async until(
    what: string,
    condition: (members: Map<string, MemberView>) => boolean,
    asked = 'node-1',
  ): Promise<Map<string, MemberView>> {
    let members = new Map<string, MemberView>();
    await this.node(asked).until(what, TIMEOUT_MS, async () => {
      members = await this.members(asked);
      if (condition(members)) return true;
      await pause(POLL_MS);
      return false;
    });
    return members;
  }

  untilVoter(name: string, asked?: string): Promise<Map<string, MemberView>> {
    return this.until(`${name} to vote`, (members) => members.get(name)?.suffrage === 'voter', asked);
  }

  async leader(asked = 'node-1'): Promise<string> {
    const members = await this.until('a leader', (found) => [...found.values()].some((one) => one.isLeader), asked);
    return [...members.values()].find((one) => one.isLeader)?.name as string;
  }

  /** Returns the parsed log lines of a node. */
  lines(name: string): Record<string, unknown>[] {
    const text = this.node(name).log(1 << 22);
    const whole = text.split('\n').filter((line) => line.startsWith('{') && line.endsWith('}'));
    return whole.map((line) => JSON.parse(line) as Record<string, unknown>);
  }

  /** Returns the membership changes that any leader made, oldest first, such as `addLearner node-2`. */
  changes(): string[] {
    const all = [...this.nodes.keys()].flatMap((name) => this.lines(name));
    return all
      .filter((line) => line['msg'] === 'changing the membership')
      .sort((a, b) => String(a['time']).localeCompare(String(b['time'])))
      .map((line) => `${String(line['change'])} ${String(line['node'])}`);
  }

  /** Audits and stops all processes, so that none of their files stay open. */
  async stopAll(): Promise<void> {
    await auditAndKill([...this.nodes.values()]);
  }

  async close(): Promise<void> {
    await this.stopAll();
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 3 });
  }

  private async newAddresses(): Promise<NodeAddresses> {
    const [rpc, gossip, http] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`) as [string, string, string];
    return { rpc, gossip, http };
  }
}
