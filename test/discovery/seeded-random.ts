import { testSeed } from '../support/test-seed';
import { SeededRandom } from '../support/seeded-random';

/** Seeds a generator from GOSSIP_SEED, or from a new seed, which is printed with the command that repeats the test. */
export function seededRandom(file: string): SeededRandom {
  const seed = testSeed('GOSSIP_SEED');
  process.stderr.write(`to repeat: GOSSIP_SEED=${seed} npx jest ${file}\n`);
  return new SeededRandom(seed);
}
