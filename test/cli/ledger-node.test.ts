import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../../src/bench/free-ports';
import { NodeCommand, runCommand } from './node-command';

describe('a ledger-node in the foreground', () => {
  let folder: string;
  let http: string;
  let addresses: string[];
  const started: NodeCommand[] = [];

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ledger-cli-'));
    http = `127.0.0.1:${(await freePorts(1))[0]}`;
    addresses = [
      '--rpc-addr',
      '127.0.0.1:0',
      '--bind-addr',
      '127.0.0.1:0',
      '--http-addr',
      http,
      '--database-url',
      'off',
    ];
  });
  afterEach(async () => {
    for (const node of started.splice(0)) {
      node.signal('SIGKILL');
      await node.ended;
    }
    rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  });

  const start = (...flags: string[]): NodeCommand => {
    const node = new NodeCommand([...addresses, ...flags], { cwd: folder, env: { TMPDIR: folder } });
    started.push(node);
    return node;
  };
  const stopped = async (node: NodeCommand, signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> => {
    node.signal(signal);
    const { code } = await node.ended;
    // A node that cannot stop cleanly exits after its shutdown timeout, and logs a different message.
    expect(node.lines().at(-1)).toMatchObject({ msg: 'stopped' });
    return code;
  };

  test('SIGTERM and SIGINT stop it with status 0, and its data serves only one process, name and cluster', async () => {
    const first = start('--bootstrap', '--node-name', 'n1');
    const { cluster } = await first.waitForLog('a new cluster begins here');
    const serving = await first.waitForLog('serving');
    expect(serving).toMatchObject({ cluster, http, dataDir: join(folder, 'data', 'n1') });
    const args = ['--node-name', 'n1', '--rpc-addr', '127.0.0.1:0', '--bind-addr', '127.0.0.1:0', '--http-addr', 'off'];
    const rival = await runCommand(args, { cwd: folder });
    expect(rival).toMatchObject({ code: 1, stdout: '' });
    expect(rival.stderr).toMatch(/^ledger-node: [^\n]*data\/n1[^\n]*\n$/);
    expect(await stopped(first)).toBe(0);

    const renamed = await start('--node-name', 'n2', '--data-dir', join('data', 'n1')).ended;
    expect(renamed.code).toBe(2);
    expect(renamed.stderr).toContain('belongs to node "n1", this one is started as "n2"');

    const second = start('--bootstrap', '--node-name', 'n1');
    expect(await second.waitForLog('serving')).toMatchObject({ cluster, nodeId: serving['nodeId'] });
    const ignored = 'this data directory belongs to a cluster already: --bootstrap is ignored';
    expect(second.lines().map((line) => line['msg'])).toContain(ignored);
    expect(second.lines().map((line) => line['msg'])).not.toContain('a new cluster begins here');
    // A kill releases the data directory too.
    second.signal('SIGKILL');
    await second.ended;

    const third = start('--node-name', 'n1');
    expect(await third.waitForLog('serving')).toMatchObject({ cluster });
    expect(await stopped(third, 'SIGINT')).toBe(0);
  });

  test('--dev leaves nothing behind, neither after a stop nor after a start that failed', async () => {
    const dev = start('--dev');
    const { dataDir } = await dev.waitForLog('serving');
    expect(existsSync(dataDir as string)).toBe(true);
    const second = start('--dev');
    expect(await second.ended).toMatchObject({ code: 1 });
    const last = (await second.ended).stderr.trimEnd().split('\n').at(-1);
    expect(last).toMatch(/^ledger-node: --http-addr 127\.0\.0\.1:\d+ cannot be listened on: /);
    expect(await stopped(dev)).toBe(0);
    expect(readdirSync(folder)).toEqual([]);
  });

  test('it can be stopped while it starts or looks for a cluster', async () => {
    const joining = start('--start-join-addrs', '127.0.0.1:9', '--node-name', 'n1');
    await joining.waitForLog('looking for the cluster');
    const health = await fetch(`http://${http}/healthz`);
    expect([health.status, await health.json()]).toEqual([200, { status: 'ok' }]);
    expect((await fetch(`http://${http}/readyz`)).status).toBe(503);
    expect(await stopped(joining)).toBe(0);

    const early = start('--bootstrap', '--node-name', 'n2');
    await early.waitForLog('a new cluster begins here');
    expect(await stopped(early)).toBe(0);
    const again = start('--bootstrap', '--node-name', 'n2');
    await again.waitForLog('serving');
    expect(await stopped(again)).toBe(0);
  });

  test.each(['--rpc-addr', '--http-addr'])('a port in use is reported with its option: %s', async (option) => {
    const holder = createServer().listen(0, '127.0.0.1');
    await new Promise((listening) => holder.once('listening', listening));
    const address = holder.address();
    if (address === null || typeof address === 'string') throw new Error('The port has no number.');
    const { code, stderr } = await start('--bootstrap', option, `127.0.0.1:${address.port}`).ended;
    holder.close();
    expect(code).toBe(1);
    const problem = `ledger-node: ${option} 127\\.0\\.0\\.1:${address.port} cannot be listened on: [^\\n]+`;
    expect(stderr).toMatch(new RegExp(`^${problem}\\n$`));
  });

  test('reads options from a file and the environment, and flags take precedence', async () => {
    writeFileSync(
      join(folder, 'node.yaml'),
      'bootstrap: true\nnode_name: from-file\ndata-dir: in-file\nlog-level: debug\n',
    );
    const env = { LEDGER_NODE_CONFIG_FILE: 'node.yaml', LEDGER_NODE_NODE_NAME: 'from-environment' };
    const node = new NodeCommand([...addresses, '--data-dir', 'in-flag'], { cwd: folder, env });
    started.push(node);
    expect(await node.waitForLog('serving')).toMatchObject({
      node: 'from-environment',
      dataDir: join(folder, 'in-flag'),
    });
    expect(await stopped(node)).toBe(0);
  });
});
