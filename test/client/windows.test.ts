/** Runs the table of events that the windows of all clients share. Its lanes are those of four partitions. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { CallWindow } from '../../src/client/batching/call-window';
import { laneOf } from '../../src/client/batching/write-lane';
import { WritePace } from '../../src/client/batching/write-pace';
import { systemEnvironment } from '../../src/client/environment';
import { MAX_BATCHED_IN_FLIGHT, MIN_WRITES_IN_FLIGHT } from '../../src/client/transport/caller';

type Step = Record<'count' | 'hours' | 'timeout' | 'after', number> & { event: string; lane: number[] };

const TABLE: Record<string, Step[]> = JSON.parse(readFileSync(join(__dirname, '../languages/windows.json'), 'utf8'));
/** The table counts in hours, because the other clients use the real clock. */
const HOUR = 3_600_000;

test.each(Object.entries(TABLE))('%s', (_name, steps) => {
  const limits = { minInFlight: MIN_WRITES_IN_FLIGHT, maxInFlight: MAX_BATCHED_IN_FLIGHT, maxWaiting: 0 };
  const window = new CallWindow({ ...systemEnvironment, ...limits });
  const pace = new WritePace();
  for (const { event, lane, count, hours, timeout, after } of steps) {
    switch (event) {
      case 'quick':
      case 'overloaded':
        for (let i = 0; i < count; i++) window.adapt(event === 'overloaded');
        break;
      case 'fill':
        for (let i = 0; i <= count; i++) expect(window.tryEnter(false, laneOf(lane, 4))).toBe(i < count);
        break;
      case 'leave':
        for (let i = 0; i < count; i++) window.leave(laneOf(lane, 4));
        break;
      case 'took':
        pace.record(hours * HOUR, 0);
        break;
      case 'needs':
        expect([0.9, 1.1].map((part) => pace.isTooLate(part * hours * HOUR, timeout * HOUR, 0))).toEqual([true, false]);
        break;
      case 'attempt':
        expect(pace.attemptMs(timeout * HOUR, after * HOUR)).toBe(hours * HOUR);
        break;
      default:
        throw new Error(`The event ${event} is unknown.`);
    }
  }
});

test('a write that is under way enters a full window, and takes the room of a new one', () => {
  const window = new CallWindow({ ...systemEnvironment, minInFlight: 1, maxInFlight: 1, maxWaiting: 0 });
  expect([window.tryEnter(), window.tryEnter(), window.tryEnter(true)]).toEqual([true, false, true]);
  window.leave();
  expect(window.tryEnter()).toBe(false);
});

test.each([4, 16, 64])('the lanes of %i partitions do not multiply the window', (partitions) => {
  const window = new CallWindow({ ...systemEnvironment, minInFlight: 256, maxInFlight: 256, maxWaiting: 0 });
  const lanes = Array.from({ length: 20_000 }, (_, n) =>
    laneOf([n % partitions, Math.floor(n / partitions) % partitions], partitions),
  );
  const entered = lanes.filter((lane) => window.tryEnter(false, lane));
  expect(entered.length).toBeLessThanOrEqual(256 * (partitions <= 16 ? 1.5 : 2.5));
});

test('the maximum of waiting calls applies to all lanes together', async () => {
  const window = new CallWindow({ ...systemEnvironment, minInFlight: 1, maxInFlight: 1, maxWaiting: 1 });
  const calls = [0, 1].map((partition) => window.enter(Infinity, { timeoutMs: 1 }, laneOf([partition], 2)));
  window.close();
  expect(await Promise.allSettled(calls)).toMatchObject(
    ['CLIENT_CLOSED', 'BACKLOG_FULL'].map((reason) => ({ reason: { reason } })),
  );
});
