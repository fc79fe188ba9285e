/** Tests the levels at sizes that no test can write: their plan, their memory, and one shard of a huge level. */
import { idMemoryFor } from '../../src/node/memory/id-budget';
import { IdHashes } from '../../src/row-store/id-hashes';
import { IdLevel } from '../../src/row-store/levels/id-level';
import { IdMemory } from '../../src/row-store/levels/id-memory';
import { IdTimes, TimeCollector } from '../../src/row-store/levels/id-times';
import { nextLevelMerge } from '../../src/row-store/levels/level-plan';
import { PLANES } from '../../src/row-store/levels/ribbon-filter';
import { ShardBuilder } from '../../src/row-store/levels/shard-builder';
import { replaceFile } from '../../src/platform/files';
import { FaultyFiles } from '../support/faulty-files';
import { SeededRandom } from '../support/seeded-random';

const GIB = 2 ** 30;
const NAME = { first: 0, chain: '0'.repeat(64), pageBytes: 4_096, seed: 1 };

test('190 billion rows never have more than eight levels, and each entry is written about twenty times', () => {
  const { sizes } = new IdMemory(GIB);
  const levels: { name: { count: number } }[] = [];
  let [rows, written, most] = [0, 0, 0];
  for (; rows < 190e9; rows += sizes.flushRows) {
    levels.push({ name: { count: sizes.flushRows } });
    written += sizes.flushRows;
    const sources = nextLevelMerge(levels, sizes, () => true) ?? [];
    const count = sources.reduce((sum, { name }) => sum + name.count, 0);
    if (count > 0) levels.splice(levels.indexOf(sources[0]!), sources.length, { name: { count } });
    written += count;
    most = Math.max(most, levels.length);
  }
  expect(most).toBe(8);
  expect(written / rows).toBeLessThan(21);
});

test('a shard of a huge level finds rows beyond 2^32, and each plane of its filter halves the reads', async () => {
  const [random, files] = [new SeededRandom(1), new FaultyFiles()];
  const [bits, shard, first, count] = [20, 0xf_edcb, 2 ** 47, 2 ** 36];
  const level = new IdLevel({ files, directory: '/levels' }, { ...NAME, first, count, bits });
  [level.fromShard, level.toShard] = [shard, shard + 1];
  const draw = (): IdHashes => {
    const hashes = new IdHashes(count / 2 ** bits, 1);
    for (; hashes.count < hashes.first.length; hashes.count++) {
      hashes.first[hashes.count] = (shard << 12) | random.below(4_096);
      hashes.second[hashes.count] = random.below(2 ** 32);
    }
    return hashes;
  };
  const [known, unknown] = [draw(), draw()];
  const firstRow = first + count - known.count;
  const builder = new ShardBuilder(level.layout, shard);
  builder.addRows(known, firstRow);
  await files.makeDirectory(level.layout.path);
  await replaceFile(files, level.layout.shardPath(shard), Buffer.concat(builder.finish()));
  const passing = (hashes: IdHashes): number => {
    let passed = 0;
    level.probe(hashes, () => passed++);
    return passed;
  };
  level.allowPlanes(PLANES);
  for (let plane = 0; plane < PLANES; plane++) {
    await level.loadPlane(plane, shard);
    expect(passing(known)).toBe(known.count);
    expect(passing(unknown) / unknown.count).toBeLessThan(1.1 * 2 ** -(plane + 1) + 0.001);
  }
  for (let id = 0; id < known.count; id += 61)
    expect(level.rowsOfSync(known.first[id]!, known.second[id]!)).toContain(firstRow + id);
});

test('with too many intervals, the times of the near future stay exact, and none is lost', () => {
  const now = Date.now();
  const times = Array.from({ length: 4_000 }, (_, at) => now + (at - 2_000) * 3_600_000);
  const joined = IdTimes.union([Float64Array.from(times.flatMap((time) => [time, time]))], 0);
  expect(joined.bounds).toHaveLength(2 * 1_024);
  expect(times.filter((time) => !joined.has(time))).toEqual([]);
  expect(times.slice(2_002, 3_000).filter((time) => joined.has(time + 1))).toEqual([]);
});

test('a level keeps the times of ids from several days, in any order', () => {
  const random = new SeededRandom(1);
  const start = Date.UTC(2026, 0);
  const collector = new TimeCollector(2 ** 30);
  const times = Array.from({ length: 200_000 }, () => start + random.below(30 * 86_400_000));
  for (let from = 0; from < times.length; from += 1_000) {
    const hashes = new IdHashes(1_000, 1);
    hashes.times.set(times.slice(from, from + 1_000));
    hashes.isUuidV7.fill(1);
    hashes.count = 1_000;
    collector.add(hashes);
  }
  const collected = collector.finish();
  expect(times.filter((time) => !collected.has(time)).length).toBe(0);
  expect(collected.has(start - 1)).toBe(false);
});

test('--id-memory defaults to an eighth of the memory, and may be half of it', () => {
  expect(idMemoryFor(undefined, 8 * GIB).budgetBytes).toBe(GIB);
  expect(idMemoryFor(4 * GIB, 8 * GIB).budgetBytes).toBe(4 * GIB);
  expect(() => idMemoryFor(5 * GIB, 8 * GIB)).toThrow(
    '--id-memory is 5120 MiB, but may be at most half of the 8192 MiB',
  );
});
