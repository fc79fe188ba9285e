import { LogDamageError } from '../../src/log/log-errors';
import { repairSegment, type SegmentReplacement } from '../../src/log/repair/segment-repair';
import { BatchChain, readWholeLog } from '../support/batch-chain';
import { FaultyFiles } from '../support/faulty-files';
import { DIRECTORY, openLog } from './crash-kit';

/** Tests the batches of another cluster's log, with the same indexes and sizes, at the same positions of a segment. */

async function written(fill: number, perFlush: number) {
  const files = new FaultyFiles();
  const batches = new BatchChain().many(12, { payload: Buffer.alloc(96, fill) });
  const log = await openLog(files, {
    cacheBytes: 0,
    segmentBytes: 1 << 16,
    firstSegmentBytes: 1 << 16,
    onFatal: () => undefined,
  });
  for (const batch of batches) {
    log.append(batch);
    if (log.lastIndex % perFlush === 0) await log.sync();
  }
  const file = log.segmentViews()[0]!.path;
  return { files, batches, log, file, inode: files.inode(file) };
}

/** Copies the entries `from` to `to` of the other log, with any marks between them. */
async function misplaced(from: number, to: number, perFlush: number) {
  const [own, other] = [await written(3, perFlush), await written(4, perFlush)];
  const [first, last] = [other.batches[from - 1]!, other.batches[to - 1]!];
  const [start, end] = [other.inode.bytes.indexOf(first), other.inode.bytes.indexOf(last) + last.length];
  own.inode.write(Buffer.from(other.inode.bytes.subarray(start, end)), start);
  return own;
}

/** Fetches only the entries that each attempt asks for, as a node does. */
async function repair({ files, file, batches }: Awaited<ReturnType<typeof written>>, replacement?: SegmentReplacement) {
  const damage = { file, position: 512, fromIndex: 1, toIndex: 1 };
  const options = { files, dir: DIRECTORY, group: 0, damage, replacement, committed: 0 };
  const fetched: Buffer[] = [];
  for (let attempts = 0; attempts < 2; attempts++) {
    const error = await repairSegment({ ...options, batches: fetched }).catch((thrown) => thrown);
    if (error === undefined) return;
    expect(error).toBeInstanceOf(LogDamageError);
    fetched.push(...batches.slice(error.damage.fromIndex - 1, error.damage.toIndex));
  }
  await repairSegment({ ...options, batches: fetched });
}

describe.each([
  [1, 4, 12],
  [5, 8, 12],
  [5, 8, 1],
])('entries %i to %i of another log, with %i entries per flush', (from, to, perFlush) => {
  test('are never read, and are replaced while the log is open', async () => {
    const own = await misplaced(from, to, perFlush);
    for (let index = from; index <= to; index++) await expect(own.log.read(index, 1)).rejects.toThrow(LogDamageError);
    await own.log.replaceSegment(own.file, (replacement) => repair(own, replacement));
    expect(await readWholeLog(own.log)).toEqual(own.batches);
  });
});

test('they are replaced before the log is opened', async () => {
  const own = await misplaced(5, 8, 1);
  await own.log.close();
  await expect(openLog(own.files)).rejects.toThrow(LogDamageError);
  await repair(own);
  expect(await readWholeLog(await openLog(own.files))).toEqual(own.batches);
});
