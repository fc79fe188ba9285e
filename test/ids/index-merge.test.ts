import fc from 'fast-check';
import { MAX_INDEXED_ROWS, nextMerge } from '../../src/ids/index-merge';
import type { RunName } from '../../src/ids/run-format';
import { testSeed } from '../support/test-seed';

interface Index {
  readonly name: RunName;
}

function indexOf(first: number, count: number): Index {
  return { name: { first, count, chain: '', extras: 0 } };
}

/**
 * Adds runs of these sizes one by one, merging after each. Returns the remaining indexes and the number of rows
 * rewritten.
 */
function simulateMerges(counts: readonly number[]): { readonly indexes: readonly Index[]; readonly rewritten: number } {
  let indexes: Index[] = [];
  let [next, rewritten] = [0, 0];
  for (const count of counts) {
    indexes.push(indexOf(next, count));
    next += count;
    for (let some = nextMerge(indexes); some; some = nextMerge(indexes)) {
      const at = indexes.indexOf(some[0]!);
      const rows = some.reduce((sum, { name }) => sum + name.count, 0);
      expect(rows).toBeLessThanOrEqual(MAX_INDEXED_ROWS);
      rewritten += rows;
      indexes = [...indexes.slice(0, at), indexOf(some[0]!.name.first, rows), ...indexes.slice(at + some.length)];
    }
  }
  return { indexes, rewritten };
}

/** Upper bound for the number of indexes, far below the number of runs. */
const MAX_INDEXES = 60;

describe('which indexes are merged', () => {
  test('runs of equal size are merged four at a time', () => {
    const { indexes } = simulateMerges(Array.from({ length: 128 + 16 + 3 }, () => 1 << 20));
    expect(indexes.map(({ name }) => name.count >>> 20)).toEqual([64, 64, 16, 1, 1, 1]);
  });

  test('runs of any sizes leave few indexes, and each row is rewritten only a few times', () => {
    // Run sizes range from small (full of metadata) to large (no metadata).
    const counts = fc.array(
      fc.integer({ min: 2 ** 9, max: 2 ** 14 }).map((units) => units * 64),
      {
        minLength: 300,
        maxLength: 400,
      },
    );
    const property = fc.property(counts, (list) => {
      const { indexes, rewritten } = simulateMerges(list);
      const rows = list.reduce((sum, count) => sum + count, 0);
      const full = Math.ceil(rows / (MAX_INDEXED_ROWS / 4));
      // Runs of equal size leave about ten indexes. The worst of 5,000 random lists reached a third of this bound.
      expect(indexes.length).toBeLessThan(MAX_INDEXES + full);
      expect(rewritten / rows).toBeLessThan(8);
    });
    fc.assert(property, { seed: testSeed('PROPERTY_SEED'), numRuns: 50 });
  });

  test('a large merge waits until it covers at most half of the rows', () => {
    const indexes = Array.from({ length: 8 }, (_, i) => indexOf(i * 10_000_000, 10_000_000));
    expect(nextMerge(indexes.slice(0, 7))).toBeUndefined();
    expect(nextMerge(indexes)).toEqual(indexes.slice(0, 4));
  });

  test('a large index among small ones is left alone, and small ones between large ones are merged with them', () => {
    const counts = [4_096, 64, 64, 64, 4_096, 64, 4_096, 4_096];
    expect(simulateMerges(counts.slice(0, 7)).indexes).toHaveLength(7);
    expect(simulateMerges(counts).indexes).toHaveLength(1);
  });
});
