/**
 * Follows "Install the server" in the manual, and then uses the package in a project, without its optional dependencies.
 * By day, main-job.test.ts uses the checkout's build, so this test shows that the installed package is complete.
 */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { bin, optionalDependencies } from '../../package.json';
import { freePorts } from '../../src/bench/free-ports';
import { examples, ROOT } from '../docs/documents';
import { expectOutput } from '../docs/example-runners';
import { Terminal } from '../docs/terminal';
import { installServer } from '../languages/tools/install-server';
import { packServer } from '../languages/tools/packed-server';
import { runProgram } from '../support/run-program';
import { testSize } from '../support/test-size';
import { eventually } from '../support/until';

let terminal: Terminal;
/** The folder of the globally installed package. */
let installed: string;
let example: string;

const run = (command, args, cwd, env = process.env) =>
  execFileSync(command, args, { cwd, env, encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });

const program = (name) => join(example, 'node_modules', '.bin', name);

async function installInExample(): Promise<void> {
  const packed = await packServer(terminal.folder);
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
}

/** Moves the installed package into the example, and removes what `--omit=optional` leaves out. */
async function moveToExample(): Promise<void> {
  const moved = join(example, 'node_modules', 'ledger-node');
  mkdirSync(join(example, 'node_modules', '.bin'), { recursive: true });
  renameSync(installed, moved);
  for (const [name, path] of Object.entries(bin)) symlinkSync(join(moved, path), program(name));
  const query = async (selector: string) => JSON.parse(await runProgram('npm', ['query', selector], { cwd: moved }));
  const packages = new Map<string, any>((await query('*')).map((one) => [one.location, one]));
  // `.optional` also selects the packages that an optional one shares with a required one.
  const required = new Set(['']);
  for (const location of required) {
    const { to = [], optionalDependencies: optional = {} } = packages.get(location) ?? {};
    for (const next of to) if (!(next.split('node_modules/').at(-1) in optional)) required.add(next);
  }
  for (const { location, path } of await query('.optional'))
    if (!required.has(location)) rmSync(path, { recursive: true, force: true });
}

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

beforeAll(async () => {
  terminal = await Terminal.open();
  terminal.hasPostgres = true;
  installed = await installServer(terminal);
});

afterAll(() => terminal?.close());

test("the installed package runs the README's payments, and has the client and the API definitions", async () => {
  await terminal.type('npx ledger-node --node-name node-1 --bootstrap');
  for (const { block, output } of examples('README.md')) expectOutput(await terminal.type(block.text), output);

  const { LedgerClient } = createRequire(__filename)(installed);
  const client = await LedgerClient.connect({
    addresses: [terminal.localize('localhost:8300')],
    timeoutMs: 300_000,
    refusals: 'return',
  });
  const { rows } = await client.accounting.trialBalance('CAD').finally(() => client.close());
  expect(rows).toContainEqual(expect.objectContaining({ name: 'shops:4', closing: '76.50' }));

  const definitionsIn = (root: string) =>
    readdirSync(join(root, 'proto'), { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.proto'));
  expect(definitionsIn(installed).sort()).toEqual(definitionsIn(ROOT).sort());
});

describe('without the optional dependencies,', () => {
  beforeAll(async () => {
    await terminal.stopNodes();
    example = join(terminal.folder, 'example');
    cpSync(join(ROOT, 'examples', 'embedded'), example, { recursive: true });
    // A second installation is costly.
    await (testSize(0, 1) ? installInExample() : moveToExample());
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

  test('each feature names the optional packages that it needs', async () => {
    const { rpc, unused, flags } = await nodeFlags();
    const keys = { AWS_ACCESS_KEY_ID: 'test', AWS_SECRET_ACCESS_KEY: 'test' };
    const s3 = missingPackages(
      'ledger-node',
      [...flags, '--archive-url', `s3://books?endpoint=http://${unused}`],
      keys,
    );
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
});
