/** Statements, lists and sums of the past. The suites share one node for each layout, and have their own accounts. */
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';
import { agreementTests, writeOrders } from './agreement-suite';
import { labelSumTests, writeLabelledTransfers } from './label-sums-suite';
import { listedReversalTests, listedSubjects } from './listed-reversals-suite';
import { movedHistoryTests } from './moved-history-suite';
import { scatteredLegTests } from './scattered-legs-suite';
import { useKeys, useNode } from './statements-node';

const SEED = testSeed('LEDGER_TEST_SEED');

describe.each([1, 4])(`with %i partitions (LEDGER_TEST_SEED=${SEED} npm test -- past-figures)`, (partitions) => {
  useNode(partitions);

  // This suite comes first, because it lists all refusals. By day, `agreementTests` has the grouped statements,
  // refusals and daily balances of one partition.
  if (partitions >= testSize(4, 1)) describe('scattered legs', scatteredLegTests);
  describe('listed reversals', listedReversalTests);
  describe('moved history', movedHistoryTests);

  describe('random histories', () => {
    beforeAll(async () => {
      await writeOrders(SEED);
      await writeLabelledTransfers(SEED);
    });
    useKeys();

    describe('past figures', () => agreementTests(partitions));
    describe('sums by label', () => labelSumTests(SEED));
    test('only the payments of an authenticated caller have a subject', listedSubjects);
  });
});
