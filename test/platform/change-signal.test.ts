import { setImmediate } from 'node:timers/promises';
import { ChangeSignal } from '../../src/platform/change-signal';

/** Its timers fire only when the test says so, so a timeout cannot stand in for a missing wake-up. */
function manualSignal() {
  const timers = new Map<() => void, number>();
  const signal = new ChangeSignal((ms, task) => {
    timers.set(task, ms);
    return () => timers.delete(task);
  });
  return { signal, timers };
}

const hasEnded = (wait: Promise<unknown>): Promise<boolean> =>
  Promise.race([wait.then(() => true), setImmediate(false)]);

describe('ChangeSignal', () => {
  test('wakes every waiter once', async () => {
    const { signal, timers } = manualSignal();
    const woken = Promise.all([signal.next(5), signal.next(5)]);
    signal.notify();
    expect([await hasEnded(woken), timers.size]).toEqual([true, 0]);
    const next = signal.next(5);
    expect(await hasEnded(next)).toBe(false);
    signal.notify();
    expect(await hasEnded(next)).toBe(true);
  });

  test('waits no longer than its timeout', async () => {
    const { signal, timers } = manualSignal();
    const waiting = signal.next(5);
    expect([await hasEnded(waiting), ...timers.values()]).toEqual([false, 5]);
    for (const fire of timers.keys()) fire();
    expect(await hasEnded(waiting)).toBe(true);
  });

  test('an abort ends the wait, even if it happened earlier', async () => {
    const { signal, timers } = manualSignal();
    const abort = new AbortController();
    const waiting = signal.next(5, abort.signal);
    expect(await hasEnded(waiting)).toBe(false);
    abort.abort();
    expect([await hasEnded(waiting), timers.size]).toEqual([true, 0]);
    expect(await hasEnded(signal.next(5, abort.signal))).toBe(true);
  });
});
