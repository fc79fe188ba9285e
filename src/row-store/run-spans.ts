/** Offline tools index several runs together, because every lookup probes every index and their indexes are never merged. */
import { IdHashes } from './id-hashes';
import { type IdIndex, indexInMemory } from './id-index';
import { addUnitHashes, type IdRun } from './id-run';
import type { RunList } from './run-list';

/** Building the index of this many rows takes about 100 MB. */
const SPAN_ROWS = 1 << 22;

/** Consecutive runs, which are read as if they were one. */
export type RunSpan = Pick<IdRun, 'name' | 'verify'>;

export function* spansOf(runs: RunList): Generator<RunSpan, void, undefined> {
  let count = 0;
  for (const name of runs.names()) {
    count += name.count;
    const end = name.first + name.count;
    if (count < SPAN_ROWS && end < runs.rows) continue;
    const first = end - count;
    yield {
      name: { first, count, chain: name.chain, extras: 0 },
      async verify(onUnit): Promise<void> {
        for (const run of runs.between(first, end)) await run.verify(onUnit);
      },
    };
    count = 0;
  }
}

/** Verifies the runs and indexes them in memory. Rejects with IdFileDamageError. */
export async function indexOfAllRows(span: RunSpan, seed: number): Promise<IdIndex> {
  const hashes = new IdHashes(span.name.count, seed);
  await span.verify((unit) => addUnitHashes(hashes, unit));
  return indexInMemory(span.name, hashes);
}
