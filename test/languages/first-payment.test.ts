/** Installs each client as a user does, and runs the programs of the tutorial with it. */
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LedgerClient } from '../../src/client';
import { commandBlocks } from '../docs/command-blocks';
import { fences, read } from '../docs/documents';
import { DevNode } from '../support/dev-node';
import { testUnless } from '../support/optional-tests';
import { runProgram } from '../support/run-program';
import { CLIENTS_SCRIPT, MISSING_GO, MISSING_PYTHON, ROOT } from './toolchains';

const GO_MODULE = 'ledger-node/clients/go';
/** All programs use the same id, so only the first one moves money. */
const OUTPUT = '3.50\n';

let node: DevNode;
let folder: string;
let repository: string;

function program(language: string): string {
  return fences(read('docs/getting-started.md'))
    .find(({ info }) => info === language)!
    .text.replace('localhost:8300', node.rpc);
}

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'ledger-first-payment-'));
  repository = join(folder, 'ledger-node');
  for (const path of ['clients/go', 'clients/python'])
    cpSync(join(ROOT, path), join(repository, path), { recursive: true });
  const settings = ['user.name=Test', 'user.email=test@example.com', 'commit.gpgsign=false'].flatMap((each) => [
    '-c',
    each,
  ]);
  for (const command of ['init -b main', 'add .', 'commit -m clients'])
    await runProgram('git', [...settings, ...command.split(' ')], { cwd: repository });
  node = await DevNode.start();
  const client = await LedgerClient.connect({ addresses: [node.rpc], timeoutMs: 60_000, refusals: 'return' });
  await client.createLedgers([{ code: 'EUR', scale: 2, autoOpen: true, defaultMinBalance: null }]);
  await client.transfer({ debitAccount: 'c1', creditAccount: 'c2', amount: '2.50', ledger: 'EUR' });
  await client.close();
});

afterAll(async () => {
  await node.stop();
  rmSync(folder, { recursive: true });
});

test('TypeScript makes the first payment', async () => {
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(ROOT, join(folder, 'node_modules/ledger-node-client'));
  expect(await runProgram(process.execPath, ['--input-type=module', '-e', program('js')], { cwd: folder })).toBe(
    OUTPUT,
  );
});

/** The first command installs from a path, and the second from a git URL. */
const PIP_COMMANDS = commandBlocks().get('docs/python.md#Install')!.block.text.split('\n');

describe.each(['path', 'git URL'])('installed from a %s,', (source) => {
  testUnless(MISSING_PYTHON, 'Python makes the first payment', async () => {
    const cwd = mkdtempSync(join(folder, 'python-'));
    const python = (await runProgram(CLIENTS_SCRIPT, ['python', '-c', 'import sys; print(sys.executable)'])).trim();
    expect(PIP_COMMANDS).toHaveLength(2);
    const command = PIP_COMMANDS[source === 'path' ? 0 : 1]!.replace(/\/?CHECKOUT/, repository);
    // The pinned environment supplies the dependencies, so that a new release of one cannot change the result.
    const pip = `pip() { "${python}" -m pip "$@" --no-index --no-deps --no-build-isolation --target .; }`;
    expect(await runProgram('bash', ['-ec', `${pip}\n${command}`], { cwd })).toContain('Successfully installed');
    expect(await runProgram(python, ['-c', program('python')], { cwd })).toBe(OUTPUT);
  });

  testUnless(MISSING_GO, 'Go makes the first payment', async () => {
    const cwd = mkdtempSync(join(folder, 'go-'));
    // Go caches a repository by its name, so each run needs a new one. Git redirects it to the local folder.
    const remote = `git.invalid/ledger-node-${Date.now()}`;
    const env = {
      ...process.env,
      GOPRIVATE: 'git.invalid',
      GIT_ALLOW_PROTOCOL: 'https:file',
      GIT_CONFIG_COUNT: '1',
      GIT_CONFIG_KEY_0: `url.file://${repository}.insteadOf`,
      GIT_CONFIG_VALUE_0: `https://${remote}`,
    };
    const go = (...args: string[]) => runProgram('go', args, { cwd, env });
    writeFileSync(join(cwd, 'main.go'), program('go'));
    await go('mod', 'init', 'shop');
    const from = source === 'path' ? join(ROOT, 'clients/go') : `${remote}.git/clients/go@main`;
    await go('mod', 'edit', '-replace', `${GO_MODULE}=${from}`);
    await go('mod', 'tidy');
    // The download is in a new folder, so Go compiles it again, which is quicker without optimizations.
    const flags = source === 'path' ? [] : [`-gcflags=${GO_MODULE}/...=-N -l -dwarf=false`];
    expect(await go('run', ...flags, '.')).toBe(OUTPUT);
  });
});
