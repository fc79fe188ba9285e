/** The archive finds, reads and repairs an object on every page of a listing, including the last one. */
import '../support/small-pieces';
import { Archive } from '../../src/archive/archive';
import { ArchiveAuditor } from '../../src/archive/archive-auditor';
import { ArchivedLog } from '../../src/archive/archived-log';
import { LogCursors } from '../../src/archive/log-cursors';
import { verifyArchive } from '../../src/archive/verify-archive';
import { MemoryFolder, MemoryStore } from '../archive/memory-store';
import { groupWith, uploaderOf } from '../archive/scripted-uploads';
import { BatchChain } from '../support/batch-chain';

/** Each object has two entries. The objects fill more pages than one round of the auditor lists. */
const ENDS = Array.from({ length: 18 }, (_, i) => 2 * (i + 1));
const LAST_INDEX = ENDS.at(-1)!;
const INDEXES = Array.from({ length: LAST_INDEX }, (_, i) => i + 1);

describe.each([
  ['a bucket', MemoryStore],
  ['a folder', MemoryFolder],
])('in %s', (_, Store) => {
  let store: MemoryStore;
  let log: ArchivedLog;
  let uploader: ReturnType<typeof uploaderOf>;

  beforeEach(async () => {
    store = new Store();
    log = new ArchivedLog(new Archive(store, 'memory/', undefined), 'a'.repeat(32), 0);
    uploader = uploaderOf(log, groupWith(0, LAST_INDEX));
    for (const end of ENDS) await uploader.uploadLog(await log.heads.newest(), end, 0).next();
  });

  async function damageFound(): Promise<string[]> {
    const found: string[] = [];
    await verifyArchive(log.archive, log.clusterId, {
      onDamage: (text) => found.push(text),
      onProgress: () => undefined,
    });
    return found;
  }

  async function audit(): Promise<number> {
    const [onRepaired, onHeadLost] = [jest.fn(), jest.fn()];
    const times = { listingPauseMs: 1, maxListingPauseMs: 1, idleMs: () => 0, now: () => 0 };
    const auditor = new ArchiveAuditor(log, uploader, { ...times, onRepaired, onHeadLost });
    while (auditor.isDue) await auditor.runRound();
    expect([auditor.loss, onHeadLost.mock.calls]).toEqual([undefined, []]);
    return onRepaired.mock.calls.length;
  }

  test('a reader gets every entry once', async () => {
    const indexes: number[] = [];
    for await (const { header } of log.entries(new BatchChain().end, LAST_INDEX)) indexes.push(header.index);
    expect([indexes, await damageFound(), await audit()]).toEqual([INDEXES, [], 0]);
  });

  test('each search finds the object of each entry', async () => {
    const [cursors, findBackwards] = [new LogCursors(log), log.backwardFinder(LAST_INDEX)];
    const endOf = (index: number): number => index + (index % 2);
    for (const index of INDEXES) {
      const found = [
        await log.objectWith(index),
        await log.firstObject(LAST_INDEX, ({ lastIndex }) => lastIndex >= index),
        (await cursors.fromIndex(index))[0],
      ];
      expect(found.map((name) => name?.lastIndex)).toEqual(found.map(() => endOf(index)));
    }
    for (const index of INDEXES.toReversed()) expect((await findBackwards(index)).lastIndex).toBe(endOf(index));
  });

  test.each(['lost', 'damaged'])('a %s object at any position is reported and replaced', async (fault) => {
    const objects = new Map(store.objects);
    const keys = [...objects.keys()].filter((key) => key.includes('/log/'));
    expect(keys).toHaveLength(ENDS.length);
    for (const key of keys) {
      if (fault === 'lost') store.objects.delete(key);
      else store.objects.set(key, objects.get(key)!.subarray(0, -1));
      expect({ key, reported: (await damageFound()).length > 0, repaired: await audit() }).toEqual({
        key,
        reported: true,
        repaired: 1,
      });
      expect(store.objects).toEqual(objects);
    }
  });
});
