import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { freePorts } from '../../src/bench/free-ports';
import { auditAndClose, auditedChild } from '../support/final-audit';
import { ROOT } from './documents';

const START_DEADLINE = 100_000;

/** Runs `ledger-node --dev` on free ports, by default without its database. Requires `npm run build`. */
export class DevNode {
  private constructor(
    private readonly child: ChildProcess,
    readonly rpc: string,
    readonly http: string,
  ) {}

  static async start({ hasDatabase = false, flags = [] as readonly string[] } = {}): Promise<DevNode> {
    const [rpc, gossip, http] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`) as [string, string, string];
    const addresses = ['--rpc-addr', rpc, '--bind-addr', gossip, '--http-addr', http];
    const program = join(ROOT, 'dist', 'cli', 'ledger-node.js');
    const child = spawn(
      process.execPath,
      [
        program,
        '--dev',
        ...(hasDatabase ? [] : ['--database-url', 'off']),
        '--log-level',
        'warn',
        ...addresses,
        ...flags,
      ],
      {
        stdio: ['ignore', 'ignore', 'inherit'],
      },
    );
    const node = new DevNode(child, rpc, http);
    await node.untilReady();
    return node;
  }

  private async untilReady(): Promise<void> {
    const end = performance.now() + START_DEADLINE;
    for (;;) {
      if (this.child.exitCode !== null) throw new Error(`ledger-node --dev ended with status ${this.child.exitCode}.`);
      const ready = await fetch(`http://${this.http}/readyz`).then(
        (response) => response.ok,
        () => false,
      );
      if (ready) return;
      if (performance.now() > end) {
        this.child.kill('SIGKILL');
        throw new Error(`ledger-node --dev was not ready within ${START_DEADLINE} ms.`);
      }
      await pause(50);
    }
  }

  /** @returns the exit status */
  async stop(): Promise<number | null> {
    await auditAndClose([auditedChild('the node', this.child)], async () => {
      if (this.child.exitCode !== null) return;
      this.child.kill('SIGTERM');
      await once(this.child, 'exit');
    });
    return this.child.exitCode;
  }
}
