import fc from 'fast-check';
import { testSeed } from '../support/test-seed';

/** Runs a property with the seed in LEDGER_SEED, or a random one. A failure prints the command that reproduces it. */
export function check<T>(file: string, runs: number, property: fc.IProperty<T>): void {
  const seed = testSeed('LEDGER_SEED');
  const details = fc.check(property, { seed, numRuns: runs });
  if (!details.failed) return;
  throw new Error(
    `To repeat: LEDGER_SEED=${seed} npx jest test/ledger/${file}\n${fc.defaultReportMessage(details) ?? ''}`,
    { cause: details.errorInstance },
  );
}
