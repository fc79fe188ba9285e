/** What a node can still learn from its segments, for every position of a damaged entry. */
import { join } from 'node:path';
import { BATCH_HEADER_BYTES } from '../../src/log/batch';
import { INITIAL_BOUNDARY } from '../../src/log/continuity';
import {
  entriesCutOff,
  highestIndexIn,
  quarantineCoveredSegments,
  quarantineSegments,
} from '../../src/log/repair/quarantine';
import { readReplacement } from '../../src/log/repair/segment-repair';
import { salvageEntries } from '../../src/log/repair/segment-salvage';
import { firstIndexOf, SEGMENT_HEADER_BYTES, segmentName } from '../../src/log/segment-header';
import { BatchChain, boundaryAfter } from '../support/batch-chain';
import { FaultyFiles } from '../support/faulty-files';
import { DIRECTORY, openLog } from './crash-kit';

const BATCHES = new BatchChain().many(14, { payload: Buffer.alloc(300, 3) });
const INDEXES = BATCHES.map((_, i) => i + 1);
const intact = new FaultyFiles();
const startsIn = (files: FaultyFiles): number[] => files.namesIn(DIRECTORY).flatMap((name) => firstIndexOf(name) ?? []);
const pathOf = (index: number): string =>
  join(DIRECTORY, segmentName(startsIn(intact).findLast((first) => first <= index)!));

beforeAll(async () => {
  const log = await openLog(intact);
  for (const batch of BATCHES) log.append(batch);
  await log.sync();
  await log.close();
});

function withDamaged(index: number): FaultyFiles {
  const files = intact.afterPowerLoss('nothing');
  const inode = files.inode(pathOf(index));
  inode.rot(inode.bytes.indexOf(BATCHES[index - 1]!) + 180, 2);
  return files;
}

test.each([1, 6, 14])(
  'a salvage ends only at the damaged entry %i, at the end of a segment or at a limit',
  async (damaged) => {
    const files = withDamaged(damaged);
    await quarantineSegments({ dir: DIRECTORY, files, group: 0, fromIndex: damaged, lostIndex: 14 });
    for (const from of INDEXES)
      for (const [count, room] of [
        [1, 9],
        [3, 9],
        [9, 0],
        [9, 2],
        [9, 9],
      ] as const) {
        const found = await salvageEntries(files, DIRECTORY, {
          from,
          to: from + count - 1,
          maxBytes: room * BATCHES[0]!.length,
        });
        const reachable = INDEXES.filter(
          (index) => index >= from && pathOf(index) === pathOf(from) && (damaged < from || index < damaged),
        );
        expect(found.map((batch) => 1 + BATCHES.findIndex((one) => one.equals(batch)))).toEqual(
          reachable.slice(0, Math.min(count, room || 1)),
        );
      }
  },
);

test('no damaged entry hides the highest index, or is accepted in a replacement', async () => {
  for (const index of INDEXES) {
    const [files, path] = [withDamaged(index), pathOf(index)];
    expect(await highestIndexIn(files, DIRECTORY)).toBe(14);
    const replacement = {
      path,
      before: INITIAL_BOUNDARY,
      end: boundaryAfter(BATCHES.findLast((_, i) => pathOf(i + 1) === path)!),
    };
    await expect(readReplacement(intact, replacement)).resolves.toMatchObject({ path });
    await expect(readReplacement(intact, { ...replacement, end: INITIAL_BOUNDARY })).rejects.toThrow('Check the disk');
    await expect(readReplacement(files, replacement)).rejects.toThrow(path);
  }
});

test('the missing end of a file counts as if it had been full of the smallest entries', async () => {
  const files = intact.afterPowerLoss('nothing');
  const file = await files.open(pathOf(14), 'update');
  const size = await file.size();
  for (const missing of [0, 1, BATCH_HEADER_BYTES, BATCH_HEADER_BYTES + 1, size - SEGMENT_HEADER_BYTES]) {
    await file.truncate(size - missing);
    expect(await entriesCutOff(file)).toBe(Math.ceil(missing / BATCH_HEADER_BYTES));
    expect(await highestIndexIn(files, DIRECTORY)).toBeGreaterThanOrEqual(14);
  }
  await file.close();
});

test('old segments are quarantined only if a snapshot covers all their entries', async () => {
  const starts = startsIn(intact);
  for (const [i, damaged] of starts.entries())
    for (const covered of INDEXES) {
      const files = intact.afterPowerLoss('nothing');
      const names = await quarantineCoveredSegments({ dir: DIRECTORY, files, group: 0 }, damaged, covered);
      const count = covered + 1 >= (starts[i + 1] ?? Infinity) ? i + 1 : 0;
      expect([names, startsIn(files)]).toEqual([
        starts.slice(0, count).map((first) => `${segmentName(first)}.damaged-1`),
        starts.slice(count),
      ]);
    }
});
