import { WriteTimes } from '../../src/group/write-times';

test('each duration is counted once, in the bucket of the next bound', () => {
  const times = new WriteTimes();
  for (const seconds of [0, 0.0005, 0.0006, 0.03, 5, 7]) times.add(seconds);
  expect([...times.counts]).toEqual([2, 1, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 1, 1]);
  expect(times.sum).toBeCloseTo(12.0311);
});
