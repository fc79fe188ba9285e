import { openAccount } from '../ledger/ledger-under-test';
import { InMemoryPartitions } from './in-memory-partitions';

test('a write in a new cluster first copies the first ledger, which only partition 0 has so far', async () => {
  const partitions = new InMemoryPartitions(4);
  partitions.groups[0]!.createUsd();
  // Of four partitions, d is in 1, c in 2 and b in 3.
  const results = await partitions.results(...[...'dcb'].map((name) => openAccount(name)));
  await partitions.finish();
  expect(results).toEqual(['ok', 'ok', 'ok']);
});
