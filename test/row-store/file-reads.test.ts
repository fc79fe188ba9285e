import { BLOCK_ENTRIES } from '../../src/row-store/index-format';
import { BLOCK_ROWS } from '../../src/row-store/run-format';
import { CHAIN_ROWS } from '../../src/ledger/tables/row-chain';
import { WrittenRuns } from './id-kit';

test('reading many blocks keeps only a few in memory', async () => {
  const written = await WrittenRuns.make(1, [20]);
  const store = await written.open();
  for (let row = 0; row < written.rows.length; row += BLOCK_ROWS)
    expect(store.spillStore.readRow(row)).toEqual(written.rows[row]);
  expect(store.spillStore['recentBlocks']).toHaveLength(8);
  await store.stop();
});

test('the scrub gets to the end of an index whose last block is full', async () => {
  let units = 1;
  while ((units * CHAIN_ROWS) % BLOCK_ENTRIES !== 0) units++;
  const store = await (await WrittenRuns.make(1, [units])).open();
  let reads = 0;
  const pace = async (): Promise<void> => expect(++reads).toBeLessThan(1_000);
  for (const pass of store.scrubPasses()) for (const check of pass(pace)) await check();
  expect(store.repairs.found).toBe(0);
  await store.stop();
});
