import { ChangeSignal } from '../../src/platform/change-signal';

const LONG = 60_000;

describe('ChangeSignal', () => {
  test('wakes every waiter once', async () => {
    const signal = new ChangeSignal();
    const woken = Promise.all([signal.next(LONG), signal.next(LONG)]);
    signal.notify();
    await woken;
    let again = false;
    const next = signal.next(LONG).then(() => (again = true));
    await new Promise((resolve) => setImmediate(resolve));
    expect(again).toBe(false);
    signal.notify();
    await next;
  });

  test('waits no longer than its timeout', async () => {
    // The signal's timer does not keep the process alive, so the test has to.
    const alive = setInterval(() => undefined, 1_000);
    await new ChangeSignal().next(5);
    clearInterval(alive);
  });

  test('an abort ends the wait, even if it happened earlier', async () => {
    const signal = new ChangeSignal();
    const abort = new AbortController();
    const waiting = signal.next(LONG, abort.signal);
    abort.abort();
    await waiting;
    await signal.next(LONG, abort.signal);
  });
});
