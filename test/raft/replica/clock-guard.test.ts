import { ClockGuard } from '../../../src/raft/replica/clock-guard';
import { ManualClock } from './manual-world';

const LIMIT_MICROS = 2_000_000;
const LIFE_MS = 5_000;
const SELF = 'a';

describe('ClockGuard', () => {
  let clock: ManualClock;
  let guard: ClockGuard;
  beforeEach(() => {
    clock = new ManualClock();
    guard = new ClockGuard(clock, LIMIT_MICROS, LIFE_MS);
  });

  /** Reports a peer whose clock is `micros` behind the local clock. */
  const ahead = (peer: string, micros: number): void => guard.observe(peer, clock.wall - micros);
  const pass = (ms: number): void => {
    clock.monotonic += ms;
    clock.wall += 1_000 * ms;
  };
  const trusted = (...others: string[]): boolean => guard.trusts(SELF, [SELF, ...others]);

  test('is trusted if there are no peers, or none has responded yet', () => {
    expect(trusted()).toBe(true);
    expect(trusted('b', 'c')).toBe(true);
    expect(guard.trusts(SELF, [])).toBe(true);
  });

  test('is distrusted while it is seconds ahead of a majority', () => {
    ahead('b', LIMIT_MICROS + 1);
    ahead('c', LIMIT_MICROS);
    expect(trusted('b', 'c')).toBe(true);
    ahead('c', LIMIT_MICROS + 1);
    expect(trusted('b', 'c')).toBe(false);
    for (const voter of ['d', 'e']) ahead(voter, LIMIT_MICROS);
    expect(trusted('b', 'c', 'd', 'e')).toBe(true);
    ahead('d', LIMIT_MICROS + 1);
    expect(trusted('b', 'c', 'd', 'e')).toBe(false);
  });

  test('a delayed message is not mistaken for a wrong clock, but a lasting difference counts', () => {
    const results = [0, 2, 0, 2, 2, 0].map((limits) => {
      pass(LIFE_MS);
      ahead('b', limits * LIMIT_MICROS);
      return trusted('b');
    });
    expect(results).toEqual([true, true, true, true, false, true]);
  });

  test('is trusted up to the limit, and when it is behind', () => {
    ahead('b', LIMIT_MICROS);
    ahead('c', -60_000_000);
    expect(trusted('b', 'c')).toBe(true);
  });

  test("uses the single peer's clock if there are two voters, or if only one peer responds", () => {
    ahead('b', LIMIT_MICROS + 1);
    expect(trusted('b')).toBe(false);
    expect(trusted('b', 'c')).toBe(false);
    expect(trusted('b', 'c', 'd', 'e')).toBe(false);
    ahead('c', LIMIT_MICROS);
    expect(trusted('b', 'c')).toBe(true);
    expect(trusted('b', 'c', 'd', 'e')).toBe(true);
  });

  test('only voters count', () => {
    for (const learner of ['x', 'y', 'z']) ahead(learner, LIMIT_MICROS + 1);
    expect(trusted('b', 'c')).toBe(true);
  });

  test('the newest sample of a peer counts, and none that is old', () => {
    ahead('b', LIMIT_MICROS + 1);
    ahead('c', LIMIT_MICROS + 1);
    ahead('c', LIMIT_MICROS);
    expect(trusted('b', 'c')).toBe(true);
    ahead('c', LIMIT_MICROS + 1);
    clock.monotonic += LIFE_MS;
    clock.wall += 1_000 * LIFE_MS;
    expect(trusted('b', 'c')).toBe(false);
    clock.monotonic += 1;
    expect(trusted('b', 'c')).toBe(true);
  });

  test('detects a step of the local clock at once, without new samples', () => {
    for (const voter of ['b', 'c']) ahead(voter, 0);
    clock.wall += 3_600_000_000;
    clock.monotonic += 10;
    expect(trusted('b', 'c')).toBe(false);
    clock.wall -= 3_600_000_000;
    expect(trusted('b', 'c')).toBe(true);
  });

  test('does not count the time between two samples as skew', () => {
    for (const voter of ['b', 'c']) ahead(voter, 0);
    clock.wall += 4_000_000;
    clock.monotonic += 4_000;
    expect(trusted('b', 'c')).toBe(true);
  });

  test.each([0, -1, 1.5, Number.NaN, Number.POSITIVE_INFINITY, 2 ** 60])('ignores a peer that reports %d', (micros) => {
    for (const voter of ['c', 'd']) ahead(voter, LIMIT_MICROS + 1);
    ahead('e', 0);
    guard.observe('b', micros);
    expect(trusted('b', 'c', 'd', 'e')).toBe(true);
  });
});
