import { DiskSpace, DiskFullError } from '../../src/platform/disk-space';
import { FileSystemError } from '../../src/platform/files';
import { LogFailedError } from '../../src/log/log-errors';
import type { SegmentedLog } from '../../src/log/segmented-log';
import { BatchChain, readWholeLog } from '../support/batch-chain';
import { FaultyFiles, type FileOperation } from '../support/faulty-files';
import { DIRECTORY, openLog } from './crash-kit';

interface Filling {
  readonly files: FaultyFiles;
  readonly space: DiskSpace;
  readonly log: SegmentedLog;
  readonly fatal: LogFailedError[];
  readonly chain: BatchChain;
}

const PAYLOAD = Buffer.alloc(1_000, 7);

/** Creates a log of one segment with one durable batch, on a disk that has no space for another segment. */
async function fill(): Promise<Filling> {
  const files = new FaultyFiles();
  await files.makeDirectory(DIRECTORY);
  const space = await watch(files);
  const fatal: LogFailedError[] = [];
  files.capacityBytes = 2_048;
  const log = await openLog(files, { space, onFatal: (error) => fatal.push(error) });
  const chain = new BatchChain();
  log.append(chain.next({ payload: PAYLOAD }));
  await log.sync();
  return { files, space, log, fatal, chain };
}

function watch(files: FaultyFiles): Promise<DiskSpace> {
  return DiskSpace.open({ files, directory: DIRECTORY, reserveBytes: 0, every: () => () => undefined });
}

/**
 * Waits for all work that does not need another free space check. One turn of the event loop suffices for an in-memory
 * disk.
 */
function quiet(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

async function looking(space: DiskSpace, until: () => boolean): Promise<void> {
  for (let looks = 0; looks < 100 && !until(); looks++) {
    await space.refresh();
    await quiet();
  }
  expect(until()).toBe(true);
}

describe('a log on a full disk', () => {
  test('waits to create a segment, serves existing entries, and resumes by itself', async () => {
    const { files, space, log, fatal, chain } = await fill();
    const batches = chain.many(3, { payload: PAYLOAD });
    for (const batch of batches) log.append(batch);
    let synced = false;
    const sync = log.sync().then(() => (synced = true));
    await quiet();
    await space.refresh();
    await quiet();
    expect({ synced, full: space.full, durable: log.durableIndex, last: log.lastIndex }).toEqual({
      synced: false,
      full: true,
      durable: 1,
      last: 4,
    });
    expect(await log.read(1, 1)).toHaveLength(1);
    expect(await log.read(2, 1)).toEqual([batches[0]]);
    expect(files.namesIn(DIRECTORY)).toEqual(['00000000000000000001.log']);

    files.capacityBytes = 100_000;
    for (let looks = 0; looks < 8 && !synced; looks++) {
      await space.refresh();
      await quiet();
    }
    await sync;
    expect(log.durableIndex).toBe(4);
    expect(fatal).toEqual([]);
    const again = await openLog(files.afterPowerLoss('nothing'));
    expect((await readWholeLog(again)).slice(1)).toEqual(batches);
    await space.refresh();
    expect(space.full).toBe(false);
    await log.close();
    expect(files.openFiles).toBe(0);
  });

  test('deletes old segments while a new one waits for their space', async () => {
    const { files, space, log, fatal, chain } = await fill();
    files.capacityBytes = 9_000;
    const batches = chain.many(10, { payload: PAYLOAD });
    for (const batch of batches) log.append(batch);
    let isSynced = false;
    const sync = log.sync().then(() => (isSynced = true));
    await quiet();
    const { durableIndex, lastIndex } = log;
    expect(durableIndex).toBeLessThan(lastIndex);
    const [oldest] = log.segmentViews();
    await log.truncatePrefix(oldest!.lastIndex);
    expect(files.namesIn(DIRECTORY)).not.toContain('00000000000000000001.log');
    await looking(space, () => log.durableIndex > durableIndex);
    files.capacityBytes = Infinity;
    await looking(space, () => isSynced);
    await sync;
    expect(fatal).toEqual([]);
    const again = await openLog(files.afterPowerLoss('nothing'));
    expect(await readWholeLog(again)).toEqual(batches.slice(again.firstIndex - 2));
  });

  test.each<[FileOperation, string]>([
    ['open', '.spare'],
    ['write', '.spare'],
    ['datasync', '.spare'],
    ['sync', '.spare'],
    ['rename', '.spare'],
  ])('a %s that hits a full disk while a segment is created is retried with a new file', async (wanted, suffix) => {
    const { files, space, log, fatal, chain } = await fill();
    files.capacityBytes = 100_000;
    await space.refresh();
    let left = 2;
    files.intercept = (operation, path) => {
      if (operation !== wanted || !path.endsWith(suffix) || left === 0) return;
      left -= 1;
      if (operation === 'datasync' || operation === 'sync') files.inode(path).dropUnsynced();
      throw new FileSystemError(operation, path, left === 1 ? 'ENOSPC' : 'EDQUOT');
    };
    log.append(chain.next({ payload: PAYLOAD }));
    const sync = log.sync();
    for (let looks = 0; looks < 8; looks++) {
      await quiet();
      await space.refresh();
    }
    expect(await sync).toBe(2);
    expect({ left, fatal }).toEqual({ left: 0, fatal: [] });
    expect(await readWholeLog(await openLog(files.afterPowerLoss('nothing')))).toHaveLength(2);
  });

  test.each<[string, FileOperation, RegExp]>([
    ['write into a segment', 'write', /\.log$/],
    ['fsync of a segment', 'datasync', /\.log$/],
    ['fsync of the folder', 'sync folder', /log$/],
  ])(
    "a %s that reports a full disk is fatal, because the disk's contents are unknown (pitfall 18)",
    async (_what, wanted, path) => {
      const files = new FaultyFiles();
      await files.makeDirectory(DIRECTORY);
      const fatal: LogFailedError[] = [];
      const space = await watch(files);
      const log = await openLog(files, { space, onFatal: (error) => fatal.push(error) });
      const [first, second] = new BatchChain().many(2, { payload: PAYLOAD });
      files.intercept = (operation, where) => {
        if (operation === wanted && path.test(where)) throw new FileSystemError(operation, where, 'ENOSPC');
      };
      log.append(first!);
      log.append(second!);
      await expect(log.sync()).rejects.toThrow(LogFailedError);
      expect(fatal).toHaveLength(1);
      expect(space.full).toBe(false);
    },
  );

  test('resets to a snapshot as soon as there is space, and keeps the old log until then', async () => {
    const { files, space, log, fatal } = await fill();
    const at = { index: 50, term: 3, nextOffset: 70, hash: Buffer.alloc(32, 5), time: 9_000_000 };
    let done = false;
    const reset = log.reset(at).then(() => (done = true));
    await quiet();
    expect({ done, full: space.full }).toEqual({ done: false, full: true });
    expect(await readWholeLog(await openLog(roomy(files.afterPowerLoss('nothing'))))).toHaveLength(1);
    files.capacityBytes = 100_000;
    await space.refresh();
    await reset;
    expect(fatal).toEqual([]);
    expect((await openLog(files.afterPowerLoss('nothing'))).firstIndex).toBe(51);
  });

  test('does not preallocate a segment from the reserve', async () => {
    const files = new FaultyFiles();
    await files.makeDirectory(DIRECTORY);
    files.capacityBytes = 20_000;
    const space = await DiskSpace.open({
      files,
      directory: DIRECTORY,
      reserveBytes: 17_000,
      every: () => () => undefined,
    });
    const log = await openLog(files, { space });
    await quiet();
    expect(files.namesIn(DIRECTORY)).toEqual(['00000000000000000001.log']);
    await log.close();
  });

  test('that is closed while it waits reports exactly which entries were never durable', async () => {
    const { files, space, log, fatal, chain } = await fill();
    log.append(chain.next({ payload: PAYLOAD }));
    const sync = log.sync();
    await quiet();
    space.close();
    await expect(sync).rejects.toThrow(DiskFullError);
    expect(() => log.append(chain.next())).toThrow(DiskFullError);
    await expect(log.close()).rejects.toThrow(DiskFullError);
    expect({ fatal, open: files.openFiles }).toEqual({ fatal: [], open: 0 });
    const again = await openLog(roomy(files.afterPowerLoss('nothing')));
    expect({ last: again.lastIndex, recovery: again.recovery }).toEqual({ last: 1, recovery: {} });
  });
});

describe('opening a log on a full disk', () => {
  test('fails at once instead of waiting', async () => {
    const files = new FaultyFiles();
    await files.makeDirectory(DIRECTORY);
    files.capacityBytes = 1_000;
    await expect(openLog(files, { space: await watch(files) })).rejects.toMatchObject({ code: 'ENOSPC' });
    expect(files.namesIn(DIRECTORY)).toEqual([]);
  });

  /**
   * Creates a log whose last flush is torn, because its second sector was never written, or corrupt if `rot` is set.
   */
  async function torn(rot: boolean): Promise<FaultyFiles> {
    const files = new FaultyFiles();
    const log = await openLog(files);
    const chain = new BatchChain();
    log.append(chain.next());
    await log.sync();
    log.append(chain.next({ payload: Buffer.alloc(900, 1) }));
    await log.sync();
    const left = files.afterPowerLoss('nothing');
    const path = `${DIRECTORY}/00000000000000000001.log`;
    const { bytes } = left.inode(path);
    const at = bytes.indexOf(Buffer.alloc(800, 1));
    if (rot) left.inode(path).rot(at + 20, 1);
    else
      for (let i = Math.ceil(at / 512) * 512; i < Math.ceil(at / 512) * 512 + 512; i++)
        left.inode(path).rot(i, bytes[i]!);
    left.capacityBytes = left.usedBytes + 10;
    return left;
  }

  test('truncates a torn tail without quarantining it, because it was never acknowledged', async () => {
    const files = await torn(false);
    const log = await openLog(files);
    expect(log.lastIndex).toBe(1);
    expect(log.recovery.torn?.bytes).toBeGreaterThan(0);
    expect(log.recovery.torn).not.toHaveProperty('keptAs');
    expect(files.namesIn(DIRECTORY).filter((name) => name.includes('torn'))).toEqual([]);
  });

  test('does not truncate possibly acknowledged entries until there is space to quarantine them', async () => {
    const files = await torn(true);
    const path = `${DIRECTORY}/00000000000000000001.log`;
    const before = files.inode(path).bytes;
    await expect(openLog(files)).rejects.toMatchObject({ code: 'ENOSPC' });
    expect(files.inode(path).bytes.equals(before)).toBe(true);
    expect(files.namesIn(DIRECTORY).filter((name) => name.includes('torn'))).toEqual([]);
    const log = await openLog(roomy(files));
    expect(log.recovery.lostAcknowledged).toBe(2);
    expect(log.recovery.torn?.keptAs).toContain('torn-1');
  });
});

function roomy(files: FaultyFiles): FaultyFiles {
  files.capacityBytes = Infinity;
  return files;
}
