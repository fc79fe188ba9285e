/** Runs the examples of a manual against a node, and checks what they print. */
import { mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { CLIENTS_SCRIPT } from '../languages/toolchains';
import { runProgram } from '../support/run-program';
import type { CommandServer } from './command-server';
import { type Example, ROOT } from './documents';

export const EXAMPLE_TIMEOUT_MS = 240_000;
/** On a machine without curl, a Node script replaces it. */
const CURL = `command -v curl > /dev/null || curl() { node "${join(ROOT, 'test/docs/curl.mjs')}" "$@"; }`;
/** Only the released manual uses `proto`. */
const LATER_GO_IMPORTS = ['errors', 'fmt', 'os', 'time', 'google.golang.org/protobuf/proto'];

export interface Setting {
  readonly node: { readonly rpc: string; readonly http: string };
  readonly cwd: string;
  /** The address that receives the webhooks that the examples create. */
  readonly receiver?: string;
  /** Runs the `ledger` commands instead of the built program. */
  readonly commands?: CommandServer;
  /** The commands, such as `transfer`, that the built program runs even so. */
  readonly builtCommands?: readonly string[];
}

/** Creates a folder outside the checkout, in which the client and the server are installed. */
export function projectFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'ledger-manual-'));
  mkdirSync(join(folder, 'node_modules/.bin'), { recursive: true });
  symlinkSync(join(ROOT, 'dist/cli/ledger-node.js'), join(folder, 'node_modules/.bin/ledger-node'));
  symlinkSync(ROOT, join(folder, 'node_modules/ledger-node-client'));
  return folder;
}

function withOwnAddresses(text: string, { node, receiver = '127.0.0.1:9000' }: Setting): string {
  return text
    .replaceAll('localhost:8000', node.http)
    .replaceAll("['localhost:8300']", `['${node.rpc}'], timeoutMs: ${EXAMPLE_TIMEOUT_MS}`)
    .replaceAll('localhost:8300', node.rpc)
    .replaceAll('127.0.0.1:9000', receiver);
}

/** In expected output, `…` on its own line matches any lines, and within a line it matches any characters. */
function pattern(output: string): RegExp {
  const lines = output.split('\n').map((line) => {
    if (line === '…') return '(?:.*\n)*?';
    return `${line.replace(/[.*+?^${}()|[\]\\]/g, '\\$&').replaceAll('…', '.*')}\n`;
  });
  return new RegExp(`^${lines.join('')}$`);
}

function ledgerFunction({ node, commands, builtCommands = [] }: Setting): string {
  const args = `--addr ${node.rpc} --timeout 2m "$@"`;
  const built = `node "${join(ROOT, 'dist/cli/ledger.js')}" ${args}`;
  if (commands === undefined) return `ledger() { ${built}; }`;
  const cases = builtCommands.map((name) => `${name}) ${built} ;;`);
  return `ledger() { case $1 in ${cases.join(' ')} *) ledger_in_test ${args} ;; esac; }`;
}

/** Runs a block that is marked `sh run`, with the commands that a reader has. */
export async function checkShell({ block, output }: Example, setting: Setting): Promise<void> {
  const npx = 'npx() { [ "$1" = ledger ] || return 2; "$@"; }';
  const functions = [setting.commands?.shellFunction, ledgerFunction(setting), npx, CURL];
  const script = ['set -euo pipefail', 'exec < /dev/null', ...functions, withOwnAddresses(block.text, setting)].join(
    '\n',
  );
  const stdout = await runProgram('bash', ['-c', script], { cwd: setting.cwd, timeout: EXAMPLE_TIMEOUT_MS });
  expectOutput(stdout, output);
}

export function expectOutput(stdout: string, output: string | undefined): void {
  if (output !== undefined) expect(`${stdout.replaceAll('\r', '').trimEnd()}\n`).toMatch(pattern(output));
}

/** In a response, the text `…` stands for any value. */
function expectedResponse(text: string): object {
  return JSON.parse(text, (_, value: unknown): unknown => (value === '…' ? expect.anything() : value)) as object;
}

export async function checkHttp(blocks: readonly Example[], setting: Setting): Promise<void> {
  for (const { block, output } of blocks) {
    const script = withOwnAddresses(block.text, setting);
    // A request whose response the page does not show must succeed.
    const checked = output === undefined ? script.replace(/^curl /gm, 'curl --fail ') : script;
    const response = await runProgram('bash', ['-ec', `${CURL}\n${checked}`], {
      cwd: setting.cwd,
      timeout: EXAMPLE_TIMEOUT_MS,
    });
    if (output !== undefined) expect(JSON.parse(response)).toMatchObject(expectedResponse(output));
  }
}

/**
 * The blocks of a page form one program. It has no type annotations, so that it is also valid JavaScript.
 * @param connect the block that creates `client`, which comes first unless the page has it
 */
export async function checkTypeScript(blocks: readonly Example[], connect: Example, setting: Setting): Promise<void> {
  const program = [...(blocks[0]?.block.text === connect.block.text ? [] : [connect]), ...blocks]
    .map(({ block }) => withOwnAddresses(block.text, setting))
    .join('\n');
  const args = ['--input-type=module', '-e', `${program}\nawait client.close();`];
  const options = { cwd: setting.cwd, env: { ...process.env, FORCE_COLOR: '0' }, timeout: EXAMPLE_TIMEOUT_MS };
  const expected = blocks.map(({ output }) => (output === undefined ? '' : `${output}\n`));
  expect(await runProgram(process.execPath, args, options)).toBe(expected.join(''));
}

export function runPython(parts: readonly string[], cwd: string): Promise<string> {
  return runProgram(CLIENTS_SCRIPT, ['python', '-c', parts.join('')], { cwd });
}

export async function goCommand(command: string, file: string, source: string, cwd: string): Promise<string> {
  writeFileSync(join(cwd, file), source);
  writeFileSync(join(cwd, 'go.mod'), `module shop\nreplace ledger-node/clients/go => "${join(ROOT, 'clients/go')}"\n`);
  await runProgram('go', ['mod', 'tidy'], { cwd });
  return runProgram('go', [command, '.'], { cwd });
}

/** The first part is a whole program, and the later ones continue its `main`. */
export function runGo([first, ...later]: readonly string[], cwd: string): Promise<string> {
  const isUsed = (path: string): boolean => new RegExp(`\\b${basename(path)}\\.[A-Z]`).test(later.join(''));
  const imports = LATER_GO_IMPORTS.filter(isUsed).map((name) => `\n"${name}"`);
  const start = first!.replace('import (', `import (${imports.join('')}`).replace(/}\n$/, '');
  return goCommand('run', 'main.go', `${start}${later.join('')}}\n`, cwd);
}
