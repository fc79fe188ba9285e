import { SyncMonitor } from '../../src/group/storage/sync-monitor';
import { recordedEvents } from '../node/recorded-events';

let now: number;
let syncs: SyncMonitor;
beforeEach(() => {
  now = 0;
  syncs = new SyncMonitor({ monotonicMs: () => now }, recordedEvents());
});

function isStalledAfter(checks: number, isDiskFull = false): boolean {
  for (let i = 0; i < checks; i++) syncs.check(isDiskFull);
  return syncs.stalled;
}

test('the disk is stalled while one write stays pending, even if others finish', () => {
  const end = syncs.begin();
  expect(isStalledAfter(3)).toBe(false);
  syncs.begin()();
  expect(isStalledAfter(1)).toBe(true);
  now = 4_500;
  end();
  expect([isStalledAfter(1), syncs.times.sum]).toEqual([false, 4.5]);
});

test('neither a pause of the process nor a wait for free space counts as a stall', () => {
  syncs.begin();
  now = 60_000;
  expect([isStalledAfter(1), isStalledAfter(10, true), isStalledAfter(1)]).toEqual([false, false, false]);
});
