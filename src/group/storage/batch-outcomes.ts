import { OUTCOME_ROW_BYTES } from '../../ledger/records/outcome-row';
import { type BatchHeader, readHeader } from '../../log/batch';
import { type OutcomeManager } from './outcome-manager';

/** Batches share a read up to this many records. A caller that stops early then wastes little. */
const RECORDS_PER_READ = 1_024;

export interface BatchWithOutcomes {
  readonly batch: Buffer;
  readonly header: BatchHeader;
  readonly outcomes: Buffer;
}

/**
 * Yields consecutive applied batches with their outcomes. Small batches share a disk read. Under a moderate load a node
 * commits a batch in nearly every turn of its event loop, so a reader that needed a turn per batch would not catch up.
 * @param from the outcomes before this offset are left out; it must not lie after the first batch
 */
export async function* withOutcomes(
  batches: readonly Buffer[],
  readOutcomes: OutcomeManager['read'],
  from = 0,
): AsyncGenerator<BatchWithOutcomes, void> {
  const entries = batches.map((batch) => {
    const header = readHeader(batch);
    return { batch, header, start: Math.max(from, header.baseOffset), end: header.baseOffset + header.count };
  });
  let rows: Buffer = Buffer.alloc(0);
  for (const [i, { batch, header, start, end }] of entries.entries()) {
    if (end > start && rows.length === 0) {
      let last = i;
      while ((entries[last + 1]?.end ?? Infinity) - start <= RECORDS_PER_READ) last++;
      const count = (entries[last]?.end ?? end) - start;
      rows = await readOutcomes(start, count, batches.slice(i, last + 1));
      if (rows.length !== count * OUTCOME_ROW_BYTES)
        throw new Error(`${rows.length} bytes of outcomes are stored for the ${count} records from offset ${start}.`);
    }
    const bytes = (end - start) * OUTCOME_ROW_BYTES;
    yield { batch, header, outcomes: rows.subarray(0, bytes) };
    rows = rows.subarray(bytes);
  }
}
