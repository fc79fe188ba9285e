import {
  decodePositions,
  decodeToken,
  encodePositions,
  encodeToken,
  MAX_TOKEN_LENGTH,
  MAX_TOKEN_POSITIONS,
} from '../../src/placement/consistency-token';
import { CLUSTER } from '../node/membership/members';

describe('a consistency token', () => {
  test.each([0, 1, 2 ** 32, Number.MAX_SAFE_INTEGER])('names index %d and its group', (index) => {
    const token = encodeToken(CLUSTER, { group: 7, index });
    expect(token).toMatch(/^[A-Za-z0-9_-]{27}$/);
    expect(decodeToken(CLUSTER, token)).toEqual({ group: 7, index });
  });

  test('can name stream groups, and keeps the released format for group 0', () => {
    for (const group of [65_536, 2 ** 24 - 1]) {
      expect(decodeToken(CLUSTER, encodeToken(CLUSTER, { group, index: 5 }))).toEqual({ group, index: 5 });
    }
    expect(
      Buffer.from(encodeToken(CLUSTER, { group: 0, index: 5 }), 'base64url')
        .subarray(0, 12)
        .toString('hex'),
    ).toBe('010000000500000000000000');
  });

  test('belongs to one cluster', () => {
    const token = encodeToken('d'.repeat(32), { group: 0, index: 1 });
    expect(decodeToken(CLUSTER, token)).toBe('the token was given by another cluster');
  });

  test.each(['', 'x', 'A'.repeat(26), 'A'.repeat(28), `${'A'.repeat(26)}!`, 'ä'.repeat(27)])(
    '%j is not a token',
    (token) => {
      expect(decodeToken(CLUSTER, token)).toContain('not one that a node of this software gave');
    },
  );

  test('of a later version is refused', () => {
    const bytes = Buffer.from(encodeToken(CLUSTER, { group: 0, index: 1 }), 'base64url');
    bytes.writeUInt8(2, 0);
    expect(decodeToken(CLUSTER, bytes.toString('base64url'))).toContain('a version that this node does not know');
  });

  test('with an index beyond the safe integers is refused', () => {
    const bytes = Buffer.from(encodeToken(CLUSTER, { group: 0, index: 1 }), 'base64url');
    bytes.writeBigUInt64LE(2n ** 63n, 4);
    expect(decodeToken(CLUSTER, bytes.toString('base64url'))).toContain('an index that no log reaches');
  });
});

describe('a consistency token for several partitions', () => {
  const positions = (count: number) => Array.from({ length: count }, (_, group) => ({ group, index: 2 ** 40 + group }));

  test('names the position in each', () => {
    const token = encodePositions(CLUSTER, [...positions(3)].reverse());
    expect(decodePositions(CLUSTER, token)).toEqual(positions(3));
    expect(decodePositions('d'.repeat(32), token)).toBe('the token was given by another cluster');
    expect(decodeToken(CLUSTER, token)).toContain('not one that a node of this software gave');
  });

  test('has the ordinary format if there is only one position', () => {
    const [one] = positions(1);
    expect(encodePositions(CLUSTER, positions(1))).toBe(encodeToken(CLUSTER, one!));
    expect(decodePositions(CLUSTER, encodeToken(CLUSTER, one!))).toEqual([one]);
    expect(decodePositions(CLUSTER, 'x')).toContain('not one that a node of this software gave');
  });

  test('can hold the maximum number of partitions', () => {
    const token = encodePositions(CLUSTER, positions(MAX_TOKEN_POSITIONS));
    expect(token).toHaveLength(MAX_TOKEN_LENGTH);
    expect(decodePositions(CLUSTER, token)).toEqual(positions(MAX_TOKEN_POSITIONS));
    expect(() => encodePositions(CLUSTER, positions(MAX_TOKEN_POSITIONS + 1))).toThrow('1 to 64 positions, not 65');
  });
});
