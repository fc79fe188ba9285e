/** A scan visits exactly the wanted records of a long log, in steps that grow up to their limits. */
import { type Ledger } from '../../src/partitions/ledger';
import { EventPages } from '../../src/service/events/event-pages';
import { PartitionScan, type ScanOptions } from '../../src/service/events/partition-scan';

const [FROM, TO] = [5, 100_005];

function multiples(step: number, from: number, to: number): number[] {
  const first = Math.ceil(from / step);
  return Array.from({ length: Math.ceil(to / step) - first }, (_, i) => (first + i) * step);
}

/** Scans a scripted log in which the multiples of `step` are wanted. */
async function scanned(step: number, options: Partial<ScanOptions>, to = TO, recordBytes = 256) {
  const work = { visited: [] as number[], searches: [] as number[], slices: [] as number[], reads: [] as number[] };
  const built = new Set<number>();
  const read = async ({ offset, maxBytes }: { offset: number; maxBytes: number }) => {
    const records = multiples(1, offset, offset + Math.ceil(maxBytes / recordBytes)).map((one) => ({ offset: one }));
    work.reads.push(records.length);
    const eventsAt = (_: number, slice: number[]): void => {
      work.slices.push(slice.length);
      for (const one of slice) built.add(one);
    };
    return {
      records,
      eventsAt,
      recordAt: (one: number) => records[one - offset],
      builtAt: (one: number) => built.has(one) && [],
    };
  };
  const findRecords = (from: number, end: number): number[] => {
    work.searches.push(end - from);
    return multiples(step, from, end);
  };
  jest
    .spyOn(EventPages, 'of')
    .mockReturnValue({ read, backlogShare: { run: (task: () => unknown) => task() } } as unknown as EventPages);
  const ledger = { partition: () => ({ findRecords }) } as unknown as Ledger;
  const scan = new PartitionScan(ledger, 0, FROM, to, {
    accounts: { isEmpty: false },
    pageBytes: 65_536,
    ...options,
  } as ScanOptions);
  for (let steps = 0; !scan.isDone && steps < TO; steps++) {
    if (!scan.record) await scan.load();
    if (!scan.record) continue;
    work.visited.push(scan.record.offset);
    await scan.events();
    scan.advance();
  }
  expect(scan.offset).toBe(options.newestFirst ? FROM - 1 : to);
  return work;
}

afterEach(() => jest.restoreAllMocks());

describe.each([false, true])('newest first: %s', (newestFirst) => {
  test('each record is either indexed or searched once, wherever the index begins and ends', async () => {
    const bounds = [0, FROM, 9_000, 50_001, TO - 1, TO + 9_000];
    for (const [i, from] of bounds.entries())
      for (const to of bounds.slice(i + 1)) {
        const { visited, searches } = await scanned(1_000, {
          newestFirst,
          index: { from, to, offsets: multiples(1_000, from, to) },
        });
        const wanted = visited.filter((offset) => offset < TO - 1);
        expect(newestFirst ? wanted.reverse() : wanted).toEqual(multiples(1_000, FROM, TO));
        const searched = searches.reduce((sum, size) => sum + size, visited.length - wanted.length);
        expect(searched + Math.min(to, TO) - Math.max(from, FROM)).toBe(TO - FROM);
      }
  });

  test('searches grow only while they find little, and slices double', async () => {
    expect((await scanned(1_000, { newestFirst })).searches).toEqual([8_192, 32_768, 32_768, 26_272]);
    expect((await scanned(64, { newestFirst }, FROM + 20_000)).searches).toEqual([8_192, 8_192, 3_616]);
    expect((await scanned(1, { newestFirst }, FROM + 400)).slices).toEqual([8, 16, 32, 64, 128, 128, 24]);
    expect((await scanned(1, { newestFirst }, FROM + 256)).searches).toEqual([]);
  });

  test('close records share a read, and larger records than expected are still found', async () => {
    expect((await scanned(33, { newestFirst }, 300)).reads).toEqual(new Array(9).fill(8));
    expect((await scanned(32, { newestFirst }, 300)).reads).toEqual(newestFirst ? [136, 104] : [256, 8]);
    expect((await scanned(32, { newestFirst }, 300, 9_000)).visited).toHaveLength(9);
  });
});

test('a consumer also visits the last record of a search, but only once', async () => {
  expect((await scanned(300, { reportsProgress: true }, 601)).visited).toEqual([300, 600]);
  expect((await scanned(300, { reportsProgress: true }, 602)).visited).toEqual([300, 600, 601]);
});
