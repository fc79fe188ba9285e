import { cpSync, mkdtempSync, openSync, closeSync, readSync, readdirSync, rmSync, statSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../../src/bench/free-ports';
import { NodeProcess } from '../../src/bench/node-process';
import { LedgerClient } from '../../src/client';
import { NodeInProcess } from '../support/node-in-process';

const VALUE_BYTES = 3_000;
const STOPPED = 0;

/** A data directory written by a real node, with several segments, two snapshots, transfers and produced values. */
export class WrittenDirectory {
  private copies = 0;

  private constructor(
    readonly folder: string,
    readonly dataDir: string,
  ) {}

  /** @param end how the node ended */
  static async make(end: 'stopped' | 'killed' = 'stopped'): Promise<WrittenDirectory> {
    const folder = mkdtempSync(join(tmpdir(), 'ledger-offline-'));
    const [rpc, gossip, http] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`) as [string, string, string];
    const flags = ['--database-url', 'off', '--segment-bytes', '1MiB', '--snapshot-bytes', '1MiB'];
    const Node = end === 'killed' ? NodeProcess : NodeInProcess;
    const node = new Node('node-1', { rpc, gossip, http }, folder, flags, { first: ['--bootstrap'], again: [] });
    node.start();
    try {
      await node.untilReady(60_000);
      const client = await LedgerClient.connect({ addresses: [rpc], timeoutMs: 60_000, refusals: 'return' });
      try {
        await write(client);
      } finally {
        await client.close();
      }
      if (end === 'killed') await node.kill9();
      else if ((await node.stop()).code !== STOPPED) throw new Error(`The node did not stop cleanly: ${node.log()}`);
      return new WrittenDirectory(folder, node.dataDir);
    } finally {
      await node.discard();
    }
  }

  /** Returns a copy that a test may corrupt. */
  copy(): string {
    const target = join(this.folder, `copy-${++this.copies}`);
    cpSync(this.dataDir, target, { recursive: true });
    return target;
  }

  remove(): void {
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 3 });
  }
}

async function write(client: LedgerClient<'return'>): Promise<void> {
  await client.openAccounts([
    { name: 'funding', ledger: 'USD', minBalance: null },
    { name: 'Alice', ledger: 'USD' },
  ]);
  for (let round = 0; round < 60; round += 1) {
    const values = Array.from({ length: 20 }, (_, i) => Buffer.alloc(VALUE_BYTES, `${round}-${i} `));
    for await (const offset of client.produceStream(values)) if (offset < 0) throw new Error('No offset is below 0.');
    await client.transfer({ debitAccount: 'funding', creditAccount: 'Alice', amount: '1.00' });
  }
}

/** Returns the relative paths of all files under a directory. */
export function filesBelow(folder: string): string[] {
  return (readdirSync(folder, { recursive: true }) as string[])
    .filter((name) => statSync(join(folder, name)).isFile())
    .sort();
}

export function readAt(path: string, position: number, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  const fd = openSync(path, 'r');
  readSync(fd, bytes, 0, length, position);
  closeSync(fd);
  return bytes;
}

export function writeAt(path: string, position: number, bytes: Buffer): void {
  const fd = openSync(path, 'r+');
  writeSync(fd, bytes, 0, bytes.length, position);
  closeSync(fd);
}

export function flipBit(path: string, position: number, bit = 0): void {
  const byte = readAt(path, position, 1);
  byte[0]! ^= 1 << bit;
  writeAt(path, position, byte);
}
