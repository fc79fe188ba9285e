import { testSize } from '../support/test-size';
import { simulateCleanly, totalOf } from './simulate-command';

test('nodes crash while they write pages, repair damaged ones, and send them with snapshots', async () => {
  const options = ['--nodes', 3, '--partitions', 1, '--seconds', 4, '--only', 'pages,away'];
  // Seeds 2 and 3 reach every fault.
  const text = await simulateCleanly('--seed', testSize(2, 1), '--seeds', testSize(2, 4), ...options);
  for (const kind of ['crash while a page is written', 'tree page damaged', 'list damaged'])
    expect([kind, totalOf(text, kind) > 0]).toEqual([kind, true]);
});
