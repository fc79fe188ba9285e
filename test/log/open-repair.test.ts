import { LogDamageError } from '../../src/log/log-errors';
import { repairSegment } from '../../src/log/repair/segment-repair';
import type { SegmentedLog } from '../../src/log/segmented-log';
import { FileSystemError } from '../../src/platform/files';
import { isPowerLoss } from '../group/storage-crash-kit';
import { BatchChain, readWholeLog } from '../support/batch-chain';
import { FaultyFiles } from '../support/faulty-files';
import { DIRECTORY, openLog } from './crash-kit';

const batches = new BatchChain().many(40, { payload: Buffer.alloc(100, 3) });
const WRITTEN = 30;

async function written(files: FaultyFiles, options = {}): Promise<SegmentedLog> {
  const log = await openLog(files, { cacheBytes: 0, onFatal: () => undefined, ...options });
  for (const batch of batches.slice(0, WRITTEN)) {
    log.append(batch);
    if (log.lastIndex % 2 === 0) await log.sync();
  }
  return log;
}

/** Damages the first entry of a segment, and repairs it while the log is open. */
function damageAndRepair(files: FaultyFiles, log: SegmentedLog, nth: number, source = batches): Promise<void> {
  const { path: file, firstIndex } = log.segmentViews().at(nth)!;
  files.inode(file).rot(800, 4);
  const damage = { file, position: 512, fromIndex: firstIndex, toIndex: firstIndex };
  return log.replaceSegment(file, (replacement) =>
    repairSegment({
      files,
      dir: DIRECTORY,
      group: 0,
      damage,
      replacement,
      batches: [source[firstIndex - 1]!],
      committed: 0,
    }),
  );
}

test.each([1, -1])('segment %i of an open log is repaired beside appends and reads', async (nth) => {
  const files = new FaultyFiles();
  const log = await written(files);
  const { lastIndex } = log.segmentViews().at(nth)!;
  const repair = { isDone: false };
  const done = damageAndRepair(files, log, nth).finally(() => (repair.isDone = true));
  files.intercept = () => new Promise((resolve) => setImmediate(resolve));
  for (const batch of batches.slice(WRITTEN)) log.append(batch);
  while (!repair.isDone) expect(await log.read(lastIndex, 1)).toEqual([batches[lastIndex - 1]]);
  await done;
  expect(log.damage.count).toBe(0);
  expect(await readWholeLog(log)).toEqual(batches);
  expect(await readWholeLog(await openLog(files.afterPowerLoss('nothing')))).toEqual(batches);
});

test('an entry of another log does not replace the damaged one', async () => {
  const files = new FaultyFiles();
  const log = await written(files);
  const others = new BatchChain().many(40, { payload: Buffer.alloc(100, 4) });
  await expect(damageAndRepair(files, log, 1, others)).rejects.toMatchObject({ reason: 'differs' });
  await expect(readWholeLog(log)).rejects.toThrow(LogDamageError);
});

test('after a power loss at any point, the segment is either as it was or repaired', async () => {
  for (let operations = 0, isDone = false; !isDone; operations++) {
    const files = new FaultyFiles();
    const log = await written(files);
    const { path } = log.segmentViews()[1]!;
    const before = files.inode(path);
    files.losePowerAfter(operations);
    isDone = await damageAndRepair(files, log, 1).then(
      () => true,
      (error: unknown) => (expect(isPowerLoss(error)).toBe(true), false),
    );
    for (const survival of ['nothing', 'everything'] as const) {
      const disk = files.afterPowerLoss(survival);
      if (isDone || !disk.inode(path).bytes.equals(before.bytes))
        expect(await readWholeLog(await openLog(disk))).toEqual(batches.slice(0, WRITTEN));
    }
  }
});

test('after a crash, no unreadable page of the newest segment makes a start forget an entry silently', async () => {
  const original = new FaultyFiles();
  const { path, bytes } = (await written(original, { firstSegmentBytes: 16_384, segmentBytes: 16_384 }))
    .segmentViews()
    .at(-1)!;
  const results = new Set<string>();
  for (let bad = 0; bad < bytes; bad += 512) {
    const files = original.afterPowerLoss('nothing');
    const open = files.open.bind(files);
    files.open = async (name, mode) => {
      const file = await open(name, mode);
      const read = file.read.bind(file);
      file.read = (into, at) =>
        name === path && at < bad + 4_096 && bad < at + into.length
          ? Promise.reject(new FileSystemError('read', name, 'EIO'))
          : read(into, at);
      return file;
    };
    const log = await openLog(files).catch((error: unknown) => expect(error).toBeInstanceOf(LogDamageError));
    if (log) expect(log.recovery.lostAcknowledged ?? log.lastIndex).toBeGreaterThanOrEqual(WRITTEN);
    results.add(!log ? 'needs a peer' : log.recovery.lostAcknowledged === undefined ? 'whole' : 'records the loss');
  }
  expect(results).toEqual(new Set(['needs a peer', 'records the loss', 'whole']));
});

test('outcomes without their segment show that the newest segment was deleted', async () => {
  const files = new FaultyFiles();
  const log = await written(files);
  const { path } = log.segmentViews().at(-1)!;
  await log.close();
  await files.rename(path, `${path}.outcomes`);
  expect((await openLog(files)).recovery.lostAcknowledged).toBeGreaterThanOrEqual(WRITTEN);
});
