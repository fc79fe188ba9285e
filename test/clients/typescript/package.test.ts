/** Packs clients/typescript, installs it in an empty project, and uses it there. */
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as clientOfServer from '../../../src/client';
import { ROOT } from '../../docs/documents';
import { ClusterInProcess } from '../../support/cluster-process';
import { runProgram } from '../../support/run-program';
import { testSize } from '../../support/test-size';

const PACKAGE = join(ROOT, 'clients', 'typescript');
const folder = mkdtempSync(join(tmpdir(), 'ledger-client-package-'));
const project = join(folder, 'project');
const manifestIn = (path) => JSON.parse(readFileSync(join(path, 'package.json'), 'utf8'));
const node = (...args) => runProgram(process.execPath, args, { cwd: project });
const npm = (...args) =>
  runProgram('npm', args, {
    cwd: project,
    env: { ...process.env, NODE_EXTRA_CA_CERTS: process.env['LEDGER_TEST_EXTRA_CA_CERTS'] },
  });

const NAMES = '{ decodeLedgerRecord, LedgerClient, LedgerError }';
const PROGRAMS = {
  'main.cjs': "require('./shop.cjs')(require('ledger-node-client'), ...process.argv.slice(2));",
  'main.mjs': `import ${NAMES} from 'ledger-node-client';
    import runShop from './shop.cjs';
    runShop(${NAMES}, ...process.argv.slice(2));`,
};

let cluster: ClusterInProcess;

beforeAll(async () => {
  cpSync(join(__dirname, 'shop.cjs'), join(project, 'shop.cjs'));
  for (const [name, text] of Object.entries({ ...PROGRAMS, 'package.json': '{}' })) {
    writeFileSync(join(project, name), text);
  }
  const [{ filename }] = JSON.parse(await npm('pack', '--json', PACKAGE));
  await npm('install', '--prefer-offline', '--no-audit', '--no-fund', `./${filename}`);
  cluster = await ClusterInProcess.start({ nodes: 1 });
});

afterAll(async () => {
  await cluster?.close();
  rmSync(folder, { recursive: true, force: true });
});

async function expectShopToRun(file: string, ledger: string): Promise<void> {
  expect(JSON.parse(await node(file, cluster.addresses[0], ledger))).toEqual({
    results: ['ok', 'insufficient_funds'],
    posted: '0.50',
    userData: '18446744073709551615',
    reason: 'ACCOUNT_NOT_FOUND',
  });
}

test('the package has the version of the server, and the dependencies that the server is tested with', () => {
  const { version, engines, dependencies } = manifestIn(PACKAGE);
  expect(manifestIn(ROOT)).toMatchObject({ version, engines, dependencies });
});

test('the installation has less than 15 MB', () => {
  const sizes = readdirSync(join(project, 'node_modules'), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => statSync(join(entry.parentPath, entry.name)).size);
  expect(sizes.reduce((sum, size) => sum + size)).toBeLessThan(15_000_000);
});

test.each(Object.keys(PROGRAMS))('%s makes a payment', (file) => expectShopToRun(file, file));

test.each([
  ['cjs', 'bundle.cjs'],
  ['esm', 'bundle.mjs'],
])('a minified %s bundle makes a payment without node_modules', async (format, name) => {
  const bundler = join(ROOT, 'node_modules', 'rolldown', 'bin', 'cli.mjs');
  const bundle = join(folder, name);
  await node(bundler, 'main.mjs', '--platform', 'node', '--minify', '--format', format, '--file', bundle);
  await expectShopToRun(bundle, name);
});

test('import and require give the same objects, for every export of ledger-node', async () => {
  const program = `const required = require('ledger-node-client');
    import('ledger-node-client').then((imported) =>
      console.log(JSON.stringify(Object.keys(required).filter((name) => imported[name] === required[name]))));`;
  expect(JSON.parse(await node('--eval', program)).sort()).toEqual(Object.keys(clientOfServer).sort());
});

test("calls appear in the trace of a program that has its own copy of OpenTelemetry's API", async () => {
  const load = (name) => `require(${JSON.stringify(require.resolve(`@opentelemetry/${name}`))})`;
  const program = `const { context, trace } = ${load('api')}, sdk = ${load('sdk-trace')};
    const exporter = new sdk.InMemorySpanExporter();
    context.setGlobalContextManager(new (${load('context-async-hooks')}.AsyncLocalStorageContextManager)());
    trace.setGlobalTracerProvider(new sdk.TracerProvider({ spanProcessors: [new sdk.SimpleSpanProcessor({ exporter })] }));
    const options = { addresses: ['${cluster.addresses[0]}'], timeoutMs: 120000 };
    require('ledger-node-client').LedgerClient.connect(options).then(async (client) => {
      await trace.getTracer('shop').startActiveSpan('order', () => client.produce('paid'));
      await client.close();
      console.log(exporter.getFinishedSpans().map(({ name }) => name).join());
    });`;
  expect(await node('--eval', program)).toMatch(/Produce/);
});

/** Each statement compiles with the name beside it, and must not compile if a letter of that name is missing. */
const TYPED_USES = [
  ['(await client.transfer({})).result === NAME', 'ok'],
  ['(await returning.transfer({})).result === NAME', 'insufficient_funds'],
  ['error.result === NAME', 'insufficient_funds'],
  ['(await returning.openAccounts([]))[0].result === NAME', 'account_name_invalid'],
  ["(await client.getTransaction('a')).result === NAME", 'period_closed'],
  ['for await (const { result } of client.iterateTransfers()) result === NAME', 'condition_failed'],
  ['client.listTransfers({ results: [NAME] })', 'refused'],
  ['client.consumeStream(0, { filter: { results: [NAME] } })', 'overflow'],
  ["(await client.accounting.reconcile('a', '')).refused[0].result === NAME", 'permission_denied'],
  ['api.decodeLedgerRecord(Buffer.of()).outcome?.result === NAME', 'exists'],
  ['api.resultName(6) === NAME', 'insufficient_funds'],
  ['error.reason === NAME', 'NO_LEADER'],
  ['error.reason === NAME', 'ACCOUNT_NOT_FOUND'],
  ['error.reason === NAME', 'BACKLOG_FULL'],
] as const;

/** The types of a client follow its option, so a check that can no longer succeed does not compile. */
const TYPES_OF_REFUSALS = `export async function connect(addresses: string[]) {
  const client = await api.LedgerClient.connect({ addresses });
  const returning = await api.LedgerClient.connect({ addresses, refusals: 'return' });
  const either: api.LedgerClient<api.Refusals>[] = [client, returning, (await api.startTemporaryNode()).client];
  const results: 'ok'[] = [(await client.transfers([]))[0].result, (await client.settle('a', { cost: '1' })).result];
  // @ts-expect-error
  (await client.post('a')).result === 'insufficient_funds';
  // @ts-expect-error
  (await client.submitRows(Buffer.of())).refused[0].row;
  // @ts-expect-error
  const result: 'ok' = (await returning.post('a')).result;
  // @ts-expect-error
  const unchecked: api.LedgerClient = returning;
}`;

function typedProgram(spell: (name: string) => string): string {
  return `import * as api from 'ledger-node-client';
    export async function use(client: api.LedgerClient, returning: api.LedgerClient<'return'>, error: api.LedgerError) {
      ${TYPED_USES.map(([statement, name]) => statement.replace('NAME', `'${spell(name)}'`)).join(';\n')}
    }
    ${TYPES_OF_REFUSALS}`;
}

test('the types compile in both kinds of module, and refuse a misspelt result or reason', async () => {
  const right = typedProgram((name) => name);
  const files = { 'right.cts': right, 'right.mts': right, 'wrong.mts': typedProgram((name) => name.slice(1)) };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(project, name), text);
  // TypeScript 7 is ten times as fast, so the earlier compiler runs only at night.
  const compiler = join(ROOT, 'node_modules', testSize(0, 1) ? 'typescript' : 'typescript-native', 'bin', 'tsc');
  const output = await node(
    compiler,
    '--noEmit',
    '--strict',
    '--skipDefaultLibCheck',
    '--module',
    'node16',
    ...Object.keys(files),
  ).catch(String);
  // The version of @types/node is not pinned, and a later one may need a later compiler.
  const places = [...output.matchAll(/^(?!node_modules\/(?:@types|undici-types))(\S+)\((\d+),\d+\): error/gm)];
  expect(places.map(([, file, line]) => `${file}:${line}`)).toEqual(TYPED_USES.map((_, i) => `wrong.mts:${i + 3}`));
});
