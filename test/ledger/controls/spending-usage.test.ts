/** How much of a spending limit a request uses or gets back, where a wrong count would change a later decision. */
import { type Command } from '../../../src/ledger/commands/commands';
import { UTC } from '../../../src/ledger/spending/calendar';
import { type SpendingLimit } from '../../../src/ledger/spending/spending-limits';
import { FundedPartitions, pay } from '../../partitions/funded-partitions';
import { adjust, LedgerUnderTest, linked, pending, post, update, voids } from '../ledger-under-test';

const EXCEEDED = 'spending_limit_exceeded';
const DAY_MICROS = 86_400_000_000;

function dailyLimit(name: string, fields: Partial<SpendingLimit>): Command {
  return { ...update(name, {}), spendingLimits: [{ per: 'day', zone: UTC, ...fields }] } as Command;
}

describe.each(['before the limit was set', 'on the previous day'])('a hold that was created %s', (when) => {
  test.each([
    ['a void', voids({ id: 'end', to: 'hold' })],
    ['a partial post', post({ id: 'end', to: 'hold', amount: '1' })],
    ['a decrease', adjust({ id: 'end', to: 'hold', amount: '1' })],
  ])("gets back only today's increase after %s", (_, release) => {
    const ledger = LedgerUnderTest.withAccounts('card', 'shop');
    const hold = pending({ id: 'hold', from: 'card', to: 'shop', amount: '10' });
    const limit = dailyLimit('card', { amount: '30' });
    ledger.do(pay('fund', 'bank', 'card', '100'));
    if (when === 'before the limit was set') ledger.do(hold, limit);
    else {
      ledger.do(limit, hold);
      ledger.wait(DAY_MICROS);
    }
    const increase = adjust({ id: 'more', to: 'hold', amount: '15' });
    expect(ledger.results(increase, pay('lunch', 'card', 'shop', '20'), release)).toEqual(['ok', 'ok', 'ok']);
    const payments = [pay('too much', 'card', 'shop', '10.01'), pay('rest', 'card', 'shop', '10')];
    expect(ledger.results(...payments)).toEqual([EXCEEDED, 'ok']);
    ledger.state.assertInvariants();
  });
});

test('each cross-partition transaction of one call counts once against a limit', async () => {
  const partitions = await FundedPartitions.start();
  try {
    await partitions.submit(dailyLimit('a', { count: 4 }));
    const orders = ['x', 'y', 'z'].flatMap((id) => linked(id, pay(`${id}1`, 'a', 'c'), pay(`${id}2`, 'a', 'd')));
    expect(await partitions.results(...orders)).toEqual(orders.map(() => 'ok'));
    await partitions.untilIdle();
    expect(await partitions.results(pay('fourth', 'a', 'e'), pay('fifth', 'a', 'e'))).toEqual(['ok', EXCEEDED]);
  } finally {
    await partitions.finish();
  }
});
