/** Follows docs/members.md. The procedures of one cluster build on each other, and each ends with an audit. */
import { cpSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { testUnless } from '../../support/optional-tests';
import { DISK_BYTES, missingMount, Operator, STEADY_LEADER, THREE } from '../operator';

let operator: Operator;

const follow = (heading: string) => operator.follow('members.md', heading);

describe('operating a cluster', () => {
  beforeAll(async () => {
    operator = await Operator.create({ ...STEADY_LEADER, PARTITIONS: '2' });
    operator.ownProcesses = [];
  });
  afterAll(() => operator.close());
  afterEach(() => operator.expectWholeBooks());

  test('Three nodes by hand: a joining node becomes a learner first, and a voter once it has the log', async () => {
    await follow('Three nodes by hand');
    await operator.untilVoters(...THREE);
    const changes = operator.changes();
    for (const name of THREE.slice(1))
      expect(changes.find((change) => change.endsWith(name))).toBe(`addLearner ${name}`);
    expect(changes.filter((change) => change.startsWith('promote'))).toHaveLength(2);
    await operator.pay(20);
    await operator.payThrough('node-2', ...THREE);
  });

  test('Name a cluster; Stop, restart, upgrade', async () => {
    operator.settings['CLUSTER_NAME'] = '';
    await operator.rollingRestart();
    await operator.pay();
    operator.settings['CLUSTER_NAME'] = `renamed-${process.pid}`;
    operator.ownProcesses = ['node-2'];
    await operator.rollingRestart();
    operator.ownProcesses = [];
    await operator.run(['ledger', 'leader', 'transfer']);
  });

  test('Add a node; Remove a node', async () => {
    await operator.join('node-4');
    await operator.untilVoters(...THREE, 'node-4');
    await follow('Remove a node');
    expect(await operator.untilExit('node-3')).toBe(1);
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
    await operator.startAsProcess('node-2');
    await operator.pay(10);
    await operator.expectWholeBooks([operator.address(1, 'rpc')]);
    await operator.stop('node-2', 'SIGKILL');
    operator.empty('node-2');
    cpSync(image, operator.disk('node-2'), { recursive: true });
    await operator.start('node-2');
    await operator.expectWholeBooks([operator.address(1, 'rpc')]);
  });

  testUnless(
    missingMount(),
    'Check health: it reports a full disk, and the other nodes take the payments',
    async () => {
      const disk = operator.disks.get('node-1')!;
      const { blocks, bfree, bsize } = statfsSync(disk.path);
      disk.resize((blocks - bfree) * bsize + (32 << 20));
      await operator.untilMetric('node-1', 'ledger_disk_full', 1);
      expect(await operator.attempt(['ledger', 'health'])).toMatchObject({
        status: 1,
        stdout: expect.stringMatching(/disk/),
      });
      await operator.pay();
      disk.resize(DISK_BYTES);
      await operator.untilMetric('node-1', 'ledger_disk_full', 0);
    },
  );
});
