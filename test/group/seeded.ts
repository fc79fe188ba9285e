import fc from 'fast-check';
import { testSeed } from '../support/test-seed';

/**
 * Runs a property test with the seed in NODE_SEED, or with a random one. A failure prints the command that reproduces
 * it.
 */
export function check<T>(file: string, runs: number, property: fc.IProperty<T>): void {
  const seed = testSeed('NODE_SEED');
  const details = fc.check(property, { seed, numRuns: runs });
  if (!details.failed) return;
  throw new Error(`To repeat: NODE_SEED=${seed} npx jest test/${file}\n${fc.defaultReportMessage(details) ?? ''}`, {
    cause: details.errorInstance,
  });
}
