import { createHash } from 'node:crypto';
import { writeOriginKey } from '../../src/ledger/commands/origin-key';

const POWERS_OF_TEN = Array.from({ length: 16 }, (_, exponent) => 10 ** exponent);
const WHOLE_NUMBERS = [
  ...POWERS_OF_TEN.flatMap((power) => [power - 1, power]),
  1_234_567_890,
  2 ** 32,
  Number.MAX_SAFE_INTEGER - 2,
  Number.MAX_SAFE_INTEGER,
];

// The keys are stored in snapshots and in the spill store, so they must never change.
test.each([
  ['whole numbers of every length', WHOLE_NUMBERS],
  ['the numbers of a malformed record', [1, -1, 2 ** 53, 2 ** 64, Number.NaN]],
])('an origin key is the start of the SHA-256 of its origin, for %s', (_, numbers) => {
  const key = new Uint32Array(4);
  for (const from of numbers) {
    for (const start of numbers) {
      const digest = createHash('sha256').update(`ledger-node/crossing/v1\0${from}:${start}`).digest();
      writeOriginKey(from, start, key);
      expect([from, start, ...key]).toEqual([from, start, ...[0, 4, 8, 12].map((at) => digest.readUInt32BE(at))]);
    }
  }
});
