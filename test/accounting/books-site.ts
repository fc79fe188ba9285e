import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient } from '../../src/client';
import { ledger } from '../cli/ledger/run-command';
import { ClusterInProcess, STEADY } from '../support/cluster-process';
import { fetchHistory } from '../support/fetch-history';
import { start, type TestPostgres } from '../support/postgres';

/** A cluster with the ledger EUR for the tests of a `describe`. With one partition, it has the embedded database. */
export class BooksSite {
  readonly partitions: number;
  cluster!: ClusterInProcess;
  client!: LedgerClient<'return'>;
  private postgres: TestPostgres | undefined;

  constructor({ partitions, nodes }: { partitions: number; nodes: number }) {
    this.partitions = partitions;
    beforeAll(async () => {
      this.postgres = partitions > 1 ? await start() : undefined;
      const flags = [...STEADY, '--partitions', String(partitions)];
      this.cluster = await ClusterInProcess.start({ nodes, flags, database: this.postgres?.url ?? 'embedded' });
      this.client = await LedgerClient.connect({
        addresses: this.cluster.addresses,
        timeoutMs: 120_000,
        refusals: 'return',
      });
      await this.client.createLedgers([{ code: 'EUR', scale: 2 }]);
    });
    afterAll(async () => {
      await this.client?.close();
      await this.cluster?.close();
      await this.postgres?.stop();
    });
  }

  /** The last node, which is a follower if there is one. */
  get node() {
    return this.cluster.nodes.at(-1)!;
  }

  readonly run = (...args: string[]) => ledger(['--addr', this.cluster.addresses.join(), '--timeout', '120s', ...args]);

  readonly file = (name: string, text: string): string => {
    writeFileSync(join(this.cluster.folder, name), text);
    return join(this.cluster.folder, name);
  };

  readonly http = async (path: string, body?: object, key?: string) => {
    const response = await fetchHistory(`http://${this.node.addresses.http}/api/v1/${path}`, {
      ...(body && { method: 'POST', body: JSON.stringify(body) }),
      headers: key ? { authorization: `Bearer ${key}` } : {},
    });
    return { status: response.status, ...((await response.json()) as any) };
  };
}
