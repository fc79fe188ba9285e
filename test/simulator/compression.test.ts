import { simulateCleanly, totalOf } from './simulate-command';

const OPTIONS = ['--nodes', 3, '--partitions', 1, '--seconds', 5];

test('nodes crash while they compress runs, and compressed runs are damaged', async () => {
  const text = await simulateCleanly('--seed', 1, '--seeds', 3, ...OPTIONS, '--only', 'ambush,rot-everywhere');
  expect(totalOf(text, 'crash during a compression')).toBeGreaterThan(0);
  expect(totalOf(text, 'compressed run damaged')).toBeGreaterThan(0);
});
