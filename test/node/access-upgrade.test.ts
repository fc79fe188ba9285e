/** The first start on a data directory of a release that granted access by default. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient } from '../../src/client';
import { Rules } from '../../src/ledger/rules-versions';
import { JoinService } from '../../src/node/membership/join-service';
import { NodeFiles } from '../../src/platform/node-files';
import { LevelStableStore } from '../../src/raft/stable';
import { runCommand } from '../cli/node-command';
import { fullPolicy } from '../support/policy-access';
import { until } from '../support/until';
import { NodesInProcess } from './node-in-process';

const REFUSAL = { exitCode: 2, message: expect.stringContaining('because the cluster has access keys') };

let flags: Record<string, string | boolean>;
let nodes: NodesInProcess;
let rootKey: string;

beforeEach(() => {
  flags = { 'http-addr': '127.0.0.1:0' };
  nodes = new NodesInProcess(flags);
});

afterEach(() => {
  jest.restoreAllMocks();
  return nodes.close();
});

const start = (name: string) => nodes.start(name, new Rules(), { alone: name === 'n1' });

/** Starts a cluster with a key and without a policy, which release 0.7.0 left open to everyone. */
async function startCluster(size: number): Promise<void> {
  for (let i = 1; i <= size; i++) await start(`n${i}`);
  await nodes.untilVoters('n1', size);
  const anonymous = await nodes.client('n1');
  rootKey = await anonymous.createAccessKey('root').finally(() => anonymous.close());
  await asRoot(`n${size}`, (root) => root.accessKeys());
}

async function asRoot<T>(name: string, work: (root: LedgerClient) => Promise<T>): Promise<T> {
  const root = await LedgerClient.connect({
    addresses: [nodes.address(name)],
    accessToken: rootKey,
    timeoutMs: 60_000,
  });
  return work(root).finally(() => root.close());
}

const setPolicy = () => asRoot('n1', (root) => root.setAccessPolicy(fullPolicy('root')));

async function stopAsEarlierRelease(name: string): Promise<void> {
  await nodes.stop(name);
  const store = await LevelStableStore.open({ dataDir: join(nodes.folder, name), files: new NodeFiles() });
  await store.saveAccessChecked(false);
  await store.close();
}

test('a node stops until the operator has confirmed once, and the same state never stops a new cluster', async () => {
  await startCluster(1);
  await nodes.stop('n1');
  await start('n1');
  await stopAsEarlierRelease('n1');
  for (let attempt = 0; attempt < 2; attempt++) await expect(start('n1')).rejects.toMatchObject(REFUSAL);
  flags['accept-access-changes'] = true;
  await start('n1');
  await nodes.stop('n1');
  delete flags['accept-access-changes'];
  await start('n1');
  expect(await asRoot('n1', (root) => root.accessKeys())).toMatchObject([{ name: 'root' }]);
});

test('a stopped node learns of the policy that was set through the others', async () => {
  await startCluster(3);
  await stopAsEarlierRelease('n3');
  await expect(start('n3')).rejects.toMatchObject(REFUSAL);
  await setPolicy();
  await start('n3');
  expect(await asRoot('n3', (root) => root.accessPolicy())).toBe(fullPolicy('root'));
});

test('a stopped node learns of the first key that was made through the others', async () => {
  for (const name of ['n1', 'n2', 'n3']) await start(name);
  await nodes.untilVoters('n1', 3);
  await stopAsEarlierRelease('n3');
  const anonymous = await nodes.client('n1');
  await anonymous.createAccessKey('root').finally(() => anonymous.close());
  await expect(start('n3')).rejects.toMatchObject(REFUSAL);
});

test.each([true, false])('a restored directory is checked if its source was not (%p)', async (isEarlier) => {
  await startCluster(1);
  await (isEarlier ? stopAsEarlierRelease('n1') : nodes.stop('n1'));
  const [dataDir, backup] = [join(nodes.folder, 'n1'), join(nodes.folder, 'backup')];
  expect(await runCommand(['backup', '--data-dir', dataDir, '--to', backup])).toMatchObject({ code: 0 });
  rmSync(dataDir, { recursive: true });
  expect(await runCommand(['restore', '--data-dir', dataDir, '--from', backup])).toMatchObject({ code: 0 });
  if (isEarlier) await expect(start('n1')).rejects.toMatchObject(REFUSAL);
  else await start('n1');
});

test('a node that joins an earlier release is checked too, and keeps voting if the cluster needs it', async () => {
  await startCluster(1);
  const { identify } = JoinService.prototype;
  jest.spyOn(JoinService.prototype, 'identify').mockImplementation(async function (this: JoinService, call) {
    const introduction = JSON.parse(String(await identify.call(this, call)));
    return Buffer.from(JSON.stringify({ ...introduction, deniesByDefault: undefined }));
  });
  const starting = start('n2');
  const hasReported = () =>
    nodes
      .eventsOf('n2')
      ?.of('error')
      .some(({ message }) => message.includes('only votes'));
  await until('the report', hasReported);
  expect((await fetch(`http://${nodes.node('n2').addresses.http}/readyz`)).status).toBe(503);
  await setPolicy();
  await starting;
});
