import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LedgerClient } from '../../../../src/client';
import { InMemoryCluster } from '../../../client/in-memory-cluster';
import { type CommandOptions, type CommandResult, ledger } from '../run-command';

/** A node shared by all tests in a file. Each statement gets its own account. */
export class StatementNode {
  private cluster!: InMemoryCluster;
  private folder = '';
  private count = 0;
  client!: LedgerClient<'return'>;

  constructor() {
    beforeAll(async () => {
      this.folder = mkdtempSync(join(tmpdir(), 'ledger-statements-'));
      this.cluster = await InMemoryCluster.start(1);
      this.client = await LedgerClient.connect({
        addresses: this.cluster.addresses,
        timeoutMs: 60_000,
        refusals: 'return',
      });
    });
    afterAll(async () => {
      await this.client.close();
      await this.cluster.close();
      rmSync(this.folder, { recursive: true });
      expect(this.cluster.unexpectedErrors).toEqual([]);
    });
  }

  /** The offset of the log, which shows whether anything was written. */
  get offset(): number {
    return this.cluster.shared.position().offset;
  }

  newName(): string {
    return `own-${++this.count}`;
  }

  posted(account: string): string {
    return this.cluster.shared.posted(account) ?? '0.00';
  }

  file(content: string | Buffer): string {
    const path = join(this.folder, `file-${++this.count}`);
    writeFileSync(path, content);
    return path;
  }

  run(...args: string[]): Promise<CommandResult> {
    return this.runWith({}, ...args);
  }

  runWith(options: CommandOptions, ...args: string[]): Promise<CommandResult> {
    return ledger(['--addr', this.cluster.addresses.join(','), '--timeout', '60s', '--quiet', ...args], options);
  }

  /** Imports a statement with the `bank` profile. Later options override earlier ones. */
  bank(own: string, content: string | Buffer, ...options: string[]): Promise<CommandResult> {
    const accounts = ['--own-account', own, '--set', 'counter_account=other', '--ledger', 'USD'];
    return this.run('import', this.file(content), '--profile', 'bank', ...accounts, '--derive-ids', own, ...options);
  }
}
