import { simulateCleanly, totalOf } from './simulate-command';

const OPTIONS = ['--nodes', 3, '--partitions', 1, '--seconds', 8];

test('nodes crash while they write and merge levels of ids, and the files of levels are damaged', async () => {
  const text = await simulateCleanly('--seed', 1, '--seeds', 2, ...OPTIONS, '--only', 'ambush,rot');
  expect(totalOf(text, 'crash while a level of ids is written')).toBeGreaterThan(0);
  expect(totalOf(text, 'level of ids damaged')).toBeGreaterThan(0);
});
