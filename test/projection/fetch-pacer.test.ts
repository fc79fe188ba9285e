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
  pacer.caughtUp(1, 3);
  const paused = pacer.wait(1);
  expect([await isPending(pacer.wait(0)), await isPending(paused)]).toEqual([false, true]);
  pacer.suspendPacing();
  expect(await isPending(paused)).toBe(false);
});

test('the pause ends after its interval', async () => {
  pacer.caughtUp(0, 3);
  now = HOUR_MS;
  expect(await isPending(pacer.wait(0))).toBe(false);
});

test('there are no pauses during a suspension, and there are again later', async () => {
  pacer.suspendPacing();
  pacer.caughtUp(0, 3);
  expect(await isPending(pacer.wait(0))).toBe(false);
  now = HOUR_MS;
  pacer.caughtUp(0, 3);
  expect(await isPending(pacer.wait(0))).toBe(true);
  pacer.suspendPacing();
});

test('there is no pause while a query waits, and the next one begins with the fetch that it has waited for', async () => {
  pacer.caughtUp(0, 3);
  const paused = pacer.wait(0);
  await pacer.during(async () => {
    expect(await isPending(paused)).toBe(false);
    pacer.caughtUp(0, 1_000);
    expect(pacer.remainingMs(0)).toBe(0);
  });
  expect(pacer.remainingMs(0)).toBe(HOUR_MS);
});

test('many records are collected during a suspension too', () => {
  pacer.suspendPacing(5_000);
  pacer.caughtUp(0, 1_000);
  expect(pacer.remainingMs(0)).toBe(100);
});

test('a short suspension does not end a longer one', () => {
  pacer.suspendPacing(60_000);
  pacer.suspendPacing();
  now = 59_000;
  pacer.caughtUp(0, 3);
  expect(pacer.remainingMs(0)).toBe(0);
});
