/** Ledgers are copied to the other partitions in several writes, if one call creates many. */
import '../support/small-pieces';
import { createLedger, openAccount } from '../ledger/ledger-under-test';
import { InMemoryPartitions } from '../partitions/in-memory-partitions';

test('the last ledger of a call can be used at once in every partition', async () => {
  const partitions = new InMemoryPartitions(4);
  const codes = [...'ABCDEFG'];
  await partitions.submit(...codes.map((code) => createLedger(code)));
  // Of four partitions, d is in 1, c in 2 and b in 3.
  const results = await partitions.results(...[...'dcb'].map((name) => openAccount(name, { ledger: 'G' })));
  await partitions.finish();
  expect(results).toEqual(['ok', 'ok', 'ok']);
  for (const { reader } of partitions.groups) expect(reader.ledgers().map(({ code }) => code)).toEqual(codes);
});
