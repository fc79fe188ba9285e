import { type CrossTransferClock } from '../../src/partitions/cross/cross-transfer-clock';
import { StepPacer } from '../../src/partitions/cross/step-pacer';

let pacer: StepPacer;
let written: string[];

const clock: CrossTransferClock = {
  now: () => Date.now(),
  after: (ms, task) => {
    const timer = setTimeout(task, ms);
    return () => clearTimeout(timer);
  },
};

beforeEach(() => {
  jest.useFakeTimers();
  pacer = new StepPacer(clock);
  written = [];
});

afterEach(() => jest.useRealTimers());

/** Returns a write that takes 2 ms to commit. */
function write(name: string): () => Promise<string> {
  return () => {
    written.push(name);
    return new Promise((resolve) => clock.after(2, () => resolve(name)));
  };
}

/** Writes large batches until the averages have settled, and stops 5 ms after the last one. */
async function batchesEvery(intervalMs: number): Promise<void> {
  for (let left = 60; left > 0; left--) {
    void pacer.writeNow(write('batch'), true);
    await jest.advanceTimersByTimeAsync(left > 1 ? intervalMs : 5);
  }
  written = [];
}

test('steps are written at once in a partition without large batches', () => {
  void pacer.writeSteps(write('step'));
  expect(written).toEqual(['step']);
});

test('steps do not wait for batches that are far apart, compared with the time of a commit', async () => {
  await batchesEvery(50);
  void pacer.writeSteps(write('step'));
  expect(written).toEqual(['step']);
});

test.each([true, false])('steps in a busy partition go before the next other chunk (large: %s)', async (isLarge) => {
  await batchesEvery(10);
  const steps = Promise.all(['first', 'second'].map((name) => pacer.writeSteps(write(name))));
  expect(written).toEqual([]);
  void pacer.writeNow(write('other'), isLarge);
  expect(written).toEqual(['first', 'second', 'other']);
  await jest.advanceTimersByTimeAsync(100);
  expect([await steps, written.length]).toEqual([['first', 'second'], 3]);
});

test('steps stop waiting when a batch is overdue, and report the failure of their write', async () => {
  await batchesEvery(10);
  const failed = pacer.writeSteps(() => Promise.reject(new Error('not the leader'))).catch(String);
  await jest.advanceTimersByTimeAsync(20);
  expect(await failed).toBe('Error: not the leader');
  void pacer.writeSteps(write('step'));
  expect(written).toEqual(['step']);
});

test('steps rarely wait if the next batch depends on them, and wait again once it does not', async () => {
  await batchesEvery(10);
  let delayedRounds = 0;
  for (let round = 0; round < 200; round++) {
    void pacer.writeNow(write('batch'), true);
    await jest.advanceTimersByTimeAsync(2);
    void pacer.writeSteps(write('step'));
    if (written.at(-1) !== 'step') delayedRounds++;
    await jest.runAllTimersAsync();
  }
  expect(delayedRounds).toBe(5);
  for (let i = 0; i < 9; i++) await batchesEvery(10);
  void pacer.writeSteps(write('step'));
  expect(written).toEqual([]);
});

test('steps keep waiting if only some batches are overdue', async () => {
  await batchesEvery(10);
  for (let round = 0; round < 30; round++) {
    void pacer.writeNow(write('batch'), true);
    void pacer.writeSteps(write('step'));
    expect(written.at(-1)).toBe('batch');
    await jest.advanceTimersByTimeAsync(round % 3 === 0 ? 30 : 5);
  }
});
