/** Searches with damaged files. They share a file, so that one process bundles and optimizes the code. */
import { testSize } from '../support/test-size';
import { simulateCleanly, totalOf } from './simulate-command';

test.each([
  [5, 2],
  [7, testSize(1, 2)],
])(
  'replicas that are all damaged at different places repair each other, from seed %i with %i seeds',
  async (seed, seeds) => {
    const options = ['--nodes', 3, '--partitions', 1, '--seconds', 5, '--only', 'rot-everywhere'];
    const text = await simulateCleanly('--seed', seed, '--seeds', seeds, ...options);
    expect(totalOf(text, 'rows damaged on all replicas')).toBeGreaterThan(0);
    expect(totalOf(text, 'log damaged on all replicas')).toBeGreaterThan(0);
    expect(totalOf(text, 'log repaired')).toBeGreaterThanOrEqual(3);
  },
);

test('a replica repairs its log while it takes snapshots', async () => {
  const options = ['--nodes', 3, '--partitions', 1, '--seconds', 3, '--only', 'rot-during-snapshot'];
  const text = await simulateCleanly('--seed', testSize(6, 5), '--seeds', testSize(2, 3), ...options);
  expect(totalOf(text, 'repair during a snapshot')).toBeGreaterThan(0);
});

test('a leader may hand over just after its damaged file was repaired', async () => {
  const text = await simulateCleanly('--seed', 5, '--nodes', 3, '--partitions', 1, '--seconds', 8);
  expect(totalOf(text, 'seeds')).toBe(1);
});
