/** Four partitions whose numbers leap to 2^31, 2^32 and beyond answer like the model, and like one that counts from zero. */
import '../../support/small-tables';
import { testSeed } from '../../support/test-seed';
import { testSize } from '../../support/test-size';
import { ControlHistory } from '../controls/control-history';
import { CreditHistory } from '../credits/credit-history';
import type { EvictingState } from '../evicting-state';
import { BOUNDARIES } from './boundaries';

const SEED = testSeed('LEDGER_SEED');
const REQUESTS_PER_LEAP = 35;
const REQUESTS_PER_RESTART = 20;

/** Runs the history with leaps and restarts between its requests. */
async function runWithLeaps(history: ControlHistory | CreditHistory, steps: number): Promise<void> {
  const { one, four } = history;
  const [apply, boundaries] = [history['apply'].bind(history), [...BOUNDARIES]];
  let requests = 0;
  history['apply'] = (commandsFor) => {
    const boundary = ++requests % REQUESTS_PER_LEAP === 0 ? boundaries.shift() : undefined;
    for (const { leader } of four.partitions) {
      if (boundary !== undefined) (leader.state as EvictingState).leapBefore(boundary);
      if (requests % REQUESTS_PER_RESTART === 0) leader.restart();
    }
    return apply(commandsFor);
  };
  await history.run(steps);
  expect(boundaries).toEqual([]);
  expect(history.lookUpAll(four.ledger.reader)).toEqual(history.lookUpAll(one.state.reader));
}

describe.each(Array.from({ length: testSize(1, 20) }, (_, i) => SEED + i))(
  'LEDGER_SEED=%i npm test -- wide-numbers/four-partitions',
  (seed) => {
    test('sends, refunds, forced posts, spending limits and labels', () => runWithLeaps(new ControlHistory(seed), 300));
    test('grants and settlements', () => runWithLeaps(new CreditHistory(seed), 200));
  },
);
