import { FetchPacer } from '../../src/projection/pause';

const HOUR_MS = 3_600_000;

let now: number;
let pacer: FetchPacer;

beforeEach(() => {
  now = 0;
  pacer = new FetchPacer(() => now, HOUR_MS);
});

const isPending = (work: Promise<void>): Promise<boolean> =>
  Promise.race([work.then(() => false), new Promise<boolean>((resolve) => setImmediate(resolve, true))]);

test('a partition that has caught up waits until a query arrives, and the others do not wait', async () => {
  pacer.caughtUp(1);
  const paused = pacer.wait(1);
  expect([await isPending(pacer.wait(0)), await isPending(paused)]).toEqual([false, true]);
  pacer.suspendPacing();
  expect(await isPending(paused)).toBe(false);
});

test('the pause ends after its interval', async () => {
  pacer.caughtUp(0);
  now = HOUR_MS;
  expect(await isPending(pacer.wait(0))).toBe(false);
});

test('there are no pauses shortly after a query, and there are again later', async () => {
  pacer.suspendPacing();
  pacer.caughtUp(0);
  expect(await isPending(pacer.wait(0))).toBe(false);
  now = HOUR_MS;
  pacer.caughtUp(0);
  expect(await isPending(pacer.wait(0))).toBe(true);
  pacer.suspendPacing();
});
