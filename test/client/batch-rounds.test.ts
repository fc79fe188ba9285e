import { BatchRounds } from '../../src/client/batching/batch-rounds';
import { systemEnvironment } from '../../src/client/environment';

let rounds: BatchRounds;
let flushed: (number | string)[];

beforeEach(() => {
  jest.useFakeTimers();
  rounds = new BatchRounds(systemEnvironment.timers, () => Date.now());
  flushed = [];
});

afterEach(() => jest.useRealTimers());

function send(partitions: number[], transfers = 64): void {
  for (const partition of partitions) rounds.sent(partition, transfers);
}

/** The partitions respond, and each of them has its next batch waiting. */
function respond(...partitions: number[]): void {
  for (const partition of partitions) {
    rounds.settled(partition);
    rounds.schedule(partition, () => flushed.push(partition), false);
  }
}

function flushedAfter(ms: number): (number | string)[] {
  jest.advanceTimersByTime(ms);
  return flushed.splice(0);
}

test('the next batches wait for the last response of the round, and cross-partition batches go first', () => {
  send([1, 2, 3]);
  respond(1);
  rounds.schedule(1, () => flushed.push('cross'), true);
  expect(flushedAfter(10)).toEqual([]);
  respond(2, 3);
  expect(flushedAfter(0)).toEqual(['cross', 1, 2, 3]);
  expect(jest.getTimerCount()).toBe(0);
});

test('a partition with small batches neither waits nor is waited for', () => {
  send([1]);
  send([2, 3], 63);
  respond(2);
  expect(flushedAfter(0)).toEqual([2]);
  respond(1);
  expect(flushedAfter(0)).toEqual([1]);
});

test('stalled partitions delay one round by as long as half of the responses took, and no later round', () => {
  send([1, 2, 3, 4]);
  jest.advanceTimersByTime(10);
  respond(1, 2);
  expect(flushedAfter(9)).toEqual([]);
  expect(flushedAfter(2)).toEqual([1, 2]);
  send([1, 2]);
  jest.advanceTimersByTime(10);
  respond(1, 2);
  expect(flushedAfter(0)).toEqual([1, 2]);
});

test('a round in which most partitions stall ends after a second', () => {
  send([1, 2, 3]);
  respond(1);
  expect(flushedAfter(999)).toEqual([]);
  expect(flushedAfter(2)).toEqual([1]);
});

test('a late response does not count for the next round', () => {
  send([1, 2, 3, 4]);
  respond(1, 2, 3);
  expect(flushedAfter(2)).toEqual([1, 2, 3]);
  send([1, 2, 3]);
  respond(1, 4);
  expect(flushedAfter(100)).toEqual([4]);
});
