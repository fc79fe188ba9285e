/** Random requests with controls, against the model. drawn-fields.test.ts runs these tests. */
import { oncePerSeed } from '../model/compared-ledgers';
import { testSeed } from '../../support/test-seed';
import { ControlHistory, HISTORIES_IN_CI, STEPS_PER_HISTORY } from './control-history';
import { testSize } from '../../support/test-size';

const SEED = testSeed('LEDGER_SEED');
const seen = new Set<string>();

/** Compares a history with the model, on one and on four partitions. Each seed runs only once. */
export const comparedControls = oncePerSeed(async (seed) => {
  const history = new ControlHistory(seed);
  const { one, four } = history;
  await history.run(STEPS_PER_HISTORY);
  for (const { leader } of four.partitions) {
    leader.restart();
    leader.state.assertInvariants();
  }
  expect(history.lookUpAll(four.ledger.reader)).toEqual(history.lookUpAll(one.state.reader));
  expect(one.replayed(7).hash()).toBe(one.state.hash());
  return history;
});

describe('random requests with controls', () => {
  test.each(Array.from({ length: testSize(HISTORIES_IN_CI, 60) }, (_, i) => SEED + i))(
    'match the model with one and four partitions (LEDGER_SEED=%i npm test -- drawn-fields -t controls)',
    async (seed) => {
      for (const kind of (await comparedControls(seed)).seen) seen.add(kind);
    },
  );

  test('reach the outcomes of the controls', () => {
    expect([...seen]).toEqual(
      expect.arrayContaining([
        'spending_limit_exceeded',
        'late post',
        'overdrawn',
        'balances',
        expect.stringMatching(/frozen/),
      ]),
    );
  });
});
