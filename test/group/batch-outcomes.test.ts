import { withOutcomes } from '../../src/group/storage/batch-outcomes';
import { OutcomeDamageError, readWithRepair } from '../../src/group/storage/outcome-manager';
import { OUTCOME_ROW_BYTES } from '../../src/ledger/records/outcome-row';
import { BatchKind } from '../../src/log/batch';
import { BatchChain } from '../support/batch-chain';

function rowsOf(offset: number, count: number): Buffer {
  const rows = Buffer.alloc(count * OUTCOME_ROW_BYTES);
  for (let i = 0; i < count; i++) rows.writeUInt32LE(offset + i, i * OUTCOME_ROW_BYTES);
  return rows;
}

test.each([
  ['small batches share reads', Array<number>(300).fill(5), 0, ['0+1020 of 204', '1020+480 of 96']],
  ['a large batch is read alone', [2, 2_000, 3], 0, ['0+2 of 1', '2+2000 of 1', '2002+3 of 1']],
  ['batches without records need no read', [0, 0], 0, []],
  ['a read starts within a batch and passes an empty one', [4, 0, 2], 3, ['3+3 of 3']],
])('%s', async (_name, counts, from, expectedReads) => {
  const chain = new BatchChain();
  const batches = counts.map((count) =>
    chain.next(count > 0 ? { count } : { kind: BatchKind.NoOp, payload: Buffer.alloc(0) }),
  );
  const reads: string[] = [];
  const read = async (offset: number, count: number, covered: readonly Buffer[]) => {
    reads.push(`${offset}+${count} of ${covered.length}`);
    return rowsOf(offset, count);
  };
  let seen = 0;
  for await (const { batch, header, outcomes } of withOutcomes(batches, read, from)) {
    const skipped = seen === 0 ? from : 0;
    expect(batch).toBe(batches[seen++]);
    expect(outcomes.equals(rowsOf(header.baseOffset + skipped, header.count - skipped))).toBe(true);
  }
  expect([seen, reads]).toEqual([counts.length, expectedReads]);
});

test('a shared read has its damage repaired in any order, but each place only once', async () => {
  const readFailingAt = (offsets: number[]) =>
    readWithRepair(
      async () => (offsets.length > 0 ? Promise.reject(new OutcomeDamageError(offsets.shift()!, undefined)) : 'rows'),
      async () => true,
    );
  expect(await readFailingAt([9, 2])).toBe('rows');
  await expect(readFailingAt([9, 2, 9])).rejects.toMatchObject({ offset: 9 });
});
