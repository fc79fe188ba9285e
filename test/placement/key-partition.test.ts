import { partitionOfKey } from '../../src/placement/key-partition';

test.each([
  ['lloyd', 0],
  ['aaron', 0],
  ['peter', 1],
  ['bob', 2],
  ['alice', 2],
  ['john', 2],
  ['sam', 2],
])('of 3 partitions, %s is in %d', (key, partition) => {
  expect(partitionOfKey(key, 3)).toBe(partition);
  expect(partitionOfKey(Buffer.from(key), 3)).toBe(partition);
});

test('of 2 partitions, Alice, Dave, Eve and Mallory share one', () => {
  const [partition, ...others] = ['Alice', 'Dave', 'Eve', 'Mallory'].map((key) => partitionOfKey(key, 2));
  expect(others).toEqual([partition, partition, partition]);
});

test('hashes the UTF-8 bytes as FNV-1a does', () => {
  // Test vectors from the authors of FNV: http://www.isthe.com/chongo/src/fnv/test_fnv.c
  const whole = 2 ** 31;
  expect(partitionOfKey('', whole)).toBe(Math.abs(0x811c9dc5 | 0));
  expect(partitionOfKey('foobar', whole)).toBe(Math.abs(0xbf9cf968 | 0));
  expect(partitionOfKey('Zoë', 1000)).toBe(partitionOfKey(Buffer.from([0x5a, 0x6f, 0xc3, 0xab]), 1000));
});

test('uses every partition, and no other', () => {
  const keys = Array.from({ length: 1000 }, (_, i) => `key-${i}`);
  for (const count of [1, 2, 7, 64]) {
    const used = new Set(keys.map((key) => partitionOfKey(key, count)));
    expect([...used].sort((a, b) => a - b)).toEqual(Array.from({ length: count }, (_, i) => i));
  }
});

test.each([0, -1, 1.5, NaN])('refuses %d partitions', (count) => {
  expect(() => partitionOfKey('Alice', count)).toThrow(RangeError);
});
