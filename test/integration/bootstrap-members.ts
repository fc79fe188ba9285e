import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { freePorts } from '../../src/bench/free-ports';
import { NodeProcess } from '../../src/bench/node-process';
import { LedgerClient } from '../../src/client';
import { auditAndKill } from '../support/final-audit';
import { NodeInProcess } from '../support/node-in-process';
import { type SeededRandom } from '../support/seeded-random';

export interface BootstrapMembersOptions {
  readonly count: number;
  /**
   * Returns the flags, which are the same for all nodes. `addresses` lists all gossip addresses, separated by commas.
   */
  readonly flags: (addresses: string) => readonly string[];
  /** The numbers of the nodes that get a process, because the test kills or suspends them. By default, all do. */
  readonly processes?: readonly number[];
}

/** Nodes that are all started with the same flags, as the pods of a StatefulSet are. */
export class BootstrapMembers {
  private constructor(
    private readonly folder: string,
    readonly nodes: readonly NodeProcess[],
  ) {}

  static async createNodes({ count, flags, processes }: BootstrapMembersOptions): Promise<BootstrapMembers> {
    const folder = mkdtempSync(join(tmpdir(), 'ledger-founders-'));
    const ports = (await freePorts(3 * count)).map((port) => `127.0.0.1:${port}`);
    const addresses = Array.from({ length: count }, (_, i) => {
      const [rpc, gossip, http] = ports.slice(3 * i) as [string, string, string];
      return { rpc, gossip, http };
    });
    const same = flags(addresses.map(({ gossip }) => gossip).join(','));
    const joining = { first: same, again: same };
    const nodes = addresses.map((own, i) => {
      const Node = !processes || processes.includes(i) ? NodeProcess : NodeInProcess;
      return new Node(`node-${i + 1}`, own, folder, ['--database-url', 'off'], joining);
    });
    return new BootstrapMembers(folder, nodes);
  }

  node(i: number): NodeProcess {
    return this.nodes[i] as NodeProcess;
  }

  /** Returns the parsed log lines of a node. */
  lines(node: NodeProcess): Record<string, unknown>[] {
    const whole = node.log(1 << 22).split('\n');
    return whole
      .filter((line) => line.startsWith('{') && line.endsWith('}'))
      .map((line) => JSON.parse(line) as Record<string, unknown>);
  }

  /** The clusters that any of the nodes has ever served. */
  clusters(): string[] {
    const serving = this.nodes.flatMap((node) => this.lines(node)).filter(({ msg }) => msg === 'serving');
    return [...new Set(serving.map(({ cluster }) => String(cluster)))];
  }

  async untilSaid(node: NodeProcess, message: RegExp, waitLimitMs = 120_000): Promise<void> {
    await node.until(`it to say ${message.source}`, waitLimitMs, async () => message.test(node.log(1 << 22)));
  }

  /** Waits until each node is serving or has exited. */
  async untilDecided(): Promise<void> {
    for (const node of this.nodes) {
      try {
        await node.untilReady(120_000);
      } catch (error) {
        if (node.isRunning) throw error;
      }
    }
  }

  /**
   * Starts all nodes in random order, and suspends, kills and restarts some of them before and during the bootstrap.
   */
  async startSomehow(random: SeededRandom): Promise<void> {
    await Promise.all(
      this.nodes.map(async (node) => {
        await pause(random.below(4_000));
        node.start();
        for (let trouble = random.below(4); trouble > 0; trouble -= 1) {
          await pause(random.below(3_000));
          if (random.chance(0.5)) {
            node.suspend();
            await pause(random.below(4_000));
            node.resume();
          } else {
            await node.kill9();
            await pause(random.below(1_000));
            node.start();
          }
        }
      }),
    );
  }

  /** Checks that a write through one node can be read through every node. */
  async expectOneLedger(): Promise<void> {
    const value = `written at ${Date.now()}`;
    const offset = await this.ask(this.node(0), (client) => client.produce(value, { idempotencyKey: value }));
    for (const node of this.nodes) {
      const record = await this.ask(node, (client) => client.consume(offset));
      expect([node.name, record.value.toString()]).toEqual([node.name, value]);
    }
    expect(this.clusters()).toHaveLength(1);
  }

  async ask<T>(node: NodeProcess, question: (client: LedgerClient<'return'>) => Promise<T>): Promise<T> {
    const client = await LedgerClient.connect({
      addresses: [node.addresses.rpc],
      timeoutMs: 60_000,
      refusals: 'return',
    });
    try {
      return await question(client);
    } finally {
      await client.close();
    }
  }

  async close(): Promise<void> {
    for (const node of this.nodes) if (!(node instanceof NodeInProcess)) node.resume();
    await auditAndKill(this.nodes);
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 3 });
  }
}
