/** Searches with few kinds of faults. They share a file, so that one process bundles and optimizes the code. */
import { testSize } from '../support/test-size';
import { simulateCleanly, totalOf } from './simulate-command';

/** Seed 1 costs four times as much as the following ones, so it runs only at night. */
const FIRST_SEED = testSize(2, 1);
const MAX_SEEDS = 12;

/**
 * Runs seeds on one partition until each kind of event has happened this often. Any change of the program changes the
 * course of a seed, so a fixed list of seeds would either miss some kind or be longer than it has to be.
 */
async function searchFor(wanted: Readonly<Record<string, number>>, ...options: (string | number)[]): Promise<void> {
  const missing = new Map(Object.entries(wanted));
  for (let seed = FIRST_SEED; seed <= (missing.size > 0 ? MAX_SEEDS : testSize(0, 4)); seed++) {
    const text = await simulateCleanly('--seed', seed, '--partitions', 1, '--nodes', 3, ...options);
    for (const [kind, left] of missing) {
      if (left > totalOf(text, kind)) missing.set(kind, left - totalOf(text, kind));
      else missing.delete(kind);
    }
  }
  expect([...missing]).toEqual([]);
}

describe('the guarantees hold while', () => {
  test.each([3, 5])('old messages reach a deposed leader of %i nodes, whose clients read', (nodes) => {
    const wanted = { 'old messages reach a deposed leader': testSize(nodes === 3 ? 3 : 1, 10) };
    return searchFor(wanted, '--nodes', nodes, '--seconds', 3, '--only', 'deposed-leader');
  });

  test('replicas that are all damaged at different places repair each other', () => {
    const wanted = { 'rows damaged on all replicas': 1, 'log damaged on all replicas': 1, 'log repaired': 3 };
    return searchFor(wanted, '--seconds', 5, '--only', 'rot-everywhere');
  });

  test('a leader hands over just after its damaged file was repaired', () =>
    searchFor({ 'log repaired': 1 }, '--seconds', 4, '--only', 'rot-everywhere,hand-over'));

  test('a replica repairs its log while it takes snapshots', () =>
    searchFor({ 'repair during a snapshot': 1 }, '--seconds', 3, '--only', 'rot-during-snapshot'));

  test('nodes crash while they compress runs, and compressed runs are damaged', () => {
    const wanted = { 'crash during a compression': 1, 'compressed run damaged': 1 };
    return searchFor(wanted, '--seconds', 5, '--only', 'ambush,rot-everywhere');
  });

  test('nodes crash while they write and merge levels of ids, and the files of levels are damaged', () => {
    const wanted = { 'crash while a level of ids is written': 1, 'level of ids damaged': 1 };
    return searchFor(wanted, '--seconds', 8, '--only', 'ambush,rot');
  });

  test('nodes crash while they write pages, repair damaged ones, and send them with snapshots', () => {
    const wanted = { 'crash while a page is written': 1, 'tree page damaged': 1, 'list damaged': 1 };
    return searchFor(wanted, '--seconds', 4, '--only', 'pages,away');
  });
});
