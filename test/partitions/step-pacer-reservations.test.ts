import { pause, systemCrossTransferClock as clock } from '../../src/partitions/cross/cross-transfer-clock';
import { StepPacer } from '../../src/partitions/cross/step-pacer';

let pacer: StepPacer;
let written: (number | undefined)[];

function write(sender: number | undefined, records = 16): Promise<number | undefined> {
  const commit = (): Promise<number | undefined> => {
    written.push(sender);
    return Promise.resolve(sender);
  };
  return pacer.write(commit, { content: 'steps', records, sender });
}

/** Lets the pacer learn how long a commit takes, and that partitions 1 to 3 send reservations. */
async function warmUp(commitMs: number): Promise<void> {
  for (let i = 0; i < 60; i++) {
    void pacer.write(() => pause(clock, commitMs), { content: 'mixed', records: 64 });
    await jest.advanceTimersByTimeAsync(commitMs);
  }
  await Promise.all([1, 2, 3, undefined].map((sender) => write(sender)));
  written = [];
}

beforeEach(async () => {
  jest.useFakeTimers();
  pacer = new StepPacer(clock);
  written = [];
  await warmUp(2);
});

afterEach(() => jest.useRealTimers());

test('reservations are written together when those of the last sender arrive', async () => {
  const writes = [write(2), write(1), write(2)];
  expect(written).toEqual([]);
  writes.push(write(3));
  expect(written).toEqual([2, 1, 2, 3]);
  expect(await Promise.all(writes)).toEqual([2, 1, 2, 3]);
  expect(jest.getTimerCount()).toBe(0);
});

test.each([
  ['another kind of chunk', undefined, 100],
  ['a small chunk of reservations', 2, 15],
])('%s does not wait, and is written after the waiting reservations', (_, sender, records) => {
  void write(1);
  void write(sender, records);
  expect(written).toEqual([1, sender]);
});

test.each([
  [2, 6],
  [100, 50],
])('with commits of %d ms, a missing sender delays the others by %d ms', async (commitMs, waitMs) => {
  await warmUp(commitMs);
  void write(1);
  jest.advanceTimersByTime(waitMs - 1);
  void write(2);
  expect(written).toEqual([]);
  jest.advanceTimersByTime(1);
  expect(written).toEqual([1, 2]);
});

test('senders that have been silent for a second are not waited for', () => {
  jest.advanceTimersByTime(1_000);
  void write(1);
  expect(written).toEqual([1]);
});

test('a delayed write that fails rejects only its own call', async () => {
  const failed = pacer.write(() => Promise.reject(new Error('not the leader')), {
    content: 'steps',
    records: 16,
    sender: 1,
  });
  const others = Promise.all([write(2), write(3)]);
  await expect(failed).rejects.toThrow('not the leader');
  expect(await others).toEqual([2, 3]);
});
