import { SavedRows } from '../../src/projection/saved-rows';
import { type ProjectionStatus } from '../../src/projection/source';

afterEach(() => jest.useRealTimers());

test('entries are released only after a checkpoint has succeeded, however long that takes', () => {
  jest.useFakeTimers();
  const request = jest.fn();
  const rows = new SavedRows(new Map([[0, { checkpointIndex: 10 } as ProjectionStatus]]), request);
  expect(rows.release(0, 8)).toBe(0);
  rows.onAnswer(false);
  jest.advanceTimersByTime(86_400_000);
  expect(rows.release(0, 8)).toBe(0);
  expect(request).toHaveBeenCalledTimes(2);
  rows.onAnswer(true);
  expect(rows.release(0, 8)).toBe(8);
});
