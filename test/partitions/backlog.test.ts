import { Backlog, LONG_BACKLOG } from '../../src/partitions/admission';
import { Deadline } from '../../src/platform/deadline';

let now: number;
let backlog: Backlog;
const time = { now: () => now, after: () => () => undefined };
const within = (ms: number): Deadline => new Deadline(time, ms);
const add = (count: number, bytes: number): (() => void)[] => Array.from({ length: count }, () => backlog.add(bytes));

beforeEach(() => {
  now = 0;
  backlog = new Backlog(time);
});

test.each([
  [256, 100],
  [3, 1 << 20],
])('a delay of %i writes of %i bytes holds nothing back', (count, bytes) => {
  add(count, bytes);
  now = 1_000;
  expect([backlog.isTooLate(within(1)), backlog.waitForRoom(within(1))]).toEqual([false, undefined]);
});

test('more small writes than one ordinary client sends are a long backlog', () => {
  add(257, 100);
  now = 1_000;
  expect(backlog.isTooLate(within(1))).toBe(true);
});

test('behind a long backlog, only the writes that would be late are refused', () => {
  const ends = add(4, LONG_BACKLOG.bytes);
  now = 1_000;
  expect([1_999, 2_000].map((ms) => backlog.isTooLate(within(ms)))).toEqual([true, false]);
  for (const end of ends) end();
  expect(backlog.isTooLate(within(1))).toBe(false);
});

test('a write waits until the partition has shown that it answers the backlog in a quarter of the time', async () => {
  const [endFirst] = add(5, LONG_BACKLOG.bytes);
  const waiting = backlog.waitForRoom(within(60_000));
  expect(waiting).toBeDefined();
  now = 128;
  endFirst!();
  await waiting;
  expect([2_000, 2_048].map((ms) => backlog.waitForRoom(within(ms)) === undefined)).toEqual([false, true]);
});
