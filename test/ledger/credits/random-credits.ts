/**
 * Random sends with `up_to` and grants, and follow-ups with an amount in one ledger, against the model.
 * drawn-fields.test.ts runs these tests.
 */
import { LedgerState } from '../../../src/ledger/state';
import { checkBooks } from '../../partitions/races/race';
import { testSeed } from '../../support/test-seed';
import { testSize } from '../../support/test-size';
import { oncePerSeed } from '../model/compared-ledgers';
import { CREDIT_HISTORIES_IN_CI, CREDIT_SITUATIONS, CREDIT_STEPS, CreditHistory } from './credit-history';

const SEED = testSeed('LEDGER_SEED');
const seedsOf = (count: number): number[] => Array.from({ length: count }, (_, i) => SEED + i);
const REPEAT = 'LEDGER_SEED=%i npm test -- drawn-fields -t credits';

/** Compares a history with the model, on one partition. Each seed runs only once. */
export const comparedCredits = oncePerSeed(async (seed) => {
  const history = new CreditHistory(seed, false);
  const { one } = history;
  await history.run(CREDIT_STEPS);
  const next = Math.floor(one.batches.length / 2);
  const restored = LedgerState.restore(one.replayed(0, next).snapshot());
  if (seed === SEED) await history.reachLimit();
  one.replayOn(restored, next);
  restored.assertInvariants();
  expect([restored.hash(), one.replayed(7).hash()]).toEqual([one.state.hash(), one.state.hash()]);
  return history;
});

describe('random credits with one partition', () => {
  const seen = new Set<string>();

  test.each(seedsOf(testSize(CREDIT_HISTORIES_IN_CI, 200)))(
    `a history matches the model, and replays (${REPEAT})`,
    async (seed) => {
      for (const situation of (await comparedCredits(seed)).seen) seen.add(situation);
    },
  );

  test(`the histories reach every situation (LEDGER_SEED=${SEED})`, async () => {
    const missing = (): string[] => CREDIT_SITUATIONS.filter((situation) => !seen.has(situation));
    // The rarest situation occurs in about a third of the histories, so a few seeds may lack it by chance.
    for (let seed = SEED - 1; seed > SEED - 20 && missing().length > 0; seed--) {
      const history = new CreditHistory(seed, false);
      await history.run(CREDIT_STEPS);
      await history.reachLimit();
      for (const situation of history.seen) seen.add(situation);
    }
    expect(missing()).toEqual([]);
  });
});

test.each(seedsOf(testSize(2, 30)))(
  `random credits on four partitions match the model, also after a restart (${REPEAT})`,
  async (seed) => {
    const history = new CreditHistory(seed);
    const { one, four } = history;
    await history.run(CREDIT_STEPS / 2);
    for (const { leader } of four.partitions) leader.restart();
    await history.continue(CREDIT_STEPS / 4);
    if (seed === SEED) await history.reachLimit();
    expect(history.lookUpAll(four.ledger.reader)).toEqual(history.lookUpAll(one.state.reader));
    await checkBooks(four);
  },
);
