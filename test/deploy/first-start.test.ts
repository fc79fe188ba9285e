/** A node beyond loopback whose data directory is empty, because it is new, has lost its disk, or is in the wrong place. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeUnless } from '../support/optional-tests';
import { until } from '../support/until';
import type { Container, Sandbox } from './harness/container';
import { IMAGE_USER_ID, ledgerImage } from './harness/image';
import { CHECKOUT, missingForHarness, Platform } from './harness/platform';

const BEGINS = 'a new cluster begins here';
const WAITS = 'run: ledger-node init --data-dir /volume/data';
const DATA_DIR = '--data-dir /volume/data';

describeUnless(missingForHarness(), 'a node beyond loopback', () => {
  let platform: Platform;
  let sandbox: Sandbox;
  let volume: string;

  beforeEach(async () => {
    platform = await Platform.create({ family: 4, cacheSeconds: 0, seed: 1 });
    sandbox = await platform.addSandbox({ hostname: 'one', machine: 'one', resolver: [], user: 'ledger' });
    volume = platform.makeFolder('volume', 0o700, IMAGE_USER_ID);
  });
  afterEach(() => platform.close());

  /** `HOST` in the flags stands for the node's address. The image's own data directory is not set. */
  function start(flags: string): Container {
    const image = { ...ledgerImage(CHECKOUT), environment: {} };
    const line = `cd /volume && exec ledger-node --insecure --database-url off ${flags}`;
    const command = ['sh', '-c', line.replaceAll('HOST', sandbox.address)];
    return platform.start({ sandbox, image, command, mounts: [{ source: volume, target: '/volume' }] });
  }

  async function runUntil(text: string, node: Container): Promise<string> {
    await until(
      text,
      () => node.stderr.includes(text),
      () => platform.logs(),
    );
    await node.stop(30);
    return node.stderr;
  }

  test('begins no ledger with --bootstrap-expect in the default data directory', async () => {
    const node = start('--bootstrap-expect 2 --rpc-addr HOST:8300 --start-join-addrs HOST:8311');
    expect(await node.ended).toBe(2);
    expect(node.stderr).toMatch(/needs --data-dir/);
  });

  test('begins with --bootstrap after an earlier init, which a directory with a ledger refuses', async () => {
    const flags = `--bootstrap --http-addr HOST:8000 ${DATA_DIR}`;
    const init = ['ledger-node', 'init', ...DATA_DIR.split(' ')];
    const waiting = start(flags);
    expect(await runUntil(WAITS, waiting)).not.toContain(BEGINS);
    await waiting.exec(init);
    expect(await runUntil('"serving"', start(flags))).toContain(BEGINS);
    await expect(waiting.exec(init)).rejects.toThrow(/status 2:\n.*already has a ledger/);
    expect(existsSync(join(volume, 'data', 'new-ledger'))).toBe(false);
  });

  test('begins a ledger alone once for each confirmation, and opens it with --bootstrap too', async () => {
    const flags = `--bind-addr HOST:8301 --rpc-addr HOST:8300 ${DATA_DIR}`;
    const confirmation = join(volume, 'data', 'new-ledger');
    const first = start(`--bootstrap-expect 1 ${flags}`);
    await until('the request to confirm', () => first.stderr.includes(WAITS));
    expect(first.stderr).not.toContain(BEGINS);
    writeFileSync(confirmation, '');
    expect(await runUntil('"serving"', first)).toContain(BEGINS);
    expect(existsSync(confirmation)).toBe(false);

    writeFileSync(confirmation, '');
    expect(await runUntil('"serving"', start(`--bootstrap ${flags}`))).not.toContain(BEGINS);
    expect(existsSync(confirmation)).toBe(false);

    rmSync(join(volume, 'data'), { recursive: true });
    expect(await runUntil(WAITS, start(`--bootstrap-expect 1 ${flags}`))).not.toContain(BEGINS);
  });
});
