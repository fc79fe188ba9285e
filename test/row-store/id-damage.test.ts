import { crc32 } from 'node:zlib';
import { INDEX_BLOCK_BYTES, indexFile } from '../../src/row-store/index-format';
import {
  BLOCK_BYTES,
  EXTRAS_CRC_BYTES,
  extrasPosition,
  IdFileDamageError,
  RUN_HEADER_BYTES,
  parseRunFileName,
  sealBlock,
} from '../../src/row-store/run-format';
import { runsOnDisk } from '../../src/row-store/run-copies';
import { SnapshotError } from '../../src/raft/snapshot';
import { WrittenRuns } from './id-kit';
import { until } from '../support/until';

/** Flips one bit of a file to simulate bit rot. */
function flip(written: WrittenRuns, name: string, position: number): void {
  const inode = written.files.inode(written.path(name));
  inode.write(Buffer.of((inode.bytes[position] as number) ^ 4), position);
}

function indexOf(written: WrittenRuns, at: number): string {
  return indexFile(parseRunFileName(written.attachments[at]!.name)!);
}

/** The same seed gives the same rows, whatever the sizes of the runs. */
async function addPeer(written: WrittenRuns, seed: number, sizes: number[]): Promise<void> {
  written.copies.push(runsOnDisk((await WrittenRuns.make(seed, sizes)).files, '/ids'));
}

const everything = (written: WrittenRuns): Uint32Array => written.idsOf(written.rows.map((_, row) => row));

describe('damage to ids', () => {
  test.each([1, 4])('in an index of %s runs, at any byte, is repaired from the rows', async (runs) => {
    const written = await WrittenRuns.make(
      runs,
      Array.from({ length: runs }, () => 1),
    );
    const first = await written.open();
    await first.mergeIndexes();
    const [index] = first.spillStore.indexList;
    await first.stop();
    const file = indexFile(index!.name);
    const { bytes } = written.files.inode(written.path(file));
    const length = bytes.length;
    for (let position = 0; position < length; position += 131) {
      if (!(await written.files.exists(written.path(file)))) break;
      flip(written, file, position);
      const store = await written.open();
      expect(await store.lookUp(everything(written))).toHaveLength(written.rows.length);
      await store.mergeIndexes();
      await store.stop();
    }
    expect(written.files.openFiles).toBe(0);
  });

  test('in rows makes a batch wait, without a change of the file, until a good copy appears', async () => {
    const written = await WrittenRuns.make(1, [2, 1]);
    const [run] = written.attachments;
    flip(written, run!.name, RUN_HEADER_BYTES + BLOCK_BYTES + 77);
    const damaged = Buffer.from(written.files.inode(written.path(run!.name)).bytes);
    const store = await written.open();
    const waiting = store.lookUp(written.idsOf([3, 100]));
    await until('the block is named', () =>
      store.repairs.list().some(({ problem }) => problem.includes('no good copy of rows 64 to 127')),
    );
    // Rows in the intact block and in the other run are still found.
    expect(await store.lookUp(written.idsOf([0, 63, 130]))).toHaveLength(3);
    expect(written.files.inode(written.path(run!.name)).bytes).toEqual(damaged);
    await addPeer(written, 1, [2, 1]);
    expect(await waiting).toHaveLength(2);
    expect(store.repairs.list()).toEqual([]);
    await store.stop();
    expect(written.files.openFiles).toBe(0);
  });

  test('in rows and in their index is repaired', async () => {
    const written = await WrittenRuns.make(1, [2, 1]);
    flip(written, written.attachments[0]!.name, RUN_HEADER_BYTES + 77);
    flip(written, indexOf(written, 0), INDEX_BLOCK_BYTES + 77);
    await addPeer(written, 1, [2, 1]);
    const store = await written.open();
    expect(await store.lookUp(everything(written))).toHaveLength(192);
    await store.stop();
  });

  test('at any byte of a run is repaired from a peer whose runs begin at other rows', async () => {
    const written = await WrittenRuns.make(1, [1, 2]);
    await addPeer(written, 1, [2, 1]);
    const { name, bytes } = written.attachments[1]!;
    const intact = Buffer.from(written.files.inode(written.path(name)).bytes);
    for (let position = 4; position < bytes; position += 97) {
      flip(written, name, position);
      const store = await written.open();
      expect(await store.lookUp(everything(written))).toHaveLength(192);
      await store.stop();
      expect(written.files.afterPowerLoss('nothing').inode(written.path(name)).bytes.equals(intact)).toBe(true);
    }
  });

  test('is never repaired with the rows of another history, although their checksums match', async () => {
    const written = await WrittenRuns.make(1, [2]);
    const { name } = written.attachments[0]!;
    flip(written, name, RUN_HEADER_BYTES + BLOCK_BYTES + 77);
    const damaged = Buffer.from(written.files.inode(written.path(name)).bytes);
    await addPeer(written, 2, [2]);
    const store = await written.open();
    await expect(store.lookUpForQuery(written.idsOf([100]))).rejects.toMatchObject({ reason: 'IDS_DAMAGED' });
    await store.stop();
    expect(written.files.inode(written.path(name)).bytes).toEqual(damaged);
  });

  test('in extras is reported with file and byte by lookups, reads and full scans', async () => {
    const written = await WrittenRuns.make(1, [2, 1]);
    const [run] = written.attachments;
    const rows = written.rows.map((_, row) => row);
    const [near, far] = [
      rows.find((row) => written.extras[row]!.length > 0)!,
      rows.find((row) => row >= 64 && written.extras[row]!.length > 0)!,
    ];
    const bare = rows.find((row) => row >= 64 && written.extras[row]!.length === 0)!;
    // Corrupt the last byte of the second block's extras, just before their checksum.
    flip(written, run!.name, run!.bytes - EXTRAS_CRC_BYTES - 1);
    const firstBlock = written.extras.slice(0, 64).reduce((sum, { length }) => sum + length, 0);
    const place = {
      file: written.path(run!.name),
      position: extrasPosition({ count: 128 }) + firstBlock + EXTRAS_CRC_BYTES,
    };
    const store = await written.open();
    expect(await store.lookUp(written.idsOf([near, bare, 130]))).toHaveLength(3);
    expect(() => store.spillStore.readExtras(far)).toThrow(expect.objectContaining({ reason: 'IDS_DAMAGED' }) as Error);
    await expect(store.receiver.check(run!.name)).rejects.toMatchObject({ code: 'DAMAGED', cause: place });
    await expect(store.lookUpForQuery(written.idsOf([far]))).rejects.toMatchObject({ cause: place });
    await store.stop();
  });

  test('a full scan detects extras that do not directly follow those of the previous rows', async () => {
    const written = await WrittenRuns.make(1, [2]);
    const [run] = written.attachments;
    const inode = written.files.inode(written.path(run!.name));
    const position = RUN_HEADER_BYTES + BLOCK_BYTES;
    const block = Buffer.from(inode.bytes.subarray(position, position + BLOCK_BYTES));
    sealBlock(block, 64, 1);
    inode.write(block, position);
    const store = await written.open();
    const cause = { file: written.path(run!.name), position };
    await expect(store.receiver.check(run!.name)).rejects.toMatchObject({ code: 'DAMAGED', cause });
    await store.stop();
  });

  test('a file from a newer program is not treated as damaged, and is left in place', async () => {
    const written = await WrittenRuns.make(1, [1]);
    const [run] = written.attachments;
    const inode = written.files.inode(written.path(run!.name));
    const header = Buffer.from(inode.bytes.subarray(0, RUN_HEADER_BYTES));
    header.writeUInt16LE(3, 4);
    header.writeUInt32LE(20, 12);
    header.writeUInt32LE(crc32(header.subarray(12)), 8);
    inode.write(header, 0);
    await expect(written.open()).rejects.toThrow(/was written by a newer program/);
    expect(written.files.namesIn('/ids')).toContain(run!.name);
    expect(written.files.openFiles).toBe(0);
  });

  test('in rows that a read finds is reported with file and byte, and repaired afterwards', async () => {
    const written = await WrittenRuns.make(1, [2, 1]);
    const [run] = written.attachments;
    flip(written, run!.name, RUN_HEADER_BYTES + BLOCK_BYTES + 77);
    const store = await written.open();
    const refusal = {
      code: 'UNAVAILABLE',
      reason: 'IDS_DAMAGED',
      message: expect.stringContaining(run!.name) as string,
    };
    expect(() => store.spillStore.readRow(100)).toThrow(expect.objectContaining(refusal) as Error);
    await addPeer(written, 1, [2, 1]);
    await until('the run is repaired', () => store.repairs.list().length === 0);
    expect(store.spillStore.readRow(100)).toEqual(written.rows[100]);
    await store.stop();
  });

  test('in rows that a read-only lookup finds is reported', async () => {
    const written = await WrittenRuns.make(1, [2, 1]);
    const [run] = written.attachments;
    flip(written, run!.name, RUN_HEADER_BYTES + BLOCK_BYTES + 77);
    const store = await written.open();
    expect(await store.lookUpForQuery(written.idsOf([0, 130]))).toHaveLength(2);
    expect(await store.lookUpForQuery(new Uint32Array(0))).toEqual([]);
    const refusal = { reason: 'IDS_DAMAGED', message: expect.stringContaining(run!.name) as string };
    await expect(store.lookUpForQuery(written.idsOf([100]))).rejects.toMatchObject(refusal);
    expect(store.repairs.list()).toEqual([expect.objectContaining({ file: written.path(run!.name) })]);
    await store.stop();
  });

  test('in an index that a read finds is reported with file and byte, and repaired afterwards', async () => {
    const written = await WrittenRuns.make(1, [1]);
    const store = await written.open();
    const file = indexOf(written, 0);
    flip(written, file, written.files.inode(written.path(file)).bytes.length - INDEX_BLOCK_BYTES + 5);
    const id = written.idOf(7);
    expect(() => store.spillStore.findRows(id, 0)).toThrow(expect.objectContaining({ reason: 'IDS_DAMAGED' }) as Error);
    await until('the index is mended', () => {
      try {
        return store.spillStore.findRows(id, 0).length === 1;
      } catch (error) {
        expect(error).toMatchObject({ reason: 'IDS_DAMAGED' });
        return false;
      }
    });
    await store.stop();
  });

  test.each<[string, (written: WrittenRuns, name: string) => void | Promise<void>]>([
    ['is missing', (written, name) => written.files.unlink(written.path(name))],
    ['is cut short', (written, name) => written.files.inode(written.path(name)).truncate(5_000)],
  ])('a run that %s makes the snapshot unusable', async (_what, damage) => {
    const written = await WrittenRuns.make(2, [1, 1]);
    const { name } = written.attachments[1]!;
    await damage(written, name);
    const error: unknown = await written.open().catch((one: unknown) => one);
    expect(error).toBeInstanceOf(SnapshotError);
    expect((error as SnapshotError).message).toContain(name);
    expect(written.files.openFiles).toBe(0);
  });

  test.each([30, 70])('at byte %i of the header of a run is repaired without a peer', async (position) => {
    const written = await WrittenRuns.make(2, [1, 1]);
    const { name } = written.attachments[1]!;
    const intact = Buffer.from(written.files.inode(written.path(name)).bytes);
    flip(written, name, position);
    await (await written.open()).stop();
    expect(written.files.inode(written.path(name)).bytes).toEqual(intact);
  });

  test('runs that are not contiguous are refused', async () => {
    const written = await WrittenRuns.make(2, [1, 1]);
    written.attachments.shift();
    await expect(written.open()).rejects.toThrow(/does not continue/);
  });

  test('rows that a peer reports as damaged are checked locally, and repaired if they are damaged', async () => {
    const written = await WrittenRuns.make(2, [1, 1]);
    const store = await written.open();
    const [first, second] = written.attachments.map(({ name }) => name) as [string, string];
    written.files.inode(written.path(second)).rot(300, 1);
    await addPeer(written, 2, [1, 1]);
    await store.receiver.check(first);
    await expect(store.receiver.check(second)).rejects.toMatchObject({ code: 'DAMAGED' });
    expect(await store.repairs.wait(written.path(second))).toBe(true);
    await store.receiver.check(second);
    await store.stop();
  });

  test('indexes change only after unused files have been removed', async () => {
    const written = await WrittenRuns.make(2, [1, 1, 1, 1]);
    const store = await written.open();
    const indexes = () => written.files.namesIn('/ids').filter((name) => name.endsWith('.index')).length;
    await store.idle();
    expect(indexes()).toBe(4);
    store.beginMerging();
    await store.idle();
    expect(indexes()).toBe(1);
    await store.stop();
  });

  test('unused indexes and half-written files are removed, but a run that may be the last copy stays', async () => {
    const written = await WrittenRuns.make(2, [1, 1, 1]);
    const last = written.attachments.pop()!;
    const half = await written.files.open(written.path('192-64.rows.tmp'), 'create');
    await half.close();
    const store = await written.open();
    expect(written.files.namesIn('/ids')).not.toContain('192-64.rows.tmp');
    await store.removeOrphans(new Set([last.name]));
    expect(written.files.namesIn('/ids')).toContain(last.name);
    await store.removeOrphans(new Set());
    const kept = written.attachments.flatMap((one, at) => [one.name, indexOf(written, at)]);
    expect(written.files.namesIn('/ids').sort()).toEqual([...kept, last.name].sort());
    await store.stop();
  });
});

test('the error of damage says what is wrong, and where', () => {
  expect(new IdFileDamageError('/x.rows', 5, 'it is not there').message).toBe(
    '/x.rows is damaged at byte 5: it is not there.',
  );
});
