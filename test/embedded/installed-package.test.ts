/** Installs the package as it is published, without its optional dependencies. */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { optionalDependencies } from '../../package.json';
import { freePorts } from '../../src/bench/free-ports';
import { ROOT } from '../docs/documents';
import { packServer } from '../languages/tools/packed-server';
import { eventually } from '../support/until';

const folder = mkdtempSync(join(tmpdir(), 'ledger-package-'));
const example = join(folder, 'example');
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const run = (command, args, cwd, env = process.env) =>
  execFileSync(command, args, { cwd, env, encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });

const program = (name) => join(example, 'node_modules', '.bin', name);

beforeAll(async () => {
  const packed = await packServer(folder);
  cpSync(join(ROOT, 'examples', 'embedded'), example, { recursive: true });
  const manifest = JSON.parse(readFileSync(join(example, 'package.json'), 'utf8'));
  manifest.dependencies['ledger-node'] = `file:${packed}`;
  // The checkout supplies jest. npm would resolve all of its dependencies, even though it omits them.
  delete manifest.devDependencies;
  writeFileSync(join(example, 'package.json'), JSON.stringify(manifest));
  run(
    'npm',
    ['install', '--omit=dev', '--omit=optional', '--prefer-offline', '--no-audit', '--no-fund', '--no-package-lock'],
    example,
    {
      ...process.env,
      NODE_EXTRA_CA_CERTS: process.env['LEDGER_TEST_EXTRA_CA_CERTS'],
    },
  );
});

test('the example runs with the package as it is published', () => {
  const jest = join(ROOT, 'node_modules', 'jest', 'bin', 'jest.js');
  // The example is plain JavaScript, so jest need not load Babel.
  const args = [jest, '--json', '--rootDir', example, '--transform', '{}'];
  const results = JSON.parse(run(process.execPath, args, example));
  expect(results).toMatchObject({ success: true, numPassedTests: 2 });

  const asModule =
    "import { startLedger } from 'ledger-node/embedded'; const l = await startLedger({ inMemory: true }); await l.stop();";
  run(process.execPath, ['--input-type=module', '--eval', asModule], example);
  run(process.execPath, ['--eval', "require('ledger-node'); require('ledger-node/package.json')"], example);
});

async function nodeFlags() {
  const [rpc, gossip, http, unused] = (await freePorts(4)).map((port) => `127.0.0.1:${port}`);
  const addresses = ['--rpc-addr', rpc, '--bind-addr', gossip, '--http-addr', http];
  return { rpc, unused, flags: ['--dev', '--database-url', 'off', ...addresses] };
}

/** Runs a command that must fail, and returns the packages that it asks for. */
function missingPackages(name, args, variables = {}) {
  const env = { ...process.env, ...variables };
  const { status, stdout, stderr } = spawnSync(program(name), args, { env, encoding: 'utf8', timeout: 120_000 });
  const output = stdout + stderr;
  expect({ status, output }).toEqual({ status: 1, output: expect.stringContaining('--include=optional') });
  return /not installed: (.*?)\. Install/.exec(output)![1]!.split(', ');
}

test('each feature names the optional packages that it needs', async () => {
  const { rpc, unused, flags } = await nodeFlags();
  const keys = { AWS_ACCESS_KEY_ID: 'test', AWS_SECRET_ACCESS_KEY: 'test' };
  const s3 = missingPackages('ledger-node', [...flags, '--archive-url', `s3://books?endpoint=http://${unused}`], keys);
  const relay = ['relay', '--addr', rpc, '--group', 'out', '--to'];
  const kafka = missingPackages('ledger', [...relay, `kafka://${unused}`, '--topic', 'books']);
  const nats = missingPackages('ledger', [...relay, `nats://${unused}`, '--subject', 'books']);
  const traces = ['http/json', 'http/protobuf', 'grpc'].flatMap((protocol) =>
    missingPackages('ledger-node', [...flags, '--otlp-endpoint', `http://${unused}`], {
      OTEL_EXPORTER_OTLP_PROTOCOL: protocol,
    }),
  );
  expect([s3, kafka]).toEqual([['@aws-sdk/client-s3'], ['@platformatic/kafka']]);
  expect(new Set([...s3, ...kafka, ...nats, ...traces])).toEqual(new Set(Object.keys(optionalDependencies)));
}, 300_000);

test('the server takes a payment, and only warns if the environment asks for traces', async () => {
  const { rpc, unused, flags } = await nodeFlags();
  const env = { ...process.env, OTEL_EXPORTER_OTLP_ENDPOINT: `http://${unused}` };
  const node = spawn(program('ledger-node'), flags, { env });
  const exited = once(node, 'exit');
  let output = '';
  for (const stream of [node.stdout, node.stderr]) stream.on('data', (part) => (output += part));
  try {
    const ledger = (...args) => run(program('ledger'), [...args, '--addr', rpc, '--timeout', '60s'], example);
    // Each attempt of a command would cost a process.
    await eventually('the node', () => output.includes('serving'));
    await eventually('the ledger', () => ledger('create-ledger', 'CAD', '--auto-open'));
    ledger('account', 'open', 'u1', '--ledger', 'CAD', '--min-balance', 'none');
    ledger('transfer', 'u1', 'u2', '1.25', '--ledger', 'CAD');
    expect(ledger('balance', 'u2')).toContain('1.25');
    await eventually('the warning', () => output.includes('the export of traces needs optional packages'));
  } finally {
    node.kill();
    await exited;
  }
}, 300_000);
