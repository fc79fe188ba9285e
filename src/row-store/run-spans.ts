/** Offline tools index several runs together, because every lookup probes every index and their indexes are never merged. */
import { IdHashes } from './id-hashes';
import { type IdIndex, indexInMemory } from './id-index';
import { addUnitHashes, type IdRun } from './id-run';

/** Building the index of this many rows takes about 100 MB. */
const SPAN_ROWS = 1 << 22;

/** Consecutive runs, which are read as if they were one. */
export type RunSpan = Pick<IdRun, 'name' | 'verify'>;

export function* spansOf(runs: readonly IdRun[]): Generator<RunSpan, void, undefined> {
  let from = 0;
  let count = 0;
  for (const [i, { name }] of runs.entries()) {
    count += name.count;
    if (count < SPAN_ROWS && i < runs.length - 1) continue;
    const members = runs.slice(from, i + 1);
    yield {
      name: { first: name.first + name.count - count, count, chain: name.chain, extras: 0 },
      async verify(onUnit): Promise<void> {
        for (const run of members) await run.verify(onUnit);
      },
    };
    [from, count] = [i + 1, 0];
  }
}

/** Verifies the runs and indexes them in memory. Rejects with IdFileDamageError. */
export async function indexOfAllRows(span: RunSpan, seed: number): Promise<IdIndex> {
  const hashes = new IdHashes(span.name.count, seed);
  await span.verify((unit) => addUnitHashes(hashes, unit));
  return indexInMemory(span.name, hashes);
}
