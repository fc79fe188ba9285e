/** Follows docs/recovery.md where no node can lead. Each procedure ends with three voters and an audit. */
import { existsSync, readdirSync, readFileSync, truncateSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { failAtSameEntry, FATAL_METADATA } from '../failing-entry';
import { Operator, payment, THREE } from '../operator';

let operator: Operator;

/** Leaves node-2 down, node-3 without the end of its log, and node-1 without a majority. */
async function withholdVote(laterProcesses: readonly string[]): Promise<void> {
  const id = `last-${Date.now()}`;
  await operator.stop('node-2');
  await operator.withClient((client) => client.transfer({ ...payment(0), id, creditAccount: 'other' }));
  await operator.killAll();
  const log = join(operator.disk('node-3'), 'groups/0/log');
  const segment = readdirSync(log)
    .filter((file) => file.endsWith('.log'))
    .map((file) => join(log, file))
    .at(-1)!;
  truncateSync(segment, readFileSync(segment).indexOf(id));
  operator.ownProcesses = laterProcesses;
  for (const name of ['node-1', 'node-3']) operator.launch(['--node-name', name]);
  await operator.untilHealth('reports', 'vote_withheld on node-3');
}

describe('a cluster without a leader', () => {
  beforeAll(async () => {
    operator = await Operator.create();
    // This node shows how a process ends, and must lose the end of its log in a crash.
    operator.ownProcesses = ['node-3'];
    operator.hasFaults = true;
    operator.plainDirectory('node-1');
    await operator.startThree();
  });
  afterAll(() => operator.close());
  afterEach(async () => {
    for (const name of THREE) await operator.untilReady(name);
    await operator.pay();
    await operator.expectWholeBooks();
  });

  test('Every node ends at the same entry: a fix exists', async () => {
    const fatal = { ...payment(0), id: 'fatal', creditAccount: 'other', metadata: FATAL_METADATA };
    const { installFix } = await failAtSameEntry(operator, fatal);
    installFix();
    await operator.startAll(THREE);
    expect(await operator.withClient((client) => client.transfer(fatal))).toMatchObject({ replayed: true });
  });

  test('A node withholds its vote: the other member returns', async () => {
    await withholdVote(['node-3']);
    await operator.start('node-2');
    await operator.untilHealth('lacks', 'vote_withheld');
  });

  test('A node withholds its vote: the other member is gone', async () => {
    await withholdVote([]);
    for (const name of THREE) await operator.stop(name);
    const recover = ['ledger-node', 'recover', '--force-new-cluster', '--data-dir', 'data/node-1'];
    expect(await operator.attempt([...recover, '--yes', '--partitions-from', 'data/node-3'])).toMatchObject({
      status: 1,
      stderr: expect.stringMatching(/node-3 may have had the newest log/),
    });
    const keptAs = `${operator.disk('node-1')}.before-recovery`;
    const summary = await operator.summary(recover);
    expect([summary['nodeName'], resolve(operator.folder, String(summary['keptAs']))]).toEqual(['node-1', keptAs]);
    expect(existsSync(keptAs)).toBe(true);
    await operator.start('node-1');
    await operator.addWithEmptyDisks('node-2', 'node-3');
  });
});
