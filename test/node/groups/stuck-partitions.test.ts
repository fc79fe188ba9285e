import { type Committed, type SubmitRequest } from '../../../src/group/node-port';
import { StuckPartitions } from '../../../src/node/groups/stuck-partitions';
import { Deadline } from '../../../src/platform/deadline';

let now: number;
let stuck: StuckPartitions;

beforeEach(() => {
  now = 0;
  stuck = new StuckPartitions(() => now);
});

/** Sends one step per second to partition 2. */
async function sendSteps(seconds: number, succeed: boolean): Promise<number[]> {
  const submit = () => (succeed ? Promise.resolve({} as Committed) : Promise.reject(new Error('no leader')));
  for (let i = 0; i < seconds; i++, now += 1_000)
    await Promise.allSettled([
      stuck.watch(2, { submit }).submit({} as SubmitRequest, new Deadline(performance, 1_000)),
    ]);
  return stuck.list();
}

test('a partition is stuck from ten seconds of failed steps until a step succeeds', async () => {
  expect(await sendSteps(60, true)).toEqual([]);
  expect(await sendSteps(9, false)).toEqual([]);
  expect(await sendSteps(2, false)).toEqual([2]);
  expect(await sendSteps(1, true)).toEqual([]);
});

test('a node that no longer repeats its steps forgets their failures', async () => {
  await sendSteps(20, false);
  now += 5_000;
  expect([stuck.list(), await sendSteps(1, false)]).toEqual([[], []]);
});

test('a partition is stuck while it keeps the locks of one round', () => {
  for (; now < 12_000; now += 250) {
    stuck.sampleLocks(0, { epoch: 1, sequence: now, hasLocks: true });
    stuck.sampleLocks(1, { epoch: 1, sequence: 1, hasLocks: true });
    stuck.sampleLocks(2, { epoch: 1, sequence: 1, hasLocks: false });
  }
  expect(stuck.list()).toEqual([1]);
  stuck.sampleLocks(1, undefined);
  expect(stuck.list()).toEqual([]);
});
