import { InlineWritePolicy } from '../../src/platform/tuning/inline-write-policy';

const SMALL = [Buffer.alloc(100_000), Buffer.alloc(31_000)];

function make() {
  let now = 0;
  const writes = new InlineWritePolicy(() => now);
  const wait = (ms: number) => void (now += ms);
  const take = (ms: number) => writes.run(() => (wait(ms), 32_000));
  return { writes, wait, take };
}

test('only small writes are done inline', () => {
  const { writes } = make();
  expect(writes.allows(SMALL)).toBe(true);
  expect(writes.allows([...SMALL, Buffer.alloc(1_000)])).toBe(false);
});

test('after too much time in slow writes, none is done inline for ten seconds', () => {
  const { writes, wait, take } = make();
  for (let i = 0; i < 1_000; i++) take(2);
  take(50);
  expect(writes.allows(SMALL)).toBe(true);
  take(3);
  expect(writes.allows(SMALL)).toBe(false);
  wait(9_999);
  expect(writes.allows(SMALL)).toBe(false);
  wait(1);
  expect(writes.allows(SMALL)).toBe(true);
  take(50);
  expect(writes.allows(SMALL)).toBe(true);
});

test('a slow write now and then changes nothing', () => {
  const { writes, wait, take } = make();
  for (let i = 0; i < 1_000; i++) {
    take(4);
    wait(400);
    expect(writes.allows(SMALL)).toBe(true);
  }
});

test('a write that fails slowly counts as slow', () => {
  const { writes, wait } = make();
  const fail = () => {
    wait(100);
    throw new Error('EIO');
  };
  expect(() => writes.run(fail)).toThrow('EIO');
  expect(writes.allows(SMALL)).toBe(false);
});
