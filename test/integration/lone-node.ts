/** One real node whose environment and limit on open files a test chooses. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { freePorts } from '../../src/bench/free-ports';
import { auditVariables } from '../support/audit-requests.cjs';
import { auditAndClose, auditedChild } from '../support/final-audit';

const PROGRAM = resolve(__dirname, '../../dist/cli/ledger-node.js');

export async function startLoneNode(flags: string[], { environment = {}, openFiles = 'hard' } = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'lone-node-'));
  const [rpc = '', http = '', gossip = ''] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const command = [
    process.execPath,
    PROGRAM,
    '--bootstrap',
    '--node-name',
    'n1',
    '--cluster-name',
    basename(folder).toLowerCase(),
    '--data-dir',
    folder,
    '--database-url',
    'off',
    '--rpc-addr',
    rpc,
    '--http-addr',
    http,
    '--bind-addr',
    gossip,
  ];
  const child = spawn('bash', ['-c', 'ulimit -n "$0" && exec "$@"', openFiles, ...command, ...flags], {
    env: { PATH: process.env['PATH'], ...environment, ...auditVariables(environment['NODE_OPTIONS']) },
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const exited = once(child, 'exit');
  let log = '';
  child.stderr.on('data', (text) => (log += String(text)));
  const close = async () => {
    child.kill('SIGKILL');
    await exited;
    rmSync(folder, { recursive: true });
  };
  for (const deadline = Date.now() + 120_000; !/\bserving\b/.test(log); await pause(50)) {
    if (child.exitCode === null && Date.now() < deadline) continue;
    await close();
    throw new Error(`The node did not start:\n${log}`);
  }
  return { rpc, http, close: () => auditAndClose([auditedChild('n1', child)], close), log: () => log };
}
