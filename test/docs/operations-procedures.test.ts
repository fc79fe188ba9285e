/** Follows docs/operations.md. The procedures of one cluster build on each other, and each ends with an audit. */
import { cpSync, existsSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { testUnless } from '../support/optional-tests';
import { mountSmallDisk } from '../support/small-disk';
import { commandsOf, DISK_BYTES, Operator, THREE, WAIT_MS } from './operator';
import { eventually } from '../support/until';

jest.setTimeout(4 * WAIT_MS);
let operator: Operator;

const follow = (heading: string) => operator.follow('operations.md', heading);

const probe = mountSmallDisk(1 << 20);
if (typeof probe !== 'string') probe.unmount();

beforeAll(async () => {
  operator = await Operator.create();
  operator.settings['PARTITIONS'] = '2';
});
afterAll(() => operator.close());
afterEach(() => operator.expectWholeBooks());

test('Three nodes by hand', async () => {
  await follow('Three nodes by hand');
  await operator.untilVoters(...THREE);
  await operator.pay(20);
});

test('Name a cluster; Stop, restart, upgrade', async () => {
  operator.settings['CLUSTER_NAME'] = '';
  await operator.rollingRestart();
  await operator.pay();
  operator.settings['CLUSTER_NAME'] = `renamed-${process.pid}`;
  await operator.rollingRestart();
  await operator.run(['ledger', 'leader', 'transfer']);
});

test('Add a node; Remove a node', async () => {
  await operator.join('node-4');
  await operator.untilVoters(...THREE, 'node-4');
  await follow('Remove a node');
  await eventually('node-3 to exit', () => !operator.isRunning('node-3'), WAIT_MS);
  expect(await operator.stop('node-3')).toBe(1);
  await operator.pay();
  await operator.run(['ledger', 'member', 'add', 'node-3']);
  await operator.start('node-3');
  await operator.untilVoters(...THREE, 'node-4');
  await operator.run(['ledger', 'member', 'remove', 'node-4']);
  await operator.stop('node-4');
  await operator.untilVoters(...THREE);
});

test('Replace a disk or a machine', async () => {
  await operator.stop('node-2', 'SIGKILL');
  await operator.untilFailed('node-2');
  await operator.pay();
  await operator.addWithEmptyDisks('node-2');
});

test('When something fails: a node starts from an old image of its disk', async () => {
  const image = join(operator.folder, 'image');
  await operator.stop('node-2');
  cpSync(operator.disk('node-2'), image, { recursive: true });
  await operator.start('node-2');
  await operator.pay(10);
  await operator.expectWholeBooks([operator.address(1, 'rpc')]);
  await operator.stop('node-2', 'SIGKILL');
  operator.empty('node-2');
  cpSync(image, operator.disk('node-2'), { recursive: true });
  await operator.start('node-2');
  await operator.expectWholeBooks([operator.address(1, 'rpc')]);
});

testUnless(typeof probe === 'string' ? probe : undefined, 'Disk full; Check health', async () => {
  const disk = operator.disks.get('node-1')!;
  const { blocks, bfree, bsize } = statfsSync(disk.path);
  const isFull = async () =>
    /^ledger_disk_full.* 1$/m.test(await (await fetch(`http://${operator.address(0, 'http')}/metrics`)).text());
  disk.resize((blocks - bfree) * bsize + (32 << 20));
  await eventually('the alarm', isFull, WAIT_MS);
  expect(await operator.attempt(['ledger', 'health'])).toMatchObject({
    status: 1,
    output: expect.stringMatching(/disk/),
  });
  await operator.pay();
  disk.resize(DISK_BYTES);
  await eventually('the alarm to clear', async () => !(await isFull()), WAIT_MS);
});

test('Recover from a lost majority', async () => {
  // The node that is recovered lacks the last payments, which the other survivor has.
  await operator.stop('node-3');
  await operator.pay(10);
  await operator.killAll();
  operator.empty('node-1');
  await follow('Recover from a lost majority');
  const kept = operator.disks.has('node-3') ? 'data/node-3/before-recovery' : 'data/node-3.before-recovery';
  expect(existsSync(join(operator.folder, kept, 'stable'))).toBe(true);
  await operator.addWithEmptyDisks('node-1', 'node-2');
});

test('Backup; Test a backup', async () => {
  await follow('Backup');
  operator.disk('test');
  await follow('Test a backup');
  await operator.expectWholeBooks([operator.address(3, 'rpc')]).finally(() => operator.stop('test-1'));
});

test('Restore', async () => {
  await operator.killAll();
  operator.disk('restored');
  await follow('Restore');
  await operator.addWithEmptyDisks('node-2', 'node-3');
});

test('Start all nodes with the same flags', async () => {
  await operator.close();
  operator = await Operator.create();
  const [words] = commandsOf('operations.md', 'Start all nodes with the same flags');
  for (const name of THREE) {
    const flags = words!
      .slice(1, words!.indexOf('…'))
      .map((word) => word.replace('/var/lib/ledger-node', `data/${name}`));
    operator.launch([...flags, '--node-name', name]);
  }
  for (const name of THREE) await operator.untilReady(name);
  await operator.untilVoters(...THREE);
  await operator.pay();
});
