/** Three machines with TLS, whose certificates, settings and command are those of the manual and of the systemd unit. */
import { once } from 'node:events';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { get } from 'node:https';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { connect } from 'node:tls';
import { commandBlocks } from '../docs/command-blocks';
import { read } from '../docs/documents';
import { describeUnless } from '../support/optional-tests';
import { eventually, until } from '../support/until';
import type { Container, Sandbox } from './harness/container';
import { IMAGE_USER_ID, ledgerImage } from './harness/image';
import { CHECKOUT, missingForHarness, Platform } from './harness/platform';

const BEGINS = 'a new cluster begins here';
const INIT = 'ledger-node init --data-dir /var/lib/ledger-node';
const SERVICE = /^ExecStart=\/usr\/bin\/(.+)/m.exec(read('deploy/systemd/ledger-node.service'))![1]!;
const TIMEOUT_MS = 600_000;
const WAIT_MS = 180_000;

const blockOf = (name: string): string => commandBlocks().get(name)!.block.text;

describeUnless(missingForHarness(), 'three machines with --bootstrap', () => {
  let platform: Platform;
  let machines: Sandbox[];
  let nodes: Container[];
  let started: Container[];

  const disk = (i: number): string => platform.makeFolder(`disk-${i}`, 0o700, IMAGE_USER_ID);
  const withAddresses = (text: string): string =>
    text.replace(/10\.0\.0\.(\d)/g, (_, n: string) => machines[Number(n) - 1]!.address);

  function run(i: number, script: string): Container {
    return platform.start({
      sandbox: machines[i]!,
      image: { ...ledgerImage(CHECKOUT), environment: {} },
      command: ['sh', '-ec', `cd /work\n${withAddresses(script)}`],
      mounts: [
        { source: platform.makeFolder('work', 0o700, IMAGE_USER_ID), target: '/work' },
        { source: platform.makeFolder(`etc-${i}`, 0o700, IMAGE_USER_ID), target: '/etc/ledger-node' },
        { source: disk(i), target: '/var/lib/ledger-node' },
      ],
    });
  }

  /** Follows the manual, except for the user and the unit, which the container replaces. */
  function install(i: number): Promise<string> {
    const script = blockOf('docs/deployment.md#systemd')
      .replace(/^(useradd|chown|systemctl|cp ledger-node\.service) .*$/gm, '')
      .replaceAll('node-1', `node-${i + 1}`)
      .replaceAll('-addr: 10.0.0.1', `-addr: 10.0.0.${i + 1}`)
      .replace('/usr/lib/node_modules/ledger-node/deploy', '/opt/ledger-node');
    return run(i, script).output();
  }

  function start(i: number): void {
    nodes[i] = run(i, `exec ${SERVICE} --database-url off`);
    started.push(nodes[i]);
  }

  function ledger(i: number, words: string): Promise<string> {
    const credentials = '--ca ca.crt --cert client.crt --key client.key';
    return run(i, `cd certs/clients/root\nledger --addr 10.0.0.${i + 1}:8300 ${credentials} ${words}`).output();
  }

  const untilLogged = (i: number, text: string) =>
    until(
      `"${text}" of node ${i + 1}`,
      () => nodes[i]!.stderr.includes(text),
      () => platform.logs(),
      WAIT_MS,
    );

  /** Each run of `ledger` is a new container, so the waits use HTTP. */
  async function countVoters(): Promise<number> {
    const file = (name: string): Buffer => readFileSync(join(platform.folder, 'work/certs/clients/root', name));
    const tls = { ca: file('ca.crt'), cert: file('client.crt'), key: file('client.key') };
    const { address } = machines[0]!;
    const stream = connect({ ...tls, host: address, socket: await platform.network.connect(address, 8000) });
    await once(stream, 'secureConnect');
    const request = get(`https://${address}:8000/api/v1/cluster`, { createConnection: () => stream });
    const { members } = (await json((await once(request, 'response'))[0])) as { members: { suffrage: string }[] };
    return members.filter(({ suffrage }) => suffrage === 'voter').length;
  }

  async function untilThreeVoters(): Promise<void> {
    for (const i of [0, 1, 2]) await untilLogged(i, '"serving"');
    await eventually('three voters', async () => (await countVoters()) === 3, WAIT_MS);
  }

  async function loseFirstDisk(): Promise<void> {
    await nodes[0]!.stop(0);
    for (const name of readdirSync(disk(0))) rmSync(join(disk(0), name), { recursive: true });
  }

  function expectOneLedger(): void {
    const lines = started.flatMap(({ stderr }) => stderr.split('\n'));
    const served = lines
      .filter((line) => line.includes('"serving"'))
      .map((line) => /"cluster":"(\w+)"/.exec(line)?.[1]);
    expect([new Set(served).size, lines.filter((line) => line.includes(BEGINS)).length]).toEqual([1, 1]);
  }

  beforeEach(async () => {
    platform = await Platform.create({ family: 4, cacheSeconds: 0, seed: 1 });
    [machines, nodes, started] = [[], [], []];
    for (const name of ['one', 'two', 'three'])
      machines.push(await platform.addSandbox({ hostname: name, machine: name, resolver: [], user: 'ledger' }));
    await run(0, blockOf('docs/security.md#Set up').replaceAll('npx ', '')).output();
    await Promise.all([0, 1, 2].map(install));
  }, TIMEOUT_MS);
  afterEach(() => platform.close());

  test(
    'begin after one confirmation, and the first never begins a second ledger when it loses its disk',
    async () => {
      start(0);
      await untilLogged(0, INIT);
      await expect(ledger(0, '--timeout 2s health')).rejects.toThrow(INIT);
      await run(0, INIT).output();
      await untilLogged(0, '"serving"');
      // This confirmation is superfluous, and must not outlast the join.
      await run(1, INIT).output();
      [1, 2].forEach(start);
      await untilThreeVoters();
      expect([0, 1].flatMap((i) => readdirSync(disk(i)))).not.toContain('new-ledger');
      await ledger(0, '--timeout 2m create-ledger EUR --auto-open --min-balance none');
      await ledger(0, '--timeout 2m transfer bank shop 12.50 --ledger EUR --id order-1');

      await loseFirstDisk();
      start(0);
      await untilThreeVoters();

      await loseFirstDisk();
      await machines[0]!.setConnected(false);
      start(0);
      await untilLogged(0, INIT);
      await ledger(1, '--timeout 2m transfer bank shop 0.25 --ledger EUR --id order-2');
      expect(nodes[0]!.stderr).not.toContain('"serving"');
      await machines[0]!.setConnected(true);
      await untilThreeVoters();
      expect(await ledger(0, '--timeout 2m balance shop')).toContain('12.75');
      expectOneLedger();
    },
    TIMEOUT_MS,
  );

  test(
    'begin one ledger without a confirmation once all three run',
    async () => {
      [0, 1, 2].forEach(start);
      await untilThreeVoters();
      expect((await ledger(0, '--timeout 2m members')).match(/\bvoter\b/g)).toHaveLength(3);
      expectOneLedger();
    },
    TIMEOUT_MS,
  );
});
