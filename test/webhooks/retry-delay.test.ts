import { backoffMs, retryAfterMs } from '../../src/webhooks/retry-delay';

test('the backoff doubles up to five minutes, and its last quarter is random', () => {
  expect([1, 2, 3, 11, 5_000].map((failures) => backoffMs(failures, 0))).toEqual([500, 1_000, 2_000, 300_000, 300_000]);
  expect(backoffMs(5_000, 0.5)).toBe(262_500);
});

test.each([
  ['120', 120_000],
  ['Sun, 06 Nov 1994 08:49:37 GMT', 37_000],
  ['Sunday, 06-Nov-94 08:49:37 GMT', 37_000],
  ['Sun Nov  6 08:49:37 1994', 37_000],
  ['Sun, 06 Nov 1994 08:00:00 GMT', 0],
  ['9'.repeat(400), 3_600_000],
  ['-5', 0],
  ['1.5', 0],
  ['Soon', 0],
  [undefined, 0],
])('Retry-After: %s', (header, expected) => {
  expect(retryAfterMs(header, Date.UTC(1994, 10, 6, 8, 49))).toBe(expected);
});
