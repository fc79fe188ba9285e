/** A cluster with one partition and one with four, for the tests of the file that imports this one. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient } from '../../src/client';
import { ledger } from '../cli/ledger/run-command';
import { ClusterInProcess, STEADY } from '../support/cluster-process';
import { start, type TestPostgres } from '../support/postgres';
import { ROOMY_POOL } from './roomy-pool';

export class Site {
  client!: LedgerClient<'return'>;
  private postgres!: TestPostgres;
  private cluster!: ClusterInProcess;
  private files = 0;

  constructor(readonly partitions: number) {
    beforeAll(async () => {
      this.postgres = await start();
      const flags = [...STEADY, ...ROOMY_POOL, '--partitions', String(partitions)];
      this.cluster = await ClusterInProcess.start({ nodes: 1, flags, database: this.postgres.url });
      this.client = await LedgerClient.connect({
        addresses: this.cluster.addresses,
        timeoutMs: 120_000,
        refusals: 'return',
      });
    });
    afterAll(async () => {
      await this.client?.close();
      await this.cluster?.close();
      await this.postgres?.stop();
    });
  }

  run(...args: string[]) {
    return ledger(['--addr', this.cluster.addresses.join(','), '--timeout=120s', '--quiet', ...args]);
  }

  async csv(args: string): Promise<string> {
    const result = await this.run('--output=csv', ...args.split(' '));
    expect(result).toEqual({ ...result, exitCode: 0 });
    return result.stdout;
  }

  file(text: string): string {
    const path = join(this.cluster.folder, `file-${++this.files}`);
    writeFileSync(path, text);
    return path;
  }

  async load(text: string, ...flags: string[]): Promise<void> {
    const result = await this.run('import', this.file(text), '--yes', ...flags);
    expect(result).toEqual({ ...result, exitCode: 0 });
    expect(result.stdout + result.stderr).not.toContain('how holds ended');
  }

  async statement(account: string) {
    return (await this.client.listTransfers({ account, by: 'effective', pageSize: 1000 })).transfers;
  }
}

export const [one, four] = [new Site(1), new Site(4)];

let lastCode = 'C';

/** Creates a ledger at both sites, and returns its code. */
export async function newLedger(): Promise<string> {
  const code = (lastCode += 'X');
  for (const { client } of [one, four]) await client.createLedgers([{ code, scale: 2, defaultMaxBalance: '1000' }]);
  return code;
}

export async function expectSame(read: (site: Site) => Promise<unknown>): Promise<void> {
  expect(await read(four)).toEqual(await read(one));
}
