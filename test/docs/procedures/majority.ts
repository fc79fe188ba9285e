/** Follows docs/recovery.md after all nodes were killed. One disk is lost, and node-3 lacks the last payments. */
import { copyFileSync, existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expectKept, type Holdings, holdings, SMALL_SEGMENTS, writeRecords } from '../holdings';
import { commandsOf, Operator } from '../operator';

let operator: Operator;
let before: Holdings;

describe('a lost majority', () => {
  beforeAll(async () => {
    operator = await Operator.create({ ...SMALL_SEGMENTS, PARTITIONS: '2' });
    operator.ownProcesses = ['node-1', 'node-2'];
    await operator.startThree();
    await writeRecords(operator, 30);
    await operator.stop('node-3');
    await operator.pay(10);
    // With node-3 down, node-2 has every acknowledged write on its disk.
    before = await holdings(operator, 'node-2');
    await operator.killAll();
    operator.ownProcesses = [];
  });
  afterAll(() => operator.close());

  test('Backup: of several stopped nodes', async () => {
    const backup = 'backup --data-dir data/node-3 --to ledger.backup --partitions-from data/node-1 data/node-2';
    await operator.run(['ledger-node', ...backup.split(' ')]);
    const restored = await operator.forNewCluster();
    try {
      copyFileSync(join(operator.folder, 'ledger.backup'), join(restored.folder, 'ledger.backup'));
      await restored.follow('recovery.md', 'Restore a backup');
      await restored.expectWholeBooks();
    } finally {
      await restored.close();
    }
  });

  test('Recover from a lost majority', async () => {
    operator.empty('node-1');
    const [recover, start] = commandsOf('recovery.md', 'Recover from a lost majority');
    const unconfirmed = await operator.attempt(recover!);
    expect(unconfirmed).toMatchObject({ status: 2, stderr: expect.stringMatching(/LOST for ever.*node-1, node-2/s) });
    const summary = await operator.summary(recover!);
    const kept = operator.disk('node-3') + (operator.disks.has('node-3') ? '/before-recovery' : '.before-recovery');
    expect([summary['nodeName'], resolve(operator.folder, String(summary['keptAs']))]).toEqual(['node-3', kept]);
    expect(existsSync(join(kept, 'stable'))).toBe(true);

    await operator.run(start!);
    expect([...(await operator.members()).values()]).toMatchObject([{ name: 'node-3', suffrage: 'voter' }]);
    // One new node has the name of a lost one.
    const flags = operator.joinFlags();
    await Promise.all(['node-1', 'node-4'].map((name) => operator.start(name, ...flags)));
    await operator.untilVoters('node-1', 'node-3', 'node-4');
    for (const name of ['node-1', 'node-3', 'node-4']) await expectKept(operator, name, before);
    await operator.expectWholeBooks();
  });

  test('a node that returns with its old disk neither joins nor affects the new cluster', async () => {
    const earlierLines = operator.lines('node-2').length;
    operator.launchOutsider('node-2', 'node-2', ...operator.joinFlags('node-3'));
    expect(await operator.untilExit('node-2')).toBe(2);
    await operator.untilLogged('node-2', 'start this node with an empty data directory');
    await operator.payThrough('node-4');
    expect([...(await operator.members('node-4')).keys()].sort()).toEqual(['node-1', 'node-3', 'node-4']);
    const lines = operator.lines('node-2').slice(earlierLines);
    expect(lines.filter(({ msg, leader }) => msg === 'leader' && leader !== 'none')).toEqual([]);
    await operator.expectWholeBooks();
  });
});
