import { testSize } from '../support/test-size';
import { simulateCleanly, totalOf } from './simulate-command';

test.each([1, 4])(
  'a connected majority serves every request while faults last, with %i partitions',
  async (partitions) => {
    const seeds = testSize(3, 20);
    const text = await simulateCleanly('--only', 'lasting', '--partitions', partitions, '--seeds', seeds);
    expect(totalOf(text, 'seeds')).toBe(seeds);
    expect(text).toMatch(/cut for good/);
  },
);
