import { testSeed } from '../support/test-seed';

/** Reproducible random bytes for fuzz tests. */

/** xorshift32 (Marsaglia, 2003). */
class Junk {
  constructor(private state: number) {}

  private next(): number {
    this.state ^= this.state << 13;
    this.state ^= this.state >>> 17;
    this.state ^= this.state << 5;
    return this.state >>> 0;
  }

  /** Returns a whole number from 0 to `limit` - 1. */
  below(limit: number): number {
    return this.next() % limit;
  }

  bytes(length: number): Buffer {
    return Buffer.from(Array.from({ length }, () => this.next() >>> 24));
  }
}

const SEED = testSeed('API_SEED');
let announced = false;

/**
 * Returns a generator that depends only on the name and the seed. The seed is API_SEED, or else a new one that is
 * printed.
 */
export function junkOf(name: string): Junk {
  if (!announced) process.stderr.write(`to repeat: API_SEED=${SEED} npx jest test/api\n`);
  announced = true;
  let state = SEED;
  for (const character of name) state = Math.imul(state ^ character.charCodeAt(0), 16777619);
  return new Junk(state === 0 ? 1 : state);
}
