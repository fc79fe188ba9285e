import { FileSystemError } from '../../src/platform/files';
import { FLUSH_MARK_BYTES, nextMarkPosition } from '../../src/log/flush-mark';
import type { LogDamage } from '../../src/log/log-errors';
import { Scrub, SCRUB_STEP_BYTES } from '../../src/log/repair/scrub';
import { SEGMENT_HEADER_BYTES } from '../../src/log/segment-header';
import type { SegmentedLog } from '../../src/log/segmented-log';
import { BatchChain } from '../support/batch-chain';
import { FaultyFiles } from '../support/faulty-files';
import { DIRECTORY, openLog } from './crash-kit';

interface Scrubbed {
  readonly files: FaultyFiles;
  readonly log: SegmentedLog;
  readonly scrub: Scrub;
  readonly found: LogDamage[];
  readonly failed: unknown[];
  busy: boolean;
}

/** Counts every read as a whole step, because these segments are tiny. */
function scrubOf(log: SegmentedLog, busy: () => boolean, onFailed: (error: unknown) => void): Scrub {
  return new Scrub({ passes: [(pace) => log.scrubPass(() => pace(SCRUB_STEP_BYTES))], busy, onFailed });
}

/** Creates a log of several segments with no entries left in the cache. */
async function prepare(): Promise<Scrubbed> {
  const files = new FaultyFiles();
  const log = await openLog(files, { cacheBytes: 0 });
  for (const batch of new BatchChain().many(20, { payload: Buffer.alloc(700, 3) })) log.append(batch);
  await log.sync();
  const found: LogDamage[] = [];
  const failed: unknown[] = [];
  log.damage.subscribe((damage) => found.push(damage));
  const prepared = { files, log, found, failed, busy: false };
  const scrub = scrubOf(
    log,
    () => prepared.busy,
    (error) => failed.push(error),
  );
  return Object.assign(prepared, { scrub });
}

async function tick(scrub: Scrub, times = 1): Promise<void> {
  for (let n = 0; n < times; n++) {
    scrub.tick();
    await new Promise((resolve) => setImmediate(resolve));
  }
}

/** Ticks until a whole pass is done. */
async function pass(scrub: Scrub): Promise<void> {
  const { passes } = scrub;
  for (let n = 0; n < 8_000 && scrub.passes === passes; n++) await tick(scrub);
  expect(scrub.passes).toBe(passes + 1);
}

function pathOf(log: SegmentedLog, nth: number): string {
  return log.segmentViews()[nth]!.path;
}

describe('the scrub', () => {
  test('reads all segments, one step per tick, and finds nothing in an intact log', async () => {
    const { log, files, scrub, found, failed } = await prepare();
    const read = new Set<string>();
    let reads = 0;
    files.intercept = (operation, path) => {
      if (operation !== 'read') return;
      read.add(path);
      reads += 1;
    };
    await tick(scrub, 2);
    expect(reads).toBeLessThanOrEqual(2);
    await pass(scrub);
    const all = log.segmentViews().map(({ path }) => path);
    expect([...read]).toEqual(all);
    expect({ found, failed }).toEqual({ found: [], failed: [] });
    // The next pass begins much later.
    const { steps } = scrub;
    await tick(scrub, 100);
    expect(scrub.steps).toBe(steps);
    await log.close();
    expect(files.openFiles).toBe(0);
  });

  test.each([
    ['the payload of a batch', 800],
    ['a flush mark', 520],
    ['a header of a batch', 600],
  ])(
    'finds a flipped bit in %s, and counts and reports it once, even if a reader also finds it',
    async (_what, position) => {
      const { log, files, scrub, found } = await prepare();
      const file = pathOf(log, 1);
      const { firstIndex, lastIndex } = log.segmentViews()[1]!;
      files.inode(file).rot(position, 4);
      await pass(scrub);
      expect(found).toEqual([
        { file, position: expect.any(Number) as number, fromIndex: firstIndex, toIndex: lastIndex },
      ]);
      expect(log.damage.count).toBe(1);
      await pass(scrub);
      expect(found).toHaveLength(1);
      expect(log.damage.count).toBe(1);
      await log.close();
    },
  );

  test('finds a bit that flips in the open segment within an hour of ticks and one pass', async () => {
    const { log, files, scrub, found } = await prepare();
    await pass(scrub);
    const { steps } = scrub;
    const file = pathOf(log, log.segmentViews().length - 1);
    files.inode(file).rot(800, 4);
    await tick(scrub, 7_200 + steps);
    expect(found).toMatchObject([{ file }]);
    await log.close();
  });

  test('does not take entries that are still being written for damage', async () => {
    const files = new FaultyFiles();
    const log = await openLog(files, { cacheBytes: 0 });
    const scrub = scrubOf(
      log,
      () => false,
      (error) => expect(error).toBeUndefined(),
    );
    for (const batch of new BatchChain().many(60, { payload: Buffer.alloc(200, 3) })) {
      log.append(batch);
      const synced = log.sync();
      if (log.lastIndex > 1) await tick(scrub);
      await synced;
    }
    expect(scrub.steps).toBeGreaterThan(0);
    expect(log.damage.count).toBe(0);
    await scrub.stop();
    await log.close();
  });

  test('treats an unreadable sector as damage, and reports other disk errors and continues', async () => {
    const { log, files, scrub, found, failed } = await prepare();
    const [bad, locked] = [pathOf(log, 0), pathOf(log, 2)];
    files.intercept = (operation, path) => {
      if (operation === 'read' && path === bad) throw new FileSystemError('read', path, 'EIO');
      if (operation === 'open' && path === locked) throw new FileSystemError('open', path, 'EMFILE');
    };
    await pass(scrub);
    expect(found.map(({ file }) => file)).toEqual([bad]);
    expect(failed).toMatchObject([{ code: 'EMFILE' }]);
    await expect(log.read(1, 1)).rejects.toMatchObject({ name: 'LogDamageError', damage: { file: bad, fromIndex: 1 } });
    await log.close();
  });

  test('yields to a busy disk, but not forever', async () => {
    const prepared = await prepare();
    const { scrub, log } = prepared;
    prepared.busy = true;
    await tick(scrub, 9);
    expect(scrub.steps).toBe(0);
    await tick(scrub, 60);
    expect(scrub.steps).toBeGreaterThan(2);
    expect(scrub.steps).toBeLessThan(10);
    await log.close();
  });

  test('does not mistake entries that are dropped meanwhile for damage', async () => {
    const { log, scrub, found, failed, files } = await prepare();
    await tick(scrub, 2);
    await log.truncatePrefix(10);
    await log.truncateSuffix(14);
    await pass(scrub);
    expect({ found, failed }).toEqual({ found: [], failed: [] });
    await tick(scrub);
    await scrub.stop();
    await log.close();
    expect(files.openFiles).toBe(0);
    expect(files.namesIn(DIRECTORY).length).toBeGreaterThan(0);
  });

  test('a reader that finds damage first reports it', async () => {
    const { log, files, found, scrub } = await prepare();
    const file = pathOf(log, 1);
    const { firstIndex } = log.segmentViews()[1]!;
    files.inode(file).rot(800, 4);
    for (let n = 0; n < 3; n++) {
      await expect(log.read(firstIndex, 1)).rejects.toMatchObject({ name: 'LogDamageError' });
    }
    expect(found).toMatchObject([{ file, fromIndex: firstIndex }]);
    await pass(scrub);
    expect(log.damage.count).toBe(1);
    await log.close();
  });
});

test('a long pass reads a step per tick, and does not delay the pass over another kind of file', async () => {
  const read = [0, 0];
  const passes = [1_000, 3].map((steps, kind) => (pace: (bytes: number) => Promise<void>) => [
    async () => {
      for (; read[kind]! < 4 * steps; read[kind]! += 1) await pace(SCRUB_STEP_BYTES / 4);
    },
  ]);
  const scrub = new Scrub({ passes, busy: () => false, onFailed: (error) => expect(error).toBeUndefined() });
  await tick(scrub, 10);
  expect(scrub.passes).toBe(1);
  expect(read[0]! + read[1]!).toBeLessThanOrEqual(4 * 10);
  await scrub.stop();
});

test('the scrub finds a flipped bit in every byte of a flush, and one in the padding after it is harmless', async () => {
  const batches = new BatchChain().many(8, { payload: Buffer.alloc(48, 3) });
  const flushEnd = SEGMENT_HEADER_BYTES + FLUSH_MARK_BYTES + batches[0]!.length;
  expect(nextMarkPosition(flushEnd)).toBeGreaterThan(flushEnd);
  for (let position = SEGMENT_HEADER_BYTES; position < nextMarkPosition(flushEnd); position++) {
    const files = new FaultyFiles();
    const log = await openLog(files, { cacheBytes: 0 });
    for (const batch of batches) {
      log.append(batch);
      await log.sync();
    }
    files.inode(pathOf(log, 0)).rot(position, 4);
    for (const check of log.scrubPass(() => Promise.resolve())) await check();
    expect({ position, found: log.damage.count }).toEqual({ position, found: position < flushEnd ? 1 : 0 });
    await log.close();
    if (position < flushEnd) continue;
    const reopened = await openLog(files, { cacheBytes: 0 });
    for (const [i, batch] of batches.entries()) expect(await reopened.read(i + 1, 1)).toEqual([batch]);
    await reopened.close();
  }
});
