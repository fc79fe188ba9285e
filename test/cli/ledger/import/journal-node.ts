import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient } from '../../../../src/client';
import { ClusterInProcess, STEADY } from '../../../support/cluster-process';
import { start, type TestPostgres } from '../../../support/postgres';
import { type CommandResult, ledger } from '../run-command';

/** A real node with a history and the ledger CAD, shared by the tests of a `describe`. */
export class JournalNode {
  client!: LedgerClient<'return'>;
  private postgres!: TestPostgres;
  private cluster!: ClusterInProcess;

  constructor(partitions: number) {
    beforeAll(async () => {
      this.postgres = await start({ migrated: partitions === 1 });
      const flags = [...STEADY, '--partitions', String(partitions)];
      this.cluster = await ClusterInProcess.start({ nodes: 1, flags, database: this.postgres.url });
      this.client = await LedgerClient.connect({
        addresses: this.cluster.addresses,
        timeoutMs: 120_000,
        refusals: 'return',
      });
      await this.client.createLedgers([{ code: 'CAD', scale: 2, autoOpen: true, defaultMinBalance: null }]);
    });
    afterAll(async () => {
      await this.client?.close();
      await this.cluster?.close();
      await this.postgres?.stop();
    });
  }

  /** Each import overwrites this file. */
  get file(): string {
    return join(this.cluster.folder, 'journal.csv');
  }

  run(...args: string[]): Promise<CommandResult> {
    return ledger(['--addr', this.cluster.addresses.join(), '--timeout', '120s', ...args]);
  }

  import(text: string, ...options: string[]): Promise<CommandResult> {
    writeFileSync(this.file, text);
    return this.run('--quiet', 'import', this.file, '--ledger', 'CAD', '--json', ...options);
  }
}
