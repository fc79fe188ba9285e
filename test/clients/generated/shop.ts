/** The node, the generator and the expected output that the tests of generated clients share. */
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { LedgerClient } from '../../../src/client';
import { ACTIONS } from '../../../src/security/permissions/objects';
import { fences, read, ROOT } from '../../docs/documents';
import { ClusterInProcess } from '../../support/cluster-process';
import { missingProgram } from '../../support/optional-tests';
import { start as startPostgres, type TestPostgres } from '../../support/postgres';
import { runProgram } from '../../support/run-program';

export const TOOLS = process.env['LEDGER_TEST_OPENAPI'] ?? '';
export const missingGenerator = TOOLS === '' ? 'LEDGER_TEST_OPENAPI is not set' : missingProgram('java');

/** The results that the TypeScript example prints, without their headings. */
const MONTH = fences(read('examples/marketplace/README.md'))
  .find(({ info }) => info === 'output')!
  .text.split('\n')
  .filter((line) => line.startsWith(' '))
  .map((line) => line.trim().replace(/ +/g, ' '));
const FURTHER_CALLS = [
  '2 transfers have both labels',
  'a dry run is ok',
  'paid 1.00 and held 1.00',
  'insufficient_funds',
  'account_not_found',
  '1 member',
];
export const EXPECTED_LINES = [...MONTH, ...FURTHER_CALLS];

export let cluster: ClusterInProcess;
let postgres: TestPostgres;

export async function stopShop(): Promise<void> {
  await cluster?.close();
  await postgres?.stop();
}

/** Starts a node that demands an access key, and writes the inputs into its folder. Returns the program's variables. */
export async function startShop(partitions: number): Promise<Record<string, string>> {
  const flags = ['--partitions', String(partitions), '--placement-keys'];
  postgres = await startPostgres({ migrated: partitions === 1 });
  cluster = await ClusterInProcess.start({ nodes: 1, database: postgres.url, flags });
  const options = { addresses: cluster.addresses, timeoutMs: 120_000 };
  const anonymous = await LedgerClient.connect({ ...options, refusals: 'return' });
  // This waits until the projection has started.
  await anonymous.listTransfers();
  const accessToken = await anonymous.createAccessKey('root').finally(() => anonymous.close());
  const owner = await LedgerClient.connect({ ...options, accessToken, refusals: 'return' });
  await owner.setAccessPolicy(ACTIONS.map((action) => `p, root, *, ${action}`).join('\n')).finally(() => owner.close());
  const url = `http://${cluster.node(0).addresses.http}`;
  expect((await fetch(`${url}/api/v1/ledgers`)).status).toBe(401);

  const { strict, accounts } = parse(read('examples/marketplace/chart.yaml'));
  writeFileSync(join(cluster.folder, 'chart.json'), JSON.stringify({ strict, accounts }));
  writeFileSync(
    join(cluster.folder, 'openapi.json'),
    await (await fetch(`${url}/openapi.json`, { headers: { authorization: `Bearer ${accessToken}` } })).text(),
  );
  cpSync(join(ROOT, 'examples/marketplace/statement.csv'), join(cluster.folder, 'statement.csv'));
  return { SHOP_URL: url, SHOP_KEY: accessToken };
}

export async function generate(language: string, ...options: string[]): Promise<void> {
  const generator = [
    '-XX:TieredStopAtLevel=1',
    '-XX:+UseSerialGC',
    '-jar',
    join(TOOLS, 'openapi-generator-cli.jar'),
    'generate',
  ];
  const onlyCode = '--global-property=apiDocs=false,modelDocs=false,apiTests=false,modelTests=false';
  const args = [...generator, '-i', 'openapi.json', '-g', language, '--package-name', 'ledger', onlyCode, ...options];
  const log = await runProgram('java', args, { cwd: cluster.folder });
  expect(log.split('\n').filter((line) => line.includes(' ERROR '))).toEqual([]);
}
