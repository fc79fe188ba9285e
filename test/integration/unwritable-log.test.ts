import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { freePorts } from '../../src/bench/free-ports';
import { eventually } from '../support/until';

const PROGRAM = resolve(__dirname, '../../dist/cli/ledger-node.js');

test.each(['json', 'pretty'])(
  'a node whose %s log cannot be written keeps serving, counts the lines, and stops on SIGTERM',
  async (format) => {
    const folder = mkdtempSync(join(tmpdir(), 'unwritable-log-'));
    const [rpc, http, gossip] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
    const flags = [
      '--bootstrap',
      '--node-name',
      'n1',
      '--cluster-name',
      basename(folder).toLowerCase(),
      '--data-dir',
      join(folder, 'data'),
      '--database-url',
      'off',
      '--log-format',
      format,
      '--rpc-addr',
      rpc,
      '--http-addr',
      http,
      '--bind-addr',
      gossip,
    ];
    // Every write to a descriptor that was opened for reading fails, as it does on a full disk.
    writeFileSync(join(folder, 'log'), '');
    const stderr = openSync(join(folder, 'log'), 'r');
    const child = spawn(process.execPath, [PROGRAM, ...flags], { env: {}, stdio: ['ignore', 'ignore', stderr] });
    closeSync(stderr);
    const exited = once(child, 'exit');
    try {
      await eventually('readiness', async () => (await fetch(`http://${http}/readyz`)).ok);
      const metrics = await (await fetch(`http://${http}/metrics`)).text();
      expect(metrics).toMatch(/^ledger_stderr_dropped_lines_total [1-9]/m);
      child.kill('SIGTERM');
      expect(await exited).toEqual([0, null]);
    } finally {
      child.kill('SIGKILL');
      await exited;
      rmSync(folder, { recursive: true });
    }
  },
  180_000,
);
