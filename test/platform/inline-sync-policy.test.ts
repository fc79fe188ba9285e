import { InlineSyncPolicy } from '../../src/platform/tuning/inline-sync-policy';

function make() {
  let now = 0;
  const syncs = new InlineSyncPolicy(() => now);
  const wait = (ms: number) => void (now += ms);
  const onOtherThread = (ms: number, bytes = 100) => syncs.runInThreadPool(bytes, async () => wait(ms));
  /** Runs fast syncs until the policy allows inline syncs. */
  const warmUp = async () => {
    for (let i = 0; i < 16; i++) await onOtherThread(0.5);
  };
  return { syncs, wait, onOtherThread, learn: warmUp, here: (ms: number) => syncs.run(() => wait(ms)) };
}

test('the main thread syncs only small writes, and only after a series of quick syncs', async () => {
  const { syncs, onOtherThread } = make();
  for (let i = 0; i < 16; i++) {
    expect(syncs.allows(100)).toBe(false);
    await onOtherThread(0.5);
  }
  expect([syncs.allows(100), syncs.allows(100_000)]).toEqual([true, false]);
});

test('after a slow sync, background syncs must first show that the disk is quick again', async () => {
  const { syncs, here, learn: warmUp } = make();
  await warmUp();
  here(6);
  expect(syncs.allows(100)).toBe(false);
  await warmUp();
  expect(syncs.allows(100)).toBe(true);
});

test('a large sync does not affect the estimate for small ones', async () => {
  const { syncs, onOtherThread, learn: warmUp } = make();
  await warmUp();
  await onOtherThread(15, 4_000_000);
  expect(syncs.allows(100)).toBe(true);
});

test.each([
  [25, 5_000],
  [300, 60_000],
  [9_000, 60_000],
])('after a sync has stopped this thread for %d ms, other threads do them for %d ms', async (ms, pause) => {
  const { syncs, here, wait, learn: warmUp } = make();
  await warmUp();
  here(ms);
  wait(pause - 1_000);
  await warmUp();
  expect(syncs.allows(100)).toBe(false);
  wait(1_000);
  expect(syncs.allows(100)).toBe(true);
});

test('a very slow sync on another thread only has to be followed by quick ones', async () => {
  const { syncs, onOtherThread, learn: warmUp } = make();
  await warmUp();
  await onOtherThread(300);
  expect(syncs.allows(100)).toBe(false);
  await warmUp();
  expect(syncs.allows(100)).toBe(true);
});

test('the main thread does not sync while another thread is syncing the same disk', async () => {
  const { syncs, learn: warmUp } = make();
  await warmUp();
  let end = () => {};
  const other = syncs.runInThreadPool(4_000_000, () => new Promise((resolve) => (end = resolve)));
  expect(syncs.allows(100)).toBe(false);
  end();
  await other;
  expect(syncs.allows(100)).toBe(true);
});

test('syncs take at most a quarter of this thread’s time, however many files there are', async () => {
  const { syncs, here, wait, learn: warmUp } = make();
  await warmUp();
  let spent = 0;
  for (let ms = 0; ms < 10_000; ms++) {
    if (syncs.allows(100)) {
      here(0.9);
      spent += 0.9;
      wait(0.1);
    } else wait(1);
  }
  expect(spent).toBeGreaterThan(2_400);
  expect(spent).toBeLessThan(2_600);
});

test('a failed sync is reported', async () => {
  const { syncs } = make();
  const fail = () => {
    throw new Error('EIO');
  };
  expect(() => syncs.run(fail)).toThrow('EIO');
  await expect(syncs.runInThreadPool(1, async () => fail())).rejects.toThrow('EIO');
});
