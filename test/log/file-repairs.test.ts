import { FileRepairs } from '../../src/log/repair/file-repairs';

const events = { debug: jest.fn(), info: jest.fn(), warn: jest.fn(), error: jest.fn() };

beforeEach(() => void jest.useFakeTimers({ now: 0 }).clearAllMocks());
afterEach(() => void jest.useRealTimers());

function failing(times: number): jest.Mock<Promise<void>> {
  return jest.fn(() => (times-- > 0 ? Promise.reject(new Error('no peer')) : Promise.resolve()));
}

test.each([false, true])(
  'a repair is counted once, and is listed and retried until it succeeds (awaited: %s)',
  async (isAwaited) => {
    const [repairs, attempt] = [new FileRepairs(events), failing(11)];
    for (const _ of [1, 2]) repairs.start('a', 'checksum', attempt);
    const waited = isAwaited && repairs.wait('a');
    for (let failures = 1; failures <= 11; failures++) {
      await jest.advanceTimersByTimeAsync(Math.min(50 * 2 ** failures, isAwaited ? 2_000 : 30_000) - 1);
      expect([attempt.mock.calls.length, repairs.list()]).toEqual([failures, [{ file: 'a', problem: 'no peer' }]]);
      await jest.advanceTimersByTimeAsync(1);
    }
    expect([repairs.found, repairs.has('a'), await waited, await repairs.wait('a')]).toEqual([
      1,
      false,
      isAwaited,
      true,
    ]);
    expect([events.error.mock.calls.length, events.warn.mock.calls.length, jest.getTimerCount()]).toEqual([2, 1, 0]);
  },
);

test.each([1, 2, 3, 4])('a waiter causes an attempt at once, and waits for at most %i', async (maxAttempts) => {
  const [repairs, attempt] = [new FileRepairs(events), failing(3)];
  repairs.start('a', 'checksum', attempt);
  await jest.advanceTimersByTimeAsync(0);
  const waited = repairs.wait('a', maxAttempts);
  await jest.advanceTimersByTimeAsync(0);
  expect(attempt).toHaveBeenCalledTimes(2);
  await jest.advanceTimersByTimeAsync(10_000);
  expect(await waited).toBe(maxAttempts >= 3);
});

test('a stop ends all waits, lets the one running attempt finish, and starts no other', async () => {
  const [repairs, later, stopped] = [new FileRepairs(events), failing(0), jest.fn()];
  repairs.start('paused', 'checksum', failing(1));
  repairs.start('running', 'checksum', () => new Promise((resolve) => setTimeout(resolve, 50)));
  repairs.start('queued', 'checksum', later);
  await jest.advanceTimersByTimeAsync(0);
  const [waited, stopping] = [repairs.wait('running'), repairs.stop().then(stopped)];
  repairs.start('late', 'checksum', later);
  await jest.advanceTimersByTimeAsync(49);
  expect(stopped).not.toHaveBeenCalled();
  await Promise.all([jest.advanceTimersByTimeAsync(1), stopping]);
  expect([await waited, await repairs.wait('late'), later.mock.calls, repairs.found, jest.getTimerCount()]).toEqual([
    false,
    false,
    [],
    3,
    0,
  ]);
});
