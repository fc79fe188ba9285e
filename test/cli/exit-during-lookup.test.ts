/** `ledger` and `ledger-node` end when their work is done, although the lookup of a host name has not returned. */
import { execFile, execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { until } from '../support/until';
import { NodeCommand } from './node-command';

const LEDGER = resolve(__dirname, '..', '..', 'dist', 'cli', 'ledger.js');
const TIMEOUT_MS = 60_000;
/** Older versions of Node.js cannot end a process during a lookup, so there the test ends it. */
const canExit = 'execve' in process;

let folder: string;
let env: Record<string, string>;
const nodes: NodeCommand[] = [];

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ledger-exit-'));
  // The C library reads this file before it asks for a name without dots. Nobody writes to the pipe, so it waits forever.
  env = { HOSTALIASES: join(folder, 'aliases') };
  execFileSync('mkfifo', [env['HOSTALIASES']!]);
});
afterEach(async () => {
  for (const node of nodes.splice(0)) {
    node.signal('SIGKILL');
    await node.ended;
  }
  rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
});

function startNode(...flags: string[]): NodeCommand {
  const addresses = ['--rpc-addr', '--bind-addr', '--http-addr'].flatMap((flag) => [flag, '127.0.0.1:0']);
  const common = ['--node-name', 'n1', '--bootstrap', '--database-url', 'off'];
  const node = new NodeCommand([...addresses, ...common, ...flags], { cwd: folder, env });
  nodes.push(node);
  return node;
}

test('a node that waits for the name of a peer stops with status 0', async () => {
  const node = startNode('--insecure', '--start-join-addrs', 'silent:8301');
  await node.waitForLog('serving');
  node.signal('SIGTERM');
  await node.waitForLog('stopped');
  if (!canExit) node.signal('SIGKILL');
  const { code } = await node.ended;
  expect(node.lines().at(-1)).toMatchObject({ msg: 'stopped' });
  if (canExit) expect(code).toBe(0);
});

test.each([
  { words: ['members'], status: 0, text: 'n1' },
  { words: ['balance', 'nobody'], status: 1, text: 'nobody' },
])('ledger $words ends with status $status while another address is looked up', async ({ words, status, text }) => {
  const { rpc } = await startNode().waitForLog('serving');
  const args = [LEDGER, '--addr', `silent:8300,${String(rpc)}`, ...words];
  const command = execFile(process.execPath, args, { env: { ...process.env, ...env } });
  let output = '';
  for (const stream of [command.stdout, command.stderr]) stream?.on('data', (chunk: string) => (output += chunk));
  try {
    await until('the answer', () => output.includes(text), undefined, TIMEOUT_MS);
    if (!canExit) return;
    await until('the command to end', () => command.exitCode !== null, undefined, TIMEOUT_MS);
    expect(command.exitCode).toBe(status);
    expect(output).not.toMatch(/warning/i);
  } finally {
    command.kill('SIGKILL');
  }
});
