import { CallWindow } from '../../src/client/batching/call-window';
import { laneOf } from '../../src/client/batching/write-lane';
import { WritePace } from '../../src/client/batching/write-pace';
import { systemEnvironment } from '../../src/client/environment';

test('slow responses lengthen attempts up to half of the timeout, until they are forgotten', () => {
  const pace = new WritePace();
  pace.record(1_500, 0);
  pace.record(10, 1);
  expect([60_000, 10_000].map((timeoutMs) => pace.attemptMs(timeoutMs, 2))).toEqual([6_000, 5_000]);
  expect(pace.attemptMs(60_000, 3_000)).toBe(0);
});

test.each([
  [0, 1_000],
  [1_000, 3_000],
  [4_000, 5_000],
])('after a response in %i ms, a write that has waited needs %i ms', (tookMs, neededMs) => {
  const pace = new WritePace();
  pace.record(tookMs, 0);
  expect([neededMs - 1, neededMs].map((ms) => pace.isTooLate(ms, 10_000, 1))).toEqual([true, false]);
});

test('the window starts small, and moves between its limits', () => {
  const window = new CallWindow({ ...systemEnvironment, minInFlight: 4, maxInFlight: 16, maxWaiting: 0 });
  const sizeAfter = (responses: number, isOverloaded: boolean): number => {
    for (let i = 0; i < responses; i++) window.adapt(isOverloaded);
    const entered = Array.from({ length: 20 }, () => window.tryEnter()).filter(Boolean);
    entered.forEach(() => window.leave());
    return entered.length;
  };
  expect([sizeAfter(0, false), sizeAfter(8, false), sizeAfter(99, false)]).toEqual([4, 6, 16]);
  expect([sizeAfter(3, true), sizeAfter(99, true)]).toEqual([13, 4]);
});

test('a write that is under way enters a full window, and takes the room of a new one', () => {
  const window = new CallWindow({ ...systemEnvironment, minInFlight: 1, maxInFlight: 1, maxWaiting: 0 });
  expect([window.tryEnter(), window.tryEnter(), window.tryEnter(true)]).toEqual([true, false, true]);
  window.leave();
  expect(window.tryEnter()).toBe(false);
});

test.each([4, 16, 64])('the lanes of %i partitions do not multiply the window', (partitions) => {
  const window = new CallWindow({ ...systemEnvironment, minInFlight: 256, maxInFlight: 256, maxWaiting: 0 });
  const lanes = Array.from({ length: 20_000 }, (_, n) =>
    laneOf([n % partitions, Math.floor(n / partitions) % partitions], partitions),
  );
  const entered = lanes.filter((lane) => window.tryEnter(false, lane));
  expect(entered.length).toBeLessThanOrEqual(256 * (partitions <= 16 ? 1.5 : 2.5));
});

test('the maximum of waiting calls applies to all lanes together', async () => {
  const window = new CallWindow({ ...systemEnvironment, minInFlight: 1, maxInFlight: 1, maxWaiting: 1 });
  const calls = [0, 1].map((partition) => window.enter(Infinity, { timeoutMs: 1 }, laneOf([partition], 2)));
  window.close();
  expect(await Promise.allSettled(calls)).toMatchObject(
    ['CLIENT_CLOSED', 'BACKLOG_FULL'].map((reason) => ({ reason: { reason } })),
  );
});
