import { setImmediate } from 'node:timers/promises';
import { runFixedRate } from '../../bench/load/fixed-rate';

/** A clock that advances by a millisecond per tick, except that it jumps by `stallMs` at 100 ms. */
function virtualClock(stallMs = 0) {
  let now = 0;
  return {
    nowMs: () => now,
    tick: async () => {
      await setImmediate();
      now += now === 100 ? stallMs : 1;
    },
  };
}

test('a stall counts against every call that was due during it', async () => {
  const load = { perSecond: 1_000, call: async () => 1, isOver: (seconds: number) => seconds >= 1 };
  const latencies = await runFixedRate(load, virtualClock(200));
  expect(latencies.count).toBe(1_001);
  expect(latencies.percentile(0.5)).toBeCloseTo(0);
  expect(latencies.percentile(0.9)).toBeCloseTo(100, -1);
  expect(latencies.percentile(0.999)).toBeCloseTo(200, -1);
});

test('calls do not wait for earlier ones, but their number is limited', async () => {
  const load = { perSecond: 10_000_000, call: () => new Promise<number>(() => undefined), isOver: () => false };
  await expect(runFixedRate(load, virtualClock())).rejects.toThrow('More than 100000 calls are unanswered');
});

test('a failed call ends the run', async () => {
  const load = { perSecond: 1_000, call: () => Promise.reject(new Error('refused')), isOver: () => false };
  await expect(runFixedRate(load, virtualClock())).rejects.toThrow('refused');
});
