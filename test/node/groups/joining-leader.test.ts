import { partitionOfKey } from '../../../src/client';
import { Rules } from '../../../src/ledger/rules-versions';
import { NodesInProcess } from '../node-in-process';
import { eventually } from '../../support/until';

const PARTITIONS = 8;
const RETRY = 'retrying a step of a cross-partition transfer';

function accountIn(partition: number): string {
  for (let i = 0; ; i++) if (partitionOfKey(`account-${i}`, PARTITIONS) === partition) return `account-${i}`;
}

test('a joining node that leads one partition completes transfers to a partition that it does not have yet', async () => {
  const nodes = new NodesInProcess({ partitions: String(PARTITIONS) });
  await nodes.start('a', new Rules());
  const client = await nodes.client('a');
  try {
    const names = Array.from({ length: PARTITIONS }, (_, partition) => accountIn(partition));
    await client.openAccounts(names.map((name) => ({ name, ledger: 'USD', minBalance: null })));
    const events = await nodes.start('b', new Rules());
    const led = await eventually('b leads a partition', async () => (await nodes.groupsLedBy('b'))[0]);

    // The node receives the partitions in order.
    const transfer = { debitAccount: accountIn(led), creditAccount: accountIn(PARTITIONS - 1), amount: '1.00' };
    expect(await client.transaction({ transfers: [transfer] })).toMatchObject({ result: 'ok' });
    expect(events.all.filter(({ message, fields }) => message === RETRY && fields.reason === 'NOT_READY')).toEqual([]);
  } finally {
    await client.close();
    await nodes.close();
  }
}, 120_000);
