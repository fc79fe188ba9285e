import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { chainStart } from '../../src/ledger/tables/row-chain';
import { TRANSFER_WORDS } from '../../src/ledger/tables/transfer-row';
import { NodeFiles } from '../../src/platform/node-files';
import { COMPRESSED_HEADER_BYTES, CompressedLayout } from '../../src/row-store/compressed-format';
import { compressedCopyPath, writeCompressedCopy } from '../../src/row-store/compressed-writer';
import { compressInThread } from '../../src/row-store/compression-thread';
import { IdRun } from '../../src/row-store/id-run';
import { RunCache } from '../../src/row-store/run-cache';
import { verifyRun } from '../../src/row-store/run-checks';
import { runsOnDisk } from '../../src/row-store/run-copies';
import {
  BLOCK_BYTES,
  blockPosition,
  IdFileDamageError,
  parseRunFileName,
  runFile,
} from '../../src/row-store/run-format';
import { writeRun } from '../../src/row-store/run-writer';
import { withFile } from '../../src/platform/files';
import { FaultyFiles } from '../support/faulty-files';
import { SeededRandom } from '../support/seeded-random';
import { until } from '../support/until';
import { compressAll, expectRows, formsOf, openCompressing, scrubOnce, storedBytes } from './compression-kit';
import { DIRECTORY, WrittenRuns } from './id-kit';
import { storedBlock } from './stored-blocks';

const nameOf = (written: WrittenRuns, run = 0) => parseRunFileName(written.attachments[run]!.name)!;
const inodeOf = (written: WrittenRuns, run = 0) => written.files.inode(written.path(written.attachments[run]!.name));
const temporaryFiles = ({ files }: WrittenRuns) =>
  files.namesIn(DIRECTORY).filter((name) => name.endsWith('.compressed.tmp'));

async function compressedRuns(seed: number, sizes: readonly number[]): Promise<WrittenRuns> {
  const written = await WrittenRuns.make(seed, sizes);
  const store = await openCompressing(written);
  await compressAll(store);
  await store.stop();
  return written;
}

test('a compressed run gives the same rows, and the plain bytes from any position', async () => {
  const written = await WrittenRuns.make(2, [130, 1]);
  const plain = storedBytes(written);
  const store = await openCompressing(written);
  await compressAll(store);
  expect(formsOf(written)).toEqual(['compressed', 'compressed']);
  await expectRows(store, written);
  const scanned = Array.from(store.spillStore.scan(), (words) => Buffer.from(words.slice().buffer));
  expect(Buffer.concat(scanned).equals(Buffer.concat(written.rows.map(({ buffer }) => Buffer.from(buffer))))).toBe(
    true,
  );
  const random = new SeededRandom(2);
  for (const [run, { name, bytes }] of written.attachments.entries()) {
    const ranges = Array.from({ length: 40 }, () => [random.below(bytes), random.below(20_000)] as const);
    for (const [at, length] of [[0, bytes + 1], [bytes, 5], ...ranges] as const) {
      const expected = plain[run]!.subarray(at, at + length);
      expect((await store.receiver.read(name, at, length)).equals(expected)).toBe(true);
      const copy = await runsOnDisk(written.files, DIRECTORY).read(nameOf(written, run), at, length);
      expect(copy.equals(expected)).toBe(true);
    }
  }
  await store.stop();
});

test('indexes and checksums are rebuilt from compressed runs', async () => {
  const written = await compressedRuns(3, [3, 2]);
  for (const path of written.files.paths()) if (!path.endsWith('.rows')) await written.files.unlink(path);
  const store = await openCompressing(written);
  await expectRows(store, written);
  await scrubOnce(store);
  expect(written.files.namesIn(`${DIRECTORY}.checksums`)).toHaveLength(2);
  expect(store.repairs.found).toBe(0);
  await store.stop();
});

test('rows far beyond 2^32 are compressed and read', async () => {
  const folder = { files: new FaultyFiles(), directory: DIRECTORY, seed: 1 };
  await folder.files.makeDirectory(DIRECTORY);
  const first = 2 ** 44 - 64;
  const unit = (row: number) => ({
    words: Uint32Array.from({ length: 64 * TRANSFER_WORDS }, (_, i) =>
      i % TRANSFER_WORDS === 17 ? 1 : row - first + i,
    ),
    extras: Buffer.alloc(64, row - first),
  });
  const { name } = await writeRun(folder, { first, count: 192, chainBefore: chainStart(), lengthsFrom: 0, unit });
  await writeCompressedCopy(folder, name);
  await folder.files.rename(compressedCopyPath(DIRECTORY, name), join(DIRECTORY, runFile(name)));
  const run = await IdRun.open(folder, name);
  const block = run.readBlockSync(first + 130);
  expect(block.readUInt32LE(4)).toBe(129);
  expect(await run.readExtras(run.extrasIn(first + 130, block)!)).toEqual(Buffer.alloc(64, 128));
  await run.close();
});

test('a changed byte anywhere in a compressed file is found, with or without recorded checksums', async () => {
  const written = await compressedRuns(4, [2]);
  const [name, inode] = [nameOf(written), inodeOf(written)];
  const verify = (known?: Awaited<ReturnType<typeof verifyRun>>) =>
    withFile(written.files, written.path(runFile(name)), 'read', (file) => verifyRun(file, name, { known }));
  const known = await verify();
  const { framesAt } = new CompressedLayout(name);
  for (let position = 0; position < inode.size; position += position < framesAt ? 1 : 41) {
    inode.rot(position, 1 << (position % 8));
    for (const checksums of [known, undefined]) await expect(verify(checksums)).rejects.toThrow(IdFileDamageError);
    inode.rot(position, 1 << (position % 8));
  }
});

describe('a damaged compressed run is repaired and compressed again', () => {
  const zero = (from: number, bytes: number) => (written: WrittenRuns) =>
    inodeOf(written).strike(from, Buffer.alloc(bytes));
  const flipBlock = (written: WrittenRuns, block: number) =>
    inodeOf(written).rot(storedBlock(inodeOf(written).bytes, nameOf(written), block)!.position + 50, 1);
  test.each<[string, boolean, (written: WrittenRuns) => unknown]>([
    ['the header is lost', false, zero(0, COMPRESSED_HEADER_BYTES)],
    ['the header and one table are lost', false, zero(0, COMPRESSED_HEADER_BYTES + 100)],
    ['both tables are lost', true, zero(0, 512)],
    ['a block is damaged, and the peer has lost another', true, (written) => flipBlock(written, 1)],
    [
      'all but the header comes from another run',
      true,
      async (written) => {
        const other = inodeOf(await compressedRuns(6, [4])).bytes;
        inodeOf(written).strike(
          COMPRESSED_HEADER_BYTES,
          other.subarray(COMPRESSED_HEADER_BYTES, inodeOf(written).size),
        );
      },
    ],
  ])('if %s', async (what, hasPeer, damage) => {
    const [written, peer] = [await compressedRuns(5, [4]), await compressedRuns(5, [4])];
    const intact = storedBytes(written);
    if (what.includes('the peer')) flipBlock(peer, 2);
    if (hasPeer) written.copies.push(runsOnDisk(peer.files, DIRECTORY));
    const store = await openCompressing(written);
    await compressAll(store);
    await damage(written);
    await scrubOnce(store);
    await until('the repair', () => store.repairs.found === 1 && store.repairs.list().length === 0);
    await expectRows(store, written);
    await compressAll(store);
    expect(storedBytes(written)[0]!.equals(intact[0]!)).toBe(true);
    await store.stop();
  });

  test('and until then, neither a reader nor a follower gets its damaged block', async () => {
    const written = await compressedRuns(5, [4]);
    const store = await openCompressing(written);
    flipBlock(written, 1);
    expect(() => store.spillStore.readRow(70)).toThrow('the checksum of the rows from 64 on does not match');
    expect(store.spillStore.readRow(200)).toEqual(written.rows[200]);
    await expect(store.receiver.read(written.attachments[0]!.name, 0, 20_000)).rejects.toMatchObject({
      code: 'DAMAGED',
    });
    await store.stop();
  });
});

test.each(['a flipped bit', 'a block of another run'])('a plain run with %s is repaired first', async (fault) => {
  const [written, peer, other] = await Promise.all([7, 7, 8].map((seed) => WrittenRuns.make(seed, [3, 1])));
  const store = await openCompressing(written!);
  const position = blockPosition(64);
  if (fault === 'a flipped bit') inodeOf(written!).rot(position, 1);
  else inodeOf(written!).strike(position, inodeOf(other!).bytes.subarray(position, position + BLOCK_BYTES));
  await compressAll(store);
  expect([formsOf(written!), temporaryFiles(written!), store.repairs.found]).toEqual([['plain', 'compressed'], [], 1]);
  written!.copies.push(runsOnDisk(peer!.files, DIRECTORY));
  await until('the repair', () => store.repairs.list().length === 0);
  await compressAll(store);
  expect(formsOf(written!)).toEqual(['compressed', 'compressed']);
  await expectRows(store, written!);
  await store.stop();
});

test('the plain run stays if the disk is full or does not keep the copy, and is compressed later', async () => {
  const written = await WrittenRuns.make(9, [3]);
  const { files } = written;
  const store = await openCompressing(written);
  const compressForAMinute = async () => {
    for (let tick = 0; tick < 63; tick++) await compressAll(store);
  };
  store.compression.tick(false, { hasSpaceFor: () => false });
  await store.compression.idle();
  expect([formsOf(written), written.events.of('warn')]).toEqual([['plain'], []]);
  files.capacityBytes = files.usedBytes + 1_000;
  await compressAll(store);
  expect([formsOf(written), temporaryFiles(written), written.events.of('warn').length]).toEqual([['plain'], [], 1]);
  files.capacityBytes = Infinity;
  files.intercept = (operation, path, file) =>
    void (operation === 'sync' && path.endsWith('.tmp') && file!.rot(900, 1));
  await compressForAMinute();
  expect([formsOf(written), temporaryFiles(written), store.repairs.found]).toEqual([['plain'], [], 0]);
  expect(written.events.errors().at(-1)).toContain('cannot be read back');
  files.intercept = undefined;
  await compressForAMinute();
  expect(formsOf(written)).toEqual(['compressed']);
  await store.stop();
});

test('a busy partition compresses 4 MiB for each tick', async () => {
  const written = await WrittenRuns.make(10, [400, 400, 1]);
  const store = await openCompressing(written);
  const counts: number[] = [];
  for (let tick = 0; tick < 2; tick++) {
    store.compression.tick(true);
    await store.compression.idle();
    counts.push(store.compression.compressedRuns);
  }
  expect(counts).toEqual([2, 3]);
  await store.stop();
});

test.each(['plain', 'compressed'])('the checksums of %s runs stay within their budget', async (form) => {
  const sizes = Array.from({ length: 30 }, () => 2);
  const written = await (form === 'plain' ? WrittenRuns.make(11, sizes) : compressedRuns(11, sizes));
  const cache = RunCache.of(written.files);
  cache.budget = 2_000;
  const store = await written.open();
  for (const stride of [13, 17]) await expectRows(store, written, stride);
  expect(cache.bytes).toBeGreaterThan(0);
  expect(cache.bytes).toBeLessThanOrEqual(2_000);
  await store.stop();
});

test('the scrub counts the plain size of a run in both forms', async () => {
  const written = await WrittenRuns.make(12, [128]);
  const store = await openCompressing(written);
  const pass = store.scrubPasses()[1]!;
  for (const form of ['plain', 'compressed']) {
    let counted = 0;
    for (const check of pass(async (bytes) => void (counted += bytes))) await check();
    expect([formsOf(written), counted / pass.bytes!()]).toEqual([[form], expect.closeTo(1, 1)]);
    await compressAll(store);
  }
  await store.stop();
});

test('the thread writes the same copy, reports damage, and can be stopped', async () => {
  const entry = resolve(__dirname, '../../dist/row-store/compression-thread-main.js');
  const written = await WrittenRuns.make(13, [3]);
  const [name, plain] = [nameOf(written), inodeOf(written).bytes];
  const folder = { files: new NodeFiles(), directory: mkdtempSync(join(tmpdir(), 'compression-')) };
  const path = join(folder.directory, runFile(name));
  try {
    writeFileSync(path, plain);
    await compressInThread(folder, name, undefined, entry);
    const expected = inodeOf(await compressedRuns(13, [3])).bytes;
    expect(readFileSync(compressedCopyPath(folder.directory, name)).equals(expected)).toBe(true);
    const stopping = new AbortController();
    const stopped = compressInThread(folder, name, stopping.signal, entry);
    stopping.abort();
    await expect(stopped).rejects.toThrow('without a result');
    writeFileSync(path, plain.fill(0, 500, 600));
    await expect(compressInThread(folder, name, undefined, entry)).rejects.toMatchObject({ file: path, position: 128 });
  } finally {
    rmSync(folder.directory, { recursive: true });
  }
});
