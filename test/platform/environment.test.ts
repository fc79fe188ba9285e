import { systemClock, systemRandom, systemScheduler } from '../../src/platform/environment';

describe('the clock of the system', () => {
  afterEach(() => {
    jest.restoreAllMocks();
    systemClock.wallMicros();
  });
  /** Whether the clock is within 100 ms of the wall clock, even if this process is descheduled between the readings. */
  const isClose = (): boolean => {
    const before = Date.now();
    const ms = systemClock.wallMicros() / 1_000;
    return ms > before - 100 && ms < Date.now() + 100;
  };

  test('returns microseconds, close to the wall clock', () => {
    expect(isClose()).toBe(true);
    const times = Array.from({ length: 1_000 }, () => systemClock.wallMicros());
    expect(times.every((time) => Number.isSafeInteger(time))).toBe(true);
    expect(times.some((time) => time % 1_000 !== 0)).toBe(true);
  });

  test.each([3_600_000, -3_600_000])('follows the wall clock when it is corrected by %d ms', (step) => {
    const real = Date.now.bind(Date);
    const before = systemClock.monotonicMs();
    jest.spyOn(Date, 'now').mockImplementation(() => real() + step);
    expect(isClose()).toBe(true);
    const since = systemClock.monotonicMs() - before;
    expect(since).toBeGreaterThanOrEqual(0);
    expect(since).toBeLessThan(60_000);
  });
});

describe('the scheduler of the system', () => {
  test('defers to a later turn, repeats until it is told to stop', async () => {
    const order: string[] = [];
    systemScheduler.defer(() => order.push('deferred'));
    order.push('now');
    await new Promise((resolve) => setImmediate(resolve));
    expect(order).toEqual(['now', 'deferred']);
    await new Promise<void>((resolve) => {
      let rounds = 0;
      const stop = systemScheduler.every(1, () => {
        rounds += 1;
        if (rounds < 3) return;
        stop();
        resolve();
      });
    });
    expect(systemRandom.next()).toBeLessThan(1);
  });
});
