/** What the volumes of the Compose files contain, and what happens when they are old or lost. */
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describeUnless } from '../support/optional-tests';
import { buildRelease, missingCommit } from '../support/released-build';
import { eventually } from '../support/until';
import { ComposeProject } from './harness/compose-project';
import { postgresPrograms } from './harness/image';
import { missingForHarness } from './harness/platform';

/** Release 0.7.0. */
const RELEASE = '7700932';
const CLIENT = '/mnt/certificates/certs/clients/root';
const WITH_TLS = ['--ca', `${CLIENT}/ca.crt`, '--cert', `${CLIENT}/client.crt`, '--key', `${CLIENT}/client.key`];

const missing =
  missingForHarness('docker-compose') ??
  missingCommit(RELEASE) ??
  (postgresPrograms() ? undefined : 'there is no Postgres in /usr');

describeUnless(missing, 'the volumes that the Compose files of the last release created', () => {
  let released: string;
  let project: ComposeProject;
  beforeAll(() => {
    released = mkdtempSync(join(tmpdir(), 'ledger-release-'));
    chmodSync(buildRelease(RELEASE, released, ['docker', 'vendor', 'LICENSE']), 0o755);
    chmodSync(join(released, 'dist', 'cli', 'ledger.js'), 0o755);
  });
  afterAll(() => rmSync(released, { recursive: true }));
  beforeEach(async () => void (project = await ComposeProject.create()));
  afterEach(() => project.close());

  const ledgerWith = (flags: readonly string[]) => (command: string) =>
    project.exec('node1', 'ledger', '--addr', 'node1:8300', '--timeout', '2m', ...flags, ...command.split(' '));

  async function payWithRelease(file: string, ledger: (command: string) => Promise<string>): Promise<void> {
    await project.up(file, released);
    await eventually('three voters', async () => (await ledger('members')).match(/\bvoter\b/g)?.length === 3);
    await ledger('create-ledger EUR --auto-open --min-balance none');
    await ledger('transfer bank shop 12.50 --ledger EUR --id order-1');
  }

  test('keep their ledger, even if node1 then loses its volume and starts first', async () => {
    const ledger = ledgerWith([]);
    await payWithRelease('compose.yaml', ledger);
    await project.up('compose.yaml');
    expect(await ledger('balance shop')).toContain('12.50');
    for (const node of project.nodes) await project.stop(node);
    await project.deleteVolume('node1');
    await project.start('node1');
    await eventually('node1 to wait for the others', () => project.logOf('node1').includes('1 of 3 nodes are ready'));
    for (const node of ['node2', 'node3']) await project.start(node);
    await eventually('the payment on node1', async () => (await ledger('balance shop')).includes('12.50'));
  });

  test('keep their ledger and their authorities, whose keys the nodes do not see', async () => {
    const ledger = ledgerWith(WITH_TLS);
    const authorities = () => project.exec('node2', 'sh', '-c', 'cat /mnt/certificates/certs/nodes/node2/*ca.crt');
    await payWithRelease('compose-tls.yaml', ledger);
    const before = await authorities();
    // The changelog asks for a policy before the upgrade, which the policy for new clusters must not replace.
    const policy = "printf 'p, root, *, admin\\np, root, *, read\\np, till, *, transfer\\n' > /tmp/policy.csv";
    await project.exec('node1', 'sh', '-c', policy);
    await ledger('policy set /tmp/policy.csv');
    await project.up('compose-tls.yaml');
    expect(await ledger('balance shop')).toContain('12.50');
    expect(await ledger('policy get')).toContain('p, till, *, transfer');
    expect(await authorities()).toBe(before);
    for (const node of project.nodes) {
      const found = await project.exec(node, 'find', '/mnt', '-name', '*.key', '-readable');
      const own = ['gossip', 'peer', 'server'].map((name) => `/mnt/certificates/certs/nodes/${node}/${name}.key`);
      expect(found.trim().split('\n').sort()).toEqual(node === 'node1' ? [`${CLIENT}/client.key`, ...own] : own);
    }
  });
});
