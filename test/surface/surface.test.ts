/**
 * Freezes the public surface. Each file in released/ lists facts that programs rely on, one per line. A later version
 * may add to the surface, but every listed fact must still hold. For a release, run this file with RECORD_SURFACE=1 to
 * add the new facts.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient } from '../../src/client';
import { ClusterProcess } from '../support/cluster-process';
import { start as startPostgres, type TestPostgres } from '../support/postgres';
import { commandFacts } from './command-facts';
import { exportFacts } from './export-facts';
import { openApiFacts, type OpenApi } from './openapi-facts';
import { protoFacts } from './proto-facts';

const ROOT = join(__dirname, '..', '..');

function releasedFacts(name: string): string[] {
  const path = join(__dirname, 'released', `${name}.txt`);
  return existsSync(path) ? readFileSync(path, 'utf8').split('\n').filter(Boolean) : [];
}

function expectReleasedFacts(name: string, facts: readonly string[]): void {
  if (process.env.RECORD_SURFACE === '1') {
    const all = [...new Set([...releasedFacts(name), ...facts])].sort();
    writeFileSync(join(__dirname, 'released', `${name}.txt`), `${all.join('\n')}\n`);
  }
  const current = new Set(facts);
  const released = releasedFacts(name);
  expect(released).not.toEqual([]);
  expect(released.filter((fact) => !current.has(fact))).toEqual([]);
}

test('the protos keep their services, messages and enums', () => {
  expectReleasedFacts('protos', protoFacts(join(ROOT, 'proto')));
});

test('both programs keep their commands, arguments and options', async () => {
  expectReleasedFacts('commands', await commandFacts());
});

test('the package keeps its exports, and the files in dist/ that examples import', () => {
  expectReleasedFacts('exports', exportFacts(ROOT));
});

describe('a running node', () => {
  let cluster: ClusterProcess;
  let postgres: TestPostgres;
  let url: string;
  const openApi = async () => (await (await fetch(`${url}/openapi.json`)).json()) as OpenApi;

  beforeAll(async () => {
    postgres = await startPostgres();
    cluster = await ClusterProcess.start({ nodes: 1, database: postgres.url });
    url = `http://${cluster.node(0).addresses.http}`;
  });
  afterAll(async () => {
    await cluster?.close();
    await postgres?.stop();
  });

  test('keeps the operations and schemas of its OpenAPI document', async () => {
    expectReleasedFacts('openapi', openApiFacts(await openApi()));
  });

  test('keeps its SQL views', async () => {
    const client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 120_000, refusals: 'return' });
    try {
      await cluster.node(0).until('the projection', 120_000, async () => {
        return (await client.status())[0]?.status?.projection === 'running';
      });
      const { rows } = await client.sql(`
        select table_name, ordinal_position, column_name, data_type
        from information_schema.columns join information_schema.views using (table_schema, table_name)
        where table_schema not in ('pg_catalog', 'information_schema')`);
      expectReleasedFacts(
        'sql-views',
        rows.map((row) => row.join(' ')),
      );
    } finally {
      await client.close();
    }
  });

  test('keeps its metrics', async () => {
    const text = await (await fetch(`${url}/metrics`)).text();
    const facts = [...text.matchAll(/^# TYPE (ledger_\S+ \S+)$/gm)].map(([, fact]) => fact!);
    for (const [, name, labels] of text.matchAll(/^(ledger_\w+)\{(.*)\} /gm)) {
      for (const [, label] of labels!.matchAll(/(\w+)="(?:[^"\\]|\\.)*"/g))
        facts.push(`${name} has the label ${label}`);
    }
    expectReleasedFacts('metrics', facts);
  });
});
