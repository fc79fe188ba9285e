import { replicaSettingsOf } from '../../src/group/replica-settings';
import { FIRST_STREAM_GROUP } from '../../src/ledger/metadata/catalog-table';

const settingsOf = (group: number, partitions: number, heartbeatInterval = 75) =>
  replicaSettingsOf({
    group,
    data: { partitions },
    config: { catchUpBytes: 1_000, heartbeatInterval, electionTimeout: [5_000, 10_000] },
  });

test.each([
  ['the only partition', 0, 1, false, false],
  ['partition 0 of several', 0, 4, true, false],
  ['another partition', 3, 4, true, true],
  ['a partition of a stream', FIRST_STREAM_GROUP, 4, false, false],
])('the batching and the delays of %s', (_name, group, partitions, collectsSmallBatches, delaysMessages) => {
  const { limits, bulk } = settingsOf(group, partitions);
  expect([limits.smallBatchBytes > 0, bulk !== undefined]).toEqual([collectsSmallBatches, delaysMessages]);
});

test.each([
  [75, 60],
  [500, 400],
  [1_500, 300],
  [2_500, 0],
])('with a heartbeat interval of %i ms, messages are delayed for %i ms', (heartbeatInterval, delayMs) => {
  const { timing, bulk } = settingsOf(1, 4, heartbeatInterval);
  expect(bulk!.delayTicks * timing.tickMs).toBe(delayMs);
});

test('messages are delayed after entries of 8 to 256 KiB', () => {
  expect(settingsOf(1, 4).bulk).toMatchObject({ minEntryBytes: 8 * 1024, maxEntryBytes: 256 * 1024 });
});
