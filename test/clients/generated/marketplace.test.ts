/**
 * Generates clients from a node's OpenAPI document, and runs the marketplace with them. LEDGER_TEST_OPENAPI names a
 * folder with openapi-generator-cli.jar, and with the packages of requirements.txt in python/. `.ci/run` creates it.
 */
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { LedgerClient } from '../../../src/client';
import { ACTIONS } from '../../../src/security/permissions/objects';
import { fences, read, ROOT } from '../../docs/documents';
import { ClusterProcess } from '../../support/cluster-process';
import { missingProgram, testUnless } from '../../support/optional-tests';
import { start as startPostgres, type TestPostgres } from '../../support/postgres';
import { runProgram } from '../../support/run-program';

const TOOLS = process.env['LEDGER_TEST_OPENAPI'] ?? '';
const missingGenerator = TOOLS === '' ? 'LEDGER_TEST_OPENAPI is not set' : missingProgram('java');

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

let cluster: ClusterProcess;
let postgres: TestPostgres;

afterEach(async () => {
  await cluster?.close();
  await postgres?.stop();
});

/** Starts a node that demands an access key, and writes the inputs into its folder. Returns the program's variables. */
async function startShop(partitions: number): Promise<Record<string, string>> {
  const flags = ['--partitions', String(partitions), '--placement-keys'];
  postgres = await startPostgres();
  cluster = await ClusterProcess.start({ nodes: 1, database: postgres.url, flags });
  const options = { addresses: cluster.addresses, timeoutMs: 120_000 };
  const anonymous = await LedgerClient.connect(options);
  // This waits until the projection has started.
  await anonymous.listTransfers();
  const accessToken = await anonymous.createAccessKey('root').finally(() => anonymous.close());
  const owner = await LedgerClient.connect({ ...options, accessToken });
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

async function generate(language: string, ...options: string[]): Promise<void> {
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

testUnless(missingGenerator ?? missingProgram('python3'), 'a generated Python client runs the month', async () => {
  const shop = await startShop(4);
  await generate('python');
  cpSync(join(__dirname, 'marketplace.py'), join(cluster.folder, 'marketplace.py'));
  const env = { ...process.env, ...shop, PYTHONPATH: join(TOOLS, 'python') };
  const output = await runProgram('python3', ['marketplace.py'], { cwd: cluster.folder, env });
  expect(output.trim().split('\n')).toEqual([...MONTH, ...FURTHER_CALLS]);
});

testUnless(missingGenerator ?? missingProgram('go'), 'a generated Go client runs the month', async () => {
  const shop = await startShop(1);
  await generate('go', '-o', 'ledger', '-p', 'withGoMod=false');
  cpSync(join(__dirname, 'marketplace.go'), join(cluster.folder, 'marketplace.go'));
  writeFileSync(join(cluster.folder, 'go.mod'), 'module shop\n\ngo 1.23\n');
  const output = await runProgram('go', ['run', '-gcflags=shop/...=-N -l -dwarf=false', 'marketplace.go'], {
    cwd: cluster.folder,
    env: { ...process.env, ...shop },
  });
  expect(output.trim().split('\n')).toEqual([...MONTH, ...FURTHER_CALLS]);
});
