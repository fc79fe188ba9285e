import { CatchUpThrottle } from '../../../src/raft/replica/catch-up-throttle';

/** A manually advanced clock. A timer fires when the clock passes its due time. */
class HandClock {
  now = 1_000;
  readonly waits: number[] = [];
  private timers: { readonly at: number; readonly task: () => void }[] = [];

  monotonicMs(): number {
    return this.now;
  }

  every(ms: number, task: () => void): () => void {
    this.waits.push(ms);
    const timer = { at: this.now + ms, task };
    this.timers.push(timer);
    return () => {
      this.timers = this.timers.filter((one) => one !== timer);
    };
  }

  pass(ms: number): void {
    this.now += ms;
    for (const { at, task } of [...this.timers]) if (at <= this.now) task();
  }

  get timersLeft(): number {
    return this.timers.length;
  }
}

const MIB = 1 << 20;

describe('the throttle for a lagging peer', () => {
  const clock = new HandClock();
  let pace = new CatchUpThrottle(clock, clock, MIB);
  beforeEach(() => {
    clock.waits.length = 0;
    pace = new CatchUpThrottle(clock, clock, MIB);
  });

  test('does not delay a peer that has received nothing', () => {
    expect(pace.untilAllowed('a')).toBeUndefined();
  });

  test('loads once for repeated requests during a wait, from the latest requested index', async () => {
    const loaded: number[] = [];
    const load = (from: number): void => void loaded.push(from);
    expect(pace.whenAllowed('a', 1, load)).toBeUndefined();
    expect(loaded).toEqual([1]);
    pace.sent('a', MIB);
    const turn = pace.whenAllowed('a', 5, load);
    for (const from of [6, 9, 8]) expect(pace.whenAllowed('a', from, load)).toBeUndefined();
    clock.pass(999);
    await Promise.resolve();
    expect(loaded).toEqual([1]);
    clock.pass(1);
    await turn;
    expect(loaded).toEqual([1, 8]);
    expect(pace.whenAllowed('a', 9, load)).toBeUndefined();
    expect(loaded).toEqual([1, 8, 9]);
    expect(clock.timersLeft).toBe(0);
  });

  test('waits in proportion to the bytes sent', async () => {
    pace.sent('a', MIB / 2);
    const turn = pace.untilAllowed('a');
    expect(clock.waits).toEqual([500]);
    expect(pace.untilAllowed('b')).toBeUndefined();
    clock.pass(500);
    await turn;
    expect(clock.timersLeft).toBe(0);
    expect(pace.untilAllowed('a')).toBeUndefined();
  });

  test('counts the time that has already passed', () => {
    pace.sent('a', MIB);
    clock.pass(750);
    void pace.untilAllowed('a');
    expect(clock.waits).toEqual([250]);
  });

  test('accumulates the bytes that are sent ahead of schedule', () => {
    pace.sent('a', MIB);
    pace.sent('a', MIB);
    void pace.untilAllowed('a');
    expect(clock.waits).toEqual([2_000]);
  });

  test('gives no credit to a peer that was idle for long', () => {
    pace.sent('a', MIB);
    clock.pass(3_600_000);
    pace.sent('a', MIB);
    void pace.untilAllowed('a');
    expect(clock.waits).toEqual([1_000]);
  });

  test('allows a higher rate than the growth of the log', () => {
    pace.sent('a', 10 * MIB);
    pace.logGrew(5 * MIB);
    expect(pace.untilAllowed('a')).toBeUndefined();
    pace.sent('a', 10 * MIB);
    pace.logGrew(4 * MIB);
    void pace.untilAllowed('a');
    expect(clock.waits).toEqual([2_000]);
  });

  test('requires a positive rate', () => {
    expect(() => new CatchUpThrottle(clock, clock, 0)).toThrow(RangeError);
    expect(() => new CatchUpThrottle(clock, clock, Number.NaN)).toThrow(RangeError);
  });
});
