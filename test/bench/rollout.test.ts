import { delaysIn } from '../../bench/faults/rollout';
import type { Way } from '../deploy/harness/payments';

const payment = (way: Way, sentAt: number, acknowledgedAt: number) => ({ id: '', way, sentAt, acknowledgedAt });

test('a pause counts in full for the rollout in which it ends, although the other way goes on paying', () => {
  const before = [payment('client', 0, 9_000), payment('http', 9_000, 10_000), payment('client', 9_000, 10_100)];
  const during = [payment('client', 10_100, 11_000), payment('client', 11_000, 12_000), payment('http', 9_500, 13_000)];
  expect(delaysIn([...before, ...during], before.length)).toEqual({
    payments: 3,
    pauseMs: { http: 3_000, client: 1_000 },
    slowestMs: 3_500,
  });
});
