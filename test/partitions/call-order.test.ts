/**
 * A request that refers to a cross-partition transfer names no account, but changes both accounts of that transfer. A
 * later request of the same call must not overtake it on either side, although one partition could take it directly.
 */
import { adjust, pending, post, reversal, update, voids } from '../ledger/ledger-under-test';
import { FundedPartitions, pay } from './funded-partitions';

let partitions: FundedPartitions;

// Now a has 40 available and c has 130. With the hold, c has reached its maximum.
beforeEach(async () => {
  partitions = await FundedPartitions.start();
  await partitions.submit(pay('paid', 'a', 'c', '30'), pending({ id: 'hold', from: 'a', to: 'c', amount: '30' }));
  await partitions.submit(update('c', { max: '160' }));
  await partitions.untilIdle();
});
afterEach(() => partitions.finish());

const id = 'first';

test.each([
  ['a reversal', 'payer', reversal({ id, to: 'paid' }), pay('next', 'a', 'e', '70'), 'ok'],
  ['a reversal', 'payee', reversal({ id, to: 'paid' }), pay('next', 'c', 'g', '130'), 'insufficient_funds'],
  ['a void', 'payer', voids({ id, to: 'hold' }), pay('next', 'a', 'e', '70'), 'ok'],
  ['a void', 'payee', voids({ id, to: 'hold' }), pay('next', 'g', 'c', '30'), 'ok'],
  ['a post', 'payee', post({ id, to: 'hold' }), pay('next', 'c', 'g', '160'), 'ok'],
  ['a decrease', 'payer', adjust({ id, to: 'hold', amount: '10' }), pay('next', 'a', 'e', '60'), 'ok'],
])("%s is applied before a later payment in the %s's partition", async (_, __, first, next, result) => {
  expect(await partitions.results(first, next)).toEqual(['ok', result]);
});
