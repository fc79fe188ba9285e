import { testSeed } from '../support/test-seed';
import { SeededRandom } from '../support/seeded-random';

/** Reproducible random bytes for fuzz tests. */

const SEED = testSeed('API_SEED');
let announced = false;

/**
 * Returns a generator that depends only on the name and the seed. The seed is API_SEED, or else a new one that is
 * printed.
 */
export function junkOf(name: string): SeededRandom {
  if (!announced) process.stderr.write(`to repeat: API_SEED=${SEED} npx jest test/api\n`);
  announced = true;
  let state = SEED;
  for (const character of name) state = Math.imul(state ^ character.charCodeAt(0), 16777619);
  return new SeededRandom(state);
}
