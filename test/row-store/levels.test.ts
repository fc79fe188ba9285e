import { readdirSync } from 'node:fs';
import { IdHashes } from '../../src/row-store/id-hashes';
import { IdStore, type IdStoreOptions } from '../../src/row-store/id-store';
import { IdMemory } from '../../src/row-store/levels/id-memory';
import type { FaultyFiles } from '../support/faulty-files';
import { SeededRandom } from '../support/seeded-random';
import { DIRECTORY, WrittenRuns } from './id-kit';

/** Pages have nine entries, so that many overflow. */
const SIZES = { recentRows: 128, flushRows: 128, shardRows: 128, smallRows: 512, pageBytes: 128 };
const TINY = { levelSizes: SIZES };
const NOT_PAGED = { levelSizes: { ...SIZES, recentRows: 2 ** 20 } };
/** These rows share an id, as a transfer and the notes of a transaction do. */
const TWINS = new Map([
  [300, 5],
  [1_200, 5],
  [700, 699],
]);

const history = (runs = 21, seed = 1) => WrittenRuns.make(seed, Array<number>(runs).fill(1), TWINS);
const levelFiles = (files: FaultyFiles) => files.paths().filter((path) => path.startsWith(`${DIRECTORY}.levels/`));
const indexFiles = (files: FaultyFiles) => files.paths().filter((path) => path.endsWith('.index'));

async function convert(written: WrittenRuns, options: Partial<IdStoreOptions> = {}, runs?: number): Promise<IdStore> {
  const store = await written.open({ ...TINY, ...options }, runs);
  store.beginMerging();
  await store.idle();
  return store;
}

/** Every row is found once, by both kinds of lookup. */
async function expectAllRows(store: IdStore, written: WrittenRuns): Promise<void> {
  const all = Array.from({ length: store.spillStore.rows }, (_, row) => row);
  const ids = written.idsOf(all.filter((row) => !TWINS.has(row)));
  expect((await store.lookUp(ids))!.map(({ row }) => row).sort((a, b) => a - b)).toEqual(all);
  expect(store.spillStore.findRows(written.idOf(5), 0)).toEqual([5, 300, 1_200].filter((row) => row < all.length));
  expect(all.filter((row) => row % 5 === 0 && !store.spillStore.findRows(written.idOf(row), 0).includes(row))).toEqual(
    [],
  );
}

async function scrub(store: IdStore): Promise<void> {
  for (const pass of store.scrubPasses()) for (const check of pass(async () => undefined)) await check();
  for (const { file } of store.repairs.list()) await store.repairs.wait(file);
}

async function readsOfNewIds(store: IdStore, ids: readonly Uint32Array[]): Promise<number> {
  const { counts } = store.spillStore;
  const before = counts.needlessReads;
  expect((await store.lookUp(Uint32Array.from(ids.flatMap((id) => [...id])))) ?? []).toEqual([]);
  return counts.needlessReads - before;
}

/** Merges the indexes as the releases without levels did, and returns their numbers of rows. */
async function mergeWithoutLevels(written: WrittenRuns): Promise<number[]> {
  const store = await written.open({ levelSizes: { ...NOT_PAGED.levelSizes, flushRows: 2 ** 20 } });
  await store.mergeIndexes();
  const counts = store.spillStore.indexList.map(({ name }) => name.count);
  await store.stop();
  return counts;
}

test('indexes become levels, also those that an earlier release has merged', async () => {
  const written = await history();
  expect(await mergeWithoutLevels(written)).toEqual([1_024, 256, 64]);
  expect(levelFiles(written.files)).toEqual([]);
  const old = await convert(written);
  expect(old.spillStore.levels.active.map(({ name }) => name.count)).toEqual([1_280]);
  expect(indexFiles(written.files)).toHaveLength(1);
  expect(levelFiles(written.files)).toHaveLength(1 + 16);
  await expectAllRows(old, written);
  await old.stop();
  expect(written.files.openFiles).toBe(0);
});

test('a node without indexes writes levels while it opens the runs', async () => {
  const written = await history(70);
  for (const path of indexFiles(written.files)) await written.files.unlink(path);
  const store = await written.open(TINY);
  expect(store.spillStore.rows - store.spillStore.recentFirst).toBeLessThanOrEqual(SIZES.recentRows);
  expect(store.spillStore.levels.active.map(({ name }) => name.count)).toEqual([32 * 128, 128, 128]);
  await expectAllRows(store, written);
  await store.stop();
});

test('after a power loss at any point of a conversion, the next start finds all ids and finishes it', async () => {
  const random = new SeededRandom(3);
  const written = await history(13);
  await mergeWithoutLevels(written);
  const store = await written.open(TINY);
  const disks: FaultyFiles[] = [];
  written.files.intercept = async (operation) => {
    if (operation !== 'read' && random.chance(0.15)) disks.push(written.files.afterPowerLoss(random));
  };
  store.beginMerging();
  await store.idle();
  await store.stop();
  let unfinishedMerges = 0;
  for (const files of disks) {
    const again = await written.open({ ...TINY, files });
    unfinishedMerges += again.spillStore.levels.merges.length;
    await expectAllRows(again, written);
    await again.removeOrphans(new Set());
    again.beginMerging();
    await again.idle();
    await scrub(again);
    expect(again.repairs.found).toBe(0);
    expect(await files.list(`${DIRECTORY}.levels`)).toEqual(await written.files.list(`${DIRECTORY}.levels`));
    await again.stop();
  }
  expect(unfinishedMerges).toBeGreaterThan(3);
});

test('a merge deletes the shards of its sources as it goes', async () => {
  const written = await history(40);
  await (await convert(written, {}, 33)).stop();
  const sizes: number[] = [];
  written.files.intercept = async () => {
    sizes.push(levelFiles(written.files).reduce((sum, path) => sum + written.files.inode(path).size, 0));
  };
  const store = await convert(written, { levelSizes: { ...SIZES, smallRows: 384 } });
  expect(store.spillStore.levels.active.map(({ name }) => name.count)).toEqual([2_560]);
  expect(Math.max(...sizes)).toBeLessThan(1.3 * sizes.at(-1)!);
  await store.stop();
});

describe('damage hides no id', () => {
  const DAMAGE: Record<string, (files: FaultyFiles, path: string, other: string) => unknown> = {
    'a bit of the filter': (files, path) => files.inode(path).rot(1, 4),
    'the last byte': (files, path) => files.inode(path).rot(files.inode(path).size - 1, 1),
    zeros: (files, path) => files.inode(path).strike(0, Buffer.alloc(files.inode(path).size)),
    'a truncated file': (files, path) => files.inode(path).truncate(files.inode(path).size >> 1),
    'a missing file': (files, path) => files.unlink(path),
    'the content of another shard': (files, path, other) =>
      files.inode(path).write(Buffer.from(files.inode(other).bytes), 0),
  };

  test.each(Object.keys(DAMAGE))('%s', async (kind) => {
    for (const [suffix, isAtRest] of [
      ['/3.pages', true],
      ['/15.pages', true],
      ['/3.pages', false],
      ['.summary', true],
    ] as const) {
      const written = await history();
      const first = await convert(written);
      if (isAtRest) await first.stop();
      const named = (end: string) => levelFiles(written.files).find((path) => path.endsWith(end))!;
      await DAMAGE[kind]!(written.files, named(suffix), named('/4.pages'));
      await first.spillStore.levels.close();
      const store = isAtRest ? await convert(written) : first;
      await expectAllRows(store, written);
      await scrub(store);
      expect(store.repairs.found).toBe(1);
      await scrub(store);
      expect(store.repairs.found).toBe(1);
      await store.stop();
    }
  });

  test('a damaged page is recovered from the parity, without the rows', async () => {
    const written = await history();
    const store = await convert(written);
    const { layout } = store.spillStore.levels.active[0]!;
    written.files.inode(layout.shardPath(2)).rot(layout.pagePosition(1) + 9, 1);
    const runsRead: string[] = [];
    written.files.intercept = async (_, path) => void (path.endsWith('.rows') && runsRead.push(path));
    for (const check of store.scrubPasses().at(-1)!(async () => undefined)) await check();
    await store.repairs.wait(layout.shardPath(2));
    expect([store.repairs.found, store.repairs.list(), runsRead]).toEqual([1, [], []]);
    await expectAllRows(store, written);
    await store.stop();
  });

  test('the levels of other rows are not used, even under the right names', async () => {
    const [written, other] = [await history(), await history(21, 2)];
    for (const one of [written, other]) await (await convert(one)).stop();
    const foreign = levelFiles(other.files);
    for (const [at, path] of levelFiles(written.files).entries())
      written.files.inode(path).write(Buffer.from(other.files.inode(foreign[at]!).bytes), 0);
    const store = await convert(written);
    await scrub(store);
    await expectAllRows(store, written);
    await store.stop();
  });
});

describe('a snapshot that ends within a level', () => {
  test('uses the level, and finds no later row', async () => {
    const written = await history();
    await (await convert(written)).stop();
    const before = levelFiles(written.files);
    const store = await convert(written, {}, 17);
    expect([store.spillStore.indexList.map(({ name }) => name), levelFiles(written.files)]).toEqual([[], before]);
    await expectAllRows(store, written);
    expect(await store.lookUp(written.idOf(17 * 64))).toEqual([]);
    await store.stop();
  });

  test('indexes its rows again if a shard of the level is lost', async () => {
    const written = await history();
    await (await convert(written)).stop();
    await written.files.unlink(levelFiles(written.files)[0]!);
    const store = await convert(written, {}, 17);
    await expectAllRows(store, written);
    await store.stop();
  });

  test('ignores a level of other rows', async () => {
    const [written, other] = [await history(), await history(17, 2)];
    await (await convert(written)).stop();
    for (const path of levelFiles(written.files)) {
      await other.files.makeDirectory(path.slice(0, path.lastIndexOf('/')));
      await (await other.files.open(path, 'create')).write([Buffer.from(written.files.inode(path).bytes)], 0);
    }
    const store = await convert(other);
    await expectAllRows(store, other);
    expect(store.repairs.found).toBe(0);
    await store.stop();
  });
});

test('the filters of all partitions stay within one budget, and reject fewer ids as it shrinks', async () => {
  const reads: number[] = [];
  for (const budget of [0, 2_500, 1 << 20]) {
    const idMemory = new IdMemory(budget);
    const histories = [await history(20), await history(20, 2)];
    const stores: IdStore[] = [];
    for (const written of histories) stores.push(await convert(written, { idMemory }));
    for (const store of stores) await store.idle();
    expect(idMemory.usedBytes).toBeLessThanOrEqual(Math.max(budget, 100));
    reads.push(
      await readsOfNewIds(
        stores[0]!,
        Array.from({ length: 1_000 }, () => histories[0]!.newId()),
      ),
    );
    for (const [at, store] of stores.entries()) await expectAllRows(store, histories[at]!).finally(() => store.stop());
    expect(idMemory.usedBytes).toBe(0);
  }
  expect(reads[0]).toBe(1_000);
  expect(reads[1]).toBeLessThan(400);
  expect(reads[2]).toBeLessThan(10);
});

test('new ids cause hardly any reads at any moment of a conversion', async () => {
  const written = await history();
  const store = await written.open(TINY);
  const ids = new IdHashes(20, 11);
  while (ids.count < 20) ids.add(written.newId(), 0);
  let [probed, passed] = [0, 0];
  written.files.intercept = async () => {
    for (const level of store.spillStore.levels.active) level.probe(ids, () => passed++);
    probed += ids.count;
  };
  store.beginMerging();
  await store.idle();
  expect(store.spillStore.levels.end).toBe(1_280);
  expect(passed / probed).toBeLessThan(0.01);
  await store.stop();
});

test('without any filter, a UUIDv7 is read only in the level that has its time', async () => {
  const uuidAt = (time: number, n: number): Uint32Array => {
    const bytes = Buffer.alloc(16, n);
    bytes.writeUIntBE(time, 0, 6);
    bytes.set([0x70, n, 0x80], 6);
    return new Uint32Array(Uint8Array.from(bytes).buffer);
  };
  const [start, year] = [Date.UTC(2026, 0), 365 * 86_400_000];
  // One key looks like a UUIDv7 of the next year, as the hash of a text id may.
  const idOf = (row: number) => (row === 9 ? uuidAt(start + year, 0) : row % 2 ? undefined : uuidAt(start + row, 1));
  const written = await WrittenRuns.make(1, Array<number>(20).fill(1), TWINS, idOf);
  const store = await convert(written, { idMemory: new IdMemory(0) });
  const later = [start + 1_280, start + year - 1, start + year + 1, start - 1].map((time) => uuidAt(time, 2));
  expect(await readsOfNewIds(store, later)).toBe(0);
  expect(await readsOfNewIds(store, [uuidAt(start + 10, 2), uuidAt(start + year, 2)])).toBe(2);
  await expectAllRows(store, written);
  await store.stop();
});

test('an offline tool indexes a long history in a temporary folder, and changes nothing else', async () => {
  const written = await history();
  const paths = written.files.paths();
  const store = IdStore.readOnly({
    files: written.files,
    directory: DIRECTORY,
    seed: 5,
    events: written.events,
    ...TINY,
  });
  await store.restore(written.attachments);
  expect(store.spillStore.indexList.length).toBe(0);
  const folder = store.spillStore.levels.folder.directory;
  expect(readdirSync(folder)).not.toEqual([]);
  await expectAllRows(store, written);
  await store.stop();
  expect(() => readdirSync(folder)).toThrow('ENOENT');
  expect(written.files.paths()).toEqual(paths);
});

test('on a full disk, the old indexes stay', async () => {
  const written = await history();
  await (await convert(written, NOT_PAGED)).stop();
  const before = indexFiles(written.files);
  written.files.capacityBytes = written.files
    .paths()
    .reduce((sum, path) => sum + written.files.inode(path).size, 1_000);
  const store = await convert(written);
  expect(indexFiles(written.files)).toEqual(before);
  await expectAllRows(store, written);
  written.files.capacityBytes = Infinity;
  await store.mergeIndexes();
  expect(store.spillStore.levels.end).toBe(1_280);
  await store.stop();
});
