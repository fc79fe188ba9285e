import { BodyLimit } from '../../src/webhooks/body-limit';

test('a refusal halves the limit, but not below a size that has worked', () => {
  const limit = new BodyLimit();
  limit.refused(400_000);
  expect(limit.bytes).toBe(200_000);
  limit.accepted(90_000);
  limit.refused(110_000);
  expect(limit.bytes).toBe(90_000);
  limit.refused(80_000);
  expect(limit.bytes).toBe(40_000);
});

test('larger batches are tried again an hour after the last refusal', () => {
  let now = 0;
  const limit = new BodyLimit(() => now);
  limit.refused(1_000);
  now = 3_599_999;
  expect(limit.bytes).toBe(500);
  now += 1;
  expect(limit.bytes).toBe(1_000_000);
});
