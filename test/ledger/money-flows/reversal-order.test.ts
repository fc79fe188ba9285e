/** Two holds through a clearing account were each posted twice, and these legs reverse the four posts. */
import { inSteadyOrder } from '../../../src/ledger/splits/reversal-order';
import { targetLegSelector } from '../../../src/ledger/splits/split';

const TO_BUYER = { leg: 0, debit: 'clearing', credit: 'buyer' };
const FROM_SHOP = { leg: 1, debit: 'shop', credit: 'clearing' };
const TARGETS: any[] = [TO_BUYER, FROM_SHOP, TO_BUYER, FROM_SHOP];

test.each([
  ['keep their order if the clearing account stays at zero or above', [4n, 4n, 3n, 3n], [3, 2, 1, 0]],
  ['are grouped if the clearing account would go below zero', [2n, 4n, 5n, 3n], [3, 1, 2, 0]],
])('the reversals %s', (_, amounts, order) => {
  const legs = amounts.map((amount, i) => ({ selector: targetLegSelector(i), amount }));
  expect(inSteadyOrder(legs.toReversed(), TARGETS)).toEqual(order.map((i) => legs[i]));
});
