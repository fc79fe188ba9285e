import { testSize } from '../../support/test-size';
import { PAIRS_PER_SWEEP } from './pair-plan';
import { expectSerialOrders, FIRST_SEED, searchPairs } from './searches';

test.each([1, 2] as const)('every pair of kinds matches a serial order, part %i', searchPairs);

test('pairs of kinds match a serial order with drawn options', async () => {
  const count = testSize(300, 2 * PAIRS_PER_SWEEP);
  await expectSerialOrders(FIRST_SEED + 2 * PAIRS_PER_SWEEP, count, '--pairs');
});
