import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { freePorts } from '../../src/bench/free-ports';
import { LedgerClient } from '../../src/client';
import { NodeCommand } from '../cli/node-command';

const LIKE_WINDOWS = { NODE_OPTIONS: `--require ${JSON.stringify(join(__dirname, 'like-windows.cjs'))}` };
let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'ledger-platforms-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

test('under the file rules of Windows a node starts twice, keeps its transfers and prints only its log', async () => {
  const [rpc, gossip] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`) as [string, string];
  const addresses = ['--rpc-addr', rpc, '--bind-addr', gossip, '--http-addr', 'off'];
  const flags = ['--bootstrap', '--node-name', 'one', '--data-dir', folder, '--database-url', 'off', ...addresses];
  for (const posted of ['1.00', '2.00']) {
    const node = new NodeCommand(flags, { env: LIKE_WINDOWS });
    try {
      await node.waitForLog('serving');
      const client = await LedgerClient.connect({ addresses: [rpc], timeoutMs: 60_000, refusals: 'return' });
      await client.openAccounts(['Alice', 'Bob'].map((name) => ({ name, ledger: 'USD', minBalance: null })));
      await client.transfer({ debitAccount: 'Alice', creditAccount: 'Bob', amount: '1' });
      await client.takeSnapshot();
      expect(await client.balance('Bob')).toMatchObject({ posted });
      await client.close();
    } finally {
      node.signal('SIGTERM');
    }
    const { code, stdout, stderr } = await node.ended;
    // V8 reports a flag that it does not know as plain text.
    const plainLines = `${stdout}\n${stderr}`.split('\n').filter((line) => line !== '' && !line.startsWith('{'));
    expect({ code, plainLines }).toEqual({ code: 0, plainLines: [] });
  }
});

test('under the file rules of Windows the folder of the embedded Postgres is closed cleanly', async () => {
  const script = `
    const { writeFileSync } = require('node:fs');
    const { EmbeddedFolder } = require('../../dist/projection/embedded/embedded-folder.js');
    EmbeddedFolder.open(process.argv[1]).then(async (folder) => {
      writeFileSync(folder.dataDir + '/table', 'rows');
      folder.closeCleanly();
      console.log(await EmbeddedFolder.isClean(process.argv[1]));
    });`;
  const options = { cwd: __dirname, env: { ...process.env, ...LIKE_WINDOWS } };
  expect((await promisify(execFile)(process.execPath, ['-e', script, folder], options)).stdout).toBe('true\n');
});
