import { type CrossTransferClock } from '../../src/partitions/cross/cross-transfer-clock';
import { StepPacer } from '../../src/partitions/cross/step-pacer';

const BATCH = { content: 'local', records: 64 } as const;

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

/** Returns a write that takes some time to commit. */
function write(name: string, commitMs = 2): () => Promise<string> {
  return () => {
    written.push(name);
    return new Promise((resolve) => clock.after(commitMs, () => resolve(name)));
  };
}

function writeSteps(commit: () => Promise<string>): Promise<string> {
  return pacer.write(commit, { content: 'steps', records: 1 });
}

/** Writes large batches until the averages have settled, and stops 5 ms after the last one. */
async function batchesEvery(intervalMs: number, commitMs?: number): Promise<void> {
  for (let left = 60; left > 0; left--) {
    void pacer.write(write('batch', commitMs), BATCH);
    await jest.advanceTimersByTimeAsync(left > 1 ? intervalMs : 5);
  }
  written = [];
}

test('steps are written at once in a partition without large batches', () => {
  void writeSteps(write('step'));
  expect(written).toEqual(['step']);
});

test('steps do not wait for batches that are far apart, compared with the time of a commit', async () => {
  await batchesEvery(50);
  void writeSteps(write('step'));
  expect(written).toEqual(['step']);
});

test.each([true, false])('steps in a busy partition go before the next other chunk (large: %s)', async (isLarge) => {
  await batchesEvery(10);
  const steps = Promise.all(['first', 'second'].map((name) => writeSteps(write(name))));
  expect(written).toEqual([]);
  void pacer.write(write('other'), { ...BATCH, records: isLarge ? 64 : 63 });
  expect(written).toEqual(['first', 'second', 'other']);
  await jest.advanceTimersByTimeAsync(100);
  expect([await steps, written.length]).toEqual([['first', 'second'], 3]);
});

test('steps stop waiting when a batch is overdue, and report the failure of their write', async () => {
  await batchesEvery(10);
  const failed = writeSteps(() => Promise.reject(new Error('not the leader'))).catch(String);
  await jest.advanceTimersByTimeAsync(20);
  expect(await failed).toBe('Error: not the leader');
  void writeSteps(write('step'));
  expect(written).toEqual(['step']);
});

test('steps rarely wait if the next batch depends on them, and wait again once it does not', async () => {
  await batchesEvery(10);
  let delayedRounds = 0;
  for (let round = 0; round < 200; round++) {
    void pacer.write(write('batch'), BATCH);
    await jest.advanceTimersByTimeAsync(2);
    void writeSteps(write('step'));
    if (written.at(-1) !== 'step') delayedRounds++;
    await jest.runAllTimersAsync();
  }
  expect(delayedRounds).toBe(5);
  for (let i = 0; i < 9; i++) await batchesEvery(10);
  void writeSteps(write('step'));
  expect(written).toEqual([]);
});

test('steps keep waiting if only some batches are overdue', async () => {
  await batchesEvery(10);
  for (let round = 0; round < 30; round++) {
    void pacer.write(write('batch'), BATCH);
    void writeSteps(write('step'));
    expect(written.at(-1)).toBe('batch');
    await jest.advanceTimersByTimeAsync(round % 3 === 0 ? 30 : 5);
  }
});

test('steps still wait in an overloaded partition, for at most a second after the last batch', async () => {
  await batchesEvery(700, 200);
  void writeSteps(write('step'));
  await jest.advanceTimersByTimeAsync(994);
  expect(written).toEqual([]);
  await jest.advanceTimersByTimeAsync(1);
  expect(written).toEqual(['step']);
});
