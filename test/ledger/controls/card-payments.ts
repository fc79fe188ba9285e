import { type Command } from '../../../src/ledger/commands/commands';
import { timeZoneOf } from '../../../src/text/time-zones';
import { type FundedPartitions, pay } from '../../partitions/funded-partitions';
import { pending, post, update } from '../ledger-under-test';

/** Uses the controls within partition 0, and in both directions between it and partition 2. */
export async function makeCardPayments(partitions: FundedPartitions): Promise<void> {
  const submit = async (command: Command, fields: object = {}): Promise<void> =>
    expect(await partitions.results({ ...command, ...fields })).toEqual(['ok']);
  const spendingLimits = [{ per: 'day', amount: '500.5', count: 90, zone: timeZoneOf('Europe/Berlin', 0) }];
  for (const name of 'ae') await submit(update(name, {}), { spendingLimits });
  for (const [from, to] of [
    ['a', 'e'],
    ['a', 'c'],
    ['c', 'a'],
  ] as const) {
    await submit(pending({ id: `meal ${from}${to}`, from, to, amount: '2' }));
    await submit(post({ id: `tip ${from}${to}`, to: `meal ${from}${to}`, amount: '3' }), {
      force: true,
      returnBalances: true,
    });
    await submit(pending({ id: `fuel ${from}${to}`, from, to, amount: '2', timeoutMs: 1 }));
  }
  await partitions.expireAfter(1_000);
  await partitions.untilIdle();
  for (const pair of ['ae', 'ac', 'ca']) {
    await submit(post({ id: `late ${pair}`, to: `fuel ${pair}` }), { force: true });
    await submit(post({ id: `second ${pair}`, to: `meal ${pair}`, amount: '1' }), { force: true });
    const parties = { debit: { name: pair[0] }, credit: { name: pair[1] } };
    await submit(post({ id: `offline ${pair}`, to: 'unknown', amount: '1' }), { force: true, ...parties });
  }
  await submit(update('e', {}), { frozen: 'debits', spendingLimits: 'chart' });
  await submit(pay('chargeback', 'e', 'c', '200'), { force: true });
  await partitions.untilIdle();
}
