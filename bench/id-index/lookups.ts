import { FilterBuilder, type IdFilter } from '../../src/row-store/id-filter';
import { IdHashes } from '../../src/row-store/id-hashes';
import type { IdLevel } from '../../src/row-store/levels/id-level';
import { nextMerge } from '../../src/row-store/index-merge';
import { addId, hashesOf, RUN_ROWS, SEED, type SyntheticIndex } from './synthetic-history';

const BATCH_IDS = 1_024;
const CONCURRENT_READS = 16;
const KNOWN_BATCHES = 64;
const ROUNDS = 5;
const BATCHES_PER_ROUND = 256;

/** Looks up a batch, and resolves to the number of reads. */
export type LookUp = (hashes: IdHashes, onRow?: (id: number, row: number) => void) => Promise<number>;

export interface LookupCost {
  readonly micros: number;
  readonly reads: number;
}

export function processorMicros(): number {
  const { user, system } = process.cpuUsage();
  return user + system;
}

/** Does what SpilledRuns does before it reads a row. */
export function pagedLookUp({ levels, indexList }: SyntheticIndex): LookUp {
  return async (hashes, onRow) => {
    let reads = 0;
    const passed: [IdLevel, number][] = [];
    for (const level of levels.active) level.probe(hashes, (id) => passed.push([level, id]));
    for (const index of indexList) {
      index.filter.probe(hashes, (id, entry) => {
        reads += 1;
        onRow?.(id, index.rowOfSync(entry));
      });
    }
    const read = async (): Promise<void> => {
      for (let next = passed.pop(); next; next = passed.pop()) {
        const [level, id] = next;
        reads += 1;
        for (const row of await level.rowsOf(hashes.first[id]!, hashes.second[id]!)) onRow?.(id, row);
      }
    };
    await Promise.all(Array.from({ length: Math.min(CONCURRENT_READS, passed.length) }, read));
    return reads;
  };
}

/** Builds the filters that release 0.7.0 has for this many rows. */
export function releasedFilters(rows: number): IdFilter[] {
  const indexes: { name: { first: number; count: number; chain: string; extras: number } }[] = [];
  for (let first = 0; first < rows; first += RUN_ROWS) {
    indexes.push({ name: { first, count: RUN_ROWS, chain: '', extras: 0 } });
    for (let sources = nextMerge(indexes); sources; sources = nextMerge(indexes)) {
      const name = { ...sources[0]!.name, count: sources.reduce((sum, source) => sum + source.name.count, 0) };
      indexes.splice(indexes.indexOf(sources[0]!), sources.length, { name });
    }
  }
  return indexes.map(({ name }) => new FilterBuilder(hashesOf(name)).filter());
}

export function releasedLookUp(filters: readonly IdFilter[]): LookUp {
  return async (hashes) => {
    let reads = 0;
    for (const filter of filters) filter.probe(hashes, () => (reads += 1));
    return reads;
  };
}

/** Measures new ids in alternating rounds, and returns the median time and the mean reads for each way. */
export async function newIdCosts(
  ways: readonly LookUp[],
  rows: number,
  isUuidV7 = false,
  batches = BATCHES_PER_ROUND,
): Promise<LookupCost[]> {
  const hashes = new IdHashes(BATCH_IDS, SEED);
  const rounds = ways.map((): LookupCost[] => []);
  let next = rows + RUN_ROWS;
  for (let round = 0; round <= ROUNDS; round++) {
    for (const [way, lookUp] of ways.entries()) {
      const began = processorMicros();
      let reads = 0;
      for (let batch = 0; batch < batches; batch++) {
        hashes.reset(BATCH_IDS);
        for (let i = 0; i < BATCH_IDS; i++) addId(hashes, next++, isUuidV7);
        reads += await lookUp(hashes);
      }
      const ids = batches * BATCH_IDS;
      if (round > 0) rounds[way]!.push({ micros: (processorMicros() - began) / ids, reads: reads / ids });
    }
  }
  return rounds.map((costs) => ({
    micros: median(costs.map(({ micros }) => micros)),
    reads: costs.reduce((sum, { reads }) => sum + reads, 0) / ROUNDS,
  }));
}

/** Looks up ids from all over the history, and returns how many. Rejects if one is not found. */
export async function findKnownIds(lookUp: LookUp, rows: number): Promise<number> {
  const hashes = new IdHashes(BATCH_IDS, SEED);
  for (let batch = 0; batch < KNOWN_BATCHES; batch++) {
    const wanted = Array.from({ length: BATCH_IDS }, (_, i) => ((batch * BATCH_IDS + i) * 7_919_993) % rows);
    hashes.reset(BATCH_IDS);
    for (const row of wanted) addId(hashes, row);
    const missing = new Set(wanted);
    await lookUp(hashes, (id, row) => row === wanted[id] && missing.delete(row));
    if (missing.size > 0) throw new Error(`The ids of these rows were not found: ${[...missing].join(', ')}.`);
  }
  return KNOWN_BATCHES * BATCH_IDS;
}

export function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1]!;
}
