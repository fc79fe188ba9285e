import { TransferKind } from '../../../src/proto/generated/ledger-v1';
import { checkBooks, newPartitions } from './race';
import { FIRST_TIME } from './race-plan';
import { Till } from './till';
import { World } from './world';

/** Lets another request overtake the next write, whether or not that write is combined with others. */
function beforeNextWrite({ ledger }: World, overtake: () => Promise<unknown>): void {
  const spy = jest.spyOn(ledger.outbox, 'submit').mockImplementation(async (...write) => {
    spy.mockRestore();
    await overtake();
    return ledger.outbox.submit(...write);
  });
}

test.each([1, 4])('a full refund includes a capture that overtakes it, with %i partitions', async (partitions) => {
  const world = new World(newPartitions({ partitions }), FIRST_TIME);
  const accounts = [...'abc'].map((name) => ({ name, ledger: 'L', no_min_balance: true }));
  const to = [...'bc'].map((account) => ({ account, share: '50%' }));
  const capture = (id: string) => ({
    method: 'PostTransaction',
    request: { id, transaction: 'order', amount: '30', keep_rest: true },
  });
  await world.run(
    world.answers([
      { method: 'CreateLedgers', request: { ledgers: [{ code: 'L', scale: 0 }] } },
      { method: 'OpenAccounts', request: { accounts } },
      { method: 'Send', request: { id: 'order', amount: '100', from: [{ account: 'a' }], to, pending: true } },
      capture('first'),
    ]),
  );
  // The refund has listed the first capture's posts when it submits its records.
  beforeNextWrite(world, () => world.attempts(capture('second'), 1));
  const refund = { method: 'ReverseTransaction', request: { id: 'refund', transaction: 'order' } };
  const [first, again, { balance }] = await world.run(
    world.answers([refund, refund, { method: 'GetAccount', request: { name: 'a' } }]),
  );
  expect(first.result).toMatchObject({ result: 'ok', replayed: false });
  expect(again.result).toMatchObject({ result: 'ok', replayed: true });
  expect(balance).toMatchObject({ posted: '0', credits_posted: '60', debits_pending: '40' });
  await checkBooks(world);
});

describe.each([1, 4])('with %i partitions, a full refund includes', (partitions) => {
  const step = (id: string, kind: TransferKind, fields: object) => ({ id, kind, pending_id: 'hold', ...fields });
  const part = (id: string, fields: object) => step(id, TransferKind.POST, { amount: '30', ...fields });

  test.each([
    [
      'a capture after which the hold is topped up',
      true,
      [part('second', { keep_rest: true }), step('top-up', TransferKind.ADJUST, { amount: '70' })],
    ],
    ['a forced capture after the end of the hold', false, [part('second', { force: true })]],
  ])('%s', async (_, keep_rest, transfers) => {
    const till = await Till.open({ partitions });
    await till.openAccounts([...'ab']);
    const hold = { id: 'hold', group: 'order', debit_account: 'a', credit_account: 'b', amount: '100' };
    await till.call('CreateTransfers', { transfers: [{ ...hold, kind: TransferKind.PENDING }] });
    await till.call('CreateTransfers', { transfers: [part('first', { keep_rest })] });
    beforeNextWrite(till.world, () => till.world.attempts({ method: 'CreateTransfers', request: { transfers } }, 1));
    await till.call('ReverseTransaction', { id: 'refund', transaction: 'order' });
    expect(await till.balances([...'ab'], 'credits_posted')).toEqual([60, 60]);
    await checkBooks(till.world);
  });
});
