import { SortedPairs } from '../../src/ledger/containers/sorted-pairs';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';

const SEED = testSeed('LEDGER_SEED');

test(`sorted pairs list the same values as sets, while they grow and shrink (LEDGER_SEED=${SEED})`, () => {
  const [random, pairs] = [new SeededRandom(SEED), new SortedPairs()];
  const sets = [0, 1, 2].map(() => new Set<number>());
  for (const shareOfAdditions of [0.9, 0.3, 0, 0, 0.6, 0.02]) {
    for (let i = 0; i < 15_000; i++) {
      const [key, value] = [random.below(3), 1 + random.below(900)];
      const change = random.chance(shareOfAdditions) ? 'add' : 'delete';
      if (change === 'delete' || !sets[key]!.has(value)) pairs[change](key, value);
      sets[key]![change](value);
    }
    for (const [key, set] of sets.entries()) {
      const [sorted, after] = [[...set].sort((a, b) => a - b), random.below(900)];
      expect(pairs.valuesOf(key, 0, 1_000)).toEqual(sorted);
      expect(pairs.valuesOf(key, after, 200)).toEqual(sorted.filter((value) => value > after).slice(0, 200));
    }
  }
  expect(pairs['blocks'].length).toBeLessThan(3);
});
