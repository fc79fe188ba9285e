import { setTimeout as sleep } from 'node:timers/promises';
import { linked, pending, reversal, update } from '../ledger/ledger-under-test';
import { FundedPartitions, pay } from './funded-partitions';

test.each([
  ['a payment within its partition', [pay('p', 'f', 'b', '50')]],
  ['a payment from another partition', [pay('p', 'd', 'b', '50')]],
  ['a transaction', linked('t', pay('p', 'd', 'b', '25'), pay('q', 'c', 'b', '25'))],
  ['a reversal', [reversal({ id: 'p', to: 'spent' })]],
  ['a lower maximum', [update('b', { max: '100' })]],
])('%s waits until the payee has learned that a hold has expired', async (_, commands) => {
  const partitions = await FundedPartitions.start();
  await partitions.submit(pay('spent', 'b', 'd', '50'), pay('refill', 'bank', 'b', '50'));
  await partitions.submit(update('b', { max: '150' }));
  await partitions.submit(pending({ id: 'h', from: 'a', to: 'b', amount: '50', timeoutMs: 60_000 }));
  await partitions.untilIdle();
  const expiry = partitions.holdBack(3, 'resolve_crossing');
  expect(await partitions.expireAfter(120_000)).toBe(1);
  await expiry.arrived;
  const results = partitions.results(...commands);
  await Promise.race([results, sleep(100)]);
  expiry.release();
  expect(await results).toEqual(commands.map(() => 'ok'));
  await partitions.untilIdle();
  await partitions.finish();
});
