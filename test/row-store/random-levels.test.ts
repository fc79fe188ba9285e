/** Random histories of ids become indexes and levels in small pieces, and every id must be found at every stage. */
import '../support/small-pieces';
import { type IdStore } from '../../src/row-store/id-store';
import { IdMemory } from '../../src/row-store/levels/id-memory';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';
import { WrittenRuns } from './id-kit';

const SEED = testSeed('LEDGER_SEED');
const [START, DAY] = [Date.UTC(2026, 0), 86_400_000];

/** The time in each row's UUIDv7, or undefined for another kind of id. */
const CLOCKS: Record<string, (row: number, random: SeededRandom) => number | undefined> = {
  'a steady trickle': (row) => START + row * 900,
  'rare payments': (row) => START + row * 60_000,
  'an import that goes back in time': (row) => START - row * 5_000,
  'clients with different clocks': (row, random) => START + row * 100 + random.pick([-DAY, 0, 400, 9_000 * DAY]),
  'more intervals than a level keeps': (_, random) => START + (random.below(20_000) - 10_000) * DAY,
  'some ids without a time': (row, random) => (random.chance(0.5) ? undefined : START + row * 3_000),
};

function uuidAt(time: number, row: number): Uint32Array {
  const bytes = Buffer.alloc(16);
  bytes.writeUIntBE(time, 0, 6);
  bytes.set([0x70, 0, 0x80], 6);
  bytes.writeUInt32BE(row, 12);
  return new Uint32Array(Uint8Array.from(bytes).buffer);
}

/** Single lookups skip the levels that lack their time, and a batch probes them in blocks. */
async function expectAllRows(store: IdStore, written: WrittenRuns): Promise<void> {
  const all = Array.from({ length: store.spillStore.rows }, (_, row) => row);
  const found = (await store.lookUp(written.idsOf(all))) ?? [];
  expect(found.map(({ row }) => row).sort((a, b) => a - b)).toEqual(all);
  expect(all.filter((row) => row % 7 === 0 && !store.spillStore.findRows(written.idOf(row), 0).includes(row))).toEqual(
    [],
  );
}

describe.each(Array.from({ length: testSize(1, 10) }, (_, i) => SEED + i))('LEDGER_SEED=%i', (seed) => {
  test.each(Object.keys(CLOCKS))('the levels find every id of %s', async (clock) => {
    const random = new SeededRandom(seed + Object.keys(CLOCKS).indexOf(clock));
    const runs = Array.from({ length: 12 }, () => 1 + random.below(3));
    const written = await WrittenRuns.make(seed, runs, undefined, (row) => {
      const time = CLOCKS[clock]!(row, random);
      return time === undefined ? undefined : uuidAt(time, row);
    });
    const levelSizes = {
      recentRows: 128,
      flushRows: random.pick([128, 512]),
      shardRows: random.pick([128, 1_024]),
      smallRows: 512,
      pageBytes: random.pick([128, 512]),
    };
    // The second start has further runs, whose levels are merged with the stored ones. The third only reads them.
    for (const count of [runs.length / 2, runs.length, runs.length]) {
      const store = await written.open({ levelSizes, idMemory: new IdMemory(random.pick([0, 1 << 20])) }, count);
      store.beginMerging();
      await store.idle();
      await expectAllRows(store, written);
      await store.stop();
    }
    expect(written.files.paths()).toContainEqual(expect.stringContaining('.levels/'));
  });
});
