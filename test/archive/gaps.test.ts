/** Every combination of lost log objects is found by a reader and by the auditor, and is uploaded again. */
import { Archive } from '../../src/archive/archive';
import { ArchiveAuditor } from '../../src/archive/archive-auditor';
import { ArchiveUnavailableError } from '../../src/archive/archive-error';
import { ArchivedLog } from '../../src/archive/archived-log';
import { LOG_OBJECT_BYTES } from '../../src/archive/group-uploader';
import { verifyArchive } from '../../src/archive/verify-archive';
import { BatchChain } from '../support/batch-chain';
import { MemoryStore } from './memory-store';
import { groupWith, uploaderOf } from './scripted-uploads';

/** Archives five entries in objects that end at these indexes. */
async function archived(ends = [1, 2, 4, 5]) {
  const store = new MemoryStore();
  const log = new ArchivedLog(new Archive(store, 'memory/', undefined), 'a'.repeat(32), 0);
  const group = groupWith(0, 5);
  const uploader = uploaderOf(log, group);
  for (const end of ends) await uploader.uploadLog(await log.heads.newest(), end, 0).next();
  const onRepaired = jest.fn();
  const onHeadLost = jest.fn();
  let now = 0;
  const times = { listingPauseMs: 1, maxListingPauseMs: 1, idleMs: () => 0, now: () => now };
  const auditor = new ArchiveAuditor(log, uploader, { ...times, onRepaired, onHeadLost });
  const audit = async () => {
    for (now++; auditor.isDue;) await auditor.runRound();
    return auditor.loss;
  };
  const read = async (lastIndex = 5) => {
    const indexes: number[] = [];
    for await (const { header } of log.entries(new BatchChain().end, lastIndex)) indexes.push(header.index);
    return indexes;
  };
  const lose = (...lastIndexes: number[]) => {
    for (const key of store.objects.keys())
      if (lastIndexes.includes(Number(/\/log\/(\d+)/.exec(key)?.[1]))) store.objects.delete(key);
  };
  return { log, store, group, uploader, audit, read, lose, onRepaired, onHeadLost };
}

const LOSSES = Array.from({ length: 15 }, (_, bits) => [[1, 2, 4, 5].filter((_, at) => (bits + 1) & (1 << at))]);

test.each(LOSSES)('the objects that end at %j are missed, and one audit replaces them', async (lost) => {
  const { audit, read, lose, onHeadLost } = await archived();
  lose(...lost);
  await expect(read()).rejects.toThrow('is missing');
  expect([await audit(), await read(), onHeadLost.mock.calls]).toEqual([undefined, [1, 2, 3, 4, 5], []]);
});

test.each(LOSSES)('a verification names exactly the entries of the lost objects that end at %j', async (lost) => {
  const { log, lose } = await archived();
  lose(...lost);
  const named: number[] = [];
  const onDamage = (text: string) => {
    const [, from, to] = /entries (\d) to (\d)/.exec(text)!;
    expect(Number(from)).toBeLessThanOrEqual(Number(to));
    for (let index = Number(from); index <= Number(to); index++) named.push(index);
  };
  await verifyArchive(log.archive, log.clusterId, { onDamage, onProgress: () => undefined });
  expect(named).toEqual(lost.flatMap((end) => (end === 4 ? [3, 4] : end)));
});

test('a gap that needs three objects is filled at once', async () => {
  const { audit, lose, read, group, uploader } = await archived([]);
  group.batches.length = 1;
  group.append(2, { payload: Buffer.alloc(LOG_OBJECT_BYTES) });
  group.append(2);
  for await (const end of uploader.uploadLog(undefined, 5, 0)) lose(end);
  expect([await audit(), await read()]).toEqual([undefined, [1, 2, 3, 4, 5]]);
});

test('exactly the lost entries are uploaded', async () => {
  const { audit, lose, store, onRepaired } = await archived();
  const objects = new Map(store.objects);
  lose(2, 5);
  await audit();
  expect([store.objects, onRepaired.mock.calls.length]).toEqual([objects, 2]);
});

test.each([
  [2, 0],
  [3, 1],
  [4, 1],
])('with an overlapping object from entry %i, the loss of entry 2 needs %i repairs', async (first, repairs) => {
  const { audit, read, lose, uploader, onRepaired } = await archived();
  await uploader.uploadGap(first, 5);
  lose(2);
  expect([await audit(), await read(), onRepaired.mock.calls.length]).toEqual([undefined, [1, 2, 3, 4, 5], repairs]);
});

test.each([
  [3, 0],
  [4, 1],
])('if the head ends at entry %i, the loss of entry 4 needs %i repairs', async (end, repairs) => {
  const { audit, lose, uploader, onRepaired } = await archived([1, 2, 3, 4].slice(0, end));
  for (const index of [4, 5]) await uploader.uploadGap(index, index);
  lose(4);
  expect([await audit(), onRepaired.mock.calls.length]).toEqual([undefined, repairs]);
});

test('a gap that no node can fill stays reported, although a later one is filled', async () => {
  const { audit, lose, group, onRepaired } = await archived();
  lose(2, 5);
  group.firstIndex = 3;
  for (const _ of ['first', 'again']) expect(await audit()).toMatch(/entries 2 to 2.*could not be uploaded/);
  expect(onRepaired).toHaveBeenCalledTimes(1);
  group.firstIndex = 1;
  expect(await audit()).toBeUndefined();
});

test('a gap is not filled from another history', async () => {
  const { audit, lose, read, group } = await archived();
  lose(4);
  group.batches.splice(0, 5, ...groupWith(0, 5, 2).batches);
  expect(await audit()).toContain('does not match');
  await expect(read()).rejects.toThrow('is missing');
});

test('a new leader fills a gap at the start only if its log ends like the archive', async () => {
  const { log, lose, read } = await archived();
  lose(1, 2);
  await expect(uploaderOf(log, groupWith(0, 5, 2)).uploadGap(1, 2)).rejects.toThrow('its last entry differs');
  await uploaderOf(log, groupWith(0, 5)).uploadGap(1, 2);
  expect(await read()).toEqual([1, 2, 3, 4, 5]);
});

test('an outage during a repair is no loss, and the next audit repeats the repair', async () => {
  const { audit, lose, read, store } = await archived();
  lose(2);
  jest.spyOn(store, 'put').mockRejectedValueOnce(new ArchiveUnavailableError('The store is down.'));
  await expect(audit()).rejects.toThrow('is down');
  expect([await audit(), await read()]).toEqual([undefined, [1, 2, 3, 4, 5]]);
});

test('damaged objects are replaced up to the last entry', async () => {
  const { audit, read, store } = await archived();
  for (const key of store.objects.keys()) if (key.includes('/log/')) store.objects.set(key, Buffer.alloc(0));
  expect([await audit(), await read()]).toEqual([undefined, [1, 2, 3, 4, 5]]);
});

test('a reader refuses an object of another history', async () => {
  const { read, store, lose } = await archived();
  const other = await archived([]);
  other.group.batches.splice(0, 5, ...groupWith(0, 5, 2).batches);
  await other.uploader.uploadLog(undefined, 5, 0).next();
  lose(5);
  for (const [key, content] of other.store.objects) store.objects.set(key, content);
  await expect(read()).rejects.toThrow('does not continue the log');
});

test('a reader yields exactly the wanted entries, and names exactly the missing ones', async () => {
  const { read, lose } = await archived();
  expect([await read(0), await read(3)]).toEqual([[], [1, 2, 3]]);
  lose(5);
  await expect(read()).rejects.toThrow('entries 5 to 5');
  lose(2);
  await expect(read()).rejects.toThrow('entries 2 to 2');
});

test('an audit of a whole log searches for no entry, and reads nothing beyond the head', async () => {
  const { audit, log, uploader, store } = await archived([1, 2]);
  await uploader.uploadGap(3, 3);
  const search = jest.spyOn(log, 'objectWith');
  const get = jest.spyOn(store, 'get');
  await audit();
  expect([search.mock.calls, get.mock.calls.filter(([key]) => key.includes('/log/')).length]).toEqual([[], 2]);
});
