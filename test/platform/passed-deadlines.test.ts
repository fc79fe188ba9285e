import { ChangeSignal } from '../../src/platform/change-signal';
import { sleep, waitAtMost } from '../../src/platform/waiting';

describe('a wait whose deadline has passed', () => {
  afterEach(() => jest.restoreAllMocks());

  test.each([
    ['ChangeSignal', () => new ChangeSignal().next(-3)],
    ['sleep', () => sleep(-3, new AbortController().signal)],
    ['waitAtMost', () => waitAtMost(new Promise(() => undefined), -3)],
  ])('ends without a negative delay, about which Node.js would warn: %s', async (_name, wait) => {
    const timers = jest.spyOn(globalThis, 'setTimeout');
    await wait();
    expect(timers.mock.calls.map(([, ms]) => ms)).toEqual([0]);
  });
});
