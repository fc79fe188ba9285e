import { CommitDemand, DEMAND_LINGER_MS } from '../../../src/raft/replica/commit-demand';

test('a series of waits is reported once, and the demand ends after the last one, even if it fails', async () => {
  let now = 0;
  const reports: boolean[] = [];
  const demand: CommitDemand = new CommitDemand(
    () => now,
    () => reports.push(demand.isActive),
  );
  expect(demand.isActive).toBe(false);
  await demand.during(() => Promise.resolve());
  now += DEMAND_LINGER_MS - 1;
  await expect(demand.during(() => Promise.reject(new Error('timeout')))).rejects.toThrow('timeout');
  expect(reports).toEqual([true]);
  now += DEMAND_LINGER_MS;
  expect(demand.isActive).toBe(false);
  await demand.during(() => Promise.resolve());
  expect(reports).toEqual([true, true]);
});
