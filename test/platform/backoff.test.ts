import { Backoff } from '../../src/platform/backoff';
import { LogRateLimiter } from '../../src/platform/log-rate-limiter';

describe('waits between attempts', () => {
  test('double up to their bound, and lie in the upper half of it', () => {
    for (const drawn of [0, 0.5, 0.999]) {
      const backoff = new Backoff({ next: () => drawn }, 50, 1_000);
      const bounds = [50, 100, 200, 400, 800, 1_000, 1_000];
      for (const bound of bounds) {
        const wait = backoff.next();
        expect(wait).toBeGreaterThanOrEqual(bound / 2);
        expect(wait).toBeLessThan(bound);
      }
      backoff.reset();
      expect(backoff.next()).toBeLessThan(50);
    }
  });

  test('stay at their bound forever', () => {
    const backoff = new Backoff({ next: () => 1 }, 50, 1_000);
    for (let i = 0; i < 5_000; i++) backoff.next();
    expect(backoff.next()).toBe(1_000);
  });
});

test('warnings that an unknown peer causes are counted instead of logged after the first few', () => {
  let now = 0;
  const lines: string[] = [];
  const allowance = new LogRateLimiter(
    { monotonicMs: () => now },
    { warn: (fields, message) => lines.push(`${message} ${JSON.stringify(fields)}`) },
  );
  for (let i = 0; i < 100; i++) allowance.warn({ i }, 'refused');
  expect(lines).toHaveLength(10);
  now = 10_000;
  allowance.warn({ i: 100 }, 'refused');
  expect(lines.slice(10)).toEqual(['similar warnings were suppressed {"withheld":90}', 'refused {"i":100}']);
});
