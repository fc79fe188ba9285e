import { copyInto } from '../../src/platform/tuning/rarely-counted-memory';

describe.each([
  ['small', () => Buffer.alloc(100, 7)],
  ['large', () => Buffer.alloc(100_000, 7)],
  ['shared', () => Buffer.from(new SharedArrayBuffer(100_000)).fill(7)],
])('a copy into a %s buffer', (_, make) => {
  test.each([0, 1, 50])('of %d bytes changes those and no others', (length) => {
    const source = Buffer.from(Array.from({ length: length + 1 }, (_, i) => i + 100)).subarray(1);
    const [target, expected] = [make(), make()];
    source.copy(expected, 3);
    expect(copyInto(target, 3, source)).toBe(length);
    expect(target.equals(expected)).toBe(true);
  });

  test('is refused if it does not fit', () => {
    const target = make();
    expect(() => copyInto(target, target.length - 1, Buffer.alloc(2))).toThrow(/out of (range|bounds)/);
  });
});
