/** These searches share a file, so that one process bundles and optimizes the code. */
import { testSize } from '../support/test-size';
import { simulateCleanly, totalOf } from './simulate-command';

/** Seed 1 is the costliest, and the following seeds reach every fault without it. So it runs only at night. */
function seedsOf(byDay: number, nightly: number): (string | number)[] {
  return ['--seed', testSize(2, 1), '--seeds', testSize(byDay, nightly)];
}

test('nodes crash while they compress runs, and compressed runs are damaged', async () => {
  const options = ['--nodes', 3, '--partitions', 1, '--seconds', 5];
  const text = await simulateCleanly(...seedsOf(2, 3), ...options, '--only', 'ambush,rot-everywhere');
  expect(totalOf(text, 'crash during a compression')).toBeGreaterThan(0);
  expect(totalOf(text, 'compressed run damaged')).toBeGreaterThan(0);
});

test('nodes crash while they write and merge levels of ids, and the files of levels are damaged', async () => {
  const options = ['--nodes', 3, '--partitions', 1, '--seconds', 8];
  const text = await simulateCleanly(...seedsOf(1, 2), ...options, '--only', 'ambush,rot');
  expect(totalOf(text, 'crash while a level of ids is written')).toBeGreaterThan(0);
  expect(totalOf(text, 'level of ids damaged')).toBeGreaterThan(0);
});
