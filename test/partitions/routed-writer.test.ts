import { RoutedWriter, type Routing } from '../../src/partitions/routed-writer';

test.each([0, 1, 50, 1_000])(
  'a delay of %i ms between rounds is at most doubled, and never passes the deadline',
  async (delayMs) => {
    for (const now of [0, 0.123_45, 7.777_77]) {
      const [after, reach] = [jest.fn((_: number, task: () => void) => task()), jest.fn()];
      const routing = { partitions: { time: { now: () => now, after }, reach } } as unknown as Routing;
      const hasTime = await new RoutedWriter(routing, { subject: '', timeoutMs: 1_000 }).pauseBetweenRounds(delayMs);
      expect([hasTime, reach.mock.calls.length]).toEqual(delayMs < 1_000 ? [true, 1] : [false, 0]);
      expect(after.mock.calls.map(([ms]) => ms >= delayMs && ms <= 2 * delayMs)).toEqual(
        hasTime && delayMs > 0 ? [true] : [],
      );
    }
  },
);
