import { decodeValue, encodeValue } from '../../src/group/queries/value-codec';
import { earliestCut, isConsistent } from '../../src/partitions/reads/recorded-cut';

describe('a value for another node', () => {
  test('keeps its amounts, bytes, maps and missing fields, and texts that look like tags', () => {
    const value = {
      amounts: [2n ** 127n, -1n, 0.5, Infinity],
      bytes: [Buffer.from('one'), Buffer.alloc(0), Buffer.from('two')],
      id: Uint32Array.of(1, 2, 3, 0xffff_ffff),
      byQuery: new Map<unknown, unknown>([
        ['a', undefined],
        [7, null],
      ]),
      labels: Object.fromEntries([['__proto__', 'x']]),
      text: ['bigint', '12'],
    };
    expect(decodeValue(encodeValue(value))).toEqual(value);
  });

  test('is refused if it is cut off', () => {
    const body = encodeValue({ bytes: Buffer.from('payload') });
    for (const length of [0, 6, body.length - 1])
      expect(() => decodeValue(body.subarray(0, length))).toThrow('malformed');
  });
});

describe('a cut through recorded states', () => {
  /** A state that needs the records before `needs` of the other one of the partitions 1 and 2. */
  const versions = (other: number, ...states: [nextOffset: number, needs: number][]) =>
    states.map(([nextOffset, needs]) => ({
      appliedIndex: nextOffset,
      nextOffset,
      dependencies: new Map([[other, needs]]),
    }));

  test('follows dependencies back and forth, and takes no later states than it must', () => {
    const one = versions(2, [10, 21], [11, 21], [12, 22], [13, 30]);
    const two = versions(1, [20, 9], [21, 12], [22, 12], [30, 99]);
    expect(
      isConsistent(
        new Map([
          [1, one[0]!],
          [2, two[0]!],
        ]),
      ),
    ).toBe(false);
    expect([
      ...earliestCut(
        new Map([
          [1, one],
          [2, two],
        ]),
      ).values(),
    ]).toEqual([2, 2]);
    expect(
      isConsistent(
        new Map([
          [1, one[2]!],
          [2, two[2]!],
        ]),
      ),
    ).toBe(true);
  });

  test('ignores a dependency on records that were lost', () => {
    const recorded = new Map([
      [1, versions(2, [10, 500])],
      [2, versions(1, [20, 0], [21, 0])],
    ]);
    expect([...earliestCut(recorded).values()]).toEqual([0, 0]);
  });
});
