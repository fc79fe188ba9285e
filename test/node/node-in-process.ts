import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../../src/bench/free-ports';
import { LedgerClient, type GroupStatus } from '../../src/client';
import type { Rules } from '../../src/ledger/rules-versions';
import { nodeConfig } from '../../src/node/config/node-config';
import { mergeSources } from '../../src/node/config/sources';
import { LedgerNode, type ProgramParts } from '../../src/node/ledger-node';
import { auditAndClose } from '../support/final-audit';
import { recordedEvents, type RecordedEvents } from './recorded-events';

const POLL_MS = 25;
/** Generous, because a busy machine can be many times slower than an idle one. */
const CALL_TIMEOUT_MS = 60_000;

/**
 * Runs complete nodes in this process, with real sockets and disks, so that each can simulate a different program
 * version.
 */
export class NodesInProcess {
  readonly folder = mkdtempSync(join(tmpdir(), 'ledger-nodes-'));

  /** @param flags the flags for all nodes, without the leading dashes */
  constructor(private readonly flags: Readonly<Record<string, string | boolean>> = {}) {}
  private readonly running = new Map<string, LedgerNode>();
  private readonly addresses = new Map<string, readonly [string, string]>();
  private readonly events = new Map<string, RecordedEvents>();
  readonly failures: unknown[] = [];
  /** A test that breaks the books on purpose sets this, so that it does not end with the audit. */
  hasBrokenBooks = false;

  /**
   * Starts a node with this name. The first node bootstraps the cluster, and the others join it. Rejects if the node
   * fails to start.
   */
  async start(name: string, rules: Rules, parts: Omit<ProgramParts, 'rules'> = {}): Promise<RecordedEvents> {
    const [rpc, gossip] = this.addresses.get(name) ?? (await this.newAddresses(name));
    const others = [...this.addresses].filter(([other]) => other !== name).map(([, [, address]]) => address);
    const joining = others.length > 0 ? { 'start-join-addrs': others.join(',') } : { bootstrap: true };
    const raw = {
      'node-name': name,
      'data-dir': join(this.folder, name),
      'rpc-addr': rpc,
      'bind-addr': gossip,
      'http-addr': 'off',
      'database-url': 'off',
      'log-level': 'fatal',
      ...joining,
      ...this.flags,
    };
    const events = recordedEvents();
    this.events.set(name, events);
    const fatal = (error: unknown): void => void this.failures.push(error);
    const node = new LedgerNode(nodeConfig(mergeSources(raw, {}, undefined), false), events, fatal, {
      rules,
      ...parts,
    });
    this.running.set(name, node);
    try {
      await node.start();
    } catch (error) {
      await this.stop(name);
      throw error;
    }
    return events;
  }

  async stop(name: string): Promise<void> {
    await this.running.get(name)?.stop();
    this.running.delete(name);
  }

  /** Returns the node itself, for tests that need more than its API offers. */
  node(name: string): LedgerNode {
    return this.running.get(name) as LedgerNode;
  }

  /** Returns what the node has logged since its last start, even if that has not ended yet. */
  eventsOf(name: string): RecordedEvents | undefined {
    return this.events.get(name);
  }

  address(name: string): string {
    return (this.addresses.get(name) as readonly [string, string])[0];
  }

  client(name: string): Promise<LedgerClient<'return'>> {
    return LedgerClient.connect({
      addresses: [this.address(name)],
      timeoutMs: CALL_TIMEOUT_MS,
      attemptTimeoutMs: CALL_TIMEOUT_MS,
      refusals: 'return',
    });
  }

  async status(name: string): Promise<GroupStatus> {
    const client = await this.client(name);
    try {
      const [server] = await client.status({ stateHash: true });
      if (!server?.status) throw new Error(`${name} does not answer: ${server?.error.message ?? ''}`);
      return server.status.groups[0] as GroupStatus;
    } finally {
      await client.close();
    }
  }

  /** Returns the numbers of the groups that the node leads. */
  async groupsLedBy(name: string): Promise<number[]> {
    const client = await this.client(name);
    try {
      const [server] = await client.status();
      return (server?.status?.groups ?? []).filter(({ role }) => role === 'leader').map(({ group }) => group);
    } finally {
      await client.close();
    }
  }

  /** Waits until the status of every running node satisfies the condition. */
  async untilAll(what: string, condition: (status: GroupStatus) => boolean, timeoutMs = 100_000): Promise<void> {
    const deadline = performance.now() + timeoutMs;
    for (const name of this.running.keys()) {
      for (let status = await this.status(name); !condition(status); status = await this.status(name)) {
        if (performance.now() > deadline)
          throw new Error(`Waited in vain for ${what}: ${name} is ${JSON.stringify(status)}`);
        await new Promise((resolve) => setTimeout(resolve, POLL_MS));
      }
    }
  }

  async untilVoters(asked: string, count: number, timeoutMs = 100_000): Promise<void> {
    const client = await this.client(asked);
    const deadline = performance.now() + timeoutMs;
    try {
      while ((await client.members()).filter(({ suffrage }) => suffrage === 'voter').length !== count) {
        if (performance.now() > deadline) throw new Error(`Waited in vain for ${count} voters.`);
        await new Promise((resolve) => setTimeout(resolve, POLL_MS));
      }
    } finally {
      await client.close();
    }
  }

  async close(): Promise<void> {
    const nodes = Array.from(this.running, ([name, node]) => ({ name, node }));
    await auditAndClose(this.hasBrokenBooks ? [] : nodes, async () => {
      for (const name of [...this.running.keys()]) await this.stop(name);
      rmSync(this.folder, { recursive: true, force: true, maxRetries: 3 });
    });
    if (this.failures.length > 0) throw this.failures[0];
  }

  private async newAddresses(name: string): Promise<readonly [string, string]> {
    const addresses = (await freePorts(2)).map((port) => `127.0.0.1:${port}`) as [string, string];
    this.addresses.set(name, addresses);
    return addresses;
  }
}
