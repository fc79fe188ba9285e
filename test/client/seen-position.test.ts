import { SeenPosition } from '../../src/client/seen-position';
import { decodePositions, encodePositions } from '../../src/placement/consistency-token';
import { CLUSTER } from '../node/membership/members';

const token = (...positions: (readonly [group: number, index: number])[]): string =>
  encodePositions(
    CLUSTER,
    positions.map(([group, index]) => ({ group, index })),
  );

function seenAfter(...answers: (readonly [token: string, offset: number])[]): string {
  const seen = new SeenPosition();
  for (const [one, offset] of answers) seen.observe(one, offset);
  return seen.token;
}

test('within a partition, the response with the highest offset wins, and the latest breaks a tie', () => {
  expect(seenAfter([token([0, 9]), 5], [token([0, 7]), 3])).toBe(token([0, 9]));
  expect(seenAfter([token([0, 9]), 5], [token([0, 8]), 5], ['', 9])).toBe(token([0, 8]));
});

test('each partition is tracked separately', () => {
  expect(seenAfter([token([0, 9]), 500], [token([1, 7]), 3])).toBe(token([0, 9], [1, 7]));
  expect(seenAfter([token([0, 9], [1, 7]), 1], [token([1, 6]), 9], [token([0, 8], [2, 1]), 0])).toBe(
    token([0, 9], [1, 7], [2, 1]),
  );
  expect(decodePositions(CLUSTER, seenAfter([token([1, 3]), 4], [token([0, 2]), 1]))).toEqual([
    { group: 0, index: 2 },
    { group: 1, index: 3 },
  ]);
});

test('tokens of two clusters, or of a kind that this client does not know, are never mixed', () => {
  const other = encodePositions('d'.repeat(32), [{ group: 1, index: 1 }]);
  expect(seenAfter([token([0, 9]), 5], [other, 4])).toBe(token([0, 9]));
  expect(seenAfter([token([0, 9]), 5], [other, 6])).toBe(other);
  expect(seenAfter([token([0, 9]), 5], ['something-new', 6])).toBe('something-new');
});
