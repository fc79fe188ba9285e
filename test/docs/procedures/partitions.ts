/** Follows the procedures that bring all partitions back to one point. Each ends with an audit. */
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { recoverBeforeFailingEntry } from '../failing-entry';
import { commandsOf, Operator, payment, THREE } from '../operator';

let operator: Operator;

describe('several partitions', () => {
  afterEach(() => operator.expectWholeBooks().finally(() => operator.close()));

  async function startWithSameFlags(): Promise<void> {
    const [words] = commandsOf('members.md', 'Start all nodes with the same flags');
    const flagsOf = (name: string) =>
      words!.slice(1, words!.indexOf('…')).map((word) => word.replace('/var/lib/ledger-node', operator.disk(name)));
    await Promise.all(THREE.map((name) => operator.start(name, ...flagsOf(name))));
    await operator.untilVoters(...THREE);
    await operator.pay(10);
  }

  test('Start all nodes with the same flags; A partition has lost entries', async () => {
    // Of two partitions, a is in 0 and b is in 1.
    const payAcross = (id: string) =>
      operator.withClient((client) => client.transfer({ ...payment(0), id, debitAccount: 'b', creditAccount: 'a' }));
    const whileStopped = async (step: (partition: string, image: string) => void) => {
      await operator.killAll();
      for (const name of THREE) step(join(operator.disk(name), 'groups/1'), join(operator.folder, `${name}.image`));
      await operator.startAll(THREE);
    };
    operator = await Operator.create({ PARTITIONS: '2' });
    operator.ownProcesses = [];
    await startWithSameFlags();
    await operator.expectWholeBooks();
    await payAcross('early');
    // After a clean stop, the nodes would know that the image lacks entries, and would withhold their votes instead.
    operator.ownProcesses = 'all';
    await whileStopped((partition, image) => cpSync(partition, image, { recursive: true }));
    await payAcross('late');
    operator.ownProcesses = [];
    await whileStopped((partition, image) => {
      // With an older vote than its database has, the node would rejoin with a new identity.
      cpSync(join(partition, 'vote'), join(image, 'vote'));
      rmSync(partition, { recursive: true });
      cpSync(image, partition, { recursive: true });
    });
    await operator.untilHealth('reports', 'entries_lost');
    for (const name of THREE) await operator.stop(name);
    await operator.follow('recovery.md', 'A partition has lost entries');
    await operator.addWithEmptyDisks('node-2', 'node-3');
    expect([await payAcross('early'), await payAcross('late')]).toMatchObject([
      { replayed: true },
      { replayed: false },
    ]);
  });

  test('Every node ends at the same entry: of one of four partitions', async () => {
    operator = await Operator.create({ PARTITIONS: '4' });
    operator.ownProcesses = [];
    operator.hasFaults = true;
    await operator.startThree();
    await recoverBeforeFailingEntry(operator, 4);
  });
});
