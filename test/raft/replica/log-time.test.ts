import { LogTime } from '../../../src/raft/replica/log-time';
import { ManualClock } from './manual-world';

const HOUR = 3_600_000_000;

describe('LogTime', () => {
  let clock: ManualClock;
  let time: LogTime;
  beforeEach(() => {
    clock = new ManualClock();
    time = new LogTime(clock);
  });

  const now = (): number => time.at(clock.wall);
  const pass = (ms: number): void => {
    clock.monotonic += ms;
    clock.wall += 1_000 * ms;
  };

  test('is the wall clock if the log is older', () => {
    expect(now()).toBe(clock.wall);
    time.setLastEntryTime(clock.wall);
    pass(5_000);
    expect(now()).toBe(clock.wall);
  });

  test('advances more slowly from a log that is ahead, until the clock has caught up', () => {
    const ahead = clock.wall + HOUR;
    time.setLastEntryTime(ahead);
    pass(60_000);
    expect(now()).toBe(ahead + 45_000_000);
    pass(3 * 3_600_000);
    expect(now()).toBeGreaterThan(clock.wall);
    pass(3_600_000);
    expect(now()).toBe(clock.wall);
  });

  test('never goes back while entries come, however often', () => {
    time.setLastEntryTime(clock.wall + HOUR);
    let last = now();
    for (let entry = 0; entry < 10_000; entry++) {
      pass(entry % 3 === 0 ? 0.5 : 0);
      expect(now()).toBeGreaterThanOrEqual(last);
      last = Math.max(now(), last + 1);
      time.setLastEntryTime(last);
    }
    expect(last).toBeGreaterThan(clock.wall + HOUR - 2_000_000);
  });

  test('is not held back by an entry that did not use the clock', () => {
    const ahead = clock.wall + HOUR;
    time.setLastEntryTime(ahead);
    pass(60_000);
    time.setLastEntryTime(ahead + 1);
    expect(now()).toBe(ahead + 45_000_000);
  });

  test('is not affected by truncated entries', () => {
    const start = clock.wall;
    time.setLastEntryTime(start);
    time.setLastEntryTime(start + HOUR);
    pass(1_000);
    time.setLastEntryTime(start);
    expect(now()).toBe(clock.wall);
  });

  test('ignores an untrusted clock, but still advances', () => {
    time.setLastEntryTime(clock.wall);
    const start = clock.wall;
    pass(1_000);
    clock.wall += HOUR;
    expect(time.at(undefined)).toBe(start + 750_000);
  });
});
