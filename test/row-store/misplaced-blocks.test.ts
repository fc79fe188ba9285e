import { checksumsDirectory } from '../../src/row-store/block-checksums';
import { INDEX_BLOCK_BYTES } from '../../src/row-store/index-format';
import { runsOnDisk } from '../../src/row-store/run-copies';
import { BLOCK_BYTES, blockPosition } from '../../src/row-store/run-format';
import { DIRECTORY, WrittenRuns } from './id-kit';
import { until } from '../support/until';

/** Tests blocks with valid checksums that a disk has written into the wrong file. */

const fileOf = (written: WrittenRuns, suffix: string) =>
  written.files.inode(written.path(written.files.namesIn(DIRECTORY).find((name) => name.endsWith(suffix))!));
const everything = (written: WrittenRuns) => written.idsOf(written.rows.map((_, row) => row));

async function misplace(into: WrittenRuns, suffix: string, from: number, bytes: number): Promise<void> {
  const sizes = into.attachments.map(() => into.rows.length / 64 / into.attachments.length);
  const other = await WrittenRuns.make(99, sizes);
  fileOf(into, suffix).write(Buffer.from(fileOf(other, suffix).bytes.subarray(from, from + bytes)), from);
}

/** One run of four blocks, in which the given block belongs to another history. */
async function runWithForeignBlock(block: number | undefined, hasChecksums: boolean): Promise<WrittenRuns> {
  const written = await WrittenRuns.make(1, [4]);
  if (block !== undefined) await misplace(written, '.rows', blockPosition(64 * block), BLOCK_BYTES);
  if (!hasChecksums) await written.files.removeFolder(checksumsDirectory(DIRECTORY));
  return written;
}

describe.each([
  ['with recorded checksums', true],
  ['that an older version wrote', false],
])('a foreign block in a run %s', (_, hasChecksums) => {
  test('is returned by no read', async () => {
    const written = await runWithForeignBlock(1, hasChecksums);
    const store = await written.open();
    const refusal = { reason: 'IDS_DAMAGED' };
    expect(() => store.spillStore.readRow(70)).toThrow(expect.objectContaining(refusal));
    expect(() => [...store.spillStore.scan()]).toThrow(expect.objectContaining(refusal));
    await expect(store.lookUpForQuery(written.idsOf([70]))).rejects.toMatchObject(refusal);
    await expect(store.receiver.checkChecksums(written.attachments[0]!.name)).rejects.toMatchObject({
      code: 'DAMAGED',
    });
    await store.stop();
  });

  test('is found by the scrub, and repaired although each peer has a foreign block too', async () => {
    const written = await runWithForeignBlock(1, hasChecksums);
    for (const block of [2, 3])
      written.copies.push(runsOnDisk((await runWithForeignBlock(block, false)).files, DIRECTORY));
    const store = await written.open();
    for (const pass of store.scrubPasses()) for (const check of pass(async () => undefined)) await check();
    expect(store.repairs.found).toBe(1);
    expect(await store.lookUp(everything(written))).toHaveLength(256);
    expect(fileOf(written, '.rows').bytes.equals(fileOf(await WrittenRuns.make(1, [4]), '.rows').bytes)).toBe(true);
    await store.stop();
  });
});

test('without recorded checksums, a repair that fails its hash takes the rows of the only peer', async () => {
  const [written, peer] = [await WrittenRuns.make(1, [4]), await WrittenRuns.make(1, [4])];
  // The extras of the foreign block are valid too, so only the hash of the whole run can tell.
  const other = await WrittenRuns.make(99, [4]);
  fileOf(written, '.rows').write(Buffer.from(fileOf(other, '.rows').bytes.subarray(128)), 128);
  await written.files.removeFolder(checksumsDirectory(DIRECTORY));
  written.copies.push(runsOnDisk(peer.files, DIRECTORY));
  const store = await written.open();
  expect(await store.lookUp(everything(written))).toHaveLength(256);
  await store.stop();
});

test('the checksums of runs that an older version wrote are recorded in the background', async () => {
  const written = await runWithForeignBlock(undefined, false);
  const store = await written.open();
  store.beginMerging();
  await until('the file exists', () => written.files.paths().some((path) => path.endsWith('.crc')));
  await store.stop();
  expect(written.files.openFiles).toBe(0);
});

test.each([
  ['entries', INDEX_BLOCK_BYTES, INDEX_BLOCK_BYTES],
  ['header and filter', 0, INDEX_BLOCK_BYTES],
  ['whole file', 0, 2 * INDEX_BLOCK_BYTES],
])('the %s of another index hide no id, before or after a merge', async (_, from, bytes) => {
  for (const moment of ['at rest', 'before a lookup', 'before a merge']) {
    const written = await WrittenRuns.make(1, [4, 4, 4, 4]);
    if (moment === 'at rest') await misplace(written, '.index', from, bytes);
    const store = await written.open();
    if (moment !== 'at rest') await misplace(written, '.index', from, bytes);
    if (moment === 'before a merge') await store.mergeIndexes();
    expect(await store.lookUp(everything(written))).toHaveLength(1_024);
    await store.stop();
  }
});
